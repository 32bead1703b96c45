// Runs test jobs in parallel, and starts them in the given order. `lanes` is the number of jobs
// that may run at once.
//   RUNNER-6. An optional job is not started if, at the pace so far, it would end after the
//       deadline. All others run, however late it is.

export interface Job {
  readonly name: string
  /** The expected duration. */
  readonly seconds: number
  readonly isAlone: boolean
  readonly isOptional: boolean
  run(): Promise<void>
}

export interface PoolOptions {
  readonly lanes: number
  /** The time, as measured by `nowMs`, by which optional jobs should have finished. */
  readonly deadlineMs: number
  readonly nowMs: () => number
}

/** Runs the jobs, and returns the optional ones that were skipped for lack of time. */
export async function runJobs(jobs: readonly Job[], options: PoolOptions): Promise<Job[]> {
  const { lanes, deadlineMs, nowMs } = options
  const running = new Set<Promise<void>>()
  const dropped: Job[] = []
  const finished = { expectedMs: 0, actualMs: 0 }
  const isTooLate = (job: Job): boolean => {
    const pace = Math.max(1, finished.actualMs / Math.max(1, finished.expectedMs))
    return job.isOptional && nowMs() + job.seconds * 1_000 * pace > deadlineMs
  }
  const timed = async (job: Job): Promise<void> => {
    const startedMs = nowMs()
    await job.run()
    finished.expectedMs += job.seconds * 1_000
    finished.actualMs += nowMs() - startedMs
  }
  for (const job of jobs) {
    while (running.size >= (job.isAlone ? 1 : lanes)) await Promise.race(running)
    if (isTooLate(job)) {
      dropped.push(job)
      continue
    }
    const ended: Promise<void> = timed(job).finally(() => running.delete(ended))
    running.add(ended)
    if (job.isAlone) await ended
  }
  await Promise.all(running)
  return dropped
}

/** Orders jobs to minimize idle lanes: first those that must run alone, then the longest. */
export function sortForPacking<T extends Pick<Job, 'seconds' | 'isAlone'>>(
  jobs: readonly T[],
): T[] {
  return jobs.toSorted((a, b) => Number(b.isAlone) - Number(a.isAlone) || b.seconds - a.seconds)
}
