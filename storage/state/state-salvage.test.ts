// Tests salvaging a damaged state store. Intact Raft groups must be saved, damaged ones must be
// reported, and the node's own metadata must survive.
// Run: slow

import assert from 'node:assert/strict'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Level } from 'level'
import { raftGroupId, type RaftGroupId } from '#base/brand'
import { createPrng, type Prng } from '#base/prng'
import { listSeeds } from '#seeds'
import {
  dueKey,
  raftGroupRange,
  installKey,
  memberEntry,
  metaKey,
  nodeMetadataKey,
  rowOfKey,
  stagedKey,
  stagedRange,
  taskKey,
} from './keys.ts'
import { readMetadataCopy, writeMetadataCopy } from './node-metadata.ts'
import { crc32c } from './state-crc32c.ts'
import { StateDamageError } from '../disk/state-errors.ts'
import { openStateStore, type StateStore } from './state-store.ts'
import {
  copyDirectory,
  listMatchingFiles,
  flipBit,
  readAll,
  temporaryDirectory,
} from '../testing/state-fixture.ts'

const groups = [0, 1, 2, 3, 7].map(raftGroupId)
const small = { writeBufferBytes: 64 * 1024, maxFileBytes: 1024 * 1024 }

interface Sample {
  /** The folder that holds `state`, the metadata copy and the quarantined files. */
  readonly folder: string
  /** Each Raft group's rows after each batch. The last entry is the acknowledged state. */
  readonly histories: ReadonlyMap<RaftGroupId, readonly string[]>
  /** Names of the files of the state. */
  readonly files: readonly string[]
}

const stateIn = (folder: string): string => join(folder, 'state')
const metadataCopyIn = (folder: string): string => join(folder, 'metadata.json')

function openIn(folder: string): Promise<StateStore> {
  return openStateStore(stateIn(folder), { ...small, metadataCopyFile: metadataCopyIn(folder) })
}

/** Opens the store without compression, so that a test can find values in its files. */
function openPlain(folder: string): Promise<StateStore> {
  return openStateStore(stateIn(folder), {
    compression: false,
    metadataCopyFile: metadataCopyIn(folder),
  })
}

async function rowsIn(store: StateStore, group: RaftGroupId): Promise<string> {
  return (await readAll(store, raftGroupRange(group))).join('\n')
}

async function writeEntry(store: StateStore, name: string, value: string): Promise<void> {
  const batch = store.batch()
  batch.put(nodeMetadataKey(name), Buffer.from(value))
  await store.write(batch)
}

/** Batches of one group each, as shards flush: some rows new, some changed, some gone. */
async function writeBatch(
  store: StateStore,
  prng: Prng,
  group: RaftGroupId,
  n: number,
): Promise<void> {
  const batch = store.batch()
  batch.put(metaKey(group), Buffer.from(`applied ${n}`))
  for (let i = prng.range(5, 40); i > 0; i -= 1) {
    const key = taskKey(group, `orders/${String(prng.range(0, 400)).padStart(6, '0')}`)
    if (prng.range(0, 5) === 0) batch.del(key)
    else batch.put(key, Buffer.alloc(prng.range(20, 200), `${group} ${n} `))
    batch.put(dueKey(group, n * 1000, i), Buffer.from('due'))
  }
  await store.write(batch)
}

/** Several sessions, so that there are tables on several levels and a write log. */
async function sampleOf(t: TestContext, seed: number): Promise<Sample> {
  const folder = temporaryDirectory(t)
  const prng = createPrng(seed)
  const histories = new Map(groups.map((group) => [group, ['']]))
  for (let session = 0; session < 4; session += 1) {
    const store = await openIn(folder)
    if (session === 0) {
      await writeEntry(store, 'incarnation', '4711')
      for (const group of groups) await writeEntry(store, memberEntry(group), '1')
    }
    for (let n = 0; n < 25; n += 1) {
      const group = prng.pick(groups)
      await writeBatch(store, prng, group, session * 100 + n)
      histories.get(group)?.push(await rowsIn(store, group))
    }
    await store.close()
  }
  const files = listMatchingFiles(stateIn(folder), /\.ldb$|\.log$|^MANIFEST|^CURRENT$/).map((f) =>
    basename(f),
  )
  return { folder, histories, files }
}

type Injury = (prng: Prng, file: string) => void

