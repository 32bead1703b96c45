// Merges the shards' waiting tasks into pages for ListTasks, soonest due time first.
//   TASKLIST-1. Pages of any size add up to the whole list, each task once and in one order, as
//       long as no task changes meanwhile.

import type { Violations } from '#engine/kernel/violations'
import { countThatFits, recordBytes } from '#engine/shard/query/record-bytes'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { planTaskQuery } from '#engine/shard/query/task-plan'
import type { TaskRecord } from '#machine'
import type { FoundTask } from '../calls/task-calls.ts'

export const nextFirst = 'next_attempt_time'

/** An upper bound on the sequence number that a task has within its shard. */
const lastNumber = 2 ** 52

/** A position in the merged list, which is sorted by due time, shard and sequence number. */
export interface Position {
  readonly dueMs: number
  readonly shard: number
  readonly number: number
}

interface WaitingPage {
  readonly tasks: readonly FoundTask[]
  /** The position after which the next page starts, or undefined if this is the last page. */
  readonly next: Position | undefined
}

/** Restricts a filter to waiting tasks, which are the only tasks with a next attempt time. */
export function waitingOnly(filter: TaskFilter): TaskFilter {
  return { ...filter, nextAttemptTime: { fromMs: 1, ...filter.nextAttemptTime } }
}

/**
 * Rejects this order unless the query would use the due-time index. Other filters use more
 * selective indexes, which are sorted differently.
 */
export function checkNextFirst(v: Violations, namespace: string, filter: TaskFilter): void {
  const [position, ...others] = planTaskQuery(namespace, waitingOnly(filter), 0)
  if (namespace !== '-' && position?.type === 'due' && others.length === 0) return
  v.add(
    'order_by',
    `"${nextFirst}" is for one namespace, and for a filter that has only times and states ` +
      '(which must include PENDING or READY); leave it out for other filters',
  )
}

/** One shard's tasks in order, and how far it has scanned, unless it reached the end. */
export interface ShardPart {
  readonly shard: number
  readonly tasks: readonly TaskRecord[]
  readonly clockMs: number
  readonly nextAfterId: string | undefined
}

/**
 * Merges the shards' results into a page. The page ends at the earliest position at which a shard
 * stopped scanning, since that shard may have more tasks right after it.
 */
export function merge(parts: readonly ShardPart[], size: number): WaitingPage {
  const ends = parts.flatMap(({ shard, nextAfterId }) =>
    nextAfterId === undefined || nextAfterId === null ? [] : [parseShardCursor(shard, nextAfterId)],
  )
  const [end] = ends.sort(compare)
  const known = parts
    .flatMap(({ shard, clockMs, tasks }) => tasks.map((task) => ({ task, shard, clockMs })))
    .filter((one) => end === undefined || compare(positionOfTask(one), end) <= 0)
    .sort((a, b) => compare(positionOfTask(a), positionOfTask(b)))
  const count = countThatFits(known, size, ({ task }) => recordBytes(task))
  const tasks = known.slice(0, count)
  const last = tasks.at(-1)
  return { tasks, next: count < known.length && last !== undefined ? positionOfTask(last) : end }
}

function compare(a: Position, b: Position): number {
  return a.dueMs - b.dueMs || a.shard - b.shard || a.number - b.number
}

function positionOfTask({ task, shard }: FoundTask): Position {
  return { dueMs: task.nextAttemptAtMs, shard, number: task.number }
}

/** Parses a shard's cursor, as shard/query/task-search.ts writes it for a single index range. */
function parseShardCursor(shard: number, cursor: string): Position {
  const [dueMs = 0, number = 0] = cursor
    .slice(cursor.indexOf('~') + 1)
    .split('.')
    .map(Number)
  return { dueMs, shard, number }
}

/**
 * Converts a position in the merged list to a cursor for one shard. Lower shards have already
 * returned their tasks that are due at exactly `dueMs`, and higher shards have not.
 */
export function toShardCursor(shard: number, { dueMs, shard: of, number }: Position): string {
  if (shard === of) return `0~${dueMs}.${number}`
  return `0~${shard < of ? dueMs : Math.max(0, dueMs - 1)}.${lastNumber}`
}

/** Formats a position for the `after` field of a ListTasks page token. */
export function formatPosition({ dueMs, number }: Position): string {
  return `${nextFirst} ${dueMs}.${number}`
}

/** Parses the output of `formatPosition`. Returns undefined if the text is empty or malformed. */
export function readPosition(shard: number, text: string): Position | undefined {
  const [name, cursor = ''] = text.split(' ')
  const position = parseShardCursor(shard, cursor)
  const isValid = Number.isSafeInteger(position.dueMs) && Number.isSafeInteger(position.number)
  return name === nextFirst && isValid ? position : undefined
}
