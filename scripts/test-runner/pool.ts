// Runs test jobs in parallel, and starts them in the given order. `lanes` is the number of jobs
// that may run at once.

export interface Job {
  readonly name: string
  /** The expected duration. */
  readonly seconds: number
  readonly isFirst: boolean
  run(): Promise<void>
}

export async function runJobs(jobs: readonly Job[], lanes: number): Promise<void> {
  const running = new Set<Promise<void>>()
  for (const job of jobs) {
    while (running.size >= lanes) await Promise.race(running)
    const ended: Promise<void> = job.run().finally(() => running.delete(ended))
    running.add(ended)
  }
  await Promise.all(running)
}

/** Orders jobs to minimize idle lanes: those marked as first, and then the longest. */
export function sortForPacking<T extends Pick<Job, 'seconds' | 'isFirst'>>(
  jobs: readonly T[],
): T[] {
  return jobs.toSorted((a, b) => Number(b.isFirst) - Number(a.isFirst) || b.seconds - a.seconds)
}
