// Runs the handler for one attempt on a worker, and holds its outcome until a node has accepted it.

import type { MessageInputs, MessageOutputs } from '../../proto/index.ts'
import { encodeResult } from '../base/handler-result.ts'
import { logError } from '../base/process-log.ts'
import { readProperty, toTestable } from '../base/thrown-values.ts'
import { inProcessSpan, type Processing } from '../base/tracing.ts'
import { msOf } from '../base/wire-values.ts'
import { taskOf } from '../generated/from-wire.ts'
import { refuseGenerator } from '../base/generator-functions.ts'
import type { LeaseDeadline } from './lease-deadline.ts'
import {
  type AbortCause,
  AttemptAborted,
  decodedPayload,
  NonRetryableError,
  errorToOutcome,
  givesTaskBack,
  type ReportedOutcome,
  Snooze,
  UnretriedError,
} from './worker-outcomes.ts'
import { AttemptOutput, createLog, formatLogValue, type OutputMirror } from './worker-output.ts'
import { addWatchedSignal, ControllerWatch, type SignalWatch } from './worker-signal.ts'
import type { LendableSlot } from './worker-slots.ts'
import type {
  FailedAttempt,
  WorkerContext,
  WorkerHandler,
  WorkerHealth,
  WorkerTask,
} from './worker-types.ts'

/**
 * An attempt is reported as RUNNING only after this time. For shorter attempts, that is not worth a
 * write.
 */
const reportRunningAfterMs = 1_000
/** A handler counts as overdue if it is still running this long after its signal was aborted. */
export const overdueAfterMs = 5_000

/**
 * Properties that the SDK's handler wrappers, such as jobs and batches, set to change how the
 * worker treats them.
 */
export interface HandlerTraits {
  /** It is called in place of the handler, and also gets what users' handlers do not see. */
  readonly runAssigned?: (
    task: WorkerTask,
    context: WorkerContext,
    assigned: Assigned,
  ) => Promise<unknown>
  /** The handler decodes `payloadBytes` itself, and reports malformed payloads in its own way. */
  readonly decodesPayload?: boolean
  /** The handler does not run tasks that name no handler, even if it is the worker's only one. */
  readonly needsName?: boolean
  /** The handler throws if its signal interrupts the work, so returning always means success. */
  readonly throwsIfStopped?: boolean
  /**
   * This is set if the handler collects tasks into batches. `flush` runs the tasks collected so
   * far.
   */
  readonly batch?: { readonly size: number; readonly flush: () => void } | undefined
}

export type Assigned = Pick<
  MessageOutputs['WorkerAssignment'],
  'inputForm' | 'mayIgnoreFields' | 'steps' | 'requiredWaits' | 'stepScope' | 'acceptsStepSequence'
> & {
  /** Tells the worker that a stored step has made this attempt count as the first. */
  readonly renewAttempts: () => void
  readonly slot?: LendableSlot | undefined
}

export type Handlers = Readonly<Record<string, WorkerHandler<never> & HandlerTraits>>

export interface Reporting {
  readonly started: () => void
  /** Sends a progress report. Returns false if the worker is not connected. */
  readonly progress: (progress: MessageInputs['AttemptProgress']) => boolean
  readonly overdue: (reason: AttemptAborted) => void
  /** It never throws. */
  readonly failed: (error: unknown, attempt: FailedAttempt) => void
  /** Without it, the attempt keeps its slot until it ends. */
  readonly slot?: LendableSlot
  readonly mirror?: OutputMirror
}

/** Runs a worker's attempts outside its process (processes/process-pool.ts). */
export interface Executor {
  /** The worker sets this, to hear when `countRoom` may have grown. */
  onRoom: () => void
  /** Says why the executor can take no attempts, unless it is merely busy. */
  readonly refusal: Required<Pick<WorkerHealth, 'status' | 'reason'>> | undefined
  /** Returns how many more attempts could start at once. */
  countRoom(): number
  /** It never rejects. */
  run(attempt: WorkerAttempt, report: Reporting): Promise<ReportedOutcome>
  announceStop(): void
  /** Ends the running attempts by force. Each still gets an outcome. */
  close(): Promise<void>
}

