// Tests writing and restoring backups. A failure means that a damaged or partial backup is
// accepted, or that the restored cluster loses data or reuses numbers that the old cluster issued.
// Run: slow

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Packr } from 'msgpackr'
import { type RaftGroupId, logIndex, type LogIndex, type NodeId, type Term } from '#base/brand'
import {
  beginBackup,
  completeBackup,
  listBackups,
  type Manifest,
  readManifest,
  verifyPart,
} from '#engine/cluster/backup/backup-folder'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { compressOffThread, packChunks, unpackChunk } from '#engine/cluster/backup/part-compression'
import { partName, type PartSummary, readPart, writePart } from '#engine/cluster/backup/part-file'
import { createMembership } from '#engine/cluster/membership/member-record'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { parseConfig } from '#engine/kernel/config'
import { decodeMeta, encodeMeta } from '#engine/shard/codec/record-codec'
import { openShardSnapshot } from '#engine/shard/shard-snapshot'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { emptyShardMeta } from '#machine'
import { chunkBytesMax, keys, openStateStore, openWal, type StateStore } from '#storage'
import { indexRaise, restoreBackup } from './restore-backup.ts'

const backupId = '20261127T132600Z-1a2b3c4d'
const begun = { backupId, clusterName: 'old', shards: 2, version: 't', createdMs: 5 }
const old = createMembership([1, 2, 3] as NodeId[])
const storeAt = (location: string) => new DirectoryStore(location)
const placeOf = (location: string, raftGroup: number) => ({
  store: storeAt(location),
  backupId,
  file: partName(raftGroup),
})
const plain = { writer: 'n', recipients: [], wrote: async () => {} }
const packr = new Packr({ useRecords: false })
const keptFields = {
  format: 3,
  backfill: { belowNumber: 9, afterKey: 'a/b' },
  oldBacklog: { untilMs: 7, queues: ['a/mail'], earlyMs: [3] },
} as const

/** Creates a store with the metadata group and two shards. */
async function sourceOf(t: TestContext): Promise<StateStore> {
  const store = await openStateStore(temporaryDirectory(t))
  t.after(() => store.close())
  const batch = store.batch()
  const state = { ...emptyTopology, clusterName: 'old', shards: 2, drains: [{ node: 1 }] }
  const directory = { index: 40, term: 3, membership: old, state }
  batch.put(keys.metaKey(0 as RaftGroupId), packr.pack(directory))
  for (const raftGroup of [1, 2] as RaftGroupId[]) {
    const shard = { ...emptyShardMeta, appliedIndex: 70 + raftGroup, appliedTerm: 6, clockMs: 9 }
    const packed = raftGroup === 2 ? keptFields : {}
    batch.put(keys.metaKey(raftGroup), encodeMeta({ shard, membership: old, ...packed }))
    for (let i = 0; i < 3_000; i += 1) {
      batch.put(keys.liveKey(raftGroup, Buffer.from(`t${i}`)), Buffer.alloc(200, i + raftGroup))
    }
  }
  await store.write(batch)
  return store
}

async function backUp(
  t: TestContext,
  store: StateStore,
  compressedGroup = 2,
): Promise<{ location: string; parts: PartSummary[] }> {
  const location = temporaryDirectory(t)
  await beginBackup(storeAt(location), begun)
  const parts: PartSummary[] = []
  for (const raftGroup of [0, 1, 2] as RaftGroupId[]) {
    const at = {
      index: logIndex(raftGroup === 0 ? 40 : 70 + raftGroup),
      term: (raftGroup === 0 ? 3 : 6) as Term,
    }
    const cut = openShardSnapshot({ store, group: raftGroup, meta: { ...at, membership: old } })
    // A backup has parts of both kinds if an upgrade is finalized while it runs.
    const compress = raftGroup === compressedGroup ? compressOffThread : undefined
    parts.push(
      await writePart(placeOf(location, raftGroup), { ...plain, compress, chunks: cut.chunks(0) }),
    )
    await cut.close()
  }
  return { location, parts }
}

async function wholeBackup(t: TestContext): Promise<{ location: string; manifest: Manifest }> {
  const { location, parts } = await backUp(t, await sourceOf(t))
  const manifest = { ...begun, completedMs: 8, parts }
  await completeBackup(storeAt(location), manifest)
  return { location, manifest }
}

