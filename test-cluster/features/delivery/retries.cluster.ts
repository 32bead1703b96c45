// Tests receivers that fail in every possible way. The recorded attempts must match what happened,
// and each failure must lead to the right retry or final state.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import test, { type TestContext } from 'node:test'
import type { Attempt, SchedulerClient, Task, TaskInput } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import type { Answer, Arrival, Receiver } from '#test-cluster/rig/receiver/receiver'
import {
  authoritiesPath,
  type FaultyReceivers,
  startFaultyReceivers,
} from '#test-cluster/rig/receiver/faulty-receivers'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { setUpSchedctl } from '../../../cli/testing/schedctl-process.ts'

const joinCluster = shareCluster({ nodes: 1, env: { NODE_EXTRA_CA_CERTS: authoritiesPath } })
const { run } = setUpSchedctl()
/** The timeout of attempts that hang. A busy node must be able to send a request within it. */
const hangMs = 4_000

/** How the receiver treats a task, by its id and how often it came before. */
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
const unsent = 'UNDELIVERABLE'

const expectations: Readonly<Record<string, Expectation>> = {
  flaky: succeeded(again),
  limited: succeeded(less),
  refused: failed('PERMANENT_ERROR', 'FAILED_PERMANENT'),
  hanging: succeeded('TIMED_OUT'),
  reset: succeeded(again),
  // A truncated response counts as a success, because its status has arrived.
  half: succeeded(),
  exhausted: failed('MAX_ATTEMPTS', less, less, less),
  nobody: failed('MAX_ATTEMPTS', unsent, unsent, unsent),
  once500: failed('MAX_ATTEMPTS', again),
  onceHanging: failed('OUTCOME_UNKNOWN', 'TIMED_OUT'),
}

