// `npm test`, `npm run test:slow` and `npm run test:all`: chooses checks and tests, and runs them
// on all cores. docs/internals/testing.md explains the tiers and the options.

import { availableParallelism, totalmem } from 'node:os'
import { parseArgs } from 'node:util'
import { staticChecks } from '../static-checks.ts'
import { root } from '../steps.ts'
import { findTestFiles, selectMatchingFiles, type TestFile } from './catalog.ts'
import { readDurations, recordDurations } from './durations.ts'
import { groupIntoJobs, createSeparateJobs, type TestJob } from './jobs.ts'
import { type Job, sortForPacking, runJobs } from './pool.ts'
import { findChangedPaths, seedOfCommit } from './revision.ts'
import { plannedLanes, planSlowTests, estimateWallSeconds } from './slow-plan.ts'
import { formatSummary } from './summary.ts'
import { count, stopAll } from './test-process.ts'
import { TestRun } from './test-run.ts'

interface Selection {
  readonly jobs: readonly Job[]
  /** Messages that say which tests this run leaves out, and how to run them. */
  readonly leftOut: readonly string[]
}

/**
 * The memory to allow for each parallel job (lane). A slow job may run five nodes and a browser.
 */
const bytesPerLane = { quick: 2 ** 30, slow: 2 ** 31 } as const
/** These variables affect test results, so the command for reproducing a failure includes them. */
const replayedVariables = ['SCHEDD_SERVERS', 'SEED', 'SEEDS', 'FIRST_SEED']

const { values: options, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: {
    slow: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
    name: { type: 'string' },
    seed: { type: 'string' },
    since: { type: 'string' },
    seconds: { type: 'string' },
    jobs: { type: 'string' },
    plan: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
  },
})

const files = findTestFiles(root)
const durations = readDurations()
const seed = parseIntegerOption('seed') ?? (options.slow ? seedOfCommit(root) : undefined)
const requiresTools = process.env['SCHEDD_SERVERS'] === 'required'
const isChosen = patterns.length > 0 || options.name !== undefined
const isQuick = !isChosen && !options.slow && !options.all
const run = new TestRun({
  env: { ...(seed === undefined ? {} : { FIRST_SEED: String(seed) }), ...readReplayedVariables() },
  mayFetch: requiresTools || !isQuick,
  requiresTools,
  namePattern: options.name,
  print: console.log,
})

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  const { jobs, leftOut } = isChosen ? chosenTests() : options.slow ? slowTests() : checksAndTests()
  if (options.plan) {
    for (const job of jobs) console.log(`${job.seconds.toFixed(0).padStart(5)} s  ${job.name}`)
    return true
  }
  stopTestsOnSignal()
  const lanes = parseIntegerOption('jobs') ?? chooseLaneCount()
  console.log(`${jobs.length} jobs, ${lanes} at a time`)
  const deadlineMs = (parseIntegerOption('seconds') ?? Infinity) * 1_000
  const dropped = await runJobs(jobs, { lanes, deadlineMs, nowMs: () => performance.now() })
  if (options.record) {
    const known = [...staticChecks(), ...createSeparateJobs(files, durations)].map(
      ({ name }) => name,
    )
    recordDurations(run.measured, known)
  }
  const late =
    dropped.length === 0 ? [] : [`for lack of time on this machine: ${formatJobNames(dropped)}`]
  console.log(formatSummary(run, performance.now()).join('\n'))
  for (const text of [...late, ...leftOut]) console.log(`left out ${text}`)
  return run.failures.length === 0 && run.results.some(({ facts }) => count(facts, 'pass') > 0)
}

function checksAndTests(): Selection {
  const isRun = (file: TestFile): boolean => options.all || file.tier === 'quick'
  const checks = staticChecks().map((step) => run.checkJob(step, durations[step.name] ?? 1))
  const tests = groupIntoJobs(files.filter(isRun), durations).map((job) => run.testJob(job))
  const others = files.filter((file) => !isRun(file))
  const slow =
    `${others.length} slow files: cluster tests, brokers, browsers, Python and Go, packages, ` +
    `upgrades, chaos, mutants, long unit tests and simulations, lint with types.\n` +
    `  npm run test:slow   runs their core, what covers your change, and a slice of the rest\n` +
    `  npm run test:all    runs all, in ${formatEstimate(createSeparateJobs(files, durations))}`
  return {
    jobs: [...sortForPacking(checks), ...sortForPacking(tests)],
    leftOut: options.all ? [] : [slow],
  }
}

