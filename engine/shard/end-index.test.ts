// Tests the search by end time, and the backfill of its index. A failure means that a list or a
// bulk operation misses tasks, repeats them, or reads all the others (INDEX-5).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { append, DrivenReplica, isEndIndexRow } from '#engine/testing/driven-replica'
import { FrozenClock, soloRaftGroup } from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command, TaskRecord } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { keys, MemoryStateStore, scanIndex } from '#storage'
import type { StateFormat } from './codec/record-codec.ts'
import { hasCreationIndex, hasEndIndex } from './creation-index.ts'
import { hourMs, readEndedKey } from './end-index.ts'
import { findNewest } from './query/newest-tasks.ts'
import type { TaskFilter } from './query/task-filter.ts'
import type { TaskSource } from './query/task-scan.ts'
import { searchTasks } from './query/task-search.ts'

const startMs = new FrozenClock().wallMs()
const guards = { expectedVersion: 0, requestHash: 0 }
const allKeys = Array.from({ length: 1_500 }, (_, at) => `${at % 9 ? 'shop' : 'other'}/t${at}`)
const bounds = { namespace: 'shop', limit: 70, scanMax: 200 }

const cancel = (key: string): Command => ({ type: 'CancelTask', key, ...guards })

function create(key: string): Command {
  const definition = { ...anyDefinition, queue: key.endsWith('00') ? 'rare' : 'common' }
  return { type: 'CreateTask', key, definition, requestHash: 0 }
}

async function open(format: StateFormat, log: Entry[]): Promise<DrivenReplica> {
  const driven = await DrivenReplica.open(new MemoryStateStore(), new FrozenClock())
  driven.stateFormat = format
  await driven.follow(log)
  await driven.replica.flush()
  return driven
}

function sourceOf({ store, replica }: DrivenReplica): TaskSource {
  return { group: soloRaftGroup, store, machine: replica.machine }
}

/** Reads all pages, for which the replicas take turns as if the leader changed each time. */
async function search(replicas: DrivenReplica[], filter: TaskFilter) {
  const result = { found: [] as string[], scanned: 0 }
  for (let turn = 0, after: string | undefined = ''; after !== undefined; turn += 1) {
    const driven = replicas[turn % replicas.length] as DrivenReplica
    const written = () => driven.replica.waitUntilFlushed()
    const page = await searchTasks(sourceOf(driven), { ...bounds, filter, after }, written)
    result.found.push(...page.tasks.map(({ key }) => key))
    result.scanned += page.scanned
    after = page.next
  }
  return result
}

async function listNewest(driven: DrivenReplica, filter: TaskFilter) {
  const result = { found: [] as string[], scanned: 0 }
  for (let before: number | undefined = 0; before !== undefined;) {
    const written = () => driven.replica.waitUntilFlushed()
    const page = await findNewest(sourceOf(driven), { ...bounds, filter, before }, written)
    result.found.push(...page.tasks.map(({ key }) => key))
    result.scanned += page.scanned ?? 0
    before = page.next?.before
  }
  return result
}

function listEnded({ replica }: DrivenReplica): TaskRecord[] {
  const tasks = allKeys.flatMap((key) => replica.machine.readTask(key) ?? [])
  return tasks.filter(({ endedAtMs }) => endedAtMs > 0).sort((a, b) => a.number - b.number)
}

/** Ends, deletes or replaces neighbouring tasks, so that some entries share pages. */
function drawChanges(prng: Prng): Command[] {
  const from = prng.range(0, allKeys.length)
  return allKeys.slice(from, from + prng.pick([2, 90])).flatMap((key) => {
    const remove: Command = { type: 'DeleteTask', key, ...guards, memoryMs: 0, force: true }
    const replace = [remove, create(key)]
    return prng.pick([[cancel(key)], [cancel(key)], [remove], replace, [...replace, cancel(key)]])
  })
}

function createAll(): Entry[] {
  const log: Entry[] = []
  for (let at = 0; at < allKeys.length; at += 500) {
    append(log, allKeys.slice(at, at + 500).map(create), startMs)
  }
  return log
}

test('INDEX-5: a period finds its tasks in order, before, during and after an upgrade', async () => {
  for (const seed of listSeeds(2)) {
    const prng = createPrng(seed)
    const log = createAll()
    const driven = await open(seed % 2 === 0 ? 2 : 3, log)
    const times = [startMs]
    for (let round = 0; round < 40; round += 1) {
      times.push((times.at(-1) ?? 0) + prng.pick([0, 300, 70_000, hourMs]))
      append(log, drawChanges(prng), times.at(-1))
      if (round === 10) driven.stateFormat = 4
      if (round % 5 === 0) await driven.replica.flusher.backfill()
      if (round % 7 === 0) await driven.restart()
      await driven.follow(log)
      await driven.replica.flush()
      if (!hasCreationIndex(sourceOf(driven))) {
        assert.equal(seed % 2, 0, 'a creation index stays usable during the backfill')
        continue
      }
      const fromMs = prng.pick(times) + prng.range(0, 2)
      const untilMs = fromMs + prng.pick([1, 300, hourMs, 5 * hourMs])
      const expected = listEnded(driven)
        .filter(({ endedAtMs }) => endedAtMs >= fromMs && endedAtMs < untilMs)
        .flatMap(({ key }) => (key.startsWith('shop/') ? key : []))
      const filter = { endTime: { fromMs, untilMs }, keepsKeyOrder: true }
      const what = `seed: ${seed}, round ${round}`
      assert.deepEqual((await search([driven], filter)).found, expected, what)
      assert.deepEqual((await listNewest(driven, filter)).found, expected.toReversed(), what)
    }
    assert.ok(hasEndIndex(sourceOf(driven)))
    const indexed: string[] = []
    for await (const rows of scanIndex(driven.store, keys.indexEntriesRange(soloRaftGroup))) {
      indexed.push(...rows.filter(isEndIndexRow).map(({ value }) => readEndedKey(value)))
    }
    const ended = listEnded(driven).map(({ key }) => key)
    assert.deepEqual(indexed.sort(), ended.sort(), `seed: ${seed}`)
  }
})

test('a search reads only the tasks of its period, or those of a narrower index', async () => {
  const log = createAll()
  for (let second = 0; second < 10; second += 1) {
    const some = allKeys.filter((_, at) => at % 10 === second)
    append(log, some.map(cancel), startMs + 1_000 * second)
  }
  const driven = await open(4, log)
  const endTime = { fromMs: startMs + 3_000, untilMs: startMs + 4_000 }
  const filters: TaskFilter[] = [
    { endTime },
    { endTime, queues: ['common'] },
    { endTime, states: ['COMPLETED', 'CANCELLED'], keepsKeyOrder: true },
    { endTime: { fromMs: startMs + 9_000 } },
    { endTime: { untilMs: startMs + 1_000 } },
    { endTime: { fromMs: startMs }, queues: ['rare'] },
  ]
  for (const filter of filters) {
    for (const result of [await search([driven], filter), await listNewest(driven, filter)]) {
      assert.ok(result.found.length > 0)
      assert.equal(result.scanned, result.found.length, JSON.stringify(filter))
    }
  }
  assert.equal((await search([driven], { endTime: { untilMs: startMs - hourMs } })).scanned, 0)

  const old = await open(3, log)
  const { found } = await search([driven], { endTime })
  assert.deepEqual((await search([driven, old], { endTime })).found, found)
  assert.deepEqual((await search([old, driven], { endTime })).found, found.toSorted())
})