export class WorkerAttempt {
  readonly taskId: string
  readonly leaseToken: string
  /** The outcome to report. It is undefined while the handler is running. */
  outcome: ReportedOutcome | undefined
  /** How often the server has refused the outcome as invalid, and a fallback has replaced it. */
  fallbackCount = 0
  assignment: MessageOutputs['WorkerAssignment']
  private readonly stopping: AbortSignal
  private readonly controller = new AbortController()
  readonly watch: SignalWatch = new ControllerWatch(this.controller)
  /** Whether the server has ended the attempt. Only a success is then still worth reporting. */
  isRevoked = false
  /**
   * Whether the task was cancelled. The outcome is still reported, because that frees the task's
   * slot in its queue's limits.
   */
  isCancelled = false
  isOverdue = false
  /** This replaces the worker's common deadline once a renewal has left out the task's shard. */
  ownDeadline: LeaseDeadline | undefined
  private onOverdue: Reporting['overdue'] | undefined
  private overdueTimer: NodeJS.Timeout | undefined
  /** Hears of each abort after the first, which the signal can no longer announce. */
  onLaterAbort: ((cause: AbortCause) => void) | undefined
  /** The attempt's log and progress. It is created when the handler first uses either. */
  output: AttemptOutput | undefined

  /** `stopping` is aborted when the worker begins to shut down. */
  constructor(assignment: MessageOutputs['WorkerAssignment'], stopping: AbortSignal) {
    this.assignment = assignment
    this.stopping = stopping
    this.taskId = assignment.task?.taskId ?? ''
    this.leaseToken = assignment.attempt?.leaseToken ?? '0'
  }

  get shard(): number {
    return this.assignment.task?.shard ?? 0
  }

  get handlerName(): string {
    return this.assignment.task?.target?.worker?.handler ?? ''
  }

  get name(): string {
    return `${this.taskId} ${this.leaseToken}`
  }

  /** Whether the cluster waits for the handler beyond its timeout, and accepts late successes. */
  get mayOverrun(): boolean {
    return Boolean(this.assignment.overrunLimit)
  }

  /**
   * Whether its slot may be offered before its result is committed, without disturbing the order.
   */
  get mayLeaseNext(): boolean {
    return this.assignment.mayLeaseNext
  }

  /** The number of attempts in a row, just before this one, that have lost their worker. */
  get lostWorkerCount(): number {
    return this.assignment.lostWorkerCount
  }

  get timeoutMs(): number {
    return msOf(this.assignment.task?.attemptTimeout) ?? Infinity
  }

  /** Names the job, its timeout and the option that raises it, for a warning. */
  describeTimeout(): string {
    const name = this.assignment.task?.target?.worker?.handler
    return (
      `${name ? `The job ${name}` : 'The task'} may take ${this.timeoutMs / 1_000} s: if it ` +
      "needs longer, raise the job's timeout option, or a plain task's attemptTimeoutMs"
    )
  }

  get isLast(): boolean {
    return this.assignment.lastAttempt
  }

  /** Whether the task may run again if this attempt is handed back. */
  get mayBeRetried(): boolean {
    return !this.isAtMostOnce && !this.isCancelled
  }

  get isAtMostOnce(): boolean {
    return this.assignment.task?.deliveryGuarantee === 'DELIVERY_GUARANTEE_AT_MOST_ONCE'
  }

  get isAborted(): boolean {
    return this.controller.signal.aborted
  }

  abort(cause: AbortCause): void {
    if (this.isAborted) return this.onLaterAbort?.(cause)
    const reason = new AttemptAborted(cause)
    const { onOverdue } = this
    if (onOverdue !== undefined) {
      this.overdueTimer = setTimeout(() => {
        this.isOverdue = true
        onOverdue(reason)
      }, overdueAfterMs).unref()
    }
    this.controller.abort(reason)
  }

