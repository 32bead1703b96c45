// Checks that a job's next run is found without reading its schedules again, and stays right when
// they change during the first count. Otherwise the list of jobs would be slow or wrong,
// or take memory for every customer.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock, soloRaftGroup } from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import { type Command, plainDefinition } from '#machine'
import type { Entry } from '#raft/core'
import { MemoryStateStore, type ReadView } from '#storage'
import { NextRuns } from './next-runs.ts'

/** A store whose views are read only once the test allows it. */
class SlowStore extends MemoryStateStore {
  readonly opened = Promise.withResolvers<void>()
  readonly released = Promise.withResolvers<void>()
  scanCount = 0

  openSlowView(): ReadView {
    const view = super.view()
    const { promise } = this.released
    this.scanCount += 1
    this.opened.resolve()
    async function* scan(range: Parameters<ReadView['scan']>[0]) {
      await promise
      yield* view.scan(range)
    }
    return Object.assign(Object.create(view) as ReadView, { scan, close: () => view.close() })
  }
}

const template = { ...anyDefinition, extra: { ...plainDefinition, handler: 'charge' } }
const timesMax = 4
const guards = { expectedVersion: 0, requestHash: 0 }
const create = (key: string, nextNominalMs: number): Command =>
  createPlainSchedule({ key, spec: new Uint8Array(0), template, nextNominalMs, requestHash: 0 })
const remove = (key: string): Command => {
  return { type: 'RemoveSchedule', key, cancelsRuns: false, memoryMs: 0, ...guards }
}

async function openShard() {
  const [store, clock] = [new SlowStore(), new FrozenClock()]
  const driven = await DrivenReplica.open(store, clock)
  const { replica } = driven
  const nextRuns = new NextRuns(clock, replica.flusher, timesMax)
  replica.listen({ flushed: (changes) => nextRuns.applyFlushedChanges(replica.machine, changes) })
  const log: Entry[] = []
  const commit = async (...commands: Command[]): Promise<void> => {
    append(log, commands)
    await driven.follow(log)
    await replica.flush()
  }
  const source = { store, group: soloRaftGroup, machine: replica.machine }
  const find = async (): Promise<number[]> =>
    (await nextRuns.find(source, 'default', ['charge'])).map(({ nominalMs }) => nominalMs)
  return { store, commit, find }
}

test('schedules are read once, and a flush during that read is not lost', async () => {
  const { store, commit, find } = await openShard()
  await commit(create('default/a', 5_000), create('default/b', 7_000), create('default/c', 7_000))
  await commit(create('other/a', 1_000))
  store.view = () => store.openSlowView()
  const first = find()
  await store.opened.promise
  await commit(remove('default/a'), remove('default/b'), create('default/d', 9_000))
  store.released.resolve()
  assert.deepEqual(await first, [7_000])
  await commit(remove('default/c'))
  assert.deepEqual(await find(), [9_000])
  await commit(remove('default/d'))
  assert.deepEqual([await find(), store.scanCount], [[], 1])
})

for (const isCountedFirst of [false, true]) {
  const how = isCountedFirst ? 'are created after the count' : 'the count finds'
  test(`only the earliest times are kept of the schedules that ${how}`, async () => {
    const { store, commit, find } = await openShard()
    store.view = () => store.openSlowView()
    store.released.resolve()
    if (isCountedFirst) await find()
    const seconds = [7, 3, 12, 1, 9, 5, 11, 2, 8, 4, 10, 6]
    await commit(...seconds.map((second, at) => create(`default/${at}`, second * 1_000)))
    for (let second = 1; second <= seconds.length; second += 1) {
      assert.deepEqual(await find(), [second * 1_000])
      await commit(remove(`default/${seconds.indexOf(second)}`))
    }
    assert.deepEqual(await find(), [])
    // Each count keeps between two and four of the twelve times.
    assert.ok(store.scanCount >= 3 && store.scanCount <= 6, `${store.scanCount} scans`)
  })
}
