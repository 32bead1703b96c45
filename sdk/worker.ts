// Worker: pulls tasks from a schedd cluster and runs them with your handlers.
// Owns: what it holds, how much it asks for, the way from node to node.  Does not: speak the
// protocol (worker-stream.ts), run a handler (worker-attempt.ts).
//   CLIENT-11. It never runs more than `concurrency` attempts, and holds at most so many results
//       that no
//        node has taken.
//   CLIENT-12. What became of an attempt is told until a node has taken it or refused it for good,
//       over
//        any number of connections: its token makes that the same report.

import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { monotonicMs } from './clock.ts'
import { Cluster } from './cluster.ts'
import type { Connection } from './connection.ts'
import { errorOfItem, invalidArgument, SchedulerError } from './errors.ts'
import { LeaseDeadline } from './lease-deadline.ts'
import { checkWorkerOptions } from './option-shapes.ts'
import { defaultBatchLimits } from './options.ts'
import { defaultRetryPolicy, delayMs } from './retry.ts'
import { securityOf } from './security.ts'
import { wireDuration } from './wire-values.ts'
import { WorkerAttempt } from './worker-attempt.ts'
import { type AbortCause, toldPlainly } from './worker-outcomes.ts'
import {
  type Assignment,
  type HeldLease,
  type Hello,
  type ReportResult,
  type Revocation,
  WorkerStream,
} from './worker-stream.ts'
import type { StopOptions, WorkerHandler, WorkerOptions } from './worker-types.ts'

const concurrencyDefault = 10
const concurrencyMax = 10_000
const stopMsDefault = 30_000
/** Handlers that were told to stop have this long until nobody waits for them any more. */
const abortedMsMax = 1_000
const clientVersion = '@schedd/client 0.1.0'

/**
 * What a cluster says of a report; all other refusals are of the node or the connection, and pass.
 */
const answersOfReports: ReadonlySet<string> = new Set([
  'STALE_LEASE',
  'TASK_NOT_FOUND',
  'INVALID_ARGUMENT',
])

/** After a stream that lasted so long the next one is tried at once. */
const steadyMs = 5_000

type State = 'new' | 'running' | 'draining' | 'stopped'

/**
 * Runs tasks that have `worker` as their target. `start()` it; it looks for other nodes by itself
 * when one goes, and keeps the leases of what it runs. `stop()` it before the process ends.
 */
export class Worker<Payloads extends object = Record<string, unknown>> {
  /** By which the cluster knows it. */
  readonly workerId: string
  private readonly o: WorkerOptions<Payloads>
  private readonly concurrency: number
  private readonly cluster: Cluster
  private readonly trust = new LeaseDeadline()
  /** By task and token: those that run, and those of which no node has taken the end. */
  private readonly attempts = new Map<string, WorkerAttempt>()
  /** Attempts by the number of the report that is on its way in the stream of now. */
  private readonly reports = new Map<string, { readonly attempt: WorkerAttempt; isEnd: boolean }>()
  private state: State = 'new'
  private stream: WorkerStream | undefined
  private running = 0
  /** Room that the node of now has been told of and not filled. */
  private credits = 0
  private sequence = 0
  private failures = 0
  /** By the node of now; infinite: not yet. */
  private welcomedMs = Number.POSITIVE_INFINITY
  private wasWelcomed = false
  private timer: NodeJS.Timeout | undefined
  private trustTimer: NodeJS.Timeout | undefined
  private stopping: Promise<void> | undefined
  private starting: Promise<void> | undefined
  /** Settles what `start` gave. */
  private started: { resolve: () => void; reject: (error: Error) => void } | undefined
  private idle: (() => void) | undefined

  constructor(options: WorkerOptions<Payloads>) {
    checkWorkerOptions(options)
    const { concurrency = concurrencyDefault, handlers } = options
    if (!(Number.isInteger(concurrency) && concurrency >= 1 && concurrency <= concurrencyMax)) {
      throw invalidArgument('concurrency', `must be 1 to ${concurrencyMax}`)
    }
    if (Object.keys(handlers).length === 0) {
      throw invalidArgument('handlers', 'are needed: one for each name, or "*" for all')
    }
    this.o = options
    this.concurrency = concurrency
    this.workerId = options.workerId ?? newWorkerId()
    this.cluster =
      options.client === undefined
        ? new Cluster(options.endpoints, {
            security: securityOf(options),
            batchesInFlightMax: defaultBatchLimits.inFlightMax,
          })
        : options.client['cluster']
  }

  /**
   * Resolves when a node has taken it in; until then it tries one after the other. Rejects if the
   * options are refused.
   */
  start(): Promise<void> {
    if (this.starting === undefined) {
      // Node 20 has no Promise.withResolvers.
      this.starting = new Promise((resolve, reject) => {
        this.started = { resolve, reject }
      })
      // Who does not wait for it hears of it by `onError`.
      this.starting.catch(() => {})
      this.state = 'running'
      this.connect()
    }
    return this.starting
  }

