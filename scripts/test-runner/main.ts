// `npm test`, `npm run test:slow` and `npm run test:all`: chooses checks and tests, and runs them
// on all cores. docs/internals/testing.md explains the tiers and the options.

import { availableParallelism, totalmem } from 'node:os'
import { parseArgs } from 'node:util'
import { staticChecks } from '../static-checks.ts'
import { root } from '../steps.ts'
import { findTestFiles, matching, type TestFile } from './catalog.ts'
import { readDurations, recordDurations } from './durations.ts'
import { jobsOf, separateJobsOf, type TestJob } from './jobs.ts'
import { type Job, packed, runJobs } from './pool.ts'
import { changeOf, seedOfCommit } from './revision.ts'
import { plannedLanes, planSlowTests, wallSecondsOf } from './slow-plan.ts'
import { summaryOf } from './summary.ts'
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
const seed = wholeNumber('seed') ?? (options.slow ? seedOfCommit(root) : undefined)
const requiresTools = process.env['SCHEDD_SERVERS'] === 'required'
const isChosen = patterns.length > 0 || options.name !== undefined
const isQuick = !isChosen && !options.slow && !options.all
const run = new TestRun({
  env: { ...inherited(), ...(seed === undefined ? {} : { FIRST_SEED: String(seed) }) },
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
  endTestsWithUs()
  const lanes = wholeNumber('jobs') ?? lanesOfMachine()
  console.log(`${jobs.length} jobs, ${lanes} at a time`)
  const deadlineMs = (wholeNumber('seconds') ?? Infinity) * 1_000
  const dropped = await runJobs(jobs, { lanes, deadlineMs, nowMs: () => performance.now() })
  if (options.record) {
    const known = [...staticChecks(), ...separateJobsOf(files, durations)].map(({ name }) => name)
    recordDurations(run.measured, known)
  }
  const late = dropped.length === 0 ? [] : [`for lack of time on this machine: ${namesOf(dropped)}`]
  console.log(summaryOf(run, performance.now()).join('\n'))
  for (const text of [...late, ...leftOut]) console.log(`left out ${text}`)
  return run.failures.length === 0 && run.results.some(({ facts }) => count(facts, 'pass') > 0)
}

function checksAndTests(): Selection {
  const isRun = (file: TestFile): boolean => options.all || file.tier === 'quick'
  const checks = staticChecks().map((step) => run.checkJob(step, durations[step.name] ?? 1))
  const tests = jobsOf(files.filter(isRun), durations).map((job) => run.testJob(job))
  const others = files.filter((file) => !isRun(file))
  const slow =
    `${others.length} slow files: cluster tests, brokers, browsers, Python and Go, packages, ` +
    `upgrades, chaos, mutants, long unit tests and simulations, lint with types.\n` +
    `  npm run test:slow   runs their core, what covers your change, and a slice of the rest\n` +
    `  npm run test:all    runs all, in ${minutesOf(separateJobsOf(files, durations))}`
  return { jobs: [...packed(checks), ...packed(tests)], leftOut: options.all ? [] : [slow] }
}

function chosenTests(): Selection {
  const quick = files.filter((file) => options.all || file.tier === 'quick')
  const chosen = patterns.length === 0 ? quick : matching(files, patterns)
  const unmatched = patterns.find((pattern) => matching(files, [pattern]).length === 0)
  if (unmatched !== undefined) refuse(`no test file's path contains or matches "${unmatched}"`)
  // With --name, each file gets its own process. In a shared process a file is a suite named after
  // its path, and a pattern that matched the path would run all its tests.
  const jobs = (options.name === undefined ? jobsOf : separateJobsOf)(chosen, durations)
  const { PART: part } = process.env
  const wanted = jobs.filter((job) => part === undefined || (job.part ?? part) === part)
  return { jobs: packed(wanted).map((job) => run.testJob(job)), leftOut: [] }
}

function slowTests(): Selection {
  const { since, paths } = changeOf(root, options.since)
  const plan = planSlowTests({ files, durations, seed: seed ?? 1, changed: paths })
  const { core, covering, rotation, coveringLeftOut } = plan
  const change =
    since === undefined ? 'git knows of no change' : `${paths.length} paths since ${since}`
  console.log(`replay: npm run test:slow -- --seed ${seed}${since ? ` --since ${since}` : ''}`)
  console.log(`core, ${minutesOf(core)}: ${namesOf(core)}`)
  console.log(`covering the change (${change}), ${minutesOf(covering)}: ${namesOf(covering)}`)
  console.log(`rotation, ${minutesOf(rotation)}: ${namesOf(rotation)}\n`)
  const optional = packed([...covering, ...rotation])
  const slow = separateJobsOf(
    files.filter(({ tier }) => tier === 'slow'),
    durations,
  )
  const restCount = slow.length - optional.length
  const rest = `${restCount} of ${slow.length} slow jobs; npm run test:all runs all`
  const covers = `although they cover the change: ${namesOf(coveringLeftOut)}`
  return {
    jobs: [
      ...packed(core).map((job) => run.testJob(job)),
      ...optional.map((job) => run.testJob(job, { isOptional: true })),
    ],
    leftOut: coveringLeftOut.length === 0 ? [rest] : [covers, rest],
  }
}

function lanesOfMachine(): number {
  const tier = isQuick ? 'quick' : 'slow'
  const byCores = availableParallelism() + plannedLanes[tier] - plannedLanes.slow
  const bytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
  return Math.max(1, Math.min(byCores, Math.round(bytes / bytesPerLane[tier])))
}

function inherited(): Record<string, string> {
  const pairs = replayedVariables.map((name) => [name, process.env[name] ?? ''] as const)
  return Object.fromEntries(pairs.filter(([, value]) => value !== ''))
}

function namesOf(jobs: readonly { readonly name: string }[]): string {
  const names = jobs.map(({ name }) => name.replace(/^test-cluster\/|\.(test|cluster)\.ts/g, ''))
  return names.length === 0 ? 'nothing' : names.sort().join(', ')
}

function minutesOf(jobs: readonly TestJob[]): string {
  return `about ${Math.round(wallSecondsOf(jobs) / 60)} min on two cores`
}

function wholeNumber(name: 'seed' | 'seconds' | 'jobs'): number | undefined {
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
function endTestsWithUs(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      stopAll()
      process.kill(process.pid, signal)
    })
  }
}
