// Predicts what a shard will make of bulk commands for tasks that depend on other records, so that
// a dry run and `max_affected` count what will really happen. The real run does not rely on these
// predictions. It sends the commands, and reports the shard's refusals as failures.

import { memoized } from '#engine/kernel/caches'
import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import { ancestorsOf, findRemovalBlocker, type TaskRecord } from '#machine'
import type { BulkPage } from '#engine/api/operations/operation-page'
import { addNote } from '#engine/api/operations/operation-notes'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { ShardContext } from '#engine/api/request/context'
import { isCancellable } from './cancel-selection.ts'
import type { Screen } from './dead-letter-selection.ts'
import { RelatedTasks } from '#engine/api/tasks/reads/related-tasks'

type Tasks = readonly TaskRecord[]
type Place = Pick<BulkPage, 'shard' | 'deadlineMs'>

/** Returns those of a page's tasks that the shard would accept, and adds notes to the page. */
export type Preview = (
  context: ShardContext,
  page: BulkPage,
  tasks: Tasks,
  screen?: Screen,
) => Promise<Tasks>

/**
 * Notes the parents whose children would be cancelled too. Those children do not count towards
 * `max_affected`, which has always let a script cancel one group with a limit of 1.
 */
export const previewCancels: Preview = async (_context, { tally, request }, tasks) => {
  for (const task of tasks) {
    if (isCancellable(task, request) && task.extra?.family?.lastChild)
      addNote(tally, 'HAS_CHILDREN', task.key)
  }
  return tasks
}

/** RETRYING also selects healthy tasks, which surprises somebody who cancels failures. */
export function noteSnoozed({ tally }: BulkPage, tasks: Tasks, nowMs: number): void {
  for (const { key, state, nextAttemptAtMs, extra } of tasks) {
    const isSnoozed = state === 'RETRYING' && extra?.snoozeKind !== undefined
    if (isSnoozed && nextAttemptAtMs > nowMs) addNote(tally, 'SNOOZED', key)
  }
}

/** Leaves out the tasks that their families will still need when their turn comes (GROUP-4). */
export const previewDeletions: Preview = async (context, page, tasks, screen) => {
  const members = tasks.filter(({ extra, endedAtMs }) => extra?.family && endedAtMs > 0)
  const related = await loadWithSuccessors(context, page, members)
  const filter = page.request.details['filter'] as TaskFilter
  const matches = createTaskMatcher(filter, { readTask: (key) => related.read(key) })
  const nowMs = context.clock.wallMs()
  // Only ancestors and successors can need a task, and the operation comes to them first.
  const remaining = {
    read(key: string): TaskRecord | undefined {
      const task = related.read(key)
      if (!task?.endedAtMs || !matches(task, { state: task.state, nowMs })) return task
      return screen?.(task, related, page)?.isLeftOut || isNeeded(task) ? task : undefined
    },
  }
  const isNeeded = memoized(
    (task: TaskRecord): boolean => findRemovalBlocker(remaining, task) !== undefined,
  )
  const needed = new Set(members.filter((task) => isNeeded(task)))
  for (const { key } of needed) addNote(page.tally, 'STILL_NEEDED', key)
  return tasks.filter((task) => !needed.has(task))
}

/** Loads the tasks' relatives, and the successors that may read a result of theirs. */
async function loadWithSuccessors(
  context: ShardContext,
  page: BulkPage,
  tasks: Tasks,
): Promise<RelatedTasks> {
  const related = await RelatedTasks.forPage(context, page).load(tasks)
  const successors = tasks.flatMap(
    ({ state, extra }) => (state === 'COMPLETED' && extra?.family?.link?.followers) || [],
  )
  const missing = [...new Set(successors)].filter((key) => !related.read(key))
  while (missing.length > 0) {
    const read = await readRecords(context, page, {
      tasks: missing.splice(0, operationLimits.pageMax),
    })
    await related.load(read.tasks.filter((task) => task !== undefined))
  }
  return related
}

/**
 * Adds to `returning` those of the keys whose cancel can be undone. The others have lost their
 * schedule or a relative, or have an ancestor that stays cancelled. Parents must come first.
 */
export async function previewUncancels(
  context: ShardContext,
  place: Place,
  keys: readonly string[],
  returning: Set<string>,
): Promise<void> {
  const tasks = (await readRecords(context, place, { tasks: keys })).tasks.filter(
    (task) => task !== undefined,
  )
  const scheduleKeys = new Set(tasks.flatMap(({ origin }) => origin?.scheduleKey ?? []))
  const { schedules } = await readRecords(context, place, { schedules: [...scheduleKeys] })
  const related = await new RelatedTasks(context, {
    ...place,
    stale: false,
    unlinkedReruns: [],
  }).load(tasks)
  for (const task of tasks) {
    // A dead letter does not run when it comes back, so it needs neither schedule nor parent.
    const willRun = task.extra?.cancelMark?.failure === undefined
    const run = willRun ? task.origin?.run : undefined
    if (run && !schedules.some((schedule) => schedule?.number === run.scheduleNumber)) continue
    const ancestors = ancestorsOf(related, task)
    const isOrphan = willRun && (ancestors.at(-1) ?? task).extra?.family?.link !== undefined
    if (isOrphan || task.extra?.cancelMark?.removedCount !== 0) continue
    if (ancestors.every(({ key, state }) => state !== 'CANCELLED' || returning.has(key)))
      returning.add(task.key)
  }
}

function readRecords(
  { router }: ShardContext,
  { shard, deadlineMs }: Place,
  keys: Partial<Record<'tasks' | 'schedules', readonly string[]>>,
) {
  return router.call(shard, 'read', { tasks: [], schedules: [], stale: false, ...keys }, deadlineMs)
}
