// Tests the guard on schedctl's output. A failure means that a handler's error can rewrite what an
// operator sees, or that a script gets other data than the cluster holds.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parse, stringify } from 'yaml'
import * as fc from '#fast-check'
import { eraseLine, guardOutput } from './terminal.ts'

/** Returns what arrives behind the guard. */
function written(name: 'stdout' | 'stderr', isTTY: boolean, chunk: string | Uint8Array) {
  const seen: (string | Uint8Array)[] = []
  const open = () => ({ isTTY, write: (one: string | Uint8Array) => seen.push(one) > 0 })
  const streams = { stdout: open(), stderr: open() }
  guardOutput(streams)
  streams[name].write(chunk)
  return seen[0]
}

const hostile = 'a\u001b]0;title\u0007\u001b[2J\u001b[8mb\rc\u009b2J\r\n\td'

test('OUTPUT-2: a terminal and stderr get control characters as text', () => {
  const shown = 'a\\u001b]0;title\\u0007\\u001b[2Jb\\u000dc\\u009b2J\n\td'
  assert.equal(written('stdout', true, hostile), shown)
  assert.equal(written('stdout', true, Buffer.from(hostile)), shown)
  assert.equal(written('stderr', false, hostile), shown)
})

test('OUTPUT-2: our own sequences pass, and their copies in data do not', () => {
  const own = written('stderr', true, eraseLine) ?? ''
  assert.equal(own, '\u001b[1G\u001b[0K')
  assert.equal(written('stderr', true, own), '')
})

test('OUTPUT-3: piped data is exact', () => {
  const bytes = Buffer.from([0xff, 0x1b, 0])
  assert.equal(written('stdout', false, hostile), hostile)
  assert.deepEqual(written('stdout', false, bytes), bytes)
})

test('JSON and YAML on a terminal keep their values', async () => {
  const unit = fc.constantFrom(...'a[m;1\r\u001b\u0007\u007f\u0085\u009b'.split(''))
  const isKept = (value: string): void => {
    for (const text of [JSON.stringify({ value }), stringify({ value })]) {
      const shown = String(written('stdout', true, text))
      assert.doesNotMatch(shown, /[^\P{Cc}\n]/u)
      assert.deepEqual(parse(shown), { value })
    }
  }
  await fc.assert(fc.property(fc.string({ unit }), isKept), { numRuns: 50 })
})
