// Tests receivers that fail in every possible way. The recorded attempts must match what happened,
// and each failure must lead to the right retry or final state.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import test, { type TestContext } from 'node:test'
import type { Attempt, SchedulerClient, Task, TaskInput } from '#sdk'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'
import type { Answer, Arrival } from '../receiver/receiver.ts'

/** How the receiver treats a task, by the first part of its id and how often it came before. */
const conduct: Readonly<Record<string, (before: number) => Answer | undefined>> = {
  flaky: (before) => (before === 0 ? { status: 500 } : undefined),
  limited: (before) =>
    before === 0 ? { status: 429, headers: { 'retry-after': '3' } } : undefined,
  refused: () => ({ status: 400 }),
  hanging: (before) => (before === 0 ? { hang: 'all' } : undefined),
  reset: (before) => (before === 0 ? { reset: 'all' } : undefined),
  half: (before) => (before === 0 ? { body: '0123456789', reset: 'body' } : undefined),
  exhausted: () => ({ status: 503 }),
  parked: () => ({ status: 503 }),
  once500: () => ({ status: 500 }),
  onceHanging: () => ({ hang: 'all' }),
  onceReset: () => ({ reset: 'all' }),
}

/** The expected final record: the attempts' outcomes, the state and the end reason. */
interface Expectation {
  readonly attempts: readonly string[]
  readonly state: Task['state']
  readonly reason: string
}

const retry = { minBackoffMs: 500, maxBackoffMs: 2_000, backoffMultiplier: 2, jitter: 0.2 }
const succeeded = (...attempts: string[]): Expectation => ({
  attempts: [...attempts, 'SUCCEEDED'],
  state: 'COMPLETED',
  reason: 'SUCCEEDED',
})
const failed = (reason: string, ...attempts: string[]): Expectation => ({
  attempts,
  state: 'FAILED',
  reason,
})
const again = 'FAILED_RETRYABLE'
const less = 'THROTTLED'
const unmet = 'UNDELIVERABLE'

const expectations: Readonly<Record<string, Expectation>> = {
  flaky: succeeded(again),
  limited: succeeded(less),
  refused: failed('PERMANENT_ERROR', 'FAILED_PERMANENT'),
  hanging: succeeded('TIMED_OUT'),
  reset: succeeded(again),
  // A truncated response counts as a success, because its status has arrived.
  half: succeeded(),
  exhausted: failed('MAX_ATTEMPTS', less, less, less),
  nobody: failed('MAX_ATTEMPTS', unmet, unmet, unmet),
  once500: failed('MAX_ATTEMPTS', again),
  onceHanging: failed('OUTCOME_UNKNOWN', 'TIMED_OUT'),
}

/** The cases without an entry in `expectations`, which are checked separately below. */
const unnamed: Readonly<Record<string, true>> = { parked: true, onceReset: true }

const eachCount = 5

function inputsFor(url: string, nobody: string): TaskInput[] {
  return Object.keys({ ...expectations, ...unnamed }).flatMap((name) =>
    Array.from({ length: eachCount }, (_, i): TaskInput => {
      const isOnce = name.startsWith('once')
      const parked = { minBackoffMs: 60_000, maxBackoffMs: 600_000, jitter: 0.2 }
      return {
        taskId: `${name}-${i}`,
        webhook: name === 'nobody' ? nobody : url,
        delayMs: 200,
        attemptTimeoutMs: 1_500,
        retry: { maxAttempts: 3, ...(name === 'parked' ? parked : retry) },
        ...(isOnce ? { deliveryGuarantee: 'AT_MOST_ONCE' } : {}),
      }
    }),
  )
}

/**
 * Returns a URL on which nothing can listen, because its port is the local end of one of our
 * connections.
 */
async function urlOfNobody(t: TestContext): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const held = connect((server.address() as AddressInfo).port, '127.0.0.1')
  await once(held, 'connect')
  t.after(() => {
    held.destroy()
    server.close()
  })
  return `http://127.0.0.1:${held.localPort}/`
}

/** Compares the recorded attempts and their times with the requests that arrived. */
function timeFaults(
  taskId: string,
  attempts: readonly Attempt[],
  arrivals: readonly Arrival[],
): string[] {
  const faults: string[] = []
  for (const { attemptNumber, leaseToken, startTime, endTime, dueTime } of attempts) {
    const what = `${taskId}, attempt ${attemptNumber}`
    const [start, end] = [startTime?.getTime() ?? 0, endTime?.getTime() ?? 0]
    if (start < (dueTime?.getTime() ?? 0)) faults.push(`${what} began before it was due`)
    if (end < start) faults.push(`${what} ended before it began`)
    const arrival = arrivals.find((one) => one.attempt === attemptNumber)
    if (arrival === undefined) continue
    if (arrival.token !== Number(leaseToken)) faults.push(`${what} has another token on record`)
    if (arrival.wallMs < start || arrival.wallMs > end) {
      faults.push(`${what} came at ${arrival.wallMs}, on record from ${start} to ${end}`)
    }
  }
  return faults
}

