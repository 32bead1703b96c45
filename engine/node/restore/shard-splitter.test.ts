// Compares the rows of a split shard with those that a flush writes for the same records. A failure
// means that a restore onto more shards loses a record, a timer or an index entry (SPLIT-1).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { createPrng } from '#base/prng'
import { timerOfSchedule } from '#engine/machine/tasks/task-rules'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { decodeOutcomeList } from '#engine/shard/codec/outcome-codec'
import * as codec from '#engine/shard/codec/record-codec'
import { updatePayloadBytes } from '#engine/shard/payload-bytes'
import { encodeChanges } from '#engine/shard/state-rows'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import { FrozenClock, soloRaftGroup as source } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import {
  type Command,
  idOf,
  latestLevel,
  limits,
  occurrenceKey,
  type RecordChange,
  TaskCounts,
  timerOfReservation,
  timerOfTask,
} from '#machine'
import { shardOf } from '#proto'
import type { Entry } from '#raft/core'
import { keys, MemoryStateStore, type Row, scanIndex, type StateStore } from '#storage'
import { ShardSplitter } from './shard-splitter.ts'

const newCount = 6
const allShards = [1, 2, 3, 4, 5, 6] as RaftGroupId[]

async function collect(pages: AsyncIterable<readonly Row[]>): Promise<Row[]> {
  const rows: Row[] = []
  for await (const page of pages) rows.push(...page)
  return rows
}

async function fillShard(store: StateStore, seed: number, format: codec.StateFormat) {
  const driven = await DrivenReplica.open(store, new FrozenClock())
  driven.stateFormat = format
  const [log, prng] = [[] as Entry[], createPrng(seed)]
  const run = async (commands: readonly Command[]): Promise<void> => {
    append(log, commands, driven.clock.wallMs())
    await driven.follow(log)
  }
  for (let step = 0; step < 60; step += 1) await run(nextCommands(prng, driven))
  // These tasks share index pages.
  const burst = Array.from({ length: 70 }, (_, at): Command => {
    const windowMs = (at % 2) * 1e9
    const reservation = { key: `default/q\n${at}`, windowMs, onConflict: 'REJECT' } as const
    const definition = { ...anyDefinition, fireAtMs: driven.clock.wallMs(), retentionMs: 1e9 }
    return { type: 'CreateTask', key: `default/b${at}`, definition, reservation, requestHash: 0 }
  })
  const buckets = [{ scope: 'default/slow', fullAtMs: driven.clock.wallMs() + 1e9 }]
  await run([...burst, { type: 'StoreBuckets', buckets }])
  for (let step = 0; step < 15; step += 1) await run(nextCommands(prng, driven))
  await run([{ type: 'RaiseLevel', level: latestLevel }])
  for (const id of ['x', 'y', 'z']) await run(leaveOutcomes(`default/${id}`))
  await driven.replica.stop()
}

/** Creates a schedule, and runs and deletes enough tasks to fill both its lists of outcomes. */
function leaveOutcomes(key: string): Command[] {
  const write = { expectedVersion: 0, requestHash: 0 }
  const runs = Array.from({ length: 2 * limits.recentOutcomesMin }, (_, at) => {
    return { nominalMs: at + 1, fireAtMs: 1 }
  })
  const { spec } = anyDefinition
  return [
    createPlainSchedule({ key, spec, template: anyDefinition, nextNominalMs: 0, requestHash: 0 }),
    {
      type: 'TriggerSchedule',
      key,
      ...write,
      source: 'MANUAL',
      runs,
      isExact: true,
      overlap: undefined,
    },
    ...runs.map(({ nominalMs }): Command => {
      return {
        type: 'DeleteTask',
        key: occurrenceKey(key, nominalMs),
        ...write,
        force: true,
        memoryMs: 0,
      }
    }),
  ]
}

function toChanges({ key, value }: Row): RecordChange[] {
  const type = keys.parseKey(key)?.type
  const build = <R extends { key: string }>(record: R, timerOf: (one: R) => unknown) =>
    [{ type, key: record.key, record, putDue: timerOf(record) }] as unknown as RecordChange[]
  if (type === 'task') return build(codec.decodeTask(value), timerOfTask)
  if (type === 'schedule') return build(codec.decodeSchedule(value), timerOfSchedule)
  if (type === 'outcomes') return build(decodeOutcomeList(value), () => undefined)
  return type === 'reservation' ? build(codec.decodeReservation(value), timerOfReservation) : []
}

async function flushAnew(old: StateStore, shards: readonly RaftGroupId[]): Promise<StateStore> {
  const store = new MemoryStateStore()
  const before = codec.decodeMeta(old.get(keys.metaKey(source)) ?? assert.fail())
  const all = (await collect(old.scan(keys.raftGroupRange(source)))).flatMap(toChanges)
  const byShard = Map.groupBy(all, (change) => {
    const owner = change.type === 'reservation' ? change.record?.task : change.key
    return owner ? shardOf('default', idOf(owner), newCount) : findHome('default', newCount)
  })
  for (const group of shards) {
    const changes = byShard.get(group) ?? []
    const tasks = changes.flatMap(({ type, record }) => (type === 'task' && record ? [record] : []))
    const counts = new TaskCounts([])
    for (const task of tasks) counts.add(task, task.definition.queue, task.state)
    const meta = { ...before.shard, taskCount: tasks.length, counts: counts.snapshot() }
    const stored = { ...before, shard: meta, payloadBytes: updatePayloadBytes([], changes) }
    const options = { group, store, stored, nextSlice: async () => {}, deferredCount: 0 }
    const batch = store.batch()
    await encodeChanges(batch, { meta, changes }, options)
    await store.write(batch)
  }
  return store
}

/** Lists a shard's rows, with those of index pages one by one. */
async function listRows(store: StateStore, shard: RaftGroupId): Promise<Set<string>> {
  const rows = await collect(store.scan(keys.raftGroupRange(shard)))
  const due = keys.dueRange(shard, { fromMs: 0, untilMs: Number.MAX_SAFE_INTEGER })
  for (const range of [due, keys.allDeadRange(shard), keys.indexEntriesRange(shard)]) {
    const entries = await collect(scanIndex(store, range))
    assert.equal(new Set(entries.map(({ key }) => key.join())).size, entries.length)
    rows.push(...entries)
  }
  const plain = rows.filter(({ key }) => keys.parseKey(key)?.type !== 'page')
  return new Set(plain.map(({ key, value }) => `${key.join()}=${value.join()}`))
}

test('each new shard has the rows of its records, and a node keeps only its own', async (t) => {
  const kinds = new Set<string | undefined>()
  for (let seed = 1; seed <= 6; seed += 1) {
    const store = await temporaryStore(t)
    await fillShard(store, seed, seed === 1 ? 1 : codec.latestStateFormat)
    for (const { key } of await collect(store.scan(keys.raftGroupRange(source))))
      kinds.add(keys.parseKey(key)?.type)
    const ownShards = allShards.filter((shard) => shard !== seed - 3)
    const expected = await flushAnew(store, ownShards)
    const split = { source, oldCount: 1, newCount, ownShards, onTask: () => {} }
    await new ShardSplitter(split).splitStored(store)
    for (const shard of allShards) {
      const [is, should] = [await listRows(store, shard), await listRows(expected, shard)]
      const wrong = [...is, ...should].filter((row) => is.has(row) !== should.has(row))
      assert.deepEqual({ seed, wrong }, { seed, wrong: [] })
    }
  }
  const all = 'dead due events index lease meta outcomes page reservation schedule task'
  assert.deepEqual(kinds, new Set(all.split(' ')))
})
