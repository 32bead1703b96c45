// Tests grouping dead letters by cause. A failure means that causes are mixed, a cause's filter
// selects other tasks than were counted (FAILURE-1), or one new URL redirects tasks of different
// endpoints, such as refunds and invoices.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toMessagePattern, toPathPattern } from '#engine/shard/query/failure-cause'
import { until } from '#engine/testing/solo-raft-group'
import type { AttemptResult } from '#machine'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

type Group = MessageOutputs['FailureGroup']
type Redriven = MessageOutputs['RedriveDeadLettersResponse']

const webhook = (path: string): object => ({ webhook: { url: `http://shop.example${path}` } })

async function attempt(fixture: ScheduleFixture, id: string, more: Partial<AttemptResult>) {
  await fixture.run(id)
  const { number = 0, lease } = fixture.shard.replica.machine.readTask(`default/${id}`) ?? {}
  const result: AttemptResult = {
    task: number,
    token: lease?.token ?? 0,
    outcome: 'FAILED_PERMANENT',
    status: 500,
    error: 'the receiver answered 500',
    response: new Uint8Array(0),
    startedAtMs: fixture.nowMs,
    endedAtMs: fixture.nowMs,
    retryAfterMs: 0,
    jitter: 0,
    ...more,
  }
  await fixture.apply({ type: 'CompleteAttempts', sessionId: 7, results: [result] })
}

async function fail(fixture: ScheduleFixture, taskId: string, path: string, response: string) {
  const task = { taskId, target: webhook(path), payload: Buffer.from(taskId) }
  await fixture.ask('TaskService/CreateTask', { task })
  await attempt(fixture, taskId, { response: Buffer.from(response) })
}

async function failShop(fixture: ScheduleFixture): Promise<void> {
  for (const at of [7, 12, 345]) {
    await fail(
      fixture,
      `i${at}`,
      `/invoices/${at}/render`,
      `template invoice-v2 not found (${at} ms)`,
    )
  }
  for (const at of [1, 2]) await fail(fixture, `r${at}`, '/refunds', 'ledger is locked')
  await fail(fixture, 'r3', '/refunds', 'no such customer')
}

async function groupsOf(fixture: ScheduleFixture, byCause = true): Promise<Group[]> {
  return (await fixture.ask<{ groups: Group[] }>('TaskService/CountFailures', { byCause })).groups
}

async function idsOf(fixture: ScheduleFixture, filter: object | null): Promise<string[]> {
  type Answer = MessageOutputs['ListTasksResponse']
  const { tasks } = await fixture.ask<Answer>('TaskService/ListTasks', { filter })
  return tasks.map(({ taskId }) => taskId).sort()
}

test('ids and numbers do not tell causes apart; words and versions do', () => {
  const uuid = 'abcdefab-1234-4bcd-abcd-abcdefabcdef'
  for (const [url, pattern] of [
    ['http://h', '/'],
    ['http://h/v2/orders/17/items?id=3', '/v2/orders/*/items'],
    [`https://h:8/users/${uuid}/x`, '/users/*/x'],
    ['http://h/users/ann%40example.com/r%C3%A9sum%C3%A9', '/users/*/résumé'],
    ['http://h/charges/ch_3Mq7/refund', '/charges/ch_*/refund'],
  ] as const) {
    assert.equal(toPathPattern(url), pattern)
  }
  const one = toMessagePattern('took 7 ms at 2027-01-05T10:00:00Z for ann@example.com')
  assert.equal(toMessagePattern('took -1,200.5 ms at 2028-11-15T09:30:01.123Z for b@c.org'), one)
  assert.notEqual(toMessagePattern('no invoice-v2'), toMessagePattern('no invoice-v3'))
})

