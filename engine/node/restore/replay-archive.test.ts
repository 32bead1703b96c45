// Tests replaying the archived log. A failure means that a restore overlooks a gap or damage,
// applies an entry twice or stops at the wrong time, or that retention deletes segments that a
// backup needs.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { type RaftGroupId, logIndex, type Term } from '#base/brand'
import { systemClock } from '#base/clock'
import { ArchiveReader } from '#engine/cluster/backup/archive-reader'
import { encodeSegment, type Run, buildSegmentPath } from '#engine/cluster/backup/archive-segment'
import { surveyArchive } from '#engine/cluster/backup/archive-survey'
import { formatBackupId, beginBackup, completeBackup } from '#engine/cluster/backup/backup-folder'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { partName } from '#engine/cluster/backup/part-file'
import { pruneBackups } from '#engine/cluster/backup/retention'
import { backupMs, MemoryArchive } from '#engine/cluster/backup/testing/memory-archive'
import { commandToFields, encodeBatch } from '#engine/shard/codec/command-codec'
import { decodeMeta } from '#engine/shard/codec/record-codec'
import { anyDefinition, temporaryDirectory, temporaryStore } from '#engine/testing/solo-shard'
import { createPlainSchedule, fireOccurrence } from '#engine/machine/testing/plain-schedule'
import { buildBucketKey, type Command, latestLevel, occurrenceKey } from '#machine'
import { keys, type StateStore } from '#storage'
import { openOfflineRaftGroup } from './offline-raft-group.ts'
import { replayArchive } from './replay-archive.ts'
import { choosePoint } from './restore-point.ts'

const shard = 1 as RaftGroupId
const scheduleId = '1a2b3c4d'
const hourMs = 3_600_000
const part = { index: 0, term: 0, rows: 0, checksum: 0, bytes: 0 }

function manifestAt(createdMs: number) {
  const backupId = formatBackupId(createdMs, scheduleId)
  const parts = [0, shard].map((raftGroup) => ({ ...part, group: raftGroup }))
  const times = { createdMs, completedMs: createdMs }
  return { backupId, scheduleId, clusterName: 'c', shards: 1, version: 't', parts, ...times }
}

type Written = Omit<Run, 'group'> & {
  readonly prefix?: string
  /** Further commands for each of the run's entries. */
  readonly more?: readonly Command[]
}

/** One segment for each run. Entry n creates a task at second n, and spends an hourly token. */
async function archiveOf(t: TestContext, runs: readonly Written[]) {
  const source = new DirectoryStore(temporaryDirectory(t))
  const paths: string[] = []
  for (const [at, { prefix = 'n/', more = [], ...run }] of runs.entries()) {
    const entries = Array.from({ length: run.last - run.after }, (_, i) => {
      const index = logIndex(run.after + i + 1)
      const task = { key: `${prefix}${index}`, definition: anyDefinition, requestHash: 0 }
      const buckets = [{ scope: 'n/q', fullAtMs: index * hourMs }]
      const payload = encodeBatch(index * 1_000, [
        commandToFields({ type: 'CreateTask', ...task }),
        commandToFields({ type: 'StoreBuckets', buckets }),
        ...more.map(commandToFields),
      ])
      return { index, term: 1 as Term, kind: 'command', payload } as const
    })
    const completeMs = run.last * 1_000
    const content = {
      level: 1,
      cutMs: 99_000,
      runs: [{ ...run, group: shard, completeMs, entries }],
    }
    const { folder, name } = buildSegmentPath(scheduleId, at, 'node-1-00000000')
    await source.prepare(folder)
    await source.write(folder, name, encodeSegment(content, undefined))
    paths.push(join(source.location, folder, name))
  }
  const restore = async (toMs?: number, into?: StateStore) => {
    const survey = await surveyArchive(source, manifestAt(0))
    assert.ok(survey)
    const store = into ?? (await temporaryStore(t))
    const reader = new ArchiveReader(source, survey)
    await replayArchive({ store, reader, groups: [shard], toMs, completeMs: 0 })
    const { taskCount } = decodeMeta(store.get(keys.metaKey(shard)) ?? Buffer.of()).shard
    return { taskCount, ...survey.groups[shard], problems: survey.problems.join() }
  }
  return { source, paths, restore }
}

