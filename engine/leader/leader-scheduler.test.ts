// Tests the scheduler of a shard's leader. A failure means that a task is granted again while its
// attempt may still be sent, or that a due task is never granted.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mayBeSent } from '#engine/delivery/lease-deadline'
import { nextTurn, soloNode, until } from '#engine/testing/solo-raft-group'
import { propose } from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import { plainDefinition } from '#machine'
import { clockLagMaxMs } from '#engine/dispatch/executors/executor-session'
import { removalWaitMs } from './clock-advancer.ts'
import {
  create,
  type Fixture,
  ownSession,
  spec,
  startScheduler,
  ttlMs,
} from './testing/solo-scheduler.ts'

async function createAndStart(fixture: Fixture, key: string): Promise<void> {
  await create(fixture, key)
  const before = fixture.started.length
  fixture.scheduler.runPass()
  await until(() => fixture.started.length > before)
}

/** Entries are applied in order, so one that changes nothing waits for all before it. */
function allApplied(fixture: Fixture): Promise<void> {
  return propose(fixture, { type: 'AdvanceClock', clockMs: 0, sparesSessions: false })
}

async function someTurns(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) await nextTurn()
}

test('sessions keep their life when the agreed time jumps (LEADER-5)', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, replica, started } = fixture
  await createAndStart(fixture, 'default/a')
  clock.pass(100)
  // The agreed time leaps forward, as it does after a delayed reply from a peer.
  clock.wall += 5 * ttlMs
  await createAndStart(fixture, 'default/b')
  const leases = replica.machine.leasesOf(ownSession)
  assert.deepEqual(
    leases.map(({ key }) => key),
    ['default/a', 'default/b'],
    'the first lease stands: its executor trusts it, and has the right to',
  )
  assert.deepEqual(
    started.map((attempt) => mayBeSent(attempt, clock.monotonicMs())),
    [true, true],
  )
  // When time really passes, a session that is not renewed still ends.
  clock.pass(ttlMs + 1)
  assert.deepEqual(
    started.map((attempt) => mayBeSent(attempt, clock.monotonicMs())),
    [false, false],
  )
})

const leasesIn = ({ replica }: Fixture): number => replica.machine.leasesOf(ownSession).length

/** Lets the leader advance the shard's clock to the current time. */
async function moveClock(fixture: Fixture): Promise<void> {
  const { clock, scheduler, replica } = fixture
  scheduler.runPass()
  await until(() => replica.machine.clockMs === clock.wallMs())
}

test('a removal waits for another entry, but not for long, and not in an idle shard', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, replica, scheduler } = fixture
  const pass = async (ms: number): Promise<void> => {
    clock.pass(ms)
    scheduler.runPass()
    await until(() => scheduler.isSettled)
  }
  await propose(fixture, { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false })
  for (const retentionMs of [5_000, 5_100, 5_200, 6_100]) {
    const key = `default/${retentionMs}`
    const definition = { ...anyDefinition, retentionMs }
    await propose(fixture, { type: 'CreateTask', key, definition, requestHash: 0 })
    await propose(fixture, { type: 'CancelTask', key, expectedVersion: 0, requestHash: 0 })
  }
  await pass(5_000)
  assert.equal(replica.machine.taskCount, 3)
  await pass(removalWaitMs - 1)
  assert.equal(replica.machine.taskCount, 3)
  await pass(1)
  assert.equal(replica.machine.taskCount, 1)
  await pass(100)
  assert.equal(replica.machine.taskCount, 1)
  await createAndStart(fixture, 'default/due')
  assert.equal(replica.machine.readTask('default/6100'), undefined)
})

test('sessions keep their life when the agreed time jumps little by little (LEADER-5)', async (t) => {
  const fixture = await startScheduler(t)
  await createAndStart(fixture, 'default/a')
  for (let jumps = 0; jumps < 5; jumps += 1) {
    // This is the most that a single jump may take from a session.
    fixture.clock.wall += clockLagMaxMs
    await moveClock(fixture)
    assert.equal(leasesIn(fixture), 1, `after ${jumps + 1}`)
  }
})

test('sessions that were renewed by a clock that stood keep their life (LEADER-5)', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, scheduler, proposed } = fixture
  await createAndStart(fixture, 'default/a')
  // The majority's clocks are set back, so the shard's clock stops until they have caught up.
  clock.wall -= 10_000
  clock.pass((2 * ttlMs) / 3)
  const before = proposed()
  scheduler.runPass()
  await until(() => proposed() > before)
  await someTurns()
  clock.wall += 10_000
  await moveClock(fixture)
  clock.pass(ttlMs / 3 + 100)
  await moveClock(fixture)
  assert.equal(leasesIn(fixture), 1, 'it was renewed a third of its life ago')
})

