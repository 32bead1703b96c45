// Tests the shell quoting of the schedctl commands that the dashboard shows. A failure means that a
// command copied from the dashboard does something other than it says, or runs what somebody wrote
// into an id or a payload.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { installed, orSkip } from '#test-tools'
import { quoteForShell, schedctl } from './schedctl.ts'

test('bash reads every word back as it was', async (t) => {
  const bash = await orSkip(t, installed('bash'))
  if (bash === undefined) return
  const unit = fc.oneof(
    fc.constantFrom(...`'"\\$\`!*?~#&|;<>(){}[]= \n\t\r\u001b\u202e-aé😀`.split(/(?:)/u)),
    fc.string({ maxLength: 1 }),
  )
  const words = await fc.sample(fc.string({ unit }), { numRuns: 2_000 })
  const script = `printf '%s\\0' ${words.map(quoteForShell).join(' ')}`
  assert.doesNotMatch(script, /(?!\n)[\p{Cc}\p{Bidi_Control}]/u)
  const output = execFileSync(bash, ['--norc'], { input: script, encoding: 'utf8' })
  assert.deepEqual(output.split('\0').slice(0, -1), words)
})

test('options without a value are left out, and nothing is mistaken for an option', () => {
  const options = { namespace: 'default', dryRun: true, wait: false, label: ['a=b', 'c=d'], max: 0 }
  assert.equal(
    schedctl('task list', [], options),
    'schedctl task list --namespace default --dry-run --label a=b --label c=d --max 0',
  )
  assert.equal(
    schedctl('task cancel', ['-x'], { reason: '-a b' }),
    "schedctl task cancel '--reason=-a b' -- -x",
  )
})