  /**
   * Takes no more tasks, waits for those that run, and ends. What runs longer than the deadline is
   * aborted, and tried again elsewhere.
   */
  stop(options: StopOptions = {}): Promise<void> {
    this.stopping ??= this.drain(options.deadlineMs ?? stopMsDefault)
    return this.stopping
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  // ---- the way to a node

  private connect(): void {
    let connection: Connection
    try {
      connection = this.cluster.anyNode()
    } catch (error) {
      // The client was closed under it.
      this.fail(error as SchedulerError)
      return
    }
    const stream = new WorkerStream(connection, this.hello(), {
      onWelcome: (lost) => this.welcomed(connection, lost),
      onRenewed: (sentMs, ttlMs) => this.renewed(sentMs, ttlMs),
      onAssignment: (assignment) => this.assigned(assignment),
      onRevocation: (revocation) => this.revoked(revocation),
      onReportResult: (result) => this.reported(result),
      onEnd: (error) => this.ended(connection, error),
    })
    this.stream = stream
  }

  private hello(): Hello {
    const { namespace = '', queues = ['default'], handlers, labels = {}, leaseTtlMs } = this.o
    const names = Object.keys(handlers)
    return {
      ...{ namespace, workerId: this.workerId, queues: [...queues], clientVersion, labels },
      handlers: names.includes('*') ? [] : names,
      leaseTtl: wireDuration(leaseTtlMs, 'leaseTtlMs') ?? null,
      capacity: this.concurrency,
      heldLeases: [...this.attempts.values()]
        .filter(({ isRevoked }) => !isRevoked)
        .map(({ taskId, leaseToken }) => ({ taskId, leaseToken })),
    }
  }

  private welcomed(connection: Connection, lost: readonly HeldLease[]): void {
    connection.trust()
    this.welcomedMs = monotonicMs()
    this.wasWelcomed = true
    this.started?.resolve()
    for (const { taskId, leaseToken } of lost) {
      const attempt = this.attempts.get(`${taskId} ${leaseToken}`)
      // One that has ended is told all the same: its lease is gone if the end was recorded.
      if (attempt?.outcome === undefined) attempt?.abort('LEASE_LOST')
    }
    for (const attempt of this.attempts.values()) this.tell(attempt)
    if (this.state === 'draining') this.stream?.write({ drain: {} })
    this.giveCredit()
  }

  private ended(connection: Connection, error: SchedulerError): void {
    this.stream = undefined
    this.credits = 0
    this.reports.clear()
    for (const attempt of this.attempts.values()) attempt.isTelling = false
    if (this.state === 'stopped') return
    // It goes, or did not answer: others first.
    connection.avoid()
    if (error.tryAgain === 'no' && !this.wasWelcomed) {
      this.fail(error)
      return
    }
    this.o.onError?.(error)
    if (monotonicMs() - this.welcomedMs >= steadyMs) this.failures = 0
    this.welcomedMs = Number.POSITIVE_INFINITY
    this.failures += 1
    const waitMs = delayMs(defaultRetryPolicy, this.failures, Math.random())
    this.timer = setTimeout(() => this.connect(), Math.max(error.retryAfterMs, waitMs))
  }

  private fail(error: SchedulerError): void {
    this.o.onError?.(error)
    this.finish(error)
  }

  // ---- leases

  private renewed(sentMs: number, ttlMs: number): void {
    this.trust.renewed(sentMs, ttlMs)
    this.watchTrust()
  }

  /** Timers may fire early: the clock decides (CLIENT-10). */
  private watchTrust(): void {
    clearTimeout(this.trustTimer)
    const leftMs = this.trust.leftMs(monotonicMs())
    if (leftMs > 0) {
      this.trustTimer = setTimeout(() => this.watchTrust(), Math.ceil(leftMs))
      return
    }
    for (const attempt of this.attempts.values()) attempt.abort('LEASE_LOST')
  }

  private revoked({ taskId, leaseToken, reason }: Revocation): void {
    const attempt = this.attempts.get(`${taskId} ${leaseToken}`)
    if (attempt === undefined) return
    const cause = String(reason).replace('REVOCATION_REASON_', '') as AbortCause
    // That one is asked for its end, and its lease stands.
    if (cause !== 'REPLACED') attempt.isRevoked = true
    attempt.abort(cause)
  }

  // ---- attempts

  private giveCredit(): void {
    const unanswered = this.attempts.size - this.running
    const room = this.concurrency - this.running - this.credits
    if (this.state !== 'running' || room <= 0 || unanswered >= this.concurrency) return
    this.credits += room
    this.stream?.write({ credit: { count: room } })
  }

  private assigned(assignment: Assignment): void {
    const attempt = new WorkerAttempt(assignment)
    this.credits = Math.max(0, this.credits - 1)
    if (this.attempts.has(attempt.name)) return
    this.attempts.set(attempt.name, attempt)
    if (this.state !== 'running' || this.running >= this.concurrency) {
      attempt.outcome = { released: {} }
      this.tell(attempt)
      return
    }
    void this.run(attempt)
  }

  private async run(attempt: WorkerAttempt): Promise<void> {
    this.running += 1
    const { handlers } = this.o as { handlers: object }
    const tellShown = (): void => this.report(attempt, { started: {} })
    attempt.outcome = await attempt.run(handlers as Record<string, WorkerHandler<never>>, {
      started: tellShown,
      progress: () => this.tellProgress(attempt),
    })
    this.running -= 1
    if (attempt.isRevoked) this.forget(attempt)
    else this.tell(attempt)
    this.giveCredit()
  }

  // ---- reports

  /** What became of it, if it has ended (CLIENT-12). */
  private tell(attempt: WorkerAttempt): void {
    if (attempt.outcome !== undefined) this.report(attempt, attempt.outcome, true)
  }

  /** One at a time: what comes meanwhile is told by the newest. */
  private tellProgress(attempt: WorkerAttempt): void {
    const { progress } = attempt
    if (progress === undefined || attempt.isTelling || this.stream === undefined) return
    attempt.progress = undefined
    attempt.isTelling = true
    this.report(attempt, { progress: { progress } })
  }

  private report(attempt: WorkerAttempt, outcome: object, isEnd = false): void {
    if (this.stream === undefined) return
    this.sequence += 1
    const sequence = String(this.sequence)
    const { taskId, leaseToken } = attempt
    this.reports.set(sequence, { attempt, isEnd })
    this.stream.write({ report: { sequence, report: { taskId, leaseToken }, ...outcome } })
  }

  private reported({ sequence, error: status }: ReportResult): void {
    const told = this.reports.get(sequence)
    this.reports.delete(sequence)
    if (told === undefined) return
    const { attempt, isEnd } = told
    if (!isEnd) {
      attempt.isTelling = false
      if (status !== null && errorOfReport(status).code === 'STALE_LEASE')
        attempt.abort('LEASE_LOST')
      this.tellProgress(attempt)
      return
    }
    if (status === null) {
      this.forget(attempt)
      return
    }
    this.refused(attempt, errorOfReport(status))
  }

  private refused(attempt: WorkerAttempt, error: SchedulerError): void {
    if (!answersOfReports.has(error.code)) {
      if (error.tryAgain === 'no') this.o.onError?.(error)
      const waitMs = Math.max(error.retryAfterMs, defaultRetryPolicy.delayMsMax * Math.random())
      const { stream } = this
      setTimeout(() => {
        // Another stream has begun with it already.
        if (stream === this.stream) this.tell(attempt)
      }, waitMs)
      return
    }
    this.o.onError?.(error)
    const { outcome } = attempt
    if (error.code === 'INVALID_ARGUMENT' && outcome !== undefined && !attempt.isToldPlainly) {
      attempt.isToldPlainly = true
      attempt.outcome = toldPlainly(outcome, error.message)
      this.tell(attempt)
      return
    }
    this.forget(attempt)
  }

  private forget(attempt: WorkerAttempt): void {
    this.attempts.delete(attempt.name)
    this.giveCredit()
    if (this.attempts.size === 0) this.idle?.()
  }

  // ---- the end

  private async drain(deadlineMs: number): Promise<void> {
    if (this.state !== 'running') {
      this.finish()
      return
    }
    this.state = 'draining'
    this.stream?.write({ drain: {} })
    // What was on its way is here then, and is given back.
    const isIdle = async (): Promise<void> => {
      await this.stream?.caughtUp()
      if (this.attempts.size > 0) await new Promise<void>((resolve) => (this.idle = resolve))
    }
    const ended = isIdle()
    if (!(await isInTime(ended, deadlineMs))) {
      for (const attempt of this.attempts.values()) attempt.abort('WORKER_STOPPED')
      await isInTime(ended, abortedMsMax)
    }
    this.finish()
  }

  private finish(error = closed()): void {
    this.state = 'stopped'
    this.started?.reject(error)
    clearTimeout(this.timer)
    clearTimeout(this.trustTimer)
    this.stream?.close()
    if (this.o.client === undefined) this.cluster.close()
  }
}

function errorOfReport(status: NonNullable<ReportResult['error']>): SchedulerError {
  return errorOfItem(status, { requestId: undefined }, '')
}

function closed(): SchedulerError {
  return new SchedulerError('CLOSED', 'the worker was stopped', { tryAgain: 'no' })
}

async function isInTime(ended: Promise<void>, waitMs: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<false>((resolve) => {
    timer = setTimeout(() => resolve(false), waitMs)
  })
  const isEnded = await Promise.race([ended.then(() => true), late])
  clearTimeout(timer)
  return isEnded
}

function newWorkerId(): string {
  const host = hostname().replaceAll(/[^A-Za-z0-9_.-]/g, '-')
  return `${host.slice(0, 80)}:${process.pid}:${randomUUID().slice(0, 8)}`
}
