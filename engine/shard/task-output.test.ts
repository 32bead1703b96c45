// Tests which parts of a task are shown to whom. A failure means that a token in a header or URL
// leaks to a worker or to another request's receiver.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseTaskDefinition } from '#engine/api/tasks/input/task-input'
import { buildAssignment } from '#engine/gateway/assignment'
import { buildFailureReport } from '#engine/gateway/worker-reports'
import { Violations } from '#engine/kernel/violations'
import { type AttemptRecord, type CallbackCause, plainTask, type TaskRecord } from '#machine'
import { apiCodec } from '#proto'
import { attemptToWire, resolvePayload, taskToWire } from './task-output.ts'

const codec = apiCodec('Task')

function taskWith(target: object): TaskRecord {
  const headers = { authorization: 'hush-hush' }
  const callback = { webhook: { url: 'https://b.test/?sig=hush-hush', headers } }
  const given = { target, payload: Buffer.from('p'), metadata: { note: 'told' } }
  const callbacks = [{ events: ['CALLBACK_EVENT_SUCCESS'], target: callback, includePayload: true }]
  const wire = codec.decode(codec.encode({ ...given, callbacks } as never))
  const violations = new Violations()
  const definition = parseTaskDefinition(wire, { violations, path: '', nowMs: 0 })
  violations.check()
  return {
    key: 'default/a',
    number: 1,
    state: 'COMPLETED',
    version: 1,
    definition,
    createdAtMs: 1,
    updatedAtMs: 1,
    nextAttemptAtMs: 1,
    attemptCount: 0,
    lease: undefined,
    attempts: [],
    endedAtMs: 1,
    endReason: 'NONE',
    requests: [],
    origin: undefined,
  }
}

test('secrets reach the request that they are for, and callers that may edit the task', () => {
  const webhook = { url: 'https://a.test/?n=7&token=hush-hush', headers: { cookie: 'hush-hush' } }
  const sent = taskWith({ webhook })
  const view = { shard: 1, clockMs: 0 }
  const timesTold = (told: object | string): number =>
    JSON.stringify(told).split('hush-hush').length - 1
  assert.equal(timesTold(taskToWire(sent, { ...view, full: true })), 4, 'its own, and the callback')
  assert.equal(timesTold(taskToWire(sent, { ...view, full: false })), 2, 'a list has the URLs')
  const reported = taskToWire(sent, { ...view, full: false, isForReceiver: true })
  assert.equal(timesTold(reported), 0, 'who reports by token')

  const pulled = buildAssignment(taskWith({ worker: { handler: 'x' } }), 1, 0)
  assert.equal(timesTold(pulled), 0, 'a worker')
  assert.match(JSON.stringify(pulled), /told/)

  const cause: CallbackCause = { event: 'SUCCESS', includesPayload: true, atMs: 1, task: sent }
  const carrier = { ...sent, extra: { ...plainTask, cause } }
  const event = Buffer.from(resolvePayload(carrier, new Uint8Array(0), 1)).toString()
  assert.equal(timesTold(event), 0, 'the receiver of a callback')
  assert.match(event, /"note":"told"/)
  assert.match(event, /\?n=7&token=\(hidden\)/)
})

test('a receiver sees a short key or code in a URL, but no long one', () => {
  const url = `https://a.test/?zip_code=10115&key=order-7&apiKey=k1&api_key=k2&passcode=8&auth_code=7&code=${'x'.repeat(40)}`
  const view = { shard: 1, clockMs: 0, full: true, isForReceiver: true }
  assert.equal(
    taskToWire(taskWith({ webhook: { url } }), view).target?.webhook?.url,
    'https://a.test/?zip_code=10115&key=order-7&apiKey=(hidden)&api_key=(hidden)&passcode=(hidden)&auth_code=(hidden)&code=(hidden)',
  )
})

// If this broke, investigating a worker's failure would require that worker's own log.
test('a failed attempt says where it happened, in the full view', () => {
  const violations = new Violations()
  const report = buildFailureReport(
    { message: 'no paper', stack: 'Error: no paper\n    at print' },
    violations,
    5,
  )
  const { outcome, status, error, response, startedAtMs, endedAtMs, details } = report
  assert.ok(outcome !== 'ACCEPTED')
  assert.ok(details !== undefined)
  const more = { grantedAtMs: 1, retryAfterMs: 0, nextAttemptAtMs: 0 }
  const attempt: AttemptRecord = {
    attempt: 1,
    token: 1,
    sessionId: 1,
    nodeId: 1,
    outcome,
    status,
    error,
    response,
    startedAtMs,
    endedAtMs,
    details: { ...details, ...more },
  }
  const task = { ...taskWith({ worker: { handler: 'x' } }), attempts: [attempt] }
  const stackOf = (full: boolean): unknown =>
    (attemptToWire(task, attempt, full) as { error: { stack: string } }).error.stack
  assert.equal(stackOf(true), 'Error: no paper\n    at print')
  assert.equal(stackOf(false), '')
})
