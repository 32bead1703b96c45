// Implements `context.awaited`, through which a job's handler reads the outcomes of the jobs that
// it waited for. These members are its group's children or its predecessors. The running attempt's
// lease authorizes the reads.

import type { SchedulerClient } from '../client.ts'
import type { AwaitedTask, TaskState } from '../generated/types.ts'
import { InvalidResult } from '../worker/worker-outcomes.ts'
import { findWatch } from '../worker/worker-signal.ts'
import type { WorkerContext, WorkerTask } from '../worker/worker-types.ts'
import { chainedContentType } from './chain-input.ts'
import { decodeInput, readResult, type Schemas } from './payloads.ts'

/** The part of a job that provides its name and its input and result types. */
interface Typed<Input, Result> {
  readonly name: string
  /** @internal */
  readonly declaration: Schemas['declaration']
  readonly '~types': { readonly input: Input; readonly result: Result }
}

export interface MemberResult<Input = unknown, Result = unknown> {
  readonly name: string
  readonly taskId: string
  /** The member's input. It is undefined for a later step of a chain, which stores none. */
  readonly input: Input
  readonly result: Result
}

export interface MemberFailure {
  readonly name: string
  readonly taskId: string
  /** The name of the member's job, or '' if the member's target is not a worker. */
  readonly job: string
  /** The member's final state, which is FAILED, EXPIRED or CANCELLED. */
  readonly state: TaskState
  readonly endReason: string
  /** The message of the member's last error, or '' if it had none. */
  readonly message: string
  readonly errorType: string
}

/** The jobs that the current job waited for. All counts are 0 if it did not wait for any. */
export class AwaitedJobs {
  readonly total: number
  readonly completed: number
  readonly failed: number
  /** The number of members that were cancelled or have expired. */
  readonly cancelled: number
  /**
   * The number of unfinished members. It is 0 unless an operator ended the wait early or has since
   * redriven a member.
   */
  readonly unfinished: number
  readonly #list: (...states: TaskState[]) => AsyncIterable<AwaitedTask>

  constructor(client: SchedulerClient, task: WorkerTask, context: WorkerContext) {
    const { fencingToken } = context
    const watch = findWatch(context)
    const { taskId, namespace, awaited } = task
    this.total = awaited?.totalCount ?? 0
    this.completed = awaited?.completedCount ?? 0
    this.failed = awaited?.failedCount ?? 0
    this.cancelled = awaited?.cancelledCount ?? 0
    this.unfinished = awaited?.unfinishedCount ?? 0
    this.#list = (...states) =>
      client.groups.awaited({ taskId, fencingToken }, { namespace, signal: watch.signal, states })
  }

  /**
   * Iterates in order over the completed members that belong to `job`. Their inputs and results are
   * validated by the job's schemas.
   */
  async *results<Input, Result>(
    job: Typed<Input, Result>,
  ): AsyncGenerator<MemberResult<Input, Result>, void, undefined> {
    for await (const one of this.#list('COMPLETED')) {
      const { name, taskId, handler, payload } = one
      if (handler !== job.name) continue
      const input =
        one.contentType === chainedContentType
          ? undefined
          : await decodeInput(job, payload, `the input of "${name}"`)
      yield { name, taskId, input: input as Input, result: await readMemberResult(job, one) }
    }
  }

  /**
   * Returns the result of the member with this name, and throws unless it has completed. This scans
   * the members in order, so use `results` to read many.
   */
  async result<Result>(job: Typed<unknown, Result>, name: string): Promise<Result> {
    for await (const one of this.#list()) {
      if (one.name !== name || one.handler !== job.name) continue
      if (one.state === 'COMPLETED') return await readMemberResult(job, one)
      throw new InvalidResult(`"${name}" is ${one.state}, and has no result`)
    }
    throw new InvalidResult(`this job has waited for no ${job.name} named "${name}"`)
  }

  /** Iterates over the members that have failed, expired or been cancelled. */
  async *failures(): AsyncGenerator<MemberFailure, void, undefined> {
    for await (const one of this.#list('FAILED', 'EXPIRED', 'CANCELLED')) {
      const { name, taskId, handler: job, state, endReason = '' } = one
      const { message = '', errorType = '' } = one.lastError ?? {}
      yield { name, taskId, job, state, endReason, message, errorType }
    }
  }
}

function readMemberResult<Result>(job: Typed<unknown, Result>, one: AwaitedTask): Promise<Result> {
  const unusable = (why: string): Error => new InvalidResult(`the result of "${one.name}" ${why}`)
  return readResult(one.result, job.declaration.output, unusable) as Promise<Result>
}
