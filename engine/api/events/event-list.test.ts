// Tests listing events, with a real router, state machine and LevelDB. A failure means that events
// are missing, duplicated or out of order (EVENTLIST-1).
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { Router } from '#engine/cluster/router'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { listEvents } from './event-list.ts'
import { EventService } from './event-service.ts'
import { compileEventFilter } from './event-wire.ts'

const call = { timeoutMs: 20_000 }
const shardCount = 2

type Request = Parameters<ReturnType<typeof apiCodec<'ListEventsRequest'>>['encode']>[0]

/** Starts one shard that poses as two, so each event is reported twice. */
async function start(t: TestContext) {
  const fixture = await ScheduleFixture.start(t)
  const { clock, local } = fixture.shard
  const router = new Router({
    self: 1 as NodeId,
    clock,
    shards: new Map([1, 2].map((raftGroup) => [raftGroup as RaftGroupId, local])),
    replicasOf: () => [],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const service = new EventService({ router, clock, shardCount: () => shardCount })
  const codec = apiCodec('ListEventsRequest')
  type Answer = MessageOutputs['ListEventsResponse']
  const page = async (request: Request): Promise<Answer> =>
    (await service.list(codec.decode(codec.encode(request)), call)) as Answer
  /** Reads all pages, up to a limit. */
  const list = async (request: Request): Promise<string[]> => {
    const told: string[] = []
    let pageToken = ''
    for (let pages = 0; pages < 50; pages += 1) {
      const answer = await page({ ...request, pageToken })
      told.push(...answer.events.map(({ shard, taskId }) => `${shard} ${taskId}`))
      pageToken = answer.nextPageToken
      if (pageToken === '') return told
    }
    throw new Error('the list comes to an end')
  }
  const create = (...ids: string[]): Promise<unknown> =>
    fixture.apply(...ids.map((id): Command => creation(id)))
  return { fixture, page, list, create }
}

function creation(id: string): Command {
  return { type: 'CreateTask', key: `default/${id}`, definition: anyDefinition, requestHash: 0 }
}

test('EVENTLIST-1: an event that few others are like is found, however many lie before it', async (t) => {
  const { list, create } = await start(t)
  await create('rare')
  // Create more events than one page scans.
  for (let batch = 0; batch < 21; batch += 1) {
    await create(...Array.from({ length: 1_000 }, (_, i) => `other-${batch}-${i}`))
  }
  assert.deepEqual((await list({ taskId: 'rare' })).sort(), ['1 rare', '2 rare'])
})

test('EVENTLIST-1: pages tell each event once, in order, though a clock went back', async (t) => {
  const { fixture, list, create } = await start(t)
  for (const [i, id] of ['a', 'b', 'c', 'd', 'e', 'f'].entries()) {
    fixture.shard.clock.pass(i === 3 ? -40 : 10)
    await create(id)
  }
  const told = await list({ pageSize: 1 })
  for (const shard of ['1', '2']) {
    const own = told.filter((each) => each.startsWith(shard)).map((each) => each.slice(2))
    assert.deepEqual(own, ['f', 'e', 'd', 'c', 'b', 'a'])
  }
  assert.deepEqual(await list({ pageSize: 1_000 }), told)
})

test('EVENTLIST-1: what happens between two pages is in neither', async (t) => {
  const { page, create } = await start(t)
  await create('a', 'b')
  const first = await page({ pageSize: 2 })
  await create('c')
  const second = await page({ pageSize: 10, pageToken: first.nextPageToken })
  const told = [...first.events, ...second.events].map(({ shard, taskId }) => `${shard} ${taskId}`)
  assert.deepEqual(told.sort(), ['1 a', '1 b', '2 a', '2 b'])
})

test('a range of time is exact to the millisecond', async (t) => {
  const { fixture, list, create } = await start(t)
  const { clock } = fixture.shard
  clock.wall = 1_700_000_000_250
  await create('before')
  clock.pass(1)
  await create('in')
  clock.pass(1)
  await create('behind')
  const at = (nanos: number) => ({ seconds: '1700000000', nanos })
  const time = { from: at(251_000_000), until: at(252_000_000) }
  assert.deepEqual((await list({ time })).sort(), ['1 in', '2 in'])
})

test('a filter is applied by the shard, and by the caller if an older shard ignores it', async (t) => {
  const { fixture, create } = await start(t)
  const { local, replica } = fixture.shard
  await create('rare', 'rarely')
  await fixture.apply({
    type: 'CancelTask',
    key: 'default/rarely',
    reason: '',
    requestHash: 0,
    expectedVersion: 0,
  })
  for (let batch = 0; batch < 5; batch += 1) {
    await replica.flush()
    await create(...Array.from({ length: 1_000 }, (_, i) => `other-${batch}-${i}`))
  }
  const ask = async (
    filter: Partial<Parameters<typeof compileEventFilter>[0]>,
    isOlder = false,
  ) => {
    const sent: number[] = []
    const wanted = compileEventFilter({ namespace: 'default', types: [], filter: {}, ...filter })
    const { events, next } = await listEvents(
      async (_, { sieve, ...request }) => {
        const asked = isOlder || sieve === undefined ? request : { ...request, sieve }
        const answer = await local.queries.events(asked, call.timeoutMs)
        sent.push(answer.events.length)
        return answer
      },
      { shards: [1], from: new Map(), wanted, pageSize: 100 },
    )
    assert.equal(next, undefined)
    return { ids: events.map(({ taskId }) => taskId), sent }
  }
  const cancelled = { types: ['EVENT_TYPE_TASK_CANCELLED'] }
  // The second time, the rows' types are known.
  for (const _ of [1, 2]) assert.deepEqual(await ask(cancelled), { ids: ['rarely'], sent: [1] })
  assert.deepEqual(await ask({ taskId: 'rare' }), { ids: ['rare'], sent: [3] })
  assert.deepEqual(await ask({ namespace: 'quiet' }), { ids: [], sent: [0] })
  const older = await ask(cancelled, true)
  assert.deepEqual(older, { ids: ['rarely'], sent: [101, 1_000, 1_000, 1_000, 1_000, 902] })
})
