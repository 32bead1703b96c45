// Tests the pace of counting due tasks. A failure means that counting a backlog holds up calls.
// task-search.test.ts compares the counts with the records.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { soloRaftGroup } from '#engine/testing/solo-raft-group'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import { commandToFields } from '../codec/command-codec.ts'
import { DueCounter } from './due-counter.ts'

test('PEAK-3: a count of many due tasks takes slices, and one of few does not', async (t) => {
  const { clock, local, replica, store } = await startSoloShard(t)
  const { machine, background } = replica
  const slices = t.mock.method(background, 'nextUrgentSlice')
  const write = async (commands: readonly Command[]): Promise<void> => {
    const request = { commands: commands.map(commandToFields), bytes: 100 }
    await local.write({ ...request, returnTasks: [], returnSchedules: [] }, 10_000)
  }
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs() }
  await write([{ type: 'AdvanceClock', clockMs: clock.wallMs() + 1, sparesSessions: false }])
  const addAndCount = async (from: number, count: number): Promise<number | undefined> => {
    const keys = Array.from({ length: count }, (_, at) => `shop/invoice-number-${from + at}`)
    await write(keys.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })))
    await replica.flush()
    machine.dueCounts.clear()
    await new DueCounter(clock, background).catchUp({ group: soloRaftGroup, machine, store })
    return [...machine.dueCounts.readAll().values()][0]?.pending
  }
  assert.deepEqual([await addAndCount(0, 10), slices.mock.callCount()], [10, 0])
  assert.equal(await addAndCount(10, 1_000), 1_010)
  assert.ok(slices.mock.callCount() > 0)
})
