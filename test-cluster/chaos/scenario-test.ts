// Makes a test of a run of `npm run chaos`. If it fails, the lines say what was violated, or why
// the run proved nothing; SCHEDD_TEST_KEEP=1 keeps its history and its timeline.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import type { Scenario } from './scenario.ts'

const main = join(import.meta.dirname, 'main.ts')
/** The exit code when a tool is missing. The last line is then the reason. */
const impossible = 4
/** The time allowed for startup, for all tasks to finish after the faults, and for the checkers. */
const beyondFaultsMs = 420_000

export function testScenario({ name, seconds }: Scenario, seed: string): void {
  const args = ['--scenario', name, '--seed', seed]
  const timeout = seconds * 1_000 + beyondFaultsMs
  test(`npm run chaos -- ${args.join(' ')}`, { timeout }, async (t) => {
    const out = mkdtempSync(join(tmpdir(), 'schedd-chaos-'))
    t.after(() => {
      if (process.env['SCHEDD_TEST_KEEP'] !== '1') rmSync(out, { recursive: true, force: true })
    })
    const child = spawn(process.execPath, [main, ...args, '--out', out], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.after(() => child.kill())
    const [lines, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')])
    if (code === impossible) t.skip(lines.trim().split('\n').at(-1))
    else assert.equal(code, 0, lines)
  })
}

export const isShort = ({ name }: Scenario): boolean => name.startsWith('short')
