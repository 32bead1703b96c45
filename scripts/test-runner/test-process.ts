// Runs one or more test files in a child process with its own process group and a time limit, and
// returns the results of each file.
//   RUNNER-1. A process that exceeds a time limit is ended, with every process it started.
//   RUNNER-2. A file that neither ran nor skipped a test is a failure: it proved nothing.
//   RUNNER-3. The text kept of one process is bounded.

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../steps.ts'
import { buildQuickEnvironment } from './quick-environment.ts'
import type { ReportLine } from './reporter.ts'
import { type TimeLimits, watchCpuTime } from './time-limits.ts'

export interface TestProcess extends TimeLimits {
  readonly paths: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** Whether `env` is added to the environment of quick tests, instead of this process's. */
  readonly hidesHost?: boolean
  /**
   * Runs only the tests whose name matches. A file may then run no test without failing, as long as
   * the whole run has one (RUNNER-2).
   */
  readonly namePattern?: string | undefined
}

export interface ProcessResult {
  readonly files: readonly FileResult[]
  /** The process's output. If it is long, only the end is kept. */
  readonly output: string
  readonly ms: number
}

export interface FileResult {
  readonly path: string
  readonly facts: readonly ReportLine[]
  /** A failure of the file as a whole, such as a timeout, as opposed to a failed test. */
  readonly problem: string | undefined
  /** The file's share of the process's duration. */
  readonly ms: number
}

const outputBytesMax = 256 * 1024
/** With every core busy, these flags save about a tenth of a test's CPU time. */
export const thriftyFlags = [
  '--min-semi-space-size=32',
  '--initial-old-space-size=256',
  '--single-threaded-gc',
  // Nodes restrain the optimizer in the same way (engine/node/process/heap.ts).
  '--invocation-count-for-turbofan=20000',
  '--max-inlined-bytecode-size-cumulative=200',
]
const batchMain = join(import.meta.dirname, 'batch-main.ts')
const running = new Set<ChildProcess>()

export async function runTestProcess(what: TestProcess): Promise<ProcessResult> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'schedd-test-'))
  const reportFile = join(folder.path, 'report.jsonl')
  const startedAt = performance.now()
  const env = {
    ...(what.hidesHost ? buildQuickEnvironment(folder.path) : process.env),
    // A killed process runs no hooks, so it must save its nodes' logs before this time.
    SCHEDD_TEST_DEADLINE: String(Date.now() + what.msMax),
    ...what.env,
  }
  const ended = await runProcess(nodeArguments(what, reportFile), env, what)
  const ms = performance.now() - startedAt
  const reports = splitReportByFile(what.paths, readReport(reportFile))
  const weightSum = reports.reduce((sum, { weight }) => sum + weight, 0)
  // Attribute a crash or a timeout to the file that was running, or else to the last one.
  const blamed = reports.find(({ hasEnded }) => !hasEnded) ?? reports.at(-1)
  const hasFailure = reports.some(({ facts }) => count(facts, 'fail') > 0)
  const files = reports.map((report): FileResult => {
    const ofProcess = report === blamed ? describeExitProblem(ended, hasFailure) : undefined
    const isOfBatch = ofProcess !== undefined && report.hasEnded && reports.length > 1
    const problem = isOfBatch
      ? `or an earlier file of its batch ${ofProcess}`
      : (ofProcess ?? describeReportProblem(report, what))
    return {
      path: report.path,
      facts: report.facts,
      problem,
      ms: (ms * report.weight) / weightSum,
    }
  })
  return { files, output: ended.output, ms }
}

export const hasPassed = (result: FileResult): boolean =>
  result.problem === undefined && count(result.facts, 'fail') === 0

export function count(facts: readonly ReportLine[], kind: ReportLine['kind']): number {
  return facts.filter((fact) => fact.kind === kind).length
}

/**
 * Kills the running tests when this process is signalled. They have their own process groups, so
 * the terminal's Ctrl-C does not reach them.
 */
export function stopTestsOnSignal(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      for (const child of running) killGroup(child)
      process.kill(process.pid, signal)
    })
  }
}

