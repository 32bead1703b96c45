// Keeps jobs with stored steps away from the workers that would run them from the top, such as
// those of an older release after a rollback.
//   STEP-6. A task with stored steps is assigned only to a worker that replays them. It waits for
//       such a worker for any length of time, and uses up no attempt.

import { unreadableLimits } from '#engine/dispatch/workers/unreadable-tasks'
import type { TaskRecord } from '#machine'
import type { ShardLink } from './shard-link.ts'
import { buildNotStartedReport } from './worker-reports.ts'
import { formatVersion, replaysSteps, type WorkerIdentity } from './worker-versions.ts'

/**
 * Gives a leased task back on behalf of a worker that must not get it, and returns whether it did.
 * The leader treats that like an input which the worker cannot read (JOB-4), so it postpones the
 * task, and then gives workers of other versions a head start.
 */
export function withholdSteps(
  { key, lease, extra }: TaskRecord,
  worker: WorkerIdentity,
  link: ShardLink,
): boolean {
  if (extra?.steps === undefined || lease === undefined || replaysSteps(worker)) return false
  const why = 'it has stored steps, which need an application with a client of 0.10.0 or later'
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
