// Tests the cluster's check of its backups. A failure means that monitoring stays green while
// nothing can be restored, or that a sound backup is replaced (BACKUP-20).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { latestLevel } from '#base/feature-levels'
import { createPrng } from '#base/prng'
import { bundleFolder } from './archive-bundle.ts'
import { hashRecipients } from './archive-segment.ts'
import { ChainCheck, chainCheckLimits } from './chain-check.ts'
import { partName } from './part-file.ts'
import { backupMs, hourMs, MemoryArchive } from './testing/memory-archive.ts'

const { archiveEveryMs, listingEveryMs, rereadEveryMs } = chainCheckLimits
const endMs = backupMs + 3.5 * hourMs

/** Creates four hours of an archive, with two segments in each, and checks it once. */
async function createCheckedChain() {
  const store = new MemoryArchive()
  const { backupId } = await store.addBackup()
  const paths = Array.from({ length: 8 }, (_, at) =>
    store.addEntry(backupMs + (at * hourMs) / 2, at + 1),
  )
  const check = new ChainCheck(backupId)
  const checkAt = (nowMs: number, encryptTo: string[] = []) =>
    check.run(store, { continuous: true, encryptTo }, nowMs)
  assert.deepEqual(await checkAt(0), { restorableMs: endMs })
  return { store, backupId, paths, checkAt, part: `${backupId}/${partName(1)}` }
}

test('a growing archive is read once, and bundling does not break it', async () => {
  const { store, checkAt } = await createCheckedChain()
  store.addEntry(endMs + 1, 9)
  store.readCount = 0
  assert.deepEqual(await checkAt(archiveEveryMs), { restorableMs: endMs + 1 })
  assert.equal(store.readCount, 2, 'the manifest and the new segment')
  for (const folder of await store.folders()) await bundleFolder(store, folder, 'w')
  assert.deepEqual(await checkAt(listingEveryMs), { restorableMs: endMs + 1 })
})

test('a backup that has been moved, cut short or made unreadable is found at once', async () => {
  const { store, backupId, part, checkAt } = await createCheckedChain()
  assert.match((await checkAt(1, ['age1new'])).fault ?? '', /not encrypted to the keys/)
  store.stored.set(part, Buffer.from('short'))
  assert.match((await checkAt(2)).fault ?? '', /it has 5 of 10 bytes/)
  store.stored.delete(`${backupId}/manifest.json`)
  const fault = `/memory/${backupId} has been moved or deleted`
  assert.deepEqual(await checkAt(3), { restorableMs: 0, fault })
  store.onRequest = () => {
    throw Object.assign(new Error('access is denied'), { code: 'AccessDenied' })
  }
  assert.equal((await checkAt(4)).fault, 'access is denied')
})

test('a location that does not answer is no verdict on the chain', async () => {
  const { store, checkAt } = await createCheckedChain()
  store.onRequest = () => assert.fail('no answer')
  await assert.rejects(checkAt(1), /no answer/)
})

test('a lost segment limits the restorable moment', async () => {
  for (const [at, foundMs] of [
    [6, archiveEveryMs],
    [1, listingEveryMs],
  ] as const) {
    const { store, paths, checkAt } = await createCheckedChain()
    store.stored.delete(paths[at] ?? '')
    const { restorableMs, fault = '' } = await checkAt(foundMs)
    assert.match(fault, new RegExp(`has a gap after entry ${at} `))
    assert.equal(restorableMs, backupMs + ((at - 1) * hourMs) / 2)
  }
})

test('damage that keeps the size of a file is found within a day', async () => {
  const { store, paths, part, checkAt } = await createCheckedChain()
  store.damage(paths[2] ?? '')
  assert.match((await checkAt(rereadEveryMs)).fault ?? '', /gap .* fails its checksum/)
  store.damage(part)
  assert.match((await checkAt(2 * rereadEveryMs)).fault ?? '', /its SHA-256 is not/)
})

test('a segment that one listing has missed is no gap', async () => {
  const { store, checkAt } = await createCheckedChain()
  const late = store.addEntry(endMs + 1, 9)
  store.stored.delete(late)
  const next = store.addEntry(endMs + 2, 10)
  store.onRequest = (_, path) => void (path === next && store.addEntry(endMs + 1, 9))
  assert.deepEqual(await checkAt(archiveEveryMs), { restorableMs: endMs + 2 })
})

test('a segment from a node with other encryption keys breaks the chain', async () => {
  const { store, checkAt } = await createCheckedChain()
  const secret = { key: Buffer.alloc(32), wrappedKey: 'a2V5', random: createPrng(1).range }
  store.addEntry(endMs + 1, 9, { ...secret, recipientsHash: hashRecipients(['age1other']) })
  assert.match((await checkAt(archiveEveryMs)).fault ?? '', /\.log is not encrypted to the keys/)
})

test('a segment of a newer level breaks the chain only if a restore needs it', async () => {
  const { store, checkAt } = await createCheckedChain()
  store.level = latestLevel + 1
  store.addSegment(backupMs - 1, [{ group: 1, after: 0, last: 0 }])
  assert.deepEqual(await checkAt(listingEveryMs), { restorableMs: endMs })
  const fault = `${store.addEntry(endMs + 1, 9)} was written by a newer schedd`
  assert.deepEqual(await checkAt(2 * listingEveryMs), { restorableMs: backupMs, fault })
})