  /**
   * Calls the handler after `delayMs`, or lets the executor do so, and resolves with the outcome.
   * It never rejects.
   */
  async run(
    handlers: Handlers,
    report: Reporting,
    delayMs = 0,
    executor?: Executor,
  ): Promise<ReportedOutcome> {
    if (delayMs > 0) {
      await new Promise((resolve) => setTimeout(resolve, delayMs))
      if (this.isAborted) return { released: {} }
    }
    const shown = setTimeout(report.started, reportRunningAfterMs)
    this.watch.openOutput = () => this.openOutput(report)
    this.watch.mirror = report.mirror
    try {
      // An executor kills a handler that ignores its signal, so none is ever overdue.
      if (executor !== undefined) return await executor.run(this, report)
      this.onOverdue = report.overdue
      const handler = findHandler(handlers, this.handlerName)
      refuseGenerator(handler, NonRetryableError)
      const task = toWorkerTask(this.assignment, handler)
      const context = this.createContext(report)
      const result = await inProcessSpan(
        () => describeProcessSpan(task, context),
        () =>
          handler.runAssigned?.(task, context, this.describeAssigned(report)) ??
          handler(task, context),
      )
      const seenStop = this.watch.wasRead && !handler.throwsIfStopped ? this.abortReason : undefined
      // A handler that has read its signal may have returned early, so this is not a success
      // (CLIENT-25). The exception is a schedule run that a later run replaces, which may end
      // early.
      if (seenStop !== undefined && seenStop.cause !== 'REPLACED') throw seenStop
      const acceptLate = this.mayOverrun && seenStop === undefined
      return { completed: { ...(await encodeResult(result)), acceptLate } }
    } catch (thrown) {
      const error = toTestable(thrown)
      // The handler has made way for the shutdown before it had to.
      if (isCausedBy(error, this.stopping.reason)) this.abort('WORKER_STOPPED')
      if (this.isFailure(error)) this.notifyHandlerError(report.failed, error)
      // Wait until the handler has really ended. The report lets the next attempt start, and the
      // two must not overlap.
      if (this.mayOverrun && this.abortReason?.cause === 'TIMED_OUT') await this.watch.handlerEnd
      return this.convertError(error)
    } finally {
      clearTimeout(shown)
      this.output?.close()
      clearTimeout(this.overdueTimer)
      this.onOverdue = undefined
      this.isOverdue = false
    }
  }

  /**
   * A lost lease interrupts a handler as a shutdown does, but is not reported as `interrupted`
   * (ATTEMPT-4). An interruption is never counted, even if the handler blocks its loop each time.
   */
  convertError(thrown: unknown): ReportedOutcome {
    const cause = this.abortReason?.cause
    if (cause !== 'LEASE_LOST') return errorToOutcome(thrown, cause)
    const outcome = errorToOutcome(thrown, 'WORKER_STOPPED')
    return outcome.failed?.interrupted
      ? { failed: { ...outcome.failed, interrupted: false, leaseLost: true } }
      : outcome
  }

  get abortReason(): AttemptAborted | undefined {
    return this.controller.signal.reason as AttemptAborted | undefined
  }

  /**
   * Decides whether to pass a thrown value to `onHandlerError`. A snooze is not a failure, and
   * neither is stopping on an aborted signal, unless the cause was a timeout.
   */
  private isFailure(thrown: unknown): boolean {
    if (givesTaskBack(thrown)) return false
    const reason = this.abortReason
    if (reason === undefined || reason.cause === 'TIMED_OUT') return !(thrown instanceof Snooze)
    const isAbort = isCausedBy(thrown, reason) || isCausedBy(thrown, this.stopping.reason)
    return !isAbort && !(thrown instanceof Snooze)
  }

