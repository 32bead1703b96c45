// The worker, which pulls tasks from a schedd cluster over a gRPC stream and runs the user's
// handlers. It fails over to another node when the stream ends. For flow control it grants the node
// credits, each of which allows one task assignment. worker-leases.ts watches its leases, and
// worker-reporter.ts delivers its outcomes.
//   CLIENT-11. A worker runs at most `concurrency` attempts. Together with the results that no
//       node has accepted, it holds at most twice as many. Attempts that have lent their slots do
//       not count (CLIENT-60).

import { setMaxListeners } from 'node:events'
import { guardCallback } from '../base/callbacks.ts'
import { isInTime, monotonicMs } from '../base/clock.ts'
import { Cluster } from '../calls/cluster.ts'
import type { Connection } from '../calls/connection.ts'
import { applySchemes } from '../calls/endpoints.ts'
import { invalidArgument, SchedulerError } from '../base/errors.ts'
import { defaultBatchLimits, securityFields } from '../calls/options.ts'
import { defaultRetryPolicy, delayMs } from '../calls/call-retry-policy.ts'
import { createClientSecurity, type SecurityOptions } from '../calls/security.ts'
import { surviveBrokenOutput } from '../base/process-log.ts'
import { elsewhere, shape } from '../base/shape.ts'
import { createWarningEmitter, type Warning } from '../base/warnings.ts'
import { wireDuration } from '../base/wire-values.ts'
import {
  type Handlers,
  logFailure,
  overdueAfterMs,
  type Reporting,
  WorkerAttempt,
} from './worker-attempt.ts'
import { createStandaloneHost, type WorkerHost } from './worker-host.ts'
import { newWorkerId } from './worker-id.ts'
import { AttemptAborted, buildAbandonedOutcome } from './worker-outcomes.ts'
import { type Assignment, type HeldLease, type Hello, WorkerStream } from './worker-stream.ts'
import { buildSuspectSnooze, computeStartPauseMs, mustRunApart } from './worker-suspects.ts'
import type { StopOptions, WorkerHealth, WorkerOptions } from './worker-types.ts'
import { WorkerLeases } from './worker-leases.ts'
import { addReason } from './worker-readiness.ts'
import { WorkerReporter } from './worker-reporter.ts'
import { lentPerSlotMax, WorkerSlots } from './worker-slots.ts'
import { checkOptions, onlyNames } from '../base/option-names.ts'

export const concurrencyDefault = 10
export const concurrencyMax = 10_000
export const stopMsDefault = 30_000
const graceMsDefault = 1_000
/** How long `stop` waits for a node to acknowledge the reports about abandoned handlers. */
const lastReportsMsMax = 1_000
export const leaseTtlMsDefault = 15_000
export const clientVersion = '@schedd/client 0.13.0'

/**
 * Rejects unknown options. A worker that was given `queue` instead of `queues` would otherwise run
 * the default queue's tasks.
 */
const checkNames = shape<Record<keyof WorkerOptions | keyof SecurityOptions, unknown>>({
  ...securityFields,
  client: elsewhere,
  endpoints: elsewhere,
  handlers: elsewhere,
  queues: elsewhere,
  concurrency: elsewhere,
  leaseTtlMs: elsewhere,
  idleTimeoutMs: elsewhere,
  workerId: elsewhere,
  namespace: elsewhere,
  labels: elsewhere,
  onError: elsewhere,
  onHandlerError: elsewhere,
})

/** A stream that lasted this long resets the reconnect backoff. */
const steadyMs = 5_000

type State = 'new' | 'running' | 'draining' | 'stopped'

/**
 * Runs tasks whose target is `worker`. After `start()` it fails over between nodes by itself, and
 * keeps its leases. Call `stop()` before the process exits.
 */
