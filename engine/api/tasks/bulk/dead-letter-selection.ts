// Decides which of the dead letters that match a filter a bulk redrive or a purge leaves alone,
// because of the tasks that are related to them.

import type { TaskRecord } from '#machine'
import type { BulkPage, Listed } from '#engine/api/operations/bulk-step'
import { addNote, type NoteCode } from '#engine/api/operations/operation-notes'
import type { ShardContext } from '#engine/api/request/context'
import { isFirstPass } from '../groups/family-order.ts'
import { RelatedTasks, supersededNotes } from '../reads/related-tasks.ts'
import { isCancelledFamily } from './rerun-command.ts'

/** Says what is special about a task. A task without a verdict is changed as usual. */
export type Screen = (
  task: TaskRecord,
  related: RelatedTasks,
  page: BulkPage,
) => { readonly note: NoteCode; readonly isLeftOut: boolean } | undefined

export const screenRedrive: Screen = (task, related, { onlyCounts }) => {
  const superseder = related.findSuperseder(task)
  if (superseder) return { note: supersededNotes[superseder.outcome], isLeftOut: true }
  // The real redrive lets the shard refuse such a task, and reports that as a failure.
  const isRefused = onlyCounts && isCancelledFamily(related, task)
  return isRefused ? { note: 'REFUSED', isLeftOut: true } : undefined
}

export const screenPurge: Screen = (task, related, { request }) => {
  const outcome = related.findSuperseder(task)?.outcome
  if (request.details['onlySettled'] === true) {
    return outcome === 'SUCCEEDED' ? undefined : { note: 'NOT_SETTLED', isLeftOut: true }
  }
  const isLastTry = outcome === undefined && task.extra?.lineage !== undefined
  return isLastTry ? { note: 'FAILED_COPY', isLeftOut: false } : undefined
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
    if (verdict !== undefined && isCounted) addNote(page.tally, verdict.note, task.key)
    return verdict?.isLeftOut !== true
  })
  return { ...listed, records, skipped: listed.records.length - records.length }
}
