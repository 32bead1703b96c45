// Tests which new tasks overtake a new leader's backlog (LEADER-30), and how much of that backlog a
// pass takes on. A failure means that a failover reorders tasks, or makes the node look slow.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listIds, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import { InheritedBacklog } from './inherited-backlog.ts'

/** The leader inherits 200 urgent and 100 ordinary tasks, all for the host `old`. */
function inheritBacklog() {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  shard.create('old', 200, { priority: 9 })
  shard.create('old', 100)
  const backlog = new InheritedBacklog(shard.due, { shardCount: 1, isAnyLoading: false })
  backlog.lead()
  backlog.beginPass(time.nowMs)
  time.nowMs += 1
  const read = (count: number, lane: number): string[] => {
    const tasks = shard.due().takeReady(count, time.nowMs, lane)
    for (const task of tasks) backlog.noteRead(task)
    backlog.beginPass(time.nowMs)
    return listIds(tasks)
  }
  return { shard, backlog, read }
}

test('a new task overtakes a backlog of other hosts, once a sample of that has been read', () => {
  const { shard, read } = inheritBacklog()
  shard.create('new', 1, { priority: 9 })
  shard.create('old', 1, { priority: 9 })
  const first = [...read(1, 9), ...read(63, 9)]
  assert.ok(first.every((id) => id.startsWith('old')))
  assert.deepEqual(read(4, 9), ['old-64', 'new-0', 'old-65', 'old-66'])
})

test('a new task overtakes nothing in an unread lane, and later ones do not pass it', () => {
  const { shard, read } = inheritBacklog()
  shard.create('new', 1)
  read(64, 9)
  const sample = read(64, 0)
  shard.create('new', 1)
  read(0, 0)
  assert.deepEqual([...sample, ...read(40, 0)].slice(-2), ['new-0', 'new-1'])
})

test('the special treatment ends when the backlog has been read', () => {
  const { backlog, read } = inheritBacklog()
  read(200, 9)
  assert.notEqual(backlog.readsMax, undefined)
  read(100, 0)
  assert.equal(backlog.readsMax, undefined)
})

test('passes are short while many timers remain, and shorter beside a shard that is loading', () => {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  const due = shard.due()
  const led = { shardCount: 16, isAnyLoading: false }
  const backlog = new InheritedBacklog(shard.due, led)
  shard.create('old', 4_500, { fireAtMs: time.nowMs + 1 })
  const atMs = time.nowMs + 1
  const commands = [{ type: 'AdvanceClock', clockMs: atMs, sparesSessions: false }] as const
  due.machine.apply({ index: due.machine.appliedIndex + 1, term: 1 }, { atMs, commands })
  // The timing wheel counts its due timers only once it has been read.
  due.collectDue(1)
  backlog.lead()
  const runPass = (isAnyLoading: boolean) => {
    const beforeCount = due.readyCount
    led.isAnyLoading = isAnyLoading
    backlog.beginPass(atMs)
    return { timers: due.readyCount - beforeCount, reads: backlog.readsMax }
  }
  assert.deepEqual(runPass(true), { timers: 64, reads: 4 })
  assert.deepEqual(runPass(false), { timers: 256, reads: 16 })
  runPass(false)
  assert.deepEqual(runPass(false), { timers: 1_024, reads: 64 })
})
