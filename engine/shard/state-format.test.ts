// Tests changing the state format during an upgrade. A failure means that a rolled-back node cannot
// read its state, or that the change alters a replica's tasks or timers.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import { soloRaftGroup, FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { keys, type Row, scanIndex } from '#storage'
import { latestStateFormat } from './codec/record-codec.ts'
import { decodeSpec, encodeSpec } from './codec/task-spec.ts'

async function open(t: TestContext, clock: FrozenClock): Promise<DrivenReplica> {
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  driven.stateFormat = 1
  return driven
}

/** Lists the encodings on disk that format 1 does not have. */
async function newForms({ store }: DrivenReplica): Promise<string[]> {
  const rows: Row[] = []
  for await (const page of store.scan(keys.raftGroupRange(soloRaftGroup))) rows.push(...page)
  const forms = rows.flatMap(({ key, value }) => {
    const type = keys.parseKey(key)?.type
    const isPacked = (type === 'task' || type === 'meta') && (value[0] ?? 0) <= latestStateFormat
    return type === 'page' || isPacked ? [type] : []
  })
  return [...new Set(forms)].sort()
}

/** Tasks that are due together, so that their timers and terms can share pages. */
function burst(prng: Prng, name: string, nowMs: number): Command[] {
  const fireAtMs = nowMs + prng.pick([0, 40_000, 600_000])
  const definition = { ...anyDefinition, fireAtMs, queue: 'bursts', retentionMs: 300_000 }
  return Array.from({ length: prng.range(5, 50) }, (_, at) => {
    return { type: 'CreateTask', key: `default/${name}-${at}`, definition, requestHash: 0 }
  })
}

test('FORMAT-1: a replica that changes its format between crashes agrees with one that does not', async (t) => {
  for (const seed of listSeeds(2)) {
    const prng = createPrng(seed)
    const clock = new FrozenClock()
    const [old, upgraded] = [await open(t, clock), await open(t, clock)]
    const log: Entry[] = []
    for (let round = 0; round < 150; round += 1) {
      if (round === 40) assert.deepEqual(await newForms(upgraded), [], `seed: ${seed}`)
      // After a start the cluster's level is not known at first.
      upgraded.stateFormat = round < 40 || round >= 90 ? 1 : round < 60 ? 2 : 3
      const more = round % 12 === 0 ? burst(prng, `b${round}`, clock.wallMs()) : []
      append(log, [...nextCommands(prng, old), ...more])
      for (const driven of [old, upgraded]) {
        await driven.follow(log)
        if (round === 50 || round === 80 || prng.range(0, 5) === 0) await driven.replica.flush()
      }
      assert.equal(upgraded.stateHash, old.stateHash, `seed: ${seed}, round ${round}`)
      if (prng.range(0, 12) === 0) await upgraded.restart()
    }
    await upgraded.follow(log)
    for (const driven of [old, upgraded]) await driven.replica.flush()
    assert.deepEqual(await upgraded.rows(), await old.rows(), `seed: ${seed}`)
    assert.deepEqual(await newForms(old), [])
    assert.deepEqual(await newForms(upgraded), ['meta', 'page', 'task'])
    assert.deepEqual([...old.fatal, ...upgraded.fatal], [])
  }
})

test('FORMAT-1: a snapshot brings its format to a replica that has not heard of the finalization', async (t) => {
  const clock = new FrozenClock()
  const [leader, follower] = [await open(t, clock), await open(t, clock)]
  leader.stateFormat = latestStateFormat
  const log: Entry[] = []
  const creations = burst(createPrng(1), 'b', clock.wallMs())
  append(log, creations)
  await leader.follow(log)
  assert.ok(await follower.install(leader))
  append(log, [{ type: 'CancelTask', key: 'default/b-1', expectedVersion: 0, requestHash: 0 }])
  for (const driven of [leader, follower]) {
    await driven.follow(log)
    await driven.replica.flush()
  }
  assert.deepEqual(await follower.rows(), await leader.rows())
  assert.deepEqual(await newForms(follower), ['meta', 'page', 'task'])
})

test('an entry that removes one task from each of many pages is flushed', async (t) => {
  const driven = await DrivenReplica.open(await temporaryStore(t), new FrozenClock())
  const labels = Object.fromEntries(Array.from({ length: 16 }, (_, at) => [`label${at}`, 'same']))
  const spec = encodeSpec({ ...decodeSpec(new Uint8Array(0)), labels })
  const definition = { ...anyDefinition, spec }
  // The pages of these blocks exceed the limit of a batch. Long keys need fewer tasks for that.
  const [blockCount, blockSize] = [150, 32]
  const keyOf = (at: number): string => `default/${String(at).padStart(900, '0')}`
  const log: Entry[] = []
  const flush = async (commands: readonly Command[]): Promise<void> => {
    append(log, commands)
    await driven.follow(log)
    await driven.replica.flush()
  }
  for (let from = 0; from < blockCount * blockSize; from += 480) {
    const some = Array.from({ length: 480 }, (_, at) => keyOf(from + at))
    await flush(some.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })))
  }
  const guards = { expectedVersion: 0, requestHash: 0, memoryMs: 0, force: true }
  const firsts = Array.from({ length: blockCount }, (_, block) => keyOf(block * blockSize))
  await flush(firsts.map((key) => ({ type: 'DeleteTask', key, ...guards })))
  assert.deepEqual(driven.fatal, [])
  let entryCount = 0
  for await (const page of scanIndex(driven.store, keys.indexEntriesRange(soloRaftGroup))) {
    entryCount += page.length
  }
  // One term for each label, and that of the creation index.
  assert.equal(entryCount, (Object.keys(labels).length + 1) * blockCount * (blockSize - 1))
})
