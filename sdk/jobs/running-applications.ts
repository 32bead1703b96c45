// Notices that a hot reload has started an application again while its earlier version still runs.
// Both workers then take jobs, so a developer sees old and new code in turn. The earlier worker is
// not stopped, because a program may run two versions on purpose, as a test of a deploy does.

import { getSharedValue } from '../base/class-brands.ts'

export interface RunningJobs {
  /** The application object. A reload creates a new one. */
  readonly application: object
  /** Identifies the cluster, the namespace and the application's name. */
  readonly place: string
  readonly jobs: readonly string[]
}

/** A reload may evaluate this package again too, so all copies share the list. */
const running = getSharedValue('runningApplications', () => new Set<RunningJobs>())

/** Lists the jobs as running until `stopped` is aborted, and warns if others run them already. */
export function registerRunning(
  own: RunningJobs,
  stopped: AbortSignal,
  warn: (message: string) => void,
): void {
  const shared = [...running]
    .filter(({ application, place }) => place === own.place && application !== own.application)
    .flatMap(({ jobs }) => jobs.filter((job) => own.jobs.includes(job)))
  if (shared.length > 0) {
    warn(
      `another application of this name already runs the job ${shared[0]} in this process, as ` +
        'after a hot reload, so old and new handlers take jobs in turn: stop the earlier worker ' +
        'before you start this one, or restart the process',
    )
  }
  running.add(own)
  stopped.addEventListener('abort', () => running.delete(own))
}
