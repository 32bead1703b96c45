// Tests the reported health of backups. A failure means that failing backups go unreported, or that
// working ones raise an alarm.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { listBackupFindings, listBackupWarnings } from './backup-health.ts'

const nowMs = 3_600_000
const good = { consecutiveFailures: 0, succeededId: 'b', succeededMs: 1 }
const [on, off] = [{ isScheduled: true }, { isScheduled: false }]
const behind = (ms: number) => ({ ...on, archivedMs: nowMs - ms })

function said(
  schedule: Parameters<typeof listBackupWarnings>[1],
  ...nodes: NodeReport['backup'][]
): string {
  const reports = new Map(nodes.map((backup, at) => [at + 1, { backup }]))
  const warnings = listBackupWarnings(reports, schedule, nowMs)
  return warnings.map(({ title }) => title).join('; ')
}

test('a failure is told until a backup succeeds, or none is wanted', () => {
  const failing = { ...good, consecutiveFailures: 2 }
  assert.equal(said(failing, on), 'the last scheduled backup failed (2 in a row)')
  assert.equal(said(good, on), '')
  assert.equal(said(failing, off), 'no backups are scheduled')
})

test('the archive is as far as the best informed node knows, from the first backup on', () => {
  assert.equal(said(good, behind(nowMs), behind(130_000)), 'the continuous backup is 2 min behind')
  assert.equal(said(good, behind(nowMs), behind(60_000)), '')
  assert.equal(said(undefined, behind(nowMs)), 'no scheduled backup is complete yet')
  assert.equal(said({ ...good, succeededMs: nowMs - 1_000 }, behind(nowMs)), '')
})

test('nodes that lack the setting are named, but not those too old to tell', () => {
  const expected = 'node 2 lacks backup.continuous; node 3 lacks backup.every'
  assert.equal(said(good, behind(0), on, off, undefined), expected)
})

test('a node that backs up elsewhere, or to other keys, is named', () => {
  const [here, there] = [
    { ...on, destination: 'here' },
    { ...on, destination: 'there' },
  ]
  assert.match(said(good, on, here, here, there), /^node 4 has another backup.location .* node 2$/)
})

test('a broken chain is reported until an hour after it was found', () => {
  const lastBreak = { backupId: 'b', reason: '', atMs: 0, restorableMs: 0, count: 1 }
  assert.match(said({ ...good, lastBreak }, on), /is broken, and no new backup is complete yet/)
  const replaced = { ...good, succeededId: 'c' }
  assert.match(said({ ...replaced, lastBreak: { ...lastBreak, atMs: 1 } }, on), /has replaced it/)
  assert.equal(said({ ...replaced, lastBreak }, on), '')
  const proof = { restorableMs: 0, obstacle: 'no answer' }
  assert.equal(said(good, on, { ...on, proof }), 'the backups can not be checked')
})

test('a reload is advised while a backup is broken, but not once it has been replaced', () => {
  const lastBreak = { backupId: 'b', reason: '', atMs: nowMs, restorableMs: 0, count: 1 }
  const advise = (succeededId: string): string => {
    const schedule = { ...good, succeededId, lastBreak }
    const [found] = listBackupFindings(new Map([[1, { backup: on }]]), schedule, nowMs)
    return found?.problem?.remedy ?? ''
  }
  assert.match(advise('b'), /reload the nodes/)
  assert.match(advise('c'), /^Find out what broke it/)
})