  notifyHandlerError(failed: Reporting['failed'], error: unknown): void {
    const { task, attempt, lastAttempt } = this.assignment
    failed(error instanceof UnretriedError ? error.thrown : error, {
      taskId: this.taskId,
      queue: task?.queue ?? '',
      handler: task?.target?.worker?.handler ?? '',
      attemptNumber: attempt?.attemptNumber ?? 1,
      lastAttempt,
    })
  }

  private describeAssigned({ slot }: Reporting): Assigned {
    const { inputForm, mayIgnoreFields, steps, stepScope, acceptsStepSequence } = this.assignment
    const renewAttempts = (): void => {
      this.assignment = { ...this.assignment, lastAttempt: false }
    }
    return {
      inputForm,
      mayIgnoreFields,
      steps,
      requiredWaits: this.assignment.requiredWaits,
      stepScope,
      acceptsStepSequence,
      renewAttempts,
      slot,
    }
  }

  openOutput({ progress, mirror }: Reporting): AttemptOutput {
    this.output ??= new AttemptOutput(progress, mirror)
    // The handler may have left a callback that logs after the attempt has ended.
    if (this.outcome !== undefined) this.output.close()
    return this.output
  }

  private createContext(report: Reporting): WorkerContext {
    const { task, attempt, lastAttempt, idempotencyKey } = this.assignment
    const output = (): AttemptOutput => this.openOutput(report)
    const context: Omit<WorkerContext, 'signal'> = {
      stopping: this.stopping,
      attemptNumber: attempt?.attemptNumber ?? 1,
      lastAttempt,
      idempotencyKey,
      fencingToken: Number(this.leaseToken),
      traceContext: task?.traceContext ?? undefined,
      heartbeat: (progress) => output().setProgress({ message: formatLogValue(progress) }, true),
      progress: (progress) => output().setProgress(progress),
      log: createLog(output),
    }
    return addWatchedSignal(context, this.watch)
  }
}

/** Returns whether a handler has thrown a signal's reason, or an `AbortError` that wraps it. */
export function isCausedBy(thrown: unknown, reason: unknown): boolean {
  if (reason === undefined) return false
  return thrown === reason || readProperty(thrown, 'cause') === reason
}

export function logFailure(error: unknown, attempt: FailedAttempt): void {
  const { taskId, handler, attemptNumber } = attempt
  const what = `attempt ${attemptNumber} of task ${taskId} failed in handler "${handler}"`
  logError(`schedd worker: ${what}:`, error)
}

function toWorkerTask(
  assignment: MessageOutputs['WorkerAssignment'],
  { decodesPayload }: HandlerTraits,
): WorkerTask<never> {
  if (assignment.task === null) throw new NonRetryableError('the assignment has no task')
  const task = taskOf(assignment.task)
  const payload = decodesPayload ? undefined : decodedPayload(task.payload, task.contentType)
  return Object.assign(task, { payload: payload as never, payloadBytes: task.payload })
}

function describeProcessSpan(task: WorkerTask<never>, context: WorkerContext): Processing {
  return {
    queue: task.queue,
    attributes: {
      'schedd.task.id': task.taskId,
      'schedd.handler': task.worker?.handler,
      'schedd.attempt.number': context.attemptNumber,
    },
    traceContext: context.traceContext,
    isInRequest: false,
    isFailure: (thrown) => !(thrown instanceof Snooze || givesTaskBack(thrown)),
  }
}

function findHandler(handlers: Handlers, name: string): Handlers[string] {
  const handler = Object.hasOwn(handlers, name) ? handlers[name] : handlers['*']
  if (handler !== undefined) return handler
  const [only, ...others] = Object.keys(handlers)
  // A task without a handler name goes to the worker's only handler.
  const isAlone = only !== undefined && others.length === 0 && !handlers[only]?.needsName
  if (name === '' && isAlone) return findHandler(handlers, only)
  const named = name === '' ? 'a task that names no handler' : `tasks of the handler "${name}"`
  throw new Error(`this worker has no handler for ${named}: add it, or "*" for all others`)
}
