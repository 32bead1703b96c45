// Runs each benchmark once at a tiny size, without checking its figures. A failure means that the
// manual's figures can no longer be reproduced.
// Run: 8 parts

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { microBenches, scenarios } from './catalog.ts'

const [part = 1, partCount = 1] = (process.env['PART'] ?? '1/1').split('/').map(Number)
const names = [...scenarios, ...microBenches].map(({ name }) => name)

for (const name of names.filter((_, at) => at % partCount === part - 1)) {
  test(`the benchmark ${name} runs, and loses nothing`, { timeout: 240_000 }, async (t) => {
    const [measured] = await measure(t, commandOf(name))
    assert.ok(measured !== undefined && measured.rows.length > 0, 'it has figures')
  })
}

function commandOf(name: string): string[] {
  // The answers that `queries` expects are right for whole thousands.
  const tasks = name === 'queries' ? 1_000 : 250
  return ['main.ts', name, `--tasks=${tasks}`, `--nodes=${name === 'failover' ? 3 : 1}`]
}

/** Rejects if the program fails, as it does when a task is lost. */
async function measure(t: TestContext, command: string[]): Promise<{ rows: unknown[] }[]> {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-benchmarks-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'result.json')
  const args = [...command, '--repeat=1', `--json=${file}`]
  const options = { cwd: import.meta.dirname, signal: t.signal }
  await promisify(execFile)(process.execPath, args, options).catch((error: { stdout: string }) => {
    throw new Error(`${command.join(' ')} failed:\n${error.stdout}`, { cause: error })
  })
  return (JSON.parse(readFileSync(file, 'utf8')) as { measured: { rows: unknown[] }[] }).measured
}