export class Worker<Payloads extends object = Record<string, unknown>> {
  /** Identifies the worker to the cluster. */
  readonly workerId: string
  private readonly options: WorkerOptions<Payloads>
  private readonly host: WorkerHost
  private readonly concurrency: number
  private readonly cluster: Cluster
  private readonly onWarning: (warning: Warning) => void
  private readonly onError: ((error: SchedulerError) => void) | undefined
  private readonly onHandlerError: Reporting['failed']
  /**
   * The running attempts, and the finished attempts that no node has acknowledged yet, keyed by
   * task id and lease token.
   */
  private readonly attempts = new Map<string, WorkerAttempt>()
  private readonly leases: WorkerLeases = new WorkerLeases({
    attempts: this.attempts,
    stream: () => this.stream,
    askAboutTask: (attempt) => {
      // Only a job process can be stopped more firmly than by the signal that is aborted already.
      if (this.host.executor) this.reporter.report(attempt, 'started', { started: {} })
    },
    makeRoom: (attempt) => this.makeRoom(attempt),
    reportProblem: (code, message) => this.reportProblem(code, message),
    warn: (message) => this.host.warn(message),
  })
  private readonly reporter = new WorkerReporter({
    stream: () => this.stream,
    forget: (attempt) => this.forget(attempt),
    loseLease: (attempt) => this.leases.loseLease(attempt),
    revoke: (revocation) => this.leases.handleRevocation(revocation),
    onError: (error) => this.onError?.(error),
    reportProblem: (code, message, cause) => this.reportProblem(code, message, cause),
  })
  /** This is aborted when the worker begins to stop. All handlers share its signal. */
  private readonly shutdown = new AbortController()
  private state: State = 'new'
  private stream: WorkerStream | undefined
  private running = 0
  private readonly slots: WorkerSlots
  /**
   * The finished attempts for whose results the next task may be waiting. While all slots have one,
   * the worker asks for nothing, which keeps the order exact for a worker with one slot.
   */
  private readonly keepingSlots = new Set<WorkerAttempt>()
  /** Credits granted to the current node that it has not used. */
  private credits = 0
  private failures = 0
  /** When the current node accepted the stream; infinite until then. */
  private welcomedMs = Number.POSITIVE_INFINITY
  private wasWelcomed = false
  /** Why the last stream ended. */
  private lastFailure: SchedulerError | undefined
  private timer: NodeJS.Timeout | undefined
  private stopping: Promise<void> | undefined
  private starting: PromiseWithResolvers<void> | undefined
  private onDrained: (() => void) | undefined
  private readonly stopped = Promise.withResolvers<void>()

  constructor(options: WorkerOptions<Payloads>)
  /** @internal An application passes the collaborators that its pools share. */
  constructor(options: WorkerOptions<Payloads>, host: WorkerHost)
  constructor(options: WorkerOptions<Payloads>, host?: WorkerHost) {
    checkNames(options, '')
    if (!options.namespace) refuseOtherNamespace(options.client?.calls.namespace)
    const { concurrency = concurrencyDefault, handlers } = options
    if (!(Number.isInteger(concurrency) && concurrency >= 1 && concurrency <= concurrencyMax)) {
      throw invalidArgument('concurrency', `must be 1 to ${concurrencyMax}`)
    }
    if (Object.keys(handlers).length === 0) {
      throw invalidArgument('handlers', 'are needed: one for each name, or "*" for all')
    }
    for (const [name, { batch }] of Object.entries(handlers as Handlers)) {
      if (batch === undefined || batch.size <= concurrency) continue
      const why = `of ${concurrency} leaves no room for a batch of ${name}`
      throw invalidArgument('concurrency', `${why}: give at least ${batch.size}`)
    }
    this.host = host ?? createStandaloneHost(options, () => void this.stop())
    setMaxListeners(0, this.shutdown.signal)
    this.options = options
    this.onError = options.onError && guardCallback('onError', options.onError.bind(options))
    this.onHandlerError = guardCallback('onHandlerError', options.onHandlerError ?? logFailure)
    this.concurrency = concurrency
    // A node refuses a worker that reconnects with more than twice `concurrencyMax` leases.
    const lentMax = Math.min(lentPerSlotMax * concurrency, concurrencyMax - concurrency)
    this.slots = new WorkerSlots(concurrency, lentMax, () => this.giveCredit())
    this.workerId = options.workerId ?? newWorkerId()
    this.cluster =
      options.client === undefined
        ? new Cluster(options.endpoints, {
            security: createClientSecurity(applySchemes(options)),
            batchesInFlightMax: defaultBatchLimits.inFlightMax,
          })
        : options.client.calls.cluster
    this.onWarning = options.client?.calls.defaults.onWarning ?? createWarningEmitter()
    this.registerWithHost()
  }

  /** Tries nodes in turn, and resolves when one accepts the worker. Rejects on invalid options. */
  start(): Promise<void> {
    if (this.starting === undefined) {
      this.starting = Promise.withResolvers()
      // A caller that does not await the promise gets the error through `onError`.
      this.starting.promise.catch(() => {})
      this.state = 'running'
      surviveBrokenOutput()
      this.connect()
    }
    return this.starting.promise
  }

  /** Shuts down gracefully: takes no new tasks, and waits for running ones until the deadline. */
  stop(options: StopOptions = {}): Promise<void> {
    const { deadlineMs, graceMs } = readStopOptions(options)
    this.stopping ??= this.drain(deadlineMs ?? stopMsDefault, graceMs)
    return this.stopping
  }

