// Runs `npm run find-bugs -- chaos` for each chain of faults. If one fails, its output says what
// was violated, or why the run proved nothing. SCHEDD_TEST_KEEP=1 keeps its files even after a
// pass.
// Run: 6 parts

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { firstSeed } from '#seeds'
import { thriftyFlags } from '../../../scripts/test-runner/test-process.ts'
import { keepLogFilesOnFailure } from '#test-cluster/rig/node-logs'
import { chains } from './scenarios.ts'

const main = join(import.meta.dirname, 'main.ts')
/** The exit code when a tool is missing. The last line is then the reason. */
const impossible = 4
/** The time allowed for startup, for all tasks to finish after the faults, and for the checkers. */
const beyondFaultsMs = 420_000

const [part = 1, partCount = 1] = (process.env['PART'] ?? '1/1').split('/').map(Number)

for (const { name, about, seconds } of chains.filter((_, at) => at % partCount === part - 1)) {
  const args = ['--scenario', name, '--seed', String(firstSeed)]
  const timeout = seconds * 1_000 + beyondFaultsMs
  test(`no guarantee breaks while ${about} (${args.join(' ')})`, { timeout }, async (t) => {
    const out = mkdtempSync(join(tmpdir(), 'schedd-chaos-'))
    keepLogFilesOnFailure(t, out)
    t.after(() => {
      if (process.env['SCHEDD_TEST_KEEP'] !== '1') rmSync(out, { recursive: true, force: true })
    })
    const child = spawn(process.execPath, [...thriftyFlags, main, ...args, '--out', out], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.after(() => child.kill())
    let lines = ''
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (lines += chunk))
    // After a timeout, only these lines tell a slow run from a stuck one.
    t.after(() => child.exitCode === null && t.diagnostic(`note: the run got this far:\n${lines}`))
    const [code] = await once(child, 'close')
    if (code === impossible) t.skip(lines.trim().split('\n').at(-1))
    else assert.equal(code, 0, lines)
  })
}