function nodeArguments(
  { paths, testMsMax, namePattern }: TestProcess,
  reportFile: string,
): string[] {
  return [
    `--test-reporter=${join(import.meta.dirname, 'reporter.ts')}`,
    `--test-reporter-destination=${reportFile}`,
    `--test-timeout=${testMsMax}`,
    ...(namePattern === undefined ? [] : [`--test-name-pattern=${namePattern}`]),
    ...thriftyFlags,
    ...(paths.length > 1 ? [batchMain] : []),
    ...paths,
  ]
}

interface Ended {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** Says which limit the process has exceeded, if it was killed for that. */
  readonly excess: string | undefined
  readonly output: string
}

function runProcess(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  limits: TimeLimits,
): Promise<Ended> {
  return new Promise((resolve, reject) => {
    // `detached` puts the test and its descendants in one process group, so that they can be killed
    // together (RUNNER-1).
    const child = spawn(process.execPath, args, {
      cwd: root,
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    })
    running.add(child)
    let output = ''
    const keep = (chunk: Buffer): void => {
      output = (output + chunk.toString()).slice(-outputBytesMax)
    }
    child.stdout.on('data', keep)
    child.stderr.on('data', keep)
    let excess: string | undefined
    const endFor = (reason: string): void => {
      excess ??= reason
      killGroup(child)
      // A descendant in a group of its own may still hold the pipes.
      for (const pipe of [child.stdout, child.stderr]) pipe.destroy()
    }
    const limit = setTimeout(() => {
      endFor(`took longer than ${limits.msMax / 1000} s: a test hangs, or leaves a handle open`)
    }, limits.msMax)
    const cpuCheck = watchCpuTime(child.pid ?? 0, limits, endFor)
    child.once('error', reject)
    child.once('exit', () => killGroup(child)) // Kill any processes that the test left behind.
    child.once('close', (code, signal) => {
      clearTimeout(limit)
      clearTimeout(cpuCheck)
      running.delete(child)
      resolve({ code, signal, excess, output })
    })
  })
}

function killGroup(child: ChildProcess): void {
  if (child.pid === undefined) return
  try {
    process.kill(-child.pid, 'SIGKILL')
  } catch {
    // The process group has already exited.
  }
}

function readReport(reportFile: string): ReportLine[] {
  let text: string
  try {
    text = readFileSync(reportFile, 'utf8')
  } catch {
    return [] // The file ended before its first test.
  }
  const complete = text.slice(0, text.lastIndexOf('\n') + 1)
  return complete
    .split('\n')
    .filter((row) => row !== '')
    .map((row) => JSON.parse(row) as ReportLine)
}

interface FileReport {
  readonly path: string
  readonly facts: readonly ReportLine[]
  readonly hasEnded: boolean
  readonly weight: number
}

function splitReportByFile(paths: readonly string[], facts: readonly ReportLine[]): FileReport[] {
  // A file without tests writes no report at all, and so has no 'end' line.
  const hasEnded = facts.length === 0 || count(facts, 'end') > 0
  if (paths.length === 1) return paths.map((path) => ({ path, facts, hasEnded, weight: 1 }))
  const rest = [...facts]
  return paths.map((path, at) => {
    const endAt = rest.findIndex((fact) => fact.kind === 'suite' && fact.name === path)
    const end = rest[endAt]
    const isLast = end === undefined || at === paths.length - 1
    const weight = 1 + (end?.kind === 'suite' ? end.ms : 0)
    const own = rest.splice(0, isLast ? rest.length : endAt + 1)
    return { path, facts: own, hasEnded: end !== undefined, weight }
  })
}

function describeExitProblem(
  { excess, signal, code }: Ended,
  hasFailure: boolean,
): string | undefined {
  if (excess !== undefined) return excess
  if (signal !== null) return `was ended by ${signal}`
  if (code !== 0 && !hasFailure) return `ended with exit code ${code}, though no test failed`
  return undefined
}

function describeReportProblem(
  report: FileReport,
  { namePattern }: TestProcess,
): string | undefined {
  if (!report.hasEnded) return 'did not run to its end: its process ended first'
  const hasTest = report.facts.some(({ kind }) => ['pass', 'fail', 'skip'].includes(kind))
  return hasTest || namePattern !== undefined ? undefined : 'ran no test'
}
