// The worker's side of a job. This wraps the job's functions in ordinary worker handlers, which
// validate the input before the call and the result after it.

import type { SchedulerClient } from '../client.ts'
import { invalidArgument } from '../errors.ts'
import type { TaskState } from '../generated/types.ts'
import { shortName } from '../wire-values.ts'
import type { HandlerTraits } from '../worker-attempt.ts'
import { batched } from '../worker-batch.ts'
import { dedupe } from '../worker-dedupe.ts'
import { extendContext } from '../worker-signal.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from '../worker-types.ts'
import { AwaitedJobs } from './awaited.ts'
import { parseDurationOption, optionalMs } from './durations.ts'
import { JobFailed } from './job-failed.ts'
import type { Declaration } from './job-options.ts'
import type { FailureHandler, JobContext } from './job-types.ts'
import { toFailureHandlerName } from './job.ts'
import { violationsText, serializeAndValidate } from './json-values.ts'
import { decodeDigestEvents, decodeInput, InvalidPayload, InvalidResult } from './payloads.ts'
import { Starter } from './starter.ts'

export interface ServedJob {
  readonly name: string
  /** The job's declaration, including any handlers that were supplied when the worker started. */
  readonly declaration: Declaration
  readonly client: SchedulerClient
  readonly batchWaitMsMax: number
  readonly warn: (message: string) => void
}

/** Builds the worker handlers for a job and its failure handler, keyed by handler name. */
export function buildJobHandlers(job: ServedJob): Record<string, WorkerHandler> {
  const { name, declaration } = job
  const { onFailure, hasFailureHandler } = declaration
  if (onFailure) {
    return {
      [name]: buildMainHandler(job),
      [toFailureHandlerName(name)]: failureHandler(job, onFailure),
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
  const { name, declaration, warn } = job
  const run: WorkerHandler & HandlerTraits = buildRunner(job)
  const failure = toFailureHandlerName(name)
  let checksCallback = declaration.onFailure !== undefined
  const handler: WorkerHandler = async (task, context) => {
    if (checksCallback && !task.callbacks.some(({ worker }) => worker?.handler === failure)) {
      checksCallback = false
      warn(
        `task ${task.taskId} has no callback to ${failure}, so onFailure will not run for it: ` +
          `its producer has to declare that the job ${name} has a failure handler`,
      )
    }
    const payload = await (declaration.digest ? decodeDigestEvents : decodeInput)(
      job,
      task.payloadBytes,
    )
    const value = await run({ ...task, payload }, context)
    // A job's result is always JSON. Wrap a string, which the worker would otherwise send as plain
    // text.
    return typeof value === 'string' ? { toJSON: () => value } : value
  }
  return Object.assign(handler, { batch: run.batch, decodesPayload: true } satisfies HandlerTraits)
}

/**
 * Builds the function that calls the user's code. It takes the validated input as the task's
 * payload, and returns a validated JSON value.
 */
function buildRunner(job: ServedJob): WorkerHandler {
  const { name, declaration } = job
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
  // that commits, wait until the child jobs from `context.start` are created, and validate the
  // result. A failure of either then rolls back the handler's writes.
  const checked = async (task: WorkerTask, plain: WorkerContext, transaction?: unknown) => {
    const { context, starter } = createJobContext(job, task, plain)
    const returned = await run(task.payload, extendContext(context, { transaction }))
    await starter.finish()
    return await validateResult(job, returned)
  }
  if (once === undefined) return checked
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
    async (batch) => {
      const attempts = batch.map(({ task, context }) => createJobContext(job, task, context))
      const items = attempts.map(({ context }) => ({ input: context.task.payload, context }))
      const outcomes = (await runBatch(items)) as unknown[]
      if (!Array.isArray(outcomes)) return outcomes
      const checks = outcomes.map(async (one, at) => {
        if (one instanceof Error) return one
        await attempts[at]?.starter.finish()
        return await validateResult(job, one)
      })
      return await Promise.all(checks.map((check) => check.catch(asError)))
    },
    { size, waitMs: Math.min(waitMs, job.batchWaitMsMax) },
  )
}

const asError = (thrown: unknown): Error =>
  thrown instanceof Error ? thrown : new Error(String(thrown))

function createJobContext({ client }: ServedJob, task: WorkerTask, plain: WorkerContext) {
  const starter = new Starter(client, task, plain)
  const { start } = starter
  const awaited = new AwaitedJobs(client, task, plain)
  const context: JobContext = extendContext(plain, { task, transaction: undefined, start, awaited })
  return { context, starter }
}

async function validateResult(
  { name, declaration }: ServedJob,
  returned: unknown,
): Promise<unknown> {
  const checked = await serializeAndValidate(returned, declaration.output)
  if (checked.ok) return checked.json === '' ? undefined : JSON.parse(checked.json)
  const why = violationsText(checked.violations)
  throw new InvalidResult(`the result does not fit the job ${name}: ${why}`)
}

/**
 * The relevant part of the JSON event that a failure callback receives. Fields that have their
 * default value may be missing.
 */
interface FailureEvent {
  readonly task?: {
    readonly taskId: string
    readonly payload?: string
    readonly state: string
    readonly endReason?: string
    readonly attemptCount?: number
    readonly lastError?: { readonly message?: string; readonly errorType?: string } | null
  }
}

function failureHandler(job: ServedJob, onFailure: FailureHandler<unknown>): WorkerHandler {
  return async (task, plain) => {
    const ended = (task.payload as FailureEvent | undefined)?.task
    if (!ended) throw new InvalidPayload(`${toFailureHandlerName(job.name)} is only for callbacks`)
    const { taskId, payload = '', endReason = '', attemptCount = 0, lastError } = ended
    const failure = new JobFailed(job.name, {
      taskId,
      state: shortName('TASK_STATE_', ended.state) as TaskState,
      endReason: shortName('END_REASON_', endReason),
      attemptCount,
      lastError: { message: lastError?.message ?? '', errorType: lastError?.errorType ?? '' },
    })
    const bytes = Buffer.from(payload, 'base64')
    const inputs = job.declaration.digest
      ? await decodeDigestEvents(job, bytes)
      : [await decodeInput(job, bytes)]
    const { context, starter } = createJobContext(job, task, plain)
    for (const input of inputs) await onFailure(input, failure, context)
    await starter.finish()
  }
}
