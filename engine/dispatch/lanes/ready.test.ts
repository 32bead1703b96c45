// Tests the set of tasks that are ready for dispatch. A failure means that a task is handed out
// twice at once, or that a follower's memory grows with every task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { listSeeds } from '#seeds'
import { noShare } from './fair-queue.ts'
import { ReadyLanes } from './ready.ts'
import { orderWaitList, waitListKey } from './wait-list.ts'

const forWorkers = waitListKey({ type: 'work', queue: 'n/q', handler: '', priority: 0 })

const position = { lane: 0, share: noShare }

test('what was put back comes first again; what was settled does not come', () => {
  const lanes = new ReadyLanes()
  for (const key of ['a', 'b', 'c']) lanes.add(key, 1)
  assert.equal(lanes.take(1), 'a')
  assert.equal(lanes.take(1), 'b')
  lanes.add('a', 1)
  assert.equal(lanes.size, 1, 'what is out is not added')
  lanes.putBack('b', 1)
  lanes.putBack('a', 1)
  assert.equal(lanes.take(1), 'a')
  assert.equal(lanes.clearTaken('a'), true)
  assert.equal(lanes.clearTaken('a'), false)
  assert.equal(lanes.take(1), 'b')
  assert.equal(lanes.take(1), 'c')
  assert.equal(lanes.take(1), undefined)
  lanes.checkInvariants()
})

test('what waits for a worker is taken from its wait list in order', () => {
  const lanes = new ReadyLanes()
  for (const key of ['a', 'b', 'c']) lanes.add(key, 0)
  for (const key of ['a', 'b', 'c']) assert.equal(lanes.take(0), key)
  lanes.park('a', forWorkers, position)
  lanes.park('b', 'n/q', position)
  lanes.park('c', forWorkers, position)
  assert.equal(lanes.takeKey('a'), true)
  lanes.checkInvariants()
  assert.equal(lanes.takeKey('c'), true)
  assert.equal(lanes.takeKey('c'), false)
  assert.equal(lanes.clearTaken('c'), true, 'it was out')
  lanes.checkInvariants()
})

// A follower adds due tasks and removes those that the leader grants. It never takes any itself.
test('a follower keeps about as many entries as keys that wait (READY-3)', () => {
  const lanes = new ReadyLanes()
  const prng = createPrng(1)
  const waiting: string[] = []
  for (let number = 0; number < 200_000; number += 1) {
    lanes.add(`t${number}`, number % 10)
    waiting.push(`t${number}`)
    // One old key of each lane stays in front of all others.
    while (waiting.length > 100) {
      const at = prng.range(20, waiting.length)
      lanes.forget(waiting.splice(at, 1)[0] as string)
    }
  }
  assert.equal(lanes.size, waiting.length)
  lanes.checkInvariants()
})

test('lanes against a list: first in, first out, whatever was forgotten in between', () => {
  for (const seed of listSeeds(60)) {
    const prng = createPrng(seed)
    const lanes = new ReadyLanes()
    let model: string[] = []
    const out = new Set<string>()
    for (let step = 0; step < 3_000; step += 1) {
      const key = `t${prng.range(0, 500)}`
      const kind = prng.range(0, 10)
      if (kind < 4) {
        const fresh = `t${seed}-${step}`
        lanes.add(fresh, 0)
        model.push(fresh)
      } else if (kind < 6) {
        const taken = lanes.take(0)
        assert.equal(taken, model.shift(), `seed ${seed}`)
        if (taken !== undefined) out.add(taken)
      } else if (kind < 7 && out.size > 0) {
        const [back] = out
        out.delete(back as string)
        lanes.putBack(back as string, 0)
        model.unshift(back as string)
      } else if (kind < 8 && model.length > 0) {
        const gone = prng.pick(model)
        lanes.forget(gone)
        model = model.filter((one) => one !== gone)
      } else {
        lanes.clearTaken(key)
      }
      assert.equal(lanes.size, model.length)
    }
    lanes.checkInvariants()
  }
})

