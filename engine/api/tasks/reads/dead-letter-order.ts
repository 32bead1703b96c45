// Merges the shards' dead letters (FAILED tasks) into pages, newest first.
//   DLQ-1. Pages of any size add up to the whole list, each entry once and in one order, as long
//       as no task ends or is redriven meanwhile.

import type { Violations } from '#engine/kernel/violations'
import type { DeadCursor } from '#engine/shard/query/dead-letters'
import { countThatFits, recordBytes } from '#engine/shard/query/record-bytes'
import type { TaskRecord } from '#machine'
import { checkTokenShards, decodeToken, encodeToken } from '#engine/api/request/paging'

/**
 * A position in the merged list, which is sorted by end time (latest first), then by shard, then by
 * the task's sequence number in its shard.
 */
export interface Position extends DeadCursor {
  readonly shard: number
}

export interface Found {
  readonly position: Position
  readonly task: TaskRecord
  readonly clockMs: number
}

/** One shard's entries in order, and the first position that it has not scanned. */
export interface ShardPart {
  readonly tasks: readonly TaskRecord[]
  readonly next: DeadCursor | undefined
  readonly clockMs: number
}

export function isBefore(a: Position, b: Position): boolean {
  if (a.endedMs !== b.endedMs) return a.endedMs > b.endedMs
  return a.shard !== b.shard ? a.shard < b.shard : a.number < b.number
}

/**
 * Converts a position in the merged list to a cursor for one shard. Among tasks with the same end
 * time as `from`, those of lower shards have already been returned.
 */
export function toShardCursor(shard: number, from: Position | undefined): DeadCursor | undefined {
  if (from === undefined) return undefined
  const { endedMs, number } = from
  if (shard === from.shard) return { endedMs, number }
  return { endedMs: shard > from.shard ? endedMs : Math.max(0, endedMs - 1), number: 0 }
}

/**
 * Merges the shards' results into a page. The page ends at the first position that some shard has
 * not scanned, since that shard may have a task there.
 */
export function merge(
  parts: readonly ShardPart[],
  limit: number,
): { readonly page: readonly Found[]; readonly next: Position | undefined } {
  const all: Found[] = []
  let frontier: Position | undefined
  for (const [i, { tasks, next, clockMs }] of parts.entries()) {
    const shard = i + 1
    for (const task of tasks) {
      all.push({ position: { shard, endedMs: task.endedAtMs, number: task.number }, task, clockMs })
    }
    if (next === undefined || next === null) continue
    const position = { ...next, shard }
    if (frontier === undefined || isBefore(position, frontier)) frontier = position
  }
  all.sort((a, b) => (isBefore(a.position, b.position) ? -1 : 1))
  const known = all.filter(({ position }) => frontier === undefined || isBefore(position, frontier))
  const count = countThatFits(known, limit, ({ task }) => recordBytes(task))
  return { page: known.slice(0, count), next: known[count]?.position ?? frontier }
}

export function writeToken(
  { endedMs, shard, number }: Position,
  name: string,
  shardCount: number,
): string {
  return encodeToken([endedMs, shard, number, name, shardCount])
}

export function readToken(
  v: Violations,
  text: string,
  name: string,
  shardCount: number,
): Position | undefined {
  const fields = decodeToken<[number, number, number, string, number?]>(
    v,
    text,
    ([endedMs, shard, number]) =>
      [endedMs, shard, number].every((part) => Number.isSafeInteger(part) && part >= 0),
  )
  if (fields === undefined) return undefined
  const [endedMs, shard, number, query] = fields
  checkTokenShards(v, fields[4], shardCount)
  if (query !== name) v.add('page_token', 'belongs to another queue or filter; start again')
  return { endedMs, shard, number }
}
