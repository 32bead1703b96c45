// A page of the events that are kept, of all shards, the newest first.
// Owns: the order across shards, where the next page goes on.  Does not: keep events
// (shard/event-log.ts), say which are wanted (event-wire.ts).
//   EVENTLIST-1. Pages that follow each other tell every wanted event that was kept all the while,
//       once.
// A shard's events come in the order of its log, whatever its leaders' clocks said: shards are
// merged by their heads, never sorted.

import type { EventsAnswer } from '#engine/scheduler/local-shard'
import type { EventPosition, ShardEvent } from '#engine/shard/event-log'
import type { EventsRequest } from '#engine/shard/read-events'
import { apiLimits } from '#proto'
import { type Positions, type Wanted, type WireEvent, wireOf } from './event-wire.ts'

export const eventListLimits = {
  /** Reads of one shard for one page; a page that found little by then is short, not the last. */
  readsPerPageMax: 20,
  /** Clocks of leaders differ by less: events before a range may stand behind some in it. */
  clockSlackMs: 10_000,
} as const

export type EventReader = (shard: number, request: EventsRequest) => Promise<EventsAnswer>

interface Found {
  readonly shard: number
  readonly event: ShardEvent
  readonly wire: WireEvent
}

/** What one shard brings to a page. */
interface Part {
  readonly shard: number
  readonly found: readonly Found[]
  /** Up to here everything was looked at. */
  readonly reached: EventPosition
  /** Time of the last event that was looked at; undefined: there is nothing behind it. */
  readonly openMs: number | undefined
}

export interface EventPage {
  readonly events: readonly WireEvent[]
  /** Undefined: this is the last page. */
  readonly next: Positions | undefined
}

export async function listEvents(
  read: EventReader,
  asked: {
    readonly shards: readonly number[]
    readonly from: Positions
    readonly wanted: Wanted
    readonly pageSize: number
  },
): Promise<EventPage> {
  const { shards, from, wanted, pageSize } = asked
  const parts = await Promise.all(
    shards.map((shard) => partOf(read, { shard, before: from.get(shard), wanted, pageSize })),
  )
  const taken = new Map<number, number>()
  const events: WireEvent[] = []
  while (events.length < pageSize) {
    const newest = newestOf(parts, taken)
    if (newest === undefined) return { events, next: undefined }
    const { part, event } = newest
    // What this shard has behind it may be newer than what the others have.
    if (event === undefined) break
    events.push(event.wire)
    taken.set(part.shard, (taken.get(part.shard) ?? 0) + 1)
  }
  if (newestOf(parts, taken) === undefined) return { events, next: undefined }
  const next: Positions = new Map(
    parts.map((part) => [part.shard, goesOnAt(part, taken.get(part.shard) ?? 0)]),
  )
  return { events, next }
}

async function partOf(
  read: EventReader,
  asked: {
    readonly shard: number
    readonly before: EventPosition | undefined
    readonly wanted: Wanted
    readonly pageSize: number
  },
): Promise<Part> {
  const { shard, wanted, pageSize } = asked
  const limit = apiLimits.pageSizeMax
  const found: Found[] = []
  let { before } = asked
  for (let reads = 1; ; reads += 1) {
    const answer = await read(shard, { after: before, backwards: true, limit, waitMs: 0 })
    for (const [i, event] of answer.events.entries()) {
      const wire = wireOf(shard, event, { task: answer.tasks[i], answer, wanted })
      if (wire !== undefined) found.push({ shard, event, wire })
    }
    before = answer.next
    const lastMs = answer.events.at(-1)?.atMs ?? 0
    const isOver =
      answer.events.length < limit || lastMs < wanted.fromMs - eventListLimits.clockSlackMs
    if (isOver) return { shard, found, reached: before, openMs: undefined }
    const isEnough = found.length > pageSize || reads >= eventListLimits.readsPerPageMax
    if (isEnough) return { shard, found, reached: before, openMs: lastMs }
  }
}

/** The head that is the newest; without an event: one behind which nobody has looked yet. */
function newestOf(
  parts: readonly Part[],
  taken: ReadonlyMap<number, number>,
): { readonly part: Part; readonly event: Found | undefined } | undefined {
  let newest: { part: Part; event: Found | undefined; atMs: number } | undefined
  for (const part of parts) {
    const event = part.found[taken.get(part.shard) ?? 0]
    const atMs = event?.event.atMs ?? part.openMs
    if (atMs === undefined) continue
    if (newest === undefined || atMs > newest.atMs) newest = { part, event, atMs }
  }
  return newest
}

function goesOnAt({ found, reached }: Part, taken: number): EventPosition {
  const next = found[taken]?.event
  return next === undefined ? reached : { index: next.index, place: next.place + 1 }
}