test('a new leader spares the sessions, also when its first entry is dropped (LEADER-5)', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, scheduler, replica, log, proposed } = fixture
  await createAndStart(fixture, 'default/a')
  clock.pass(5 * ttlMs)
  scheduler.lead(replica.appliedTerm)
  log.hold()
  const before = proposed()
  const other = create(fixture, 'default/b')
  await until(() => proposed() === before + 1)
  scheduler.runPass()
  clock.pass(6_000)
  log.letThrough()
  await other
  await someTurns()
  assert.notEqual(replica.machine.clockMs, clock.wallMs())
  await moveClock(fixture)
  assert.ok(replica.machine.leasesOf(ownSession).some(({ key }) => key === 'default/a'))
})

// If this broke, a task whose grant never reached the log would never be sent (S-17).
test('a task whose grant was dropped is granted again, and its slots are free', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, log, scheduler, started, proposed, taken } = fixture
  await create(fixture, 'default/a')
  log.hold()
  // The disk is busy with somebody else's write: the grant waits behind it until it is too late.
  const before = proposed()
  const other = create(fixture, 'default/b')
  await until(() => proposed() === before + 1)
  scheduler.runPass()
  assert.equal(taken(), 1)
  clock.pass(6_000)
  log.letThrough()
  await other
  await until(() => taken() <= 0)
  assert.equal(taken(), 0, 'what was reserved is free, once (S-14)')
  assert.equal(started.length, 0)
  scheduler.runPass()
  assert.equal(taken(), 2, 'both are being granted')
  await until(() => started.length === 2)
  assert.equal(taken(), 0)
})

// If this broke, a task whose grant was confirmed too late would wait for the next check (S-17).
test('a grant that comes true after it was given up goes back, and is made again', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, log, scheduler, started, proposed, taken, replica } = fixture
  await create(fixture, 'default/a')
  log.hold()
  const before = proposed()
  scheduler.runPass()
  await until(() => proposed() > before)
  clock.pass(6_000)
  await until(() => taken() <= 0)
  log.letThrough()
  await until(() => replica.machine.leasesOf(ownSession).length === 1)
  const [lost] = replica.machine.leasesOf(ownSession)
  assert.equal(started.length, 0, 'nobody runs under that lease')
  scheduler.runPass()
  await allApplied(fixture)
  assert.deepEqual(replica.machine.leasesOf(ownSession), [])
  clock.pass(60_000)
  scheduler.runPass()
  await until(() => started.length === 1)
  assert.ok((started[0]?.token ?? 0) > (lost?.token ?? 0))
})

// If this broke, a task with an unused lease would wait until the lease's deadline.
test('a periodic check finds leases of ours that nothing runs under', async (t) => {
  const fixture = await startScheduler(t)
  const { clock, scheduler, started, replica } = fixture
  await create(fixture, 'default/a')
  // Simulate leases that a previous leader granted, but whose answer was lost.
  const open = { sessionId: ownSession, nodeId: soloNode, ttlMs: 10 * ttlMs }
  await propose(fixture, { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false })
  await propose(fixture, { type: 'OpenSession', ...open })
  const keys = ['default/a']
  await propose(fixture, { type: 'GrantLeases', sessionId: ownSession, start: true, keys })
  assert.equal(replica.machine.leasesOf(ownSession).length, 1)
  assert.equal(started.length, 0)
  scheduler.checkLeases()
  await allApplied(fixture)
  assert.deepEqual(replica.machine.leasesOf(ownSession), [])
})

// If this broke, a node that was just elected would hand out what its predecessor has handed out.
test('a leader does nothing before an entry of its own term is applied (PITFALL-14)', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, replica, started, proposed } = fixture
  await create(fixture, 'default/a')
  const before = proposed()
  scheduler.lead(replica.appliedTerm + 1)
  assert.equal(scheduler.active, false)
  scheduler.runPass()
  scheduler.checkLeases()
  await someTurns()
  assert.equal(proposed(), before)
  scheduler.lead(replica.appliedTerm)
  scheduler.runPass()
  await until(() => started.length === 1)
})

// If this broke, a leader change would resend attempts that are still running (S-07, S-11).
test('a new leader closes the sessions of processes that are gone, and no others', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, replica, clock } = fixture
  await createAndStart(fixture, 'default/a')
  const sessions = (): number[] => [...replica.machine.sessions.keys()].sort((a, b) => a - b)
  for (const sessionId of [ownSession - 1, ownSession + 1]) {
    await propose(fixture, { type: 'OpenSession', sessionId, nodeId: soloNode, ttlMs: 60_000 })
  }
  // While it is unknown which process is the current one, no session is closed.
  fixture.current = undefined
  scheduler.lead(replica.appliedTerm)
  clock.pass(10)
  scheduler.runPass()
  await someTurns()
  assert.deepEqual(sessions(), [ownSession - 1, ownSession, ownSession + 1])

  fixture.current = ownSession
  scheduler.sessionsChanged()
  scheduler.runPass()
  await until(() => sessions().length < 3)
  assert.deepEqual(sessions(), [ownSession, ownSession + 1], 'a newer one is not gone')
  assert.equal(replica.machine.leasesOf(ownSession).length, 1)
})

