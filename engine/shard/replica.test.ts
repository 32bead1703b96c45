// Checks that a replica has the same state as the others after a crash or a snapshot. Otherwise it
// would lose or duplicate tasks, or start them early.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { defined } from '#base/assert'
import type { Term } from '#base/brand'
import { createPrng, type Prng } from '#base/prng'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { keys } from '#storage'
import { encodeMeta } from './codec/record-codec.ts'
import { encodeSpec } from './codec/task-spec.ts'
import { flushRecordsMax, wideChangesMax } from './flush-policy.ts'

const seeds = listSeeds(3)
const entriesPerSeed = 120
const oneIn = (prng: Prng, denominator: number): boolean =>
  prng.chance({ numerator: 1, denominator })

const open = async (t: TestContext, clock: FrozenClock): Promise<DrivenReplica> =>
  await DrivenReplica.open(await temporaryStore(t), clock)

/** Randomly flushes or starts background work, as a node does between entries. */
async function disturb(prng: Prng, driven: DrivenReplica): Promise<void> {
  if (oneIn(prng, 6)) await driven.replica.flush()
  // Loads run on while entries are applied.
  if (oneIn(prng, 3)) driven.startBackgroundWork()
}

async function assertSame(a: DrivenReplica, b: DrivenReplica, what: string): Promise<void> {
  assert.equal(b.stateHash, a.stateHash, what)
  await a.replica.flush()
  await b.replica.flush()
  assert.deepEqual(await b.rows(), await a.rows(), `${what}: on disk`)
  assert.deepEqual(await b.events(), await a.events(), `${what}: EVENT-1, EVENT-2`)
  assert.deepEqual([...a.fatal, ...b.fatal], [])
}

test('a replica that crashes at any moment comes back to the same state', async (t) => {
  for (const seed of seeds) {
    const prng = createPrng(seed)
    const clock = new FrozenClock()
    const leader = await open(t, clock)
    const other = await open(t, clock)
    const log: Entry[] = []
    let crashes = 0
    for (let i = 0; i < entriesPerSeed; i += 1) {
      append(log, nextCommands(prng, leader))
      await leader.follow(log)
      await disturb(prng, leader)
      if (oneIn(prng, 3)) {
        await other.follow(log)
        assert.equal(other.stateHash, leader.stateHash, `seed ${seed}, entry ${log.length}`)
      }
      await disturb(prng, other)
      if (!oneIn(prng, 12)) continue
      await other.restart()
      const { appliedIndex, stateHashes } = other.replica
      assert.equal(stateHashes.latest?.index ?? 0, appliedIndex, 'it can be compared at once')
      crashes += 1
      assert.equal(other.replica.appliedIndex, other.replica.durable.shard.appliedIndex)
    }
    await other.follow(log)
    leader.replica.due.checkInvariants()
    other.replica.due.checkInvariants()
    await assertSame(leader, other, `seed ${seed}`)
    assert.ok(crashes > 0)
  }
})

test('a snapshot at any moment makes the follower what the leader was', async (t) => {
  for (const seed of seeds) {
    const prng = createPrng(seed)
    const clock = new FrozenClock()
    const leader = await open(t, clock)
    const other = await open(t, clock)
    const log: Entry[] = []
    for (let i = 0; i < entriesPerSeed; i += 1) {
      append(log, nextCommands(prng, leader))
      await leader.follow(log)
      await disturb(prng, leader)
      await disturb(prng, other)
      if (oneIn(prng, 20)) await other.follow(log)
      if (!oneIn(prng, 15)) continue
      // The snapshot must discard unflushed changes, which would otherwise overwrite it.
      other.startBackgroundWork()
      assert.ok(await other.install(leader))
      assert.equal(other.stateHash, leader.stateHash, `seed ${seed}, snapshot at ${log.length}`)
      other.replica.due.checkInvariants()
      await assertSame(leader, other, `seed ${seed}, installed at ${log.length}`)
      if (oneIn(prng, 2)) await other.restart()
    }
    await other.follow(log)
    await assertSame(leader, other, `seed ${seed}`)
  }
})

