// The collaborators that a worker gets from whoever runs it. An application runs one worker for each
// pool, and gives them the same ones. A worker that a user creates has its own.

import type { SchedulerError } from '../base/errors.ts'
import { logWarning } from '../base/process-log.ts'
import { IdleWatch } from './idle-watch.ts'
import type { Executor, WorkerAttempt } from './worker-attempt.ts'
import { Outage } from './worker-outage.ts'
import { Suspects } from './worker-suspects.ts'

export interface WorkerHost {
  /** The pools lose their connections together, which is one outage to the user. */
  readonly outage: Outage
  /** The pools also crash together, so a job that may be the cause is kept apart in all of them. */
  readonly suspects: Suspects
  /** The attempts that `stop` has handed back for a retry, and whose handlers are still running. */
  readonly overlapping: Set<WorkerAttempt>
  readonly warn: (message: string) => void
  /** With an id that the user chose, another process may have received this worker's leases. */
  readonly hasUniqueId: boolean
  readonly idleWatch: IdleWatch | undefined
  /** Runs the handlers in job processes. Without it, they run in this process. */
  readonly executor?: Executor | undefined
  /** Returns what keeps the host from starting the worker, which its health then reports. */
  readonly findStartFailure?: () => SchedulerError | undefined
}

export function createStandaloneHost(
  { workerId, idleTimeoutMs }: { readonly workerId?: string; readonly idleTimeoutMs?: number },
  onIdle: () => void,
): WorkerHost {
  return {
    outage: new Outage(),
    suspects: new Suspects(),
    overlapping: new Set(),
    warn: (message) => logWarning(`schedd worker: ${message}`),
    hasUniqueId: workerId === undefined,
    idleWatch:
      idleTimeoutMs === undefined
        ? undefined
        : new IdleWatch('idleTimeoutMs', idleTimeoutMs, onIdle),
  }
}
