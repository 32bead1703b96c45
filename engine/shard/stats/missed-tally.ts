// Counts the "misses" of the last day for the list of problems: tasks that expired, and schedule
// runs that were skipped. It runs on a shard's leader. No index orders such tasks by their end, so
// the leader reads the newest ones once, and then updates the counts from events.

import { indexTermOf } from '../index-terms.ts'
import type { TaskSource } from '../query/task-scan.ts'
import { readEntriesBefore, numberCeiling } from '../query/term-entries.ts'
import {
  idOf,
  type Machine,
  namespaceOf,
  siblingKey,
  type SkipReason,
  type TaskRecord,
  taskStates,
} from '#machine'
import { loadEntries } from '../loaded-pages.ts'

const hourMs = 3_600_000

export const missedLimits = {
  /** How long a miss is counted. Misses expire in hourly buckets, so it can be an hour longer. */
  windowMs: 24 * hourMs,
  /** The maximum number of expired tasks, and of skipped ones, that is read per namespace. */
  readsMax: 2_000,
  /** The maximum number of counters per shard. Further schedules are counted under their queue. */
  schedulesMax: 1_000,
} as const

const pageSize = 250

/**
 * The skip reasons that count as a miss. The others, such as a pause or a calendar, are what the
 * schedule's owner asked for.
 */
const missReasons = {
  OVERLAP: 'overlap',
  BUFFER_FULL: 'overlap',
  CATCHUP_WINDOW: 'downtime',
  CATCHUP_LIMIT: 'downtime',
  CATCHUP_POLICY: 'downtime',
  QUOTA: 'quota',
} as const satisfies Partial<Record<SkipReason, string>>

export type MissReason = 'expired' | (typeof missReasons)[keyof typeof missReasons]

/** The misses of one queue or schedule for one reason. It is sent between nodes. */
export interface Missed {
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  /** The schedule's id. It is '' for tasks without one, and for schedules beyond `schedulesMax`. */
  readonly schedule: string
  readonly reason: MissReason
  readonly count: number
  readonly firstMs: number
  readonly lastMs: number
  /** True if the real count may be higher, because reading stopped at `readsMax`. */
  readonly isLowerBound: boolean
}

interface Hour {
  count: number
  firstMs: number
  lastMs: number
}

interface Counter extends Pick<Missed, 'queue' | 'schedule' | 'reason'> {
  readonly hours: Map<number, Hour>
}

export class MissedTally {
  private readonly counters = new Map<string, Counter>()
  /** For each namespace whose misses were not all read, when the unread ones leave the window. */
  private readonly cutUntilMs = new Map<string, number>()
  /**
   * The tasks counted from events during the index scan, so that the scan does not count them too.
   */
  private noted: Set<number> | undefined = new Set()

  note(task: TaskRecord): void {
    this.noted?.add(task.number)
    this.add(task)
  }

  /**
   * Counts the stored misses, and yields after each page. Everything that happened before the first
   * call of `note` must have been flushed to the store.
   */
  async *readStored(source: TaskSource, nowMs: number): AsyncGenerator<void> {
    for (const state of ['EXPIRED', 'SKIPPED'] as const) {
      const holders = source.machine
        .counts()
        .filter(({ counts }) => counts[taskStates[state].record])
      for (const namespace of new Set(holders.map((holder) => holder.namespace))) {
        yield* this.readNewest(source, { namespace, state }, nowMs - missedLimits.windowMs)
      }
    }
    this.noted = undefined
  }

  listMisses(machine: Machine, isWatched: (queue: string) => boolean, nowMs: number): Missed[] {
    const rows: Missed[] = []
    for (const [name, { hours, ...of }] of this.counters) {
      forgetBefore(hours, nowMs - missedLimits.windowMs)
      const isDeleted =
        of.schedule !== '' && !machine.readSchedule(siblingKey(of.queue, of.schedule))
      if (hours.size === 0 || isDeleted) this.counters.delete(name)
      else if (isWatched(of.queue)) {
        const all = [...hours.values()]
        rows.push({
          ...of,
          count: all.reduce((sum, { count }) => sum + count, 0),
          firstMs: Math.min(...all.map(({ firstMs }) => firstMs)),
          lastMs: Math.max(...all.map(({ lastMs }) => lastMs)),
          isLowerBound: nowMs < (this.cutUntilMs.get(namespaceOf(of.queue)) ?? 0),
        })
      }
    }
    return rows
  }

  private async *readNewest(
    source: TaskSource,
    { namespace, state }: { readonly namespace: string; readonly state: 'EXPIRED' | 'SKIPPED' },
    fromMs: number,
  ): AsyncGenerator<void> {
    const term = indexTermOf.state(namespace, state)
    let [before, endedMs] = [numberCeiling, 0]
    for (let readCount = 0; readCount < missedLimits.readsMax; readCount += pageSize) {
      const entries = await readEntriesBefore(source, term, { before, limit: pageSize })
      await loadEntries(source, entries)
      for (const { key, number } of entries) {
        before = number
        const task = source.machine.peekTask(key)
        if (task?.number !== number || task.state !== state) continue
        if (namespaceOf(key) !== namespace || this.noted?.has(number)) continue
        endedMs = task.endedAtMs
        if (endedMs >= fromMs) this.add(task)
      }
      // The index is in order of creation. A skipped run ends when it is created, so the scan can
      // stop at the first one outside the window.
      if (entries.length < pageSize || (state === 'SKIPPED' && endedMs < fromMs)) return
      yield
    }
    this.cutUntilMs.set(namespace, endedMs + missedLimits.windowMs)
  }

  private add(task: TaskRecord): void {
    const { origin, endedAtMs: atMs } = task
    const reasons: Partial<Record<SkipReason, MissReason>> = missReasons
    const reason = task.state === 'EXPIRED' ? 'expired' : reasons[origin?.run?.skipReason ?? 'NONE']
    if (reason === undefined) return
    const queue = siblingKey(task.key, task.definition.queue)
    const schedule = origin?.run === undefined ? '' : idOf(origin.scheduleKey)
    const { hours } = this.getOrCreateCounter({ queue, schedule, reason })
    const at = Math.floor(atMs / hourMs)
    if (!hours.has(at)) forgetBefore(hours, atMs - missedLimits.windowMs)
    const hour = hours.get(at) ?? { count: 0, firstMs: atMs, lastMs: atMs }
    hours.set(at, hour)
    // One SKIPPED record can represent a whole range of occurrences (SCHEDULE-2).
    hour.count += task.state === 'SKIPPED' ? 1 + (origin?.run?.missedCount ?? 0) : 1
    hour.firstMs = Math.min(hour.firstMs, atMs)
    hour.lastMs = Math.max(hour.lastMs, atMs)
  }

  private getOrCreateCounter(of: Omit<Counter, 'hours'>): Counter {
    const name = `${of.queue} ${of.reason} ${of.schedule}`
    const known = this.counters.get(name)
    if (known !== undefined) return known
    const isFull = this.counters.size >= missedLimits.schedulesMax
    if (isFull && of.schedule !== '') return this.getOrCreateCounter({ ...of, schedule: '' })
    const counter = { ...of, hours: new Map<number, Hour>() }
    this.counters.set(name, counter)
    return counter
  }
}

function forgetBefore(hours: Map<number, Hour>, fromMs: number): void {
  for (const [at, { lastMs }] of hours) if (lastMs < fromMs) hours.delete(at)
}
