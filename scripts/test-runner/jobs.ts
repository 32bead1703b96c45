// Groups test files into jobs, each of which runs as one process. Neighbouring unit test files
// share a process, because loading the engine and warming up the JIT for each file would take as
// long as the tests themselves.

import { isClusterTest, type TestFile } from './catalog.ts'
import type { Durations } from './durations.ts'

export interface TestJob {
  readonly name: string
  readonly files: readonly TestFile[]
  /** The part to run, such as `2/6`, if the file is split into parts. */
  readonly part: string | undefined
  readonly seconds: number
  readonly isFirst: boolean
}

/**
 * Shared jobs are kept this short so that progress is steady and parallel jobs end close together.
 * The slow tier has enough short cluster tests for that.
 */
const sharedSecondsMax = { quick: 30, slow: 120 } as const
/** A longer file gains little from sharing, and leaves a large heap behind. */
const sharingFileSecondsMax = 30
const unmeasuredSeconds = { quick: 1, other: 60 } as const

export function groupIntoJobs(files: readonly TestFile[], durations: Durations): TestJob[] {
  const jobs: TestJob[] = []
  let open: TestJob[] = []
  const close = (): void => {
    if (open.length > 0) jobs.push(merge(open))
    open = []
  }
  for (const file of files) {
    const own = createSeparateJobs([file], durations)
    if (!file.sharesProcess || sumSeconds(own) > sharingFileSecondsMax) {
      jobs.push(...own)
      continue
    }
    const isNeighbour = open.every(({ name }) => topFolderOf(name) === topFolderOf(file.path))
    if (!isNeighbour || sumSeconds([...open, ...own]) > sharedSecondsMax[file.tier]) close()
    open.push(...own)
  }
  close()
  return jobs
}

/** Creates one job for each file or part, named like its entry in durations.json. */
export function createSeparateJobs(files: readonly TestFile[], durations: Durations): TestJob[] {
  return files.flatMap((file) =>
    Array.from({ length: file.partCount }, (_, at): TestJob => {
      const part = file.partCount === 1 ? undefined : `${at + 1}/${file.partCount}`
      const name = part === undefined ? file.path : `${file.path} ${part}`
      const kind = file.tier === 'quick' && !isClusterTest(file.path) ? 'quick' : 'other'
      const seconds = durations[name] ?? unmeasuredSeconds[kind]
      return { name, files: [file], part, seconds, isFirst: file.isFirst }
    }),
  )
}

export function sumSeconds(jobs: readonly { readonly seconds: number }[]): number {
  return jobs.reduce((sum, job) => sum + job.seconds, 0)
}

const topFolderOf = (path: string): string | undefined => path.split('/')[0]

function merge(jobs: readonly TestJob[]): TestJob {
  const first = jobs[0]?.name ?? ''
  return {
    name: jobs.length === 1 ? first : `${first} and ${jobs.length - 1} more`,
    files: jobs.flatMap(({ files }) => files),
    part: undefined,
    seconds: sumSeconds(jobs),
    isFirst: false,
  }
}
