// Tests event streams, with a real router, state machine and LevelDB, and a reader whose pace the
// test controls. A failure means that a resumed stream misses events that were in flight or
// happened during the break (EVENT-2).

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { Router } from '#engine/cluster/router'
import { Violations } from '#engine/kernel/violations'
import { nextTurn, until } from '#engine/testing/solo-raft-group'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { EventWatch, type WatchCall } from './event-watch.ts'
import { type Positions, readToken, compileEventFilter } from './event-wire.ts'

interface Message {
  readonly events: readonly { readonly shard: number; readonly taskId: string }[]
  readonly resumeToken: string
}

/** A stream reader. While it is slow, it applies backpressure until the test releases it. */
class Reader extends EventEmitter {
  readonly messages: Message[] = []
  readonly request = {} as WatchCall['request']
  readonly cancelled = false
  isSlow = false

  write(message: Message): boolean {
    this.messages.push(message)
    return !this.isSlow
  }

  end(): void {}

  /** Shard and task of each event. */
  get events(): readonly string[] {
    return this.messages.flatMap(({ events }) => events.map((e) => `${e.shard} ${e.taskId}`))
  }

  /** The positions from which the stream would resume. */
  get positions(): Positions {
    return readToken(new Violations(), 'token', this.messages.at(-1)?.resumeToken ?? '')
  }
}

const shardCount = 3
const url = 'http://127.0.0.1:9/hook'

/** Starts one shard that poses as three, so each event is reported three times. */
async function start(t: TestContext) {
  const fixture = await ScheduleFixture.start(t)
  const { clock, local } = fixture.shard
  const raftGroups = Array.from({ length: shardCount }, (_, i) => (i + 1) as RaftGroupId)
  const router = new Router({
    self: 1 as NodeId,
    clock,
    shards: new Map(raftGroups.map((raftGroup) => [raftGroup, local])),
    replicasOf: () => [],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  // Suppress heartbeats, so that a resume token covers only the events that were sent.
  const timers = new Set<object>()
  const quiet: Clock = {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    soon: (act) => clock.soon(act),
    after: () => {
      const timer = { cancel: () => timers.delete(timer) }
      timers.add(timer)
      return timer
    },
  }
  const context = { router, clock: quiet, shardCount: () => shardCount }
  const wanted = compileEventFilter({ namespace: 'default', types: [], filter: {} })
  const watch = (reader: Reader, from: Positions = new Map()): Promise<void> => {
    t.after(() => reader.emit('cancelled'))
    return new EventWatch(context, reader as unknown as WatchCall, wanted).run(from)
  }
  const create = (taskId: string): Promise<unknown> =>
    fixture.ask('TaskService/CreateTask', { task: { taskId, target: { webhook: { url } } } })
  return { watch, create, timers }
}

test('a stream resumes after the last event sent, however it broke off', async (t) => {
  const { watch, create } = await start(t)
  const first = new Reader()
  const over = watch(first)
  await until(() => first.messages.length === 1)
  const before = first.positions
  first.isSlow = true
  await create('a')
  await until(() => first.events.length === 1)
  for (let turn = 0; turn < 50; turn += 1) await nextTurn()
  first.emit('drain')
  await until(() => first.events.length === 2)
  first.emit('cancelled')
  await over
  // The third shard's event was still queued when the connection broke, so the reader never saw it.
  const untold = raftGroupsWithout(first)
  assert.equal(untold.length, 1)
  for (const shard of untold) assert.deepEqual(first.positions.get(shard), before.get(shard))

  await create('b')
  const second = new Reader()
  const ended = watch(second, first.positions)
  await until(() => second.messages.length > 0)
  assert.equal(second.messages[0]?.resumeToken, first.messages.at(-1)?.resumeToken)
  await until(() => second.events.length === shardCount + 1)
  assert.deepEqual(
    [...first.events, ...second.events].sort(),
    ['1 a', '1 b', '2 a', '2 b', '3 a', '3 b'],
    'every event of every shard, once',
  )
  second.emit('cancelled')
  await ended
})

test('without a token a stream begins now', async (t) => {
  const { watch, create } = await start(t)
  await create('a')
  const reader = new Reader()
  const over = watch(reader)
  await until(() => reader.messages.length === 1)
  await create('b')
  await until(() => reader.events.length === shardCount)
  assert.deepEqual([...reader.events].sort(), ['1 b', '2 b', '3 b'])
  reader.emit('cancelled')
  await over
})

test('a reader that has gone holds nothing, though it had no room for more', async (t) => {
  const { watch, timers } = await start(t)
  const reader = new Reader()
  reader.isSlow = true
  const over = watch(reader)
  await until(() => reader.messages.length === 1)
  for (let turn = 0; turn < 50; turn += 1) await nextTurn()
  reader.emit('cancelled')
  await over
  const other = new Reader()
  const ended = watch(other)
  await until(() => timers.size === 1)
  other.emit('cancelled')
  await ended
  await until(() => timers.size === 0)
})

function raftGroupsWithout({ events }: Reader): readonly number[] {
  const told = events.map((event) => Number(event.split(' ')[0]))
  return Array.from({ length: shardCount }, (_, i) => i + 1).filter((id) => !told.includes(id))
}
