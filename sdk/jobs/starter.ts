// Implements `context.start`, with which a job's handler starts child jobs.
//   CLIENT-24. An attempt succeeds only if all its calls of `start` have succeeded, because no
//       children can be added after its success. This applies even if the handler caught their
//       errors or did not await them.

import { isDeepStrictEqual } from 'node:util'
import type { SchedulerClient } from '../client.ts'
import { SchedulerError } from '../base/errors.ts'
import { type ChildInput, claimName, type GroupPolicy } from '../tasks/group-client.ts'
import { runningStepLog } from '../worker/worker-output.ts'
import { findWatch } from '../worker/worker-signal.ts'
import type { WorkerContext, WorkerTask } from '../worker/worker-types.ts'
import { all, toGroupContent, type GroupMember, Members } from './group.ts'
import { InvalidGroup } from './payloads.ts'

export class Starter {
  readonly #client: SchedulerClient
  readonly #task: WorkerTask
  readonly #context: WorkerContext
  readonly #starts: Promise<void>[] = []
  readonly #names = new Set<string>()
  #policy: GroupPolicy | undefined
  #isOver = false
  /** Whether a call of `start` has failed. */
  hasFailed = false

  constructor(client: SchedulerClient, task: WorkerTask, context: WorkerContext) {
    this.#client = client
    this.#task = task
    this.#context = context
  }

  readonly start = (what: Members | GroupMember): Promise<void> => {
    if (this.#isOver) throw new InvalidGroup('start was called after its handler had returned')
    // Starts are numbered. A later attempt skips a stored step, so the next start would get this
    // one's number, and its children would be mistaken for those that exist.
    if (runningStepLog.getStore()?.owner === this.#task) {
      throw new InvalidGroup('a step cannot start children: call start outside the step')
    }
    const started = this.#send(what instanceof Members ? what : all([what]), this.#starts.length)
    started.catch(() => {
      this.hasFailed = true
    })
    this.#starts.push(started)
    return started
  }

  /**
   * Waits for all calls of `start` after the handler has returned, and throws if any of them failed
   * (CLIENT-24).
   */
  async finish(): Promise<void> {
    for (const started of this.#starts) await started
    this.#isOver = true
  }

  async #send(members: Members, turn: number): Promise<void> {
    const { children, policy } = toGroupContent(members, turn === 0 ? '' : `${turn}.`)
    this.#policy ??= policy
    if (!isDeepStrictEqual(policy, this.#policy)) {
      const advice = 'give each start the same, or make each a group with next'
      throw new InvalidGroup(`all that a job starts has one tolerate and one timeout: ${advice}`)
    }
    const { taskId, namespace } = this.#task
    const { fencingToken } = this.#context
    const { signal } = findWatch(this.#context)
    const options = { namespace, signal, policy }
    try {
      await this.#client.groups.start(
        { taskId, fencingToken },
        this.#rejectDuplicateNames(children),
        options,
      )
    } catch (cause) {
      // The attempt will fail in any case. Forget the names, so that a handler that repeats this
      // call does not get a duplicate-name error, which would make the failure permanent.
      this.#names.clear()
      const isFinal = cause instanceof SchedulerError && isNeverValid(cause)
      throw isFinal ? new InvalidGroup(cause.message, { cause }) : cause
    }
  }

  async *#rejectDuplicateNames(children: AsyncIterable<ChildInput>): AsyncIterable<ChildInput> {
    for await (const child of children) {
      claimName(this.#names, child)
      yield child
    }
  }
}

const groupField = /^(children\[|members\[|policy\b)/
/**
 * Errors in these fields are retried, because an operator can fix them by creating the queue,
 * secret or connection, or by allowing larger payloads.
 */
const fixableField = /\]\.task\.(queue|target|callbacks|payload)\b/

function isNeverValid({ metadata, violations }: SchedulerError): boolean {
  if ('rule' in metadata) return true
  return violations.some(({ field }) => groupField.test(field) && !fixableField.test(field))
}
