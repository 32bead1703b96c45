// A job on its worker's side: makes plain handlers of it, which check payload and result.

import { invalidArgument } from '../errors.ts'
import type { TaskState } from '../generated/types.ts'
import { shortName } from '../wire-values.ts'
import type { HandlerTraits } from '../worker-attempt.ts'
import { batched } from '../worker-batch.ts'
import { dedupe } from '../worker-dedupe.ts'
import { NonRetryableError } from '../worker-outcomes.ts'
import type { WorkerContext, WorkerHandler, WorkerTask } from '../worker-types.ts'
import { JobFailed } from './job-failed.ts'
import { type Declaration, msIn, optionalMs } from './job-options.ts'
import type { FailureHandler, JobContext } from './job-types.ts'
import { failureHandlerOf } from './job.ts'
import { read, violationsText, write } from './json-values.ts'

/** No retry would mend these two. Their names are the error types of all languages. */
class InvalidPayload extends NonRetryableError {
  override readonly name = 'InvalidPayload'
}

class InvalidResult extends NonRetryableError {
  override readonly name = 'InvalidResult'
}

export interface Serving {
  readonly name: string
  /** With all its handlers. */
  readonly declaration: Declaration
  readonly batchWaitMsMax: number
  readonly warn: (message: string) => void
}

/** By handler name. */
export function handlersOf(job: Serving): Record<string, WorkerHandler> {
  const { name, declaration } = job
  const { onFailure, hasFailureHandler } = declaration
  if (onFailure) {
    return { [name]: handlerOf(job), [failureHandlerOf(name)]: failureHandler(job, onFailure) }
  }
  if (hasFailureHandler) throw lacking(name, 'onFailure')
  return { [name]: handlerOf(job) }
}

function lacking(name: string, handler: string): Error {
  const mend = `give it, or 'elsewhere' if another program runs the job`
  return invalidArgument(`handlers.${name}`, `has no ${handler}: ${mend}`)
}

function handlerOf(job: Serving): WorkerHandler {
  const { name, declaration, warn } = job
  const run: WorkerHandler & HandlerTraits = runnerOf(job)
  const failure = failureHandlerOf(name)
  let checksCallback = declaration.onFailure !== undefined
  const handler: WorkerHandler = async (task, context) => {
    if (checksCallback && !task.callbacks.some(({ worker }) => worker?.handler === failure)) {
      checksCallback = false
      warn(
        `task ${task.taskId} has no callback to ${failure}, so onFailure will not run for it: ` +
          `its producer has to declare that the job ${name} has a failure handler`,
      )
    }
    const value = await run({ ...task, payload: await inputOf(job, task.payloadBytes) }, context)
    // A worker would send a string as text.
    return typeof value === 'string' ? { toJSON: () => value } : value
  }
  return Object.assign(handler, { batch: run.batch, decodesPayload: true } satisfies HandlerTraits)
}

/** Takes the checked input as its payload, and returns a checked JSON value. */
function runnerOf(job: Serving): WorkerHandler {
  const { name, declaration } = job
  const { run, batch, once, timeout } = declaration
  if (batch !== undefined) return batchRunnerOf(job, batch.size, msIn(batch.wait, 'batch.wait'))
  if (declaration.runBatch) throw invalidArgument(`${name}.runBatch`, 'needs batch: { size, wait }')
  if (run === undefined) throw lacking(name, 'run')
  // With `once`, a result that does not fit rolls the transaction back.
  const checked = async (task: WorkerTask, context: WorkerContext, transaction?: unknown) =>
    await resultOf(job, await run(task.payload, { ...context, task, transaction }))
  if (once === undefined) return checked
  const workMsMax = optionalMs(timeout, 'timeout') ?? 0
  return dedupe(checked, once, workMsMax > hourMs ? { workMsMax } : {})
}

const hourMs = 3_600_000

function batchRunnerOf(job: Serving, size: number, waitMs: number): WorkerHandler {
  const { run, runBatch } = job.declaration
  if (run) throw invalidArgument(`${job.name}.run`, 'takes one job: with batch, give runBatch')
  if (runBatch === undefined) throw lacking(job.name, 'runBatch')
  return batched(
    async (batch) => {
      const items = batch.map(({ task, context }) => ({
        input: task.payload,
        context: contextOf(task, context),
      }))
      const outcomes = (await runBatch(items)) as unknown[]
      if (!Array.isArray(outcomes)) return outcomes
      const check = async (one: unknown): Promise<unknown> =>
        one instanceof Error ? one : await resultOf(job, one).catch((error: unknown) => error)
      return await Promise.all(outcomes.map(check))
    },
    { size, waitMs: Math.min(waitMs, job.batchWaitMsMax) },
  )
}

function contextOf(task: WorkerTask, context: WorkerContext): JobContext {
  return { ...context, task, transaction: undefined }
}

/** Drops a byte order mark, and refuses what is not UTF-8. */
const utf8 = new TextDecoder('utf-8', { fatal: true })

async function inputOf({ name, declaration }: Serving, payload: Uint8Array): Promise<unknown> {
  const unfit = (why: string): Error =>
    new InvalidPayload(`the payload does not fit the job ${name}: ${why}`)
  let json: string
  try {
    json = utf8.decode(payload)
  } catch {
    throw unfit('it is not UTF-8')
  }
  const checked = await read(json, declaration.input)
  if (checked.ok) return checked.value
  throw unfit(violationsText(checked.violations))
}

async function resultOf({ name, declaration }: Serving, returned: unknown): Promise<unknown> {
  const checked = await write(returned, declaration.output)
  if (checked.ok) return checked.json === '' ? undefined : JSON.parse(checked.json)
  const why = violationsText(checked.violations)
  throw new InvalidResult(`the result does not fit the job ${name}: ${why}`)
}

/** Of the JSON of an Event, in which fields with their default value may be missing. */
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

function failureHandler(job: Serving, onFailure: FailureHandler<unknown>): WorkerHandler {
  return async (task, context) => {
    const ended = (task.payload as FailureEvent | undefined)?.task
    if (!ended) throw new InvalidPayload(`${failureHandlerOf(job.name)} is only for callbacks`)
    const { taskId, payload = '', endReason = '', attemptCount = 0, lastError } = ended
    const failure = new JobFailed(job.name, {
      taskId,
      state: shortName('TASK_STATE_', ended.state) as TaskState,
      endReason: shortName('END_REASON_', endReason),
      attemptCount,
      lastError: { message: lastError?.message ?? '', errorType: lastError?.errorType ?? '' },
    })
    const input = await inputOf(job, Buffer.from(payload, 'base64'))
    await onFailure(input, failure, contextOf(task, context))
  }
}
