// Tests the index of tasks in creation order, and its backfill after an upgrade. A failure means
// that a list of the newest tasks is wrong or never becomes available, or that deleted tasks leave
// entries behind (INDEX-4).
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { append, DrivenReplica, isCreationIndexRow } from '#engine/testing/driven-replica'
import { soloRaftGroup, FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { keys, scanIndex } from '#storage'
import { decodeMeta, decodeTask } from './codec/record-codec.ts'
import { decodeSpec, encodeSpec } from './codec/task-spec.ts'
import { backfillLimits, lacksEntries } from './creation-index.ts'
import { findNewest } from './query/newest-tasks.ts'

const namespaces = ['shop', 'shop-1'] as const
const idCount = 1_500
const guards = { expectedVersion: 0, requestHash: 0 }

/** The plain model: a `Set` keeps the order of insertion, which is that of creation. */
class Tasks {
  readonly log: Entry[] = []
  readonly keys = new Set<string>()

  create(key: string, definition = anyDefinition): Command {
    this.keys.add(key)
    return { type: 'CreateTask', key, definition, requestHash: 0 }
  }

  /** Draws a random change to a task. A deleted task may be recreated under the same key. */
  change(prng: Prng): Command[] {
    const key = `${prng.pick(namespaces)}/t${prng.range(0, idCount)}`
    if (!this.keys.has(key)) return [this.create(key)]
    const kind = prng.pick(['cancel', 'remove', 'replace'])
    if (kind === 'cancel') return [{ type: 'CancelTask', key, ...guards }]
    this.keys.delete(key)
    const removal: Command = { type: 'DeleteTask', key, ...guards, memoryMs: 0, force: true }
    return kind === 'remove' ? [removal] : [removal, this.create(key)]
  }

  newest(namespace: string): string[] {
    return [...this.keys].filter((key) => key.startsWith(`${namespace}/`)).reverse()
  }
}

async function open(t: TestContext): Promise<DrivenReplica> {
  const driven = await DrivenReplica.open(await temporaryStore(t), new FrozenClock())
  driven.stateFormat = 2
  return driven
}

/** Lists the tasks newest first, or returns undefined if the shard rejects the query. */
async function newestOf({ store, replica }: DrivenReplica, namespace: string) {
  const source = { group: soloRaftGroup, store, machine: replica.machine }
  const found: string[] = []
  for (let before = 0; ;) {
    const query = { namespace, filter: {}, before, limit: 300, scanMax: 400 }
    const { tasks, next, isUnordered } = await findNewest(source, query, () =>
      replica.waitUntilFlushed(),
    )
    if (isUnordered) return undefined
    found.push(...tasks.map(({ key }) => key))
    if (next === null) return found
    before = next.before
  }
}

/** Checks the index entries on disk against the stored tasks (INDEX-4). */
async function assertEntries({ store }: DrivenReplica, what: string): Promise<void> {
  const { format, backfill } = decodeMeta(store.get(keys.metaKey(soloRaftGroup)) as Uint8Array)
  const [expected, actual]: [string[], string[]] = [[], []]
  for await (const rows of store.scan(keys.taskRange(soloRaftGroup))) {
    for (const { key, number } of rows.map(({ value }) => decodeTask(value))) {
      const isLeft = backfill && number < backfill.belowNumber && key > backfill.afterKey
      if (format === 3 && !isLeft) expected.push(`${number} ${key}`)
    }
  }
  for await (const entries of scanIndex(store, keys.indexEntriesRange(soloRaftGroup))) {
    for (const { key, value } of entries.filter(isCreationIndexRow)) {
      actual.push(`${keys.tryParseIndexEntry(key)?.number} ${keys.decodeLeaseValue(value)}`)
    }
  }
  assert.ok(actual.sort().join() === expected.sort().join(), `${what}: INDEX-4`)
}

async function disturb(prng: Prng, driven: DrivenReplica, other: DrivenReplica): Promise<void> {
  const { replica } = driven
  const events = [
    () => replica.flush(),
    () => replica.flusher.backfill(),
    () => Promise.all([replica.flusher.backfill(), replica.flush()]),
    () => Promise.all([replica.flush(), replica.flusher.backfill()]),
    () => driven.install(other),
    () => {
      // The process dies during the step, whose write is never made.
      void replica.flusher.backfill()
      return driven.restart()
    },
  ]
  await prng.pick(events)()
}

async function play(t: TestContext, seed: number): Promise<void> {
  const prng = createPrng(seed)
  const tasks = new Tasks()
  const pair = [await open(t), await open(t)] as const
  const change = (count: number): void => {
    append(tasks.log, Array.from({ length: count }, () => tasks.change(prng)).flat())
  }
  for (let entry = 0; entry < 25; entry += 1) change(300)
  for (const driven of pair) {
    await driven.follow(tasks.log)
    await driven.replica.flush()
  }
  for (let round = 0; round < 16; round += 1) {
    const what = `seed: ${seed}, round ${round}`
    const [driven, other] = prng.pick([pair, [pair[1], pair[0]] as const])
    // Nodes learn that the upgrade is finalized at different times, and again after each restart.
    driven.stateFormat = round >= 2 ? prng.pick([2, 3, 3, 3] as const) : 2
    change(prng.range(1, 200))
    for (const each of pair) await each.follow(tasks.log)
    await disturb(prng, driven, other)
    await assertEntries(driven, what)
    await driven.follow(tasks.log)
    const namespace = prng.pick(namespaces)
    const found = await newestOf(driven, namespace)
    const expected = lacksEntries(driven.replica.durable, 3) ? undefined : tasks.newest(namespace)
    assert.ok(found?.join() === expected?.join(), `${what}: the list`)
  }
  for (const driven of pair) {
    await finish(driven)
    await assertEntries(driven, `seed: ${seed}`)
    for (const one of namespaces) assert.deepEqual(await newestOf(driven, one), tasks.newest(one))
    assert.deepEqual(driven.fatal, [])
  }
  assert.equal(pair[0].stateHash, pair[1].stateHash)
}

/** Returns the number of steps. */
async function finish(driven: DrivenReplica): Promise<number> {
  driven.stateFormat = 3
  await driven.replica.flush()
  let stepCount = 0
  for (; lacksEntries(driven.replica.durable, 3); stepCount += 1) {
    assert.ok(stepCount < 20, 'the backfill comes to an end')
    await driven.replica.flusher.backfill()
  }
  return stepCount
}

test('INDEX-4: the backfill indexes each task once, through changes, crashes and snapshots', async (t) => {
  for (const seed of listSeeds(1)) await play(t, seed)
})

test('a step of the backfill is bounded by bytes, too', async (t) => {
  const [tasks, driven] = [new Tasks(), await open(t)]
  const payload = new Uint8Array(backfillLimits.bytesMax / 8)
  const spec = encodeSpec({ ...decodeSpec(new Uint8Array(0)), payload })
  for (let at = 0; at < 24; at += 1) {
    append(tasks.log, [tasks.create(`shop/t${at}`, { ...anyDefinition, spec })])
  }
  await driven.follow(tasks.log)
  await driven.replica.waitUntilFlushed()
  assert.equal(await finish(driven), 4, 'three steps of eight tasks, and one that finds none')
  await assertEntries(driven, 'at the end')
})

test('a new shard has the index from its first flush', async (t) => {
  const [tasks, driven] = [new Tasks(), await open(t)]
  driven.stateFormat = 3
  append(
    tasks.log,
    Array.from({ length: 450 }, (_, at) => tasks.create(`shop/t${at}`)),
  )
  await driven.follow(tasks.log)
  assert.deepEqual(await newestOf(driven, 'shop'), tasks.newest('shop'))
})

test('without the index, few tasks are sorted although other namespaces have many timers', async (t) => {
  const [tasks, driven] = [new Tasks(), await open(t)]
  const others = Array.from({ length: 50 }, (_, at) => tasks.create(`shop-1/t${at}`))
  append(tasks.log, [...others, tasks.create('shop/a'), tasks.create('shop/b')])
  await driven.follow(tasks.log)
  const { store, replica } = driven
  const source = { group: soloRaftGroup, store, machine: replica.machine }
  const filter = { nextAttemptTime: { fromMs: 0 } }
  const query = { namespace: 'shop', filter, before: 0, limit: 10, scanMax: 10 }
  const page = await findNewest(source, query, () => replica.waitUntilFlushed())
  assert.deepEqual(
    page.tasks.map(({ key }) => key),
    tasks.newest('shop'),
  )
})
