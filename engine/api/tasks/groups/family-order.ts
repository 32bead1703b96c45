// Defines the order in which bulk operations change the tasks of a family, which is a root task and
// all its descendants.
//   GROUP-10. A task is cancelled before the tasks that it waits for, or their end would start or
//       fail it. It is redriven after them, or it would run without them. It is deleted before
//       them, because a dead letter holds their records.
//
// A task's rank is its position in that dependency order. No index is sorted by rank, so an
// operation scans a shard in several passes, one for each rank that has work. Tasks outside of
// families are handled in the first pass, and never cause another.

import { idOf, stageOf, type TaskRecord } from '#machine'
import type { Listed } from '#engine/api/operations/operation-page'

/** Returns the pass in which a task is changed. Passes ascend from 0, and may have gaps. */
export type FamilyOrder = (task: TaskRecord) => number

export const waitersFirst: FamilyOrder = ({ extra }) => extra?.family?.link?.rank ?? 0

/**
 * No rank reaches this number. The limit on a family's depth gives no smaller bound, because it
 * counts only the ancestors that still exist.
 */
const rankBound = Number.MAX_SAFE_INTEGER

export const waitersLast: FamilyOrder = (task) => {
  const { before, called } = task.extra?.family ?? {}
  const mayWait = (before ?? called) !== undefined || stageOf(task) !== undefined
  return mayWait ? rankBound - waitersFirst(task) : 0
}

interface Pass {
  readonly number: number
  /** The id prefix of the remaining tasks if they are all in one family. It shortens the scan. */
  readonly idPrefix: string
}

/** An operation's position within a shard. It is stored as JSON, so do not rename its fields. */
interface Position {
  readonly pass: Pass
  /** The shard's own cursor within the pass. */
  readonly afterId: string
  /** The next pass, as determined by the tasks that this pass has deferred so far. */
  readonly next?: Pass | undefined
  /** The number of tasks that the first pass deferred and no later pass has handled yet. */
  readonly owed: number
}

export interface OrderedScan {
  readonly order: FamilyOrder
  readonly needsChange: (task: TaskRecord) => boolean
  /** Lists one page of the selected tasks. It may leave out those whose ids lack the prefix. */
  readonly list: (afterId: string, idPrefix: string) => Promise<Listed<TaskRecord>>
}

/** Lists the next page to change. `cursor` is '', or the `nextAfterId` of the page before. */
export async function listInOrder(scan: OrderedScan, cursor: string): Promise<Listed<TaskRecord>> {
  const { order, needsChange } = scan
  const position = parseCursor(cursor)
  const { pass } = position
  const found = await scan.list(position.afterId, pass.idPrefix)
  const { records: listed, skipped = 0, nextAfterId: afterId } = found
  const open = listed.filter((task) => order(task) >= pass.number && needsChange(task))
  // If this is the last page and nothing was deferred before it, it holds all remaining tasks.
  // Sorting them is then enough, and no further pass is needed.
  const takesAll = afterId === undefined && position.next === undefined
  const isTaken = (task: TaskRecord): boolean => takesAll || order(task) === pass.number
  const records = open.filter(isTaken).sort((a, b) => order(a) - order(b))
  const putOff = open.filter((task) => !isTaken(task))
  let { next } = position
  for (const task of putOff) {
    const [rootId = ''] = idOf(task.key).split('@')
    const idPrefix = next === undefined || next.idPrefix === rootId ? rootId : ''
    next = { number: Math.min(order(task), next?.number ?? Infinity), idPrefix }
  }
  const owed = position.owed + (pass.number === 0 ? putOff.length : -records.length)
  const page = { records, skipped: pass.number === 0 ? skipped + listed.length - open.length : 0 }
  if (afterId !== undefined) {
    return { ...page, nextAfterId: formatCursor({ pass, afterId, next, owed }) }
  }
  if (next !== undefined) {
    return { ...page, nextAfterId: formatCursor({ pass: next, afterId: '', owed }) }
  }
  // Deferred tasks that no pass handled turned out to need no change, such as the children of a
  // cancelled parent. Count them as skipped.
  return { records, skipped: page.skipped + Math.max(0, owed), nextAfterId: undefined }
}

/**
 * Returns whether the operation has deferred a task, in which case its cursor is JSON. Until then
 * it uses the shard's own cursor, which never starts with a brace.
 */
function hasDeferredTasks(cursor: string): boolean {
  return cursor.startsWith('{')
}

export function isFirstPass(cursor: string): boolean {
  return parseCursor(cursor).pass.number === 0
}

function parseCursor(cursor: string): Position {
  if (hasDeferredTasks(cursor)) return JSON.parse(cursor) as Position
  return { pass: { number: 0, idPrefix: '' }, afterId: cursor, owed: 0 }
}

function formatCursor(position: Position): string {
  const { pass, next, afterId } = position
  return pass.number === 0 && next === undefined ? afterId : JSON.stringify(position)
}
