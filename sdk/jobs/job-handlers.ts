// The worker's side of a job. This wraps the job's functions in ordinary worker handlers, which
// validate the input before the call and the result after it.

import type { StartTimer } from '../base/clock.ts'
import { OmittedResult } from '../base/handler-result.ts'
import type { SchedulerClient } from '../client.ts'
import { invalidArgument } from '../base/errors.ts'
import { refuseGenerator } from '../base/generator-functions.ts'
import type { Assigned, HandlerTraits } from '../worker/worker-attempt.ts'
import { batched, readBatchOutcomes } from '../worker/worker-batch.ts'
import { dedupe } from '../worker/worker-dedupe.ts'
import { NonRetryableError, UnknownField, UnreadablePayload } from '../worker/worker-outcomes.ts'
import { extendContext } from '../worker/worker-signal.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from '../worker/worker-types.ts'
import { AwaitedJobs } from './awaited.ts'
import { chainedContentType, fetchChainedInput, takesNoInput } from './chain-input.ts'
import { parseDurationOption, optionalMs } from './durations.ts'
import { readFailureEvent } from './failure-event.ts'
import { findIgnoredField, formOf, hasComparableForm } from './input-form.ts'
import type { Declaration } from './job-options.ts'
import type { FailureHandler, JobCall, JobContext, Middleware } from './job-types.ts'
import { toFailureHandlerName } from './job.ts'
import { applyRetryOn, runMiddleware } from './middleware.ts'
import { decodeDigestEvents, decodeInput, InvalidPayload, toStoredResult } from './payloads.ts'
import { Starter } from './starter.ts'
import { StepRunner } from './step-runner.ts'
import { refusedSteps } from './step-types.ts'

export interface ServedJob {
  readonly name: string
  /** The job's declaration, including any handlers that were supplied when the worker started. */
  readonly declaration: Declaration
  readonly client: SchedulerClient
  readonly middleware: readonly Middleware[]
  readonly batchWaitMsMax: number
  /** Logs a warning, unless this job has already logged one on the same subject. */
  readonly warnOnce: (subject: string, message: string) => void
  /** Times the grace of a handler with steps. The default uses real time. */
  readonly startTimer?: StartTimer
}

type Runner = (task: WorkerTask, context: WorkerContext, assigned?: Assigned) => unknown

/** Builds the worker handlers for a job and its failure handler, keyed by handler name. */
export function buildJobHandlers(job: ServedJob): Record<string, WorkerHandler> {
  const { name, declaration } = job
  const { onFailure, hasFailureHandler } = declaration
  if (onFailure) {
    return {
      [name]: buildMainHandler(job),
      [toFailureHandlerName(name)]: buildFailureHandler(job, onFailure),
    }
  }
  if (hasFailureHandler) throw createMissingHandlerError(name, 'onFailure')
  return { [name]: buildMainHandler(job) }
}

function createMissingHandlerError(name: string, handler: string): Error {
  const advice = `give it, or 'elsewhere' if another program runs the job`
  return invalidArgument(`handlers.${name}`, `has no ${handler}: ${advice}`)
}

function buildMainHandler(job: ServedJob): WorkerHandler {
  const { name, declaration, warnOnce } = job
  const run: Runner & HandlerTraits = buildRunner(job)
  const failure = toFailureHandlerName(name)
  const runAssigned = async (task: WorkerTask, context: WorkerContext, assigned?: Assigned) => {
    if (declaration.onFailure && !task.callbacks.some((one) => one.worker?.handler === failure)) {
      warnOnce(
        'callback',
        `task ${task.taskId} has no callback to ${failure}, so onFailure will not run for it: ` +
          `it was created before the job ${name} was declared with a failure handler`,
      )
    }
    const { payload, bytes } = await readInput(job, task, context)
    if (assigned?.inputForm) checkForm(job, task, bytes, assigned)
    const value = await run({ ...task, payload }, context, assigned)
    if (value instanceof OmittedResult) {
      const what = `the job ${name} (${task.taskId}) has completed, but its result was left out`
      const wanted = declaration.output ? 'JSON that fits its output schema' : 'JSON, or nothing'
      warnOnce('result', `${what}: ${value.reason}. Return ${wanted}`)
    }
    // A job's result is always JSON. Wrap a string, which the worker would otherwise send as plain
    // text.
    return typeof value === 'string' ? { toJSON: () => value } : value
  }
  const handler: WorkerHandler = (task, context) => runAssigned(task, context)
  const traits: HandlerTraits = { batch: run.batch, decodesPayload: true, runAssigned }
  return Object.assign(handler, traits)
}

