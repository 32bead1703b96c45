// Tests work stealing between a leader without free slots and a node that has some. A failure means
// that a due task waits needlessly, runs on both nodes, or runs under a lost lease.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { decodeAnswer, encodeAnswer } from '#engine/cluster/shard-answers'
import { answerLocally, Router } from '#engine/cluster/router'
import type { Attempt, AttemptReport, Executor } from '#engine/delivery/attempt'
import { mayBeSent } from '#engine/delivery/lease-deadline'
import { SchedulerError } from '#engine/kernel/errors'
import { ExecutorSession } from '#engine/dispatch/executors/executor-session'
import type { LeaderScheduler } from '#engine/leader/leader-scheduler'
import { LocalShard } from '#engine/leader/local-shard'
import { WaitReports } from '#engine/dispatch/executors/wait-reports'
import { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { nextTurn, soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import { buildSoloLeader } from '#engine/testing/solo-leader'
import type { Command, TaskRecord } from '#machine'
import { NodeExecutor } from './node-executor.ts'
import { SlowStart } from '#engine/dispatch/slots/slow-start'
import { WorkStealer } from './work-stealer.ts'

const ttlMs = 6_000
const leaderSession = 5
const other = 2 as NodeId
const otherSession = 6
const spec = encodeSpec({
  target: { webhook: { url: 'http://127.0.0.1/', method: 1, headers: {} } },
  payload: Buffer.from('{"n":1}'),
  contentType: '',
  labels: {},
  metadata: {},
})
const unheld = {
  stopsSchedules: false,
  pausedScopeOf: () => undefined,
  isPaused: () => false,
  isPausedOnPurpose: () => false,
  nextEndMs: Number.POSITIVE_INFINITY,
}
const success: AttemptReport = {
  outcome: 'SUCCEEDED',
  status: 200,
  error: '',
  response: new Uint8Array(0),
  startedAtMs: 1,
  endedAtMs: 2,
  retryAfterMs: 0,
}

interface Started {
  readonly attempt: Attempt
  readonly done: (report: AttemptReport) => void
}

/** An executor whose attempts stay in flight until the test ends them. */
class HeldExecutor implements Executor {
  readonly started: Started[] = []
  inFlight = 0
  slots: number

  constructor(slots: number) {
    this.slots = slots
  }

  get room(): number {
    return this.slots - this.inFlight
  }

  start(attempt: Attempt, done: (report: AttemptReport) => void): { cut: () => void } {
    this.inFlight += 1
    const end = (report: AttemptReport): void => {
      this.inFlight -= 1
      done(report)
    }
    this.started.push({ attempt, done: end })
    return { cut: () => {} }
  }

  async stop(): Promise<void> {}
}

interface Fixture extends SoloShard {
  /** The leader's own executor. It has no free slots unless a test adds some. */
  readonly own: HeldExecutor
  readonly elsewhere: HeldExecutor
  readonly taker: WorkStealer
  readonly executor: NodeExecutor
  readonly session: ExecutorSession
  /** Intercepts each answer. Returning false drops the answer. */
  onAnswer: (answer: unknown) => boolean | Promise<boolean>
  /** How many results the leader rejects as overloaded. */
  refusals: number
  /** How many of the next reports the network loses. */
  losses: number
  /** The requests for tasks that reached the leader. */
  readonly orders: unknown[]
  /** The other node has tasks of its own waiting. */
  isBusy: boolean
  readonly task: (id: string) => TaskRecord
}

async function start(t: TestContext): Promise<Fixture> {
  const shard = await startSoloShard(t)
  const { clock, handle, replica, proposer, store } = shard
  const own = new HeldExecutor(0)
  const requestPass = (): void => void setImmediate(() => scheduler.runPass())
  const stealing = new WorkStealingSource({
    handle,
    machine: () => replica.machine,
    due: () => replica.due,
    clock,
    requestPass,
    isFull: () => own.room <= 0,
  })
  const scheduler: LeaderScheduler = buildSoloLeader({
    handle,
    replica,
    proposer,
    clock,
    stealing,
    pauses: unheld,
    session: new ExecutorSession({
      group: soloRaftGroup,
      sessionId: leaderSession,
      nodeId: soloNode,
      ttlMs,
      clock,
      executor: own,
      random: () => 0,
      onResult: () => {},
    }),
    slots: { reserve: (wanted) => Math.min(wanted, own.room), release: () => {} },
    currentSession: (node) => (node === soloNode ? leaderSession : otherSession),
  })
  replica.bind(handle, requestPass)
  scheduler.lead(replica.appliedTerm)
  const local = new LocalShard({ handle, replica, proposer, store, clock, stealing })
  const router = new Router({
    self: other,
    clock,
    shards: new Map(),
    replicasOf: () => [soloNode],
    remote: async (_node, _raftGroup, request, timeoutMs) => {
      if (request.name === 'steal') fixture.orders.push(request.request)
      if (request.name === 'write' && fixture.refusals > 0) {
        fixture.refusals -= 1
        throw new SchedulerError('OVERLOADED', 'too much')
      }
      if (request.name === 'write' && fixture.losses > 0) {
        fixture.losses -= 1
        await new Promise(() => {})
      }
      const body = encodeAnswer(await answerLocally(local, request, timeoutMs))
      const answer = await decodeAnswer(body, () => assert.fail('every record fits'))
      if (request.name === 'steal' && !(await fixture.onAnswer(answer))) {
        throw new SchedulerError('OUTCOME_UNKNOWN', 'the answer was lost')
      }
      return answer
    },
  })
  const elsewhere = new HeldExecutor(8)
  const identity = { nodeId: other, sessionId: otherSession, ttlMs, clock, router: () => router }
  const isLedHere = (): boolean => false
  const executor = new NodeExecutor({
    ...identity,
    executor: elsewhere,
    slotsMax: () => 8,
    isLedHere,
    random: () => 0,
    onResult: () => {},
    slowStart: new SlowStart(clock, () => 0),
  })
  const taker = new WorkStealer({
    ...identity,
    executor,
    isLedHere,
    isSettled: () => true,
    isBusy: () => fixture.isBusy,
    newest: (_raftGroup: RaftGroupId, task: TaskRecord) => task,
    onFatal: (error) => shard.fatal.push(error),
  })
  t.after(() => {
    taker.stop()
    router.stop()
  })
  const session = executor.sessionWith(soloRaftGroup)
  const task = (id: string): TaskRecord => replica.machine.readTask(`default/${id}`) as TaskRecord
  const state = { onAnswer: () => true, orders: [], refusals: 0, losses: 0, isBusy: false }
  const fixture: Fixture = { ...shard, ...state, own, elsewhere, taker, executor, session, task }
  return fixture
}

async function createTasks(fixture: Fixture, ids: readonly string[], more = {}): Promise<void> {
  const { proposer, clock } = fixture
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs(), spec, ...more }
  const commands = ids.map((id): Command => {
    return { type: 'CreateTask', key: `default/${id}`, definition, requestHash: 0 }
  })
  const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
  const error = await new Promise((resolve) => {
    proposer.propose(commands.map(commandToFields), options, resolve)
  })
  assert.equal(error, undefined)
}

const hear = ({ taker }: Fixture): void => taker.recordBacklogs([soloRaftGroup])

test('another node runs a task for which the leader has no slot, and its result counts', async (t) => {
  const fixture = await start(t)
  const { elsewhere, taker, task } = fixture
  await createTasks(fixture, ['a', 'b'])
  hear(fixture)
  await until(() => elsewhere.started.length === 2)
  assert.equal(taker.takenCount, 2)
  const [first] = elsewhere.started
  assert.equal(Buffer.from(first?.attempt.webhook?.body ?? []).toString(), '{"n":1}')
  assert.ok(first !== undefined && mayBeSent(first.attempt, fixture.clock.monotonicMs()))
  assert.equal(task('a').lease?.nodeId, other)
  for (const { done } of elsewhere.started) done(success)
  await until(() => task('a').state === 'COMPLETED' && task('b').state === 'COMPLETED')
  assert.equal(task('a').attempts[0]?.nodeId, other, 'the history names who ran it')
})

test('a result is reported until it is recorded (STEAL-1)', async (t) => {
  const fixture = await start(t)
  const { elsewhere, executor, task } = fixture
  await createTasks(fixture, ['a'])
  hear(fixture)
  await until(() => elsewhere.started.length === 1)
  fixture.refusals = 1
  elsewhere.started[0]?.done(success)
  await until(() => fixture.refusals === 0)
  await nextTurn()
  assert.equal(task('a').state, 'RUNNING')
  assert.equal(executor.hasWork, true)
  executor.reportToLeaders()
  await until(() => task('a').state === 'COMPLETED')
})

test('lost reports hold up neither the renewal nor later results (STEAL-5)', async (t) => {
  const fixture = await start(t)
  const { clock, elsewhere, executor, task } = fixture
  await createTasks(fixture, ['a', 'b'])
  hear(fixture)
  await until(() => elsewhere.started.length === 2)
  clock.pass(ttlMs / 3)
  fixture.losses = 3
  for (const left of [2, 1, 0]) {
    executor.reportToLeaders()
    executor.reportToLeaders()
    assert.equal(fixture.losses, left, 'one more renewal is sent after each wait')
    clock.pass(200)
  }
  const [first, second] = elsewhere.started
  assert.ok(first !== undefined && second !== undefined)
  first.done(success)
  await until(() => task('a').state === 'COMPLETED')
  await until(() => mayBeSent(second.attempt, clock.monotonicMs() + ttlMs / 2))
})

test('LEADER-10: the backoff of a remote failure starts at its report', async (t) => {
  const fixture = await start(t)
  const { clock, elsewhere, executor, task } = fixture
  const retryAfterMs = 3_000
  const failure = { ...success, outcome: 'FAILED_RETRYABLE', status: 503, retryAfterMs } as const
  const retry = { ...anyDefinition.retry, minBackoffMs: 1_000, jitterPercent: 0 }
  for (const [place, tookMs] of [900, 1_050, 2_500].entries()) {
    const id = `took-${tookMs}`
    await createTasks(fixture, [id], { retry })
    hear(fixture)
    await until(() => elsewhere.started.length > place)
    // Nothing is due meanwhile, so nobody moves the shard's clock.
    clock.pass(tookMs)
    elsewhere.started[place]?.done(failure)
    executor.reportToLeaders()
    await until(() => task(id).state === 'RETRYING')
    assert.equal(task(id).nextAttemptAtMs, clock.wallMs() + retryAfterMs)
  }
})

test('a queued report is refused when its deadline passes or the leader steps down', async (t) => {
  const { handle, clock } = await startSoloShard(t)
  const reports = new WaitReports({ handle, clock, requestPass: () => {} })
  const told = (deadlineMs: number): Promise<string | undefined> =>
    new Promise((resolve) =>
      reports.propose([], { bytes: 1, deadlineMs }, (error) => resolve(error?.code)),
    )
  assert.equal(await told(clock.monotonicMs()), 'PROPOSAL_DROPPED')
  const refused = told(clock.monotonicMs() + 60_000)
  reports.follow()
  assert.equal(await refused, 'NO_LEADER')
  assert.equal(reports.plan(), undefined)
})

test('no task is stolen while its leader has free slots (LEADER-8)', async (t) => {
  const fixture = await start(t)
  const { own, elsewhere } = fixture
  own.slots = 1
  await createTasks(fixture, ['a'])
  hear(fixture)
  await until(() => own.started.length === 1)
  await until(() => fixture.orders.length > 0)
  assert.equal(elsewhere.started.length, 0)
  await createTasks(fixture, ['b'])
  hear(fixture)
  await until(() => elsewhere.started.length === 1)
  assert.equal(own.started.length, 1)
})

test('no task is returned before its grant is committed (LEADER-2)', async (t) => {
  const fixture = await start(t)
  const { log, core, elsewhere } = fixture
  await createTasks(fixture, ['a'])
  const last = core.lastIndex
  log.hold()
  hear(fixture)
  await until(() => core.lastIndex > last)
  for (let turn = 0; turn < 50; turn += 1) await nextTurn()
  assert.equal(elsewhere.started.length, 0)
  log.letThrough()
  await until(() => elsewhere.started.length === 1)
})

test('after a lost response, the next request asks for the leases of the session (STEAL-2)', async (t) => {
  const fixture = await start(t)
  const { orders } = fixture
  await createTasks(fixture, ['a'])
  const answers: unknown[] = []
  fixture.onAnswer = (answer) => answers.push(answer) > 1
  await until(() => {
    hear(fixture)
    return answers.length >= 2
  })
  assert.partialDeepStrictEqual(orders.slice(0, 2), [{ isInDoubt: false }, { isInDoubt: true }])
  const { number } = fixture.task('a')
  assert.partialDeepStrictEqual(answers[0], { tasks: [{ number }] })
  assert.partialDeepStrictEqual(answers[1], { standing: [{ task: number }] })
})

test('a grant whose answer was lost goes back, uncounted, and runs once (STEAL-2)', async (t) => {
  const fixture = await start(t)
  const { elsewhere, task } = fixture
  await createTasks(fixture, ['a'], { guarantee: 'AT_MOST_ONCE' })
  let lost = 0
  fixture.onAnswer = () => {
    lost += 1
    return lost > 1
  }
  hear(fixture)
  await until(() => task('a').state === 'RETRYING')
  assert.equal(elsewhere.started.length, 0)
  hear(fixture)
  await until(() => elsewhere.started.length === 1)
  assert.equal(elsewhere.started[0]?.attempt.attempt, 1, 'what nobody began does not count')
  elsewhere.started[0]?.done(success)
  await until(() => task('a').state === 'COMPLETED')
})

test('a stolen lease is timed from the request, not from the response (STEAL-3)', async (t) => {
  const fixture = await start(t)
  const { clock, elsewhere, task } = fixture
  await createTasks(fixture, ['a'])
  let passes = true
  fixture.onAnswer = () => {
    if (passes) clock.pass(ttlMs)
    passes = false
    return true
  }
  hear(fixture)
  await until(() => !passes)
  await until(() => task('a').state === 'RETRYING')
  assert.equal(elsewhere.started.length, 0, 'the lease may be another one’s by then')
})

test('a stolen task does not start if this node has released its lease meanwhile (STEAL-2)', async (t) => {
  const fixture = await start(t)
  const { elsewhere, session, task } = fixture
  await createTasks(fixture, ['a'])
  let isAnswered = false
  fixture.onAnswer = async () => {
    if (isAnswered) return true
    // Release the task's current lease, as the node's own scheduler would. The answer arrives only
    // once that is recorded, because the session remembers the lease until then.
    const { number, lease } = task('a')
    session.releaseLease(number, lease?.token ?? 0)
    await until(
      () => task('a').state === 'RETRYING' && !session.isRunning(number, lease?.token ?? 0),
    )
    isAnswered = true
    return true
  }
  hear(fixture)
  await until(() => isAnswered)
  await nextTurn()
  assert.equal(elsewhere.started.length, 0)
})

test('own tasks come first, and some slots stay free for them (STEAL-4)', async (t) => {
  const fixture = await start(t)
  const { elsewhere } = fixture
  fixture.isBusy = true
  await createTasks(
    fixture,
    Array.from({ length: 20 }, (_, i) => `t${i}`),
  )
  hear(fixture)
  for (let turn = 0; turn < 50; turn += 1) await nextTurn()
  assert.equal(fixture.orders.length, 0)
  fixture.isBusy = false
  hear(fixture)
  await until(() => elsewhere.started.length === 7)
  assert.equal(elsewhere.room, 1)
  elsewhere.started[0]?.done(success)
  await until(() => elsewhere.started.length === 8)
  assert.equal(elsewhere.room, 1)
})

test('stolen tasks are divided among nodes in proportion to their free slots', async (t) => {
  const fixture = await start(t)
  const { source, order } = sourceOf(fixture)
  const { due } = fixture.replica
  await createTasks(fixture, ['a', 'b', 'c', 'd'])
  const orders = [order(2, 9), order(3, 3)]
  const nowMs = fixture.clock.wallMs()
  due.collectDue(10, nowMs)
  const plan = source.plan(
    nowMs,
    source.takeWanted((count) => due.takeReady(count, nowMs)),
  )
  assert.ok(plan !== undefined)
  const commands = [
    commandToFields({ type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false }),
  ]
  const options = { bytes: 100, deadlineMs: fixture.clock.monotonicMs() + 60_000 }
  fixture.proposer.propose([...commands, ...plan.commands], options, (error, outcomes) =>
    plan.settle(error, outcomes.slice(1)),
  )
  const answers = await Promise.all(orders)
  assert.deepEqual(answers, [3, 1])
})

test('a leader with free slots keeps the tasks that did not fit into one entry (LEADER-8)', async (t) => {
  const fixture = await start(t)
  const { source, order } = sourceOf(fixture, { isFull: false })
  await createTasks(fixture, ['a'])
  const asked = order(2, 9)
  const nowMs = fixture.clock.wallMs()
  fixture.replica.due.collectDue(10, nowMs)
  const tasks = source.takeWanted((count) => fixture.replica.due.takeReady(count, nowMs))
  source.plan(nowMs, tasks)?.settle(undefined, [])
  assert.equal(await asked, 0)
  assert.equal(fixture.replica.due.readyCount, 1)
})

test('a request for tasks gets none if a newer one replaces it or the leader steps down (STEAL-2)', async (t) => {
  const { source, order } = sourceOf(await start(t))
  const replaced = order(2, 100)
  const [second, third] = [order(2, 9), order(3, 3)]
  assert.equal(await replaced, 'PROPOSAL_DROPPED')
  source.follow()
  assert.deepEqual(await Promise.all([second, third]), ['NO_LEADER', 'NO_LEADER'])
  assert.equal(source.plan(0, []), undefined)
})

/**
 * Creates the leader's side of work stealing, with the test as its scheduler. Each request yields
 * its number of tasks, or its error.
 */
function sourceOf(
  { handle, replica, clock }: SoloShard,
  { isFull } = { isFull: true },
): {
  readonly source: WorkStealingSource
  readonly order: (nodeId: number, count: number) => Promise<number | string>
} {
  // The real scheduler must rest, or its audit would miss the tasks that the test has taken.
  replica.bind(handle, () => {})
  const source = new WorkStealingSource({
    handle,
    machine: () => replica.machine,
    due: () => replica.due,
    clock,
    isFull: () => isFull,
    requestPass: () => {},
  })
  const order = async (nodeId: number, count: number): Promise<number | string> => {
    const session = { sessionId: nodeId + 4, nodeId, ttlMs, isInDoubt: false }
    try {
      return (await source.enqueueRequest({ ...session, count }, 60_000)).tasks.length
    } catch (error) {
      return error instanceof SchedulerError ? error.code : String(error)
    }
  }
  return { source, order }
}
