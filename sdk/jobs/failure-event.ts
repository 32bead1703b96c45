// Reads the event with which the server calls a job's failure handler, and recovers the input of
// the job that has failed. The handler has to run even if that input is the cause of the failure.

import type { TaskState } from '../generated/types.ts'
import { shortName } from '../base/wire-values.ts'
import { NonRetryableError } from '../worker/worker-outcomes.ts'
import { chainedContentType, fetchChainedInput, type Reader } from './chain-input.ts'
import { JobFailed } from './job-failed.ts'
import type { Declaration } from './job-options.ts'
import { toFailureHandlerName } from './job.ts'
import { decodeInput, InvalidPayload, splitDigest } from './payloads.ts'

/** The relevant part of the event's task. Fields that have their default value may be missing. */
interface EventTask {
  readonly taskId: string
  readonly payload?: string
  readonly contentType?: string
  readonly state: string
  readonly endReason?: string
  readonly attemptCount?: number
  readonly lastError?: { readonly message?: string; readonly errorType?: string } | null
  readonly started?: object | null
}

interface FailureEvent {
  readonly task?: EventTask
  readonly attempt?: { readonly error?: { readonly stack?: string } | null } | null
}

interface FailedJob {
  readonly name: string
  readonly declaration: Declaration
}

/** Returns the arguments of each call of `onFailure`. A digest has one call for each event. */
export async function readFailureEvent(
  job: FailedJob,
  callback: Reader,
): Promise<{ readonly input: unknown; readonly failure: JobFailed }[]> {
  const { task: ended, attempt } = (callback.task.payload ?? {}) as FailureEvent
  if (!ended) throw new InvalidPayload(`${toFailureHandlerName(job.name)} is only for callbacks`)
  const { taskId, endReason = '', attemptCount = 0, lastError } = ended
  const task = {
    taskId,
    state: shortName('TASK_STATE_', ended.state) as TaskState,
    endReason: shortName('END_REASON_', endReason),
    attemptCount,
    lastError: { message: lastError?.message ?? '', errorType: lastError?.errorType ?? '' },
    // If the task has failed while it waited, the error of an earlier attempt is not the cause.
    errorStack: lastError?.errorType ? attempt?.error?.stack : '',
  }
  const payloads = await findPayloads(job, ended, callback).catch((error: unknown) => {
    if (error instanceof NonRetryableError) return undefined
    throw error
  })
  if (payloads === undefined) {
    return [{ input: undefined, failure: new JobFailed(job.name, task, false) }]
  }
  const read = async (payload: Uint8Array) => {
    try {
      return { input: await decodeInput(job, payload), failure: new JobFailed(job.name, task) }
    } catch {
      const raw = await decodeInput({ name: job.name, declaration: {} }, payload).catch(() => {})
      return { input: raw, failure: new JobFailed(job.name, task, false) }
    }
  }
  return await Promise.all(payloads.map(read))
}

async function findPayloads(
  { name, declaration }: FailedJob,
  { payload = '', contentType, started, endReason }: EventTask,
  callback: Reader,
): Promise<Uint8Array[] | undefined> {
  const bytes = Buffer.from(payload, 'base64')
  if (contentType !== chainedContentType) {
    return declaration.digest ? await splitDigest(name, bytes) : [bytes]
  }
  // The step has failed without an input. If the step before has a result by now, then only
  // because it was redriven, and that result is not the input of a failure.
  if (endReason === 'END_REASON_DEPENDENCY_FAILED' || endReason === 'END_REASON_WAIT_TIMEOUT') {
    return undefined
  }
  // The callback lists what the failed task waited for last. If that task has started jobs, these
  // are its own children, and one of them could pass for the step before by having its name.
  return started ? undefined : [await fetchChainedInput(bytes, callback)]
}
