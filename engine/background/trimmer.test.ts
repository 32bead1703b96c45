// Tests the limit on how many finished tasks are kept. A failure means that they fill the disks, or
// are deleted too early. The tests use real single-replica shards on LevelDB, with a manual clock.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { ResourceView } from '#engine/catalog/resource-view'
import { RetentionCounts } from '#engine/catalog/retention-counts'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { Router } from '#engine/cluster/router'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { endedRunsMax } from '#engine/shard/ended-runs'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import { apiCodec } from '#proto'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'
import { Trimmer } from './trimmer.ts'

const minuteMs = 60_000
const webhook = { url: 'http://127.0.0.1:9/hook' }

/** Three shards that know one queue `mail`, which keeps `maxCount` finished tasks. */
async function startShards(t: TestContext, maxCount: number) {
  const clock = new FrozenClock()
  const store = new SoloTable()
  const view = new ResourceView(store)
  const queue = { namespace: 'default', queueId: 'mail', retention: { maxCount: String(maxCount) } }
  const value = apiCodec('Queue').encode(queue)
  const change = { kind: 'queue', key: 'default/mail', expected: 'absent', value } as const
  await store.change({ changes: [change], requestHash: 0, atMs: clock.wallMs() })
  const bounds = new RetentionCounts(view)
  const shards: SoloShard[] = []
  for (let i = 0; i < 3; i += 1) shards.push(await startSoloShard(t, { bounds, clock }))
  const router = new Router({
    self: 1 as NodeId,
    clock,
    shards: new Map(shards.map(({ local }, i) => [(i + 1) as RaftGroupId, local])),
    replicasOf: () => [],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const shardCount = (): number => shards.length
  const warn = (message: string): void => assert.fail(message)
  const leading = { leads: () => true, warn, emit: () => {} }
  const trimmer = new Trimmer({ store, view, router, clock, shardCount, ...leading })
  return { clock, shards, trimmer }
}

async function apply({ local }: SoloShard, ...commands: Command[]): Promise<void> {
  const write = { commands: commands.map(commandToFields), bytes: 1_000 }
  await local.write({ ...write, returnTasks: [], returnSchedules: [] }, 5_000)
}

/** A task that ends at once. */
function endedTask(id: string, queue: string): Command[] {
  const key = `default/${id}`
  const definition = { ...anyDefinition, queue }
  return [
    { type: 'CreateTask', key, definition, requestHash: 0 },
    { type: 'CancelTask', key, expectedVersion: 0, requestHash: 0 },
  ]
}

test('TRIM-1: a queue keeps the newest of all shards, however they lie', async (t) => {
  const { clock, shards, trimmer } = await startShards(t, 8)
  const ids: string[] = []
  for (let i = 0; i < 30; i += 1) {
    // Put most tasks on one shard, as a shared ordering key would.
    const at = i % 5 === 0 ? i % 3 : 2
    clock.pass(1)
    ids.push(`t${i}`)
    await apply(shards[at] as SoloShard, ...endedTask(`t${i}`, 'mail'), ...endedTask(`o${i}`, 'a'))
  }
  const kept = (): string[] =>
    ids.filter((id) => shards.some(({ replica }) => replica.machine.readTask(`default/${id}`)))
  for (const { replica } of shards) await replica.flush()
  await trimmer.round()
  assert.deepEqual(kept(), ids, 'nothing goes before a repeated request could find it')
  clock.pass(minuteMs)
  await trimmer.round()
  assert.deepEqual(kept(), ids.slice(-8))
  const others = shards.map(({ replica }) => replica.machine.countsOf('default', 'a') ?? [])
  assert.equal(
    others.flat().reduce((sum, count) => sum + count, 0),
    30,
    'of other queues',
  )
})

test('TRIM-1: what waits in front of the finished ones does not hide them', async (t) => {
  const { clock, shards, trimmer } = await startShards(t, 1)
  const [shard] = shards as [SoloShard]
  const definition = { ...anyDefinition, queue: 'mail' }
  const waiting = Array.from({ length: 5_100 }, (_, i): Command => {
    return { type: 'CreateTask', key: `default/w${i}`, definition, requestHash: 0 }
  })
  await apply(shard, ...waiting)
  for (const id of ['a', 'b', 'c']) await apply(shard, ...endedTask(id, 'mail'))
  clock.pass(minuteMs)
  await shard.replica.flush()
  for (let round = 0; round < 3; round += 1) await trimmer.round()
  const { machine } = shard.replica
  const left = ['a', 'b', 'c'].filter((id) => machine.readTask(`default/${id}`) !== undefined)
  assert.deepEqual(left, ['c'])
})

async function startDeadLetters(t: TestContext, deadLetterPolicy: object, apartMs = 10) {
  const fixture = await ScheduleFixture.start(t)
  const queue = { queueId: 'mail', deadLetterPolicy }
  await fixture.ask('QueueService/CreateQueue', { queue })
  for (const taskId of ['a', 'b', 'c', 'd']) {
    const task = { taskId, queue: 'mail', target: { webhook } }
    await fixture.ask('TaskService/CreateTask', { task })
    await fixture.run(taskId, 'FAILED_PERMANENT')
    fixture.shard.clock.pass(apartMs)
  }
  await fixture.pass(minuteMs)
  await fixture.shard.replica.flush()
  const letters = async (): Promise<string[]> => {
    type Answer = { deadLetters: { task: { taskId: string } }[] }
    const answer = await fixture.ask<Answer>('QueueService/ListDeadLetters', { queueId: 'mail' })
    return answer.deadLetters.map(({ task }) => task.taskId)
  }
  return { fixture, letters }
}

test('dead letters that are too many go, the oldest first; what was redriven stays', async (t) => {
  const { fixture, letters } = await startDeadLetters(t, { maxCount: '2' })
  await fixture.ask('QueueService/RedriveDeadLetter', { taskId: 'a' })
  await fixture.trim()
  assert.deepEqual(await letters(), ['d', 'c'])
  assert.deepEqual(fixture.emittedEvents, ['DEAD_LETTERS_FULL'])
  assert.notEqual(fixture.shard.replica.machine.readTask('default/a'), undefined)
})

test("dead letters with a limit of their own do not count for the queue's", async (t) => {
  const { fixture, letters } = await startDeadLetters(t, { maxCount: '9' })
  const queue = { queueId: 'mail', retention: { maxCount: '1' } }
  await fixture.ask('QueueService/UpdateQueue', { queue, updateMask: { paths: ['retention'] } })
  for (const taskId of ['e', 'f']) {
    const task = { taskId, queue: 'mail', target: { webhook } }
    await fixture.ask('TaskService/CreateTask', { task })
    await fixture.run(taskId, 'SUCCEEDED')
    fixture.shard.clock.pass(10)
  }
  await fixture.pass(minuteMs)
  await fixture.shard.replica.flush()
  await fixture.trim()
  assert.deepEqual(await letters(), ['d', 'c', 'b', 'a'])
  const { machine } = fixture.shard.replica
  const isStored = (id: string) => machine.readTask(`default/${id}`) !== undefined
  assert.deepEqual(['e', 'f'].filter(isStored), ['f'])
})

test('excess dead letters that ended together go too, although they share a page', async (t) => {
  const { fixture, letters } = await startDeadLetters(t, { maxCount: '1' }, 0)
  await fixture.trim()
  assert.equal((await letters()).length, 1)
})

test('full dead letters stop their queue, if it says so, and none goes', async (t) => {
  const policy = { maxCount: '4', onFull: 'DEAD_LETTER_OVERFLOW_STOP_DISPATCH' }
  const { fixture, letters } = await startDeadLetters(t, policy)
  await fixture.trim()
  type Answer = { queue: { state: string; pause: { reason: string; pausedBy: string } } }
  const { queue } = await fixture.ask<Answer>('QueueService/GetQueue', { queueId: 'mail' })
  assert.equal(queue.state, 'QUEUE_STATE_PAUSED')
  assert.equal(queue.pause.pausedBy, 'auto')
  assert.match(queue.pause.reason, /dead letters are full/)
  assert.deepEqual(await letters(), ['d', 'c', 'b', 'a'])
  await fixture.trim()
  assert.deepEqual(fixture.emittedEvents, ['DEAD_LETTERS_FULL'])
})

/** A schedule that keeps `maxCount` runs. `runFor` lets it run, and `runs` lists what is left. */
async function startSchedule(t: TestContext, maxCount: number) {
  const fixture = await ScheduleFixture.start(t)
  const schedule = {
    scheduleId: 's',
    spec: { cron: ['* * * * *'] },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    taskTemplate: { target: { webhook } },
    retention: { maxCount: String(maxCount) },
  }
  await fixture.schedules('CreateSchedule', { schedule })
  const runs = (): string[] => {
    const { machine } = fixture.shard.replica
    return made.filter((id) => machine.readTask(`default/${id}`) !== undefined)
  }
  const made: string[] = []
  const runFor = async (minutes: number): Promise<void> => {
    for (let i = 0; i < minutes; i += 1) {
      await fixture.pass(minuteMs)
      const stamp = new Date(Math.floor(fixture.nowMs / minuteMs) * minuteMs).toISOString()
      made.push(`s@${stamp.replace(/[-:]/g, '')}`)
      await fixture.run(made.at(-1) ?? '', 'SUCCEEDED')
    }
  }
  return { fixture, made, runs, runFor }
}

test('a schedule keeps its newest runs, however many others have run since', async (t) => {
  const { fixture, made, runs, runFor } = await startSchedule(t, 3)
  await runFor(6)
  assert.deepEqual(runs(), made)
  const { endedRuns, appliedTerm } = fixture.shard.replica
  fixture.shard.replica.ledTerm = appliedTerm
  for (let i = 0; i < endedRunsMax.follower; i += 1) endedRuns.add(`default/other-${i}`, 1)
  await apply(fixture.shard, ...endedTask('last', 'default'))
  fixture.shard.clock.pass(minuteMs)
  await fixture.shard.replica.flush()
  await fixture.trim()
  assert.deepEqual(runs(), made.slice(-3))
})

test('runs that are too few for a recount add up over the rounds', async (t) => {
  const { fixture, made, runs, runFor } = await startSchedule(t, 101)
  await runFor(101)
  await fixture.trim()
  await runFor(1)
  await fixture.trim()
  assert.deepEqual(runs(), made)
  assert.deepEqual(fixture.shard.replica.endedRuns.oldest(1), [], 'not read in every round')
  await runFor(1)
  await fixture.trim()
  assert.deepEqual(runs(), made.slice(-101))
})