const injuries: Readonly<Record<string, Injury>> = {
  flip: (prng, file) => flipBit(file, prng.range(0, statSync(file).size * 8)),
  zero(prng, file) {
    const bytes = readFileSync(file)
    const from = prng.range(0, bytes.length)
    bytes.fill(0, from, Math.min(bytes.length, from + prng.pick([64, 512, 4096])))
    writeFileSync(file, bytes)
  },
  garble(prng, file) {
    const bytes = readFileSync(file)
    const from = prng.range(0, bytes.length)
    for (let at = from; at < Math.min(bytes.length, from + 300); at += 1) bytes[at] = prng.next()
    writeFileSync(file, bytes)
  },
  truncate: (prng, file) => truncateSync(file, prng.range(0, statSync(file).size)),
  cutOut(prng, file) {
    const bytes = readFileSync(file)
    const from = prng.range(0, bytes.length)
    writeFileSync(file, Buffer.concat([bytes.subarray(0, from), bytes.subarray(from + 700)]))
  },
  lose: (_prng, file) => rmSync(file),
}

/**
 * Asserts that each Raft group is unchanged, in a consistent older state, or reported as damaged.
 */
async function judge(sample: Sample, folder: string): Promise<Map<string, number>> {
  const outcomes = new Map<string, number>()
  const store = await openIn(folder)
  const named = new Set(store.damagedRaftGroups.map(({ group }) => group))
  for (const group of groups) {
    const found = await rowsIn(store, group)
    const history = sample.histories.get(group) ?? []
    let outcome = 'equal'
    if (named.has(group)) {
      assert.equal(found, '', 'nothing of a damaged group is kept')
      outcome = 'named'
    } else if (found !== history.at(-1)) {
      assert.ok(history.includes(found), `group ${group} is a state that never was`)
      outcome = 'older'
    }
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1)
    const started = store.get(nodeMetadataKey(memberEntry(group)))
    assert.equal(Buffer.from(started ?? []).toString(), '1', 'a fact is lost')
  }
  assert.equal(Buffer.from(store.get(nodeMetadataKey('incarnation')) ?? []).toString(), '4711')
  const first = [...store.damagedRaftGroups]
  await store.close()
  const again = await openIn(folder)
  assert.deepEqual([...again.damagedRaftGroups], first, 'the next start finds something else')
  await again.close()
  return outcomes
}

test('any injury: every group is whole, or older and whole, or named (STORAGE-23)', async (t) => {
  // If this breaks, a replica serves rows that were never written, or one bad block loses all Raft
  // groups.
  const total = new Map<string, number>()
  const copy = join(temporaryDirectory(t), 'copy')
  for (const seed of listSeeds(1)) {
    const sample = await sampleOf(t, seed)
    assert.ok(sample.files.filter((name) => name.endsWith('.ldb')).length >= 2, 'there are tables')
    const prng = createPrng(seed)
    for (let trial = 0; trial < 30; trial += 1) {
      rmSync(copy, { recursive: true, force: true })
      copyDirectory(sample.folder, copy)
      const name = sample.files[trial % sample.files.length] ?? ''
      const [kind, injure] = prng.pick(Object.entries(injuries))
      injure(prng, join(stateIn(copy), name))
      const outcomes = await judge(sample, copy).catch((cause: unknown) => {
        throw new Error(`seed ${seed}, trial ${trial}: ${kind} of ${name}`, { cause })
      })
      for (const [outcome, count] of outcomes) total.set(outcome, (total.get(outcome) ?? 0) + count)
    }
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(total)))
  for (const outcome of ['equal', 'named']) assert.ok((total.get(outcome) ?? 0) > 30, outcome)
})

test('a flipped bit or a cut in any file of a state: it opens (STORAGE-26)', async (t) => {
  // If this breaks, a node with one bad bit never starts again, though its peers have everything.
  const sample = await sampleOf(t, 3)
  const copy = join(temporaryDirectory(t), 'copy')
  for (const name of readdirSync(stateIn(sample.folder))) {
    const { size } = statSync(join(stateIn(sample.folder), name))
    if (size === 0) continue
    const damages = [
      (file: string) => flipBit(file, (size >> 1) * 8 + 3),
      (file: string) => flipBit(file, size * 8 - 1),
      (file: string) => truncateSync(file, size >> 1),
    ]
    for (const [number, damage] of damages.entries()) {
      copyDirectory(sample.folder, copy)
      damage(join(stateIn(copy), name))
      const outcomes = await judge(sample, copy).catch((cause: unknown) => {
        throw new Error(`${name}, damage ${number}`, { cause })
      })
      const isList = name.startsWith('MANIFEST') && number < 2
      if (isList) assert.deepEqual([...outcomes], [['named', groups.length]], `damage ${number}`)
    }
  }
})

