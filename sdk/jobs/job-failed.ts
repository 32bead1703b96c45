// The one error that says that a job has ended without a result.

import type { Task, TaskState } from '../generated/types.ts'

/** What {@link JobFailed} needs of a task. */
export interface EndedTask extends Pick<Task, 'taskId' | 'state' | 'endReason' | 'attemptCount'> {
  readonly lastError: { readonly message: string; readonly errorType: string } | undefined
}

/** A job has failed for good, or was cancelled, started too late or was skipped. */
export class JobFailed extends Error {
  override readonly name: string = 'JobFailed'
  readonly job: string
  readonly taskId: string
  /** FAILED, and then `message` is the handler's; or CANCELLED, EXPIRED or SKIPPED. */
  readonly state: TaskState
  /** Such as MAX_ATTEMPTS, PERMANENT_ERROR or START_DEADLINE. */
  readonly endReason: string
  /** The name of the error that the handler threw last. Empty if it threw none. */
  readonly errorType: string
  readonly attemptCount: number

  constructor(job: string, { taskId, state, endReason = '', attemptCount, lastError }: EndedTask) {
    const own = state === 'FAILED' ? lastError?.message : undefined
    super(own || `the job ${job} (${taskId}) has ended as ${state}: ${endReason}`)
    this.job = job
    this.taskId = taskId
    this.state = state
    this.endReason = endReason
    this.errorType = lastError?.errorType ?? ''
    this.attemptCount = attemptCount
  }
}
