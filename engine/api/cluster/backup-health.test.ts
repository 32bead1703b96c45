// Tests the reported health of backups. A failure means that failing backups go unreported, or that
// working ones raise an alarm.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { listBackupWarnings } from './backup-health.ts'

const nowMs = 3_600_000
const good = { consecutiveFailures: 0, succeededMs: 1 }
const [on, off] = [{ isScheduled: true }, { isScheduled: false }]
const behind = (ms: number) => ({ ...on, archivedMs: nowMs - ms })

function said(schedule: typeof good | undefined, ...nodes: NodeReport['backup'][]): string {
  const reports = new Map(nodes.map((backup, at) => [at + 1, { backup }]))
  const warnings = listBackupWarnings(reports, schedule, nowMs)
  return warnings.map((warning) => warning.split(':')[0]).join('; ')
}

test('a failure is told until a backup succeeds, or none is wanted', () => {
  const failing = { ...good, consecutiveFailures: 2 }
  assert.equal(said(failing, on), 'the last scheduled backup failed (2 in a row)')
  assert.equal(said(good, on), '')
  assert.equal(said(failing, off), '')
})

test('the archive is as far as the best informed node knows, from the first backup on', () => {
  assert.equal(said(good, behind(nowMs), behind(130_000)), 'the continuous backup is 2 min behind')
  assert.equal(said(good, behind(nowMs), behind(60_000)), '')
  assert.equal(said(undefined, behind(nowMs)), '')
  assert.equal(said({ ...good, succeededMs: nowMs - 1_000 }, behind(nowMs)), '')
})

test('nodes that lack the setting are named, but not those too old to tell', () => {
  const expected = 'node 2 lacks backup.continuous; node 3 lacks backup.every'
  assert.equal(said(good, behind(0), on, off, undefined), expected)
})
