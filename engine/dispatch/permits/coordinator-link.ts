// Sends a shard's reports to one coordinator (permit-calls.ts). It remembers what the coordinator
// knows, so that a report contains only the changes. After any failure it sends everything again.
//   LIMIT-5. An answer counts only if it comes in time, within the same leadership of the shard,
//       and not from an earlier coordinator than the last answer.

import type { Clock, Timer } from '#base/clock'
import type { LimitScope } from '../scopes/limit-view.ts'
import {
  type LineReport,
  type PermitAnswer,
  type PermitReport,
  permitLimits,
} from '../coordinator/permit-calls.ts'
import type { ScopeUses } from './scope-uses.ts'
import { idleMs } from '../scopes/token-bucket.ts'

/**
 * The coordinator names the limit that blocks a line only in the answer to a report of that line,
 * and another limit may block it later. So each heartbeat checks this many lines in turn, and
 * repeats those whose blocker is uncertain. Checking all would cost a million visits a second
 * beside a million blocked keys, only to keep `task explain` up to date.
 */
const linesPerHeartbeat = 50

/** A line that needs permits. */
export interface Demand {
  readonly id: number
  /** True if the coordinator knows something else of the line than a report would say now. */
  readonly hasChanged: boolean
  describe(): LineReport
  noteDismissed(): void
  isBlockerCertain(nowMs: number): boolean
}

export interface Silence {
  /** When the oldest report without an answer was sent, or Infinity. */
  sinceMs: number
}

export interface CoordinatorLinkOptions {
  readonly clock: Clock
  readonly uses: ScopeUses
  /** The links of all the node's shards to this coordinator share it. */
  readonly silence: Silence
  /** Adds the shard's identity and clock to a report, and sends it. */
  readonly send: (report: Omit<PermitReport, 'shard' | 'term' | 'clockMs'>) => Promise<PermitAnswer>
  readonly onAnswer: (answer: PermitAnswer) => void
  /** Asks for a call of `report`. */
  readonly wake: () => void
}

export class CoordinatorLink<D extends Demand> {
  /** The lines that wait at the coordinator, or are about to. */
  readonly demands: Map<number, D> = new Map()
  /** The lines that may have changed since they were last reported. */
  readonly changed: Set<D> = new Set()
  readonly unclaimed: Set<string> = new Set()
  readonly uses: ScopeUses
  unspentCount = 0
  roundTripMs = 0
  /** Set this to send a report even if nothing has changed. */
  isReportDue = false
  needsFullReport = true
  isSending = false
  readonly #options: CoordinatorLinkOptions
  readonly #refunds = new Map<LimitScope, number>()
  #knownUnspentCount = 0
  /** When each scope's slow start began, and when the coordinator last said so. */
  readonly #ramps = new Map<LimitScope, { readonly fromMs: number; readonly toldMs: number }>()
  /** Resolves when the next report has been answered, or has failed. */
  #nextAnswer: PromiseWithResolvers<void> | undefined
  /** The lines for which a worker is waiting. */
  readonly #asking = new Set<D>()
  /** The next report also carries these requests, which belong to no line of the shard. */
  readonly #requests: LineReport[] = []
  /** The lines that are sent again even if they have not changed. */
  readonly #repeated = new Set<D>()
  #sequence = 0
  #coordinatorTerm = 0
  /**
   * The first counts only this shard's reports, and the second those of the whole node. An answer
   * to another shard ends only the second, since this shard's own report may still be stuck.
   */
  readonly #silences: readonly Silence[]
  #isStopped = false
  #heartbeat: Timer | undefined

  constructor(options: CoordinatorLinkOptions) {
    this.#options = options
    this.uses = options.uses
    this.#silences = [{ sinceMs: Infinity }, options.silence]
  }

  /** Whether an answer or a heartbeat will lead to another report. */
  get isAwake(): boolean {
    return this.isSending || this.#heartbeat !== undefined
  }

  stop(): void {
    this.#isStopped = true
    this.#heartbeat?.cancel()
  }

  /**
   * Whether the coordinator has been silent for so long that nobody should wait for it. If each
   * shard had to find that out by itself, they would block the node's slots one after another.
   * The next valid answer ends this.
   */
  get isAway(): boolean {
    const limitMs = this.#options.clock.monotonicMs() - permitLimits.askMs
    return this.#silences.some(({ sinceMs }) => sinceMs <= limitMs)
  }

  /** Resolves when the line's next report is answered, or at once if the coordinator is away. */
  async ask(demand: D): Promise<void> {
    if (this.isAway) return
    this.#asking.add(demand)
    await this.request([])
  }

  /** Adds these requests to the next report, and resolves when that is answered or has failed. */
  request(requests: readonly LineReport[]): Promise<void> {
    this.#requests.push(...requests)
    this.#nextAnswer ??= Promise.withResolvers()
    return this.#nextAnswer.promise
  }

  /** Gives back this many tokens of each scope with the next report. */
  refund(scopes: readonly LimitScope[], count: number): void {
    if (count <= 0) return
    for (const scope of scopes) this.#refunds.set(scope, (this.#refunds.get(scope) ?? 0) + count)
  }

  repeat(demand: D): void {
    this.#repeated.add(demand)
  }

