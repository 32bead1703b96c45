// Tests which backup counts as the newest. A failure means that a restore prefers an older state
// because a clock was wrong, or a dead cluster because its log was longer (BACKUP-22).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import type { Manifest } from './backup-folder.ts'
import { sortNewestFirst } from './backup-order.ts'

const hourMs = 3_600_000
const nowMs = 100 * hourMs

function backup(hour: number, index: number, more: Partial<Manifest> = {}): Manifest {
  const parts = [{ group: 0, index, term: 1, rows: 0, checksum: 0, bytes: 0 }]
  const times = { createdMs: hour * hourMs, completedMs: hour * hourMs }
  return { backupId: '', clusterName: 'prod', shards: 1, version: 't', ...times, parts, ...more }
}

function assertOrder(...newestFirst: Manifest[]): void {
  assert.deepEqual(sortNewestFirst(newestFirst, nowMs), newestFirst)
  assert.deepEqual(sortNewestFirst(newestFirst.toReversed(), nowMs), newestFirst)
}

test("one cluster's backups are ordered by the log, whatever their dates and releases", async () => {
  const kind = fc.constantFrom<Partial<Manifest>>(
    { scheduleId: 'a' },
    { scheduleId: 'a', foundedMs: 0 },
    { foundedMs: 0 },
  )
  const property = fc.property(fc.array(fc.tuple(fc.nat(200), kind)), (drawn) =>
    assertOrder(...drawn.map(([hour, more], at) => backup(hour, 1_000 - at, more))),
  )
  await fc.assert(property)
})

test('a cluster that was created again under its name is newer, although its log is shorter', () => {
  assertOrder(backup(9, 5, { scheduleId: 'b' }), backup(1, 900, { scheduleId: 'a' }))
  assertOrder(backup(9, 5, { foundedMs: 8 * hourMs }), backup(1, 900, { foundedMs: 0 }))
  assertOrder(backup(9, 5, { foundedMs: 8 * hourMs, scheduleId: 'b' }), backup(1, 900))
  assertOrder(
    backup(10, 7),
    backup(9, 5, { scheduleId: 'b' }),
    backup(2, 901),
    backup(1, 900, { scheduleId: 'a' }),
  )
})

test('manual backups of earlier releases go by date, unless that is in the future', () => {
  assertOrder(backup(9, 5), backup(1, 900))
  assertOrder(backup(9, 5, { scheduleId: 'b' }), backup(1, 900))
  assertOrder(backup(9, 5), backup(1, 900, { scheduleId: 'a' }))
  assertOrder(backup(3, 30), backup(720, 20), backup(1, 10))
  assertOrder(backup(3, 30), backup(720, 20, { scheduleId: 'a' }))
})

test('a second restore under one name is newer than the first, although both have one founding', () => {
  const restored = (hour: number, index: number, more: Partial<Manifest> = {}): Manifest =>
    backup(hour, 2 ** 32 + index, { foundedMs: 0, ...more })
  assertOrder(restored(9, 5), restored(8, 900))
  assertOrder(
    restored(9, 5, { scheduleId: 'b' }),
    restored(8, 900),
    restored(1, 5, { scheduleId: 'a' }),
  )
  assertOrder(restored(9, 5), restored(1, 900, { scheduleId: 'a' }))
  assertOrder(restored(3, 30), restored(720, 20))
})

test('a wrong date does not hide the cluster that was restored from it', () => {
  const restored = backup(9, 2 ** 32 + 50, { clusterName: 'prod2' })
  assertOrder(restored, backup(2, 30, { foundedMs: 0 }), backup(50, 20, { foundedMs: 0 }))
  assertOrder(restored, backup(720, 20))
  // A copy for a drill does not hide the cluster that has gone on.
  assertOrder(backup(10, 60), restored)
})
