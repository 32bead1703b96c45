// Tracks one run of static checks and tests. It creates their jobs, prints each job's result as it
// ends, and collects the results for the summary.
//   RUNNER-4. Where tools are required, a test that was skipped for lack of one has failed.

import { relative } from 'node:path'
import { formatSeconds, formatStepLine, root, type Step } from '../steps.ts'
import { isClusterTest } from './catalog.ts'
import { sumSeconds, type TestJob } from './jobs.ts'
import { type Job, runJobs } from './pool.ts'
import type { ReportLine } from './reporter.ts'
import { count, type FileResult, hasPassed, runTestProcess } from './test-process.ts'
import { chooseTimeLimits, isExtended } from './time-limits.ts'

export interface RunOptions {
  /**
   * Environment variables for every test process. The command to reproduce a failure includes them.
   */
  readonly env: Readonly<Record<string, string>>
  readonly mayFetch: boolean
  readonly requiresTools: boolean
  readonly namePattern: string | undefined
  /** Whether to list the tests that passed, with their durations. */
  readonly isVerbose?: boolean
  readonly print: (text: string) => void
}

export interface Failure {
  readonly name: string
  /** The command that reproduces the failure. */
  readonly again: string
  /** The error output. */
  readonly details: string
}

export class TestRun {
  readonly results: FileResult[] = []
  readonly failures: Failure[] = []
  /** The seconds that each fully passed check or file took, keyed as in durations.json. */
  readonly measured: Record<string, number> = {}
  readonly #options: RunOptions
  #plannedSeconds = 0
  #doneSeconds = 0

  constructor(options: RunOptions) {
    this.#options = options
  }

  checkJob(step: Step, seconds: number): Job {
    const { name, again } = step
    const run = async (): Promise<void> => {
      const startedAt = performance.now()
      const result = await step.run()
      const ms = performance.now() - startedAt
      const note = result.ok ? (result.note ?? '') : ''
      this.#progress(seconds, formatStepLine(result.ok ? 'pass' : 'FAIL', name, ms, note))
      if (result.ok) return void (this.measured[name] = ms / 1_000)
      this.#options.print(indent(result.output))
      this.failures.push({ name, again, details: indent(result.output) })
    }
    // A contributor should see the result of a check early.
    return { name, seconds, isFirst: true, run }
  }

  testJob(job: TestJob): Job {
    const { name, seconds, isFirst } = job
    return { name, seconds, isFirst, run: () => this.#runTests(job) }
  }

  runAll(jobs: readonly Job[], lanes: number): Promise<void> {
    this.#plannedSeconds = sumSeconds(jobs)
    return runJobs(jobs, lanes)
  }

  async #runTests(job: TestJob): Promise<void> {
    const { mayFetch, requiresTools, namePattern, print } = this.#options
    const paths = job.files.map(({ path }) => path)
    const env = { ...this.#options.env, ...(job.part === undefined ? {} : { PART: job.part }) }
    const isQuick = job.files.every(({ tier }) => tier === 'quick')
    const isShort = isQuick && !('SEEDS' in env)
    const ended = await runTestProcess({
      paths,
      env: mayFetch ? env : { ...env, SCHEDD_FETCH: '0' },
      hidesHost: isQuick,
      ...chooseTimeLimits({
        isShort,
        startsServers: paths.some(isClusterTest),
        seconds: job.seconds,
        isExtended: paths.some((path) => isExtended(path, process.env)),
      }),
      namePattern,
    })
    const files = requiresTools ? ended.files.map(withToolsRequired) : ended.files
    this.results.push(...files)
    this.#progress(job.seconds, formatJobLine(job.name, files, ended.ms))
    for (const file of files) {
      const details = formatDetails(file).join('\n')
      for (const line of formatDetails(file, this.#options.isVerbose)) print(line)
      const name = job.part === undefined ? file.path : job.name
      if (!hasPassed(file))
        this.failures.push({ name, again: formatRerunCommand(env, file, paths), details })
      else if (namePattern === undefined && missingTools(file).length === 0)
        this.measured[name] = file.ms / 1_000
    }
    const hasOutput = ended.output.trim() !== ''
    if (hasOutput && !files.every(hasPassed)) print(`     printed:\n${indent(ended.output)}`)
  }

  #progress(seconds: number, text: string): void {
    this.#doneSeconds += seconds
    const percent = Math.floor((100 * this.#doneSeconds) / this.#plannedSeconds + 1e-6)
    this.#options.print(`${String(percent).padStart(3)}% ${text}`)
  }
}

/** Lists the tools that skipped tests were missing. Their skip reason is `needs <tool>: <why>`. */
function missingTools({ facts }: FileResult): string[] {
  return facts.flatMap(
    (fact) => (fact.kind === 'skip' && /^needs ([^:]+):/.exec(fact.reason)?.[1]) || [],
  )
}

function withToolsRequired(file: FileResult): FileResult {
  const missing = new Set(missingTools(file))
  if (missing.size === 0 || file.problem !== undefined) return file
  return { ...file, problem: `lacks ${[...missing].join(', ')}, and SCHEDD_SERVERS is required` }
}

function formatJobLine(name: string, files: readonly FileResult[], ms: number): string {
  const facts = files.flatMap((file) => file.facts)
  const [passed, skipped] = [count(facts, 'pass'), count(facts, 'skip')]
  const mark = !files.every(hasPassed) ? 'FAIL' : passed === 0 && skipped > 0 ? 'skip' : 'pass'
  const cpuMs = facts.find((fact) => fact.kind === 'end')?.cpuMs
  const notes = [`${passed} passed`]
  if (skipped > 0) notes.push(`${skipped} skipped`)
  if (cpuMs !== undefined) notes.push(`${formatSeconds(cpuMs)} of CPU`)
  return formatStepLine(mark, name, ms, notes.join(', '))
}

function formatDetails({ path, facts, problem }: FileResult, isVerbose = false): string[] {
  const textOf = (fact: ReportLine): string[] => {
    if (fact.kind === 'note') return [`     ${fact.text}`]
    if (fact.kind === 'pass' && isVerbose) return [`     ✓ ${fact.name}  ${formatSeconds(fact.ms)}`]
    if (fact.kind !== 'fail') return []
    return [`\n     ✗ ${fact.name}  (${relative(root, fact.at)})\n${indent(fact.error)}\n`]
  }
  const ofFile = problem === undefined ? [] : [`     ${path} ${problem}`, ...nameLastTest(facts)]
  return [...ofFile, ...facts.flatMap(textOf)]
}

/** A process that was ended cannot say which test was running, but the one before it is a clue. */
function nameLastTest(facts: readonly ReportLine[]): string[] {
  const last = facts.findLast((fact) => fact.kind === 'pass' || fact.kind === 'fail')
  return last === undefined ? [] : [`     The last test that it reported was "${last.name}".`]
}

function formatRerunCommand(
  env: RunOptions['env'],
  file: FileResult,
  paths: readonly string[],
): string {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value} `)
  const command = `${variables.join('')}npm test -- `
  if (paths.length === 1) return command + file.path
  return `${command}${file.path}\n    or with its batch: ${command}${paths.join(' ')}`
}

function indent(text: string): string {
  return text.trimEnd().replaceAll(/^/gm, '       ')
}
