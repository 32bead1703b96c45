// Tests loading timers from disk ahead of their due time. A failure means that a stored task fires
// early, twice or never, or that next year's timers take memory.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { shardsSince } from '#base/feature-levels'
import { createPrng } from '#base/prng'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock, soloRaftGroup, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import { type Command, type OldBacklog, type TaskDefinition, workLane } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { windowAheadMs, windowStepMs } from './due-index-loader.ts'
import { earlyTimesMax, findOldBacklog } from './old-backlog.ts'
import { DueCounter } from './query/due-counter.ts'

interface Fixture {
  readonly clock: FrozenClock
  readonly driven: DrivenReplica
  readonly log: Entry[]
  /** Maps each task's key to its due time. */
  readonly dueMs: Map<string, number>
}

async function start(t: TestContext): Promise<Fixture> {
  const clock = new FrozenClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  return { clock, driven, log: [], dueMs: new Map() }
}

function create(fixture: Fixture, fireAtMs: number): void {
  const key = `default/${fixture.dueMs.size}`
  fixture.dueMs.set(key, fireAtMs)
  const definition = { ...anyDefinition, fireAtMs }
  append(fixture.log, [{ type: 'CreateTask', key, definition, requestHash: 0 }])
}

function advance({ clock, log }: Fixture, ms: number): void {
  clock.pass(ms)
  append(log, [{ type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false }])
}

test('every task is found when it is due, once, never before', async (t) => {
  for (const seed of listSeeds(5)) {
    const prng = createPrng(seed)
    const fixture = await start(t)
    const { clock, driven, log, dueMs } = fixture
    const found = new Map<string, number>()
    for (let i = 0; i < 150; i += 1) {
      for (let left = prng.range(0, 3); left > 0; left -= 1) {
        // Include times near the edges of the loaded window.
        const aheadMs = prng.pick([
          0,
          1,
          windowAheadMs - 1,
          windowAheadMs,
          windowAheadMs + windowStepMs,
          prng.range(0, 3_000_000),
        ])
        create(fixture, clock.wallMs() + aheadMs)
      }
      advance(fixture, prng.pick([1, 100, 5_000, 59_999, 60_000, 400_000]))
      // Loading goes on while entries are applied: nobody waits for it here.
      driven.startBackgroundWork()
      await driven.follow(log)
      const { machine, due } = driven.replica
      due.collectDue(10_000)
      for (const { key } of due.takeReady(10_000)) {
        assert.ok(!found.has(key), `${key} is handed out once`)
        found.set(key, machine.clockMs)
        assert.ok((dueMs.get(key) ?? Infinity) <= machine.clockMs, `${key} is not early`)
      }
      for (const [key, atMs] of dueMs) {
        if (atMs <= machine.clockMs) assert.ok(found.has(key), `seed ${seed}: ${key} is not late`)
      }
      if (prng.chance({ numerator: 1, denominator: 5 })) await driven.replica.flush()
    }
    assert.ok(found.size > 50)
    assert.deepEqual(driven.fatal, [])
  }
})

test('windows follow each other without a gap', async (t) => {
  const fixture = await start(t)
  const { clock, driven, log, dueMs } = fixture
  const seconds = (3 * (windowAheadMs + windowStepMs)) / 1_000
  for (let i = 1; i <= seconds; i += 1) create(fixture, clock.wallMs() + i * 1_000)
  await driven.follow(log)
  await driven.replica.flush()
  await driven.restart()
  const found = new Set<string>()
  for (let passed = 0; passed < seconds; passed += 20) {
    advance(fixture, 20_000)
    driven.startBackgroundWork()
    await driven.follow(log)
    driven.replica.due.collectDue(10_000)
    for (const { key } of driven.replica.due.takeReady(10_000)) found.add(key)
  }
  const missing = [...dueMs.keys()].filter((key) => !found.has(key))
  assert.deepEqual(missing, [])
})

test('after a restart what is far away stays on disk; what comes near is loaded', async (t) => {
  const fixture = await start(t)
  const { clock, driven, log } = fixture
  const dayMs = 86_400_000
  for (let i = 0; i < 100; i += 1) create(fixture, clock.wallMs() + (i + 1) * dayMs)
  create(fixture, clock.wallMs() + 30_000)
  await driven.follow(log)
  await driven.replica.flush()
  await driven.restart()
  const { machine, due } = driven.replica
  while (due.nextDueMs() === undefined) await new Promise((resolve) => setImmediate(resolve))
  const endMs = clock.wallMs() + windowAheadMs + windowStepMs
  assert.ok(machine.loadedUntilMs <= endMs, 'not more than the window')
  assert.equal(due.nextDueMs(), clock.wallMs() + 30_000)
  // A jump of many days needs rows that are not loaded. Applying waits for them and then resumes.
  advance(fixture, 50 * dayMs)
  await driven.follow(log)
  assert.ok(driven.replica.machine.loadedUntilMs > clock.wallMs())
  driven.replica.due.collectDue(1_000)
  assert.equal(driven.replica.due.takeReady(1_000).length, 51)
  assert.deepEqual(driven.fatal, [])
})

