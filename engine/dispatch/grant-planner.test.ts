// Tests what a single pass takes from the ready lanes. A failure means that a task which could
// start waits for another pass or loses its turn, or that a pass does needless work.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import type { AttemptReport, Executor } from '#engine/delivery/attempt'
import { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { buildSoloLeader } from '#engine/testing/solo-leader'
import { createSoloLimits } from '#engine/testing/solo-limits'
import { propose } from '#engine/testing/solo-matcher'
import { soloNode, soloRaftGroup, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import { plainDefinition, type TaskDefinition } from '#machine'
import { apiCodec } from '#proto'
import { ExecutorSession } from './executors/executor-session.ts'
import { BreakerQueues } from './admissions/breaker-queues.ts'
import { LaneTurns } from './slots/lane-turns.ts'

const noBytes = new Uint8Array(0)
const connectionCount = 8

/** Starts a leader with plenty of slots, whose passes the test runs one by one. */
async function startLeader(
  t: TestContext,
  own: Partial<Parameters<typeof buildSoloLeader>[0]> = {},
) {
  const shard = await startSoloShard(t)
  const { clock, proposer, replica } = shard
  const running = new Map<string, (report: AttemptReport) => void>()
  const executor: Executor = {
    inFlight: 0,
    room: 1_000,
    start({ taskId }, done) {
      running.set(taskId, done)
      return { cut: () => {} }
    },
    stop: async () => {},
  }
  const names = { group: soloRaftGroup, sessionId: 5, nodeId: soloNode, ttlMs: 60_000 }
  const { handle } = shard
  const catalog = new SoloTable()
  const limits = createSoloLimits(shard, catalog)
  const scheduler = buildSoloLeader({
    handle,
    replica,
    proposer,
    clock,
    limits,
    session: new ExecutorSession({ ...names, clock, executor, random: () => 0, onResult() {} }),
    slots: { reserve: (wanted) => wanted, release: () => {} },
    hosts: new BreakerQueues({
      breakers: new CircuitBreakers({ concurrency: 1_000, perHostMax: connectionCount }),
      monotonicMs: () => clock.monotonicMs(),
      onRoom: () => {},
    }),
    ...own,
  })
  t.after(() => scheduler.follow())
  scheduler.lead(replica.appliedTerm)

  /** Creates the due webhooks `host-0`, `host-1` and so on. */
  const create = (host: string, count: number, fields: Partial<TaskDefinition> = {}) => {
    const target = { webhook: { url: `http://${host}/`, method: 1, headers: {} } }
    const spec = encodeSpec({ target, payload: noBytes, contentType: '', labels: {}, metadata: {} })
    const definition = { ...anyDefinition, fireAtMs: clock.wallMs(), spec, ...fields }
    const keys = Array.from({ length: count }, (_, at) => `default/${host}-${at}`)
    const commands = keys.map((key) =>
      commandToFields({ type: 'CreateTask', key, definition, requestHash: 0 }),
    )
    const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
    return new Promise((resolve) => proposer.propose(commands, options, resolve))
  }
  const runPass = async (afterMs = 5): Promise<void> => {
    clock.pass(afterMs)
    scheduler.runPass()
    await until(() => scheduler.isSettled)
  }
  const countRunning = (host: string) =>
    [...running.keys()].filter((id) => id.startsWith(host)).length
  const end = (host: string): void => {
    const times = { startedAtMs: clock.wallMs(), endedAtMs: clock.wallMs(), retryAfterMs: 0 }
    for (const [id, done] of running) {
      if (!id.startsWith(host)) continue
      running.delete(id)
      done({ outcome: 'SUCCEEDED', status: 200, error: '', response: noBytes, ...times })
    }
  }
  return { ...shard, scheduler, catalog, limits, create, runPass, countRunning, end }
}

test('LIMIT-10: a pass leaves most of a burst ready, since its host will soon have room', async (t) => {
  const { create, runPass, countRunning, replica } = await startLeader(t)
  await create('burst', 100)
  const { mock: putBack } = t.mock.method(replica.due, 'putBackReady')
  await runPass()
  assert.ok(putBack.callCount() < 32, `${putBack.callCount()} were read in vain`)
  assert.equal(countRunning('burst'), connectionCount)
  const parkedCount = replica.due.countDue() - replica.due.readyCount
  assert.ok(parkedCount <= 4, `${parkedCount} were parked`)
})

test('LIMIT-10: the tasks that a pass puts back behind a full host keep their order', async (t) => {
  const { create, runPass, replica } = await startLeader(t)
  await create('burst', 100)
  await runPass()
  const ready = replica.due.takeReady(Infinity).map(({ key }) => key)
  const all = Array.from({ length: 100 }, (_, at) => `default/burst-${at}`)
  assert.deepEqual(ready, all.slice(-ready.length))
})

test('LIMIT-10: tasks that have waited for their host start in a pass that a burst cuts short', async (t) => {
  const { create, runPass, countRunning, end, replica } = await startLeader(t)
  await create('waited', 2 * connectionCount)
  while (countRunning('waited') === 0 || replica.due.readyCount > 0) await runPass()
  await create('burst', 100)
  await runPass()
  end('waited')
  await runPass()
  assert.equal(countRunning('waited'), connectionCount)
})

test('LIMIT-10: a task that has waited for its host also starts behind an urgent burst', async (t) => {
  const { create, runPass, countRunning, end, replica } = await startLeader(t)
  await create('waited', connectionCount + 1)
  while (countRunning('waited') === 0 || replica.due.readyCount > 0) await runPass()
  end('waited')
  // The burst is sorted first, and its last task uses up the pass's budget.
  await create('burst', connectionCount + 4, { priority: 9 })
  await runPass()
  assert.deepEqual([countRunning('burst'), countRunning('waited')], [connectionCount, 1])
})

test('PEAK-9: a task that falls due just after an entry waits for the next, with later ones', async (t) => {
  const { create, runPass, countRunning, clock } = await startLeader(t)
  for (const ms of [5, 6, 8]) await create(`at${ms}`, 1, { fireAtMs: clock.wallMs() + ms })
  const counts: number[] = []
  for (const afterMs of [5, 1, 2]) {
    await runPass(afterMs)
    counts.push(countRunning('at'))
  }
  assert.deepEqual(counts, [1, 1, 3])
})

test("TURN-5: a shard uses the slots that another shard's urgent tasks leave over", async (t) => {
  const slotTurns = new LaneTurns()
  const [plain, urgent] = [await startLeader(t, { slotTurns }), await startLeader(t, { slotTurns })]
  await urgent.create('urgent', 4, { priority: 9 })
  urgent.replica.due.collectDue(4, urgent.clock.wallMs())
  await plain.create('plain', 1)
  await plain.runPass()
  assert.equal(plain.countRunning('plain'), 1)
})

test("a worker's call does not lengthen the sorting that a new leader does between passes", async (t) => {
  const { create, runPass, scheduler, replica } = await startLeader(t)
  await create('first', 1)
  await runPass()
  await create('job', 1_500, { extra: { ...plainDefinition, handler: 'mail' } })
  scheduler.follow()
  scheduler.lead(replica.appliedTerm)
  await runPass()
  const unreadCount = replica.due.countUnreadJobs()
  assert.ok(unreadCount > 0)
  scheduler.serveWorkers()
  assert.equal(replica.due.countUnreadJobs(), unreadCount)
})

test('a job whose stored timer does not mark it as one is offered after a single pass', async (t) => {
  const { create, runPass, replica, clock, limits } = await startLeader(t)
  await create('job', 1, { extra: { ...plainDefinition, handler: 'mail' } })
  replica.due.collectDue(1, clock.wallMs())
  // Such a timer of an older release puts the job among the webhooks.
  replica.due.lanes.forget('default/job-0')
  replica.due.lanes.add('default/job-0', 0)
  await runPass()
  assert.equal(limits.waiting.find('default/job-0')?.line.handler, 'mail')
})

test('BACKLOG-2: a task whose permit has lapsed returns to its line, ahead of the overflow', async (t) => {
  const { create, runPass, replica, catalog, limits } = await startLeader(t)
  const rateLimit = { maxDispatchesPerSecond: 1 / 3_600, maxBurstSize: 1 }
  const value = apiCodec('Queue').encode({ rateLimit })
  const changes = [{ kind: 'queue', key: 'default/default', expected: 'absent', value }] as const
  catalog.table.apply({ changes, requestHash: 0, atMs: 1 })
  await create('early', 3)
  await runPass()
  limits.waiting.nodeRoom.count = 0
  await create('late', 1)
  await runPass()
  assert.equal(replica.due.lanes.countWaitLists('overflow'), 1)
  replica.due.lanes.releaseKey('default/early-1')
  await runPass()
  assert.notEqual(limits.waiting.find('default/early-1'), undefined)
})

test('a shard that starts schedules keeps its turn at the slots for which its tasks wait', async (t) => {
  const shard = await startLeader(t, {
    slots: { reserve: () => 0, release: () => {} },
    scheduleSteps: { reserve: () => 1, release: () => {} },
  })
  const { create, runPass, scheduler, clock } = shard
  await create('waiting', 1)
  const codec = apiCodec('Schedule')
  const message = codec.decode(codec.encode({ spec: { cron: ['0 0 * * *'] } }))
  const spec = encodeSchedule({ message, anchorMs: 0, jitter: { maxMs: 0, isRandom: false } })
  const fields = { key: 'default/s', spec, template: anyDefinition, requestHash: 0 }
  await propose(shard, createPlainSchedule({ ...fields, nextNominalMs: clock.wallMs() + 1 }))
  await runPass()
  await runPass()
  const nextMs = shard.replica.machine.readSchedule('default/s')?.nextNominalMs ?? 0
  assert.ok(nextMs > clock.wallMs(), 'the schedule has had its step')
  assert.equal(scheduler.grantedAtMs, 0)
})

test('TURN-7: an urgent burst that cuts a pass short keeps no slot from another queue', async (t) => {
  const { create, runPass, countRunning } = await startLeader(t)
  await create('burst', 100, { queue: 'sale', priority: 9 })
  await create('other', 1)
  await runPass()
  assert.equal(countRunning('other'), 1)
})
