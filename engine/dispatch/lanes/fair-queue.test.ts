// Tests the fair queue. A failure means that a tenant with a hundred thousand due tasks makes all
// other tenants wait.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { listSeeds } from '#seeds'
import { noShare, type Share } from './fair-queue.ts'
import { ReadyLanes } from './ready.ts'

const share = (queue: string, key: string, weight = 1): Share => ({
  origin: { type: 'queue', queue },
  key,
  weight,
})

test('ten tasks of one key wait for ten of the other, not for its hundred thousand', () => {
  const lanes = new ReadyLanes()
  for (let at = 0; at < 100_000; at += 1) lanes.add(`a-${at}`, 0, share('n/q', 'a'))
  for (let at = 0; at < 10; at += 1) lanes.add(`b-${at}`, 0, share('n/q', 'b'))
  const first = Array.from({ length: 20 }, () => lanes.take(0) ?? '')
  assert.equal(first.filter((key) => key.startsWith('b-')).length, 10)
  assert.equal(lanes.take(0), 'a-10')
})

test('a queue with many keys gets as much as one with one, and as tasks that name none', () => {
  const lanes = new ReadyLanes()
  for (let at = 0; at < 3_000; at += 1) {
    lanes.add(`many-${at}`, 0, share('n/many', String(at % 100)))
    lanes.add(`one-${at}`, 0, share('n/one', 'k'))
    lanes.add(`none-${at}`, 0, noShare)
  }
  const counts = new Map<string, number>()
  for (let taken = 0; taken < 900; taken += 1) {
    const [from = ''] = (lanes.take(0) ?? '').split('-')
    counts.set(from, (counts.get(from) ?? 0) + 1)
  }
  assert.deepEqual([...counts.values()], [300, 300, 300])
})

test("an operator's weight counts more than the tasks' own, from the next task on", () => {
  let weight = 0
  const lanes = new ReadyLanes()
  lanes.storage.weightOf = (queue, key) => (queue === 'n/q' && key === 'a' ? weight : 0)
  const countOfA = (): number => {
    const taken = Array.from({ length: 40 }, () => lanes.take(0) ?? '')
    return taken.filter((key) => key.startsWith('a')).length
  }
  for (let at = 0; at < 200; at += 1) {
    lanes.add(`a-${at}`, 0, share('n/q', 'a', 3))
    lanes.add(`b-${at}`, 0, share('n/q', 'b'))
  }
  assert.equal(countOfA(), 30)
  weight = 7
  lanes.add('a-new', 0, share('n/q', 'a', 3))
  countOfA()
  assert.equal(countOfA(), 35)
})

// ---- Random arrivals and removals, checked against a model of fairness.

interface Told {
  readonly key: string
  readonly weight: number
  /** The key's waiting tasks, in order. */
  waiting: string[]
  /** The number of tasks taken since the set of waiting keys last changed. */
  taken: number
}

/**
 * Runs random operations against a model that has a plain list of tasks for each key of one queue.
 */
function play(prng: Prng): void {
  const lanes = new ReadyLanes()
  const told: Told[] = Array.from({ length: prng.range(2, 6) }, (_, at) => {
    return { key: `k${at}`, weight: prng.range(1, 8), waiting: [], taken: 0 }
  })
  const begin = (): void => {
    for (const one of told) one.taken = 0
  }
  for (let step = 0; step < 2_000; step += 1) {
    const one = prng.pick(told)
    const kind = prng.range(0, 10)
    if (kind < 4) {
      const task = `${one.key}-${step}`
      if (one.waiting.length === 0) begin()
      one.waiting.push(task)
      lanes.add(task, 0, share('n/q', one.key, one.weight))
    } else if (kind < 5 && one.waiting.length > 1) {
      const [gone = ''] = one.waiting.splice(prng.range(0, one.waiting.length), 1)
      lanes.forget(gone)
    } else {
      takeOne(lanes, told, begin)
    }
    assert.equal(
      lanes.size,
      told.reduce((sum, { waiting }) => sum + waiting.length, 0),
    )
  }
}

function takeOne(lanes: ReadyLanes, told: readonly Told[], begin: () => void): void {
  const taken = lanes.take(0)
  const from = told.find(({ waiting }) => waiting[0] === taken)
  if (taken === undefined) {
    assert.ok(told.every(({ waiting }) => waiting.length === 0))
    return
  }
  assert.ok(from !== undefined, `${taken} is the first of its key`)
  from.waiting.shift()
  from.taken += 1
  // Compare how many rounds each key got while the same keys were waiting (READY-5).
  const rounds = told
    .filter((one) => one === from || one.waiting.length > 0)
    .map((one) => one.taken / one.weight)
  assert.ok(Math.max(...rounds) - Math.min(...rounds) <= 2, `rounds: ${rounds.join(' ')}`)
  if (from.waiting.length === 0) begin()
}

test('READY-5: keys are taken in proportion to their weights, each first in, first out', () => {
  for (const seed of listSeeds(300)) {
    try {
      play(createPrng(seed))
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
  }
})

test('BACKLOG-6: keys that find no memory share one turn, and each keeps its order', () => {
  const lanes = new ReadyLanes()
  const add = (key: string): void => lanes.add(key, 0, share('n/q', key.charAt(0)))
  for (const key of ['a1', 'b1', 'c1', 'a2']) add(key)
  for (const flow of lanes.storage.keyedFlows) flow.lane.mergeKeys(flow, 2)
  add('c2')
  assert.equal(lanes.storage.keyCount, 2)
  assert.equal(Array.from({ length: 5 }, () => lanes.take(0)).join(), 'a1,b1,a2,c1,c2')
  assert.equal(lanes.storage.keyCount, 0)
})
