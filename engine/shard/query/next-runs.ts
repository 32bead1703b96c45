// Finds when each job runs next, although a job may have a schedule for each of a million
// customers. No index on disk has the schedules by job, and one would slow down every run. Instead,
// the first query counts the shard's schedules by job and next time, and from then on each flush
// adjusts the counts. A query then only looks at the top of a heap. Customers mostly share their
// times, so the counts take little memory: about 100 bytes for each distinct time of a job.

import { type Clock, waitAtMost } from '#base/clock'
import { Heap, type HeapItem } from '#base/heap'
import {
  joinKey,
  type Machine,
  namespaceOf,
  type RecordChange,
  type StoredSchedulePart,
} from '#machine'
import { keys, type ReadView } from '#storage'
import { decodeSchedule } from '../codec/record-codec.ts'
import type { Flusher } from '../flusher.ts'
import type { TaskSource } from './task-scan.ts'

/** After this long, a query is answered from the schedules that have been counted so far. */
const countingWaitMsMax = 2_000

/** This is sent between nodes. */
export interface NextRun {
  readonly handler: string
  readonly queue: string
  /** The earliest next time, before jitter, of the active schedules with this handler and queue. */
  readonly nominalMs: number
}

export class NextRuns {
  readonly #clock: Clock
  readonly #flusher: Flusher
  /** Installing a snapshot replaces the machine and the stored records without a flush. */
  readonly #tallies = new WeakMap<Machine, Tally>()

  constructor(clock: Clock, flusher: Flusher) {
    this.#clock = clock
    this.#flusher = flusher
  }

  applyFlushedChanges(machine: Machine, changes: readonly RecordChange[]): void {
    const tally = this.#tallies.get(machine)
    if (tally === undefined) return
    for (const change of changes) {
      if (change.type !== 'schedule') continue
      tally.add(change.key, change.record, 1)
      tally.add(change.key, change.stored, -1)
    }
  }

  /** Finds the next runs of some handlers, as of the last flush. */
  async find(
    source: TaskSource,
    namespace: string,
    handlers: readonly string[],
  ): Promise<NextRun[]> {
    if (!this.#tallies.has(source.machine))
      await this.#flusher.betweenFlushes(() => this.#beginCounting(source))
    const tally = this.#tallies.get(source.machine)
    if (tally === undefined) return []
    await waitAtMost(this.#clock, countingWaitMsMax, tally.counting)
    return handlers.flatMap((handler) => tally.listFirst(namespace, handler))
  }

  /**
   * The view is opened between two flushes, so each change is either in the view or in a later
   * flush, and never in both.
   */
  #beginCounting({ machine, store, group }: TaskSource): void {
    if (this.#tallies.has(machine)) return
    const tally = new Tally()
    const count = async (view: ReadView): Promise<void> => {
      try {
        const range = keys.scheduleRange(group)
        for await (const page of view.scan({ ...range, priority: 'scan' })) {
          const schedules = page.map(({ value }) => decodeSchedule(value))
          for (const schedule of schedules) tally.add(schedule.key, schedule, 1)
        }
      } catch (error) {
        this.#tallies.delete(machine)
        throw error
      } finally {
        await view.close()
      }
    }
    this.#tallies.set(machine, tally)
    tally.counting = count(store.view())
    // The queries that wait for the count report its failure, and the next one starts over.
    tally.counting.catch(() => {})
  }
}

interface TimeCount extends HeapItem {
  readonly nominalMs: number
  /** It is negative if a flush has changed a schedule that the first count has yet to reach. */
  count: number
}

interface Times {
  readonly counts: Map<number, TimeCount>
  /** The times whose count is positive. */
  readonly heap: Heap<TimeCount>
}

class Tally {
  counting: Promise<void> = Promise.resolve()
  /** The times by `namespace/handler`, and then by queue. */
  readonly #jobs = new Map<string, Map<string, Times>>()

  add(key: string, schedule: StoredSchedulePart | undefined, change: 1 | -1): void {
    if (schedule === undefined || schedule.paused || schedule.nextNominalMs === 0) return
    const { nextNominalMs: nominalMs, template } = schedule
    if (!template.extra?.handler) return
    const job = joinKey(namespaceOf(key), template.extra.handler)
    const queues = this.#jobs.getOrInsertComputed(job, () => new Map())
    const { counts, heap } = queues.getOrInsertComputed(template.queue, createTimes)
    const time = counts.getOrInsert(nominalMs, { nominalMs, count: 0, heapIndex: -1 })
    time.count += change
    if (time.count > 0) heap.put(time)
    else heap.remove(time)
    if (time.count === 0) counts.delete(nominalMs)
    if (counts.size === 0) queues.delete(template.queue)
    if (queues.size === 0) this.#jobs.delete(job)
  }

  listFirst(namespace: string, handler: string): NextRun[] {
    return [...(this.#jobs.get(joinKey(namespace, handler)) ?? [])].flatMap(([queue, { heap }]) => {
      const first = heap.first()
      return first === undefined ? [] : [{ handler, queue, nominalMs: first.nominalMs }]
    })
  }
}

function createTimes(): Times {
  return { counts: new Map(), heap: new Heap((a, b) => a.nominalMs - b.nominalMs) }
}
