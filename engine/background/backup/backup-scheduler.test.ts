// Tests scheduled backups. A failure means that a due time gets no backup or several, or that a
// failed backup is retried without a pause.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { nextTurn, systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import {
  type BackupScheduleRecord,
  readBackupSchedule,
  putBackupSchedule,
} from '#engine/catalog/backup-schedule'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { backupSchema } from '#engine/kernel/backup-config'
import { createTicker } from '#engine/testing/job-ticker'
import { commitChanges } from '#engine/api/request/resource-calls'
import { BackupScheduler, findDueBackupTime, isReplacementDue } from './backup-scheduler.ts'

const minuteMs = 60_000
const hourMs = 60 * minuteMs
const daily = { everyMs: 24 * hourMs, offsetMs: 3 * hourMs }
const days = { everyMs: 24 * hourMs, offsetMs: 0 }
const done = { doneDueMs: 27 * hourMs, endedMs: 28 * hourMs, consecutiveFailures: 0 }

test('missed times are made up for by one backup (BACKUP-16)', () => {
  assert.equal(findDueBackupTime(done, daily, 51 * hourMs - 1), undefined)
  assert.equal(findDueBackupTime(done, daily, 51 * hourMs), 51 * hourMs)
  assert.equal(findDueBackupTime(done, daily, 110 * hourMs), 99 * hourMs)
})

test('a failed backup is tried again after a growing, bounded pause (BACKUP-16)', () => {
  const endedMs = 52 * hourMs
  for (const [consecutiveFailures, minutes] of [
    [1, 0.5],
    [3, 2],
    [5_000, 30],
  ] as const) {
    const failed = { ...done, endedMs, consecutiveFailures }
    assert.equal(findDueBackupTime(failed, daily, endedMs + minutes * minuteMs - 1), undefined)
    assert.equal(findDueBackupTime(failed, daily, endedMs + minutes * minuteMs), 51 * hourMs)
  }
})

test('a reload ends the pause after a failed backup', () => {
  const failed = { ...done, endedMs: 52 * hourMs, consecutiveFailures: 9, isRetryAsked: true }
  assert.equal(findDueBackupTime(failed, daily, 52 * hourMs + 1_000), 51 * hourMs)
})

test('a broken backup is replaced at once, but not in a tight loop (BACKUP-21)', () => {
  const lastBreak = { backupId: 'b', reason: '', atMs: hourMs, restorableMs: 0, count: 1 }
  const broken = { succeededId: 'b', destination: 'here', lastBreak }
  assert.ok(isReplacementDue(broken, 'here', hourMs))
  assert.ok(!isReplacementDue({ ...broken, succeededId: 'c' }, 'here', hourMs))
  const again = { ...broken, lastBreak: { ...lastBreak, count: 3 } }
  assert.ok(!isReplacementDue(again, 'here', hourMs + minuteMs - 1))
  assert.ok(isReplacementDue(again, 'here', hourMs + minuteMs))
  assert.ok(isReplacementDue({ ...again, isRetryAsked: true }, 'here', hourMs))
})

test('a backup is replaced when the settings change, unless 0.6.0 made it', () => {
  assert.ok(isReplacementDue({ succeededId: 'b', destination: 'here' }, 'there', 0))
  assert.ok(!isReplacementDue({ succeededId: 'b' }, 'there', 0))
})

test('a backup under a clock that was years ahead does not suspend the schedule', () => {
  const ahead = { ...done, doneDueMs: 90_000 * hourMs, endedMs: 90_001 * hourMs }
  assert.equal(findDueBackupTime(ahead, daily, 52 * hourMs), 51 * hourMs)
})

test('two nodes that both think they lead start one backup (BACKUP-15)', async () => {
  const store = new SoloTable()
  const config = backupSchema.parse({ location: '/unused', every: '1d' })
  const backups = {
    openStore: () => new DirectoryStore('/unused'),
    isChainEnded: () => false,
    keyFingerprints: () => ({}),
  }
  const warnings: string[] = []
  for (const seed of [1, 2]) {
    const random = createPrng(seed).range
    const context = { store, view: new ResourceView(store), clock: systemClock, random }
    const warn = (message: string): void => void warnings.push(message)
    const scheduler = new BackupScheduler(
      { ...context, leads: () => true, warn, ...backups },
      () => config,
    )
    createTicker(systemClock, scheduler.backgroundJobs())()
  }
  while (warnings.length + store.table.countOf('operation') < 2) await nextTurn(systemClock)
  assert.equal(store.table.countOf('operation'), 1)
  assert.ok(readBackupSchedule(store.table)?.running)
})

test('an archive whose chain has ended gets a backup before the next due time', async () => {
  const schedule = await runRoundAfterTodaysBackup({ isChainEnded: true })
  assert.ok(schedule.running)
})

// A node that starts without its share takes the archive for broken, and tries an extra backup.
// Once the share is back, the archive is fine, and only a new backup can end the failure's warning.
test('a failed extra backup is retried, even if its reason has gone (BACKUP-16)', async () => {
  const dueMs = Math.floor(systemClock.wallMs() / days.everyMs) * days.everyMs
  const running = { backupId: 'without-operation', dueMs }
  const schedule = await runRoundAfterTodaysBackup({ isChainEnded: false, running })
  assert.equal(schedule.consecutiveFailures, 1)
  assert.equal(findDueBackupTime(schedule, days, schedule.endedMs + 29_000), undefined)
  assert.notEqual(findDueBackupTime(schedule, days, schedule.endedMs + 30_000), undefined)
})

/** Returns the schedule's record after one round of a leader. */
async function runRoundAfterTodaysBackup(given: {
  readonly isChainEnded: boolean
  readonly running?: BackupScheduleRecord['running']
}): Promise<BackupScheduleRecord> {
  const store = new SoloTable()
  const config = backupSchema.parse({ location: '/unused', every: '1d' })
  const random = createPrng(1).range
  const context = { store, view: new ResourceView(store), clock: systemClock, random }
  const history = { endedId: '', endedMs: 0, succeededId: '', succeededMs: 0, failureCount: 0 }
  const schedule = { ...done, ...history, scheduleId: 'abcd', version: 0, running: given.running }
  const put = putBackupSchedule({ ...schedule, doneDueMs: systemClock.wallMs() })
  await commitChanges(context, { call: { timeoutMs: 5_000 }, requestId: '', method: '' }, () => [
    put,
  ])
  const backups = {
    openStore: () => new DirectoryStore('/unused'),
    isChainEnded: () => given.isChainEnded,
    keyFingerprints: () => ({}),
  }
  const options = { ...context, ...backups, leads: () => true, warn: () => {} }
  const scheduler = new BackupScheduler(options, () => config)
  createTicker(systemClock, scheduler.backgroundJobs())()
  // The table is in memory, so the round needs only a few turns of the event loop.
  for (let turns = 0; turns < 20; turns += 1) await nextTurn(systemClock)
  return defined(readBackupSchedule(store.table), 'the record was written above')
}
