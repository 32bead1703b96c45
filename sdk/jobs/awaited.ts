// `context.awaited`: the members or predecessors that a job has waited for, read under its lease.

import type { SchedulerClient } from '../client.ts'
import type { AwaitedTask, TaskState } from '../generated/types.ts'
import { findWatch } from '../worker-signal.ts'
import type { WorkerContext, WorkerTask } from '../worker-types.ts'
import { readResult } from './json-values.ts'
import { inputOf, InvalidResult, type Schemas } from './payloads.ts'

/** A job, of which only the types matter here. */
interface Typed<Input, Result> {
  readonly name: string
  readonly '~types': { readonly input: Input; readonly result: Result }
}

export interface MemberResult<Input = unknown, Result = unknown> {
  readonly name: string
  readonly taskId: string
  readonly input: Input
  readonly result: Result
}

export interface MemberFailure {
  readonly name: string
  readonly taskId: string
  /** Empty for another target than a worker. */
  readonly job: string
  /** FAILED, EXPIRED or CANCELLED. */
  readonly state: TaskState
  readonly endReason: string
  /** Of its last error, if it had one. */
  readonly message: string
  readonly errorType: string
}

/** All counts are 0 for a job that has waited for nothing. */
export class AwaitedJobs {
  readonly total: number
  readonly completed: number
  readonly failed: number
  /** With those that have expired. */
  readonly cancelled: number
  /** 0, unless an operator has ended the wait, or has redriven a member since. */
  readonly unfinished: number
  readonly #list: (...states: TaskState[]) => AsyncIterable<AwaitedTask>

  constructor(client: SchedulerClient, task: WorkerTask, context: WorkerContext) {
    const { fencingToken } = context
    const { signal } = findWatch(context)
    const { taskId, namespace, awaited } = task
    this.total = awaited?.totalCount ?? 0
    this.completed = awaited?.completedCount ?? 0
    this.failed = awaited?.failedCount ?? 0
    this.cancelled = awaited?.cancelledCount ?? 0
    this.unfinished = awaited?.unfinishedCount ?? 0
    this.#list = (...states) =>
      client.groups.awaited({ taskId, fencingToken }, { namespace, signal, states })
  }

  /** The completed members of that job, in their order, checked by its schemas. */
  async *results<Input, Result>(
    job: Typed<Input, Result>,
  ): AsyncGenerator<MemberResult<Input, Result>, void, undefined> {
    for await (const one of this.#list('COMPLETED')) {
      const { name, taskId, handler, payload } = one
      if (handler !== job.name) continue
      const input = (await inputOf(schemasOf(job), payload, `the input of "${name}"`)) as Input
      yield { name, taskId, input, result: await resultOf(job, one) }
    }
  }

  /** Of one member, which has to be completed. It reads through those before it. */
  async result<Result>(job: Typed<unknown, Result>, name: string): Promise<Result> {
    for await (const one of this.#list()) {
      if (one.name !== name || one.handler !== job.name) continue
      if (one.state === 'COMPLETED') return await resultOf(job, one)
      throw new InvalidResult(`"${name}" is ${one.state}, and has no result`)
    }
    throw new InvalidResult(`this job has waited for no ${job.name} named "${name}"`)
  }

  /** The members that have failed, expired or been cancelled. */
  async *failures(): AsyncGenerator<MemberFailure, void, undefined> {
    for await (const one of this.#list('FAILED', 'EXPIRED', 'CANCELLED')) {
      const { name, taskId, handler: job, state, endReason = '' } = one
      const { message = '', errorType = '' } = one.lastError ?? {}
      yield { name, taskId, job, state, endReason, message, errorType }
    }
  }
}

/** A job's declaration is private to the client. */
const schemasOf = (job: Typed<unknown, unknown>): Schemas => job as unknown as Schemas

function resultOf<Result>(job: Typed<unknown, Result>, one: AwaitedTask): Promise<Result> {
  const unusable = (why: string): Error => new InvalidResult(`the result of "${one.name}" ${why}`)
  return readResult(one.result, schemasOf(job).declaration.output, unusable) as Promise<Result>
}
