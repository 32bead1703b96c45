// Tests the fair queue. A failure means that a tenant with a hundred thousand due tasks makes all
// other tenants wait.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { listSeeds } from '#seeds'
import { FairQueue, type Flow, noShare, type Share } from './fair-queue.ts'

/** A fair queue, with the map of waiting tasks that its owner would keep. */
class Fixture {
  readonly where = new Map<string, Flow>()
  readonly line: FairQueue

  constructor(weightOf: (among: string, key: string) => number = () => 0) {
    this.line = new FairQueue('', this.where, weightOf)
  }

  add(key: string, share: Share, isFirst = false): void {
    this.where.set(key, this.line.add(key, share, isFirst))
  }

  take(): string | undefined {
    const key = this.line.take()
    if (key !== undefined) this.forget(key)
    return key
  }

  forget(key: string): void {
    const flow = this.where.get(key)
    assert.ok(flow !== undefined)
    this.where.delete(key)
    this.line.recordRemoval(flow)
  }
}

const share = (among: string, key: string, weight = 1): Share => ({ among, key, weight })

test('ten tasks of one key wait for ten of the other, not for its hundred thousand', () => {
  const fixture = new Fixture()
  for (let at = 0; at < 100_000; at += 1) fixture.add(`a-${at}`, share('n/q', 'a'))
  for (let at = 0; at < 10; at += 1) fixture.add(`b-${at}`, share('n/q', 'b'))
  const first = Array.from({ length: 20 }, () => fixture.take() ?? '')
  assert.equal(first.filter((key) => key.startsWith('b-')).length, 10)
  assert.equal(fixture.take(), 'a-10')
})

test('a queue with many keys gets as much as one with one, and as tasks that name none', () => {
  const fixture = new Fixture()
  for (let at = 0; at < 3_000; at += 1) {
    fixture.add(`many-${at}`, share('n/many', String(at % 100)))
    fixture.add(`one-${at}`, share('n/one', 'k'))
    fixture.add(`none-${at}`, noShare)
  }
  const counts = new Map<string, number>()
  for (let taken = 0; taken < 900; taken += 1) {
    const [from = ''] = (fixture.take() ?? '').split('-')
    counts.set(from, (counts.get(from) ?? 0) + 1)
  }
  assert.deepEqual([...counts.values()], [300, 300, 300])
})

test("an operator's weight counts more than the tasks' own, from the next task on", () => {
  let weight = 0
  const fixture = new Fixture((among, key) => (among === 'n/q' && key === 'a' ? weight : 0))
  const countOfA = (): number => {
    const taken = Array.from({ length: 40 }, () => fixture.take() ?? '')
    return taken.filter((key) => key.startsWith('a')).length
  }
  for (let at = 0; at < 200; at += 1) {
    fixture.add(`a-${at}`, share('n/q', 'a', 3))
    fixture.add(`b-${at}`, share('n/q', 'b'))
  }
  assert.equal(countOfA(), 30)
  weight = 7
  fixture.add('a-new', share('n/q', 'a', 3))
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
  const fixture = new Fixture()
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
      fixture.add(task, share('n/q', one.key, one.weight))
    } else if (kind < 5 && one.waiting.length > 1) {
      const [gone = ''] = one.waiting.splice(prng.range(0, one.waiting.length), 1)
      fixture.forget(gone)
    } else {
      takeOne(fixture, told, begin)
    }
    assert.equal(
      fixture.line.size,
      told.reduce((sum, { waiting }) => sum + waiting.length, 0),
    )
  }
}

function takeOne(fixture: Fixture, told: readonly Told[], begin: () => void): void {
  const taken = fixture.take()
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
