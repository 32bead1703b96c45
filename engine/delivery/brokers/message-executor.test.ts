// Tests the executor for broker messages. A failure means that an outage loses or duplicates
// messages, an AT_MOST_ONCE task is repeated after being published, or one hanging broker blocks
// the others.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { systemClock } from '#base/clock'
import type { AttemptReport, MessageAttempt } from '../attempt.ts'
import { SessionDeadline } from '../lease-deadline.ts'
import { ScriptedBroker } from '../testing/scripted-broker.ts'
import { until } from '../testing/test-servers.ts'
import { MessageExecutor, messageLimits } from './message-executor.ts'
import { publishQueueLimits, type PublishQueueSettings } from './publish-queue.ts'
import { disconnectedError, PublishError } from './publisher.ts'
import { packCalls, unpackCalls } from './packed-calls.ts'

function executorFor(
  t: TestContext,
  lines: Record<string, PublishQueueSettings | string>,
  clock = systemClock,
) {
  const source = { settingsOf: (_: string, id: string) => lines[id] ?? `there is no ${id}` }
  const executor = new MessageExecutor({ source, clock })
  t.after(() => executor.stop(0))
  return executor
}

let token = 0

function attemptThrough(connection: string, more: Partial<MessageAttempt> = {}): MessageAttempt {
  token += 1
  return {
    namespace: 'default',
    taskId: `task-${token}`,
    attempt: 2,
    maxAttempts: 10,
    token,
    scheduledMs: 1_790_000_000_123,
    scheduleId: '',
    timeoutMs: 60_000,
    message: {
      connection,
      destination: { type: 'NATS', subject: 'a.b' },
      headers: { 'x-team': 'billing', 'Task-Attempt': '9' },
      body: Buffer.from('hello'),
      contentType: 'text/plain',
    },
    ...more,
  }
}

interface Run {
  readonly report: Promise<AttemptReport>
  readonly cut: (why: string) => void
}

function run(executor: MessageExecutor, attempt: MessageAttempt): Run {
  const { promise, resolve } = Promise.withResolvers<AttemptReport>()
  const running = executor.start(attempt, resolve)
  return { report: promise, cut: (why) => running.cut(why) }
}

test('a message says what a webhook would, and its receipt is the result (BROKER-1)', async (t) => {
  const broker = new ScriptedBroker()
  const executor = executorFor(t, { a: broker.settings() })
  const attempt = attemptThrough('a', { scheduleId: 'nightly' })
  const { report } = run(executor, attempt)
  await until(() => broker.published.length === 1)
  const [published] = broker.published
  assert.deepEqual(published?.message.headers, {
    'idempotency-key': attempt.taskId,
    'task-attempt': '2',
    'task-fencing-token': `${attempt.token}`,
    'scheduled-time': new Date(attempt.scheduledMs).toISOString(),
    'schedule-id': 'nightly',
    'x-team': 'billing',
  })
  published?.confirm({ sequence: 7 })
  const { outcome, response, details } = await report
  assert.equal(outcome, 'SUCCEEDED')
  assert.equal(Buffer.from(response).toString(), '{"sequence":7}')
  assert.equal(details?.contentType, 'application/json')
  assert.equal(executor.inFlight, 0)
})

// These errors are retried, because an operator can fix a blocked address, a missing package or a
// wrong password in the meantime.
for (const kind of ['CONNECT', 'BLOCKED', 'CONFIGURATION'] as const) {
  test(`a broker that can not be reached (${kind}): never sent, tried again (BROKER-5)`, async (t) => {
    const broker = new ScriptedBroker()
    broker.refuses = 'broker:1 refused the connection'
    broker.refusesAs = kind
    const executor = executorFor(t, { a: broker.settings() })
    const runs = [1, 2, 3].map(() => run(executor, attemptThrough('a')).report)
    for (const { outcome, error, details } of await Promise.all(runs)) {
      assert.equal(outcome, 'FAILED_RETRYABLE')
      assert.equal(error, 'never sent: broker:1 refused the connection')
      assert.equal(details?.kind, kind)
    }
    broker.refuses = ''
    broker.confirms = true
    assert.equal((await run(executor, attemptThrough('a')).report).outcome, 'SUCCEEDED')
  })
}

test('a break after publishing: unknown for what was published, nothing else (BROKER-5)', async (t) => {
  const broker = new ScriptedBroker(2)
  const executor = executorFor(t, { a: broker.settings() })
  const runs = [1, 2, 3, 4].map(() => run(executor, attemptThrough('a')))
  await until(() => broker.published.length === 2)
  // BROKER-4: the others wait while two are unconfirmed.
  assert.equal(broker.published.length, 2)
  broker.confirms = true
  broker.opened[0]?.options.onLost(new Error('reset'))
  const outcomes = await Promise.all(runs.map(async ({ report }) => (await report).outcome))
  assert.deepEqual(outcomes, ['BROKEN_OFF', 'BROKEN_OFF', 'SUCCEEDED', 'SUCCEEDED'])
  assert.equal(broker.opened.length, 2)
  assert.equal(broker.opened[0]?.isClosed, true)
})

