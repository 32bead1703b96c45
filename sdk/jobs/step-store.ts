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

/** Sends a step with the number of its outcome, where 0 stands for none. */
type Send<T> = (sequence: number) => Promise<T>

const awaitNextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

async function answerAfter<T>(earlier: Promise<void>, sent: Promise<T>): Promise<T> {
  await Promise.allSettled([earlier, sent])
  return await sent
}

export class StepStore {
  readonly #client: SchedulerClient
  readonly #context: JobContext
  readonly #onStored: () => void
  #outcomeCount = 0
  /** The answer to the newest outcome, for as long as it is outstanding. */
  #lastAnswer: Promise<unknown> | undefined

  constructor(client: SchedulerClient, context: JobContext, onStored: () => void) {
    this.#client = client
    this.#context = context
    this.#onStored = onStored
  }

  async save(step: SavedStep): Promise<void> {
    const send: Send<unknown> = (sequence) =>
      this.#persist(() => this.#client.call('SaveStep', this.#buildRequest(sequence, step)))
    const isOutcome = step.result !== undefined || step.failure?.permanent === true
    await (isOutcome ? this.#sendInOrder(send) : send(0))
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
      const send: Send<{ readonly taskId: string }> = (sequence) => {
        const request = this.#buildRequest(sequence, { name, task, awaitsResult })
        return this.#persist(() =>
          planned.queues().send(() => this.#client.call('EnqueueStep', request)),
        )
      }
      return awaitsResult ? send(0) : this.#sendInOrder(send)
    })
    this.#onStored()
    return created.taskId
  }

  /**
   * Answers in the order in which a replay will show the outcomes (CLIENT-46). Concurrent calls may
   * overtake each other, so they are numbered.
   */
  async #sendInOrder<T>(send: Send<T>): Promise<T> {
    // The handler gets a turn of the event loop to react to each answer.
    const earlier = this.#lastAnswer?.then(awaitNextTurn, awaitNextTurn)
    this.#outcomeCount += 1
    const sent = send(this.#outcomeCount)
    const answer = earlier === undefined ? sent : answerAfter(earlier, sent)
    this.#lastAnswer = answer
    try {
      return await answer
    } finally {
      if (this.#lastAnswer === answer) this.#lastAnswer = undefined
    }
  }

  #buildRequest<Fields extends object>(sequence: number, fields: Fields) {
    const { namespace, taskId } = this.#context.task
    const leaseToken = String(this.#context.fencingToken)
    return { namespace, taskId, leaseToken, sequence, ...fields }
  }

  /** Giving up would repeat the step's work, so a call is repeated while the attempt lasts. */
  #persist<T>(call: () => Promise<T>): Promise<T> {
    return retryThroughOutages(call, { signal: findWatch(this.#context).signal })
  }
}
