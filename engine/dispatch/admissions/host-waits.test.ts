// Tests the wait lists for tasks whose host is dead, hanging or full. A failure means that these
// tasks occupy the whole executor, or are never released.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { AttemptReport, Executor } from '#engine/delivery/attempt'
import { circuitLimits } from '#engine/delivery/circuit'
import { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import { hostOfTask } from '#engine/shard/task-host'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { nextTurn, soloRaftGroup, soloNode } from '#engine/testing/solo-raft-group'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import { buildSoloLeader } from '#engine/testing/solo-leader'
import type { TaskDefinition, TaskRecord } from '#machine'
import { ExecutorSession } from '../executors/executor-session.ts'
import type { LeaderScheduler } from '#engine/leader/leader-scheduler'
import { concurrencyKeys, hostMovesPerPassMax, BreakerQueues } from './breaker-queues.ts'

const concurrency = 64
const perHostMax = 4

interface Running {
  readonly taskId: string
  readonly host: string
  readonly done: (report: AttemptReport) => void
}

interface Fixture extends SoloShard {
  readonly scheduler: LeaderScheduler
  readonly breakers: CircuitBreakers
  readonly hostQueues: BreakerQueues
  /** The attempts in flight, in the order in which they started. */
  readonly running: Running[]
  readonly startedCount: () => number
}

async function startHosts(t: TestContext, ofHost = perHostMax): Promise<Fixture> {
  const shard = await startSoloShard(t)
  const { clock, handle, replica, proposer } = shard
  const running: Running[] = []
  let started = 0
  const executor: Executor = {
    get inFlight() {
      return running.length
    },
    get room() {
      return concurrency - running.length
    },
    start({ taskId, webhook }, done) {
      started += 1
      running.push({ taskId, host: new URL(webhook?.url ?? '').hostname, done })
      return { cut: () => {} }
    },
    stop: async () => {},
  }
  let reserved = 0
  const breakers = new CircuitBreakers({ concurrency, perHostMax: ofHost })
  const free = new CircuitBreakers({ concurrency: Infinity, perHostMax: Infinity })
  const common = { monotonicMs: () => clock.monotonicMs(), onRoom: () => {} }
  const hostQueues = new BreakerQueues({ breakers, ...common })
  const keys = new BreakerQueues({ breakers: free, of: concurrencyKeys, ...common })
  const scheduler = buildSoloLeader({
    handle,
    replica,
    proposer,
    clock,
    session: new ExecutorSession({
      group: soloRaftGroup,
      sessionId: 5,
      nodeId: soloNode,
      ttlMs: 60_000,
      clock,
      executor,
      random: () => 0,
      onResult: () => {},
    }),
    slots: {
      reserve: (wanted) => {
        const taken = Math.max(0, Math.min(wanted, executor.room - reserved))
        reserved += taken
        return taken
      },
      release: (count) => {
        reserved -= count
      },
    },
    hosts: hostQueues,
    keys,
  })
  scheduler.lead(replica.appliedTerm)
  return { ...shard, scheduler, breakers, hostQueues, running, startedCount: () => started }
}

/** Creates tasks that are due now. The first part of each id is the task's host. */
async function create(
  fixture: Fixture,
  ids: readonly string[],
  more: Partial<TaskDefinition> = {},
): Promise<void> {
  const { clock, proposer } = fixture
  const commands = ids.map((id) => {
    const url = `http://${id.split('-')[0]}/`
    const spec = encodeSpec({
      target: { webhook: { url, method: 1, headers: {} } },
      payload: new Uint8Array(0),
      contentType: '',
      labels: {},
      metadata: {},
    })
    const definition = { ...anyDefinition, fireAtMs: clock.wallMs(), spec, ...more }
    return commandToFields({ type: 'CreateTask', key: `default/${id}`, definition, requestHash: 0 })
  })
  const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
  await new Promise<void>((resolve, reject) => {
    proposer.propose(commands, options, (error) =>
      error === undefined ? resolve() : reject(error),
    )
  })
}

const ids = (host: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${host}-${String(i).padStart(4, '0')}`)

/** Runs passes until nothing happens any more. */
async function settle({ scheduler, startedCount, replica, clock }: Fixture): Promise<void> {
  for (let still = 0; still < 5; still += 1) {
    const before = `${startedCount()} ${replica.due.readyCount}`
    clock.pass(5)
    scheduler.runPass()
    for (let turn = 0; turn < 10; turn += 1) await nextTurn()
    // An entry may be waiting for the disk, which can take any number of turns.
    const isSame = `${startedCount()} ${replica.due.readyCount}` === before
    if (!isSame || !scheduler.isSettled) still = -1
  }
}

function end(fixture: Fixture, host: string, outcome: AttemptReport['outcome']): void {
  const atMs = fixture.clock.wallMs()
  const ended = fixture.running.filter((one) => one.host === host)
  const rest = fixture.running.filter((one) => one.host !== host)
  fixture.running.splice(0, fixture.running.length, ...rest)
  const plain = { outcome, status: 0, error: '', response: new Uint8Array(0), retryAfterMs: 0 }
  const later = { backoffMs: 3_600_000, ...(outcome === 'SNOOZED' ? { agesAnew: true } : {}) }
  const report = ['ACCEPTED', 'SNOOZED'].includes(outcome) ? { ...plain, ...later } : plain
  for (const { done } of ended) done({ ...report, startedAtMs: atMs, endedAtMs: atMs })
}

const underWay = ({ running }: Fixture, host: string): string[] =>
  running.filter((one) => one.host === host).map(({ taskId }) => taskId)

test('a shard loses its place in the round robin by a grant, not by waiting', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, ids('hangs', 2 * perHostMax))
  const createdMs = fixture.clock.monotonicMs()
  await settle(fixture)
  const { grantedAtMs } = fixture.scheduler
  assert.ok(grantedAtMs > createdMs)
  await settle(fixture)
  assert.equal(fixture.scheduler.grantedAtMs, grantedAtMs)
})

test('behind a thousand tasks for a host that hangs others start at once (LIMIT-10)', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, ids('hangs', 1_000))
  await create(fixture, ids('answers', 3))
  await settle(fixture)
  const { length } = underWay(fixture, 'hangs')
  assert.ok(length >= 1 && length <= perHostMax, `${length}`)
  assert.deepEqual(underWay(fixture, 'answers'), ids('answers', 3))
  assert.equal(fixture.replica.due.readyCount, 0, 'the others wait aside')
  assert.equal(fixture.replica.machine.stateOf(task(fixture, 'hangs-0999')), 'READY')
})

function task({ replica }: Fixture, id: string) {
  const found = replica.machine.readTask(`default/${id}`)
  assert.ok(found !== undefined)
  return found
}

test('a task that waits for a host is granted as room comes: in order, each once (LIMIT-10)', async (t) => {
  const fixture = await startHosts(t)
  const all = ids('h', 300)
  await create(fixture, all)
  const order: string[] = []
  await settle(fixture)
  while (order.length < all.length) {
    const now = underWay(fixture, 'h')
    assert.ok(now.length > 0, `stuck after ${order.length}`)
    order.push(...now)
    end(fixture, 'h', 'SUCCEEDED')
    await settle(fixture)
  }
  assert.deepEqual(order.toSorted(), all)
  assert.equal(fixture.startedCount(), all.length)
  // The first tasks are granted in order. Later ones come from both the wait list and the ready
  // queue.
  assert.deepEqual(order.slice(0, perHostMax), all.slice(0, perHostMax))
})

test('a dead host costs its tasks no attempt: one after the other tries it', async (t) => {
  const fixture = await startHosts(t)
  const { clock, breakers, startedCount } = fixture
  const all = ids('dead', 200)
  await create(fixture, all)
  await settle(fixture)
  while (breakers.openHosts(clock.monotonicMs()).length === 0) {
    end(fixture, 'dead', 'BROKEN_OFF')
    await settle(fixture)
  }
  const before = startedCount()
  assert.ok(
    before <= circuitLimits.failureThreshold + perHostMax,
    `${before} attempts until the breaker opened`,
  )
  for (let tries = 1; tries <= 3; tries += 1) {
    clock.pass(circuitLimits.pauseMsMax)
    await settle(fixture)
    assert.equal(underWay(fixture, 'dead').length, 1)
    end(fixture, 'dead', 'BROKEN_OFF')
    await settle(fixture)
    assert.equal(startedCount(), before + tries)
  }
  clock.pass(circuitLimits.pauseMsMax)
  await settle(fixture)
  end(fixture, 'dead', 'SUCCEEDED')
  await settle(fixture)
  assert.ok(underWay(fixture, 'dead').length >= perHostMax, 'it answers: the breaker is closed')
})

const agedBy = (maxAgeMs: number) => ({ retry: { ...anyDefinition.retry, maxAgeMs } })

/** Fails every attempt to the host for `forMs`. */
async function stayDead(fixture: Fixture, host: string, forMs: number): Promise<void> {
  const { clock } = fixture
  const untilMs = clock.wallMs() + forMs
  while (clock.wallMs() < untilMs) {
    end(fixture, host, 'BROKEN_OFF')
    await settle(fixture)
    clock.pass(1_000)
  }
}

test('a task that waits for a dead host times out, and names the host (LIMIT-11)', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, ids('dead', 600), agedBy(60_000))
  await create(fixture, ['dead-late'], { startDeadlineMs: 20_000 })
  await create(fixture, ['dead-patient'], agedBy(0))
  await stayDead(fixture, 'dead', 50_000)
  const { endNote = '' } = task(fixture, 'dead-late').extra ?? {}
  assert.match(endNote, /^it waited for http:\/\/dead, which did not answer$/)
  assert.equal(task(fixture, 'dead-late').endReason, 'START_DEADLINE')
  assert.equal(task(fixture, 'dead-0599').state, 'PENDING')
  await stayDead(fixture, 'dead', 15_000)
  for (const id of ids('dead', 600)) assert.equal(task(fixture, id).endReason, 'MAX_AGE', id)
  assert.equal(task(fixture, 'dead-0599').attemptCount, 0)
  assert.equal(task(fixture, 'dead-0599').extra?.endNote, endNote)
  assert.ok(['PENDING', 'RETRYING', 'RUNNING'].includes(task(fixture, 'dead-patient').state))
})

test('a slow host ends nobody; nor does the time before the wait (LIMIT-11)', async (t) => {
  const fixture = await startHosts(t)
  const { clock } = fixture
  await create(fixture, ids('slow', 100), agedBy(10_000))
  await settle(fixture)
  clock.pass(60_000)
  await settle(fixture)
  const waited = ids('slow', 100).slice(perHostMax)
  for (const id of waited) assert.match(task(fixture, id).state, /PENDING|RUNNING/, id)
  assert.ok(waited.some((id) => task(fixture, id).state === 'PENDING'))
  // These tasks are already past their maximum age on arrival, for example because of a pause.
  await create(fixture, ids('dead', 100), { ...agedBy(10_000), fireAtMs: clock.wallMs() - 20_000 })
  await stayDead(fixture, 'dead', 8_000)
  assert.equal(task(fixture, 'dead-0099').state, 'PENDING')
  await stayDead(fixture, 'dead', 4_000)
  assert.equal(task(fixture, 'dead-0099').endReason, 'MAX_AGE')
})

test('statistics show which host tasks wait for, why, and until when', async (t) => {
  const fixture = await startHosts(t)
  const { clock, breakers, hostQueues, replica } = fixture
  const told = (queue = 'default/default') =>
    hostQueues.reports.listHostDelays(replica.due, queue, clock.wallMs())
  await create(fixture, ids('dead', 100))
  await settle(fixture)
  assert.deepEqual(
    told().map(({ host, reason, nextTryMs }) => [host, reason, nextTryMs]),
    [['default/http://dead', 'BUSY', 0]],
  )
  while (breakers.openHosts(clock.monotonicMs()).length === 0) {
    end(fixture, 'dead', 'BROKEN_OFF')
    await settle(fixture)
  }
  clock.pass(circuitLimits.pauseMsMax)
  await settle(fixture)
  end(fixture, 'dead', 'BROKEN_OFF')
  await settle(fixture)
  const [delay] = told()
  assert.equal(delay?.reason, 'SILENT')
  assert.ok((delay?.nextTryMs ?? 0) > clock.wallMs())
  assert.ok((delay?.waiting ?? 0) > 0 && (delay?.waiting ?? 0) < 100)
  assert.deepEqual(told('default/other'), [])
})

test('a new leadership finds what waits for hosts', async (t) => {
  const fixture = await startHosts(t)
  const { scheduler, replica } = fixture
  await create(fixture, ids('h', 50))
  await settle(fixture)
  scheduler.follow()
  end(fixture, 'h', 'SUCCEEDED')
  scheduler.lead(replica.appliedTerm)
  await settle(fixture)
  assert.ok(underWay(fixture, 'h').length >= perHostMax)
})

test('the more urgent go first, though they came last', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, ids('h', 50))
  await settle(fixture)
  await create(fixture, ['h-urgent'], { priority: 5 })
  await settle(fixture)
  end(fixture, 'h', 'BROKEN_OFF')
  await settle(fixture)
  assert.equal(underWay(fixture, 'h')[0], 'h-urgent')
})

test('one step moves a bounded number of tasks aside', async (t) => {
  const fixture = await startHosts(t)
  const { scheduler, replica } = fixture
  await create(fixture, ids('h', 1_000))
  scheduler.runPass()
  const held = replica.due.lanes.waitLists().map((place) => replica.due.lanes.parkedCount(place))
  const moved = held.reduce((sum, count) => sum + count, 0)
  assert.ok(moved > 0 && moved <= hostMovesPerPassMax + concurrency, `${moved}`)
})

const noBytes = new Uint8Array(0)
const keyed = (concurrencyKey: string): Partial<TaskDefinition> => ({
  extra: { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), concurrencyKey },
})

const sharing = (key: string): Partial<TaskDefinition> => ({
  extra: { jitterMs: 0, callbacks: [], basicSpec: noBytes, fairness: { key, weight: 1 } },
})

test('fairness keys keep their shares at a busy host (LIMIT-15)', async (t) => {
  const fixture = await startHosts(t, concurrency)
  // Two slots are left, and the host has room for many more.
  const others = Array.from({ length: concurrency - 2 }, (_, i) => `x${i}-0`)
  await create(fixture, others)
  await settle(fixture)
  assert.equal(fixture.running.length, others.length)
  const many = ids('h', 120)
  await create(fixture, many, sharing('many'))
  const few = Array.from({ length: 10 }, (_, i) => `h-few-${i}`)
  await create(fixture, few, sharing('few'))
  const { clock, scheduler, replica } = fixture
  const step = async (): Promise<void> => {
    clock.pass(5)
    scheduler.runPass()
    for (let turn = 0; turn < 20; turn += 1) await nextTurn()
  }
  // The host answers once all of the small set and part of the large set are in wait lists.
  const aside = (): number => {
    const { due } = replica
    return due.lanes.waitLists().reduce((sum, place) => sum + due.lanes.parkedCount(place), 0)
  }
  while (aside() < 3 * few.length) await step()
  const order: string[] = []
  while (order.length < many.length + few.length) {
    order.push(...underWay(fixture, 'h'))
    end(fixture, 'h', 'SUCCEEDED')
    await step()
  }
  for (const [n, id] of few.entries()) {
    const before = order.slice(0, order.indexOf(id)).filter((other) => many.includes(other)).length
    assert.ok(before <= n + 2, `${before} of the many came before ${id}`)
  }
})

test('a key whose targets ask for less has less, wherever they are (LIMIT-13)', async (t) => {
  const fixture = await startHosts(t)
  const { running } = fixture
  const hosts = Array.from({ length: 10 }, (_, i) => `h${i}`)
  let round = 0
  const start = async (key: string): Promise<void> => {
    round += 1
    await create(
      fixture,
      hosts.flatMap((host) => [`${host}-${key}1-${round}`, `${host}-${key}2-${round}`]),
      keyed(key),
    )
    await settle(fixture)
  }
  const startedOf = (key: string): number =>
    running.filter(({ taskId }) => taskId.includes(`-${key}`)).length
  await start('a')
  assert.equal(startedOf('a'), 20)
  // Each host throttles only once, which is not enough to open its circuit breaker.
  for (const host of hosts) end(fixture, host, 'THROTTLED')
  await settle(fixture)
  await start('a')
  await start('b')
  assert.deepEqual([startedOf('a'), startedOf('b')], [0, 10], 'another key has what its hosts give')
})

test('what its receiver took over leaves room, however long it takes (LIMIT-12)', async (t) => {
  const fixture = await startHosts(t)
  const all = ids('slow', 100)
  await create(fixture, all)
  await settle(fixture)
  for (let rounds = 0; fixture.running.length > 0; rounds += 1) {
    assert.ok(rounds < 100, 'it gets on')
    end(fixture, 'slow', 'ACCEPTED')
    await settle(fixture)
  }
  assert.equal(fixture.startedCount(), all.length)
})

test('only a success makes room before its result is committed (LIMIT-31)', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, [...ids('good', 20), ...ids('bad', 20)])
  await settle(fixture)
  end(fixture, 'good', 'SUCCEEDED')
  end(fixture, 'bad', 'TIMED_OUT')
  // One entry carries both the results and the next grants.
  fixture.clock.pass(5)
  fixture.scheduler.runPass()
  while (!fixture.scheduler.isSettled) await nextTurn()
  assert.deepEqual(underWay(fixture, 'good'), ids('good', 2 * perHostMax).slice(perHostMax))
  assert.deepEqual(underWay(fixture, 'bad'), [])
})

test('a wait list sleeps until an attempt to its host ends (LIMIT-36)', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, [...ids('a', 20), ...ids('b', 20)])
  await settle(fixture)
  fixture.scheduler.runPass()
  assert.equal(fixture.scheduler.waitsForBreakers, false)
  end(fixture, 'a', 'SUCCEEDED')
  assert.equal(fixture.scheduler.waitsForBreakers, true)
  await settle(fixture)
  assert.equal(fixture.scheduler.waitsForBreakers, false)
})

test('tasks that waited for a host start when the node leads again', async (t) => {
  const fixture = await startHosts(t)
  await create(fixture, ids('a', 20))
  await settle(fixture)
  fixture.scheduler.follow()
  fixture.scheduler.lead(fixture.replica.appliedTerm)
  end(fixture, 'a', 'SUCCEEDED')
  await settle(fixture)
  assert.ok(underWay(fixture, 'a').length >= perHostMax)
})

test('a snooze counts as a response and closes an open circuit breaker', async (t) => {
  const fixture = await startHosts(t)
  const { clock, breakers } = fixture
  await create(fixture, ids('busy', 200))
  await settle(fixture)
  while (breakers.openHosts(clock.monotonicMs()).length === 0) {
    end(fixture, 'busy', 'BROKEN_OFF')
    await settle(fixture)
  }
  clock.pass(circuitLimits.pauseMsMax)
  await settle(fixture)
  end(fixture, 'busy', 'SNOOZED')
  await settle(fixture)
  assert.ok(underWay(fixture, 'busy').length >= perHostMax)
})

test('leases count at their hosts, those from before as well, until they end', async (t) => {
  const fixture = await startHosts(t)
  const { due } = fixture.replica
  const pausedScopeOf = (one: TaskRecord): string => hostOfTask(one)
  await create(fixture, [...ids('a', 2), ...ids('b', 1)])
  await settle(fixture)
  const counts = (): number[] =>
    ['a', 'b', 'c'].map((h) => due.leases.countAt(`default/http://${h}`))
  assert.deepEqual(counts(), [0, 0, 0], 'nobody asked')
  due.leases.setHostScope(pausedScopeOf)
  assert.deepEqual(counts(), [2, 1, 0])
  await create(fixture, ids('c', 1))
  await settle(fixture)
  due.leases.setHostScope(pausedScopeOf)
  assert.deepEqual(counts(), [2, 1, 1], 'said again, nothing counts twice')
  end(fixture, 'a', 'SUCCEEDED')
  end(fixture, 'b', 'ACCEPTED')
  await settle(fixture)
  assert.deepEqual(counts(), [0, 1, 1], 'what was taken over is under way')
})