  /** Sends a report if there is something to say. */
  report(): void {
    if (this.isSending) return
    const isFull = this.needsFullReport
    if (isFull) for (const demand of this.demands.values()) this.repeat(demand)
    const changes = this.uses.takeChanges(isFull)
    const lines = this.#takeChangedLines().concat(this.#requests.splice(0))
    const count = changes.length + this.#refunds.size + lines.length + this.unclaimed.size
    // Spending a permit of a concurrency limit changes no use, and so needs no report. But the
    // coordinator stops at `unspentMax`, and a wide limit would then stall until the heartbeat.
    const hasSpent = this.#knownUnspentCount - this.unspentCount > permitLimits.unspentMax / 4
    if (count === 0 && !isFull && !this.isReportDue && !hasSpent) return
    const answered = this.#nextAnswer
    this.#nextAnswer = undefined
    this.#sequence += 1
    const report = {
      sequence: this.#sequence,
      isFull,
      uses: changes,
      refunds: [...this.#refunds],
      lines,
      unclaimed: [...this.unclaimed],
      unspentCount: this.unspentCount,
      ramps: isFull ? this.#listRamps() : [],
    }
    for (const sent of [this.#asking, this.#refunds, this.unclaimed]) sent.clear()
    this.#knownUnspentCount = this.unspentCount
    this.needsFullReport = false
    this.isReportDue = false
    void this.#send(report).then(answered?.resolve)
  }

  async #send(report: Parameters<CoordinatorLinkOptions['send']>[0]): Promise<void> {
    const { clock, send, wake } = this.#options
    const sentMs = clock.monotonicMs()
    this.isSending = true
    for (const silence of this.#silences) silence.sinceMs = Math.min(silence.sinceMs, sentMs)
    const answer = await send(report).catch(() => undefined)
    if (this.#isStopped) return
    const tookMs = clock.monotonicMs() - sentMs
    const isValid = answer?.isAccepted === true && answer.term >= this.#coordinatorTerm
    const resume = (): void => {
      this.isSending = false
      wake()
    }
    if (!isValid || tookMs > permitLimits.timeoutMs) {
      this.needsFullReport = true
      // One lost report is repaired at once. If the repair fails too, the coordinator is probably
      // being elected, and every shard would call it in a loop.
      if (report.isFull) clock.after(permitLimits.retryMs, resume)
      else resume()
      return
    }
    this.roundTripMs = tookMs
    if (answer.dismissed.length > 0) this.#noteDismissed(answer.dismissed, report.lines)
    this.#takeAnswer(answer)
    resume()
  }

  /**
   * Notes that the coordinator has dropped these lines, so that they need not be withdrawn. It
   * dismisses before it reads a report's lines, so it has those of the same report again.
   */
  #noteDismissed(ids: readonly number[], reported: readonly LineReport[]): void {
    const queued = new Set(reported.map(({ id }) => id))
    for (const id of ids) if (!queued.has(id)) this.demands.get(id)?.noteDismissed()
  }

  #takeAnswer(answer: PermitAnswer): void {
    const { clock, onAnswer } = this.#options
    const toldMs = clock.monotonicMs()
    this.#coordinatorTerm = answer.term
    for (const silence of this.#silences) silence.sinceMs = Infinity
    for (const { scopes, count } of answer.grants) {
      this.#knownUnspentCount += count
      this.uses.noteGranted(scopes, count)
    }
    for (const [scope, ms] of answer.ramps) this.#ramps.set(scope, { fromMs: toldMs - ms, toldMs })
    onAnswer(answer)
    if (this.demands.size + this.uses.knownCount === 0) return
    this.#heartbeat ??= clock.after(permitLimits.heartbeatMs, () => this.#beat())
  }

  #beat(): void {
    this.#heartbeat = undefined
    this.isReportDue = true
    this.#forgetOldRamps()
    const nowMs = this.#options.clock.monotonicMs()
    let leftCount = Math.min(linesPerHeartbeat, this.demands.size)
    for (const [id, demand] of this.demands) {
      if (leftCount === 0) break
      leftCount -= 1
      // One line is always repeated. That keeps the slow start of a shared rate known (LIMIT-14),
      // and corrects answers that the coordinator gave before it had learnt of a changed limit.
      if (leftCount === 0 || !demand.isBlockerCertain(nowMs)) this.repeat(demand)
      this.demands.delete(id)
      this.demands.set(id, demand)
    }
    this.#options.wake()
  }

  /**
   * The lines for which a worker is waiting go first. Those that are only sent again go last, or a
   * new customer would wait behind all blocked ones whenever a limit or the coordinator changes.
   */
  #takeChangedLines(): LineReport[] {
    const taken = new Set(this.#asking)
    for (const demand of this.changed) {
      if (taken.size >= permitLimits.linesPerReportMax) break
      this.changed.delete(demand)
      if (demand.hasChanged) taken.add(demand)
    }
    for (const demand of this.#repeated) {
      if (taken.size >= permitLimits.linesPerReportMax) break
      this.#repeated.delete(demand)
      if (this.demands.has(demand.id)) taken.add(demand)
    }
    return [...taken].map((demand) => demand.describe())
  }

  #listRamps(): PermitReport['ramps'] {
    const nowMs = this.#options.clock.monotonicMs()
    this.#forgetOldRamps()
    return [...this.#ramps].map(([scope, { fromMs }]) => [scope, nowMs - fromMs])
  }

  /**
   * A scope that has not been heard of for long may have gone idle. If a new coordinator resumed
   * its old slow start, a cold receiver would get the full rate at once.
   */
  #forgetOldRamps(): void {
    const oldestMs = this.#options.clock.monotonicMs() - idleMs
    for (const [scope, { toldMs }] of this.#ramps) if (toldMs < oldestMs) this.#ramps.delete(scope)
  }
}