// If this broke, what waited in a queue that was paused would never be sent (S-12).
test('what a pause holds back is handed out when it is over, in its order', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, started, taken } = fixture
  fixture.pausedQueue = 'default'
  for (const key of ['default/a', 'default/b']) await create(fixture, key)
  scheduler.runPass()
  await someTurns()
  assert.deepEqual([started.length, taken()], [0, 0])
  fixture.pausedQueue = ''
  await until(() => {
    // The entry of the pass before may still be on its way.
    scheduler.runPass()
    return started.length === 2
  })
  assert.deepEqual(
    started.map(({ taskId }) => taskId),
    ['a', 'b'],
  )
})

// If this broke, a tenant's ten tasks would be sent after the other's thousands.
test('each fairness key gets its share, also where a limit holds the queue back', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, started, clock } = fixture
  const createFor = (id: string, key: string): Promise<void> => {
    const extra = { ...plainDefinition, fairness: { key, weight: 1 } }
    const definition = { ...anyDefinition, fireAtMs: clock.wallMs(), spec, extra }
    return propose(fixture, {
      type: 'CreateTask',
      key: `default/${id}`,
      definition,
      requestHash: 0,
    })
  }
  for (let at = 0; at < 300; at += 1) await createFor(`a-${at}`, 'a')
  for (let at = 0; at < 3; at += 1) await createFor(`b-${at}`, 'b')
  const first = (count: number): string[] => started.slice(0, count).map(({ taskId }) => taskId)
  fixture.setLimit({ maxDispatchesPerSecond: 1_000, maxBurstSize: 2 })
  while (started.length < 20) {
    scheduler.runPass()
    await someTurns()
    clock.pass(100)
  }
  assert.deepEqual(
    first(8).filter((id) => id.startsWith('b')),
    ['b-0', 'b-1', 'b-2'],
  )
  assert.deepEqual(
    first(20).filter((id) => id.startsWith('a')),
    Array.from({ length: 17 }, (_, at) => `a-${at}`),
  )
})

// If this broke, newer tasks would overtake those that wait for their queue's rate limit.
test('a new task queues behind those that wait for a limit', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, started, clock } = fixture
  fixture.setLimit({ maxDispatchesPerSecond: 50, maxBurstSize: 5 })
  const ids = Array.from({ length: 24 }, (_, at) => `t-${at}`)
  for (const [at, id] of ids.entries()) {
    await create(fixture, `default/${id}`)
    if (at < 14) continue
    scheduler.runPass()
    await someTurns()
    clock.pass(40)
  }
  while (started.length < ids.length) {
    scheduler.runPass()
    await someTurns()
    clock.pass(40)
  }
  assert.deepEqual(
    started.map(({ taskId }) => taskId),
    ids,
  )
})

test('what is due is READY though it may not start: the clock comes so far', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, clock, replica, started } = fixture
  fixture.pausedQueue = 'default'
  const fireAtMs = clock.wallMs() + 50
  const definition = { ...anyDefinition, fireAtMs, spec }
  await propose(fixture, { type: 'CreateTask', key: 'default/a', definition, requestHash: 0 })
  clock.pass(100)
  scheduler.runPass()
  await until(() => replica.machine.clockMs >= fireAtMs)
  const task = replica.machine.readTask('default/a')
  assert.ok(task !== undefined)
  assert.equal(replica.machine.stateOf(task), 'READY')
  const proposed = fixture.proposed()
  for (let turn = 0; turn < 20; turn += 1) {
    clock.pass(10)
    scheduler.runPass()
    await someTurns()
  }
  assert.deepEqual([started.length, fixture.proposed()], [0, proposed], 'once is enough')
})

test('a limit holds tasks back, and lets one start when another ends', async (t) => {
  const fixture = await startScheduler(t)
  const { scheduler, started, clock, session } = fixture
  fixture.setLimit({ maxConcurrentDispatches: 2 })
  for (const key of ['default/a', 'default/b', 'default/c']) await create(fixture, key)
  const pumped = async (): Promise<void> => {
    for (let turn = 0; turn < 20; turn += 1) {
      scheduler.runPass()
      await someTurns()
      clock.pass(100)
    }
  }
  await pumped()
  assert.deepEqual(
    started.map(({ taskId }) => taskId),
    ['a', 'b'],
  )
  const [lease] = fixture.replica.machine.leasesOf(session.sessionId)
  assert.ok(lease !== undefined)
  session.releaseLease(lease.number, lease.token)
  fixture.setLimit({ maxConcurrentDispatches: 1 })
  await pumped()
  assert.equal(started.length, 2, 'the limit was lowered meanwhile')
  fixture.setLimit({})
  await pumped()
  assert.equal(started.length, 4, 'without a limit all that waits starts')
})

// If this broke, single tasks would be taken for a burst, and wait up to a tenth of a second.
test('a step asks for no more slots than there are tasks', async (t) => {
  const fixture = await startScheduler(t)
  await createAndStart(fixture, 'default/a')
  assert.equal(Math.max(...fixture.asked), 1)
})
