// Chooses the tests that CI runs after `npm test`, within a time budget: the core tests, which
// always run, then slow tests that cover the changed files, then a seeded sample of the remaining
// slow tests, called the rotation.
//   RUNNER-4. The plan depends only on the sources, the seed and the list of changed paths.
//   RUNNER-5. However much has changed, the rotation keeps a share of the time.

import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import type { TestFile } from './catalog.ts'
import type { Durations } from './durations.ts'
import { createSeparateJobs, type TestJob } from './jobs.ts'

export interface SlowPlan {
  readonly core: readonly TestJob[]
  readonly covering: readonly TestJob[]
  readonly rotation: readonly TestJob[]
  /** The jobs that cover the change but did not fit in the budget. */
  readonly coveringLeftOut: readonly TestJob[]
}

export interface PlanInputs {
  readonly files: readonly TestFile[]
  readonly durations: Durations
  readonly seed: number
  readonly changed: readonly string[]
}

/**
 * The number of parallel jobs on two cores. Quick tests get more, because many of them wait for
 * fsyncs or timers and none is sensitive to load.
 */
export const plannedLanes = { quick: 3, slow: 2 } as const
/**
 * The wall time to plan for. The limits are 5 and 25 minutes, and the remainder is left for
 * installation and slower machines.
 */
export const budgetSeconds = { quick: 200, slow: 1_100 } as const
/** The share of the time left after the core tests that tests covering the change may use. */
const coveringShare = 2 / 3

export function planSlowTests({ files, durations, seed, changed }: PlanInputs): SlowPlan {
  const isCore = (file: TestFile): boolean =>
    file.tier === 'core' || (file.tier === 'quick' && file.takesSeed)
  const core = createSeparateJobs(files.filter(isCore), durations)
  const slowFiles = files.filter((file) => file.tier === 'slow')
  const slow = shuffleJobs(createSeparateJobs(slowFiles, durations), seed)
  const freeSeconds = budgetSeconds.slow - estimateWallSeconds(core)

  const isChanged = (job: TestJob): boolean => job.files.some(({ path }) => changed.includes(path))
  const isCovering = (job: TestJob): boolean =>
    job.files.some((file) => changed.some((path) => covers(file, path)))
  const wanted = [...new Set([...slow.filter(isChanged), ...slow.filter(isCovering)])]
  const covering = takeWithinBudget(wanted, freeSeconds * coveringShare)

  const rest = slow.filter((job) => !covering.includes(job))
  const rotation = takeWithinBudget(rest, freeSeconds - estimateWallSeconds(covering))
  const coveringLeftOut = rest.filter((job) => wanted.includes(job) && !rotation.includes(job))
  return { core, covering, rotation, coveringLeftOut }
}

export function estimateWallSeconds(
  jobs: readonly Pick<TestJob, 'seconds' | 'isAlone'>[],
  lanes: number = plannedLanes.slow,
): number {
  return jobs.reduce((sum, job) => sum + job.seconds / (job.isAlone ? 1 : lanes), 0)
}

/**
 * Whether a test covers a changed path. It covers the prefixes in its `Covers:` line, and all files
 * under its own folder that are not tests.
 */
function covers(file: TestFile, path: string): boolean {
  if (file.covers.some((prefix) => path.startsWith(prefix))) return true
  return path.startsWith(`${dirname(file.path)}/`) && !/\.(test|cluster)\.ts$/.test(path)
}

/**
 * Shuffles jobs by a hash of the seed and their name, so that adding a test file does not reorder
 * the others.
 */
function shuffleJobs(jobs: readonly TestJob[], seed: number): TestJob[] {
  const placeOf = ({ name }: TestJob): number =>
    createHash('sha256').update(`${seed} ${name}`).digest().readUIntBE(0, 6)
  return jobs
    .map((job) => ({ job, place: placeOf(job) }))
    .sort((a, b) => a.place - b.place)
    .map(({ job }) => job)
}

function takeWithinBudget(jobs: readonly TestJob[], seconds: number): TestJob[] {
  const taken: TestJob[] = []
  for (const job of jobs) if (estimateWallSeconds([...taken, job]) <= seconds) taken.push(job)
  return taken
}