const span = (after: number, last: number): Written => ({ after, last })

test('overlaps and a gap that was filled later are replayed once, to the given time', async (t) => {
  const { restore } = await archiveOf(t, [span(0, 3), span(6, 9), span(2, 4), span(4, 7)])
  const whole = { taskCount: 9, last: 9, highest: 9, completeMs: 9_000, problems: '' }
  assert.deepEqual(await restore(), whole)
  assert.equal((await restore(7_000)).taskCount, 7)
})

test('tokens that were spent after the restored point stay spent (ARCHIVE-9)', async (t) => {
  const { restore } = await archiveOf(t, [span(0, 3), span(6, 9), span(3, 5)])
  const store = await temporaryStore(t)
  assert.equal((await restore(2_000, store)).taskCount, 2)
  const restored = await openOfflineRaftGroup(store, shard)
  const bucket = restored.machine?.readReservation(buildBucketKey('n/q'))
  await restored.close()
  assert.equal(bucket?.untilMs, 9 * hourMs)
})

test('a replay brings back the outcomes of the runs that it removes (OUTCOME-3)', async (t) => {
  const key = 'n/s'
  const fields = { key, spec: anyDefinition.spec, template: anyDefinition, requestHash: 0 }
  const run = { key: occurrenceKey(key, 500), expectedVersion: 0, requestHash: 0 }
  const more: Command[] = [
    { type: 'RaiseLevel', level: latestLevel },
    createPlainSchedule({ ...fields, nextNominalMs: 500 }),
    fireOccurrence({ key, expectedVersion: 1, nominalMs: 500, fireAtMs: 500, nextNominalMs: 0 }),
    { type: 'DeleteTask', ...run, force: true, memoryMs: 0 },
  ]
  const { restore } = await archiveOf(t, [{ ...span(0, 1), more }])
  const store = await temporaryStore(t)
  await restore(undefined, store)
  const restored = await openOfflineRaftGroup(store, shard)
  const outcomes = restored.machine?.readRememberedOutcomes(key)?.outcomes
  await restored.close()
  assert.deepEqual(
    outcomes?.map(({ nominalMs, state }) => [nominalMs, state]),
    [[500, 'CANCELLED']],
  )
})

test('a damaged segment is a gap, and nothing after it is restored (ARCHIVE-6)', async (t) => {
  const { restore, paths } = await archiveOf(t, [span(0, 3), span(3, 5), span(5, 9)])
  const path = paths[1] ?? ''
  const bytes = readFileSync(path)
  bytes.writeUInt8(bytes.readUInt8(bytes.length - 9) ^ 1, bytes.length - 9)
  writeFileSync(path, bytes)
  const { problems, ...reach } = await restore()
  assert.deepEqual(reach, { taskCount: 3, last: 3, highest: 9, completeMs: 3_000 })
  assert.match(problems, /fails its checksum,the archive of shard 1 has a gap after entry 3/)
})

/** Adds a scheduled backup before entry 1, and a manual one whose parts have these indexes. */
async function addBackups(
  source: DirectoryStore,
  manualMs: number,
  indexes: readonly number[],
  foundedMs?: number,
) {
  const scheduled = { ...manifestAt(0), ...(foundedMs !== undefined && { foundedMs }) }
  const { scheduleId: _, parts, ...rest } = manifestAt(manualMs)
  const manual = {
    ...rest,
    foundedMs,
    parts: parts.map((one) => ({ ...one, index: indexes[one.group] ?? 0 })),
  }
  for (const manifest of [scheduled, manual]) {
    await beginBackup(source, manifest)
    for (const raftGroup of [0, shard])
      await source.write(manifest.backupId, partName(raftGroup), [])
    await completeBackup(source, manifest)
  }
  return { scheduled, manual }
}

test('a restore that picks a newer manual backup reports the archive that it passed over', async (t) => {
  const { source } = await archiveOf(t, [span(0, 3), span(5, 9)])
  const { scheduled, manual } = await addBackups(source, 4_000, [1, 4])
  const { manifest, passedOver } = await choosePoint(source, {})
  assert.equal(manifest.backupId, manual.backupId)
  assert.partialDeepStrictEqual(passedOver, { manifest: scheduled, endMs: 99_000 })
  assert.match(passedOver?.archive?.problems.join() ?? '', /shard 1 has a gap after entry 3/)
})

