// Preserves what the nodes of a failed test have logged. The test's output gets their warnings and
// last lines, and the folder that the test runner names in SCHEDD_TEST_LOGS gets the whole logs.

import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import type { NodeProcess } from '#cli/local-cluster'

const warningsMax = 10
/** A test that still runs this shortly before the runner kills its process counts as failed. */
const deadlineMarginMs = 5_000

/** The type declarations of node:test omit `passed`. */
export const hasPassed = (t: TestContext): boolean =>
  (t as { readonly passed?: boolean }).passed === true

/** Call this before you add the `after` hook that removes the nodes' directories. */
export function keepLogsOnFailure(t: TestContext, processes: readonly NodeProcess[]): void {
  onFailure(t, (failed) => {
    const started = processes.filter(({ logPath }) => existsSync(logPath))
    for (const node of started) printLog(failed, node)
    const copies = started.map(({ id, logPath }, at) => [logPath, `${at}-node-${id}.log`] as const)
    keepFiles(failed, copies)
  })
}

/** Does the same for all nodes below `directory`, and keeps the history of a chaos run too. */
export function keepLogFilesOnFailure(t: TestContext, directory: string): void {
  onFailure(t, (failed) => {
    const paths = globSync('**/{schedd.log,history.jsonl,report.html}', { cwd: directory })
    const copies = paths.map((path) => [join(directory, path), path] as const)
    keepFiles(failed, copies)
  })
}

/** Calls `keep` with the test if it fails, and with each of its subtests that does. */
function onFailure(t: TestContext, keep: (failed: TestContext) => void): void {
  const hook = (ended: TestContext): void => {
    try {
      if (!hasPassed(ended)) keep(ended)
    } catch (error) {
      // An error here would skip the later hooks, which stop the nodes.
      note(ended, `the logs could not be kept: ${String(error)}`)
    }
  }
  // A test still counts as passed in its own hooks if only its subtests have failed.
  t.afterEach((subtest) => hook(subtest as TestContext))
  t.after(() => hook(t))
  const deadlineMs = Number(process.env['SCHEDD_TEST_DEADLINE'])
  if (Number.isNaN(deadlineMs)) return
  const lastChance = setTimeout(hook, Math.max(0, deadlineMs - deadlineMarginMs - Date.now()), t)
  lastChance.unref()
  t.after(() => clearTimeout(lastChance))
}

function printLog(t: TestContext, node: NodeProcess): void {
  const lastLines = node.lastLines()
  const earlier = readWarnings(node.logPath).filter((line) => !lastLines.includes(line))
  if (earlier.length > 0) {
    note(t, `earlier warnings of node ${node.id}:\n${earlier.slice(-warningsMax).join('\n')}`)
  }
  note(t, `last lines of node ${node.id}:\n${lastLines}`)
}

function keepFiles(
  t: TestContext,
  copies: readonly (readonly [from: string, name: string])[],
): void {
  const all = process.env['SCHEDD_TEST_LOGS']
  if (all === undefined || copies.length === 0) return
  mkdirSync(all, { recursive: true })
  const folder = mkdtempSync(join(all, `${t.fullName.replaceAll(/\W+/g, '-').slice(0, 80)}-`))
  for (const [from, name] of copies) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    copyFileSync(from, join(folder, name))
  }
  note(t, `the whole logs are in ${folder}`)
}

function readWarnings(logPath: string): string[] {
  return readFileSync(logPath, 'utf8').match(/^.*"level":"(warn|error|fatal)".*$/gm) ?? []
}

/** Our test runner prints only the diagnostics that start with "note:". */
function note(t: TestContext, text: string): void {
  t.diagnostic(`note: ${text}`)
}
