// Runs test jobs in parallel, and starts them in the given order. `lanes` is the number of jobs
// that may run at once.

export interface Job {
  readonly name: string
  /** The expected duration. */
  readonly seconds: number
  readonly isAlone: boolean
  run(): Promise<void>
}

export async function runJobs(jobs: readonly Job[], lanes: number): Promise<void> {
  const running = new Set<Promise<void>>()
  for (const job of jobs) {
    while (running.size >= (job.isAlone ? 1 : lanes)) await Promise.race(running)
    const ended: Promise<void> = job.run().finally(() => running.delete(ended))
    running.add(ended)
    if (job.isAlone) await ended
  }
  await Promise.all(running)
}

/** Orders jobs to minimize idle lanes: first those that must run alone, then the longest. */
export function sortForPacking<T extends Pick<Job, 'seconds' | 'isAlone'>>(
  jobs: readonly T[],
): T[] {
  return jobs.toSorted((a, b) => Number(b.isAlone) - Number(a.isAlone) || b.seconds - a.seconds)
}