test('what LevelDB refuses though it looks sound loses all groups (STORAGE-26)', async (t) => {
  // If this breaks, damage that only LevelDB detects makes the node fail at every start.
  const sample = await sampleOf(t, 4)
  const [manifest] = listMatchingFiles(stateIn(sample.folder), /^MANIFEST/)
  // This manifest record deletes a table from level 99, which does not exist.
  const record = Buffer.from([1, 6, 99, 1])
  const sum = crc32c(record, 0, record.length)
  const head = Buffer.alloc(6)
  head.writeUInt32LE((((sum >>> 15) | (sum << 17)) + 0xa282ead8) >>> 0, 0)
  head.writeUInt16LE(record.length - 1, 4)
  appendFileSync(manifest ?? '', Buffer.concat([head, record]))
  assert.deepEqual([...(await judge(sample, sample.folder))], [['named', groups.length]])
})

test('a damaged block loses the groups of its keys and no others (STORAGE-23)', async (t) => {
  // If this breaks, one bad sector costs a node all of its replicas, or a group's loss goes unseen.
  const folder = temporaryDirectory(t)
  let store = await openPlain(folder)
  for (const group of groups) {
    await writeEntry(store, memberEntry(group), '1')
    const batch = store.batch()
    for (let i = 0; i < 400; i += 1) {
      batch.put(taskKey(group, `a/${1000 + i}`), Buffer.alloc(100, `find ${group} `))
    }
    await store.write(batch)
  }
  await store.close()
  await (await openPlain(folder)).close()
  const [table] = listMatchingFiles(stateIn(folder), /\.ldb$/)
  for (const group of groups) {
    const copy = copyDirectory(folder, `${folder}-${group}`)
    const file = join(stateIn(copy), basename(table ?? ''))
    const bytes = readFileSync(file)
    const first = bytes.indexOf(`find ${group} `)
    const last = bytes.lastIndexOf(`find ${group} `)
    flipBit(file, Math.floor((first + last) / 2) * 8)
    store = await openIn(copy)
    assert.deepEqual(
      store.damagedRaftGroups.map((damaged) => damaged.group),
      [group],
    )
    for (const other of groups) {
      const rows = await readAll(store, raftGroupRange(other))
      assert.equal(rows.length, other === group ? 0 : 400)
    }
    await store.eraseRaftGroup(group)
    await store.close()
    store = await openIn(copy)
    assert.deepEqual([...store.damagedRaftGroups], [])
    await store.close()
  }
})

test('a lost batch loses its group and no others (STORAGE-22)', async (t) => {
  // If this breaks, damage of the write log, which holds the last writes of all groups, loses
  // all of them, or none.
  const sample = await sampleOf(t, 9)
  const [log] = listMatchingFiles(stateIn(sample.folder), /\.log$/)
  const size = statSync(log ?? '').size
  let alone = 0
  for (let at = 200; at < size - 6000; at += Math.floor(size / 12)) {
    const copy = copyDirectory(sample.folder, `${sample.folder}-${at}`)
    flipBit(join(stateIn(copy), basename(log ?? '')), at * 8)
    const store = await openIn(copy)
    assert.equal(store.damagedRaftGroups.length, 1, `byte ${at}`)
    const [damaged] = store.damagedRaftGroups
    for (const group of groups) {
      const expected = group === damaged?.group ? '' : sample.histories.get(group)?.at(-1)
      assert.equal(await rowsIn(store, group), expected)
    }
    alone += 1
    await store.close()
  }
  assert.ok(alone > 6)
})

