// Tests bundles and the reading of an archive. A failure means that bundling loses or reorders
// entries, that a restore requests every small file, or that one cold file leaves no way to
// restore.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import * as fc from '#fast-check'
import { bundleBytesMax, bundleFolder, isBundleName } from './archive-bundle.ts'
import { ArchiveReader } from './archive-reader.ts'
import { newSegmentKey } from './archive-segment.ts'
import { type ArchiveSurvey, surveyArchive } from './archive-survey.ts'
import type { Manifest } from './backup-folder.ts'
import { backupMs, hourMs, MemoryArchive } from './testing/memory-archive.ts'

async function bundleAll(store: MemoryArchive): Promise<void> {
  for (const folder of await store.folders()) await bundleFolder(store, folder, 'w')
}

const survey = async (store: MemoryArchive, manifest: Manifest): Promise<ArchiveSurvey> =>
  defined(await surveyArchive(store, manifest), 'there is an archive')

/** Reads as a restore does, and returns the last index that each Raft group reaches. */
async function replay(store: MemoryArchive, found: ArchiveSurvey, identities?: string[]) {
  const reached = [0, 0, 0]
  const reader = new ArchiveReader(store, found, identities)
  await reader.assertReadable()
  for await (const { group, entries } of reader.readRunsAfter(new Map(reached.entries()))) {
    for (const { index, payload } of entries) {
      assert.ok(index <= (reached[group] ?? 0) + 1, 'no entry is skipped')
      assert.equal(payload[0], index % 256)
      reached[group] = Math.max(reached[group] ?? 0, index)
    }
  }
  return reached
}

async function createArchive(count: number, stepMs = 4_000) {
  const store = new MemoryArchive()
  const manifest = await store.addBackup()
  const paths = Array.from({ length: count }, (_, at) =>
    store.addEntry(backupMs + at * stepMs, at + 1),
  )
  return { store, manifest, paths }
}

test('bundling changes nothing that a restore sees, wherever it is interrupted (ARCHIVE-12)', () => {
  const run = fc.record({ group: fc.nat(2), after: fc.nat(6), count: fc.nat(4) })
  const segments = fc.array(fc.array(run, { maxLength: 3 }), { minLength: 1, maxLength: 14 })
  const property = fc.property(segments, fc.nat(30), async (all, requestsLeft) => {
    const { store, manifest } = await createArchive(0)
    for (const [at, runs] of all.entries()) {
      const spans = runs.map(({ group, after, count }) => ({ group, after, last: after + count }))
      store.addSegment(backupMs + (at * hourMs) / 6, spans)
    }
    const { groups, problems, endMs } = await survey(store, manifest)
    store.onRequest = () => assert.ok((requestsLeft -= 1) >= 0, 'the leader crashes')
    for (const _ of ['interrupted', 'repeated']) {
      await bundleAll(store).catch((error: Error) => assert.match(error.message, /crashes/))
      store.onRequest = () => {}
      const after = await survey(store, manifest)
      assert.deepEqual([after.groups, after.problems, after.endMs], [groups, problems, endMs])
      const lasts = groups.map(({ last }) => last)
      assert.deepEqual(await replay(store, after), lasts)
    }
  })
  return fc.assert(property, { numRuns: 100 })
})

test('a restore reads one file for each past hour', async () => {
  const { store, manifest } = await createArchive(600, hourMs / 60)
  await bundleAll(store)
  store.readCount = 0
  const found = await survey(store, manifest)
  assert.deepEqual([store.readCount, found.segments.flatMap(({ runs }) => runs).length], [10, 30])
  assert.deepEqual(await replay(store, found), [600, 600, 600])
  assert.equal(store.readCount, 20)
})

test('large segments stay files of their own', async () => {
  const { store, manifest } = await createArchive(2)
  const run = { group: 1, after: 2, last: 3 }
  const large = store.addSegment(backupMs + 9_000, [run], undefined, bundleBytesMax)
  await bundleAll(store)
  const found = await survey(store, manifest)
  assert.deepEqual([found.segments.length, store.stored.has(large)], [2, true])
  assert.deepEqual(await replay(store, found), [2, 3, 2])
})

test('segments are kept if their bundle does not read back (ARCHIVE-12)', async () => {
  const { store, paths } = await createArchive(3)
  store.onRequest = (kind, path) => {
    if (kind === 'read' && path.includes('/bundle-')) store.damage(path)
  }
  await assert.rejects(bundleAll(store), /not what was written/)
  assert.ok(paths.every((path) => store.stored.has(path)))
})

test('damage in a bundle costs only its segment (ARCHIVE-6)', async () => {
  const { store, manifest } = await createArchive(5)
  await bundleAll(store)
  store.damage(
    [...store.stored.keys()].find((path) => isBundleName(path.split('/')[1] ?? '')) ?? '',
  )
  const found = await survey(store, manifest)
  assert.match(found.problems.join(), /\.log in .*\.logs is damaged/)
  assert.deepEqual(await replay(store, found), [4, 4, 4])
})

test('a reader finds segments that were bundled after its survey', async () => {
  const { store, manifest } = await createArchive(20)
  const found = await survey(store, manifest)
  await bundleAll(store)
  assert.deepEqual(await replay(store, found), [20, 20, 20])
})

test('a survey finds segments that are bundled while it reads', async () => {
  const { store, manifest } = await createArchive(20)
  const bundled = (await createArchive(20)).store
  await bundleAll(bundled)
  store.readCount = 0
  store.onRequest = () => {
    if (store.readCount !== 10) return
    store.stored.clear()
    for (const [path, bytes] of bundled.stored) store.stored.set(path, bytes)
  }
  assert.deepEqual(await replay(store, await survey(store, manifest)), [20, 20, 20])
})

test('files that the location does not return are all named, and can count as a gap', async () => {
  const { store, manifest, paths } = await createArchive(6)
  const [cold = '', gone = ''] = [paths[2], paths[4]]
  const read = store.read.bind(store)
  store.read = (folder, name) => read(folder, gone.endsWith(name) ? 'nothing' : name)
  store.onRequest = (_, path) => {
    if (path === cold) throw Object.assign(new Error('cold'), { code: 'InvalidObjectState' })
  }
  const named = new RegExp(`${cold}, .*${gone}.*--skip-unreadable`)
  await assert.rejects(surveyArchive(store, manifest), named)
  const found = defined(await surveyArchive(store, manifest, { skipsUnreadable: true }), 'found')
  assert.match(found.problems.join(), /can not be read.*gap after entry 2/)
  assert.deepEqual(await replay(store, found), [2, 2, 2])
})

test('a key that was replaced just before the backup is not needed', async () => {
  const { store, manifest } = await createArchive(0)
  const [old, current] = [await generateX25519Identity(), await generateX25519Identity()]
  const keyOf = async (identity: string) =>
    newSegmentKey([await identityToRecipient(identity)], createPrng(1).range)
  store.addEntry(backupMs + 1, 1, await keyOf(old))
  store.addEntry(backupMs + 2, 2, await keyOf(current))
  await bundleAll(store)
  const parts = manifest.parts.map((part) => ({ ...part, index: 1 }))
  const reader = new ArchiveReader(store, await survey(store, { ...manifest, parts }), [current])
  await reader.assertReadable()
  const lasts: number[] = []
  for await (const { last } of reader.readRunsWhere(() => true)) lasts.push(last)
  assert.deepEqual(lasts, [2, 2, 2])
  await assert.rejects(replay(store, await survey(store, manifest), [current]), /does not open/)
})
