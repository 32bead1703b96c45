// Tests the budget of disk space, the reserve and compaction, with real files on a volume of an
// imaginary size. A failure means that work is refused too early or too late, or that deleted rows
// keep their space.
// Run: slow

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { openDataDirectory } from './data-directory.ts'
import { DataDisk } from './data-disk.ts'
import { ampleBytes, computeDiskBudget, isTooFull } from './disk-budget.ts'
import { openStateStore } from '../state/state-store.ts'
import { everything, row, temporaryDirectory, writeRows } from '../testing/state-fixture.ts'

const mebibyte = 2 ** 20

async function createVolume(t: TestContext, mebibytes: number) {
  const path = temporaryDirectory(t)
  await (await openDataDirectory({ path, clusterId: 'c', nodeId: 1, nowMs: 0 })).release()
  const totalBytes = mebibytes * mebibyte
  const measure = (): number =>
    readdirSync(path, { recursive: true, encoding: 'utf8' })
      .map((name) => statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0)
      .reduce((sum, size) => sum + size, 0)
  let foreignBytes = 0
  const disk = new DataDisk(path, async () => ({
    totalBytes,
    freeBytes: totalBytes - foreignBytes - measure(),
  }))
  return {
    path,
    disk,
    measure,
    hasReserve: () => existsSync(join(path, 'reserve')),
    leaveFree: (free: number) => void (foreignBytes = totalBytes - measure() - free * mebibyte),
    openStore: async () =>
      openStateStore(join(path, 'state'), { space: { disk, sizes: await disk.chooseFileSizes() } }),
  }
}

/** Returns about a mebibyte of rows that do not compress. The keys are always the same. */
const createRows = () =>
  Array.from({ length: 50 }, (_, at) => ({ key: row(at).key, value: randomBytes(20_000) }))

test('SPACE-1: a large disk is not judged by percentage', () => {
  assert.equal(isTooFull(computeDiskBudget(2 ** 44, 2 ** 44), ampleBytes, true), false)
  assert.equal(isTooFull(computeDiskBudget(2 ** 44, 2 ** 44), 900 * mebibyte, false), true)
  assert.equal(isTooFull(computeDiskBudget(2 ** 44, mebibyte), 200 * mebibyte, false), false)
})

test('SPACE-2: the reserve is made when space gets short, and given up for a start', async (t) => {
  const { disk, leaveFree, hasReserve } = await createVolume(t, 100_000)
  assert.deepEqual([(await disk.check(false)).isFull, hasReserve()], [false, false])
  leaveFree(150)
  assert.deepEqual([(await disk.check(false)).isFull, hasReserve()], [false, true])
  assert.equal(
    (await disk.check(true)).isFull,
    true,
    'a full disk needs more room to count as free again',
  )
  leaveFree(100)
  await disk.releaseReserveIfNeeded()
  assert.deepEqual([(await disk.check(false)).isFull, hasReserve()], [true, true])
  leaveFree(0)
  await disk.releaseReserveIfNeeded()
  assert.deepEqual([(await disk.check(false)).isFull, hasReserve()], [true, false])
})

test('a short disk has room for a quarter of what is left, and an ample one for anything', async (t) => {
  const { disk, leaveFree } = await createVolume(t, 100_000)
  const measureRoom = async (unflushedMib: number): Promise<number> =>
    (await disk.check(false, unflushedMib * mebibyte)).roomBytes / mebibyte
  assert.equal(await measureRoom(1_000), Infinity)
  // The reserve takes 4 MiB.
  leaveFree(404)
  assert.deepEqual(
    [await measureRoom(0), await measureRoom(40), await measureRoom(200)],
    [100, 70, 0],
  )
})

test('a pass frees deleted rows that never reached a table, if it has room', async (t) => {
  const { openStore, measure, leaveFree } = await createVolume(t, 100_000)
  const store = await openStore()
  await writeRows(store, createRows())
  await store.clear(everything)
  leaveFree(0.5)
  const hasRisked = await store.compactor?.compact(() => false)
  leaveFree(2)
  await store.compactor?.compact(() => false)
  await store.close()
  assert.equal(hasRisked, false)
  assert.ok(measure() < mebibyte / 10, `${measure()} bytes are left`)
})

test('rewriting the same rows does not fill a disk that is nearly full', async (t) => {
  const { openStore, measure, leaveFree } = await createVolume(t, 512)
  const store = await openStore()
  leaveFree(8)
  let usedBytesMax = 0
  for (let round = 0; round < 16; round += 1) {
    await writeRows(store, createRows())
    usedBytesMax = Math.max(usedBytesMax, measure())
  }
  await store.close()
  assert.ok(usedBytesMax < 8 * mebibyte, `it used ${usedBytesMax} bytes`)
})

test('a write starts no pass for which the disk has no room', async (t) => {
  const { path, openStore, leaveFree } = await createVolume(t, 512)
  const store = await openStore()
  await writeRows(store, createRows())
  const before = readdirSync(join(path, 'state'))
  leaveFree(0.5)
  await store.compactor?.makeRoom(16 * mebibyte)
  await store.close()
  assert.deepEqual(readdirSync(join(path, 'state')), before)
})

test('a pass is skipped if the tables cannot be listed or the disk cannot be measured', async (t) => {
  const path = temporaryDirectory(t)
  let readVolume = async () => ({ totalBytes: 512 * mebibyte, freeBytes: 8 * mebibyte })
  const disk = new DataDisk(path, () => readVolume())
  const space = { disk, sizes: await disk.chooseFileSizes() }
  const store = await openStateStore(join(path, 'state'), { space })
  const assertSkipped = async (): Promise<void> => {
    assert.equal(await store.compactor?.compact(() => false), false)
    await store.compactor?.makeRoom(16 * mebibyte)
  }
  const current = join(path, 'state', 'CURRENT')
  renameSync(current, `${current}.away`)
  await assertSkipped()
  renameSync(`${current}.away`, current)
  readVolume = () => Promise.reject(new Error('statfs failed'))
  await assertSkipped()
  await store.close()
})

test('the memtable is enlarged only with both memory and space to spare', async (t) => {
  const { disk, leaveFree } = await createVolume(t, 100_000)
  const choose = async (memory: number) =>
    (await disk.chooseFileSizes(memory * mebibyte)).largeWriteBufferBytes
  assert.deepEqual([await choose(7_800), await choose(4_096)], [256 * mebibyte, undefined])
  leaveFree(10_000)
  assert.equal(await choose(7_800), undefined)
})

test('SPACE-7: a large memtable keeps to the usual size once space is scarce', async (t) => {
  const { path, disk, leaveFree } = await createVolume(t, 100_000)
  const buffers = { writeBufferBytes: 4 * mebibyte, largeWriteBufferBytes: 32 * mebibyte }
  const sizes = { ...(await disk.chooseFileSizes()), ...buffers }
  const store = await openStateStore(join(path, 'state'), { space: { disk, sizes } })
  const measureAfterWrites = async (): Promise<number> => {
    for (let i = 0; i < 12; i += 1) await writeRows(store, createRows())
    return await disk.measureStateLogs()
  }
  const withRoom = await measureAfterWrites()
  leaveFree(3_000)
  const withoutRoom = await measureAfterWrites()
  await store.close()
  assert.ok(withRoom > 11 * mebibyte, `${withRoom} bytes`)
  assert.ok(withoutRoom <= buffers.writeBufferBytes, `${withoutRoom} bytes`)
})
