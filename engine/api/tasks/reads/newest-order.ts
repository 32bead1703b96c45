// Merges the shards' tasks into pages for ListTasks, newest first. The page token has a separate
// cursor for each shard, so every task is listed exactly once even if the clocks of two leaders
// disagree (TASKLIST-1).

import { invalid, type Violations } from '#engine/kernel/violations'
import type { NewestTasks } from '#engine/shard/query/newest-tasks'
import { countThatFits, recordBytes } from '#engine/shard/query/record-bytes'
import type { FoundTask } from '../calls/task-calls.ts'

export const newestFirst = 'create_time desc'

/** The cursor of a shard that has no more tasks. The first page uses the cursor 0. */
export const exhaustedCursor = -1

/** The scan budget of one call, which the shards share. Each gets at least `scanPerShardMin`. */
const scanPerCallMax = 20_000
const scanPerShardMin = 250

export function scanLimitPerShard(shardCount: number): number {
  return Math.max(scanPerShardMin, Math.ceil(scanPerCallMax / shardCount))
}

/**
 * Returns how many tasks to request from each shard. Tasks are spread evenly, so twice a shard's
 * share is nearly always enough to fill the page.
 */
export function pageSizePerShard(pageSize: number, shardCount: number): number {
  return Math.min(pageSize, Math.ceil((2 * pageSize) / shardCount) + 10)
}

export function checkNewestFirst(v: Violations, namespace: string): void {
  if (namespace === '-') v.add('order_by', `"${newestFirst}" is for one namespace`)
}

export interface NewestPart extends NewestTasks {
  readonly clockMs: number
}

interface NewestPage {
  readonly tasks: readonly FoundTask[]
  /** The encoded cursors of the next page, or undefined if this is the last page. */
  readonly after: string | undefined
}

/**
 * Merges `parts`, which must be in shard order, into a page. The page ends early if the next newest
 * task may be one that a shard has not returned yet.
 */
export function mergeNewest(parts: readonly NewestPart[], size: number): NewestPage {
  if (parts.some((part) => part.isUnordered)) throw missingIndexError()
  const heads = parts.map((part, at) => ({ part, shard: at + 1, taken: 0 }))
  const timeOf = ({ part, taken }: (typeof heads)[number]): number =>
    (part.tasks[taken] ?? part.next)?.createdAtMs ?? -Infinity
  const merged: FoundTask[] = []
  while (merged.length < size) {
    const head = heads.reduce((a, b) => (timeOf(b) > timeOf(a) ? b : a))
    const task = head.part.tasks[head.taken]
    if (task === undefined) break
    head.taken += 1
    merged.push({ task, shard: head.shard, clockMs: head.part.clockMs })
  }
  const count = countThatFits(merged, size, ({ task }) => recordBytes(task))
  const tasks = merged.slice(0, count)
  const cursors = heads.map(({ part, shard }) => {
    const left = part.tasks[tasks.filter((found) => found.shard === shard).length]
    return left === undefined ? (part.next?.before ?? exhaustedCursor) : left.number + 1
  })
  const isLast = cursors.every((cursor) => cursor === exhaustedCursor)
  return { tasks, after: isLast ? undefined : cursors.join('.') }
}

export function readCursors(text: string, shardCount: number): number[] {
  if (text === '') return Array.from({ length: shardCount }, () => 0)
  const cursors = text.split('.').map(Number)
  const isValid = cursors.every(
    (cursor) => Number.isSafeInteger(cursor) && cursor >= exhaustedCursor,
  )
  if (isValid && cursors.length === shardCount) return cursors
  throw invalid('page_token', 'is not a token that this service gave out; start again without it')
}

function missingIndexError(): Error {
  return invalid(
    'order_by',
    `"${newestFirst}" has no index yet for tasks that have not started, and there are too many ` +
      'to sort. Nodes are building it in the background after an upgrade. Until then, ' +
      'filter by a label, a target, a named queue or states other than PENDING and READY, or ' +
      'order by "next_attempt_time"',
  )
}
