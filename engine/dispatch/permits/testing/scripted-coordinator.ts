// The other end of a shard's reports (permit-calls.ts). It adds them up as a coordinator does, but
// the test decides what it answers. So a test can compare what a coordinator would believe with
// what is true.

import type { Clock } from '#base/clock'
import type { LimitScope } from '#engine/dispatch/scopes/limit-view'
import type {
  Blocker,
  LineReport,
  PermitAnswer,
  PermitGrant,
  PermitReport,
  ScopeUse,
} from '#engine/dispatch/coordinator/permit-calls'

export class ScriptedCoordinator {
  readonly reports: PermitReport[] = []
  /** The lines that wait, by their ids. */
  readonly lines: Map<number, LineReport> = new Map()
  readonly uses: Record<LimitScope, ScopeUse> = {}
  /** The tokens that have been given back so far. */
  readonly refunds: Record<LimitScope, number> = {}
  /** The next answers hand out this many permits, to the lines with the lowest ids. */
  freeCount = 0
  /** Each reported line that gets no permit is told of this limit. */
  blocker: Blocker | undefined
  /** The next answer dismisses these lines. */
  readonly dismissed: number[] = []
  ramps: PermitAnswer['ramps'] = []
  /** The round trip of a report. */
  delayMs = 1
  term = 1
  failure: 'refuses' | 'unreachable' | undefined

  /** The number of permits that each fairness key wants. */
  get wanted(): Record<string, number> {
    const wanted: Record<string, number> = {}
    for (const { key, count } of this.lines.values()) wanted[key] = (wanted[key] ?? 0) + count
    return wanted
  }

  /** Returns the reports that have come since the last call. */
  takeReports(): PermitReport[] {
    return this.reports.splice(0)
  }

  receive(report: PermitReport, clock: Clock): Promise<PermitAnswer> {
    const { failure, term, ramps } = this
    this.reports.push(report)
    if (failure === 'unreachable') return Promise.reject(new Error('no leader answers'))
    const nothing = { grants: [], dismissed: [], blockers: [] }
    const news = failure === undefined ? this.#accept(report) : nothing
    const answer = { ...news, isAccepted: failure === undefined, term, ramps }
    return new Promise((resolve) => void clock.after(this.delayMs, () => resolve(answer)))
  }

  #accept(report: PermitReport): Pick<PermitAnswer, 'grants' | 'dismissed' | 'blockers'> {
    const { lines, refunds, blocker } = this
    if (report.isFull) {
      lines.clear()
      for (const scope of Object.keys(this.uses)) this.#setUse(scope, { used: 0, unspent: 0 })
    }
    for (const [scope, use] of report.uses) this.#setUse(scope, use)
    for (const [scope, count] of report.refunds) refunds[scope] = (refunds[scope] ?? 0) + count
    const dismissed = this.dismissed.splice(0)
    for (const id of dismissed) lines.delete(id)
    for (const line of report.lines) this.#setLine(line)
    const byId = [...lines.values()].sort((a, b) => a.id - b.id)
    const grants = byId.flatMap((line) => this.#grant(line))
    const waiting = report.lines.filter(({ id }) => lines.has(id))
    const blockers = blocker === undefined ? [] : waiting.map(({ id }) => [id, blocker] as const)
    return { grants, dismissed, blockers }
  }

  #grant(line: LineReport): PermitGrant[] {
    const { id, scopes } = line
    const count = Math.min(line.count, this.freeCount)
    this.freeCount -= count
    this.#setLine({ ...line, count: line.count - count })
    for (const scope of scopes) {
      const { used = 0, unspent = 0 } = this.uses[scope] ?? {}
      this.#setUse(scope, { used: used + count, unspent: unspent + count })
    }
    return count === 0 ? [] : [{ id, scopes, count }]
  }

  #setLine(line: LineReport): void {
    if (line.count === 0) this.lines.delete(line.id)
    else this.lines.set(line.id, line)
  }

  #setUse(scope: LimitScope, use: ScopeUse): void {
    if (use.used === 0) Reflect.deleteProperty(this.uses, scope)
    else this.uses[scope] = use
  }
}
