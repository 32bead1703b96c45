// The operation that repairs a cluster whose clocks were fast. It rewinds the clocks of all shards
// at once, and then passes every task and schedule to the state machine, which corrects those that
// have wrong times (engine/machine/rewind/). Every command may be repeated, so the operation can
// be run again, also on a cluster that was never ahead.
//   REWIND-4. The tasks of an ordering key are corrected in their order, because a correction makes
//       a task due at that moment, and their order is that of their due times.

import type { RaftGroupId } from '#base/brand'
import {
  hasDoubtfulDelay,
  idOf,
  joinKey,
  keyPrefix,
  listDoubtfulSleeps,
  splitKey,
  type TaskRecord,
} from '#machine'
import { changeRecords, stepThroughShards } from '../runner/bulk-step.ts'
import type { BulkPage, OperationStep } from '#engine/api/operations/operation-page'
import { addNote } from '#engine/api/operations/operation-notes'
import type { ServiceContext } from '#engine/api/request/context'
import { buildWriteRequest } from '#engine/api/request/shard-calls'
import type { ListAnswer, ListRequest } from '#engine/leader/shard-calls'
import type { RewindDetails } from '#engine/api/operations/operation-details'

type RewindContext = Pick<ServiceContext, 'view'> & Parameters<typeof changeRecords>[0]

/** Within a shard, the cursor is a task's key, or this prefix and a schedule's key. */
const schedulesPrefix = ':'
/** A page grows by at most this many tasks to hold all of one ordering key. It must end in time. */
const keyTasksMax = 10_000

/** What a page keeps of a task. Thousands of whole records could fill the memory. */
interface ListedTask {
  readonly key: string
  readonly number: number
  readonly fireAtMs: number
  readonly isInDoubt: boolean
}

export function rewindStep(context: RewindContext): OperationStep {
  return stepThroughShards(context, async (page) => {
    const { shard, afterId } = page
    if (shard === 1 && afterId === '') await rewindClocks(context, page)
    // Schedules come last, so that they find no records in the way of their next runs.
    if (afterId.startsWith(schedulesPrefix)) return await correctSchedules(context, page)
    return await correctTasks(context, page)
  })
}

async function rewindClocks(context: RewindContext, { deadlineMs }: BulkPage): Promise<void> {
  const write = buildWriteRequest([{ type: 'RewindClock' }])
  const shards = Array.from({ length: context.shardCount() }, (_, at) => (at + 1) as RaftGroupId)
  await Promise.all(shards.map((shard) => context.router.call(shard, 'write', write, deadlineMs)))
}

async function correctTasks(context: RewindContext, page: BulkPage): Promise<string> {
  const { clocks, movesDelays } = page.request.details as unknown as RewindDetails
  const rewoundFromMs = clocks.find(([shard]) => shard === page.shard)?.[1] ?? 0
  const namespaces = context.view
    .namespaces()
    .map(({ message }) => message.namespace)
    .sort()
  const { namespace, id: afterId } = splitKey(page.afterId || keyPrefix(namespaces[0] ?? ''))
  const { tasks, nextAfterId } = await listWholeKeys(context, page, { namespace, afterId })
  tasks.sort((a, b) => a.fireAtMs - b.fireAtMs || a.number - b.number)
  for (let from = 0; from < tasks.length; from += page.limit) {
    await changeRecords(context, page, tasks.slice(from, from + page.limit), ({ key }) => {
      return { type: 'CorrectTaskTimes', key, rewoundFromMs, movesDelays }
    })
  }
  for (const { key, isInDoubt } of movesDelays ? [] : tasks) {
    if (isInDoubt) addNote(page.tally, 'DELAY_KEPT', key)
  }
  if (nextAfterId !== undefined) return joinKey(namespace, nextAfterId)
  const next = namespaces.find((name) => name > namespace)
  return next === undefined ? schedulesPrefix : keyPrefix(next)
}

/** Lists a page of tasks, and extends it to the end of its last ordering key (REWIND-4). */
async function listWholeKeys(
  context: RewindContext,
  page: BulkPage,
  { namespace, afterId }: Pick<ListRequest, 'namespace' | 'afterId'>,
): Promise<{ tasks: ListedTask[]; nextAfterId: string | undefined }> {
  const nowMs = context.clock.wallMs()
  const first = await list(context, page, { kind: 'task', namespace, afterId })
  const tasks = first.tasks.map((task) => toListedTask(task, nowMs))
  let { nextAfterId } = first
  const last = first.tasks.at(-1)
  if (last?.definition.extra?.orderingKey === undefined) return { tasks, nextAfterId }
  // The ids of an ordering key's tasks are the same up to their `@`.
  const prefix = last.key.slice(0, last.key.indexOf('@') + 1)
  while (nextAfterId !== undefined && tasks.length < keyTasksMax) {
    const more = await list(context, page, { kind: 'task', namespace, afterId: nextAfterId })
    const ofKey = more.tasks.filter(({ key }) => key.startsWith(prefix))
    tasks.push(...ofKey.map((task) => toListedTask(task, nowMs)))
    const isWhole = ofKey.length < more.tasks.length
    if (isWhole) return { tasks, nextAfterId: idOf((tasks.at(-1) ?? last).key) }
    nextAfterId = more.nextAfterId
  }
  return { tasks, nextAfterId }
}

function toListedTask(task: TaskRecord, nowMs: number): ListedTask {
  const { key, number, definition } = task
  const isInDoubt = hasDoubtfulDelay(task, nowMs) || listDoubtfulSleeps(task, nowMs).length > 0
  return { key, number, fireAtMs: definition.fireAtMs, isInDoubt }
}

async function correctSchedules(context: RewindContext, page: BulkPage): Promise<string | null> {
  const afterId = page.afterId.slice(schedulesPrefix.length)
  const found = await list(context, page, { kind: 'schedule', namespace: '', afterId })
  await changeRecords(context, page, found.schedules, ({ key }) => {
    return { type: 'CorrectScheduleTimes', key }
  })
  return found.nextAfterId === undefined ? null : schedulesPrefix + found.nextAfterId
}

function list(
  { router }: RewindContext,
  { shard, limit, deadlineMs }: BulkPage,
  what: Pick<ListRequest, 'kind' | 'namespace' | 'afterId'>,
): Promise<ListAnswer> {
  const request = { ...what, filter: {}, limit, scanMax: limit, stale: false }
  return router.call(shard, 'list', request, deadlineMs)
}
