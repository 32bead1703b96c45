// Tracks an executor's attempts in flight. It enforces the concurrency limit and the deadlines,
// runs the report callbacks and handles shutdown.
//   DELIVERY-1. Each attempt gets exactly one report, never from within `start`, whichever comes
//       first: response, failure, deadline or shutdown.
//   DELIVERY-6. No attempt starts while `max` are in flight.

import type { Clock } from '#base/clock'

/** An attempt that has not been reported yet. */
export interface InFlightAttempt {
  /** The attempt's index in the list of InFlightAttempts, which maintains this field. */
  position: number
  /** The attempt's deadline on the monotonic clock. */
  readonly deadlineMs: number
  /** Whether the attempt has been sent, and has not been reported yet. */
  readonly awaitsAnswer: boolean
  /** Called when the deadline has passed. */
  expire(): void
  /** Called when a local cause prevents sending. The attempt does not count. */
  release(why: string): void
  /** Called when the shutdown's grace period has ended. */
  stop(): void
  /** Passes the report to the caller's callback. */
  emitReport(): void
}

/** The interval between checks for passed deadlines. */
const checkEveryMs = 50

/**
 * Runs after the event loop has read its sockets. A process that was stalled runs its timers first,
 * so a timer alone would time out attempts whose responses arrived long ago, and they would be
 * repeated.
 */
function expireIfUnanswered(attempt: InFlightAttempt): void {
  if (attempt.awaitsAnswer) attempt.expire()
}

const emitReportOf = (attempt: InFlightAttempt): void => attempt.emitReport()

export class InFlightAttempts<One extends InFlightAttempt> {
  max: number
  private readonly limit: string
  private readonly clock: Clock
  /**
   * The attempts in flight, without gaps. Each stores its index, so that it can be removed in
   * constant time.
   */
  private readonly running: One[] = []
  /** The attempts whose callbacks have yet to run. Usually there is one, which needs no spare room. */
  private finished: One[] | undefined
  private timer: NodeJS.Timeout | undefined
  private isStopped = false
  private drained: (() => void) | undefined

  /** `limit` names the setting behind `max`, for the error message. */
  constructor(options: { readonly max: number; readonly limit: string; readonly clock: Clock }) {
    this.max = options.max
    this.limit = options.limit
    this.clock = options.clock
  }

  get count(): number {
    return this.running.length
  }

  get room(): number {
    return this.isStopped ? 0 : this.max - this.running.length
  }

  /**
   * Adds an attempt. Returns false if there is no room, in which case the attempt has been released
   * and must not be sent.
   */
  enter(one: One): boolean {
    const isFull = this.room <= 0
    one.position = this.running.push(one) - 1
    if (!isFull) {
      this.timer ??= setTimeout(this.check, checkEveryMs)
      return true
    }
    const why = `too many attempts under way (${this.limit}, ${this.max})`
    one.release(this.isStopped ? 'the node stops' : why)
    return false
  }

  /** Each attempt calls this once, when its report is ready. */
  reported(one: One): void {
    const last = this.running.pop()
    if (last !== undefined && last !== one) {
      this.running[one.position] = last
      last.position = one.position
    }
    // Defer the callback. This may run inside `start` (DELIVERY-1), or inside a client library that
    // swallows exceptions.
    if (this.finished !== undefined) this.finished.push(one)
    else {
      this.finished = [one]
      queueMicrotask(this.emitReport)
    }
  }

  private readonly emitReport = (): void => {
    const { finished } = this
    this.finished = undefined
    finished?.forEach(emitReportOf)
    if (this.running.length === 0) this.drained?.()
  }

  // One timer checks all deadlines, because a timer for each attempt costs about 5 % of its CPU.
  private readonly check = (): void => {
    this.timer = undefined
    const nowMs = this.clock.monotonicMs()
    // Iterate backwards, because a report moves the last attempt into the vacated slot.
    for (let i = this.running.length - 1; i >= 0; i--) {
      const one = this.running[i]
      if (one === undefined || one.deadlineMs > nowMs) continue
      if (one.awaitsAnswer) setImmediate(expireIfUnanswered, one)
      else one.expire()
    }
    if (this.running.length > 0) this.timer = setTimeout(this.check, checkEveryMs)
  }

  /** Waits up to `graceMs`, then aborts the rest. All callbacks have run when it resolves. */
  async stop(graceMs: number): Promise<void> {
    this.isStopped = true
    if (this.running.length > 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = setTimeout(resolve, graceMs)
      this.drained = resolve
      await promise
      clearTimeout(timer)
    }
    while (this.running.length > 0) this.running.at(-1)?.stop()
    // Microtasks run in order, so the queued callbacks run first.
    await Promise.resolve()
    clearTimeout(this.timer)
    this.timer = undefined
  }
}
