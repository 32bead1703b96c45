// Preserves what the nodes of a failed test have logged. The test's output gets their warnings and
// last lines, and the folder that the test runner names in SCHEDD_TEST_LOGS gets the whole logs.

import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import type { NodeProcess } from '#cli/local-cluster'

const warningsMax = 10

/** The type declarations of node:test omit `passed`. */
export const hasPassed = (t: TestContext): boolean =>
  (t as { readonly passed?: boolean }).passed === true

/** Call this in a test's `after` hook, before the nodes' directories are removed. */
export function keepLogsIfFailed(t: TestContext, processes: readonly NodeProcess[]): void {
  if (hasPassed(t)) return
  const started = processes.filter(({ logPath }) => existsSync(logPath))
  for (const node of started) {
    const lastLines = node.lastLines()
    const earlier = readWarnings(node.logPath).filter((line) => !lastLines.includes(line))
    if (earlier.length > 0) {
      note(t, `earlier warnings of node ${node.id}:\n${earlier.slice(-warningsMax).join('\n')}`)
    }
    note(t, `last lines of node ${node.id}:\n${lastLines}`)
  }
  const copies = started.map(({ id, logPath }, at) => [logPath, `${at}-node-${id}.log`] as const)
  keepFiles(t, copies)
}

/** Keeps the logs of all nodes below `directory`, and the history of a chaos run. */
export function keepLogFilesIfFailed(t: TestContext, directory: string): void {
  if (hasPassed(t)) return
  const paths = globSync(['**/schedd.log', '**/history.jsonl', '**/report.html'], {
    cwd: directory,
  })
  keepFiles(
    t,
    paths.map((path) => [join(directory, path), path]),
  )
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
