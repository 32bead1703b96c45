// Counts a shard's tasks by namespace, queue and stored state. The counts are persisted in the
// shard's meta row. READY is not counted, because a task becomes ready by the clock alone, without
// a change to its record (see due-counts.ts).
//   COUNT-1. Every task is counted once, under its queue and state as they are now.

import { AssertionFailure } from '#base/assert'
import { sortedTextKeys } from '#base/order'
import { keyPrefix, namespaceOf } from '../qualified-name.ts'
import { isParked } from '../tasks/task-rules.ts'
import type { QueueCounts, TaskRecord } from './records.ts'
import { countedStates, type TaskState, taskStates } from './states.ts'

interface Counter {
  /** The prefix of the namespace's task keys, `namespace/`. */
  readonly prefix: string
  readonly queue: string
  readonly counts: number[]
  snoozedCount: number
  parkedCount: number
}

type CountedTask = Pick<TaskRecord, 'key' | 'extra'>

export class TaskCounts {
  readonly #byNamespace = new Map<string, Map<string, Counter>>()
  /**
   * The counter that was used last. Consecutive changes mostly concern the same queue, so this
   * saves extracting the namespace from the key.
   */
  #last: Counter | undefined

  constructor(stored: readonly QueueCounts[]) {
    for (const { namespace, queue, counts, snoozedCount = 0, parkedCount = 0 } of stored) {
      const counter = this.#createCounter(namespace, queue)
      counter.counts.splice(0, counts.length, ...counts)
      counter.snoozedCount = snoozedCount
      counter.parkedCount = parkedCount
    }
  }

  add(task: CountedTask, queue: string, state: TaskState): void {
    this.#count(task, queue, state, 1)
  }

  /** Counts a change of state within one queue, unless it is snoozed or parked. It saves a lookup. */
  move(task: TaskRecord, from: TaskState): void {
    const counter = this.#findOrCreateCounter(task.key, task.definition.queue)
    adjust(counter, from, -1)
    adjust(counter, task.state, 1)
  }

  remove(task: CountedTask, queue: string, state: TaskState): void {
    this.#count(task, queue, state, -1)
  }

  of(namespace: string, queue: string): readonly number[] | undefined {
    return this.#byNamespace.get(namespace)?.get(queue)?.counts
  }

  countSnoozed(namespace: string, queue: string): number {
    return this.#byNamespace.get(namespace)?.get(queue)?.snoozedCount ?? 0
  }

  countParked(namespace: string, queue: string): number {
    return this.#byNamespace.get(namespace)?.get(queue)?.parkedCount ?? 0
  }

  /** Returns the counts sorted by namespace and queue, and forgets the queues that are empty. */
  snapshot(): QueueCounts[] {
    const rows: QueueCounts[] = []
    for (const namespace of sortedTextKeys(this.#byNamespace)) {
      const queues = this.#byNamespace.get(namespace) as Map<string, Counter>
      for (const queue of sortedTextKeys(queues)) {
        const { counts, snoozedCount, parkedCount } = queues.get(queue) as Counter
        if (counts.every((count) => count === 0)) this.#drop(namespace, queue)
        else
          rows.push({
            namespace,
            queue,
            counts: [...counts],
            ...(snoozedCount > 0 && { snoozedCount }),
            ...(parkedCount > 0 && { parkedCount }),
          })
      }
    }
    return rows
  }

  #count({ key, extra }: CountedTask, queue: string, state: TaskState, by: 1 | -1): void {
    const counter = this.#findOrCreateCounter(key, queue)
    adjust(counter, state, by)
    if (state === 'RETRYING' && extra?.snoozeKind !== undefined) counter.snoozedCount += by
    if (isParked({ extra }) && state !== 'FAILED' && taskStates[state].isTerminal)
      counter.parkedCount += by
  }

  #findOrCreateCounter(key: string, queue: string): Counter {
    const last = this.#last
    if (last !== undefined && last.queue === queue && key.startsWith(last.prefix)) return last
    const namespace = namespaceOf(key)
    const found =
      this.#byNamespace.get(namespace)?.get(queue) ?? this.#createCounter(namespace, queue)
    this.#last = found
    return found
  }

  #createCounter(namespace: string, queue: string): Counter {
    const counter = {
      prefix: keyPrefix(namespace),
      queue,
      counts: countedStates.map(() => 0),
      snoozedCount: 0,
      parkedCount: 0,
    }
    const queues = this.#byNamespace.get(namespace)
    if (queues === undefined) this.#byNamespace.set(namespace, new Map([[queue, counter]]))
    else queues.set(queue, counter)
    return counter
  }

  #drop(namespace: string, queue: string): void {
    const queues = this.#byNamespace.get(namespace)
    queues?.delete(queue)
    if (queues?.size === 0) this.#byNamespace.delete(namespace)
    this.#last = undefined
  }
}

function adjust({ prefix, queue, counts }: Counter, state: TaskState, by: 1 | -1): void {
  const at = taskStates[state].record
  const count = (counts[at] as number) + by
  if (count < 0) {
    throw new AssertionFailure(
      `COUNT-1: only a counted task is removed: ${prefix}${queue} ${state}`,
    )
  }
  counts[at] = count
}
