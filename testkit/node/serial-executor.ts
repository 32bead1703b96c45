// Runs the attempts of a test cluster one at a time, in the order of their grants, so that their
// order does not depend on the network. The real executor sends each of them.

import { type Clock, systemClock, type Timer } from '#base/clock'
import type {
  Attempt,
  AttemptReport,
  Executor,
  RunningAttempt,
  WebhookAttempt,
} from '#engine/delivery/attempt'

export interface SerialExecutorOptions {
  readonly webhooks: Executor<WebhookAttempt>
  readonly clock: Clock
  /** How long, in real time, the next attempt and the test clock wait for a running attempt. */
  readonly attemptWaitMs: number
  readonly onReport: () => void
}

interface Turn {
  readonly attempt: Attempt
  readonly done: (report: AttemptReport) => void
  /** The running attempt, or undefined while it is queued. */
  run?: RunningAttempt
}

export class SerialExecutor implements Executor {
  reportCount = 0
  private readonly options: SerialExecutorOptions
  private readonly waiting = new Set<Turn>()
  /** The running attempts, each with the time at which it times out. */
  private readonly running = new Map<Turn, number>()
  private current: { readonly turn: Turn; readonly timeout: Timer } | undefined

  constructor(options: SerialExecutorOptions) {
    this.options = options
  }

  get inFlight(): number {
    return this.waiting.size + this.running.size
  }

  get room(): number {
    return Math.max(0, this.options.webhooks.room - this.waiting.size)
  }

  /**
   * Whether the clock must wait for a report, of either a response or a timeout that is now due.
   */
  get isBusy(): boolean {
    return this.current !== undefined || this.nextTimeoutMs <= this.options.clock.wallMs()
  }

  get nextTimeoutMs(): number {
    return Math.min(...this.running.values())
  }

  start(attempt: Attempt, done: Turn['done']): RunningAttempt {
    const turn: Turn = { attempt, done }
    this.waiting.add(turn)
    this.startNext()
    return {
      cut: (why) => {
        if (this.waiting.delete(turn)) this.reportUnsent(turn, 'NOT_SENT', why)
        else turn.run?.cut(why)
      },
    }
  }

  /** Stops without waiting for running attempts, since the cluster's state is discarded anyway. */
  async stop(): Promise<void> {
    for (const turn of this.waiting) this.reportUnsent(turn, 'NOT_SENT', 'the node stops')
    this.waiting.clear()
    await this.options.webhooks.stop(0)
  }

  private startNext(): void {
    for (const turn of this.waiting) {
      if (this.current !== undefined) return
      this.waiting.delete(turn)
      const { attempt } = turn
      if (attempt.message === undefined) this.send(turn, attempt)
      else this.reportUnsent(turn, 'FAILED_PERMANENT', 'a test cluster publishes to no broker')
    }
  }

  private send(turn: Turn, attempt: WebhookAttempt): void {
    const { webhooks, clock, attemptWaitMs } = this.options
    const timeout = systemClock.after(attemptWaitMs, () => this.endTurn(turn))
    this.current = { turn, timeout }
    this.running.set(turn, clock.wallMs() + attempt.timeoutMs)
    turn.run = webhooks.start(attempt, (report) => {
      this.running.delete(turn)
      this.reportCount += 1
      turn.done(report)
      this.endTurn(turn)
    })
  }

  private endTurn(turn: Turn): void {
    if (this.current?.turn === turn) {
      this.current.timeout.cancel()
      this.current = undefined
      this.startNext()
    }
    this.options.onReport()
  }

  private reportUnsent(turn: Turn, outcome: AttemptReport['outcome'], why: string): void {
    const { clock } = this.options
    const nowMs = clock.wallMs()
    const report: AttemptReport = {
      outcome,
      status: 0,
      error: `never sent: ${why}`,
      response: new Uint8Array(0),
      startedAtMs: nowMs,
      endedAtMs: nowMs,
      retryAfterMs: 0,
    }
    clock.soon(() => turn.done(report))
  }
}