test('one error with different file names has one pattern', () => {
  for (const [text, pattern] of [
    ['Unsupported format in /photos/ada/beach.heic.', 'Unsupported format in *.'],
    ["ENOENT, open '/photos/My Beach.raw'", "ENOENT, open '*'"],
    ['cannot read C:\\scans\\lease.ocr: locked', 'cannot read *: locked'],
    ['{"error":"lease.PDF has no pages"}', '{"error":"* has no pages"}'],
    ['gone: https://img.example.com/a/beach.jpg', 'gone: https://img.example.com*'],
    ['smtp.example.com has refused order.total', 'smtp.example.com has refused order.total'],
    ['no answer from https://example.com', 'no answer from https://example.com'],
  ] as const) {
    assert.equal(toMessagePattern(text), pattern)
  }
})

test('FAILURE-1: groups differ by path and response, and a filter selects exactly one', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  await failShop(fixture)
  const groups = await groupsOf(fixture)
  const told = groups.map(
    ({ deadLetterCount, path, lastResponse }) =>
      `${deadLetterCount} ${path} ${Buffer.from(lastResponse).toString().replace(/ \(.*/, '')}`,
  )
  assert.deepEqual(told, [
    '3 /invoices/*/render template invoice-v2 not found',
    '2 /refunds ledger is locked',
    '1 /refunds no such customer',
  ])
  const selected = await Promise.all(groups.map((one) => idsOf(fixture, one.deadLetterFilter)))
  assert.deepEqual(selected, [['i12', 'i345', 'i7'], ['r1', 'r2'], ['r3']])
  assert.deepEqual(await idsOf(fixture, { errorContains: 'Invoice-V2' }), selected[0])
  // Released clients build a group's filter from its receiver and status.
  assert.partialDeepStrictEqual(await groupsOf(fixture, false), [{ deadLetterCount: '6' }])
})

test("a viewer cannot search responses, or a command's output", async (t) => {
  const fixture = await ScheduleFixture.start(t)
  await fail(fixture, 'a', '/x', 'the token is hunter')
  await fixture.ask('TaskService/CreateTask', { task: { taskId: 'b', target: webhook('/x') } })
  await attempt(fixture, 'b', { error: 'exit code 3\nhunter' })
  const countAs = async (role: string): Promise<string> => {
    const caller = { actor: 'key/k', grants: [{ role, namespace: 'default' }] }
    const request = { filter: { errorContains: 'hunter' } }
    const call = { caller } as Parameters<ScheduleFixture['ask']>[2]
    return (await fixture.ask<{ count: string }>('TaskService/CountTasks', request, call)).count
  }
  assert.deepEqual([await countAs('ROLE_VIEWER'), await countAs('ROLE_EDITOR')], ['0', '2'])
})

test("a handler's errors differ by type; expired tasks are a group of their own", async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const target = { worker: { handler: 'send' } }
  for (const [at, errorType] of ['TypeError', 'RangeError', 'TypeError'].entries()) {
    await fixture.ask('TaskService/CreateTask', { task: { taskId: `t${at}`, target } })
    const details = { kind: 'WORKER', errorType, contentType: '', truncated: false } as const
    const stack = Buffer.from(`at ${'f'.repeat(at)}`)
    await attempt(fixture, `t${at}`, { status: 0, error: 'bad', response: stack, details })
  }
  const task = { taskId: 'late', target, startDeadline: { seconds: 5 } }
  await fixture.ask('TaskService/CreateTask', { task })
  await fixture.pass(10_000)
  await fixture.run('late')
  const groups = await groupsOf(fixture)
  assert.partialDeepStrictEqual(groups, [
    { errorType: 'TypeError', deadLetterCount: '2' },
    { expiredCount: '1', deadLetterCount: '0', queue: 'default', deadLetterFilter: null },
    { errorType: 'RangeError', deadLetterCount: '1' },
  ])
  assert.deepEqual(await idsOf(fixture, groups[1]?.expiredFilter ?? null), ['late'])
  assert.deepEqual(await idsOf(fixture, { errorContains: 'rangeerror' }), ['t1'])
})

test('FAILURE-1: messages that all differ leave ten groups and one for the rest', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const names = 'abcdefghijklmn'.split('')
  for (const name of names) await fail(fixture, name, '/x', `unknown user ${name}`)
  const groups = await groupsOf(fixture)
  assert.equal(groups.length, 11)
  assert.partialDeepStrictEqual(groups[0], { otherCauses: true, deadLetterCount: '4' })
  const selected = await Promise.all(groups.map((one) => idsOf(fixture, one.deadLetterFilter)))
  assert.deepEqual(selected.flat().sort(), names)
})