test('refusals are told apart from what nobody knows (BROKER-2)', async (t) => {
  const broker = new ScriptedBroker()
  const executor = executorFor(t, { a: broker.settings() })
  const failures: readonly (readonly [unknown, AttemptReport['outcome'], RegExp])[] = [
    [new PublishError('REFUSED', 'no queue'), 'FAILED_RETRYABLE', /^not taken: no queue$/],
    [new PublishError('IMPOSSIBLE', 'too big'), 'FAILED_PERMANENT', /^never sent: too big$/],
    [new PublishError('UNKNOWN', 'what?'), 'BROKEN_OFF', /^outcome unknown: what\?$/],
  ]
  for (const [error, outcome, words] of failures) {
    const count = broker.published.length
    const { report } = run(executor, attemptThrough('a'))
    await until(() => broker.published.length > count)
    broker.published.at(-1)?.fail(error)
    const told = await report
    assert.equal(told.outcome, outcome)
    assert.match(told.error, words)
    assert.equal(told.details?.kind, 'BROKER')
  }
})

test('what never left is no answer of the broker, so an AT_MOST_ONCE task lives on', async (t) => {
  const broker = new ScriptedBroker()
  broker.holds = true
  const executor = executorFor(t, { a: broker.settings() })
  for (const [i, failure] of [
    new PublishError('UNSENT', 'closed'),
    new Error('closed'),
  ].entries()) {
    const { report } = run(executor, attemptThrough('a'))
    await until(() => broker.published.length > i)
    broker.published[i]?.fail(failure)
    const { outcome, error, details } = await report
    assert.equal(outcome, 'FAILED_RETRYABLE')
    assert.match(error, /^never sent: .*closed$/)
    assert.equal(details?.kind, 'CONNECT')
  }
})

test('a publisher without a connection has a successor, though it reported no loss (BROKER-6)', async (t) => {
  const broker = new ScriptedBroker(1)
  const executor = executorFor(t, { a: broker.settings() })
  const [first, second] = [run(executor, attemptThrough('a')), run(executor, attemptThrough('a'))]
  await until(() => broker.published.length === 1)
  broker.confirms = true
  broker.published[0]?.fail(disconnectedError())
  assert.equal((await first.report).error, 'never sent: the connection was closed')
  assert.equal((await second.report).outcome, 'SUCCEEDED')
  assert.equal(broker.published[1]?.publisher, broker.opened[1])
  assert.equal(broker.opened[0]?.isClosed, true)
})

test('who lets a deadline pass gets no further messages (BROKER-6)', async (t) => {
  const broker = new ScriptedBroker()
  const executor = executorFor(t, { a: broker.settings() })
  const silent = run(executor, attemptThrough('a', { timeoutMs: 100 }))
  const patient = run(executor, attemptThrough('a'))
  assert.equal((await silent.report).outcome, 'TIMED_OUT')
  const next = run(executor, attemptThrough('a'))
  await until(() => broker.published.length === 3)
  const [first, second, third] = broker.published
  assert.notEqual(third?.publisher, first?.publisher)
  // The old publisher stays open, because its messages may still be confirmed.
  assert.equal(first?.publisher.isClosed, false)
  second?.confirm()
  third?.confirm()
  assert.equal((await patient.report).outcome, 'SUCCEEDED')
  assert.equal((await next.report).outcome, 'SUCCEEDED')
  assert.equal(first?.publisher.isClosed, true)
})

test('a publisher whose server takes no more has a successor, and settles the rest', async (t) => {
  const broker = new ScriptedBroker()
  const executor = executorFor(t, { a: broker.settings() })
  const before = run(executor, attemptThrough('a'))
  await until(() => broker.published.length === 1)
  const [first] = broker.opened
  first?.options.onLeaving()
  const after = run(executor, attemptThrough('a'))
  await until(() => broker.published.length === 2)
  assert.equal(broker.published[1]?.publisher, broker.opened[1])
  assert.equal(first?.isClosed, false)
  for (const { confirm } of broker.published) confirm()
  assert.equal((await before.report).outcome, 'SUCCEEDED')
  assert.equal((await after.report).outcome, 'SUCCEEDED')
  assert.equal(first?.isClosed, true)
})

