// Reads a page of an event log, forwards with a long poll or backwards.

import type { Clock } from '#base/clock'
import type { EventLog, EventPosition, ShardEvent } from './event-log.ts'

export interface EventsRequest {
  /** Where to start; undefined: at the end of the log. */
  readonly after: EventPosition | undefined
  /** Reads the events before the position, the newest first. */
  readonly backwards: boolean
  readonly limit: number
  /** Waits this long for an event if there is none. */
  readonly waitMs: number
}

export interface FoundEvents {
  readonly events: readonly ShardEvent[]
  /** Where the next page starts. */
  readonly next: EventPosition
  /** False: some events after the position are no longer retained. */
  readonly reaches: boolean
}

export async function readEvents(
  log: EventLog,
  clock: Clock,
  { after, backwards, limit, waitMs }: EventsRequest,
): Promise<FoundEvents> {
  const from = after ?? log.end
  if (!backwards && !log.reaches(from)) return { events: [], next: from, reaches: false }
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
