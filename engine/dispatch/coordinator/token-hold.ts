// Holds back the tokens of slow key rates for a moment when a queue's backlog is released.
//
// The nodes hear of a resume some milliseconds apart. If the first one got a customer's only token
// of the hour, an urgent task on another node would wait for that hour.
//   LIMIT-43. If a queue's overdue webhooks or messages begin to ask for tokens of a key rate below
//       one per second, those tokens wait up to `holdMs` for the other shards. No token waits again
//       until that backlog has ended, and slots and faster rates never wait.

import type { Clock } from '#base/clock'
import { loadLimits } from '#engine/kernel/load/load-limits'
import type { LimitView } from '../scopes/limit-view.ts'
import type { LineReport } from './permit-calls.ts'
import type { Waiter } from './ledger.ts'

/** This is longer than the time between two passes of a node in a peak. */
const holdMs = 300
/**
 * The hold ends early at this many lines. Their tasks have given up their slots, so if there were
 * many more, their permits would expire before the nodes could start them.
 */
const linesMax = 1_000
/**
 * A backlog has ended once no overdue task has asked for a free token for this long. The tasks of
 * one ordering key ask one after another, and each is overdue by then. If they run for longer than
 * this, each begins a new hold, so this time keeps the holds to 3 % of theirs.
 */
const quietMs = 10_000

/** The times are monotonic. */
interface Backlog {
  heldUntilMs: number
  askedMs: number
  readonly lines: Set<Waiter>
}

export class TokenHold {
  readonly #view: Pick<LimitView, 'limitOf'>
  readonly #clock: Clock
  /** The backlogs by `namespace/queue`. */
  readonly #backlogs = new Map<string, Backlog>()

  constructor(view: Pick<LimitView, 'limitOf'>, clock: Clock) {
    this.#view = view
    this.#clock = clock
  }

  /** The monotonic time at which `release` has to be called. */
  get nextReleaseMs(): number {
    let nextMs = Infinity
    for (const { heldUntilMs, lines } of this.#backlogs.values())
      if (lines.size > 0) nextMs = Math.min(nextMs, heldUntilMs)
    return nextMs
  }

  /** Is called for a line whose key has room. Returns true if the line will be woken later. */
  holdBack({ queue, target, scopes, dueMs }: LineReport, line: Waiter): boolean {
    // A job asks only while a worker waits for the answer. Under a second limit, the key may have
    // lines that wait for that one, and they would pass a line that is held here.
    if (target !== queue || scopes.length > 1) return false
    if ((this.#view.limitOf(scopes[0] ?? '')?.ratePerSecond ?? Infinity) >= 1) return false
    const nowMs = this.#clock.monotonicMs()
    if (this.#clock.wallMs() - dueMs >= loadLimits.lateMs) this.#noteOverdue(queue, nowMs)
    const backlog = this.#backlogs.get(queue)
    if (backlog === undefined || nowMs >= backlog.heldUntilMs) return false
    if (backlog.lines.add(line).size >= linesMax) backlog.heldUntilMs = nowMs
    return true
  }

  has(queue: string, line: Waiter): boolean {
    return this.#backlogs.get(queue)?.lines.has(line) === true
  }

  remove(queue: string, line: Waiter): void {
    this.#backlogs.get(queue)?.lines.delete(line)
  }

  /** Wakes the lines whose hold has ended, and forgets the backlogs that have. */
  release(): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [queue, { heldUntilMs, askedMs, lines }] of this.#backlogs) {
      if (nowMs < heldUntilMs) continue
      for (const line of lines) line.wake()
      lines.clear()
      if (nowMs - askedMs >= quietMs) this.#backlogs.delete(queue)
    }
  }

  #noteOverdue(queue: string, nowMs: number): void {
    const backlog = this.#backlogs.get(queue) ?? {
      heldUntilMs: 0,
      askedMs: -Infinity,
      lines: new Set(),
    }
    if (nowMs - backlog.askedMs >= quietMs) backlog.heldUntilMs = nowMs + holdMs
    backlog.askedMs = nowMs
    this.#backlogs.set(queue, backlog)
  }
}
