// `npm test` and `npm run test:slow`: chooses checks and tests, and runs them
// on all cores. docs/internals/testing.md explains the tiers and the options.

import { availableParallelism, totalmem } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { quickChecks, slowChecks } from '../static-checks.ts'
import { root } from '../steps.ts'
import { findTestFiles, selectMatchingFiles, type Tier } from './catalog.ts'
import { readDurations, recordDurations } from './durations.ts'
import { groupIntoJobs, createSeparateJobs } from './jobs.ts'
import { divideIntoSlices, type Job, sortForPacking } from './pool.ts'
import { bundleProgram } from './program-bundle.ts'
import { formatSummary } from './summary.ts'
import { count, stopTestsOnSignal } from './test-process.ts'
import { TestRun } from './test-run.ts'

/**
 * The memory to allow for each parallel job (lane). A slow job may run five nodes and a browser.
 */
const bytesPerLane = { quick: 2 ** 30, slow: 2 ** 31 } as const
/** These variables affect test results, so the command for reproducing a failure includes them. */
const replayedVariables = ['SCHEDD_SERVERS', 'SEED', 'SEEDS']

const { values: options, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: {
    slow: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
    name: { type: 'string' },
    jobs: { type: 'string' },
    slice: { type: 'string', default: '1/1' },
    plan: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
  },
})

const files = findTestFiles(root)
const durations = readDurations()
const requiresTools = process.env['SCHEDD_SERVERS'] === 'required'
const isChosen = patterns.length > 0 || options.name !== undefined
const isQuick = !isChosen && !options.slow && !options.all
const tiers: readonly Tier[] = options.all ? ['quick', 'slow'] : options.slow ? ['slow'] : ['quick']
const run = new TestRun({
  env: readReplayedVariables(),
  mayFetch: requiresTools || !isQuick,
  requiresTools,
  namePattern: options.name,
  isVerbose: options.verbose,
  print: console.log,
})

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  const jobs = selectSlice(isChosen ? listChosenJobs() : tiers.flatMap(listJobsOfTier))
  if (options.plan) {
    for (const job of jobs) console.log(`${job.seconds.toFixed(0).padStart(5)} s  ${job.name}`)
    return true
  }
  stopTestsOnSignal()
  // The type checker, the linter and many servers are written in Go. This trades memory for CPU.
  if (!isQuick) process.env['GOGC'] ??= '300'
  process.env['SCHEDD_TEST_BUNDLE'] ??= await bundleProgram()
  // The folder is created only if a test with real nodes fails.
  const runName = new Date().toISOString().replaceAll(':', '-')
  process.env['SCHEDD_TEST_LOGS'] ??= join(root, '.schedd', 'test-logs', runName)
  const lanes = chooseLaneCount()
  console.log(`${jobs.length} jobs, ${lanes} at a time`)
  await run.runAll(jobs, lanes)
  if (options.record) {
    const known = [...quickChecks(), ...slowChecks(), ...createSeparateJobs(files, durations)].map(
      ({ name }) => name,
    )
    recordDurations(run.measured, known)
  }
  console.log(formatSummary(run, performance.now()).join('\n'))
  if (isQuick) console.log('These were the quick tests. "npm run test:slow" runs all others.')
  return run.failures.length === 0 && run.results.some(({ facts }) => count(facts, 'pass') > 0)
}

function listJobsOfTier(tier: Tier): Job[] {
  const steps = tier === 'quick' ? quickChecks() : slowChecks()
  const checks = steps.map((step) => run.checkJob(step, durations[step.name] ?? 1))
  const ofTier = files.filter((file) => file.tier === tier)
  const tests = groupIntoJobs(ofTier, durations).map((job) => run.testJob(job))
  return sortForPacking([...checks, ...tests])
}

function listChosenJobs(): Job[] {
  const ofTiers = files.filter((file) => tiers.includes(file.tier))
  const chosen =
    patterns.length === 0 ? ofTiers : selectMatchingFiles(options.slow ? ofTiers : files, patterns)
  const unmatched = patterns.find((pattern) => selectMatchingFiles(files, [pattern]).length === 0)
  if (unmatched !== undefined) refuse(`no test file's path contains or matches "${unmatched}"`)
  // With --name, each file gets its own process. In a shared process a file is a suite named after
  // its path, and a pattern that matched the path would run all its tests.
  const jobs = (options.name === undefined ? groupIntoJobs : createSeparateJobs)(chosen, durations)
  const { PART: part } = process.env
  const wanted = jobs.filter((job) => part === undefined || (job.part ?? part) === part)
  return sortForPacking(wanted).map((job) => run.testJob(job))
}

function selectSlice(jobs: readonly Job[]): Job[] {
  const [, number = 0, total = 1] = /^(\d+)\/([1-9]\d?)$/.exec(options.slice)?.map(Number) ?? []
  return (
    divideIntoSlices(jobs, total)[number - 1] ??
    refuse(`--slice must name one of up to 99 slices, such as 2/4, not "${options.slice}"`)
  )
}

function chooseLaneCount(): number {
  if (options.jobs !== undefined) {
    if (/^[1-9]\d*$/.test(options.jobs)) return Number(options.jobs)
    refuse(`--jobs must be a whole number from 1 on, not "${options.jobs}"`)
  }
  const tier = isQuick ? 'quick' : 'slow'
  // Cluster tests wait for much of their time, so one job for each core would leave cores idle.
  const byCores = availableParallelism() + 1
  const bytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
  return Math.max(1, Math.min(byCores, Math.round(bytes / bytesPerLane[tier])))
}

function readReplayedVariables(): Record<string, string> {
  const pairs = replayedVariables.map((name) => [name, process.env[name] ?? ''] as const)
  return Object.fromEntries(pairs.filter(([, value]) => value !== ''))
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}
