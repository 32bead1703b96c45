// Tests the retention of backups. A failure means that it deletes a backup that is still needed, or
// one that the schedule did not create.

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import * as fc from '#fast-check'
import { formatBackupId, beginBackup, completeBackup } from './backup-folder.ts'
import { DirectoryStore } from './directory-store.ts'
import { partName } from './part-file.ts'
import { findExpiredBackups, pruneBackups } from './retention.ts'

const hourMs = 3_600_000
const hourly = { everyMs: hourMs, offsetMs: 0 }
const scheduleId = '0a0b0c0d'

function locationFor(t: TestContext) {
  const store = new DirectoryStore(temporaryDirectory(t))
  async function add(
    hour: number,
    more: object = {},
    { suffix = scheduleId, isComplete = true, index = hour } = {},
  ) {
    const createdMs = hour * hourMs
    const backupId = formatBackupId(createdMs, suffix)
    const begun = {
      backupId,
      clusterName: 'c',
      shards: 0,
      version: 't',
      createdMs,
      scheduleId,
      ...more,
    }
    await beginBackup(store, begun)
    await store.write(backupId, partName(0), [Buffer.from('abc')])
    const parts = [{ group: 0, index, term: 1, rows: 0, checksum: 0, bytes: 3 }]
    if (isComplete) await completeBackup(store, { ...begun, completedMs: createdMs, parts })
    return backupId
  }
  const prune = (succeededId: string, endedId = succeededId, keepLast = 1) =>
    pruneBackups(store, { scheduleId, endedId, succeededId, keepLast, keepDays: 0, ...hourly })
  const path = (...names: string[]): string => join(store.location, ...names)
  return { add, prune, path, names: (...names: string[]) => readdirSync(path(...names)).sort() }
}

test("only the schedule's own backups are deleted (BACKUP-13)", async (t) => {
  const { add, prune, path, names } = locationFor(t)
  const others = [
    await add(1, { scheduleId: undefined }, { suffix: '11111111' }),
    await add(2, { scheduleId: undefined }, { suffix: '11111111', isComplete: false }),
    await add(3, { scheduleId: '22222222' }, { suffix: '22222222' }),
    // This manual backup happens to have the schedule's suffix.
    await add(4, { scheduleId: undefined }),
    // A copy that somebody has renamed in order to keep it.
    await add(5, {}, { suffix: '33333333' }),
  ]
  const damaged = await add(6)
  writeFileSync(path(damaged, 'manifest.json'), 'null')
  const annotated = await add(7)
  writeFileSync(path(annotated, 'notes.tmp'), 'mine')
  await add(8)
  const newest = await add(9)
  await prune(newest)
  assert.deepEqual(names(), [...others, damaged, annotated, newest])
  assert.deepEqual(names(annotated), ['notes.tmp'])
  assert.equal(names(damaged).length, 3)
})

test('leftovers of crashes go, and the backup under way stays', async (t) => {
  const { add, prune, path, names } = locationFor(t)
  mkdirSync(path(formatBackupId(hourMs, scheduleId)))
  const good = await add(2)
  writeFileSync(path(good, 'shard-00000.part.node-3.tmp'), '')
  writeFileSync(path(good, partName(0, { node: 2 })), '')
  const failed = await add(3, {}, { isComplete: false })
  writeFileSync(path(failed, 'shard-00001.part.age.node-1.tmp'), '')
  const running = await add(4, {}, { isComplete: false })
  await prune(good, failed)
  assert.deepEqual(names(), [good, running])
  assert.deepEqual(names(good), ['begun.json', 'manifest.json', partName(0)])
})

test('nothing complete is deleted unless the last success is whole (BACKUP-14)', async (t) => {
  const { add, prune, path, names } = locationFor(t)
  const all = [await add(1), await add(2), await add(3)] as const
  await prune('', all[2])
  rmSync(path(all[2], partName(0)))
  await assert.rejects(prune(all[2]), /shard-00000.part is damaged: it is not there/)
  rmSync(path(all[2], 'manifest.json'))
  await prune(all[2])
  assert.deepEqual(names(), all)
})

test('a backup from a slow clock stays while a restore needs it (BACKUP-14)', async (t) => {
  const { add, prune, names } = locationFor(t)
  const before = await add(100)
  const slow = await add(1, {}, { index: 101 })
  const stillSlow = await add(2, {}, { index: 102 })
  // A deposed leader may still prune after the backup that it knows as the last.
  await prune(before)
  assert.deepEqual(names(), [slow, stillSlow, before])
  const after = await add(101, {}, { index: 103 })
  await prune(after, after, 2)
  assert.deepEqual(names(), [slow, before, after])
  await prune(after)
  assert.deepEqual(names(), [after])
})

test('the newest ones stay, and the last of each recent day (BACKUP-14)', async () => {
  const hours = fc.uniqueArray(fc.nat(24 * 12), { minLength: 1, maxLength: 40 })
  const rule = fc.record({ keepLast: fc.integer({ min: 1, max: 5 }), keepDays: fc.nat(6) })
  const property = fc.property(hours, rule, fc.nat(), (given, { keepLast, keepDays }, pick) => {
    const sorted = given.toSorted((a, b) => b - a)
    const backups = sorted.map((hour) => ({ hour, createdMs: hour * hourMs }))
    const newest = backups[pick % backups.length] as (typeof backups)[number]
    const past = sorted.filter((hour) => hour <= newest.hour)
    const kept = new Set(past.slice(0, keepLast))
    for (let back = 0; back <= keepDays; back += 1) {
      const day = Math.floor(newest.hour / 24) - back
      kept.add(Math.max(...past.filter((hour) => Math.floor(hour / 24) === day)))
    }
    const expired = findExpiredBackups(backups, newest, { keepLast, keepDays, ...hourly }).map(
      ({ hour }) => hour,
    )
    assert.deepEqual(
      expired,
      past.filter((hour) => !kept.has(hour)),
    )
  })
  await fc.assert(property, { numRuns: 500 })
})

test('backups that begin new chains count as one with that of their due time', () => {
  const backups = [17, 16, 15, 13, 12, 7, 6, 1].map((hour) => ({ hour, createdMs: hour * hourMs }))
  const [newest] = backups
  assert.ok(newest)
  const rule = { keepLast: 2, keepDays: 0, everyMs: 6 * hourMs, offsetMs: hourMs }
  const expired = findExpiredBackups(backups, newest, rule).map(({ hour }) => hour)
  assert.deepEqual(expired, [6, 1])
})
