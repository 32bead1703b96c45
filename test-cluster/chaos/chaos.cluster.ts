// What every test run has time for of `npm run chaos`. If it fails: the lines say what was
// violated, or why the run proved nothing; SCHEDD_TEST_KEEP=1 keeps its history and its timeline.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test from 'node:test'

/** There is no compiler, and none can be fetched. */
const impossible = 4

const main = join(import.meta.dirname, 'main.ts')

for (const scenario of ['short', 'short-disks']) {
  test(`scenario ${scenario} passes`, async (t) => {
    const out = mkdtempSync(join(tmpdir(), 'schedd-chaos-'))
    t.after(() => {
      if (process.env['SCHEDD_TEST_KEEP'] !== '1') rmSync(out, { recursive: true, force: true })
    })
    const child = spawn(process.execPath, [main, '--scenario', scenario, '--out', out], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.after(() => child.kill())
    const ended = new Promise((resolve) => child.once('exit', resolve))
    const lines = await text(child.stdout)
    const code = await ended
    if (code === impossible && process.env['SCHEDD_SERVERS'] !== 'required') t.skip(lines)
    else assert.equal(code, 0, lines)
  })
}