test('a changed connection has a new publisher; nothing is lost between them (BROKER-7)', async (t) => {
  const [before, after] = [new ScriptedBroker(1), new ScriptedBroker()]
  const lines: Record<string, PublishQueueSettings> = { a: before.settings() }
  const executor = executorFor(t, lines)
  const runs = [run(executor, attemptThrough('a')), run(executor, attemptThrough('a'))]
  await until(() => before.published.length === 1)
  lines['a'] = after.settings()
  runs.push(run(executor, attemptThrough('a')))
  await until(() => after.published.length === 2)
  for (const { confirm } of [...before.published, ...after.published]) confirm()
  for (const { report } of runs) assert.equal((await report).outcome, 'SUCCEEDED')
  assert.equal(before.opened[0]?.isClosed, true)
})

test('one connection takes no more than its share of the node', async (t) => {
  const [hanging, other] = [new ScriptedBroker(), new ScriptedBroker()]
  other.confirms = true
  const executor = executorFor(t, { a: hanging.settings(), b: other.settings('b') })
  for (let i = 0; i < messageLimits.perConnection; i += 1) run(executor, attemptThrough('a'))
  const { outcome, backoffMs } = await run(executor, attemptThrough('a')).report
  assert.deepEqual([outcome, backoffMs], ['SNOOZED', 1_000])
  assert.ok(executor.room > 0)
  assert.equal((await run(executor, attemptThrough('b')).report).outcome, 'SUCCEEDED')
})

test('while a broker takes no messages they wait, and are never sent in the end', async (t) => {
  const broker = new ScriptedBroker()
  broker.confirms = true
  const executor = executorFor(t, { a: broker.settings() })
  await run(executor, attemptThrough('a')).report
  const [publisher] = broker.opened
  publisher?.options.onBlocked('low on memory')
  const late = run(executor, attemptThrough('a', { timeoutMs: 100 }))
  const patient = run(executor, attemptThrough('a'))
  const { outcome, error, details } = await late.report
  assert.deepEqual([outcome, details?.kind], ['FAILED_RETRYABLE', 'CONNECT'])
  assert.match(error, /^never sent: .*takes no messages \(low on memory\)$/)
  publisher?.options.onBlocked(undefined)
  assert.equal((await patient.report).outcome, 'SUCCEEDED')
})

test('who blocked and was given up blocks no successor', async (t) => {
  const broker = new ScriptedBroker()
  const executor = executorFor(t, { a: broker.settings() })
  const silent = run(executor, attemptThrough('a', { timeoutMs: 100 }))
  await until(() => broker.published.length === 1)
  broker.opened[0]?.options.onBlocked('low on memory')
  assert.equal((await silent.report).outcome, 'TIMED_OUT')
  broker.confirms = true
  assert.equal((await run(executor, attemptThrough('a')).report).outcome, 'SUCCEEDED')
  // A late signal from the first connection must not affect the second.
  broker.opened[0]?.options.onBlocked('still low on memory')
  assert.equal((await run(executor, attemptThrough('a')).report).outcome, 'SUCCEEDED')
  assert.equal(broker.opened.length, 2)
})

test('who blocked and was closed when idle blocks no successor', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const broker = new ScriptedBroker()
  broker.confirms = true
  const executor = executorFor(t, { a: broker.settings() })
  await run(executor, attemptThrough('a')).report
  const [first] = broker.opened
  first?.options.onBlocked('low on memory')
  t.mock.timers.tick(publishQueueLimits.idleMs)
  assert.equal(first?.isClosed, true)
  const next = run(executor, attemptThrough('a'))
  await until(() => broker.opened.length === 2)
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(broker.published.length, 2)
  assert.equal((await next.report).outcome, 'SUCCEEDED')
})

test('who times out within the driver was never sent, and never is (DELIVERY-2, BROKER-10)', async (t) => {
  const broker = new ScriptedBroker()
  broker.holds = true
  const executor = executorFor(t, { a: broker.settings() })
  const late = run(executor, attemptThrough('a', { timeoutMs: 100 }))
  const patient = run(executor, attemptThrough('a'))
  const { outcome, error, details } = await late.report
  assert.deepEqual([outcome, details?.kind], ['FAILED_RETRYABLE', 'CONNECT'])
  assert.equal(error, 'never sent: it was still queued for the broker after 100 ms')
  const [first, second] = broker.published
  assert.deepEqual([first?.message.isWanted(), first?.message.tryLeave()], [false, false])
  assert.deepEqual([second?.message.isWanted(), second?.message.tryLeave()], [true, true])
  second?.confirm()
  assert.equal((await patient.report).outcome, 'SUCCEEDED')
})

