// Replaces a node's HTTP executor in the simulation, and sends attempts to the simulated receivers.
// Like the real executor, it enforces the concurrency limit and reports each attempt exactly once
// (DELIVERY-1, DELIVERY-6).

import type { Clock } from '#base/clock'
import type { ReportedAttempt } from '#engine/catalog/secrets/report-tokens'
import type { Attempt, AttemptReport, Executor, RunningAttempt } from '#engine/delivery/attempt'
import { buildDeduplicationId } from '#engine/delivery/brokers/pending-publish'
import { mayBeSent } from '#engine/delivery/lease-deadline'
import {
  type Arrival,
  type Envelope,
  keyOf,
  type Manner,
  type Receivers,
  buildReport,
} from './receivers.ts'

/** What the executor needs of its simulation. */
export interface ExecutorContext {
  readonly receivers: Receivers
  readonly trueMs: () => number
  /**
   * Schedules a callback outside the process, so that a request arrives even if its sender dies.
   */
  readonly later: (delayMs: number, act: () => void) => void
  /** Called just before a request is sent. */
  readonly onSend: (attempt: Attempt) => void
  readonly onArrival: (arrival: Arrival) => void
}

interface Running {
  readonly attempt: Attempt
  readonly done: (report: AttemptReport) => void
  readonly startedAtMs: number
  wasSent: boolean
  isDone: boolean
}

/** Connecting is occasionally slow, so that the lease may expire before the request is sent. */
const connectMsMax = 30
const slowConnectMsMax = 900
/** The latency of aborting an attempt in the sending thread. Other attempts may end meanwhile. */
const cutMsMax = 20

export class VirtualExecutor implements Executor {
  private readonly sim: ExecutorContext
  private readonly clock: Clock
  private readonly node: number
  private readonly concurrency: number
  private readonly draw: (from: number, until: number) => number
  private readonly reportTokenOf: (attempt: ReportedAttempt) => string
  private readonly running = new Set<Running>()
  private isStopped = false
  private drained: () => void = () => {}

  constructor(options: {
    readonly sim: ExecutorContext
    readonly clock: Clock
    readonly node: number
    readonly concurrency: number
    readonly draw: (from: number, until: number) => number
    /** Returns the token that authenticates a receiver's later report. */
    readonly reportTokenOf: (attempt: ReportedAttempt) => string
  }) {
    this.reportTokenOf = options.reportTokenOf
    this.sim = options.sim
    this.clock = options.clock
    this.node = options.node
    this.concurrency = options.concurrency
    this.draw = options.draw
  }

  get inFlight(): number {
    return this.running.size
  }

  get room(): number {
    return this.isStopped ? 0 : this.concurrency - this.running.size
  }

  start(attempt: Attempt, done: (report: AttemptReport) => void): RunningAttempt {
    const startedAtMs = this.clock.wallMs()
    const running: Running = { attempt, done, startedAtMs, wasSent: false, isDone: false }
    const isRefused = this.room <= 0
    this.running.add(running)
    const cut = (why: string): void => {
      this.clock.after(this.draw(0, cutMsMax), () => this.cutOff(running, why))
    }
    const handle = { cut }
    if (isRefused) {
      const why = 'the node stops, or too many are under way'
      this.clock.soon(() => this.cutOff(running, why))
      return handle
    }
    const isSlow = this.draw(0, 30) === 0
    const connectMs = this.draw(0, isSlow ? slowConnectMsMax : connectMsMax)
    this.clock.after(attempt.timeoutMs, () => this.finish(running, 'hangs'))
    this.clock.after(connectMs, () => this.send(running))
    return handle
  }

  private send(running: Running): void {
    if (running.isDone) return
    const { attempt } = running
    if (!mayBeSent(attempt, this.clock.monotonicMs())) {
      this.notSent(running, 'its lease could not be trusted any more')
      return
    }
    const { receivers } = this.sim
    const manner = receivers.chooseManner(bodyOf(attempt))
    const wayMs = receivers.drawTransitMs()
    if (manner === 'unreachable') {
      this.clock.after(wayMs, () => this.finish(running, manner))
      return
    }
    running.wasSent = true
    this.sim.onSend(attempt)
    const sentMs = this.sim.trueMs()
    this.sim.later(wayMs, () => this.arrive(attempt, manner, sentMs))
    if (manner === 'hangs') return
    this.clock.after(2 * wayMs + receivers.answerMs(), () => this.finish(running, manner))
  }

  private arrive(attempt: Attempt, manner: Manner, sentMs: number): void {
    this.sim.onArrival({
      key: keyOf(attempt),
      scheduleId: attempt.scheduleId,
      scheduledMs: attempt.scheduledMs,
      attempt: attempt.attempt,
      token: attempt.token,
      node: this.node,
      body: bodyOf(attempt),
      envelope: readEnvelope(attempt),
      sentMs,
      arrivedMs: this.sim.trueMs(),
      manner,
      reportToken:
        manner === 'takesOver'
          ? this.reportTokenOf({ key: keyOf(attempt), token: attempt.token })
          : '',
    })
  }

  private finish(running: Running, manner: Manner): void {
    if (running.isDone) return
    const endedAtMs = this.clock.wallMs()
    const { startedAtMs } = running
    // An attempt that timed out before it was sent is known not to have run.
    if (manner === 'hangs' && !running.wasSent) this.notSent(running, 'no connection in time')
    else this.deliverReport(running, buildReport(manner, { startedAtMs, endedAtMs }))
  }

  private notSent(running: Running, why: string): void {
    const { startedAtMs } = running
    const report = buildReport('unreachable', { startedAtMs, endedAtMs: this.clock.wallMs() })
    this.deliverReport(running, { ...report, outcome: 'NOT_SENT', error: `never sent: ${why}` })
  }

  private deliverReport(running: Running, report: AttemptReport): void {
    running.isDone = true
    this.running.delete(running)
    if (report.outcome === 'SUCCEEDED') this.sim.receivers.noteSuccess(running.attempt)
    running.done(report)
    if (this.running.size === 0) this.drained()
  }

  async stop(graceMs: number): Promise<void> {
    this.isStopped = true
    if (this.running.size > 0) {
      await new Promise<void>((resolve) => {
        this.drained = resolve
        this.clock.after(graceMs, resolve)
      })
    }
    for (const running of this.running) {
      this.cutOff(running, 'the node stops')
    }
  }

  private cutOff(running: Running, why: string): void {
    if (running.wasSent) this.finish(running, 'losesAnswer')
    else if (!running.isDone) this.notSent(running, why)
  }
}

function readEnvelope(attempt: Attempt): Envelope {
  const idempotencyKey = attempt.renewedKey ?? attempt.taskId
  if (attempt.webhook !== undefined) return { address: attempt.webhook.url, idempotencyKey }
  const { destination } = attempt.message
  const address = destination.type === 'NATS' ? destination.subject : ''
  return { address, idempotencyKey, deduplicationId: buildDeduplicationId(attempt) }
}

function bodyOf(attempt: Attempt): string {
  return Buffer.from((attempt.message ?? attempt.webhook).body).toString()
}