test("the node's metadata outlive the state, and the state their second home (STORAGE-21)", async (t) => {
  // If this breaks, a node forgets which peers it knows, or that it ever had a log.
  const sample = await sampleOf(t, 5)
  const isWhole = async (folder: string): Promise<void> => {
    const store = await openIn(folder)
    assert.equal(Buffer.from(store.get(nodeMetadataKey('incarnation')) ?? []).toString(), '4711')
    for (const group of groups)
      assert.ok(store.get(nodeMetadataKey(memberEntry(group))) !== undefined)
    await store.close()
  }
  const withoutState = copyDirectory(sample.folder, `${sample.folder}-a`)
  rmSync(stateIn(withoutState), { recursive: true })
  await isWhole(withoutState)
  const withoutFile = copyDirectory(sample.folder, `${sample.folder}-b`)
  rmSync(metadataCopyIn(withoutFile))
  await isWhole(withoutFile)
  rmSync(stateIn(withoutFile), { recursive: true })
  await isWhole(withoutFile)
  const young = temporaryDirectory(t)
  const store = await openIn(young)
  await writeEntry(store, 'incarnation', '4711')
  for (const group of groups) await writeEntry(store, memberEntry(group), '1')
  await store.close()
  rmSync(stateIn(young), { recursive: true })
  await isWhole(young)
  const text = readFileSync(metadataCopyIn(young), 'utf8')
  const [was, is] = ['4711', '4712'].map((value) => Buffer.from(value).toString('base64'))
  writeFileSync(metadataCopyIn(young), text.replace(was ?? '', is ?? ''))
  assert.equal(
    await readMetadataCopy(metadataCopyIn(young)),
    undefined,
    'it is not what was written',
  )
  const damagedFile = copyDirectory(sample.folder, `${sample.folder}-c`)
  for (const at of [3, 40, 90]) {
    flipBit(metadataCopyIn(damagedFile), at * 8)
    await isWhole(damagedFile)
  }
  // With both copies of the metadata lost, the directory's owner is unknown.
  const both = copyDirectory(sample.folder, `${sample.folder}-d`)
  rmSync(metadataCopyIn(both))
  const [manifest] = listMatchingFiles(stateIn(both), /^MANIFEST/)
  flipBit(manifest ?? '', 300)
  await assert.rejects(openIn(both), StateDamageError)
  assert.equal(existsSync(`${stateIn(both)}.damaged-1`), false, 'nothing was changed')
})

test('after a damaged value was read, the next start checks everything (STORAGE-7)', async (t) => {
  // If this breaks, a node stops at the same value again and again, and its peers rebuild nothing.
  const folder = temporaryDirectory(t)
  const open = (): Promise<StateStore> =>
    openStateStore(stateIn(folder), {
      compression: false,
      verify: 'structure',
      metadataCopyFile: metadataCopyIn(folder),
    })
  let store = await open()
  const two = [raftGroupId(1), raftGroupId(2)]
  for (const group of two) {
    await writeEntry(store, memberEntry(group), '1')
    const batch = store.batch()
    for (let i = 0; i < 400; i += 1) {
      batch.put(taskKey(group, `a/${1000 + i}`), Buffer.alloc(100, `find ${group} `))
    }
    await store.write(batch)
  }
  await store.close()
  // Write a corrupt value through LevelDB, so that LevelDB's own checksums are valid.
  const level = new Level<Uint8Array, Uint8Array>(stateIn(folder), {
    keyEncoding: 'view',
    valueEncoding: 'view',
  })
  await level.put(taskKey(raftGroupId(1), 'a/1007'), Buffer.alloc(105, 'altered'), { sync: true })
  await level.close()
  store = await open()
  assert.deepEqual([...store.damagedRaftGroups], [], 'nobody has looked')
  await assert.rejects(readAll(store, raftGroupRange(raftGroupId(1))), StateDamageError)
  await store.close()
  store = await open()
  assert.deepEqual(
    store.damagedRaftGroups.map(({ group }) => group),
    [1],
  )
  assert.equal((await readAll(store, raftGroupRange(raftGroupId(2)))).length, 400)
  await store.close()
})

test('a lost MANIFEST costs the groups, never the metadata', async (t) => {
  // If this breaks, a state of which nothing is known passes for an empty one.
  const sample = await sampleOf(t, 6)
  rmSync(listMatchingFiles(stateIn(sample.folder), /^MANIFEST/)[0] ?? '')
  const outcomes = await judge(sample, sample.folder)
  assert.deepEqual([...outcomes], [['named', groups.length]])
})

