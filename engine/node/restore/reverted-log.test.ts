// Tests which backup counts as the newest if dates and log disagree. A failure means that a restore
// brings back an abandoned state, or one from before a wrong clock (BACKUP-31).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Manifest } from '#engine/cluster/backup/backup-folder'
import { hourMs, MemoryArchive } from '#engine/cluster/backup/testing/memory-archive'
import { orderBackups } from './reverted-log.ts'

const manual = { scheduleId: undefined }

function backup(hour: number, index: number, more: Partial<Manifest> = {}): Manifest {
  const parts = [{ group: 0, index, term: 1, rows: 0, checksum: 0, bytes: 0 }]
  const names = { backupId: '', clusterName: 'prod', scheduleId: '1a2b3c4d', version: 't' }
  const times = { foundedMs: 0, createdMs: hour * hourMs, completedMs: hour * hourMs }
  return { ...names, ...times, shards: 1, parts, ...more }
}

/** Each run says at which hour which entries of the metadata group were archived. */
async function assertOrder(
  newestFirst: readonly Manifest[],
  ...runs: (readonly [hour: number, after: number, last: number])[]
): Promise<void> {
  const source = new MemoryArchive()
  for (const [hour, after, last] of runs)
    source.addSegment(hour * hourMs, [{ group: 0, after, last }])
  for (const given of [newestFirst, newestFirst.toReversed()])
    assert.deepEqual(await orderBackups(source, given, 100 * hourMs), newestFirst)
}

test('the same backups are ordered by log after a wrong clock, and by date after a revert', async () => {
  const [first, further, later] = [backup(1, 5), backup(3, 30), backup(9, 20)]
  await assertOrder([further, later, first], [1, 0, 10], [9, 10, 22], [3, 22, 32])
  await assertOrder([later, further, first], [1, 0, 10], [2, 10, 22], [3, 22, 32], [9, 10, 22])
})

test('the two are told apart after retention has deleted the archive between them', async () => {
  const [further, later] = [backup(8, 90), backup(9, 20)]
  await assertOrder([further, later], [9, 10, 22], [8, 88, 92], [10, 92, 94])
  await assertOrder([later, further], [9, 10, 22], [8, 88, 92], [10, 22, 24])
})

test('a revert shows even if the live backup is not archived yet', async () => {
  await assertOrder([backup(9, 20), backup(4, 30), backup(1, 5)], [2, 0, 18], [3, 18, 32])
})

test('a revert shows even if the retained archive begins where the live log ends', async () => {
  await assertOrder([backup(9, 20), backup(4, 30)], [3.95, 22, 28], [4.01, 28, 32], [9, 10, 22])
  // This is one log, whose first backup after the correction of the clock has expired.
  await assertOrder([backup(4, 30), backup(9, 20), backup(1, 5)], [9, 10, 22], [3, 22, 32])
})

test('backups whose dates agree with the log are ordered without reading a file', async () => {
  const source = new MemoryArchive()
  source.addEntry(2 * hourMs, 6)
  await orderBackups(source, [backup(1, 5), backup(2, 9, manual), backup(3, 30)], 100 * hourMs)
  assert.equal(source.readCount, 0)
})

test('a manual backup of either branch does not hide the revert', async () => {
  await assertOrder([backup(10, 40, manual), backup(9, 20), backup(3, 30)])
  await assertOrder([backup(9, 20), backup(3, 30, manual), backup(1, 5)])
})

test('an abandoned backup at the same index does not win by its shards', async () => {
  const { parts } = backup(3, 20)
  const busy = backup(3, 20, { parts: [...parts, ...parts.map((one) => ({ ...one, group: 1 }))] })
  await assertOrder([backup(9, 20), busy])
})

test('without an archive, only an impossible date shows a wrong clock', async () => {
  await assertOrder([backup(9, 20), backup(3, 30)])
  await assertOrder([backup(3, 30), backup(720, 20)])
  await assertOrder([backup(-720, 30), backup(9, 20)])
})

test('a copy for a drill does not hide a server that was reverted after it', async () => {
  const copy = backup(5, 2 ** 32, { clusterName: 'prod2', scheduleId: 'ffffffff' })
  await assertOrder([backup(9, 20), backup(3, 30), copy])
})