/** Gives back a valid task if this version of the job would ignore a part of it (CLIENT-35). */
function checkForm(job: ServedJob, task: WorkerTask, bytes: Uint8Array, assigned: Assigned): void {
  const isStep = task.contentType === chainedContentType
  if (isStep && !hasComparableForm(task)) return
  // A step with a form was written for a version of this job that does take an input.
  const ignoresAll = isStep && takesNoInput(job.declaration)
  const field = ignoresAll ? '*' : findUnknownField(job.declaration, task, bytes, assigned)
  if (field === undefined) return
  if (!assigned.mayIgnoreFields)
    throw new UnknownField(`the job ${job.name} has no field ${field} here`)
  const what = `the job ${job.name} (${task.taskId}) runs without the field ${field} of its input`
  job.warnOnce('field', `${what}, which no worker knows`)
}

function findUnknownField(
  { input, digest }: Declaration,
  { metadata }: WorkerTask,
  bytes: Uint8Array,
  assigned: Assigned,
): string | undefined {
  const form = formOf(input)
  // The events of a digest may come from several versions, but the task names only one form.
  if (form.id === '' || (form.id === assigned.inputForm && !digest)) return undefined
  const given: unknown = JSON.parse(new TextDecoder().decode(bytes) || 'null')
  const inputs: unknown[] = digest && Array.isArray(given) ? given : [given]
  return inputs.map((one) => findIgnoredField(form, one, metadata)).find((one) => one !== undefined)
}

/** Returns the validated input, and the JSON that it was read from. */
async function readInput(job: ServedJob, task: WorkerTask, context: WorkerContext) {
  const { client, declaration } = job
  const isStep = task.contentType === chainedContentType
  let bytes = task.payloadBytes
  try {
    if (isStep) bytes = await fetchChainedInput(bytes, { client, task, context })
    if (declaration.digest) return { payload: await decodeDigestEvents(job, bytes), bytes }
    const what = isStep ? 'the result of the step before' : undefined
    return { payload: await decodeInput(job, bytes, what), bytes }
  } catch (error) {
    // A step without input can follow any job, whatever that has returned.
    if (isStep && error instanceof NonRetryableError && takesNoInput(declaration))
      return { payload: undefined, bytes }
    // No code of the user has run, so the server may offer the task to a worker of another version.
    throw error instanceof InvalidPayload ? new UnreadablePayload(error.message) : error
  }
}

/**
 * Builds the function that calls the user's code. It takes the validated input as the task's
 * payload, and returns a validated JSON value.
 */
function buildRunner(job: ServedJob): Runner {
  const { name, declaration, middleware } = job
  const { batch, digest, runDigest, once, timeout } = declaration
  if (runDigest && !digest) throw invalidArgument(`${name}.runDigest`, 'needs digest: { wait }')
  if (digest && declaration.run) {
    throw invalidArgument(`${name}.run`, 'takes one input: with digest, give runDigest')
  }
  const run = runDigest ?? declaration.run
  if (batch !== undefined)
    return buildBatchRunner(job, batch.size, parseDurationOption(batch.wait, 'batch.wait'))
  if (declaration.runBatch) throw invalidArgument(`${name}.runBatch`, 'needs batch: { size, wait }')
  if (run === undefined) throw createMissingHandlerError(name, digest ? 'runDigest' : 'run')
  // `once` is the job's dedupe store, which may run the handler in a database transaction. Before
  // that commits, wait until the child jobs from `context.start` are created. If that fails, the
  // handler's writes are rolled back.
  const checked = async (
    task: WorkerTask,
    plain: WorkerContext,
    transaction?: unknown,
    assigned?: Assigned,
  ) => {
    refuseGenerator(run, NonRetryableError, `the job ${name}`)
    const attempt = createAttempt(job, task, plain)
    const step = new StepRunner(job, attempt.context, assigned)
    const context = Object.assign(attempt.context, { transaction, step })
    const call: JobCall = {
      job: name,
      kind: digest ? 'digest' : 'run',
      input: task.payload,
      context,
    }
    const running = runMiddleware(middleware, call, () =>
      step.drive(() => run(task.payload, context)),
    )
    return await finishAttempt(job, attempt, running, step)
  }
  if (once === undefined)
    return (task, context, assigned) => checked(task, context, undefined, assigned)
  // By default `dedupe` aborts a handler after an hour. Raise that limit to a longer job timeout.
  const workMsMax = optionalMs(timeout, 'timeout') ?? 0
  return dedupe(checked, once, workMsMax > hourMs ? { workMsMax } : {})
}

