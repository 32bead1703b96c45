// Merges the retained events of all shards into pages, newest first.
//   EVENTLIST-1. Consecutive pages list each matching event exactly once, provided that the event
//       is retained throughout. A shard's events keep their log order even if its leaders' clocks
//       disagreed. The merge therefore compares only the first event of each shard's list, and
//       never sorts by time.

import type { EventsAnswer } from '#engine/leader/shard-calls'
import type { EventPosition, EventPrefilter, ShardEvent } from '#engine/shard/event-log'
import type { EventsRequest } from '#engine/shard/read-events'
import { joinKey } from '#machine'
import { apiLimits } from '#proto'
import { PageBudget } from '../request/paging.ts'
import {
  type Positions,
  type CompiledEventFilter,
  type WireEvent,
  eventToWireIfMatching,
} from './event-wire.ts'

export const eventListLimits = {
  /**
   * The maximum number of reads from one shard for one page. At this limit the caller gets a short
   * page, with a token for the next page.
   */
  readsPerPageMax: 20,
  /**
   * The assumed maximum clock skew between leaders. Skew can put timestamps out of order, so a scan
   * continues this far past the start of the requested time range.
   */
  clockSlackMs: 10_000,
} as const

export type EventReader = (shard: number, request: EventsRequest) => Promise<EventsAnswer>

interface MatchedEvent {
  readonly event: ShardEvent
  readonly wire: WireEvent
}

/** The matching events that were read from one shard for a page. */
interface ShardEvents {
  readonly shard: number
  readonly found: readonly MatchedEvent[]
  /** The shard was scanned up to this position. */
  readonly reached: EventPosition
  /** The time of the last scanned event, or undefined if there is nothing left to scan. */
  readonly openMs: number | undefined
}

export interface EventPage {
  readonly events: readonly WireEvent[]
  /** The positions at which the next page starts, or undefined if this is the last page. */
  readonly next: Positions | undefined
}

interface EventQuery {
  readonly shards: readonly number[]
  readonly from: Positions
  readonly wanted: CompiledEventFilter
  readonly pageSize: number
}

export async function listEvents(read: EventReader, query: EventQuery): Promise<EventPage> {
  const { shards, pageSize } = query
  const parts = await Promise.all(shards.map((shard) => readShardEvents(read, shard, query)))
  const taken = new Map<number, number>()
  const events: WireEvent[] = []
  const budget = new PageBudget('Event')
  while (events.length < pageSize) {
    const newest = findNewestEvent(parts, taken)
    if (newest === undefined) return { events, next: undefined }
    const { part, event } = newest
    // End the page here: this shard's unscanned events may be newer than the events that were read
    // from the other shards.
    if (event === undefined) break
    if (!budget.take(event.wire)) break
    events.push(event.wire)
    taken.set(part.shard, (taken.get(part.shard) ?? 0) + 1)
  }
  if (findNewestEvent(parts, taken) === undefined) return { events, next: undefined }
  const next: Positions = new Map(
    parts.map((part) => [part.shard, resumePosition(part, taken.get(part.shard) ?? 0)]),
  )
  return { events, next }
}

async function readShardEvents(
  read: EventReader,
  shard: number,
  query: EventQuery,
): Promise<ShardEvents> {
  const { from, wanted, pageSize } = query
  const found: MatchedEvent[] = []
  let before = from.get(shard)
  // Source 0 is the metadata group. It has few events and their keys have other formats, so they
  // are not filtered at the source.
  const sieve = shard === 0 ? {} : { sieve: buildShardFilter(wanted) }
  for (let reads = 1; ; reads += 1) {
    // Keep the first read small, because the shard reads a task for each event. If there is no
    // filter, that read is enough to fill the page.
    const limit =
      reads === 1 ? Math.min(pageSize + 1, apiLimits.pageSizeMax) : apiLimits.pageSizeMax
    const answer = await read(shard, { after: before, backwards: true, limit, waitMs: 0, ...sieve })
    for (const [i, event] of answer.events.entries()) {
      const wire = eventToWireIfMatching(shard, event, { task: answer.tasks[i], answer, wanted })
      if (wire !== undefined) found.push({ event, wire })
    }
    before = answer.next
    const openMs = lastScannedMsIfMore(answer, limit, wanted)
    const isEnough = found.length > pageSize || reads >= eventListLimits.readsPerPageMax
    if (openMs === undefined || isEnough) return { shard, found, reached: before, openMs }
  }
}

/**
 * Builds a coarse filter for the shard to apply, so that it does not read and send the tasks of
 * events that cannot match.
 */
function buildShardFilter({
  namespace,
  taskId,
  scheduleId,
  types,
  fromMs,
  untilMs,
}: CompiledEventFilter): EventPrefilter {
  return {
    // The task id of a schedule's run starts with the schedule's id, so a prefix matches both.
    keyPrefix: namespace === '-' ? '' : joinKey(namespace, taskId || scheduleId || ''),
    types: types.map((type) => type.replace('EVENT_TYPE_', '')),
    stopBeforeMs: fromMs - eventListLimits.clockSlackMs,
    untilMs,
  }
}

function lastScannedMsIfMore(
  answer: EventsAnswer,
  limit: number,
  { fromMs }: CompiledEventFilter,
): number | undefined {
  // Serialization between nodes may turn undefined into null.
  if (answer.sieved !== undefined) return answer.sieved.openMs ?? undefined
  const lastMs = answer.events.at(-1)?.atMs ?? 0
  const isOver = answer.events.length < limit || lastMs < fromMs - eventListLimits.clockSlackMs
  return isOver ? undefined : lastMs
}

/**
 * Finds the shard whose next event is the newest. `event` is undefined if that shard's next event
 * has not been scanned yet.
 */
function findNewestEvent(
  parts: readonly ShardEvents[],
  taken: ReadonlyMap<number, number>,
): { readonly part: ShardEvents; readonly event: MatchedEvent | undefined } | undefined {
  let newest: { part: ShardEvents; event: MatchedEvent | undefined; atMs: number } | undefined
  for (const part of parts) {
    const event = part.found[taken.get(part.shard) ?? 0]
    const atMs = event?.event.atMs ?? part.openMs
    if (atMs === undefined) continue
    if (newest === undefined || atMs > newest.atMs) newest = { part, event, atMs }
  }
  return newest
}

function resumePosition({ found, reached }: ShardEvents, taken: number): EventPosition {
  const next = found[taken]?.event
  return next === undefined ? reached : { index: next.index, place: next.place + 1 }
}
