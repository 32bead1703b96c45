// The order in which bulk calls visit the members of families.
//   GROUP-10. A cancel reaches a task before those that it waits for, or their end would start or
//       fail it. A redrive reaches it after them, or it would run without them.
// No index has that order, so an operation scans a shard in several passes, one for each rank that
// has work. Tasks outside of families belong to the first pass, and cause no other.

import { idOf, limits, stageOf, type TaskRecord } from '#machine'
import type { Listed } from '../operations/bulk-step.ts'

/** Returns the pass in which a task is changed. Passes ascend from 0, and may have gaps. */
export type FamilyOrder = (task: TaskRecord) => number

export const waitersFirst: FamilyOrder = ({ extra }) => extra?.family?.link?.rank ?? 0

const rankMax = limits.familyDepthMax * (limits.edgesPerParentMax + 1)

export const waitersLast: FamilyOrder = (task) => {
  const mayWait = task.extra?.family?.before !== undefined || stageOf(task) !== undefined
  return mayWait ? rankMax + 1 - waitersFirst(task) : 0
}

interface Pass {
  readonly number: number
  /** If all that is left is in one family, its ids begin with this, which shortens the scan. */
  readonly idPrefix: string
}

/** Where an operation is within a shard. It is stored as JSON, so the names are fixed. */
interface Position {
  readonly pass: Pass
  /** The shard's own cursor within the pass. */
  readonly afterId: string
  /** The pass that follows, judging by the tasks that this one has put off so far. */
  readonly next?: Pass | undefined
  /** How many tasks the first pass has put off, less those that later passes have taken. */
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
  const { records: listed, nextAfterId: afterId } = await scan.list(position.afterId, pass.idPrefix)
  const open = listed.filter((task) => order(task) >= pass.number && needsChange(task))
  // If nothing was put off before the last page, that page has all that is left. Sorting will do.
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
  const page = { records, skipped: pass.number === 0 ? listed.length - open.length : 0 }
  if (afterId !== undefined) {
    return { ...page, nextAfterId: formatCursor({ pass, afterId, next, owed }) }
  }
  if (next !== undefined) {
    return { ...page, nextAfterId: formatCursor({ pass: next, afterId: '', owed }) }
  }
  // Those still owed needed no change in the end, such as the children of a cancelled parent.
  return { records, skipped: page.skipped + Math.max(0, owed), nextAfterId: undefined }
}

/** Until a task is put off, the cursor is the shard's own, which never begins with a brace. */
export function hasPutOff(cursor: string): boolean {
  return cursor.startsWith('{')
}

function parseCursor(cursor: string): Position {
  if (hasPutOff(cursor)) return JSON.parse(cursor) as Position
  return { pass: { number: 0, idPrefix: '' }, afterId: cursor, owed: 0 }
}

function formatCursor(position: Position): string {
  const { pass, next, afterId } = position
  return pass.number === 0 && next === undefined ? afterId : JSON.stringify(position)
}
