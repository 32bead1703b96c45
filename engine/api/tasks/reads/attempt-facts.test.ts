// Tests ATTEMPT-5 through the API, with the test as the executor. A failure means that an operator
// reads a wrong time or target after an incident, or that every plain task has become larger.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { defined } from '#base/assert'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { packTask } from '#engine/shard/codec/packed-task'
import { decodeSpec, withSpec } from '#engine/shard/codec/task-spec'
import { attemptToWire, taskToWire } from '#engine/shard/task-output'
import { latestLevel, type TaskRecord } from '#machine'
import { redactContents } from '#engine/api/access/request-scope'
import { startAtLevel } from '#engine/api/testing/run-actions'

const [taskId, key] = ['a', 'default/a']
const hourMs = 3_600_000
const view = { shard: 1, clockMs: 0, full: true }
/** The URL is long enough to need a length of two bytes. */
const formatUrl = (name: string): string => `https://${name}.example/${'p'.repeat(200)}?key=secret`
const buildTarget = (name: string, token: string = 'old-token'): object => ({
  webhook: { url: formatUrl(name), headers: { 'x-token': token } },
})

async function setUp(t: TestContext, level: number = latestLevel) {
  const { fixture } = await startAtLevel(t, level)
  const dueMs = fixture.nowMs
  const task = {
    taskId,
    target: buildTarget('one'),
    payload: Buffer.from('1'),
    scheduleTime: toTimestamp(dueMs),
  }
  await fixture.ask('TaskService/CreateTask', { task })
  const read = (): TaskRecord =>
    defined(fixture.shard.replica.machine.readTask(key), 'it is stored')
  return {
    fixture,
    dueMs,
    read,
    update: (changes: object, newIdempotencyKey: boolean = false) =>
      fixture.ask('TaskService/UpdateTask', {
        task: { taskId, ...changes },
        newIdempotencyKey,
        updateMask: { paths: Object.keys(changes) },
      }),
    /** Describes each attempt by its host, the hour at which it was due, and its payload. */
    describe: (record: TaskRecord = read()): string[] =>
      record.attempts.map((attempt) => {
        const { target, dueTime, payloadReplaceTime } = attemptToWire(record, attempt, true)
        const hour = Math.round(((timestampMs(dueTime) ?? 0) - dueMs) / hourMs)
        const { host } = new URL(target?.webhook?.url ?? '')
        return `${host} ${hour} ${payloadReplaceTime ? 'earlier' : 'present'}`
      }),
  }
}

test('a task that succeeds at once stores no more than at level 12', async (t) => {
  const measure = async (level: number): Promise<number[]> => {
    const { fixture, read, update } = await setUp(t, level)
    await update({ target: buildTarget('two') })
    await fixture.pass(hourMs)
    await fixture.run(taskId)
    const runningBytes = packTask(read()).length
    await fixture.end(taskId, 'SUCCEEDED')
    assert.equal(read().state, 'COMPLETED')
    return [runningBytes, packTask(read()).length]
  }
  assert.deepEqual(await measure(latestLevel), await measure(12))
})

test('attempts keep their facts through a redrive, updates, a reschedule and a restart', async (t) => {
  const { fixture, dueMs, read, update, describe } = await setUp(t)
  await fixture.run(taskId, 'FAILED_PERMANENT')
  await fixture.pass(hourMs)
  await fixture.ask('TaskService/RetryTask', { taskId })
  await update({ target: buildTarget('two') }, true)
  await fixture.run(taskId)
  await update({ target: buildTarget('three', 'new-token'), payload: Buffer.from('2') })
  assert.equal(
    taskToWire(read(), view).inFlightAttempt?.earlierTarget?.webhook?.url,
    formatUrl('two'),
  )
  await fixture.end(taskId, 'FAILED_RETRYABLE')
  await fixture.ask('TaskService/RescheduleTask', {
    taskId,
    scheduleTime: toTimestamp(dueMs + 3 * hourMs),
  })
  await fixture.pass(4 * hourMs)
  await fixture.run(taskId)
  await update({ labels: { seen: 'yes' } })
  await fixture.ask('TaskService/CancelTask', { taskId })

  const stored = defined(
    (await fixture.restart({ flush: true })).shard.replica.machine.readTask(key),
    'it is stored',
  )
  assert.deepEqual(describe(stored), [
    'one.example 0 earlier',
    'two.example 1 earlier',
    'three.example 3 present',
  ])
  assert.ok(!Buffer.from(packTask(stored)).includes('old-token'), 'a replaced header is not kept')
  const attempts = stored.attempts.map((attempt) => attemptToWire(stored, attempt, true))
  const renewed = `a+${stored.extra?.revision?.keyIndex}`
  assert.deepEqual(
    attempts.map(({ idempotencyKey }) => idempotencyKey),
    ['a', renewed, renewed],
  )
  assert.doesNotMatch(JSON.stringify(attempts), /-token/)
  assert.doesNotMatch(JSON.stringify(redactContents(attempts)), /secret/)
})

test('an attempt carries an update that shares the entry of its grant', async (t) => {
  const { fixture, read, describe } = await setUp(t)
  const was = read().definition
  const definition = withSpec(was, { ...decodeSpec(was.spec), payload: Buffer.from('2') })
  await fixture.apply(
    { type: 'AdvanceClock', clockMs: fixture.nowMs, sparesSessions: false },
    { type: 'OpenSession', sessionId: 9, nodeId: 1, ttlMs: hourMs },
    { type: 'GrantLeases', sessionId: 9, start: true, keys: [key] },
    { type: 'UpdateTask', key, definition, requestHash: 0, expectedVersion: 0 },
  )
  await fixture.apply({ type: 'CloseSession', sessionId: 9 })
  assert.deepEqual(describe(), ['one.example 0 present'])
})

test('a task that snoozes at first keeps its start time', async (t) => {
  const { fixture, dueMs, read } = await setUp(t)
  await fixture.run(taskId, 'SNOOZED')
  await fixture.pass(hourMs)
  await fixture.run(taskId, 'SUCCEEDED')
  const { startTime, lastStartTime } = taskToWire(read(), view)
  const hours = [startTime, lastStartTime].map((time) =>
    Math.round(((timestampMs(time) ?? 0) - dueMs) / hourMs),
  )
  assert.deepEqual(hours, [0, 1])
})

test('below level 13 a change leaves the stored attempts as an older replica would', async (t) => {
  const { fixture, read, update } = await setUp(t, 12)
  await fixture.run(taskId, 'FAILED_RETRYABLE')
  const { attempts } = read()
  await update({ target: buildTarget('two'), payload: Buffer.from('2') })
  assert.deepEqual(read().attempts, attempts)
})
