// A test fixture: a real coordinator in virtual time, to which a test sends the reports of shards.

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { LimitScope, ScopeLimit } from '#engine/dispatch/scopes/limit-view'
import type { LineReport, PermitAnswer, PermitReport } from '../permit-calls.ts'
import { Coordinator } from '../coordinator.ts'

type Changes = Partial<PermitReport>

const unlimited = { ratePerSecond: Infinity, burst: 1, concurrentMax: Infinity, slowStartMs: 0 }
const noChanges = { uses: [], refunds: [], lines: [], unclaimed: [], ramps: [], unspentCount: 0 }

/** Describes a line of one webhook in the queue `n/q`, which has been due for a minute. */
export function lineOf(id: number, scopes: LimitScope[], more?: Partial<LineReport>): LineReport {
  const head = { queue: 'n/q', priority: 0, key: '', weight: 1, dueMs: 0, agingMs: 3_600_000 }
  return { ...head, id, target: 'n/q', scopes, count: 1, ...more }
}

/** Reports that a shard has nothing running in these scopes any more. */
export function freeing(...scopes: LimitScope[]): Changes {
  return { uses: scopes.map((scope) => [scope, { used: 0, unspent: 0 }]) }
}

export class CoordinatorRig {
  readonly coordinator: Coordinator
  /** The ids of the lines that have got permits, in the order in which shards fetched those. */
  readonly granted: number[] = []
  readonly unreachable: Set<number> = new Set()
  /** How often the coordinator has asked a shard for a report. The shard then sends one. */
  callCount = 0
  #nowMs = 60_000
  readonly #timers = new Set<{ readonly atMs: number; readonly act: () => void }>()
  readonly #sequences = new Map<number, number>()

  /** A scope has the limit of the longest name that it begins with. */
  constructor(limits: Record<string, Partial<ScopeLimit>>, shardCount = 2) {
    const names = Object.keys(limits).sort((a, b) => b.length - a.length)
    const limitOf = (scope: LimitScope): ScopeLimit => ({
      ...unlimited,
      ...limits[names.find((name) => scope.startsWith(name)) ?? ''],
    })
    const after: Clock['after'] = (delayMs, act) => {
      const timer = { atMs: this.#nowMs + delayMs, act }
      this.#timers.add(timer)
      return { cancel: () => void this.#timers.delete(timer) }
    }
    const now = (): number => this.#nowMs
    this.coordinator = new Coordinator({
      view: { limitOf, version: 0 },
      clock: { monotonicMs: now, wallMs: now, after, soon: (act) => void after(0, act) },
      term: 1,
      sinceMs: this.#nowMs,
      shards: Array.from({ length: shardCount }, (_, at) => (at + 1) as RaftGroupId),
      callShard: async (shard) => {
        this.callCount += 1
        if (this.unreachable.has(shard)) throw new Error('the shard has no leader')
        void this.send(shard)
      },
    })
  }

  /** Sends a report. It is answered once time passes. */
  async send(shard: number, changes: Changes = {}): Promise<PermitAnswer> {
    const sequence = (this.#sequences.get(shard) ?? 0) + 1
    this.#sequences.set(shard, sequence)
    const header = { shard, term: 1, sequence, isFull: sequence === 1, clockMs: this.#nowMs }
    const answer = await this.coordinator.answer({ ...noChanges, ...header, ...changes })
    for (const { id, count } of answer.grants) this.granted.push(...Array(count).fill(id))
    return answer
  }

  /** Sends a report, and returns the lines that get permits without any time passing. */
  report(shard: number, changes: Changes): Promise<number[]> {
    void this.send(shard, changes)
    return this.pass(0)
  }

  /** Lets time pass, and returns the lines that get permits meanwhile. */
  async pass(ms: number): Promise<number[]> {
    const [before, untilMs] = [this.granted.length, this.#nowMs + ms]
    for (;;) {
      const [timer] = [...this.#timers].sort((a, b) => a.atMs - b.atMs)
      if (timer === undefined || timer.atMs > untilMs) break
      this.#timers.delete(timer)
      this.#nowMs = timer.atMs
      timer.act()
      await nextTurn()
    }
    this.#nowMs = untilMs
    this.coordinator.audit(true)
    return this.granted.slice(before)
  }
}
