// Conformance cases for calls that run into a fault: lost responses, leader changes, overload, dead
// nodes and cancellation. A write must be applied only once, and an error must say correctly
// whether the write may have been applied.

import assert from 'node:assert/strict'
import { pause, systemClock } from '#base/clock'
import { notLeaderError, overloaded, SchedulerError } from '#engine/kernel/errors'
import { toDuration } from '#engine/kernel/wire-time'
import {
  applyThen,
  badGateway,
  cut,
  ignore,
  never,
  refuse,
  requestIdOf,
  type Step,
} from './script.ts'
import { type Case, assertFailure, type Session } from './session.ts'

/** The task has no id, so a client that retries under a new request id creates a second task. */
const job = { payload: 'hi' }
const hourMs = 3_600_000

const losses: Readonly<Record<string, Step>> = {
  'the connection is cut': cut,
  'the node falls silent': ignore,
  'a proxy answers 502': badGateway,
  'the node does not know either': refuse(new SchedulerError('OUTCOME_UNKNOWN', 'no commit')),
}

/** Creates a batch whose answer asks for a wait, and returns how long the client took after it. */
async function createThrottled(
  s: Session,
  throttleMs: number,
  deadlineMs: number,
): Promise<number> {
  let answeredMs = 0
  s.script.always('create', async (call) => {
    const answer = await call.forward()
    answeredMs = systemClock.monotonicMs()
    return { ...answer, throttleTime: toDuration(throttleMs) }
  })
  await s.ok('createBatch', { ...job, deadlineMs })
  const waitedMs = systemClock.monotonicMs() - answeredMs
  assert.equal((await s.taskIds()).length, 2)
  return waitedMs
}

async function assertCreatedOnce(s: Session): Promise<void> {
  const { taskId } = await s.ok('createTask', job)
  assert.deepEqual(await s.taskIds(), [taskId])
  const requestIds = new Set(s.script.calls('create').map(requestIdOf))
  assert.equal(requestIds.size, 1, 'the tries of one call have different request ids')
  assert.ok(!requestIds.has(''), 'a write has no request id')
}