/** Gives each task its own port, so that its failures open no other task's circuit breaker. */
function buildInputs(receiver: Receiver, nobody: string): Promise<TaskInput[]> {
  const parked = { minBackoffMs: 60_000, maxBackoffMs: 600_000, jitter: 0.2 }
  const build = async (taskId: string): Promise<TaskInput> => ({
    taskId,
    webhook: taskId === 'nobody' ? nobody : await receiver.listenOnExtraPort(),
    attemptTimeoutMs: /hanging/i.test(taskId) ? hangMs : 20_000,
    retry: { maxAttempts: 3, ...(taskId === 'parked' ? parked : retry) },
    ...(taskId.startsWith('once') ? { deliveryGuarantee: 'AT_MOST_ONCE' } : {}),
  })
  return Promise.all([...Object.keys(expectations), 'parked', 'onceReset'].map(build))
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

// If this broke, "not before Monday" would end as a dead letter on Friday.
test('a task that its receiver snoozes comes again after the wait, and uses up no attempt', async (t) => {
  const putOffMs = 3_000
  const { client, receiver } = await joinCluster(t, {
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

// If this broke, a failing receiver would be retried forever or not at all, or the record would be
// wrong.
test('each kind of failure is retried or ends its task, and the record matches what arrived', async (t) => {
  const came = new Map<string, number>()
  const { client, receiver } = await joinCluster(t, {
    receiver: {
      respond: ({ taskId }) => {
        const before = came.get(taskId) ?? 0
        came.set(taskId, before + 1)
        return conduct[taskId]?.(before)
      },
    },
  })
  const inputs = await buildInputs(receiver, await urlOfNobody(t))
  const results = await client.batchCreateTasks(inputs)
  for (const { error } of results) assert.equal(error, undefined)
  const tasks = await settled(client, inputs)

  const faults: string[] = []
  for (const [taskId, task] of tasks) {
    const expected = expectations[taskId]
    if (expected === undefined) continue
    const attempts = await client.listAttempts(taskId)
    const arrivals = receiver.of(taskId)
    const outcomes = attempts.map((attempt) => attempt.outcome)
    const is = `${task.state} ${task.endReason} ${outcomes.join()}`
    const wanted = `${expected.state} ${expected.reason} ${expected.attempts.join()}`
    if (is !== wanted) faults.push(`${taskId}: ${is}, not ${wanted}`)
    const arrivedCount = taskId === 'nobody' ? 0 : expected.attempts.length
    if (arrivals.length !== arrivedCount) faults.push(`${taskId} came ${arrivals.length} times`)
    faults.push(...timeFaults(taskId, attempts, arrivals))
    faults.push(...waitFaults(taskId, arrivals))
    if (task.state === 'FAILED' && !task.deadLetterReason) faults.push(`${taskId}: no reason`)
    if (outcomes[0] !== 'SUCCEEDED' && !attempts[0]?.error?.message) {
      faults.push(`${taskId}: the failure has no message`)
    }
  }
  assert.deepEqual(faults, [])
  assert.equal(receiver.of('onceReset').length, 1)
  assert.equal(tasks.get('onceReset')?.state, 'FAILED')
  // The request was sent but never answered, so its outcome is unknown.
  assert.equal(tasks.get('onceReset')?.endReason, 'OUTCOME_UNKNOWN')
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

/** The expected outcome, kind of failure, status and message of each attempt. */
interface Expected {
  readonly url: string
  readonly attempts: readonly (readonly [is: string, message: RegExp])[]
}

const done = ['SUCCEEDED  200', /^$/] as const

/** One attempt on a path of the plain receiver. */
type On = (path: string, is: string, message: RegExp) => Expected

function ofHanging(on: On): Record<string, Expected> {
  const silent = /^outcome unknown: no answer .* within 4000 ms$/
  return {
    hangs: on('/hangs', 'TIMED_OUT TIMEOUT 0', silent),
    'hangs-in-head': on('/hangs-in-head', 'TIMED_OUT TIMEOUT 0', silent),
    'hangs-in-hints': on('/hangs-in-hints', 'TIMED_OUT TIMEOUT 0', silent),
    'slow-loris': on('/slow-loris', 'TIMED_OUT TIMEOUT 0', silent),
  }
}

function ofBroken(on: On): Record<string, Expected> {
  const before = `${again} CONNECT 0`
  return {
    resets: on(
      '/resets-after-the-effect',
      before,
      /^outcome unknown: .*ECONNRESET.* before its answer$/,
    ),
    'half-closed': on('/half-closed', before, /^outcome unknown: .* ended .* before its answer$/),
    'not-http': on('/not-http', before, /^outcome unknown: .* sent invalid HTTP/),
  }
}

function ofAnswers(http: string, on: On): Record<string, Expected> {
  const busy = ['THROTTLED HTTP_STATUS 429', /^the receiver answered 429$/] as const
  const broken = [`${again} HTTP_STATUS 500`, /^the receiver answered 500$/] as const
  const redirect = /a redirect to \/redirect-loop: redirects are not followed$/
  return {
    well: { url: `${http}/well`, attempts: [done] },
    // The status decides, even if the rest of the response cannot be read.
    'endless-headers': { url: `${http}/endless-headers`, attempts: [done] },
    'two-lengths': { url: `${http}/two-lengths`, attempts: [done] },
    'endless-body': { url: `${http}/endless-body`, attempts: [done] },
    'hangs-in-body': { url: `${http}/hangs-in-body`, attempts: [done] },
    'resets-in-body': { url: `${http}/resets-in-body`, attempts: [done] },
    shorter: { url: `${http}/shorter-than-told`, attempts: [done] },
    '500-then-200': { url: `${http}/500-then-200`, attempts: [broken, done] },
    '429-then-200': { url: `${http}/429-then-200`, attempts: [busy, done] },
    'redirect-loop': on('/redirect-loop', `${again} HTTP_STATUS 302`, redirect),
  }
}

function listFaults(receivers: FaultyReceivers, nobody: string): Record<string, Expected> {
  const { http, secure, expired, otherName } = receivers
  const one = (url: string, is: string, message: RegExp): Expected => ({
    url,
    attempts: [[is, message]],
  })
  const on: On = (path, is, message) => one(`${http}${path}`, is, message)
  const tls = `${unsent} TLS 0`
  return {
    ...ofHanging(on),
    ...ofBroken(on),
    ...ofAnswers(http, on),
    refuses: one(nobody, `${unsent} CONNECT 0`, /^never sent: .* refused the/),
    secure: { url: secure, attempts: [done] },
    expired: one(expired, tls, /^never sent: the TLS handshake .* failed \(CERT_HAS_EXPIRED/),
    'other-name': one(otherName, tls, /^never sent: .*ERR_TLS_CERT_ALTNAME_INVALID/),
    'tls-to-plain': one(
      http.replace('http:', 'https:'),
      `${unsent} (TLS|CONNECT) 0`,
      /^never sent: /,
    ),
    'plain-to-tls': one(
      secure.replace('https:', 'http:'),
      `${again} CONNECT 0`,
      /^outcome unknown: /,
    ),
  }
}

function lineOf({ outcome, error, result }: Attempt): string {
  const status = error?.httpStatus ?? result?.httpStatus ?? 0
  return `${outcome} ${error?.kind ?? ''} ${status}`
}

// If this broke, someone would repeat a payment that was made, or wait for one that never left.
test('the attempt says for each fault of a receiver whether the request may have taken effect', async (t) => {
  const receivers = await startFaultyReceivers()
  t.after(receivers.close)
  const { client } = await joinCluster(t)
  const expected = listFaults(receivers, await urlOfNobody(t))
  const inputs = Object.entries(expected).map(
    ([taskId, { url, attempts }]): TaskInput => ({
      taskId,
      webhook: url,
      payload: 'pay',
      // A receiver that does not hang has time enough on a busy machine.
      attemptTimeoutMs: /^(hangs|slow)/.test(taskId) ? hangMs : 20_000,
      retry: { maxAttempts: attempts.length, minBackoffMs: 100, maxBackoffMs: 200 },
    }),
  )
  for (const { error } of await client.batchCreateTasks(inputs)) assert.equal(error, undefined)
  const faults: string[] = []
  for (const [taskId, { url, attempts }] of Object.entries(expected)) {
    await eventually(`${taskId} has ended`, async () => {
      const task = await client.getTask(taskId)
      return task.endTime ? true : task.state
    })
    const made = await client.listAttempts(taskId)
    for (const [i, [is, message]] of attempts.entries()) {
      const attempt = made[i]
      const line = attempt === undefined ? 'nothing' : lineOf(attempt)
      const words = attempt?.error?.message ?? ''
      if (new RegExp(`^${is}$`).test(line) && message.test(words)) continue
      faults.push(`${taskId}: ${line} "${words}", expected ${is} ${message}`)
    }
    if (made.length !== attempts.length) faults.push(`${taskId}: ${made.length} attempts`)
    const { pathname } = new URL(url)
    const came = receivers.cameTo(pathname)
    // The receiver must get exactly as many requests as there are recorded attempts.
    if (url.startsWith(`${receivers.http}/`) && came !== attempts.length) {
      faults.push(`${taskId}: it came ${came} times`)
    }
  }
  assert.deepEqual(faults, [])
})

test("schedctl raises a host's connection limit above the default, without a restart", async (t) => {
  const { cluster, client, receiver, namespace } = await joinCluster(t, {
    receiver: { respond: () => ({ delayMs: 1_000 }) },
  })
  const target = async (...args: string[]): Promise<string> => {
    const { stdout, stderr } = await run([
      'target',
      ...args,
      '-e',
      cluster.endpoints.join(),
      '-n',
      namespace,
    ])
    return stderr + stdout
  }
  const limit = (connections: string): Promise<string> =>
    target('limit', new URL(receiver.url).origin, '--connections', connections)
  assert.match(await limit('0'), /200, auto or auto:500/)
  assert.match(await limit('100'), /is limited/)
  await client.batchCreateTasks(Array.from({ length: 1_000 }, () => ({ webhook: receiver.url })))
  await receiver.wait(() => receiver.openConnections >= 100 && receiver.count > 200)
  assert.equal(receiver.openConnections, 100)
  await limit('auto:20')
  assert.match(await target('limits'), /auto:20/)
  assert.match(await target('receivers'), /\d+ \(auto:20\)/)
})
