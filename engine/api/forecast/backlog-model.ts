// Predicts the backlog behind one rate limit with a fluid model. Time is divided into slots of
// `slotMs`. Tasks arrive at the start of their slot, and leave in order at the limit's rate. The
// forecast applies the model three times in a row: for a queue, its namespace and the cluster. This
// file does no I/O.

import { slotMs } from '#engine/leader/forecast/slot-counts'

const slotsPerMinute = 60_000 / slotMs
/** A slow start begins at this fraction of the full rate (dispatch/scopes/token-bucket.ts). */
const slowStartShare = 0.1

/** A limit, modelled as the server of a queueing system. Times are relative to slot 0. */
export interface Server {
  /** The number of tasks that can start per second, or Infinity if no limit is known. */
  readonly rate: number
  /** After an idle slot or a pause, the rate grows to its full value over this time. */
  readonly slowStartMs: number
  /** The end of a pause, before which no task starts. It is Infinity for an indefinite pause. */
  readonly resumesMs: number
}

export interface Arrivals {
  /** The number of tasks that arrive in each slot. */
  readonly counts: Float64Array
  /** The slot that contains the current time. Its count includes all overdue tasks. */
  readonly nowSlot: number
  /** The average time that the overdue tasks have already waited. */
  readonly waitedMs: number
}

export interface Backlog {
  readonly fromMs: number
  untilMs: number
  delayMs: number
  taskCount: number
  /** The start of the minute in which the most tasks arrive. `peakCount` is their number. */
  peakMs: number
  peakCount: number
}

export interface Served {
  /** The number of tasks that start in each slot. */
  readonly starts: Float64Array
  /** For each slot, the delay of the last task that arrives in it. */
  readonly delaysMs: Float64Array
  /**
   * The backlogs whose delay exceeds `lateMs`. A backlog lasts from an arrival until no task is
   * waiting.
   */
  readonly backlogs: readonly Backlog[]
}

export function simulateLimit(arrivals: Arrivals, server: Server, lateMs: number): Served {
  const { counts, nowSlot, waitedMs } = arrivals
  const starts = new Float64Array(counts.length)
  const delaysMs = new Float64Array(counts.length)
  const backlogs: Backlog[] = []
  let backlog: Backlog | undefined
  let [waiting, ofMinute] = [0, 0]
  let rampMs: number | undefined
  for (let slot = nowSlot; slot < counts.length; slot += 1) {
    const [atMs, arrived] = [slot * slotMs, counts[slot] ?? 0]
    waiting += arrived
    ofMinute = arrived + (slot % slotsPerMinute === 0 ? 0 : ofMinute)
    if (waiting === 0) {
      rampMs = undefined
      continue
    }
    const earlierMs = slot === nowSlot ? waitedMs : 0
    rampMs ??= Math.max(atMs - earlierMs, server.resumesMs)
    const done = startsWithin(server, atMs - rampMs)
    backlog ??= { fromMs: atMs, untilMs: 0, delayMs: 0, taskCount: 0, peakMs: 0, peakCount: 0 }
    if (arrived > 0) {
      const endMs = server.rate === Infinity ? 0 : timeToStart(server, done + waiting)
      const delayMs = Math.max(0, rampMs + endMs - atMs) + earlierMs
      const wasLate = backlog.delayMs > lateMs
      addToBacklog(backlog, { slot, arrived, ofMinute, delayMs, earlierMs })
      if (!wasLate && backlog.delayMs > lateMs) backlogs.push(backlog)
      delaysMs[slot] = delayMs
    }
    const byEnd = startsWithin(server, atMs + slotMs - rampMs)
    const started = byEnd === Infinity ? waiting : Math.min(waiting, byEnd - done)
    starts[slot] = started
    waiting -= started
    if (waiting === 0) backlog = undefined
  }
  return { starts, delaysMs, backlogs }
}

function addToBacklog(
  backlog: Backlog,
  by: Readonly<Record<'slot' | 'arrived' | 'ofMinute' | 'delayMs' | 'earlierMs', number>>,
): void {
  backlog.untilMs = by.slot * slotMs + by.delayMs - by.earlierMs
  backlog.delayMs = Math.max(backlog.delayMs, by.delayMs)
  backlog.taskCount += by.arrived
  if (by.ofMinute <= backlog.peakCount) return
  backlog.peakCount = by.ofMinute
  backlog.peakMs = (by.slot - (by.slot % slotsPerMinute)) * slotMs
}

/** Computes how many tasks can start in the first `ms` of a slow start, by integrating the rate. */
function startsWithin({ rate, slowStartMs }: Server, ms: number): number {
  if (ms <= 0) return 0
  const rampMs = Math.min(ms, slowStartMs)
  const growth = rampMs === 0 ? 0 : ((1 - slowStartShare) * rampMs) / slowStartMs
  return (rate * (rampMs * (slowStartShare + growth / 2) + ms - rampMs)) / 1_000
}

/** Computes how long it takes to start `count` tasks. This is the inverse of `startsWithin`. */
function timeToStart(server: Server, count: number): number {
  const { rate, slowStartMs } = server
  const afterRamp = count - startsWithin(server, slowStartMs)
  if (afterRamp >= 0) return slowStartMs + (afterRamp * 1_000) / rate
  const growthPerMs = (1 - slowStartShare) / slowStartMs
  const root = Math.sqrt(slowStartShare ** 2 + (2 * growthPerMs * count * 1_000) / rate)
  return (root - slowStartShare) / growthPerMs
}