test('the log decides between a manual backup and the archive, and not the date (BACKUP-22)', async (t) => {
  const fast = await archiveOf(t, [span(0, 9)])
  const { scheduled } = await addBackups(fast.source, 720 * hourMs, [0, 4], 0)
  assert.equal((await choosePoint(fast.source, {})).manifest.backupId, scheduled.backupId)
  const slow = await archiveOf(t, [span(0, 9)])
  const { manual } = await addBackups(slow.source, -hourMs, [1, 12], 0)
  assert.equal((await choosePoint(slow.source, {})).manifest.backupId, manual.backupId)
})

test("an earlier release's backups may be of a cluster that was created again, so the log does not decide", async (t) => {
  const newManual = await archiveOf(t, [span(0, 9)])
  const { manual } = await addBackups(newManual.source, 720 * hourMs, [0, 4])
  assert.partialDeepStrictEqual(await choosePoint(newManual.source, {}), {
    manifest: { backupId: manual.backupId },
    passedOver: { manifest: { scheduleId } },
  })
  const oldManual = await archiveOf(t, [span(0, 9)])
  const added = await addBackups(oldManual.source, -hourMs, [1, 12])
  const both = new RegExp(`${added.scheduled.backupId} .*${added.manual.backupId} `)
  await assert.rejects(choosePoint(oldManual.source, {}), both)
})

test("one node's fast clock does not move the end of the archive (ARCHIVE-14)", async () => {
  const source = new MemoryArchive()
  await source.addBackup()
  source.addEntry(backupMs + 4_000, 1)
  source.addSegment(backupMs + 720 * hourMs, [{ group: 1, after: 1, last: 1 }])
  const point = await choosePoint(source, { clock: { ...systemClock, wallMs: () => backupMs } })
  assert.deepEqual([point.completeMs, point.endMs], [backupMs + 4_000, backupMs + 4_000])
})

test('a healthy restore reads each manifest once, and only the archive after its backup', async () => {
  const source = new MemoryArchive()
  const { backupId } = await source.addBackup()
  await source.write(formatBackupId(0, scheduleId), 'begun.json', [])
  source.addEntry(backupMs - hourMs, 1)
  for (const index of [1, 2, 3]) source.addEntry(backupMs + index * 4_000, index)
  await choosePoint(source, {})
  assert.equal(source.readCount, 2 + 3)
  source.readCount = 0
  await choosePoint(source, { backupId })
  assert.equal(source.readCount, 1 + 3)
})

test('an archive of a different history is detected by overlapping entries or by the state hash (ARCHIVE-7)', async (t) => {
  const mixed = await archiveOf(t, [span(0, 3), { ...span(2, 4), prefix: 'm/' }])
  await assert.rejects(mixed.restore(), /entry 3 of group 1 differs/)
  const diverged = await archiveOf(t, [{ ...span(0, 3), digest: [1, 2] }])
  await assert.rejects(diverged.restore(), /does not reach the state/)
})

test('retention keeps the archive from the oldest kept backup on (ARCHIVE-10)', async (t) => {
  const store = new DirectoryStore(temporaryDirectory(t))
  const manifests = [1, 3, 5].map((hour) => ({ ...manifestAt(hour * hourMs), parts: [] }))
  for (const manifest of manifests) {
    await beginBackup(store, manifest)
    await completeBackup(store, manifest)
  }
  const own = [1, 2, 4].map((hour) =>
    buildSegmentPath(scheduleId, hour * hourMs, 'node-1-00000000'),
  )
  const places = [...own, buildSegmentPath('ffffffff', 0, 'node-1-00000000')]
  for (const { folder, name } of places) {
    await store.prepare(folder)
    await store.write(folder, name, [])
  }
  const id = manifests[2]?.backupId ?? ''
  const rule = { keepLast: 2, keepDays: 0, everyMs: hourMs, offsetMs: 0 }
  await pruneBackups(store, { scheduleId, endedId: id, succeededId: id, ...rule })
  const left = (await store.folders()).filter((folder) => folder.startsWith('archive-')).sort()
  assert.deepEqual(
    left,
    places.slice(1).map(({ folder }) => folder),
  )
})
