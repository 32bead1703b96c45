// The public types and errors of a job's steps.

import type { TemporalTime } from '../../proto/index.ts'
import { shareAcrossCopies } from '../base/class-brands.ts'
import { NonRetryableError } from '../worker/worker-outcomes.ts'
import type { Duration } from './durations.ts'
import type { CallOnlyOptions } from './generated-options.ts'
import type { Member } from './group.ts'
import type { JobHandle } from './job-handle.ts'
import type { AfterJson, StandardSchema } from './standard-schema.ts'

/**
 * Divides a job into named steps, whose outcomes the cluster stores. After a failure, a crash or a
 * wait, the handler starts from the top, and the steps that have ended return at once. Everything
 * that has an effect, or that may give another answer next time, therefore belongs inside a step.
 */
export interface Steps {
  /**
   * Runs `work` unless it has succeeded before, and resolves with its result after JSON. An error
   * ends the attempt without reaching a `catch`, and the step is retried by the job's policy. Once
   * no retry is left, this rejects with {@link StepFailed}.
   */
  run<T>(name: string, work: (step: RunningStep) => T): Promise<AfterJson<Awaited<T>>>
  /** Waits for a duration or until a time. The job holds no worker's slot meanwhile. */
  sleep(name: string, until: Duration | Date | TemporalTime): Promise<void>
  /**
   * Resolves with the value of `handle.signal(name, value)`, even if that came first, or with
   * undefined after the timeout. The job holds no worker's slot meanwhile. It can wait for each
   * name only once.
   */
  waitFor<Value = unknown>(name: string, options: WaitForOptions<Value>): Promise<Value | undefined>
  /**
   * Runs `job.with(input)` as a child, and resolves with its result. The job holds no worker's slot
   * meanwhile. If the child does not complete, this rejects with {@link StepFailed}.
   */
  call<Result>(name: string, job: Member<Result>): Promise<Result>
  /**
   * Enqueues `job.with(input)` once, as an independent job, and does not wait for it. If its id or
   * dedupe key is taken, this rejects with {@link StepFailed}.
   */
  enqueue<Result>(
    name: string,
    job: Member<Result>,
    options?: StepEnqueueOptions,
  ): Promise<JobHandle<Result>>
}

function refuseStep(name: string): Promise<never> {
  const why = 'runBatch and onFailure have no steps: enqueue a job whose run takes them'
  return Promise.reject(new NonRetryableError(`the step ${name} cannot be taken, because ${why}`))
}

/** Stands in for the steps in the context of a handler that cannot take any. */
export const refusedSteps: Steps = {
  run: refuseStep,
  sleep: refuseStep,
  waitFor: refuseStep,
  call: refuseStep,
  enqueue: refuseStep,
}

/** The options of `enqueue` that `job.with` does not take. */
export type StepEnqueueOptions = Pick<CallOnlyOptions, 'id' | 'ifExists' | 'dedupe' | 'orderingKey'>

export interface WaitForOptions<Value = unknown> {
  /** How long to wait or until when, for at most 10 years. */
  readonly timeout: Duration | Date | TemporalTime
  /** Checks the value and gives it its type. One that does not fit makes the job a dead letter. */
  readonly schema?: StandardSchema<unknown, Value> | undefined
}

export interface RunningStep {
  /**
   * A key that is the same whenever this step of this job runs. Pass it to the service that the
   * step calls, because a crash between the work and the storing of its result repeats the work.
   */
  readonly idempotencyKey: string
  /** This is 1 at first, and grows with each stored failure of the step. */
  readonly attemptNumber: number
  /** If true, a failure of the step is final. Its retries may also end by age if this is false. */
  readonly lastAttempt: boolean
}

/**
 * A step has failed for good. Unless the handler catches this, the job becomes a dead letter. Its
 * `cause` is the real error at first. Later passes rebuild that from its name and message, so a
 * handler may choose only by those two.
 */
export class StepFailed extends NonRetryableError {
  static {
    shareAcrossCopies(StepFailed, 'StepFailed')
  }

  override readonly name: string = 'StepFailed'
  readonly step: string
  /** The name of the step's last error, or a code such as CANCELLED or TASK_EXISTS. */
  readonly errorType: string

  constructor(step: string, message: string, errorType = '', options?: ErrorOptions) {
    super(`the step ${step} has failed: ${message}`, options)
    this.step = step
    this.errorType = errorType
  }
}

/** A mistake in the use of steps. It makes the job a dead letter, and no handler can catch it. */
export class InvalidStep extends NonRetryableError {
  static {
    shareAcrossCopies(InvalidStep, 'InvalidStep')
  }

  override readonly name: string = 'InvalidStep'
  readonly step: string

  constructor(step: string, why: string) {
    super(`the step ${step} is invalid: ${why}`)
    this.step = step
  }
}
