// Tests the task counters. A failure means that their sum over all nodes counts a task twice or not
// at all, or that many queues make /metrics grow without bound.

import assert from 'node:assert/strict'
import test from 'node:test'
import { EntrySummary } from '#engine/shard/entry-summary'
import type { ApplyListener } from '#engine/shard/replica'
import type { Entry } from '#raft/core'
import { deletedQueueKeptMs, otherQueues, QueueCounters, TaskCounters } from './metrics-counters.ts'
import { Histogram } from './metrics-histogram.ts'

function shardOf(counters: TaskCounters) {
  let listener: Partial<ApplyListener> = {}
  const lead = counters.watch({ listen: (given) => (listener = given) })
  const create = (term: number, name = 'a/q'): void => {
    const [namespace, queue = ''] = name.split('/')
    const summary = new EntrySummary(0, [{ type: 'created', key: `${namespace}/task`, queue }])
    listener.applied?.({ term } as Entry, summary, [])
  }
  return { lead, create }
}

function created(counters: TaskCounters, existing: readonly string[], nowMs = 0): object {
  const series = [...counters.series(existing, nowMs)]
  return Object.fromEntries(series.map(([name, queue]) => [name, queue.created]))
}

test('only the entries of the terms that this process led are counted (METRICS-1)', () => {
  const counters = new TaskCounters(10)
  const { lead, create } = shardOf(counters)
  const other = shardOf(counters)
  const after = (term: number): number | undefined => {
    create(term)
    return counters.series(['a/q'], 0).get('a/q')?.created
  }
  assert.equal(after(1), 0, 'replayed after a restart')
  lead(3)
  assert.equal(after(2), 0, 'written by the previous leader, applied while leading')
  assert.equal(after(3), 1)
  lead(5)
  assert.equal(after(3), 2, 'written in its earlier term, applied late')
  assert.equal(after(4), 2, 'written by the leader in between')
  other.create(5)
  assert.equal(after(5), 3, 'the terms of one shard say nothing about another')
  assert.equal(after(6), 3, 'applied as a follower')
})

test('idle queues are listed at 0, and give way to active ones (METRICS-2)', () => {
  const counters = new TaskCounters(2)
  const { lead, create } = shardOf(counters)
  const existing = ['a/p', 'a/q', 'ab/q', 'b/q']
  lead(1)
  assert.deepEqual(created(counters, existing), { 'a/p': 0, 'a/q': 0, [otherQueues]: 0 })
  create(1, 'ab/q')
  assert.deepEqual(created(counters, existing), { 'ab/q': 1, 'a/p': 0, [otherQueues]: 0 })
  for (const name of ['a/q', 'ab/q', 'b/q', 'a/p']) create(1, name)
  assert.deepEqual(created(counters, existing), { 'ab/q': 2, 'a/q': 1, [otherQueues]: 2 })
})

test('a deleted queue keeps its series for a while, then makes room', () => {
  const counters = new TaskCounters(1)
  const { lead, create } = shardOf(counters)
  lead(1)
  create(1, 'a/old')
  create(1, 'a/new')
  const at = (nowMs: number): object => created(counters, ['a/new'], nowMs)
  assert.deepEqual(at(7), { 'a/old': 1, [otherQueues]: 1 })
  assert.deepEqual(at(6 + deletedQueueKeptMs), { 'a/old': 1, [otherQueues]: 1 })
  assert.deepEqual(at(7 + deletedQueueKeptMs), { 'a/new': 0, [otherQueues]: 1 })
  create(1, 'a/new')
  assert.deepEqual(at(8 + deletedQueueKeptMs), { 'a/new': 1, [otherQueues]: 1 })
})

test('buckets are cumulative, and include their bound', () => {
  const histogram = new Histogram([10, 100])
  for (const ms of [0, 10, 11, 100, 101]) histogram.observe(ms)
  const buckets = histogram.buckets().map(({ maxMs, count }) => `${maxMs}: ${count}`)
  assert.deepEqual(buckets, ['10: 2', '100: 4', 'Infinity: 5'])
  assert.deepEqual([histogram.count, histogram.sumMs], [5, 222])
})

test('repeats add up by cause', () => {
  const counters = new QueueCounters()
  const repeat = { type: 'repeated', key: 'a/task', queue: 'q', cause: 'NODE_LOST' } as const
  for (const queue of new EntrySummary(0, [repeat, repeat]).queues.values()) counters.add(queue)
  assert.deepEqual([...counters.repeated], [['NODE_LOST', 2]])
})
