// Reads a page of an event log, forwards with a long poll or backwards.

import type { Clock } from '#base/clock'
import type { EventLog, EventPosition, EventPrefilter, ShardEvent } from './event-log.ts'

export interface EventsRequest {
  /** The position to start from. If undefined, it is the end of the log. */
  readonly after: EventPosition | undefined
  /** Reads the events before the position, the newest first. */
  readonly backwards: boolean
  readonly limit: number
  /** Waits this long for an event if there is none. */
  readonly waitMs: number
  /** A coarse filter for backward reads. The caller must still filter the answer. */
  readonly sieve?: EventPrefilter
}

export interface FoundEvents {
  readonly events: readonly ShardEvent[]
  /** Where the next page starts. */
  readonly next: EventPosition
  /** False if some events after the requested position are no longer retained. */
  readonly reaches: boolean
  /**
   * This is set if `sieve` was applied. `openMs` is the time of the event at `next`, or undefined
   * if the search is complete.
   */
  readonly sieved?: { readonly openMs: number | undefined }
}

export async function readEvents(
  log: EventLog,
  clock: Clock,
  { after, backwards, limit, waitMs, sieve }: EventsRequest,
): Promise<FoundEvents> {
  const from = after ?? log.end
  if (backwards && sieve !== undefined) {
    const { events, last } = log.search(from, limit, sieve)
    const { index, place } = last ?? events.at(-1) ?? from
    return { events, next: { index, place }, reaches: true, sieved: { openMs: last?.atMs } }
  }
  if (!backwards && !log.retainsFrom(from)) return { events: [], next: from, reaches: false }
  let events = await (backwards ? log.before(from, limit) : log.after(from, limit))
  if (events.length === 0 && waitMs > 0 && !backwards) {
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = clock.after(waitMs, resolve)
    const stopWaiting = log.whenMore(resolve)
    await promise
    timer.cancel()
    stopWaiting()
    events = await log.after(from, limit)
  }
  const last = events.at(-1)
  const next = last && { index: last.index, place: last.place + (backwards ? 0 : 1) }
  return { events, next: next ?? from, reaches: true }
}