// If this broke, a failing receiver would be retried forever or not at all, or the record would be
// wrong.
test('every way to fail: attempts, waits, ends, reasons are on record as they were', async (t) => {
  const came = new Map<string, number>()
  const { client, receiver } = await startFixture(t, {
    receiver: {
      respond: ({ taskId }) => {
        const before = came.get(taskId) ?? 0
        came.set(taskId, before + 1)
        return conduct[taskId.split('-')[0] ?? '']?.(before)
      },
    },
  })
  const inputs = inputsFor(receiver.url, await urlOfNobody(t))
  const results = await client.batchCreateTasks(inputs)
  for (const { error } of results) assert.equal(error, undefined)
  const tasks = await settled(client, inputs)

  const faults: string[] = []
  for (const [taskId, task] of tasks) {
    const name = taskId.split('-')[0] ?? ''
    const expected = expectations[name]
    if (expected === undefined) continue
    const attempts = await client.listAttempts(taskId)
    const arrivals = receiver.of(taskId)
    const outcomes = attempts.map((attempt) => attempt.outcome)
    const is = `${task.state} ${task.endReason} ${outcomes.join()}`
    const wanted = `${expected.state} ${expected.reason} ${expected.attempts.join()}`
    if (is !== wanted) faults.push(`${taskId}: ${is}, not ${wanted}`)
    const arrivedCount = name === 'nobody' ? 0 : expected.attempts.length
    if (arrivals.length !== arrivedCount) faults.push(`${taskId} came ${arrivals.length} times`)
    faults.push(...timeFaults(taskId, attempts, arrivals))
    faults.push(...waitFaults(taskId, arrivals))
    if (task.state === 'FAILED' && !task.deadLetterReason) faults.push(`${taskId}: no reason`)
    if (outcomes[0] !== 'SUCCEEDED' && !attempts[0]?.error?.message) {
      faults.push(`${taskId}: the failure has no message`)
    }
  }
  assert.deepEqual(faults, [])
  for (let i = 0; i < eachCount; i += 1) {
    assert.equal(receiver.of(`onceReset-${i}`).length, 1, 'AT_MOST_ONCE, after a reset')
    assert.equal(tasks.get(`onceReset-${i}`)?.state, 'FAILED')
  }
  // The request was sent but never answered, so its outcome is unknown.
  assert.equal(tasks.get('onceReset-0')?.endReason, 'OUTCOME_UNKNOWN')
})

/** Checks that consecutive arrivals are at least the backoff apart, less its jitter. */
function waitFaults(taskId: string, arrivals: readonly Arrival[]): string[] {
  const faults: string[] = []
  for (let i = 1; i < arrivals.length; i += 1) {
    const waitedMs = (arrivals[i]?.wallMs ?? 0) - (arrivals[i - 1]?.wallMs ?? 0)
    const policyMs = retry.minBackoffMs * retry.backoffMultiplier ** (i - 1) * (1 - retry.jitter)
    const leastMs = taskId.startsWith('limited') ? 3_000 : policyMs
    if (waitedMs < leastMs) faults.push(`${taskId} came again after ${waitedMs} of ${leastMs} ms`)
  }
  return faults
}

/** Waits until all tasks have ended, except the "parked" ones, whose long backoff it checks. */
async function settled(
  client: SchedulerClient,
  inputs: readonly TaskInput[],
): Promise<Map<string, Task>> {
  const tasks = await eventually(
    'all tasks are at their end',
    async () => {
      const found = new Map<string, Task>()
      for await (const task of client.tasks()) found.set(task.taskId, task)
      const open = inputs.filter(({ taskId = '' }) => {
        const task = found.get(taskId)
        return taskId.startsWith('parked') ? task?.state !== 'RETRYING' : !task?.endTime
      })
      return open.length === 0 ? found : `${open.length} are not: ${open[0]?.taskId}`
    },
    { timeoutMs: 60_000 },
  )
  for (const task of tasks.values()) {
    if (!task.taskId.startsWith('parked')) continue
    const [attempt] = await client.listAttempts(task.taskId)
    const waitMs = (task.nextAttemptTime?.getTime() ?? 0) - (attempt?.endTime?.getTime() ?? 0)
    // Allow for the time between an attempt's end and its recording, which can be long on a slow
    // machine.
    assert.ok(waitMs >= 48_000, `${task.taskId} waits ${waitMs} ms`)
    assert.ok(waitMs <= 72_000 + 20_000, `${task.taskId} waits ${waitMs} ms`)
  }
  return tasks
}

// If this broke, "not before Monday" would end as a dead letter on Friday.
test('a receiver that puts its task off gets it then, and has no attempt less', async (t) => {
  const putOffMs = 3_000
  const { client, receiver } = await startFixture(t, {
    cluster: { nodes: 1 },
    receiver: {
      respond: (_, arrival) => {
        const until = new Date(Date.now() + putOffMs).toISOString()
        return arrival === 0 ? { status: 503, headers: { 'task-snooze-until': until } } : undefined
      },
    },
  })
  // The policy allows one attempt and one second. A snooze must use up neither.
  const retry = { maxAttempts: 1, maxAgeMs: 1_000 }
  await client.createTask({ taskId: 'later', webhook: receiver.url, retry })
  const { state, attemptCount } = await client.waitTask('later')
  assert.deepEqual([state, attemptCount], ['COMPLETED', 1])
  const [first, second] = receiver.of('later')
  const waitedMs = (second?.wallMs ?? 0) - (first?.wallMs ?? 0)
  assert.ok(waitedMs >= putOffMs, `it came again after ${waitedMs} ms`)
})
