// Tests the conditions that a task must meet to start. A failure means that it waits in a list that
// is never released, or consumes capacity without starting.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { anyDefinition } from '#engine/testing/solo-shard'
import { type TaskRecord, waitListKey } from '#machine'
import {
  externalWaitLists,
  pauseCondition,
  type StartCondition,
  StartConditions,
} from './start-conditions.ts'

const task = { key: 'work/t', definition: anyDefinition, state: 'PENDING' } as TaskRecord

test('LEADER-9: a task held back by a later condition acquires nothing from an earlier one', () => {
  let tokens = 1
  let isFull = true
  const rate: StartCondition = {
    types: ['limit'],
    waitListFor: () => (tokens === 0 ? 'limit|q' : undefined),
    acquire: () => {
      tokens -= 1
    },
    roomAt: () => tokens,
  }
  const host: StartCondition = {
    types: ['host'],
    waitListFor: () => (isFull ? 'host|example.com' : undefined),
    roomAt: () => (isFull ? 0 : 1),
  }
  const conditions = new StartConditions([rate, host])
  assert.equal(conditions.admit(task, 0), 'host|example.com')
  assert.equal(tokens, 1)
  assert.deepEqual([conditions.roomAt('host|example.com'), conditions.roomAt('limit|q')], [0, 1])
  isFull = false
  assert.equal(conditions.admit(task, 0), undefined)
  assert.equal(tokens, 0)
  assert.equal(conditions.admit(task, 0), 'limit|q')
})

test('a pause is over also for a namespace or a key whose name looks like another kind', () => {
  const paused = new Set<string>()
  const holds = {
    pausedScopeOf: () => undefined,
    isHeld: (waitList: string) => paused.has(waitList),
  }
  const conditions = new StartConditions([pauseCondition(holds), externalWaitLists])
  for (const waitList of ['work/mail', 'n/q/work|a', 'work/']) {
    paused.add(waitList)
    assert.equal(conditions.roomAt(waitList), 0, waitList)
    paused.delete(waitList)
    assert.equal(conditions.roomAt(waitList), Number.POSITIVE_INFINITY, waitList)
  }
  assert.equal(
    conditions.roomAt(waitListKey({ type: 'work', queue: 'n/q', handler: '', priority: 0 })),
    0,
  )
})
