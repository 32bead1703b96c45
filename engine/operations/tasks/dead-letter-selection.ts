// Decides which of the dead letters that match a filter a bulk redrive or a purge leaves alone,
// because of the tasks that are related to them.

import type { Clock } from '#base/clock'
import { memoized } from '#engine/kernel/caches'
import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import { hasReceivedSignals, isKnownDone, type TaskRecord } from '#machine'
import type { BulkPage, Listed } from '#engine/api/operations/operation-page'
import { addNote, type NoteCode } from '#engine/api/operations/operation-notes'
import type { ShardContext } from '#engine/api/request/context'
import { isFirstPass } from '#engine/api/tasks/groups/family-order'
import { RelatedTasks, supersededNotes } from '#engine/api/tasks/reads/related-tasks'
import { findStepReasonToSkip, listRedriveNotes } from '#engine/api/tasks/reads/step-repairs'
import { readStoredOverrides } from '#engine/api/tasks/input/task-overrides'
import { differsFromCompared } from './redrive-differences.ts'
import { isCancelledFamily } from './rerun-command.ts'

/** Says what is special about a task. A task without a verdict is changed as usual. */
export type Screen = (
  task: TaskRecord,
  related: RelatedTasks,
  page: BulkPage,
) => { readonly notes: readonly NoteCode[]; readonly isLeftOut: boolean } | undefined

export function createRedriveScreen(clock: Clock): Screen {
  // Every task of a page needs the same decoded request.
  const repairOf = memoized((page: BulkPage) => describeRedrive(page, clock.wallMs()))
  return (task, related, page) => {
    const superseder = related.findSuperseder(task)
    if (superseder) return { notes: [supersededNotes[superseder.outcome]], isLeftOut: true }
    if (isKnownDone(task)) return { notes: ['SUCCEEDED_LATE'], isLeftOut: true }
    const repair = {
      ...repairOf(page),
      matches: (one: TaskRecord) => matchesFilter(related, page, one),
    }
    const reason = findStepReasonToSkip(related, task, repair)
    if (reason !== undefined) return { notes: [reason], isLeftOut: true }
    if (differsFromCompared(task, repair)) return { notes: ['DIFFERS'], isLeftOut: true }
    // The real redrive lets the shard refuse such a task, and reports that as a failure.
    const isRefused = page.onlyCounts && isCancelledFamily(related, task)
    if (isRefused) return { notes: ['REFUSED'], isLeftOut: true }
    if (!repair.renewsKeys) return { notes: listRedriveNotes(related, task), isLeftOut: false }
    return hasReceivedSignals(task) ? { notes: ['SIGNALS_DROPPED'], isLeftOut: false } : undefined
  }
}

function describeRedrive({ request }: BulkPage, nowMs: number) {
  const overrides = readStoredOverrides(request)
  const renewsKeys = overrides?.newIdempotencyKey === true
  return { request, nowMs, overrides, renewsKeys, hasOverrides: overrides !== undefined }
}

function matchesFilter(related: RelatedTasks, { request }: BulkPage, task: TaskRecord): boolean {
  const filter = request.details['filter'] as TaskFilter
  const matches = createTaskMatcher(filter, { readTask: (key) => related.read(key) })
  // Only failed tasks are matched, for which the present time makes no difference.
  return matches(task, { state: task.state, nowMs: task.endedAtMs })
}

export const screenPurge: Screen = (task, related, { request }) => {
  const outcome = related.findSuperseder(task)?.outcome
  if (request.details['onlySettled'] === true) {
    return outcome === 'SUCCEEDED' ? undefined : { notes: ['NOT_SETTLED'], isLeftOut: true }
  }
  const isLastTry = outcome === undefined && task.extra?.lineage !== undefined
  return isLastTry ? { notes: ['FAILED_COPY'], isLeftOut: false } : undefined
}

export async function applyScreen(
  context: ShardContext,
  page: BulkPage,
  listed: Listed<TaskRecord>,
  screen: Screen,
): Promise<Listed<TaskRecord>> {
  const related = await RelatedTasks.forPage(context, page).load(listed.records)
  const isCounted = isFirstPass(page.afterId)
  const records = listed.records.filter((task) => {
    const verdict = screen(task, related, page)
    if (isCounted) for (const note of verdict?.notes ?? []) addNote(page.tally, note, task.key)
    return verdict?.isLeftOut !== true
  })
  return { ...listed, records, skipped: listed.records.length - records.length }
}