test('a part is read as it was written', async (t) => {
  const { location, parts } = await backUp(t, await sourceOf(t))
  let rows = 0
  const summary = await readPart(placeOf(location, 2), {
    take: async (some) => void (rows += some.length),
  })
  assert.deepEqual(summary, parts[2])
  assert.equal(rows, 3_001)
  assert.ok(summary.bytes < (parts[1]?.bytes ?? 0) / 5, 'it is compressed')
  assert.equal(summary.index, 72)
})

test('chunks that do not shrink survive compressors that are used again', async () => {
  const chunks = Array.from({ length: 30 }, (_, at) => randomBytes(chunkBytesMax - at * 999))
  const packed: Uint8Array[] = []
  const source = ReadableStream.from(chunks)
  for await (const one of packChunks(source, compressOffThread)) packed.push(one)
  assert.ok(chunks.every((chunk, at) => unpackChunk(Buffer.from(packed[at] ?? [])).equals(chunk)))
})

test('any flipped bit, missing byte or extra byte in a part is detected', async (t) => {
  for (const compressedGroup of [2, 0]) await damageFirstPart(t, compressedGroup)
})

async function damageFirstPart(t: TestContext, compressedGroup: number): Promise<void> {
  const { location, parts } = await backUp(t, await sourceOf(t), compressedGroup)
  const path = join(location, backupId, partName(0))
  const good = readFileSync(path)
  assert.equal(good.length, parts[0]?.bytes)
  for (let at = 0; at < good.length; at += 1) {
    const bad = Buffer.from(good)
    bad[at] = (bad[at] as number) ^ (1 << (at % 8))
    writeFileSync(path, bad)
    await assert.rejects(readPart(placeOf(location, 0)), { code: 'BACKUP_DAMAGED' }, `byte ${at}`)
  }
  for (const bad of [
    good.subarray(0, -1),
    Buffer.concat([good, Buffer.from('x')]),
    Buffer.alloc(0),
  ]) {
    writeFileSync(path, bad)
    await assert.rejects(readPart(placeOf(location, 0)), { code: 'BACKUP_DAMAGED' })
  }
}

test('a part whose write is interrupted leaves no file (BACKUP-1)', async (t) => {
  const location = temporaryDirectory(t)
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield* await Promise.reject<Uint8Array[]>(new Error('the disk is full'))
  }
  await storeAt(location).prepare(backupId)
  const written = writePart(placeOf(location, 1), { ...plain, chunks: broken() })
  await assert.rejects(written, /the disk is full/)
  assert.deepEqual(await readdir(join(location, backupId)), [])
})

test('a backup with a missing or damaged manifest is not valid (BACKUP-2, BACKUP-3)', async (t) => {
  const { location, parts } = await backUp(t, await sourceOf(t))
  assert.deepEqual(await listBackups(storeAt(location)), [backupId])
  assert.equal(await readManifest(storeAt(location), backupId), undefined)
  await assert.rejects(restore(t, location), /was never completed/)
  await completeBackup(storeAt(location), { ...begun, completedMs: 8, parts })
  const path = join(location, backupId, 'manifest.json')
  const text = readFileSync(path, 'utf8')
  writeFileSync(path, text.replace('"completedMs":8', '"completedMs":9'))
  await assert.rejects(restore(t, location), { code: 'BACKUP_DAMAGED', message: /its checksum/ })
})

test('an intact part that does not match the manifest is detected', async (t) => {
  const { location, manifest } = await wholeBackup(t)
  const part = manifest.parts[1] as PartSummary
  await verifyPart(storeAt(location), manifest, part)
  await assert.rejects(
    verifyPart(storeAt(location), manifest, { ...part, checksum: part.checksum + 1 }),
    /its checksum is/,
  )
  const folder = join(location, backupId)
  writeFileSync(join(folder, partName(1)), readFileSync(join(folder, partName(2))))
  await assert.rejects(verifyPart(storeAt(location), manifest, part), /its group is 2/)
})

function configOf(path: string, node: number, more: object = {}) {
  const nodes = [1, 2, 3, 4].map((id) => ({
    id,
    zone: `z${id}`,
    client: `127.0.0.1:${id}1`,
    peer: `127.0.0.1:${id}2`,
    admin: `127.0.0.1:${id}3`,
  }))
  const cluster = { name: 'new', shards: 2, replicationFactor: 3, nodes, ...more }
  return parseConfig({ node: { id: node, dataDirectory: path }, cluster }, 'test')
}

