// The error for a job that has ended without a result.

import { shareAcrossCopies } from '../base/class-brands.ts'
import type { Task, TaskState } from '../generated/types.ts'

/** The fields of a task from which {@link JobFailed} is built. */
export interface EndedTask extends Pick<Task, 'taskId' | 'state' | 'endReason' | 'attemptCount'> {
  readonly lastError: { readonly message: string; readonly errorType: string } | undefined
  readonly errorStack?: string | undefined
}

/**
 * Reports that a job has failed permanently, was cancelled, missed its start deadline or was
 * skipped.
 */
export class JobFailed extends Error {
  static {
    shareAcrossCopies(JobFailed, 'JobFailed')
  }

  override readonly name: string = 'JobFailed'
  readonly job: string
  readonly taskId: string
  /**
   * The job's final state: FAILED, CANCELLED, EXPIRED or SKIPPED. If it is FAILED, `message` is the
   * message of the handler's last error.
   */
  readonly state: TaskState
  /** The reason why the job ended, such as MAX_ATTEMPTS, PERMANENT_ERROR or START_DEADLINE. */
  readonly endReason: string
  /** The name of the error that the handler threw last. Empty if it threw none. */
  readonly errorType: string
  /**
   * In `onFailure`, the stack trace of the error that the handler threw last, up to 8 KiB. It is
   * empty elsewhere, and if the handler threw none.
   */
  readonly errorStack: string
  readonly attemptCount: number
  /**
   * In `onFailure`, whether the input fits the job's schema. If it does not, the input is the
   * stored JSON, whatever its type says. It is undefined if there is none, as for a step of a chain
   * whose predecessor has failed.
   */
  readonly hasValidInput: boolean

  constructor(job: string, task: EndedTask, hasValidInput = true) {
    const { taskId, state, endReason = '', attemptCount, lastError } = task
    const own = state === 'FAILED' ? lastError?.message : undefined
    super(own || `the job ${job} (${taskId}) has ended as ${state}: ${endReason}`)
    this.job = job
    this.taskId = taskId
    this.state = state
    this.endReason = endReason
    this.errorType = lastError?.errorType ?? ''
    this.errorStack = task.errorStack ?? ''
    this.attemptCount = attemptCount
    this.hasValidInput = hasValidInput
  }
}