test('READY-4: what is held waits at its place until that is released, or its record changes', () => {
  const lanes = new ReadyLanes()
  const x = waitListKey({ type: 'limit', scope: 'n/q' })
  for (const key of ['a', 'b', 'c', 'd']) lanes.add(key, 1)
  const park = (key: string, waitList: string): void => {
    assert.equal(lanes.take(1), key)
    lanes.park(key, waitList, { ...position, lane: 1 })
  }
  park('a', x)
  park('b', 'y')
  park('c', x)
  lanes.add('a', 1)
  lanes.checkInvariants()
  assert.deepEqual([lanes.size, lanes.waitLists(), lanes.parkedCount(x)], [1, [x, 'y'], 2])
  lanes.forget('b')
  assert.deepEqual(lanes.waitLists(), [x])
  assert.equal(lanes.release({ waitList: x, lane: 1 }, 1), 1)
  assert.deepEqual([lanes.size, lanes.parkedCount(x), lanes.releasedCount(x)], [2, 1, 1])
  lanes.leave('c')
  assert.deepEqual(lanes.waitLists(), [])
  assert.equal(lanes.unpark('c'), false)
  lanes.add('c', 1)
  assert.deepEqual([lanes.take(1), lanes.take(1), lanes.take(1)], ['d', 'a', 'c'])
  assert.deepEqual([lanes.releasedFrom('d'), lanes.releasedFrom('a')], ['', x])
  lanes.checkInvariants()
})

for (const list of [{ type: 'handshake' }, { type: 'archive', untilMs: 1 }] as const) {
  test(`TURN-7: a task that leaves the ${list.type} wait list gets no turn of another queue`, () => {
    const [lanes, waitList] = [new ReadyLanes(), waitListKey(list)]
    for (const queue of ['n/sorting', 'n/other']) {
      const share = { ...noShare, origin: { type: 'queue', queue } } as const
      lanes.addParked(`${queue}-task`, waitList, { lane: 0, share })
    }
    lanes.release({ waitList, lane: 0 }, 2)
    const isWanted = (queue: string): boolean => queue !== 'n/sorting'
    assert.ok(lanes.prioritizeQueues(0, isWanted))
    assert.equal(lanes.take(0), 'n/other-task')
    assert.ok(!lanes.prioritizeQueues(0, isWanted))
    assert.deepEqual(
      [lanes.releasedFrom('n/other-task'), lanes.releasedCount(waitList)],
      [waitList, 1],
    )
  })
}

/** Adds the keys `a0`, `a1` and so on for each queue `n/a`. */
function fillLanes(queues: string, count: number): ReadyLanes {
  const lanes = new ReadyLanes()
  for (const queue of queues) {
    const share = { ...noShare, origin: { type: 'queue', queue: `n/${queue}` } } as const
    for (let at = 0; at < count; at += 1) lanes.add(`${queue}${at}`, 0, share)
  }
  return lanes
}

test('TURN-7: wanted queues share the extra turns, which cost them none of their own', () => {
  const lanes = fillLanes('abc', 3)
  const takeExtra = () => lanes.prioritizeQueues(0, (queue) => queue !== 'n/c') && lanes.take(0)
  assert.deepEqual([takeExtra(), takeExtra(), takeExtra()], ['a0', 'b0', 'a1'])
  assert.deepEqual([lanes.take(0), lanes.take(0), lanes.take(0)], ['a2', 'b1', 'c0'])
})

test('a task that has waited for its predecessor gets no turn apart from its queue', () => {
  const lanes = fillLanes('a', 3)
  const share = { ...noShare, origin: { type: 'queue', queue: 'n/a' } } as const
  lanes.addParked('next', orderWaitList, { lane: 0, share })
  lanes.releaseKey('next')
  const taken = Array.from({ length: 4 }, () => lanes.take(0))
  assert.deepEqual(taken, ['a0', 'a1', 'a2', 'next'])
  assert.equal(lanes.wasReleased('next'), false)
})

test('a load from disk fetches the next records of all queues in a lane', () => {
  assert.deepEqual(fillLanes('ab', 10).listNext(0, 4), ['a0', 'a1', 'b0', 'b1'])
})