const extra = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(), handler: 'send' }

/** Stores 100 jobs of one priority and then one of another, and restarts the replica. */
async function restartWithJobs(t: TestContext, level: number, many: number, last: number) {
  const fixture = await start(t)
  const { clock, driven, log } = fixture
  const job = { ...anyDefinition, fireAtMs: clock.wallMs(), extra }
  append(log, [{ type: 'RaiseLevel', level }])
  for (let at = 0; at <= 100; at += 1) {
    const definition = { ...job, priority: at < 100 ? many : last }
    append(log, [{ type: 'CreateTask', key: `default/${at}`, definition, requestHash: 0 }])
  }
  await driven.follow(log)
  await driven.replica.flush()
  await driven.restart()
  advance(fixture, 1)
  await driven.follow(log)
  return driven.replica.due
}

test('an urgent job is read before a backlog, and an urgent backlog hides no job', async (t) => {
  for (const [many, last, position] of [
    [0, 5, 0],
    [5, 0, 4],
  ] as const) {
    const due = await restartWithJobs(t, shardsSince.jobLanes, many, last)
    due.collectDue(10)
    assert.equal(due.takeWork(10)[position]?.key, 'default/100')
  }
})

test('while a rollback is possible, all jobs are stored in the lane that 0.9.0 knows', async (t) => {
  const due = await restartWithJobs(t, shardsSince.jobLanes - 1, 3, 5)
  due.collectDue(200)
  assert.equal(due.lanes.laneSize(workLane, ''), 101)
  assert.equal(due.takeWork(200).length, 101)
})

async function noteOldBacklog(driven: DrivenReplica): Promise<OldBacklog | undefined> {
  const { store, replica, clock } = driven
  replica.due.collectDue(Infinity)
  await new DueCounter(clock).catchUp({ store, group: soloRaftGroup, machine: replica.machine })
  await replica.flush()
  return replica.durable.oldBacklog
}

test('WHEEL-9: before an upgrade, an old backlog ends where too many tasks have ordering keys', async (t) => {
  const fixture = await start(t)
  const { clock, driven, log } = fixture
  driven.backlogBudget = { ...driven.backlogBudget, oldTasksMin: 0 }
  const fromMs = clock.wallMs()
  const count = 3 * earlyTimesMax
  const commands = Array.from({ length: count }, (_, at) => {
    const fields = at === 0 ? extra : { ...extra, orderingKey: 'account' }
    const definition = { ...anyDefinition, fireAtMs: fromMs + ((at * 7) % count), extra: fields }
    return { type: 'CreateTask', key: `default/${at}`, definition, requestHash: 0 } as const
  })
  append(log, commands)
  advance(fixture, 10_000)
  await driven.follow(log)
  assert.equal((await noteOldBacklog(driven))?.untilMs, fromMs + 1 + earlyTimesMax)
  await driven.restart()
  await driven.replica.loadAhead()
  assert.equal(
    driven.replica.machine.paging.order.survey(Infinity, count, []).timesMs.length,
    count - 1,
  )
  await until(() => !driven.replica.isLoading)
})

