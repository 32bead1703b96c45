// Finds when each job runs next, although a job may have a schedule for each of a million
// customers. No index on disk has the schedules by job, and one would slow down every run. Instead,
// the first query counts the shard's schedules by job and next time, and from then on each flush
// adjusts the counts. Each customer may have a time of their own, so only a job's earliest times are
// kept. Once all of those have passed, the next query counts again.

import { type Clock, waitAtMost } from '#base/clock'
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
/** The most times that are kept for one handler and queue. A count keeps at least half as many. */
const defaultTimesMax = 2_000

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
  readonly #timesMax: number
  /** Installing a snapshot replaces the machine and the stored records without a flush. */
  readonly #tallies = new WeakMap<Machine, Tally>()

  constructor(clock: Clock, flusher: Flusher, timesMax: number = defaultTimesMax) {
    this.#clock = clock
    this.#flusher = flusher
    this.#timesMax = timesMax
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
    const known = this.#tallies.get(source.machine)
    if (known?.isCounted && handlers.some((handler) => known.hasRunOut(namespace, handler)))
      this.#tallies.delete(source.machine)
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
    const tally = new Tally(this.#timesMax)
    const count = async (view: ReadView): Promise<void> => {
      try {
        const range = keys.scheduleRange(group)
        for await (const page of view.scan({ ...range, priority: 'scan' })) {
          const schedules = page.map(({ value }) => decodeSchedule(value))
          for (const schedule of schedules) tally.add(schedule.key, schedule, 1)
        }
        tally.isCounted = true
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

/** Counts the schedules of one handler and queue by their next time, up to a horizon. */
class EarliestTimes {
  /** A count is negative if a flush has changed a schedule that the scan has yet to reach. */
  readonly #counts = new Map<number, number>()
  /** Times from here on are ignored. It never rises, so the count of each earlier time is exact. */
  #horizonMs = Infinity

  /** True if there is no such schedule, not even beyond the horizon. */
  get isEmpty(): boolean {
    return this.#counts.size === 0 && this.#horizonMs === Infinity
  }

  /** True if the first time, if there is one, lies beyond the horizon. */
  get hasRunOut(): boolean {
    return this.#counts.size === 0 && this.#horizonMs !== Infinity
  }

  add(nominalMs: number, change: 1 | -1, timesMax: number): void {
    if (nominalMs >= this.#horizonMs) return
    const count = (this.#counts.get(nominalMs) ?? 0) + change
    if (count === 0) this.#counts.delete(nominalMs)
    else this.#counts.set(nominalMs, count)
    if (this.#counts.size <= timesMax) return
    // Dropping the later half at once spreads the cost of sorting over many additions.
    const later = [...this.#counts.keys()].sort((a, b) => a - b).slice(timesMax / 2)
    for (const timeMs of later) this.#counts.delete(timeMs)
    this.#horizonMs = Math.min(...later)
  }

  findFirstMs(): number | undefined {
    const times = [...this.#counts].flatMap(([timeMs, count]) => (count > 0 ? timeMs : []))
    return times.length === 0 ? undefined : Math.min(...times)
  }
}

class Tally {
  counting: Promise<void> = Promise.resolve()
  isCounted = false
  readonly #timesMax: number
  /** The times by `namespace/handler`, and then by queue. */
  readonly #jobs = new Map<string, Map<string, EarliestTimes>>()

  constructor(timesMax: number) {
    this.#timesMax = timesMax
  }

  add(key: string, schedule: StoredSchedulePart | undefined, change: 1 | -1): void {
    if (schedule === undefined || schedule.paused || schedule.nextNominalMs === 0) return
    const { nextNominalMs, template } = schedule
    if (!template.extra?.handler) return
    const job = joinKey(namespaceOf(key), template.extra.handler)
    const queues = this.#jobs.getOrInsertComputed(job, () => new Map())
    const times = queues.getOrInsertComputed(template.queue, () => new EarliestTimes())
    times.add(nextNominalMs, change, this.#timesMax)
    if (times.isEmpty) queues.delete(template.queue)
    if (queues.size === 0) this.#jobs.delete(job)
  }

  hasRunOut(namespace: string, handler: string): boolean {
    return this.#listQueues(namespace, handler).some(([, times]) => times.hasRunOut)
  }

  listFirst(namespace: string, handler: string): NextRun[] {
    return this.#listQueues(namespace, handler).flatMap(([queue, times]) => {
      const nominalMs = times.findFirstMs()
      return nominalMs === undefined ? [] : [{ handler, queue, nominalMs }]
    })
  }

  #listQueues(namespace: string, handler: string): [string, EarliestTimes][] {
    return [...(this.#jobs.get(joinKey(namespace, handler)) ?? [])]
  }
}