export const retryCases: readonly Case[] = [
  ...Object.entries(losses).map(
    ([how, loss]): Case => ({
      name: `lost answer: one task is created when ${how}`,
      client: { attemptTimeoutMs: 500 },
      async run(s) {
        s.script.next('create', applyThen(loss))
        await assertCreatedOnce(s)
      },
    }),
  ),
  {
    name: 'lost answer: other writes keep their request id too, and reads are repeated',
    async run(s) {
      await s.ok('createTask', { ...job, taskId: 'a' })
      for (const kind of ['CreateSchedule', 'CancelTask', 'GetTask'] as const) {
        s.script.next(kind, applyThen(cut))
      }
      await s.ok('createSchedule', { scheduleId: 'a', cron: '0 3 1 1 *', timeZone: 'Asia/Tokyo' })
      assert.equal((await s.admin.schedules.get('a')).timeZone, 'Asia/Tokyo')
      await s.ok('cancelTask', { taskId: 'a' })
      assert.equal(new Set(s.script.calls('CancelTask').map(requestIdOf)).size, 1)
      assert.equal((await s.ok('getTask', { taskId: 'a' })).state, 'CANCELLED')
    },
  },
  {
    name: 'lost answer: a later refusal leaves the outcome unknown, and the request id settles it',
    async run(s) {
      for (const kind of ['create', 'CreateSchedule'] as const) {
        s.script.next(kind, applyThen(cut), refuse(overloaded('test', 'full', hourMs)))
      }
      const { requestId } = await s.fails('createTask', job, 'OUTCOME_UNKNOWN sameRequestId')
      assert.ok(requestId, 'the error has no request id')
      const { taskId } = await s.ok('createTask', { ...job, requestId })
      assert.deepEqual(await s.taskIds(), [taskId])
      const schedule = { scheduleId: 'a', cron: '0 3 1 1 *', timeZone: 'UTC' }
      await s.fails('createSchedule', schedule, 'OUTCOME_UNKNOWN sameRequestId')
    },
  },
  {
    name: 'deadline: a write without an answer has an unknown outcome, a read just times out',
    async run(s) {
      await s.ok('createTask', { ...job, taskId: 'a' })
      s.script.always('create', ignore)
      s.script.always('GetTask', ignore)
      await Promise.all([
        s.fails('createTask', { ...job, deadlineMs: 4_000 }, 'OUTCOME_UNKNOWN sameRequestId'),
        s.fails('getTask', { taskId: 'a', deadlineMs: 4_000 }, 'DEADLINE_EXCEEDED yes'),
      ])
    },
  },
  {
    name: 'deadline: tries get more time, so that a slow cluster is heard',
    client: { attemptTimeoutMs: 200 },
    async run(s) {
      s.script.always('create', (call) => pause(systemClock, 500).then(() => call.forward()))
      await assertCreatedOnce(s)
    },
  },
  {
    name: 'leader: a call finds the only node that accepts it',
    async run(s) {
      // The shard map still names node 1.
      const redirect = refuse(notLeaderError(1, 3))
      s.script.always('create', (call) => (call.node === 3 ? call.forward() : redirect(call)))
      await assertCreatedOnce(s)
      assert.ok(s.script.calls('create').length <= 6, 'nodes that had refused were asked too often')
    },
  },
  {
    name: 'leader: a call outlasts an election',
    async run(s) {
      const codes = ['STOPPING', 'NO_LEADER', 'NO_LEADER', 'PROPOSAL_DROPPED'] as const
      s.script.next('create', ...codes.map((code) => refuse(new SchedulerError(code, 'election'))))
      await assertCreatedOnce(s)
    },
  },
  {
    name: 'overload: the retry waits as long as the node asks',
    async run(s) {
      s.script.next('create', refuse(overloaded('test', 'full', 1_200)))
      await assertCreatedOnce(s)
      const [first, second] = s.script.calls('create')
      const waitedMs = (second?.atMs ?? 0) - (first?.atMs ?? 0)
      assert.ok(waitedMs >= 1_150, `the retry came after ${waitedMs} ms`)
    },
  },
  {
    name: 'overload: a wait beyond the deadline fails at once, with the details',
    async run(s) {
      s.script.always('create', refuse(overloaded('tasks_max', 'full', hourMs + 500)))
      const { retryAfterMs, metadata } = await s.fails('createTask', job, 'OVERLOADED yes')
      assert.deepEqual([retryAfterMs, metadata], [hourMs + 500, { limit: 'tasks_max' }])
      assert.equal(s.script.calls('create').length, 1)
    },
  },
  {
    name: 'overload: a batch returns only after the wait that the node advises',
    async run(s) {
      const waitedMs = await createThrottled(s, 1_200, 30_000)
      assert.ok(waitedMs >= 1_150, `the call returned after ${waitedMs} ms`)
    },
  },
  {
    name: 'overload: a batch succeeds even if the advised wait exceeds its deadline',
    async run(s) {
      await createThrottled(s, hourMs, 4_000)
    },
  },
  {
    name: 'overload: retries back off',
    async run(s) {
      s.script.always('GetTask', refuse(notLeaderError(1, 0)))
      const { error } = await s.send('getTask', { taskId: 'a', deadlineMs: 1_000 }).reply
      assert.equal(error?.tryAgain, 'yes')
      const { length } = s.script.calls('GetTask')
      assert.ok(length <= 20, `${length} tries in a second`)
    },
  },
  {
    name: 'dead nodes: one that lives is enough',
    async run(s) {
      for (const node of s.nodes.slice(0, -1)) node.kill()
      await assertCreatedOnce(s)
    },
  },
  {
    name: 'dead nodes: a node that never answers is passed over',
    client: { attemptTimeoutMs: 300 },
    async run(s) {
      s.script.always('create', (call) => (call.node === 1 ? ignore(call) : call.forward()))
      for (const taskId of ['a', 'b', 'c']) await s.ok('createTask', { ...job, taskId })
    },
  },
  {
    name: 'dead nodes: a write that was never sent can safely be made again',
    async run(s) {
      for (const node of s.nodes) node.kill()
      await s.fails('createTask', { ...job, deadlineMs: 500 }, 'UNAVAILABLE yes')
    },
  },
  {
    name: 'restart: a call outlasts the restart of every node',
    async run(s) {
      await s.ok('createTask', { ...job, taskId: 'before' })
      const restart: Step = async (call) => {
        for (const node of s.nodes) node.kill()
        await pause(systemClock, 300)
        await Promise.all(s.nodes.map((node) => node.start()))
        return await ignore(call)
      }
      s.script.next('create', applyThen(restart))
      const { taskId } = await s.ok('createTask', job)
      assert.deepEqual(await s.taskIds(), [taskId, 'before'].sort())
    },
  },
  {
    name: 'cancellation: a write that was sent ends at once, and its request id settles it',
    needs: 'abort',
    async run(s) {
      const applied = Promise.withResolvers<void>()
      s.script.next('create', (call) => call.forward().finally(applied.resolve).then(never))
      const { id, reply } = s.send('createTask', job)
      await Promise.race([applied.promise, reply])
      await s.ok('abort', { call: id })
      const { requestId } = assertFailure(await reply, 'CANCELLED sameRequestId')
      assert.ok(requestId, 'the error has no request id')
      const { taskId } = await s.ok('createTask', { ...job, requestId })
      assert.deepEqual(await s.taskIds(), [taskId])
    },
  },
  {
    name: 'cancellation: it ends the wait between two tries',
    needs: 'abort',
    async run(s) {
      s.script.always('GetTask', refuse(overloaded('test', 'full', hourMs)))
      const { id, reply } = s.send('getTask', { taskId: 'a', deadlineMs: 2 * hourMs })
      await s.script.waitForCalls('GetTask')
      // Once this later call has been answered, the first call has received its refusal too, and is
      // waiting to retry.
      await s.ok('createTask', job)
      await s.ok('abort', { call: id })
      assertFailure(await reply, 'CANCELLED yes')
    },
  },
]