test('a group is failing since its first failure of that kind, however often it was tried', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const task = { taskId: 'a', target: webhook('/x'), retryPolicy: { maxAttempts: 50 } }
  await fixture.ask('TaskService/CreateTask', { task })
  const startSeconds = fixture.nowMs / 1_000
  const sinceAfter = async (count: number, status: number): Promise<number> => {
    for (let left = count; left > 0; left -= 1) {
      await attempt(fixture, 'a', { outcome: 'FAILED_RETRYABLE', status })
      await fixture.pass(1_000)
      await fixture.ask('TaskService/RunTask', { taskId: 'a' })
    }
    return Number((await groupsOf(fixture))[0]?.firstTime?.seconds) - startSeconds
  }
  assert.equal(await sinceAfter(3, 500), 0)
  assert.equal(await sinceAfter(9, 500), 0, 'the record has dropped the first attempts')
  assert.equal(await sinceAfter(2, 503), 12)
})

test('HAZARD-2: one URL or payload for different ones is refused; a new host keeps each path', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  await failShop(fixture)
  const redrive = (overrides: object, more: object = {}): Promise<Redriven> =>
    fixture.ask('QueueService/RedriveDeadLetters', { filter: {}, overrides, ...more })
  const toOne = { target: webhook('/invoices/render') }
  await assert.rejects(redrive(toOne), /different endpoints \(\/invoices\/\*\/render, \/refunds\)/)
  await assert.rejects(redrive({ host: 'new.example/api' }), /overrides.host: must be a host/)
  await assert.rejects(redrive({ queue: 'mial' }), /overrides.queue: there is no queue mial/)
  const invoices = { filter: { taskIdPrefix: 'i' } }
  await assert.rejects(redrive(toOne, invoices), /URLs that differ/)
  const payload = { payload: Buffer.from('x'), overridePayload: true }
  await assert.rejects(redrive(payload, invoices), /payloads that differ/)
  const toWorker = { target: { worker: { handler: 'render' } } }
  await assert.rejects(redrive(toWorker, invoices), /tasks that have different ones/)

  const moved = await redrive({ host: 'https://new.example:8443' }, invoices)
  assert.deepEqual([moved.warnings, moved.operation?.selection], [[], 'task id prefix i'])
  const refunds = { filter: { taskIdPrefix: 'r' }, onDifference: 'ON_DIFFERENCE_OVERWRITE' }
  const changed = await redrive(payload, refunds)
  fixture.operate()
  const stateOf = ({ operation }: Redriven) =>
    fixture.operation(operation?.operationId ?? '')?.state
  await until(() => [moved, changed].every((one) => stateOf(one) === 'OPERATION_STATE_SUCCEEDED'))
  assert.partialDeepStrictEqual(await fixture.ask('TaskService/GetTask', { taskId: 'i12' }), {
    task: { target: { webhook: { url: 'https://new.example:8443/invoices/12/render' } } },
  })
})

test('HAZARD-2: a new URL does not reach a task that fails after the comparison', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const fail = async (taskId: string): Promise<void> => {
    await fixture.ask('TaskService/CreateTask', { task: { taskId, target: webhook(`/${taskId}`) } })
    await attempt(fixture, taskId, { outcome: 'FAILED_PERMANENT', status: 422 })
  }
  await fail('acme')
  const request = { filter: {}, overrides: { target: webhook('/moved') } }
  const { operation }: Redriven = await fixture.ask('QueueService/RedriveDeadLetters', request)
  await fail('globex')
  fixture.operate()
  const read = () => fixture.operation(operation?.operationId ?? '')
  await until(() => read()?.state === 'OPERATION_STATE_SUCCEEDED')
  const notes = [{ code: 'DIFFERS', taskIds: ['globex'] }]
  assert.partialDeepStrictEqual(read(), { succeededCount: '1', notes })
})
