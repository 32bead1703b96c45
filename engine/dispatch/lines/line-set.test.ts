// Tests the heads that describe a set of lines. A failure means that messages grow with the number
// of customers, or that one customer gets more than its turn.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Line, LineSet, namedKeysMax } from './line-set.ts'

const clockMs = 1_000

function buildLine(key: string, dueMs: number): Line {
  const head = { queue: 'n/q', priority: 0, key, weight: 1, dueMs, agingMs: 60_000 }
  return { ...head, countInSet: 0, servedMs: 0, heapIndex: -1 }
}

test('one head stands for many fairness keys, and names the one whose turn it is', () => {
  const set = new LineSet<Line>()
  for (let at = 0; at < namedKeysMax; at += 1) set.set(buildLine(`k${at}`, 10 + at), 1)
  assert.equal(set.listHeads(clockMs).length, namedKeysMax)
  set.set(buildLine('oldest', 1), 1)
  const heads = set.listHeads(clockMs).map(({ key, count }) => ({ key, count }))
  assert.deepEqual(heads, [{ key: 'oldest', count: namedKeysMax + 1 }])
})

test('TURN-3: a key does not regain its turn by leaving the set while its limit is full', () => {
  const set = new LineSet<Line>()
  const [old, recent] = [buildLine('old', 1), buildLine('recent', 500)]
  for (const line of [old, recent]) set.set(line, 5)
  set.charge(old, clockMs)
  set.set(old, 0)
  set.set(old, 4)
  assert.equal(set.findHead(0, undefined, clockMs)?.key, 'recent')
})
