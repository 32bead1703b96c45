// If this breaks: a task waits at a place that nobody opens, or a start that does not happen uses
// up what others could have started with.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { anyDefinition } from '#engine/testing/solo-shard'
import { type TaskRecord, workerWaitList } from '#machine'
import { type Gate, Gates, otherPlaces, pauseGate } from './start-conditions.ts'

const task = { key: 'work/t', definition: anyDefinition, state: 'PENDING' } as TaskRecord

test('LEADER-9: who is held back by a later gate takes nothing from an earlier one', () => {
  let tokens = 1
  let isFull = true
  const rate: Gate = {
    kinds: ['rate'],
    placeFor: () => (tokens === 0 ? 'rate|q' : undefined),
    pass: () => {
      tokens -= 1
    },
    roomAt: () => tokens,
  }
  const host: Gate = {
    kinds: ['host'],
    placeFor: () => (isFull ? 'host|example.com' : undefined),
    roomAt: () => (isFull ? 0 : 1),
  }
  const gates = new Gates([rate, host])
  assert.equal(gates.enter(task, 0), 'host|example.com')
  assert.equal(tokens, 1)
  assert.deepEqual([gates.roomAt('host|example.com'), gates.roomAt('rate|q')], [0, 1])
  isFull = false
  assert.equal(gates.enter(task, 0), undefined)
  assert.equal(tokens, 0)
  assert.equal(gates.enter(task, 0), 'rate|q')
})

test('a pause is over also for a namespace or a key whose name looks like another kind', () => {
  const paused = new Set<string>()
  const holds = { placeOf: () => undefined, isHeld: (place: string) => paused.has(place) }
  const gates = new Gates([pauseGate(holds), otherPlaces])
  for (const place of ['work/mail', 'n/q/work|a', 'work/']) {
    paused.add(place)
    assert.equal(gates.roomAt(place), 0, place)
    paused.delete(place)
    assert.equal(gates.roomAt(place), Number.POSITIVE_INFINITY, place)
  }
  assert.equal(gates.roomAt(`${workerWaitList}n/q//0`), 0)
})
