// Tests reading a file of records. A failure means that a torn or damaged file yields records that
// were never written, or skips some.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'node:test'
import { recordFile } from './record-file.ts'

test('whatever byte is cut off or changed, a prefix of the records is read', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-records-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'records')
  const file = recordFile(path)
  const read = (): string[] => file.read().map((record) => Buffer.from(record).toString())
  assert.deepEqual(read(), [])
  await file.replace([Buffer.from('gone')])
  await file.replace([Buffer.from('one')])
  await file.append([Buffer.from('two'), Buffer.from('six')])
  const all = ['one', 'two', 'six']
  const whole = readFileSync(path)
  writeFileSync(path, Buffer.concat([whole, Buffer.alloc(64)]))
  assert.deepEqual(read(), all)
  for (let at = 0; at < whole.length; at += 1) {
    const before = all.slice(0, Math.floor((at * all.length) / whole.length))
    writeFileSync(path, whole.subarray(0, at))
    assert.deepEqual(read(), before)
    writeFileSync(path, whole.with(at, (whole[at] ?? 0) ^ 0x10))
    assert.deepEqual(read(), before)
  }
})
