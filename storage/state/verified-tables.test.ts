// Tests which tables a start checks. A failure means that a start takes longer as the store grows,
// or that a node serves a table which it had reason to check (STORAGE-40).
// Run: slow

import assert from 'node:assert/strict'
import { copyFileSync, renameSync, rmSync, statSync, truncateSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { systemClock } from '#base/clock'
import { checkLiveTable } from './state-check.ts'
import { StateDamageError } from '../disk/state-errors.ts'
import { noteSuspicion } from '../disk/state-quarantine.ts'
import { openStateStore, type StateStore } from './state-store.ts'
import {
  flipBit,
  generateRows,
  group1,
  listMatchingFiles,
  temporaryDirectory,
  writeRows,
} from '../testing/state-fixture.ts'
import { type VerificationLimits, verificationLimits, VerifiedTables } from './verified-tables.ts'

/** With these limits a small store behaves like a huge one. */
const limits = { ...verificationLimits, startMs: 0, unverifiedBytesMax: 0, listedBytesMin: 1 }

const listTables = (directory: string): readonly string[] => listMatchingFiles(directory, /\.ldb$/)

function open(directory: string, more: Partial<VerificationLimits> = {}): Promise<StateStore> {
  const metadataCopyFile = `${directory}.metadata`
  return openStateStore(directory, {
    metadataCopyFile,
    compression: false,
    verification: { ...limits, ...more },
  })
}

/** Returns an open store with three tables. It has just written the last, which is unverified. */
async function createStore(t: TestContext, more: Partial<VerificationLimits> = {}) {
  const directory = temporaryDirectory(t)
  for (let from = 0; ; from += 200) {
    const store = await open(directory, more)
    for (const file of listTables(directory)) utimesSync(file, 1, 1)
    if (from === 600) return { directory, store, oldest: listTables(directory)[0] as string }
    await writeRows(store, generateRows({ from, until: from + 200 }))
    await store.close()
  }
}

/** Flips a bit as a disk would, without changing the file's time. */
function rot(file: string): void {
  flipBit(file, 80_000)
  utimesSync(file, 1, 1)
}

async function countChecked(directory: string, more: Partial<VerificationLimits> = {}) {
  return (await new VerifiedTables(directory, { ...limits, ...more }).checkAtStart(false)).tables
}

async function listLostAtStart(directory: string): Promise<number[]> {
  const store = await open(directory)
  await store.close()
  return store.damagedRaftGroups.map(({ group }) => group)
}

test('a start checks new, changed and long unchecked tables, and others while it has time', async (t) => {
  const { directory, store, oldest } = await createStore(t)
  await store.close()
  assert.equal(await countChecked(directory), 1)
  assert.equal(await countChecked(directory), 0)
  assert.equal(await countChecked(directory, { startMs: Infinity }), 3)
  assert.equal(await countChecked(directory, { trustedMs: 0 }), 3)
  copyFileSync(oldest, `${oldest}.copy`)
  renameSync(`${oldest}.copy`, oldest)
  utimesSync(oldest, 1, 1)
  assert.equal(await countChecked(directory), 1, 'a copy is another file')
  flipBit(join(directory, 'VERIFIED'), 200)
  assert.equal(await countChecked(directory), 3)
})

test('a running store verifies its new tables, so a start after a crash need not', async (t) => {
  for (const [unverifiedBytesMax, left] of [
    [0, 0],
    [1 << 20, 1],
  ] as const) {
    const { directory, store } = await createStore(t, { unverifiedBytesMax })
    await store.scrub({ onlyNew: true })
    assert.equal(await countChecked(directory), left)
    await store.close()
  }
})

test('a table that was measured while it was being written is not taken for damaged', async (t) => {
  const { directory, store, oldest } = await createStore(t)
  const number = Number(/(\d+)\.ldb$/.exec(oldest)?.[1])
  assert.equal(await checkLiveTable(directory, { number, size: statSync(oldest).size - 9 }), false)
  await store.close()
})

test('damage that is found after the start fails the store, and the next start salvages it', async (t) => {
  const { directory, store, oldest } = await createStore(t)
  await store.close()
  rot(oldest)
  const second = await open(directory)
  assert.deepEqual(second.damagedRaftGroups, [], 'the start has skipped the table')
  await assert.rejects(second.scrub(), StateDamageError)
  assert.throws(() => second.batch(), StateDamageError)
  await second.close()
  assert.deepEqual(await listLostAtStart(directory), [group1])

  const young = await createStore(t)
  rot(listTables(young.directory).at(-1) as string)
  await assert.rejects(young.store.scrub({ onlyNew: true }), StateDamageError)
  await young.store.close()
})

test('any doubt makes the next start check a verified table', async (t) => {
  const doubts: ((scene: Awaited<ReturnType<typeof createStore>>) => void)[] = [
    ({ directory }) => noteSuspicion(directory, 'a value was wrong'),
    ({ store }) => store.distrustTables?.(),
    ({ oldest }) => utimesSync(oldest, 2, 2),
    ({ oldest }) => truncateSync(oldest, 100),
    ({ oldest }) => rmSync(oldest),
  ]
  for (const doubt of doubts) {
    const scene = await createStore(t)
    rot(scene.oldest)
    doubt(scene)
    await scene.store.close()
    const lost = await listLostAtStart(scene.directory)
    assert.deepEqual(lost, [group1], String(doubt))
  }
})

test('repeated starts reach every table, and do not forget damage', async (t) => {
  for (const damaged of [0, 1, 2]) {
    const { directory, store } = await createStore(t)
    await store.scrub()
    await store.close()
    rot(listTables(directory)[damaged] as string)
    // Each look at this clock takes a second, so a start has time for one table.
    let nowMs = systemClock.wallMs()
    const clock = { ...systemClock, monotonicMs: () => (nowMs += 1_000), wallMs: () => nowMs }
    await assert.rejects(async () => {
      for (let start = 0; start < 3; start += 1) {
        const tables = new VerifiedTables(directory, { ...limits, startMs: 1_500 }, clock)
        assert.equal((await tables.checkAtStart(false)).tables, 1)
      }
    }, StateDamageError)
    await assert.rejects(countChecked(directory), StateDamageError)
  }
})
