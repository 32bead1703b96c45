// Checks that a job's next run is found without reading its schedules again, and stays right when
// they change during the first count. Otherwise the list of jobs would be slow or wrong.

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
const guards = { expectedVersion: 0, requestHash: 0 }
const create = (key: string, nextNominalMs: number): Command =>
  createPlainSchedule({ key, spec: new Uint8Array(0), template, nextNominalMs, requestHash: 0 })
const remove = (key: string): Command => {
  return { type: 'RemoveSchedule', key, cancelsRuns: false, memoryMs: 0, ...guards }
}

test('schedules are read once, and a flush during that read is not lost', async () => {
  const [store, clock] = [new SlowStore(), new FrozenClock()]
  const driven = await DrivenReplica.open(store, clock)
  const { replica } = driven
  const nextRuns = new NextRuns(clock, replica.flusher)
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
