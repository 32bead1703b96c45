// Tests the conditions that a task must meet to start. A failure means that it waits in a list that
// is never released, or consumes capacity without starting.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noShare } from '#engine/dispatch/lanes/fair-queue'
import { ReadyLanes } from '#engine/dispatch/lanes/ready'
import { anyDefinition } from '#engine/testing/solo-shard'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import type { TaskRecord } from '#machine'
import { pauseCondition, type StartCondition, StartConditions } from './start-conditions.ts'
import { TimeSlice } from './time-slice.ts'

const task = { key: 'work/t', definition: anyDefinition, state: 'PENDING' } as TaskRecord

test('LEADER-9: a task held back by a later condition acquires nothing from an earlier one', () => {
  let tokens = 1
  let isFull = true
  const rate: StartCondition = {
    waitListFor: () => (tokens === 0 ? 'limit|q' : undefined),
    acquire: () => {
      tokens -= 1
    },
  }
  const host: StartCondition = {
    waitListFor: () => (isFull ? 'host|example.com' : undefined),
  }
  const conditions = new StartConditions([rate, host])
  assert.equal(conditions.admit(task, 0), 'host|example.com')
  assert.equal(tokens, 1)
  isFull = false
  assert.equal(conditions.admit(task, 0), undefined)
  assert.equal(tokens, 0)
  assert.equal(conditions.admit(task, 0), 'limit|q')
})

test('a pause is over also for a namespace or a key whose name looks like another kind', () => {
  const paused = new Set<string>()
  const pauses = {
    pausedScopeOf: () => undefined,
    isPaused: (waitList: string) => paused.has(waitList),
  }
  const conditions = new StartConditions([pauseCondition(pauses)])
  const slice = new TimeSlice({ monotonicMs: () => 0 }, 1)
  const ready = new ReadyLanes()
  const lists = {
    lanes: ready,
    release: (waitList: string, limit: number) => ready.release({ waitList, lane: 0 }, limit),
  }
  const forWorkers = waitListKey({ type: 'work', queue: 'n/q', handler: '', priority: 0 })
  ready.park('n/job', forWorkers, { lane: 0, share: noShare })
  for (const waitList of ['work/mail', 'n/q/work|a', 'work/']) {
    ready.park(`${waitList}/task`, waitList, { lane: 0, share: noShare })
    paused.add(waitList)
    conditions.release(lists, 10, slice)
    assert.deepEqual(ready.waitLists(), [forWorkers, waitList])
    paused.delete(waitList)
    conditions.release(lists, 10, slice)
    assert.deepEqual(ready.waitLists(), [forWorkers])
  }
})

test('TURN-8: a resumed flood is released over several passes, and hides no other wait list', () => {
  const conditions = new StartConditions([
    pauseCondition({ pausedScopeOf: () => undefined, isPaused: () => false }),
  ])
  const lanes = new ReadyLanes()
  for (let at = 0; at < 2_000; at += 1)
    lanes.addParked(`flood/${at}`, 'flood/q', { lane: 0, share: noShare })
  lanes.addParked('modest/t', 'modest/q', { lane: 0, share: noShare })
  const release = (waitList: string, limit: number) => lanes.release({ waitList, lane: 0 }, limit)
  // Each release takes this node a millisecond.
  const clock = { monotonicMs: () => lanes.size }
  const runPass = () => conditions.release({ lanes, release }, 5_000, new TimeSlice(clock, 1))
  assert.equal(runPass(), true)
  assert.deepEqual(lanes.waitLists(), ['flood/q'])
  assert.ok(lanes.size < 500, `${lanes.size} were released`)
  while (runPass());
  assert.equal(lanes.size, 2_001)
})
