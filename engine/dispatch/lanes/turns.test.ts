// Tests the rule that decides which task goes next. A failure means that urgent tasks wait behind a
// backlog, or that a priority, a queue or a fairness key starves.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Head, Turns } from './turns.ts'

const clockMs = 1_000_000
const agingMs = 1_000
const plain = { queue: 'n/q', priority: 0, key: '', weight: 1, dueMs: clockMs, agingMs, clockMs }
const waited = (levels: number): Partial<Head> => ({ dueMs: clockMs - levels * agingMs })

/** Names the heads a, b and c, and returns those that get the first ten starts. */
function play(...fields: Partial<Head>[]): string {
  const heads = fields.map((own, at) => ({ ...plain, ...own, name: 'abc'[at] }))
  const turns = new Turns()
  return Array.from({ length: 10 }, () => {
    const head = turns.choose(heads) ?? assert.fail('no head was chosen')
    turns.charge(head, heads)
    return head.name
  }).join('')
}

test('a lower priority gets one start in five once it has caught up by aging (TURN-1, TURN-2)', () => {
  assert.equal(play(waited(2), { priority: 3 }), 'bbbbbbbbbb')
  assert.equal(play(waited(3), { priority: 3 }), 'bbbbabbbba')
  assert.equal(play(waited(3), { priority: 3, ...waited(1) }), 'bbbbbbbbbb')
  assert.equal(play(waited(9), { priority: 1, ...waited(3) }, { priority: 3 }), 'ccccacccca')
})

test('queues take turns, keys by their weights, and a key keeps its due order (TURN-3, TURN-4)', () => {
  assert.equal(play(waited(1), { queue: 'n/other' }), 'ababababab')
  assert.equal(play({ key: 'x', weight: 3, ...waited(1) }, { key: 'y' }), 'aaabaaabaa')
  assert.equal(play({}, waited(1)), 'bbbbbbbbbb')
})

/** Returns an aged and an urgent head of one queue. */
function buildPair(queue: string): [Head, Head] {
  return [
    { ...plain, queue, ...waited(3) },
    { ...plain, queue, priority: 3 },
  ]
}

test('TURN-2: the aged tasks of queues that never compete each get their share', () => {
  const turns = new Turns()
  const pairs = Array.from('abcde', buildPair)
  const served: string[] = []
  for (let round = 0; round < 5; round += 1) {
    for (const heads of pairs) {
      const head = turns.choose(heads) ?? assert.fail('no head was chosen')
      turns.charge(head, heads)
      if (head.priority === 0) served.push(head.queue)
    }
  }
  assert.equal(served.join(''), 'abcde')
})

test('TURN-2: a start that does not happen earns the aged tasks nothing', () => {
  const [turns, heads] = [new Turns(), buildPair('n/q')]
  for (let count = 0; count < 4; count += 1) turns.charge(heads[1], heads)?.()
  assert.equal(turns.choose(heads), heads[1])
})