function chosenTests(): Selection {
  const quick = files.filter((file) => options.all || file.tier === 'quick')
  const chosen = patterns.length === 0 ? quick : selectMatchingFiles(files, patterns)
  const unmatched = patterns.find((pattern) => selectMatchingFiles(files, [pattern]).length === 0)
  if (unmatched !== undefined) refuse(`no test file's path contains or matches "${unmatched}"`)
  // With --name, each file gets its own process. In a shared process a file is a suite named after
  // its path, and a pattern that matched the path would run all its tests.
  const jobs = (options.name === undefined ? groupIntoJobs : createSeparateJobs)(chosen, durations)
  const { PART: part } = process.env
  const wanted = jobs.filter((job) => part === undefined || (job.part ?? part) === part)
  return { jobs: sortForPacking(wanted).map((job) => run.testJob(job)), leftOut: [] }
}

function slowTests(): Selection {
  const { since, paths } = findChangedPaths(root, options.since)
  const plan = planSlowTests({ files, durations, seed: seed ?? 1, changed: paths })
  const { core, covering, rotation, coveringLeftOut } = plan
  const change =
    since === undefined ? 'git knows of no change' : `${paths.length} paths since ${since}`
  console.log(`replay: npm run test:slow -- --seed ${seed}${since ? ` --since ${since}` : ''}`)
  console.log(`core, ${formatEstimate(core)}: ${formatJobNames(core)}`)
  console.log(
    `covering the change (${change}), ${formatEstimate(covering)}: ${formatJobNames(covering)}`,
  )
  console.log(`rotation, ${formatEstimate(rotation)}: ${formatJobNames(rotation)}\n`)
  const optional = sortForPacking([...covering, ...rotation])
  const slow = createSeparateJobs(
    files.filter(({ tier }) => tier === 'slow'),
    durations,
  )
  const restCount = slow.length - optional.length
  const rest = `${restCount} of ${slow.length} slow jobs; npm run test:all runs all`
  const covers = `although they cover the change: ${formatJobNames(coveringLeftOut)}`
  return {
    jobs: [
      ...sortForPacking(core).map((job) => run.testJob(job)),
      ...optional.map((job) => run.testJob(job, { isOptional: true })),
    ],
    leftOut: coveringLeftOut.length === 0 ? [rest] : [covers, rest],
  }
}

function chooseLaneCount(): number {
  const tier = isQuick ? 'quick' : 'slow'
  const byCores = availableParallelism() + plannedLanes[tier] - plannedLanes.slow
  const bytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
  return Math.max(1, Math.min(byCores, Math.round(bytes / bytesPerLane[tier])))
}

function readReplayedVariables(): Record<string, string> {
  const pairs = replayedVariables.map((name) => [name, process.env[name] ?? ''] as const)
  return Object.fromEntries(pairs.filter(([, value]) => value !== ''))
}

function formatJobNames(jobs: readonly { readonly name: string }[]): string {
  const names = jobs.map(({ name }) => name.replace(/^test-cluster\/|\.(test|cluster)\.ts/g, ''))
  return names.length === 0 ? 'nothing' : names.sort().join(', ')
}

function formatEstimate(jobs: readonly TestJob[]): string {
  return `about ${Math.round(estimateWallSeconds(jobs) / 60)} min on two cores`
}

function parseIntegerOption(name: 'seed' | 'seconds' | 'jobs'): number | undefined {
  const text = options[name]
  if (text === undefined) return undefined
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  return refuse(`--${name} must be a whole number from 1 on, not "${text}"`)
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}

/**
 * Kills the running tests when this process is signalled. They have their own process groups, so
 * the terminal's Ctrl-C does not reach them.
 */
function stopTestsOnSignal(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      stopAll()
      process.kill(process.pid, signal)
    })
  }
}
