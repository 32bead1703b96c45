// Counts the tasks that expired and the runs that were skipped in the last day, on a shard's
// leader. No index has them by the time of their end, so it reads the newest once and then follows
// the events.

import { indexTermOf } from '#engine/shard/index-terms'
import type { TaskSource } from '#engine/shard/query/task-scan'
import { entriesBefore, numberCeiling } from '#engine/shard/query/term-entries'
import {
  idOf,
  type Machine,
  namespaceOf,
  siblingKey,
  type SkipReason,
  type TaskRecord,
  taskStates,
} from '#machine'

const hourMs = 3_600_000

export const missedLimits = {
  /** A miss is counted this long, and up to an hour longer if others follow it in its hour. */
  windowMs: 24 * hourMs,
  /** Expired tasks of a namespace that a new leader reads, and as many skipped ones. */
  readsMax: 2_000,
  /** Counts that a shard keeps apart by schedule; further schedules count under their queue. */
  schedulesMax: 1_000,
} as const

const pageSize = 250

/** The other reasons are what the schedule's owner asked for: a pause, a calendar, an end. */
const missReasons = {
  OVERLAP: 'overlap',
  BUFFER_FULL: 'overlap',
  CATCHUP_WINDOW: 'downtime',
  CATCHUP_LIMIT: 'downtime',
  CATCHUP_POLICY: 'downtime',
  QUOTA: 'quota',
} as const satisfies Partial<Record<SkipReason, string>>

export type MissReason = 'expired' | (typeof missReasons)[keyof typeof missReasons]

/** Sent between nodes. */
export interface Missed {
  /** `namespace/queue`. */
  readonly queue: string
  /** '': tasks without a schedule, or runs beyond `schedulesMax`. */
  readonly schedule: string
  readonly reason: MissReason
  readonly count: number
  readonly firstMs: number
  readonly lastMs: number
  /** Reading stopped at `readsMax`. */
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
  /** Namespaces with more in the window than was read, and when that stops to matter. */
  private readonly cutUntilMs = new Map<string, number>()
  /** Tasks counted from their events while the index is being read, which may have them too. */
  private noted: Set<number> | undefined = new Set()

  note(task: TaskRecord): void {
    this.noted?.add(task.number)
    this.add(task)
  }

  /** Yields after each page. Everything that happened before the first `note` must be stored. */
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

  rows(machine: Machine, isWatched: (queue: string) => boolean, nowMs: number): Missed[] {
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
      const entries = await entriesBefore(source, term, { before, limit: pageSize })
      for (const { key, number } of entries) {
        before = number
        const task = source.machine.peekTask(key)
        if (task?.number !== number || task.state !== state) continue
        if (namespaceOf(key) !== namespace || this.noted?.has(number)) continue
        endedMs = task.endedAtMs
        if (endedMs >= fromMs) this.add(task)
      }
      // The index is in order of creation, which for a skipped run is also its end.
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
    const { hours } = this.counterOf({ queue, schedule, reason })
    const at = Math.floor(atMs / hourMs)
    if (!hours.has(at)) forgetBefore(hours, atMs - missedLimits.windowMs)
    const hour = hours.get(at) ?? { count: 0, firstMs: atMs, lastMs: atMs }
    hours.set(at, hour)
    // One skipped record stands for a whole range of occurrences (SCHEDULE-2).
    hour.count += task.state === 'SKIPPED' ? 1 + (origin?.run?.missedCount ?? 0) : 1
    hour.firstMs = Math.min(hour.firstMs, atMs)
    hour.lastMs = Math.max(hour.lastMs, atMs)
  }

  private counterOf(of: Omit<Counter, 'hours'>): Counter {
    const name = `${of.queue} ${of.reason} ${of.schedule}`
    const known = this.counters.get(name)
    if (known !== undefined) return known
    const isFull = this.counters.size >= missedLimits.schedulesMax
    if (isFull && of.schedule !== '') return this.counterOf({ ...of, schedule: '' })
    const counter = { ...of, hours: new Map<number, Hour>() }
    this.counters.set(name, counter)
    return counter
  }
}

function forgetBefore(hours: Map<number, Hour>, fromMs: number): void {
  for (const [at, { lastMs }] of hours) if (lastMs < fromMs) hours.delete(at)
}
