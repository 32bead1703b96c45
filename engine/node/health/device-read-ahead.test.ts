// Tests the advice on a device's read-ahead. A failure means that the operator gets none, or is
// sent to the wrong file.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { adviseOnReadAhead } from './device-read-ahead.ts'

const skip = process.platform !== 'linux'

test("a partition's advice names the setting of its disk, if that is unusually large", {
  skip,
}, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'schedd-device-'))
  t.after(() => rmSync(root, { recursive: true }))
  assert.equal(await adviseOnReadAhead(root, root), undefined)
  for (const folder of ['sys/dev/block', 'sda/sda1', 'sda/queue']) {
    mkdirSync(join(root, folder), { recursive: true })
  }
  // In hex, Linux writes the three digits of the major number between those of the minor one.
  const hex = statSync(root).dev.toString(16).padStart(8, '0')
  const parts = [hex.slice(3, 6), hex.slice(0, 3) + hex.slice(6)]
  const device = parts.map((digits) => Number.parseInt(digits, 16)).join(':')
  symlinkSync(join(root, 'sda/sda1'), join(root, 'sys/dev/block', device))
  writeFileSync(join(root, 'sda/queue/read_ahead_kb'), '128\n')
  assert.equal(await adviseOnReadAhead(root, root), undefined)
  writeFileSync(join(root, 'sda/queue/read_ahead_kb'), '4096\n')
  assert.match(String(await adviseOnReadAhead(root, root)), /4096 KiB.*sda\/queue\/read_ahead_kb/)
})