test('a staged snapshot is saved with its group, or dropped, or loses it', async (t) => {
  // If this breaks, half a snapshot becomes a group's state.
  const folder = temporaryDirectory(t)
  const [waiting, moving, clean] = [raftGroupId(1), raftGroupId(2), raftGroupId(3)]
  let store = await openPlain(folder)
  for (const group of [waiting, moving, clean]) await writeEntry(store, memberEntry(group), '1')
  const batch = store.batch()
  for (const [group, state] of [
    [waiting, 1],
    [moving, 2],
    [clean, 1],
  ] as const) {
    for (let i = 0; i < 300; i += 1) {
      batch.put(taskKey(group, `a/${i}`), Buffer.alloc(100, 'live'))
      const key = stagedKey(group, rowOfKey(taskKey(group, `a/${1000 + i}`)))
      batch.put(key, Buffer.alloc(100, group === clean ? 'clean' : 'staged'))
    }
    batch.put(installKey(group), Buffer.concat([Buffer.of(state), Buffer.alloc(28)]))
  }
  await store.write(batch)
  await store.close()
  await (await openPlain(folder)).close()
  const [table] = listMatchingFiles(stateIn(folder), /\.ldb$/)
  const bytes = readFileSync(table ?? '')
  // If the install markers are lost, it is unknown which Raft group's rows were being replaced.
  const unmarked = copyDirectory(folder, `${folder}-unmarked`)
  flipBit(join(stateIn(unmarked), basename(table ?? '')), bytes.lastIndexOf('member/') * 8)
  store = await openIn(unmarked)
  assert.deepEqual(
    store.damagedRaftGroups.map(({ group }) => group),
    [waiting, moving, clean].sort((a, b) => a - b),
  )
  await store.close()
  // Flip bits well inside each range, because a block at its border also holds other rows.
  for (const place of [bytes.indexOf('staged') + 15_000, bytes.lastIndexOf('staged') - 15_000]) {
    flipBit(table ?? '', place * 8)
  }
  store = await openIn(folder)
  assert.deepEqual(
    store.damagedRaftGroups.map(({ group }) => group),
    [moving],
  )
  assert.equal((await readAll(store, raftGroupRange(waiting))).length, 300)
  assert.deepEqual(await readAll(store, stagedRange(waiting)), [])
  assert.equal(store.get(installKey(waiting)), undefined)
  assert.equal((await readAll(store, stagedRange(clean))).length, 300)
  assert.ok(store.get(installKey(clean)) !== undefined)
  await store.close()
})

test('a state that could not be saved is saved by the next try of the same process', async (t) => {
  // If this breaks, a node that retries on a full disk fails on its own lock.
  const folder = temporaryDirectory(t)
  const store = await openIn(folder)
  await writeEntry(store, memberEntry(groups[1] as RaftGroupId), '1')
  await store.close()
  const backup = await readMetadataCopy(metadataCopyIn(folder))
  assert.ok(backup !== undefined)
  truncateSync(listMatchingFiles(stateIn(folder), /^MANIFEST/)[0] ?? '')
  // This name is too long for a key, so the salvage fails at its last step, writing the new state.
  const metadata = new Map([...backup.metadata, ['x'.repeat(100_000), Buffer.of(1)]])
  await writeMetadataCopy(metadataCopyIn(folder), { ...backup, metadata })
  for (let tries = 0; tries < 2; tries += 1) await assert.rejects(openIn(folder), /keyBytesMax/)
  await writeMetadataCopy(metadataCopyIn(folder), backup)
  const saved = await openIn(folder)
  assert.equal(saved.damagedRaftGroups.length, 1)
  await saved.close()
})

test('a crash at any step of putting a state aside (STORAGE-24)', async (t) => {
  // If this breaks, a power loss in the middle leaves a node without a state, or with two.
  const sample = await sampleOf(t, 8)
  const [table] = listMatchingFiles(stateIn(sample.folder), /\.ldb$/)
  flipBit(table ?? '', 900)
  const done = copyDirectory(sample.folder, `${sample.folder}-done`)
  const expected = await judge(sample, done)
  assert.ok(expected.has('named') && expected.has('equal'), JSON.stringify([...expected]))
  const fresh = stateIn(done)
  const steps: Readonly<Record<string, (folder: string) => void>> = {
    'while it is written': (folder) => {
      mkdirSync(`${stateIn(folder)}.salvaging`)
      writeFileSync(join(`${stateIn(folder)}.salvaging`, 'CURRENT'), 'MANIFEST-000001\n')
    },
    'when it is whole': (folder) => copyDirectory(fresh, `${stateIn(folder)}.salvaged`),
    'when the old one is aside': (folder) => {
      copyDirectory(fresh, `${stateIn(folder)}.salvaged`)
      renameSync(stateIn(folder), `${stateIn(folder)}.damaged-1`)
    },
    'when a start has made the directory anew': (folder) => {
      copyDirectory(fresh, `${stateIn(folder)}.salvaged`)
      renameSync(stateIn(folder), `${stateIn(folder)}.damaged-1`)
      mkdirSync(stateIn(folder))
    },
  }
  for (const [name, crash] of Object.entries(steps)) {
    const folder = copyDirectory(sample.folder, `${sample.folder}-${name.length}`)
    crash(folder)
    assert.deepEqual(await judge(sample, folder), expected, name)
    const beside = listMatchingFiles(folder, /^state\./).map((path) => basename(path))
    assert.deepEqual(beside, ['state.damaged-1'], name)
  }
})
