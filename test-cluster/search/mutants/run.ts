// Runs one detector (a test or simulation), with or without a mutant, until its first failed check.
// Afterwards it kills the detector's processes and removes their temporary files.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildNodeArguments, type Detector, root } from './detectors.ts'
import type { Mutant } from './mutant.ts'
import { type Ended, parseFailures, type Outcome, classifyRun } from './outcome.ts'

export interface Limits {
  /** The limit for the process. A single test gets half of it, so that later tests still run. */
  readonly runMsMax: number
  readonly heapMibMax: number
}

export const limitsDefault: Limits = { runMsMax: 240_000, heapMibMax: 2_000 }

/**
 * A test with real processes may wait three minutes for a condition. Its limit must be longer, or
 * the mutant would time out before that check has failed.
 */
const clusterTimeFactor = 3

const hook = new URL('./hook.ts', import.meta.url).href
const outputCharsMax = 1 << 22
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export async function run(
  detector: Detector,
  mutant: Mutant | undefined,
  limits: Limits,
): Promise<Outcome> {
  const folder = mkdtempSync(join(tmpdir(), 'mutant-'))
  const logFile = join(folder, 'log')
  writeFileSync(logFile, '')
  const env = {
    NODE_COMPILE_CACHE: join(root, 'node_modules', '.cache', 'compile'),
    ...process.env,
    // Under `node --test` this would make the detector report to a parent that does not listen.
    NODE_TEST_CONTEXT: undefined,
    // The recorded detectors were found with the tests' default seeds.
    SEED: undefined,
    SEEDS: undefined,
    // The hook changes source files, so nodes must not load the test runner's bundle.
    SCHEDD_TEST_BUNDLE: '',
    PART: undefined,
    // Processes that a test starts inherit these, and so have the bug as well.
    NODE_OPTIONS: `--max-old-space-size=${limits.heapMibMax} --import ${hook}`,
    MUTANT: mutant === undefined ? undefined : JSON.stringify(mutant),
    MUTANT_LOG: logFile,
    // A detector that is killed cannot clean up, so its temporary files go into our folder.
    TMPDIR: folder,
  }
  const msMax = limits.runMsMax * (detector.whole.endsWith('.cluster.ts') ? clusterTimeFactor : 1)
  try {
    const ended = await runProcess(buildNodeArguments(detector, msMax / 2), env, msMax)
    const log = mutant === undefined ? undefined : readFileSync(logFile, 'utf8').split('\n')
    return classifyRun({ ...ended, log })
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

async function runProcess(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  msMax: number,
): Promise<Omit<Ended, 'log'>> {
  const child = spawn(process.execPath, args, { cwd: root, env, detached: true })
  const seen = { stdout: '', stderr: '', isOverdue: false }
  const end = (): void => endGroup(child.pid)
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    seen.stdout = (seen.stdout + text).slice(-outputCharsMax)
    if (parseFailures(seen.stdout).some(({ type }) => type === 'noticed')) end()
  })
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    seen.stderr = (seen.stderr + text).slice(-outputCharsMax)
  })
  const limit = setTimeout(() => {
    seen.isOverdue = true
    end()
  }, msMax)
  // Ctrl-C does not reach the child, because it has its own process group.
  const endBoth = (signal: NodeJS.Signals): void => {
    end()
    process.kill(process.pid, signal)
  }
  for (const signal of signals) process.once(signal, endBoth)
  child.once('exit', end)
  try {
    await once(child, 'close')
    return { ...seen, code: child.exitCode }
  } finally {
    clearTimeout(limit)
    for (const signal of signals) process.off(signal, endBoth)
  }
}

function endGroup(pid: number | undefined): void {
  if (pid === undefined) return
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // The process group has already exited.
  }
}