test('ORDER-9: after a start, only a grant that could be out of order awaits the backlog', async (t) => {
  const fixture = await start(t)
  const { clock, driven, log } = fixture
  const fromMs = clock.wallMs()
  const job = (
    id: string,
    afterMs: number,
    orderingKey: string,
    { queue = 'mail', jitterMs = 0 } = {},
  ) => {
    const definition = {
      ...anyDefinition,
      queue,
      fireAtMs: fromMs + afterMs,
      extra: { ...extra, orderingKey, jitterMs },
    }
    return { type: 'CreateTask', key: `default/${id}`, definition, requestHash: 0 } as const
  }
  const grant = async (id: string, ...before: Command[]): Promise<boolean> => {
    append(log, [
      ...before,
      { type: 'OpenSession', sessionId: 5, nodeId: 1, ttlMs: 60_000 },
      { type: 'GrantLeases', sessionId: 5, start: true, keys: [`default/${id}`] },
    ])
    await driven.follow(log)
    return driven.replica.machine.readTask(`default/${id}`)?.lease !== undefined
  }
  driven.backlogBudget = { ...driven.backlogBudget, oldTasksMin: 8 }
  append(log, [{ type: 'RaiseLevel', level: shardsSince.orderedBacklogs }])
  append(
    log,
    Array.from({ length: 12_000 }, (_, at) => job(`many-${at}`, at, 'many')),
  )
  append(log, [
    job('jittered', 0, 'a', { jitterMs: 4_000 }),
    job('behind-jittered', 1, 'a'),
    job('cancelled', 11_000, 'b'),
    job('behind-cancelled', 11_001, 'b'),
    job('other', 9_000, 'a', { queue: 'chat' }),
    job('raced', 9_000, 'b', { queue: 'chat' }),
  ])
  advance(fixture, 20_000)
  await driven.follow(log)
  assert.equal((await noteOldBacklog(driven))?.orderLagMs, 4_000)

  await driven.restart()
  append(log, [
    { type: 'CancelTask', key: 'default/cancelled', expectedVersion: 0, requestHash: 0 },
    { type: 'CancelTask', key: 'default/raced', expectedVersion: 0, requestHash: 0 },
  ])
  for (const id of ['raced', 'deleted', 'raced@callback-7', 'report@20270101T000000.000Z']) {
    assert.ok(!(await grant(id)))
    assert.ok(driven.replica.isLoading, `the refused grant of ${id} holds up no writes`)
  }
  const schedule = { key: 'default/report', expectedVersion: 0, requestHash: 0 }
  const upkeep: Command[] = [
    { type: 'ResumeSchedule', ...schedule, atMs: fromMs, catchUp: false, isManual: false },
    { type: 'RemoveSchedule', ...schedule, cancelsRuns: false, memoryMs: 0 },
  ]
  assert.ok(await grant('other', ...upkeep))
  assert.ok(driven.replica.isLoading, "nor does the leader's upkeep of schedules")
  assert.equal(driven.replica.findOldBacklog()?.orderLagMs, 4_000, 'a flush keeps what is unread')
  assert.ok(!(await grant('behind-jittered')))
  assert.ok(await grant('many-0'))
  assert.ok(driven.replica.isLoading)
  assert.ok(await grant('behind-cancelled'))
  assert.ok(!driven.replica.isLoading)
  driven.replica.due.collectDue(Infinity)
  assert.deepEqual(
    driven.replica.due.takeWork(9).map(({ key }) => key),
    ['default/jittered'],
  )
  driven.replica.due.checkInvariants()
})

test('WHEEL-9: a start serves other queues while an old backlog loads', async (t) => {
  const fixture = await start(t)
  const { clock, driven, log } = fixture
  const addJob = (id: string, fields: Partial<TaskDefinition> = {}): void => {
    const definition = {
      ...anyDefinition,
      queue: 'mail',
      fireAtMs: clock.wallMs(),
      extra,
      ...fields,
    }
    append(log, [{ type: 'CreateTask', key: `default/${id}`, definition, requestHash: 0 }])
    advance(fixture, 10_000)
  }
  const takeAll = (): string[] => {
    driven.replica.due.collectDue(10)
    return driven.replica.due.takeWork(10).map(({ key }) => key.slice('default/'.length))
  }
  driven.backlogBudget = { ...driven.backlogBudget, oldTasksMin: 4 }
  const earlyMs = [clock.wallMs(), clock.wallMs() + 10_000]
  addJob('ordered', { extra: { ...extra, orderingKey: 'account' } })
  addJob('stuck', { queue: 'chat' })
  addJob('older')
  addJob('old')
  const untilMs = clock.wallMs() - 5_000
  await driven.follow(log)
  assert.deepEqual(await noteOldBacklog(driven), { untilMs, queues: ['default/mail'], earlyMs })

  addJob('new')
  addJob('other', { queue: 'chat' })
  await driven.restart()
  await driven.follow(log)
  assert.deepEqual(takeAll(), ['stuck', 'other'])
  await until(() => !driven.replica.isSorting)
  assert.equal(driven.replica.findOldBacklog()?.untilMs, untilMs)
  assert.deepEqual(takeAll(), ['ordered', 'older', 'old', 'new'])
  driven.replica.due.checkInvariants()
})

test('WHEEL-9: an old backlog ends before a postponed removal', async (t) => {
  const fixture = await start(t)
  const { clock, driven, log } = fixture
  const nowMs = clock.wallMs()
  const definition = {
    ...anyDefinition,
    fireAtMs: nowMs - 9,
    startDeadlineMs: 1,
    retentionMs: 1_000,
  }
  append(log, [{ type: 'CreateTask', key: 'default/late', definition, requestHash: 0 }])
  advance(fixture, 0)
  append(log, [{ type: 'ExpireTasks', keys: ['default/late'] }])
  append(log, [
    { type: 'AdvanceClock', clockMs: nowMs + 9_000, sparesSessions: false, removalsMax: 0 },
  ])
  await driven.follow(log)
  assert.equal(driven.replica.machine.taskCount, 1)
  const previous = { untilMs: nowMs + 9_000, queues: [], earlyMs: [] }
  const backlog = findOldBacklog(driven.replica.due, { previous, nowMs, tasksMin: 0 })
  assert.ok(backlog !== undefined && backlog.untilMs < previous.untilMs)
})
