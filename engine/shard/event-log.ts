// A shard's log of events, such as the state changes of its tasks. The newest events are in memory,
// and older ones are in rows of the store.
//   EVENT-1. An event has the same position on every replica: its entry's index and its offset.
//   EVENT-2. Events are written in the same batch as the changes they describe, and are part of
//       snapshots. A reader that resumes from a position gets every later event, or learns that
//       some are no longer retained.

import type { RaftGroupId } from '#base/brand'
import type { MachineEvent } from '#machine'
import { keys, type StateBatch, type StateStore } from '#storage'
import {
  decodeEvents,
  encodeEvents,
  type EntryEvents,
  type EventPosition,
  type LoggedEvent,
  type ShardEvent,
} from './codec/event-codec.ts'
import type { StateFormat } from './codec/record-codec.ts'

export {
  type EventPosition,
  eventTypes,
  type LoggedEvent,
  type ShardEvent,
} from './codec/event-codec.ts'

/** The number of events that a shard retains. The next flush removes older ones. */
export const eventsRetainedMax = 100_000
/** How long events are retained at most. */
export const eventsRetainedMs = 3_600_000

/** A flush begins another row after so many events, since a reader decodes a row whole. */
export const eventsPerRow = 4_000

/** The number of events that one search examines before it returns, which takes about 10 ms. */
const searchedMax = 20_000

/** Events about the cluster and its queues, which the metadata group logs. */
export type ClusterEventType = Exclude<LoggedEvent['type'], MachineEvent['type']>

interface Row {
  readonly index: number
  readonly atMs: number
  readonly count: number
  /**
   * The event types in the row. They are noted when it is decoded, so that later searches can skip
   * it.
   */
  types?: ReadonlySet<string>
}

/**
 * The part of an event filter that can be checked without reading tasks. It is sent between nodes.
 */
export interface EventPrefilter {
  readonly keyPrefix: string
  /** The event types to match. An empty list matches all. */
  readonly types: readonly string[]
  /** The search ends at the first event before this time. */
  readonly stopBeforeMs: number
  readonly untilMs: number
}

export interface PrefilteredEvents {
  readonly events: readonly ShardEvent[]
  /** The last event that was examined, or undefined if the search is complete. */
  readonly last: ShardEvent | undefined
}

export class EventLog {
  private readonly store: StateStore
  private readonly group: RaftGroupId
  /**
   * The unflushed events, in order. Most are never read, so their positions are added on demand.
   */
  private recent: EntryEvents[] = []
  /** The events that the flush in progress is writing. */
  private flushing: readonly EntryEvents[] = []
  private flushingRowCount = 0
  private rows: Row[] = []
  private retainedCount = 0
  /** All events after this index are retained. */
  private floor = 0
  private readonly waiters = new Set<() => void>()

  private constructor(store: StateStore, raftGroup: RaftGroupId) {
    this.store = store
    this.group = raftGroup
  }

  static async open(
    store: StateStore,
    raftGroup: RaftGroupId,
    appliedIndex: number,
  ): Promise<EventLog> {
    const log = new EventLog(store, raftGroup)
    for await (const page of store.scan(keys.eventsRange(raftGroup))) {
      for (const row of page) {
        const key = keys.parseKey(row.key)
        if (key?.type !== 'events') continue
        log.rows.push({ index: key.index, atMs: key.atMs, count: key.count })
        log.retainedCount += key.count
      }
    }
    // Older rows may have been trimmed, so the log counts as complete only from its first row on.
    const [first] = log.rows
    log.floor = first === undefined ? appliedIndex : log.findIndexBeforeRow(first)
    return log
  }

  private findIndexBeforeRow(row: Row): number {
    const [event] = this.readRow(row)
    return event === undefined ? row.index : event.index - 1
  }

  append(index: number, events: readonly LoggedEvent[]): void {
    if (events.length === 0) return
    this.recent.push({ index, events })
    for (const wake of this.waiters) wake()
    this.waiters.clear()
  }

  /**
   * Adds the recent events to a flush's batch. Call this in the same event-loop turn in which the
   * flush takes its changes, so that both cover the same entries (EVENT-2).
   */
  flushInto(batch: StateBatch, appliedIndex: number, format: StateFormat = 1): void {
    const { recent, group } = this
    if (recent.length === 0) return
    let [from, count, atMs] = [0, 0, 0]
    for (const [at, { index, events }] of recent.entries()) {
      const isLast = at === recent.length - 1
      count += events.length
      if (count < eventsPerRow && !isLast) continue
      atMs = (events.at(-1) as LoggedEvent).atMs
      const row = { index: isLast ? appliedIndex : index, atMs, count }
      batch.put(keys.eventsKey(group, row), encodeEvents(recent.slice(from, at + 1), format))
      this.rows.push(row)
      this.flushingRowCount += 1
      this.retainedCount += count
      from = at + 1
      count = 0
    }
    this.flushing = recent
    this.recent = []
    this.trimInto(batch, atMs)
  }

  /** Confirms that the flush is on disk. */
  flushed(): void {
    this.flushing = []
    this.flushingRowCount = 0
  }