  /** Resolves once the worker has stopped, whether through `stop()` or its `idleTimeoutMs`. */
  whenStopped(): Promise<void> {
    return this.stopped.promise
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Describes the worker's state, for a health check. */
  get health(): WorkerHealth {
    const { running, concurrency } = this
    const refusal = this.state === 'running' && this.host.executor?.refusal
    if (refusal) return { status: refusal.status, running, concurrency, reason: refusal.reason }
    const failure = this.lastFailure ?? this.host.findStartFailure?.()
    return addReason({ status: this.findStatus(), running, concurrency }, failure)
  }

  private findStatus(): WorkerHealth['status'] {
    if (this.state === 'draining' || this.state === 'stopped') return 'stopping'
    if (this.countOverdue() >= this.concurrency) return 'stuck'
    if (!this.wasWelcomed) return 'starting'
    return Number.isFinite(this.welcomedMs) ? 'ready' : 'disconnected'
  }

  private countOverdue(): number {
    return [...this.attempts.values()].filter(({ isOverdue }) => isOverdue).length
  }

  private registerWithHost(): void {
    const { idleWatch, executor } = this.host
    const isWaiting = (): boolean => this.state === 'running' && Number.isFinite(this.welcomedMs)
    idleWatch?.add({
      isEmpty: () => isWaiting() && this.attempts.size === 0 && this.countFreeSlots() > 0,
      ping: () => this.stream?.caughtUp(),
    })
    if (executor === undefined) return
    executor.onRoom = () => {
      this.giveCredit()
      // While the worker could ask for no task, it did not know whether its queues were empty.
      if (this.attempts.size === 0) idleWatch?.restart()
    }
  }

  // ---- connecting

  private connect(): void {
    let connection: Connection
    try {
      connection = this.cluster.anyNode()
    } catch (error) {
      // The shared client has been closed.
      this.fail(error as SchedulerError)
      return
    }
    const hello = this.buildHello()
    try {
      this.stream = this.openStream(connection, hello)
    } catch (error) {
      // The user's key function has failed, which is retried like a lost connection.
      if (!(error instanceof SchedulerError)) throw error
      this.handleStreamEnd(connection, error)
    }
  }

  private openStream(connection: Connection, hello: Hello): WorkerStream {
    return new WorkerStream(connection, hello, {
      onWelcome: (lost, warnings) => {
        this.handleWelcome(connection, lost)
        for (const warning of warnings) this.onWarning(warning)
      },
      overdueCount: () => this.countOverdue(),
      onRenewed: (sentMs, ttlMs, unrenewed) => this.leases.handleRenewal(sentMs, ttlMs, unrenewed),
      onShardsMissing: () => this.host.idleWatch?.restart(),
      onInquiry: (inquiry) => this.leases.answerInquiry(inquiry),
      onStall: (lateMs, ttlMs) => this.leases.reportStall(lateMs, ttlMs),
      onAssignment: (assignment) => this.handleAssignment(assignment),
      onRevocation: (revocation) => this.leases.handleRevocation(revocation),
      onReportResult: (result) => this.reporter.handleReportResult(result),
      onEnd: (error) => this.handleStreamEnd(connection, error),
    })
  }

  private buildHello(): Hello {
    const { namespace = '', queues = ['default'], handlers, labels = {}, leaseTtlMs } = this.options
    const names = Object.keys(handlers)
    return {
      namespace,
      workerId: this.workerId,
      queues: [...queues],
      clientVersion,
      labels,
      handlers: names.includes('*') ? [] : names,
      leaseTtl: wireDuration(leaseTtlMs, 'leaseTtlMs'),
      capacity: this.concurrency,
      reportsStops: true,
      reportsTimeouts: true,
      answersInquiries: this.host.hasUniqueId,
      reconnects: this.wasWelcomed,
      heldLeases: [...this.attempts.values()]
        .filter(({ isRevoked }) => !isRevoked)
        .map(({ taskId, leaseToken }) => ({ taskId, leaseToken })),
    }
  }

  private handleWelcome(connection: Connection, lost: readonly HeldLease[]): void {
    connection.markResponsive()
    this.welcomedMs = monotonicMs()
    this.wasWelcomed = true
    this.host.outage.end()
    this.host.idleWatch?.restart()
    this.starting?.resolve()
    for (const { taskId, leaseToken } of lost) {
      const attempt = this.attempts.get(`${taskId} ${leaseToken}`)
      // A finished attempt is still reported. Its lease may be gone only because its outcome was
      // already recorded.
      if (attempt !== undefined) this.leases.loseLease(attempt)
    }
    for (const attempt of this.attempts.values()) this.reporter.reportOutcome(attempt)
    if (this.state === 'draining') this.stream?.write({ drain: {} })
    this.giveCredit()
  }

  private handleStreamEnd(connection: Connection, error: SchedulerError): void {
    this.stream = undefined
    this.credits = 0
    this.reporter.handleStreamEnd()
    for (const attempt of this.attempts.values()) attempt.output?.settle(false)
    if (this.state === 'stopped') return
    this.lastFailure = error
    // The node is shutting down or unresponsive.
    connection.markUnresponsive()
    if (error.tryAgain === 'no' && !this.wasWelcomed) {
      this.fail(error)
      return
    }
    if (this.host.outage.record(error)) this.onError?.(error)
    if (monotonicMs() - this.welcomedMs >= steadyMs) this.failures = 0
    this.welcomedMs = Number.POSITIVE_INFINITY
    this.failures += 1
    const waitMs = delayMs(defaultRetryPolicy, this.failures, Math.random())
    this.timer = setTimeout(() => this.connect(), Math.max(error.retryAfterMs, waitMs))
  }

  private fail(error: SchedulerError): void {
    this.onError?.(error)
    this.finish(error)
  }

  /**
   * Reports a problem that affects the outcome of tasks. Unlike other errors, it is logged if there
   * is no `onError`.
   */
  private reportProblem(code: string, message: string, cause?: Error): void {
    const { onError } = this
    if (onError === undefined) this.host.warn(message)
    else onError(new SchedulerError(code, message, { tryAgain: 'no', cause }))
  }

  // ---- attempts

  /** A slot is offered together with its result, so that one commit can serve both (CLIENT-11). */
  private giveCredit(): void {
    // Without a stream, credits would be counted but never sent. The next welcome offers the slots.
    if (this.stream === undefined || this.keepingSlots.size >= this.concurrency) return
    const freeCount = this.countFreeSlots()
    const heldCount = this.attempts.size - this.slots.lentCount
    const room = Math.min(freeCount, 2 * this.concurrency - heldCount) - this.credits
    if (this.state !== 'running' || room <= 0) return
    this.credits += room
    this.stream.write({ credit: { count: room } })
  }

  private countFreeSlots(): number {
    return Math.min(this.slots.freeCount, this.host.executor?.countRoom() ?? Infinity)
  }

  private handleAssignment(assignment: Assignment): void {
    const attempt = new WorkerAttempt(assignment, this.shutdown.signal)
    this.credits = Math.max(0, this.credits - 1)
    if (this.attempts.has(attempt.name)) return
    this.attempts.set(attempt.name, attempt)
    this.leases.add(attempt)
    if (this.state !== 'running' || this.slots.freeCount <= 0) {
      attempt.outcome = { released: {} }
      this.reporter.reportOutcome(attempt)
    } else if (attempt.lostWorkerCount > 0) this.runSuspect(attempt)
    else void this.run(attempt)
  }

  /** Runs a task that has lost its last worker, or puts it off (CLIENT-31). */
  private runSuspect(attempt: WorkerAttempt): void {
    if (!this.host.suspects.admit(attempt)) {
      attempt.outcome = buildSuspectSnooze()
      this.reporter.reportOutcome(attempt)
      return
    }
    const isApart = mustRunApart(attempt)
    if (isApart) {
      const message =
        `task ${attempt.taskId} has lost its worker before, and now runs apart from other such ` +
        'tasks: if this worker crashes too, that task is the likely cause'
      this.reportProblem('WORKER_LOST', message)
    }
    void this.run(attempt, isApart ? computeStartPauseMs(attempt) : 0)
  }

  private async run(attempt: WorkerAttempt, delayMs = 0): Promise<void> {
    this.running += 1
    const slot = this.slots.enter(attempt.handlerName)
    const { handlers } = this.options as { handlers: object }
    const reporting: Reporting = {
      started: () => this.reporter.report(attempt, 'started', { started: {} }),
      progress: (progress) => this.reporter.report(attempt, 'progress', { progress }),
      overdue: (reason) => this.reportOverdueHandler(attempt, reason),
      failed: this.onHandlerError,
      slot,
    }
    const outcome = await attempt.run(handlers as Handlers, reporting, delayMs, this.host.executor)
    this.running -= 1
    slot.leave()
    this.host.overlapping.delete(attempt)
    // `stop` has abandoned this handler, and has already set the attempt's outcome.
    if (attempt.outcome !== undefined) return
    attempt.outcome = outcome
    if (!attempt.mayLeaseNext) this.keepingSlots.add(attempt)
    if (attempt.isRevoked && !outcome.completed?.acceptLate) this.forget(attempt)
    else this.reporter.reportOutcome(attempt)
    this.giveCredit()
  }

  private reportOverdueHandler(attempt: WorkerAttempt, reason: AttemptAborted): void {
    const orRaise = reason.cause === 'TIMED_OUT' ? `. ${attempt.describeTimeout()}` : ''
    const message =
      `the handler of task ${attempt.taskId} still runs ${overdueAfterMs / 1_000} s after it was ` +
      `told to stop (${reason.message}), and takes up one of ${this.concurrency} slots until it ` +
      `ends: pass its signal on to whatever it waits for${orRaise}`
    this.reportProblem('HANDLER_OVERDUE', message, reason)
  }

  private forget(attempt: WorkerAttempt): void {
    this.attempts.delete(attempt.name)
    this.makeRoom(attempt)
    if (this.attempts.size > 0) return
    this.onDrained?.()
    this.host.idleWatch?.restart()
  }

  private makeRoom(attempt: WorkerAttempt): void {
    this.keepingSlots.delete(attempt)
    if (attempt.lostWorkerCount > 0) this.host.suspects.remove(attempt)
    this.giveCredit()
  }

  // ---- shutdown

  private async drain(deadlineMs: number, graceMs: number = graceMsDefault): Promise<void> {
    if (this.state !== 'running') {
      this.finish()
      return
    }
    this.state = 'draining'
    this.stream?.write({ drain: {} })
    this.shutdown.abort(new AttemptAborted('WORKER_STOPPED'))
    this.host.executor?.announceStop()
    for (const { batch } of Object.values(this.options.handlers as Handlers)) batch?.flush()
    // Assignments that were in transit arrive before `caughtUp` resolves, and are released.
    const awaitDrained = async (): Promise<void> => {
      await this.stream?.caughtUp()
      if (this.attempts.size > 0) await new Promise<void>((resolve) => (this.onDrained = resolve))
    }
    const ended = awaitDrained()
    if (!(await isInTime(ended, deadlineMs))) {
      for (const attempt of this.attempts.values()) attempt.abort('WORKER_STOPPED')
      if (!(await isInTime(ended, graceMs))) {
        await this.giveUpHandlers()
        await isInTime(ended, lastReportsMsMax)
      }
    }
    this.finish()
  }

  private async giveUpHandlers(): Promise<void> {
    if (this.host.executor !== undefined) return await this.host.executor.close()
    for (const attempt of this.attempts.values()) this.abandon(attempt)
  }

  /**
   * Gives up on a handler during shutdown. The attempt is reported as interrupted, because letting
   * its lease expire would count towards the retry limit. A cancelled task is not reported, so that
   * it keeps its concurrency slot while the handler may still be running.
   */
  private abandon(attempt: WorkerAttempt): void {
    if (attempt.outcome !== undefined) return
    if (attempt.mayBeRetried) this.host.overlapping.add(attempt)
    attempt.output?.close()
    attempt.outcome = buildAbandonedOutcome(this.options.leaseTtlMs ?? leaseTtlMsDefault)
    if (attempt.isRevoked || attempt.isCancelled) this.forget(attempt)
    else this.reporter.reportOutcome(attempt)
  }

  private finish(error = createStoppedError()): void {
    this.state = 'stopped'
    this.starting?.reject(error)
    clearTimeout(this.timer)
    this.leases.close()
    this.stream?.close()
    if (this.options.client === undefined) this.cluster.close()
    this.stopped.resolve()
  }
}

function createStoppedError(): SchedulerError {
  return new SchedulerError('CLOSED', 'the worker was stopped', { tryAgain: 'no' })
}

/**
 * Refuses a worker that names no namespace while its client does. Neither guess is safe: `default`
 * would let a staging worker run the tasks of production, and the client's namespace would make a
 * deployed worker that relies on `default` abandon its own tasks.
 */
function refuseOtherNamespace(ofClient = 'default'): void {
  if (ofClient === 'default') return
  const advice = `give the worker namespace: '${ofClient}', or 'default' if that is meant`
  throw invalidArgument('namespace', `is required, since the client uses "${ofClient}": ${advice}`)
}

/**
 * As a listener, `stop` gets a signal's name or an event in place of its options. Refusing that would
 * crash the process just when it should wait for its running tasks.
 */
export function readStopOptions(options: StopOptions | undefined): StopOptions {
  const given: unknown = options
  if (given instanceof Event || (typeof given === 'string' && given.startsWith('SIG'))) return {}
  checkOptions(options, onlyNames('deadlineMs', 'graceMs'))
  return options ?? {}
}
