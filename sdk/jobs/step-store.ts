// Sends one attempt's steps to the cluster.

import type { MessageInputs } from '../../proto/index.ts'
import { retryThroughOutages } from '../calls/call-retry-state.ts'
import type { SchedulerClient } from '../client.ts'
import { taskToWire } from '../generated/to-wire.ts'
import { tracedCreate, withTrace } from '../tasks/task-tracing.ts'
import { findWatch } from '../worker/worker-signal.ts'
import type { Planned } from './group.ts'
import { convertEnqueueOptions } from './job-options.ts'
import type { JobContext } from './job-types.ts'
import type { StepEnqueueOptions } from './step-types.ts'

export type SavedStep = MessageInputs['SaveStepRequest'] & { readonly name: string }

export class StepStore {
  readonly #client: SchedulerClient
  readonly #context: JobContext
  readonly #onStored: () => void
  /** Settles when the last outcome that was sent has been stored or refused. */
  #lastOutcome: Promise<unknown> | undefined

  constructor(client: SchedulerClient, context: JobContext, onStored: () => void) {
    this.#client = client
    this.#context = context
    this.#onStored = onStored
  }

  async save(step: SavedStep): Promise<void> {
    const request = { ...this.#identify(), ...step }
    const send = (): Promise<unknown> => this.#persist(() => this.#client.call('SaveStep', request))
    const isOutcome = step.result !== undefined || step.failure?.permanent === true
    await (isOutcome ? this.#sendInOrder(send) : send())
    if (!step.uncaught) this.#onStored()
  }

  /** Creates the task of an `enqueue`, which has `options`, or of a `call`. Returns its id. */
  async createTask(
    name: string,
    planned: Planned<unknown>,
    options: StepEnqueueOptions | undefined,
  ): Promise<string> {
    const input = { ...(await planned.task), ...(options && convertEnqueueOptions(options)) }
    const awaitsResult = options === undefined
    const created = await tracedCreate(input, (trace) => {
      const task = withTrace(taskToWire(input), trace)
      const request = { ...this.#identify(), name, task, awaitsResult }
      const send = (): Promise<{ readonly taskId: string }> =>
        this.#persist(() => planned.queues().send(() => this.#client.call('EnqueueStep', request)))
      return awaitsResult ? send() : this.#sendInOrder(send)
    })
    this.#onStored()
    return created.taskId
  }

  /**
   * Sends one outcome at a time. The answers to concurrent calls could arrive in another order than
   * the cluster has stored them, and a replay would then show another winner (CLIENT-46).
   */
  #sendInOrder<T>(send: () => Promise<T>): Promise<T> {
    const sent = this.#lastOutcome?.then(send, send) ?? send()
    this.#lastOutcome = sent
    return sent
  }

  #identify() {
    const { task, fencingToken } = this.#context
    return { namespace: task.namespace, taskId: task.taskId, leaseToken: String(fencingToken) }
  }

  /** Giving up would repeat the step's work, so a call is repeated while the attempt lasts. */
  #persist<T>(call: () => Promise<T>): Promise<T> {
    return retryThroughOutages(call, { signal: findWatch(this.#context).signal })
  }
}