const hourMs = 3_600_000

function buildBatchRunner(job: ServedJob, size: number, waitMs: number): WorkerHandler {
  const { run, runBatch } = job.declaration
  if (run) throw invalidArgument(`${job.name}.run`, 'takes one job: with batch, give runBatch')
  if (runBatch === undefined) throw createMissingHandlerError(job.name, 'runBatch')
  return batched(
    (batch) => {
      refuseGenerator(runBatch, NonRetryableError, `the job ${job.name}`)
      const attempts = batch.map(({ task, context }) => createAttempt(job, task, context))
      const items = attempts.map(({ context }) => ({ input: context.task.payload, context }))
      const { context } = attempts[0] as JobAttempt
      const input = items.map((item) => item.input)
      const call: JobCall = { job: job.name, kind: 'batch', input, context }
      const outcomes = runMiddleware(job.middleware, call, () => runBatch(items)).then((returned) =>
        readBatchOutcomes(returned, batch.length),
      )
      const pickOutcome = async (at: number): Promise<unknown> => {
        const outcome = (await outcomes)[at]
        if (outcome instanceof Error) throw outcome
        return outcome
      }
      return Promise.allSettled(attempts.map((one, at) => finishAttempt(job, one, pickOutcome(at))))
    },
    { size, waitMs: Math.min(waitMs, job.batchWaitMsMax) },
  )
}

interface JobAttempt {
  readonly context: JobContext
  readonly starter: Starter
}

function createAttempt({ client }: ServedJob, task: WorkerTask, plain: WorkerContext): JobAttempt {
  const starter = new Starter(client, task, plain)
  const { start } = starter
  const awaited = new AwaitedJobs(client, task, plain)
  const own = { task, transaction: undefined, start, awaited, step: refusedSteps }
  const context: JobContext = extendContext(plain, own)
  return { context, starter }
}

/** Waits for the user's code, and turns its outcome into the attempt's. */
async function finishAttempt(
  job: ServedJob,
  { context, starter }: JobAttempt,
  running: Promise<unknown>,
  steps?: StepRunner,
): Promise<unknown> {
  let returned: unknown
  try {
    returned = await running
  } catch (thrown) {
    // The starter and the steps have already decided whether their own failures are worth a retry.
    const isDecided = starter.hasFailed || steps?.hasFailed === true
    throw isDecided ? thrown : applyRetryOn(job.declaration.retryOn, thrown, context)
  }
  await starter.finish()
  return await toStoredResult(job, returned)
}

function buildFailureHandler(job: ServedJob, onFailure: FailureHandler<unknown>): WorkerHandler {
  return async (task, plain) => {
    refuseGenerator(onFailure, NonRetryableError, `onFailure of the job ${job.name}`)
    const failures = await readFailureEvent(job, { client: job.client, task, context: plain })
    const { context, starter } = createAttempt(job, task, plain)
    // A digest has a failure for each event. One that throws must not keep the later ones untold.
    const errors: unknown[] = []
    for (const { input, failure } of failures) {
      const call: JobCall = { job: job.name, kind: 'failure', input, context }
      await runMiddleware(job.middleware, call, () => onFailure(input, failure, context)).catch(
        (error: unknown) => errors.push(error),
      )
      if (errors.length > 0 && !failure.hasValidInput) {
        const what = `onFailure of the job ${job.name} has thrown, and had no valid input`
        const when = 'as when an earlier step of its chain has failed'
        job.warnOnce('input', `${what}, ${when}. Check failure.hasValidInput before you use it`)
      }
    }
    if (errors.length > 0) throw errors[0]
    await starter.finish()
  }
}