test('a break is "never sent" for what was still within the driver (BROKER-5, BROKER-10)', async (t) => {
  const broker = new ScriptedBroker()
  broker.holds = true
  const executor = executorFor(t, { a: broker.settings() })
  const [left, held] = [run(executor, attemptThrough('a')), run(executor, attemptThrough('a'))]
  await until(() => broker.published.length === 2)
  assert.equal(broker.published[0]?.message.tryLeave(), true)
  broker.opened[0]?.options.onLost(new Error('reset'))
  assert.match((await left.report).error, /^outcome unknown: /)
  const { outcome, error } = await held.report
  assert.equal(outcome, 'FAILED_RETRYABLE')
  assert.match(error, /^never sent: .* broke off: reset$/)
  assert.equal(broker.published[1]?.message.tryLeave(), false)
})

test('without a lease, or cancelled: nothing is published (DELIVERY-2)', async (t) => {
  const broker = new ScriptedBroker()
  const executor = executorFor(t, { a: broker.settings() })
  const untrusted = run(executor, attemptThrough('a', { trust: new SessionDeadline().lease() }))
  const cancelled = run(executor, attemptThrough('a'))
  cancelled.cut('the task was cancelled')
  assert.equal((await untrusted.report).outcome, 'NOT_SENT')
  assert.equal((await cancelled.report).outcome, 'BROKEN_OFF')
  assert.equal(broker.published.length, 0)
})

test('a connection that there is not is a matter of configuration', async (t) => {
  const { outcome, details, error } = await run(executorFor(t, {}), attemptThrough('a')).report
  assert.deepEqual([outcome, details?.kind], ['FAILED_RETRYABLE', 'CONFIGURATION'])
  assert.equal(error, 'never sent: there is no a')
})

test('a node that stops says of each message whether it may have arrived', async (t) => {
  const broker = new ScriptedBroker(1)
  const executor = executorFor(t, { a: broker.settings() })
  const runs = [run(executor, attemptThrough('a')), run(executor, attemptThrough('a'))]
  await until(() => broker.published.length === 1)
  await executor.stop(0)
  const outcomes = await Promise.all(runs.map(async ({ report }) => (await report).outcome))
  assert.deepEqual(outcomes, ['TIMED_OUT', 'NOT_SENT'])
  assert.equal(broker.opened[0]?.isClosed, true)
})

test('a lease that expires within the driver costs no attempt (BROKER-12)', async (t) => {
  const broker = new ScriptedBroker()
  broker.holds = true
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  const executor = executorFor(t, { a: broker.settings() }, clock)
  const session = new SessionDeadline()
  session.extend(0, 100)
  const { report } = run(executor, attemptThrough('a', { trust: session.lease() }))
  await until(() => broker.published.length === 1)
  const { message, fail } = broker.published[0] ?? assert.fail()
  const posted = structuredClone(packCalls([{ call: 1, message }]))
  nowMs = 100
  assert.equal(unpackCalls(posted, () => nowMs)[0]?.message.tryLeave(), false)
  fail(new PublishError('UNSENT', 'the gate is closed'))
  assert.equal((await report).outcome, 'NOT_SENT')
})

test("after a stall, the driver's thread has time to pass a confirmation on", async (t) => {
  const broker = new ScriptedBroker()
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  const executor = executorFor(t, { a: broker.settings() }, clock)
  const [answered, lost] = [run(executor, attemptThrough('a')), run(executor, attemptThrough('a'))]
  await until(() => broker.published.length === 2)
  nowMs += 100_000
  await until(() => broker.published.every(({ message }) => !message.isWanted()))
  broker.published[0]?.confirm()
  assert.equal((await answered.report).outcome, 'SUCCEEDED')
  nowMs += 100_000
  assert.equal((await lost.report).outcome, 'TIMED_OUT')
})

test("a wait for the node's own driver uses up no attempt, but one for the broker does", async (t) => {
  const never = () => new Promise<never>(() => {})
  const settings = new ScriptedBroker().settings()
  const executor = executorFor(t, {
    loading: { ...settings, driver: never },
    silent: { ...settings, driver: async () => ({ windowMax: 1, open: never }) },
  })
  const send = (name: string) => run(executor, attemptThrough(name, { timeoutMs: 1 })).report
  assert.equal((await send('loading')).outcome, 'NOT_SENT')
  assert.equal((await send('silent')).outcome, 'FAILED_RETRYABLE')
})

test("a Kafka message's report has the leaders of its topic, even if it fails", async (t) => {
  const broker = new ScriptedBroker()
  const attempt = attemptThrough('a')
  const message = {
    ...attempt.message,
    destination: { type: 'KAFKA', topic: 't', key: '' } as const,
  }
  const { report } = run(executorFor(t, { a: broker.settings() }), { ...attempt, message })
  await until(() => broker.published.length === 1)
  broker.opened[0]?.options.onLeaders?.('t', ['k:1', undefined])
  broker.published[0]?.fail(new PublishError('UNSENT', 'no leader'))
  assert.deepEqual((await report).leaders, ['k:1', undefined])
})
