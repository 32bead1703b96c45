// Reads the tasks that a task in a group waits for. These are either its predecessors (siblings
// that must finish first), which are read by key, or its children, which are found by an index. The
// stage 'before' selects the tasks that it awaits before it runs, and 'started' selects the
// children that its own attempt has created.

import type { RaftGroupId } from '#base/brand'
import { countThatFits, recordBytes } from '#engine/shard/query/record-bytes'
import {
  type Link,
  splitKey,
  type Stage,
  stageOf,
  stateAt,
  type TaskRecord,
  type VisibleTaskState,
} from '#machine'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import { deadlineOf, readShard } from '#engine/api/request/shard-calls'
import { keyOfChild } from './child-id.ts'

/** The maximum number of records to scan for one page. */
const scanMax = 5_000

export interface AwaitedQuery {
  readonly task: TaskRecord
  readonly shard: RaftGroupId
  readonly stage: Stage
  /** The states to include. An empty list includes all states. */
  readonly states: readonly VisibleTaskState[]
  readonly limit: number
  /** The `next` cursor of the previous page, or '' for the first page. */
  readonly after: string
}

export interface AwaitedPage {
  readonly tasks: readonly TaskRecord[]
  readonly clockMs: number
  readonly next: string | undefined
}

/**
 * Returns the task that a callback reports on, and the wait that a failure handler wants to know
 * about: the one that has failed, or else the one before the task ran. A callback that may not see
 * the task's payload may not see those of its members either.
 */
export function findReportedWait({
  extra,
}: TaskRecord): Pick<AwaitedQuery, 'task' | 'stage'> | undefined {
  const cause = extra?.cause
  if (cause?.includesPayload !== true) return undefined
  return { task: cause.task, stage: stageOf(cause.task) ?? 'before' }
}

export async function readAwaited(
  context: ShardContext,
  query: AwaitedQuery,
  call: CallContext,
): Promise<AwaitedPage> {
  const { task, shard, stage, states, limit, after: afterId } = query
  const link = task.extra?.family?.link
  if (task.extra?.family?.[stage] === undefined) return { tasks: [], clockMs: 0, next: undefined }
  if (stage === 'before' && link?.after.length)
    return await readPredecessors(context, link, query, call)
  const { namespace, id: parentId } = splitKey(task.key)
  const filter = {
    parentId,
    parentNumber: task.number,
    stage,
    ...(states.length > 0 && { states }),
  }
  const list = { kind: 'task', namespace, filter, afterId, limit, scanMax, stale: false } as const
  const page = await context.router.call(shard, 'list', list, deadlineOf(context, call))
  return { tasks: page.tasks, clockMs: page.clockMs, next: page.nextAfterId }
}

async function readPredecessors(
  context: ShardContext,
  link: Link,
  { shard, states, limit, after }: AwaitedQuery,
  call: CallContext,
): Promise<AwaitedPage> {
  const keys = link.after.map((name) => keyOfChild(link.parentKey, link.stage, name))
  const left = keys.slice(keys.indexOf(after) + 1)
  const { tasks: found, clockMs } = await readShard(context, shard, { tasks: left }, call)
  const wanted = found
    .filter(
      (one): one is TaskRecord => one?.extra?.family?.link?.parentNumber === link.parentNumber,
    )
    .filter((one) => states.length === 0 || states.includes(stateAt(one, clockMs)))
  const tasks = wanted.slice(0, countThatFits(wanted, limit, recordBytes))
  return { tasks, clockMs, next: tasks.length < wanted.length ? tasks.at(-1)?.key : undefined }
}