test('a snapshot that was altered on its way is refused, and nothing changes', async (t) => {
  const clock = new FrozenClock()
  const leader = await open(t, clock)
  const other = await open(t, clock)
  const log: Entry[] = []
  append(log, [{ type: 'CreateTask', key: 'default/a', definition: anyDefinition, requestHash: 1 }])
  await leader.follow(log)
  const { stateHash } = other
  const cut = defined(await leader.replica.cutSnapshot(), 'nothing is swapped in')
  async function* altered(): AsyncGenerator<Uint8Array> {
    for await (const chunk of cut.chunks(0)) {
      const copy = Buffer.from(chunk)
      copy.writeUInt8(copy.readUInt8(copy.length - 20) ^ 1, copy.length - 20)
      yield copy
    }
  }
  const stream = { meta: cut.meta, term: 1 as Term, name: 'a', first: 0 }
  const answer = await other.replica.stageSnapshot({ ...stream, chunks: altered() })
  assert.deepEqual(answer, { staged: false, chunks: 0 })
  await cut.close()
  assert.equal(other.stateHash, stateHash)
  await other.follow(log)
  await assertSame(leader, other, 'goes on by the log')
})

test('a snapshot shows one moment, whatever is applied while it is read', async (t) => {
  const clock = new FrozenClock()
  const leader = await open(t, clock)
  const other = await open(t, clock)
  const log: Entry[] = []
  const prng = createPrng(7)
  for (let i = 0; i < 40; i += 1) {
    append(log, nextCommands(prng, leader))
    await leader.follow(log)
  }
  const { stateHash } = leader
  const cut = defined(await leader.replica.cutSnapshot(), 'nothing is swapped in')
  async function* slowly(): AsyncGenerator<Uint8Array> {
    for await (const chunk of cut.chunks(0)) {
      append(log, nextCommands(prng, leader))
      await leader.follow(log)
      await leader.replica.flush()
      yield chunk
    }
  }
  const stream = { meta: cut.meta, term: 1 as Term, name: 'a', first: 0 }
  assert.ok((await other.replica.stageSnapshot({ ...stream, chunks: slowly() })).staged)
  await cut.close()
  await other.replica.installSnapshot(stream.meta)
  assert.equal(other.stateHash, stateHash)
  await other.follow(log)
  await assertSame(leader, other, 'after the snapshot')
})

test('a flush comes by itself before memory fills, and by age', async (t) => {
  const clock = new FrozenClock()
  const leader = await open(t, clock)
  const log: Entry[] = []
  for (let i = 0; i < wideChangesMax / 1_000; i += 1) {
    const commands = Array.from({ length: 1_000 }, (_, n) => ({
      type: 'CreateTask' as const,
      key: `default/${i}-${n}`,
      definition: anyDefinition,
      requestHash: 0,
    }))
    append(log, commands)
  }
  await leader.follow(log)
  assert.ok(leader.replica.machine.dirtyCount >= flushRecordsMax)
  while (leader.replica.flusher.flushCount === 0)
    await new Promise((resolve) => setImmediate(resolve))
  assert.equal(leader.replica.machine.dirtyCount, 0)

  append(log, [{ type: 'CreateTask', key: 'default/x', definition: anyDefinition, requestHash: 0 }])
  await leader.follow(log)
  leader.startBackgroundWork()
  assert.equal(leader.replica.machine.dirtyCount, 1, 'young changes wait')
  clock.pass(3_000)
  leader.startBackgroundWork()
  while (leader.replica.flusher.flushCount === 1)
    await new Promise((resolve) => setImmediate(resolve))
  assert.equal(leader.replica.durable.shard.appliedIndex, log.length)
  assert.deepEqual(leader.fatal, [])
})

test('PAYLOAD-1: a state without payload sums, as a restore leaves it, is counted', async (t) => {
  const driven = await open(t, new FrozenClock())
  const content = { payload: new Uint8Array(7), contentType: '', labels: {}, metadata: {} }
  const spec = encodeSpec({ target: { worker: { handler: '' } }, ...content })
  const definition = { ...anyDefinition, spec }
  const log: Entry[] = []
  append(log, [{ type: 'CreateTask', key: 'shop/a', definition, requestHash: 0 }])
  await driven.follow(log)
  await driven.replica.flush()
  const { shard, membership } = driven.replica.durable
  const batch = driven.store.batch()
  batch.put(keys.metaKey(driven.replica.group), encodeMeta({ shard, membership }))
  await driven.store.write(batch)
  await driven.restart()
  assert.deepEqual(driven.replica.durable.payloadBytes, [['shop', 7]])
})