  private trimInto(batch: StateBatch, nowMs: number): void {
    let drop = 0
    // The rows of the current flush are never trimmed, even if they exceed the limits.
    while (drop < this.rows.length - this.flushingRowCount) {
      const row = this.rows[drop] as Row
      if (this.retainedCount <= eventsRetainedMax && row.atMs >= nowMs - eventsRetainedMs) break
      batch.del(keys.eventsKey(this.group, row))
      this.retainedCount -= row.count
      this.floor = row.index
      drop += 1
    }
    if (drop > 0) this.rows = this.rows.slice(drop)
  }

  /** The position after the newest event. */
  get end(): EventPosition {
    const last = this.recent.at(-1) ?? this.flushing.at(-1)
    if (last !== undefined) return { index: last.index, place: last.events.length }
    return { index: this.rows.at(-1)?.index ?? this.floor, place: Number.MAX_SAFE_INTEGER }
  }

  /** Whether every event from `position` on is retained. */
  retainsFrom(position: EventPosition): boolean {
    return position.index >= this.floor
  }

  /** Up to `limit` events from a position on, in order. */
  async after(position: EventPosition, limit: number): Promise<ShardEvent[]> {
    return firstMatches(
      this.oldestFirst(position.index),
      limit,
      (event) => compare(event, position) >= 0,
    )
  }

  /** Up to `limit` events before a position, the newest first. */
  async before(position: EventPosition, limit: number): Promise<ShardEvent[]> {
    const events = this.newestFirst(position.index, (row) => this.readRow(row))
    return firstMatches(events, limit, (event) => compare(event, position) < 0)
  }

  /**
   * Works like `before`, but returns only matching events. It may stop early with fewer than
   * `limit`.
   */
  search(position: EventPosition, limit: number, sieve: EventPrefilter): PrefilteredEvents {
    const { keyPrefix, types, stopBeforeMs, untilMs } = sieve
    const events: ShardEvent[] = []
    let searchedCount = 0
    for (const event of this.newestFirst(position.index, (row) =>
      this.readCandidates(row, sieve),
    )) {
      if (compare(event, position) >= 0) continue
      if (event.atMs < stopBeforeMs) break
      const isOfType = types.length === 0 || types.includes(event.type)
      if (isOfType && event.atMs < untilMs && event.key.startsWith(keyPrefix)) events.push(event)
      searchedCount += 1
      if (events.length >= limit || searchedCount >= searchedMax) return { events, last: event }
    }
    return { events, last: undefined }
  }

  /**
   * Reads a row's events, unless the row cannot contain a match. Decoding is the expensive part.
   */
  private readCandidates(row: Row, { keyPrefix, types }: EventPrefilter): ShardEvent[] {
    if (types.length > 0 && types.every((type) => row.types?.has(type) === false)) return []
    const events = this.readRow(row, keyPrefix)
    if (events.length > 0) row.types ??= new Set(events.map(({ type }) => type))
    return events
  }

  private *oldestFirst(fromIndex: number): Generator<ShardEvent> {
    for (const row of this.rowsOnDisk) if (row.index >= fromIndex) yield* this.readRow(row)
    yield* this.inMemory(fromIndex)
  }

  private *newestFirst(toIndex: number, read: (row: Row) => ShardEvent[]): Generator<ShardEvent> {
    for (const { index, events } of this.flushing.concat(this.recent).toReversed()) {
      if (index > toIndex) continue
      yield* events.map((event, place) => ({ ...event, index, place })).toReversed()
    }
    const rows = this.rowsOnDisk
    // A row holds the entries after those of the row before it.
    const reached = rows.filter((_, at) => (rows[at - 1]?.index ?? -1) < toIndex)
    for (const row of reached.toReversed()) yield* read(row).toReversed()
  }

  private get rowsOnDisk(): readonly Row[] {
    return this.flushing.length > 0 ? this.rows.slice(0, -this.flushingRowCount) : this.rows
  }

  private *inMemory(fromIndex: number): Generator<ShardEvent> {
    for (const { index, events } of [...this.flushing, ...this.recent]) {
      if (index < fromIndex) continue
      for (const [place, event] of events.entries()) yield { ...event, index, place }
    }
  }

  /** Calls `wake` once, when there are more events. Returns a function that cancels the wait. */
  whenMore(wake: () => void): () => void {
    this.waiters.add(wake)
    return () => this.waiters.delete(wake)
  }

  /** Reads and decodes a row. Returns no events if the row's bytes do not contain `text`. */
  private readRow(row: Row, text = ''): ShardEvent[] {
    const bytes = this.store.get(keys.eventsKey(this.group, row))
    if (bytes === undefined) return []
    if (!Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(text)) return []
    return decodeEvents(bytes)
  }
}

function firstMatches<T>(items: Iterable<T>, limit: number, matches: (item: T) => boolean): T[] {
  const found: T[] = []
  for (const item of items) {
    if (found.length >= limit) break
    if (matches(item)) found.push(item)
  }
  return found
}

function compare(a: EventPosition, b: EventPosition): number {
  return a.index - b.index || a.place - b.place
}
