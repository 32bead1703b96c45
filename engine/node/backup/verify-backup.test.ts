// Tests the verification of a backup's contents. A failure means that a backup with correct
// checksums passes although no node could run from it.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { pack } from 'msgpackr'
import { type RaftGroupId, logIndex, type Term } from '#base/brand'
import { beginBackup, completeBackup } from '#engine/cluster/backup/backup-folder'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { partName, type PartSummary, writePart } from '#engine/cluster/backup/part-file'
import { createMembership } from '#engine/cluster/membership/member-record'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { encodeMeta, encodeTask } from '#engine/shard/codec/record-codec'
import { openShardSnapshot } from '#engine/shard/shard-snapshot'
import { anyDefinition, temporaryDirectory } from '#engine/testing/solo-shard'
import {
  emptyShardMeta,
  buildInitialTask,
  noFamily,
  plainTask,
  type ShardMeta,
  TaskCounts,
} from '#machine'
import { keys, openStateStore } from '#storage'
import { readCompleteManifest } from '../restore/restore-point.ts'
import { verifyByRestoring } from './verify-backup.ts'

const shard = 1 as RaftGroupId
const made = { key: 'default/a', definition: anyDefinition, requests: [], origin: undefined }
const task = buildInitialTask(made, { number: 1, atMs: 1 })

function countsIn(queue: string): ShardMeta['counts'] {
  const counts = new TaskCounts([])
  counts.add(task, queue, task.state)
  return counts.snapshot()
}

/** Backs up a shard with one task row, and verifies that backup. */
async function verify(t: TestContext, head: Partial<ShardMeta>, row = encodeTask(task)) {
  const store = await openStateStore(temporaryDirectory(t))
  const meta = { index: logIndex(9), term: 2 as Term, membership: createMembership([]) }
  const counted = { ...emptyShardMeta, taskCount: 1, counts: countsIn(anyDefinition.queue) }
  const batch = store.batch()
  batch.put(keys.metaKey(0 as RaftGroupId), pack({ ...meta, state: emptyTopology }))
  batch.put(keys.metaKey(shard), encodeMeta({ shard: { ...counted, ...head }, ...meta }))
  batch.put(keys.taskKey(shard, task.key), row)
  await store.write(batch)
  const source = new DirectoryStore(temporaryDirectory(t))
  const backupId = '20261127T132600Z-1a2b3c4d'
  const begun = { backupId, clusterName: 'scratch', shards: 1, version: 't', createdMs: 5 }
  await beginBackup(source, begun)
  const parts: PartSummary[] = []
  for (const raftGroup of [0 as RaftGroupId, shard]) {
    const cut = openShardSnapshot({ store, group: raftGroup, meta })
    const content = { chunks: cut.chunks(0), writer: 'n', recipients: [], wrote: async () => {} }
    parts.push(await writePart({ store: source, backupId, file: partName(raftGroup) }, content))
    await cut.close()
  }
  await store.close()
  const manifest = { ...begun, completedMs: 8, parts }
  await completeBackup(source, manifest)
  const scratch = temporaryDirectory(t)
  return await verifyByRestoring({ source, s3: { addressing: 'path' }, manifest, scratch })
}

test('verification reports the contents of the restored backup', async (t) => {
  const contents = await verify(t, {})
  assert.partialDeepStrictEqual(contents, { rows: 3, tasks: 1, tasksByState: { PENDING: 1 } })
})

test('a missing, miscounted or unreadable task is found', async (t) => {
  await assert.rejects(verify(t, { taskCount: 2 }), /group 1 .* the number of tasks: 1, not 2/)
  await assert.rejects(verify(t, { counts: countsIn('other') }), /the tasks by queue and state/)
  await assert.rejects(verify(t, {}, Buffer.from('no task')), { code: 'BACKUP_DAMAGED' })
})

test('GROUP-1: a parent that would wait for a child which the backup lacks is found', async (t) => {
  const tally = { unfinished: 1, completed: 0, failed: 0, cancelled: 0 }
  const before = {
    ...tally,
    state: 'SEALED',
    toleratedFailures: 0,
    timeoutMs: 9,
    sinceMs: 1,
  } as const
  const row = encodeTask({ ...task, extra: { ...plainTask, family: { ...noFamily, before } } })
  await assert.rejects(verify(t, {}, row), /task default\/a counts 1 unfinished tasks, but has 0/)
})

test('a backup is found under the name that its folder was given', async (t) => {
  const source = new DirectoryStore(temporaryDirectory(t))
  const backupId = 'before-the-upgrade'
  const begun = { backupId, clusterName: 'c', shards: 1, version: 't', createdMs: 5 }
  await beginBackup(source, begun)
  await completeBackup(source, { ...begun, completedMs: 8, parts: [] })
  assert.equal((await readCompleteManifest(source, backupId)).backupId, backupId)
  await assert.rejects(readCompleteManifest(source, 'latest'), /no backup latest .*backup list/)
})
