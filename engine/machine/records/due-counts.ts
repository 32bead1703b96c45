// Counts a shard's due tasks by queue. A task becomes due by the clock alone, without a change to
// its record, so the counts cover only the due times before `untilMs`. Whoever needs newer counts
// moves that bound, and adds the tasks that it has passed (engine/shard/query/due-counter.ts). A
// replica that nobody asks therefore counts nothing. The counts are not replicated.
//   COUNT-2. Once those tasks have been added, every READY task that was due before `untilMs` is
//       counted once, under its queue, stored state and due time as they are now.

import { siblingKey } from '../qualified-name.ts'
import { isReady } from '../tasks/task-rules.ts'
import type { TaskRecord } from './records.ts'

/** Due times are grouped in spans of this length, so that finding the oldest does not visit all. */
const spanMs = 10_000
/** A queue's due times are rounded down if there are more than this many different ones. */
const timesMax = 2_048
/** This bounds the memory of a long scan. */
const changesTrackedMax = 16_384

export interface DueOfQueue {
  /** The number of first attempts that are due. */
  readonly pending: number
  /** The number of retries that are due. */
  readonly retrying: number
  /** When the oldest of these tasks became due, or Infinity if there is none. */
  readonly oldestMs: number
}

interface DueTime {
  readonly dueMs: number
  readonly count: number
}

interface Counter {
  pending: number
  retrying: number
  /** The number of tasks for each span, and for each millisecond within it. None is zero. */
  readonly spans: Map<number, Map<number, number>>
  timeCount: number
  /** The times before `roundedUntilMs` are rounded down to a multiple of `stepMs`. */
  roundedUntilMs: number
  stepMs: number
}

export class DueCounts {
  untilMs = 0
  /**
   * This is set while the tasks that the bound has passed are being added. It collects the numbers
   * of the due tasks that change meanwhile, because the scan needs their earlier state.
   */
  changedInScan: Set<number> | undefined
  /** A count is negative for a moment if a task starts before the scan has added it. */
  readonly #byQueue = new Map<string, Counter>()

  /** Call this with -1 before a task changes, and with 1 afterwards. */
  track(task: TaskRecord, by: 1 | -1): void {
    if (!isReady(task, this.untilMs - 1)) return
    if (by < 0 && !this.#hasLostTrack) this.changedInScan?.add(task.number)
    const queue = siblingKey(task.key, task.definition.queue)
    this.adjust(queue, task.nextAttemptAtMs, task.state === 'RETRYING', by)
  }

  /** Whether a task that was due when the scan began is known to be as it was then. */
  isUnchangedInScan(number: number): boolean {
    return !this.#hasLostTrack && this.changedInScan?.has(number) === false
  }

  get #hasLostTrack(): boolean {
    return this.changedInScan?.size === changesTrackedMax
  }

  /** Adds or subtracts a task of a `namespace/queue`. */
  adjust(queue: string, dueMs: number, isRetry: boolean, by: 1 | -1): void {
    let counter = this.#byQueue.get(queue)
    if (counter === undefined) {
      counter = {
        pending: 0,
        retrying: 0,
        spans: new Map(),
        timeCount: 0,
        roundedUntilMs: 0,
        stepMs: 1,
      }
      this.#byQueue.set(queue, counter)
    }
    if (isRetry) counter.retrying += by
    else counter.pending += by
    countTime(counter, dueMs, by)
    if (counter.timeCount > timesMax) roundTimes(counter)
    if (counter.spans.size === 0 && counter.pending === 0) this.#byQueue.delete(queue)
  }

  /** Returns the counts of a `namespace/queue`. During a scan they may be too low, but not high. */
  read(queue: string): DueOfQueue {
    const counter = this.#byQueue.get(queue)
    if (counter === undefined) return { pending: 0, retrying: 0, oldestMs: Infinity }
    return {
      pending: Math.max(0, counter.pending),
      retrying: Math.max(0, counter.retrying),
      oldestMs: findOldestMs(counter),
    }
  }

  /** Returns the counts of every `namespace/queue` that has due tasks. */
  readAll(): Map<string, DueOfQueue> {
    return new Map(Array.from(this.#byQueue.keys(), (queue) => [queue, this.read(queue)]))
  }

  /** Lists the due times before `untilMs` of each queue that has some. */
  listTimesBefore(untilMs: number): { queue: string; times: DueTime[]; isExact: boolean }[] {
    return [...this.#byQueue].flatMap(([queue, counter]) => {
      const times = listTimes(counter).filter(({ dueMs }) => dueMs < untilMs)
      const isExact = times.every(({ dueMs }) => dueMs >= counter.roundedUntilMs)
      return times.length === 0 ? [] : [{ queue, times, isExact }]
    })
  }

  clear(): void {
    this.untilMs = 0
    this.#byQueue.clear()
  }
}

function countTime(counter: Counter, exactMs: number, by: number): void {
  const dueMs = exactMs < counter.roundedUntilMs ? exactMs - (exactMs % counter.stepMs) : exactMs
  const span = Math.floor(dueMs / spanMs)
  const offsetMs = dueMs - span * spanMs
  let times = counter.spans.get(span)
  if (times === undefined) counter.spans.set(span, (times = new Map()))
  const count = (times.get(offsetMs) ?? 0) + by
  counter.timeCount -= times.size
  if (count === 0) times.delete(offsetMs)
  else times.set(offsetMs, count)
  counter.timeCount += times.size
  if (times.size === 0) counter.spans.delete(span)
}

/**
 * Halves the number of different times. The counts stay exact, and the oldest time is too early by
 * at most 0.2 % of the period in which the backlog has grown.
 */
function roundTimes(counter: Counter): void {
  const times = listTimes(counter)
  if (times.every(({ dueMs }) => dueMs >= counter.roundedUntilMs)) counter.stepMs = 1
  counter.roundedUntilMs = Math.max(counter.roundedUntilMs, ...times.map(({ dueMs }) => dueMs + 1))
  for (; ; counter.stepMs *= 2) {
    counter.spans.clear()
    counter.timeCount = 0
    for (const { dueMs, count } of times) countTime(counter, dueMs, count)
    if (counter.timeCount <= timesMax / 2) return
  }
}

function listTimes({ spans }: Counter): DueTime[] {
  const times: DueTime[] = []
  for (const [span, offsets] of spans) {
    offsets.forEach((count, offsetMs) => times.push({ dueMs: span * spanMs + offsetMs, count }))
  }
  return times
}

function findOldestMs({ spans }: Counter): number {
  let oldestMs = Infinity
  for (const [span, times] of spans) {
    if (span * spanMs >= oldestMs) continue
    for (const [offsetMs, count] of times) {
      if (count > 0) oldestMs = Math.min(oldestMs, span * spanMs + offsetMs)
    }
  }
  return oldestMs
}
