// Keeps jobs with stored steps away from the workers that would run them from the top, such as
// those of an older release after a rollback.
//   STEP-6. A task with stored steps is assigned only to a worker that replays them. It waits for
//       such a worker for any length of time, and uses up no attempt.

import { applicationLabel } from '#engine/catalog/job-record'
import { unreadableLimits } from '#engine/dispatch/workers/unreadable-tasks'
import type { TaskRecord } from '#machine'
import { findNeededClient, readStepLevel } from '#engine/api/request/step-clients'
import type { ShardLink } from './shard-link.ts'
import { buildNotStartedReport } from './worker-reports.ts'
import { formatVersion, type WorkerIdentity } from '#engine/api/workers/worker-versions'

/**
 * Gives a leased task back on behalf of a worker that must not get it, and returns whether it did.
 * The leader treats that like an input which the worker cannot read (JOB-4), so it postpones the
 * task, and then gives workers of other versions a head start.
 */
export function withholdSteps(task: TaskRecord, worker: WorkerIdentity, link: ShardLink): boolean {
  const { key, lease } = task
  const needed = findNeededClient(task)
  if (needed === undefined || lease === undefined) return false
  const { stepLevel, what, release } = needed
  if (readStepLevel(worker.labels) >= stepLevel) return false
  // A plain task looks like a job, so it accepts a signal that was sent to the wrong id. No release
  // of its worker will ever replay steps, and without this exception the task would never run.
  if (task.extra?.steps === undefined && !(applicationLabel in worker.labels)) return false
  const why = `it has ${what}, which need an application with a client of ${release} or later`
  const report = {
    ...buildNotStartedReport(lease.grantedAtMs, why),
    outcome: 'SNOOZED',
    backoffMs: unreadableLimits.waitMsMax,
    agesAnew: true,
  } as const
  const unreadable = { own: formatVersion(worker.labels), others: ['any that replays steps'] }
  const result = { key, token: lease.token, report, unreadable }
  // If the shard cannot be reached, the lease ends like any other that no worker holds.
  link.touch({ type: 'result', result }).catch(() => {})
  return true
}