async function restore(t: TestContext, location: string, node = 1, more = {}): Promise<string> {
  const path = join(temporaryDirectory(t), 'data')
  await restoreBackup({ config: configOf(path, node, more), location, backupId })
  return path
}

test('all nodes restore the same state, with an index and a term above any used before (BACKUP-6, BACKUP-7)', async (t) => {
  const { location } = await wholeBackup(t)
  const seen = new Map<number, string>()
  const holders = new Map<number, number>()
  for (const node of [1, 2, 3, 4]) {
    const path = await restore(t, location, node)
    const store = await openStateStore(join(path, 'state'), {
      metadataCopyFile: join(path, 'summary'),
    })
    const log = await openWal({ directory: join(path, 'wal') })
    for (const { group, snapshot, hardState, entries } of log.recovered()) {
      const bytes = store.get(keys.metaKey(group)) as Uint8Array
      const rows: string[] = []
      for await (const page of store.scan(keys.raftGroupRange(group))) {
        for (const row of page)
          rows.push(`${row.key.toString()}=${Buffer.from(row.value).toString('base64')}`)
      }
      const all = JSON.stringify({ snapshot, hardState, entries, rows })
      assert.equal(seen.get(group) ?? all, all, `group ${group} of node ${node}`)
      seen.set(group, all)
      holders.set(group, (holders.get(group) ?? 0) + 1)
      const index = (group === 0 ? 40 : 70 + group) + indexRaise
      assert.equal(snapshot.index, index)
      assert.deepEqual(hardState, {
        term: (group === 0 ? 3 : 6) + indexRaise,
        vote: 0,
        commit: index as LogIndex,
      })
      if (group === 0) {
        const { state } = packr.unpack(bytes) as { state: object }
        assert.partialDeepStrictEqual(state, { clusterName: 'new', createdMs: 8 })
        assert.ok(!('drains' in state))
      } else {
        const { shard, membership, ...kept } = decodeMeta(bytes)
        const message = 'FORMAT-1, INDEX-4, WHEEL-9: the format, backfill and backlog are kept'
        assert.deepEqual(kept, group === 2 ? keptFields : {}, message)
        assert.partialDeepStrictEqual(shard, { appliedIndex: index, clockMs: 9 })
        assert.equal(membership.voters.length, 3)
      }
    }
    await log.close()
    await store.close()
  }
  assert.deepEqual(
    [...holders].sort(([a], [b]) => a - b),
    [
      [0, 4],
      [1, 3],
      [2, 3],
    ],
  )
})

test('a restore refuses a wrong shard count, the old name, existing data and an unknown backup', async (t) => {
  const { location } = await wholeBackup(t)
  await assert.rejects(restore(t, location, 1, { shards: 3 }), /cluster.shards is 3, .* has 2/)
  await assert.rejects(restore(t, location, 1, { name: 'old' }), /another name/)
  const path = await restore(t, location)
  const config = configOf(path, 1)
  await assert.rejects(restoreBackup({ config, location, backupId }), /has data already/)
  const other = '20261127T132600Z-00000000'
  const fresh = configOf(join(temporaryDirectory(t), 'data'), 1)
  await assert.rejects(restoreBackup({ config: fresh, location, backupId: other }), /there is no/)
})

test('a node that is set to join is refused before its data directory is made', async (t) => {
  const { location } = await wholeBackup(t)
  const path = join(temporaryDirectory(t), 'data')
  const founder = configOf(path, 2)
  const config = { ...founder, node: { ...founder.node, joinToken: 'join-1' } }
  await assert.rejects(restoreBackup({ config, location, backupId }), /node.joinToken is set/)
  assert.ok(!existsSync(path))
})

test('a node does not start from an unfinished restore (BACKUP-8)', async (t) => {
  const { location } = await wholeBackup(t)
  truncateSync(join(location, backupId, partName(2)), 900)
  const path = join(temporaryDirectory(t), 'data')
  const nodes = configOf(path, 1).cluster.nodes.slice(0, 1)
  const config = configOf(path, 1, { nodes, replicationFactor: 1 })
  await assert.rejects(restoreBackup({ config, location, backupId }), { code: 'BACKUP_DAMAGED' })
  const { openNode } = await import('../open-node.ts')
  const opened = openNode({ config, onEvent: () => {} })
  t.after(() =>
    opened.then(
      (node) => node.stop(),
      () => {},
    ),
  )
  await assert.rejects(opened, /did not finish/)
})
