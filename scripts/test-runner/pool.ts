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

/**
 * Divides jobs among machines. Each job goes to the slice with the least work so far, longest job
 * first. The result depends only on the arguments, so every machine computes the same slices.
 */
export function divideIntoSlices(jobs: readonly Job[], count: number): Job[][] {
  const slices = Array.from({ length: count }, () => ({ seconds: 0, members: new Set<Job>() }))
  for (const job of jobs.toSorted((a, b) => b.seconds - a.seconds)) {
    const shortest = slices.reduce((a, b) => (b.seconds < a.seconds ? b : a))
    shortest.members.add(job)
    shortest.seconds += job.seconds
  }
  return slices.map(({ members }) => jobs.filter((job) => members.has(job)))
}
