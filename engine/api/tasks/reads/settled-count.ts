// Completes a shard's count of settled dead letters. A failed child is settled if its parent's copy
// has done the same work, and the list of dead letters decides that here, in the API.

import type { RaftGroupId } from '#base/brand'
import type { ShardContext } from '#engine/api/request/context'
import { SchedulerError } from '#engine/kernel/errors'
import type { SettledReport } from '#engine/shard/stats/settled-letters'
import { RelatedTasks } from './related-tasks.ts'

interface Scope {
  readonly shard: RaftGroupId
  readonly deadlineMs: number
}

/** If the shard does not answer, its undecided dead letters stay open (PROBLEM-6). */
export async function completeSettledCount(
  context: ShardContext,
  { shard, deadlineMs }: Scope,
  report: SettledReport,
): Promise<SettledReport> {
  if (report.undecided.length === 0) return report
  try {
    const read = { tasks: report.undecided, schedules: [], stale: true }
    const found = await context.router.call(shard, 'read', read, deadlineMs)
    const dead = found.tasks.flatMap((task) => (task?.state === 'FAILED' ? [task] : []))
    const scope = { shard, deadlineMs, stale: true, unlinkedReruns: [] }
    const related = await new RelatedTasks(context, scope).load(dead)
    const settled = dead.filter((task) => related.findSuperseder(task)?.outcome === 'SUCCEEDED')
    return { ...report, count: report.count + settled.length, undecided: [] }
  } catch (error) {
    if (error instanceof SchedulerError) return report
    throw error
  }
}
