// `context.start`: the children that one attempt of a job starts.
//   CLIENT-24. An attempt succeeds only if all its starts have, since its success seals its group.
//       That holds too if the handler has caught their errors, or has not waited for them.

import { isDeepStrictEqual } from 'node:util'
import type { SchedulerClient } from '../client.ts'
import { SchedulerError } from '../errors.ts'
import { type ChildInput, claimName, type GroupPolicy } from '../group-client.ts'
import { findWatch } from '../worker-signal.ts'
import type { WorkerContext, WorkerTask } from '../worker-types.ts'
import { all, contentOf, type GroupMember, Members } from './group.ts'
import { InvalidGroup } from './payloads.ts'

export class Starter {
  readonly #client: SchedulerClient
  readonly #task: WorkerTask
  readonly #context: WorkerContext
  readonly #starts: Promise<void>[] = []
  readonly #names = new Set<string>()
  #policy: GroupPolicy | undefined
  #isOver = false

  constructor(client: SchedulerClient, task: WorkerTask, context: WorkerContext) {
    this.#client = client
    this.#task = task
    this.#context = context
  }

  readonly start = (what: Members | GroupMember): Promise<void> => {
    if (this.#isOver) throw new InvalidGroup('start was called after its handler had returned')
    const started = this.#send(what instanceof Members ? what : all([what]), this.#starts.length)
    started.catch(() => {})
    this.#starts.push(started)
    return started
  }

  /** Called when the handler has returned (CLIENT-24). */
  async finish(): Promise<void> {
    for (const started of this.#starts) await started
    this.#isOver = true
  }

  async #send(members: Members, turn: number): Promise<void> {
    const { children, policy } = contentOf(members, turn === 0 ? '' : `${turn}.`)
    this.#policy ??= policy
    if (!isDeepStrictEqual(policy, this.#policy)) {
      const mend = 'give each start the same, or make each a group with next'
      throw new InvalidGroup(`all that a job starts has one tolerate and one timeout: ${mend}`)
    }
    const { taskId, namespace } = this.#task
    const { fencingToken } = this.#context
    const { signal } = findWatch(this.#context)
    const options = { namespace, signal, policy }
    try {
      await this.#client.groups.start({ taskId, fencingToken }, this.#claiming(children), options)
    } catch (cause) {
      // The attempt fails anyway. A handler that repeats this start must not make that final.
      this.#names.clear()
      const isFinal = cause instanceof SchedulerError && isNeverValid(cause)
      throw isFinal ? new InvalidGroup(cause.message, { cause }) : cause
    }
  }

  async *#claiming(children: AsyncIterable<ChildInput>): AsyncIterable<ChildInput> {
    for await (const child of children) {
      claimName(this.#names, child)
      yield child
    }
  }
}

const groupField = /^(children\[|members\[|policy\b)/
/** An operator can create the queue, secret or connection, or allow a larger payload. */
const mendableField = /\]\.task\.(queue|target|callbacks|payload)\b/

function isNeverValid({ metadata, violations }: SchedulerError): boolean {
  if ('rule' in metadata) return true
  return violations.some(({ field }) => groupField.test(field) && !mendableField.test(field))
}
