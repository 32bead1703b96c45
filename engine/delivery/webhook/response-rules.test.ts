// Checks which outcome each HTTP status and response header gives an attempt.

import assert from 'node:assert/strict'
import test from 'node:test'
import { apiLimits } from '#proto'
import {
  describeErrorResponse,
  classifyResponse,
  retryAfterMs,
  retryAfterMsMax,
  snoozeMs,
} from './response-rules.ts'

const nowMs = Date.parse('2026-03-01T12:00:00Z')

// If this broke, tasks would be tried again that must not be, or given up that would have worked.
test('every status has its outcome', () => {
  const refused = [400, 406, 410, 411, 412, 413, 414, 415, 416, 417, 422, 426, 428, 431, 451]
  for (let status = 200; status < 600; status++) {
    const expected =
      status < 300
        ? 'SUCCEEDED'
        : refused.includes(status)
          ? 'FAILED_PERMANENT'
          : 'FAILED_RETRYABLE'
    const outcome = classifyResponse(status, {})
    assert.equal(outcome, expected, `${status}`)
    assert.equal(
      describeErrorResponse(status, outcome, {}).includes(`${status}`),
      status >= 300,
      `${status}`,
    )
  }
})

// If this broke, a receiver could not stop attempts that will never work; or success could be
// undone.
test('Webhook-NonRetryable ends the attempts of a failed answer only', () => {
  const marked = { 'webhook-nonretryable': 'true' }
  assert.equal(classifyResponse(503, marked), 'FAILED_PERMANENT')
  assert.match(
    describeErrorResponse(503, 'FAILED_PERMANENT', marked),
    /asked not to be tried again/,
  )
  assert.equal(classifyResponse(302, { 'webhook-nonretryable': ' TRUE ' }), 'FAILED_PERMANENT')
  assert.equal(classifyResponse(503, { 'webhook-nonretryable': 'false' }), 'FAILED_RETRYABLE')
  assert.equal(classifyResponse(200, marked), 'SUCCEEDED')
})

// If this broke, an overloaded receiver would be hit again too soon, or a task would sleep for
// years.
test('Retry-After', () => {
  const cases: [Record<string, string | string[]>, number][] = [
    [{}, 0],
    [{ 'retry-after': '0' }, 0],
    [{ 'retry-after': '120' }, 120_000],
    [{ 'retry-after': ' 7 ' }, 7_000],
    [{ 'retry-after': ['3', '9'] }, 3_000],
    [{ 'retry-after': '99999999999999999999' }, retryAfterMsMax],
    [{ 'retry-after': '604801' }, retryAfterMsMax],
    [{ 'retry-after': '-5' }, 0],
    [{ 'retry-after': '1.5' }, 0],
    [{ 'retry-after': '0x10' }, 0],
    [{ 'retry-after': 'soon' }, 0],
    [{ 'retry-after': '2026' }, 2_026_000],
    [{ 'retry-after': 'Sun, 01 Mar 2026 12:00:30 GMT' }, 30_000],
    [{ 'retry-after': 'Sunday, 01-Mar-26 12:01:00 GMT' }, 60_000],
    [{ 'retry-after': 'Sun Mar  1 12:00:05 2026' }, 5_000],
    [{ 'retry-after': 'Sun, 01 Mar 2026 11:00:00 GMT' }, 0],
    [{ 'retry-after': 'Sun, 01 Mar 2099 11:00:00 GMT' }, retryAfterMsMax],
    [{ 'retry-after': 'Sun, 99 Xyz 2026 12:00:30 GMT' }, 0],
  ]
  for (const [headers, expected] of cases) {
    assert.equal(retryAfterMs(headers, nowMs), expected, JSON.stringify(headers))
  }
})

// If this broke, a receiver that wants a task next week would get it all the time, or never.
test('Task-Snooze-Until', () => {
  const { snoozeMsMax, snoozeMsMin } = apiLimits
  const cases: [string, number][] = [
    ['2026-03-01T12:00:10Z', 10_000],
    ['2026-03-01T14:00:10.5+02:00', 10_500],
    ['2026-03-01t12:00:10z', 10_000],
    ['2026-03-15T12:00:00Z', 14 * 86_400_000],
    ['2026-03-01T12:00:00.1Z', snoozeMsMin],
    ['2036-02-01T12:00:10Z', snoozeMsMax],
    ['2026-02-01T12:00:10Z', 0],
    ['2026-03-01', 0],
    ['10', 0],
  ]
  for (const [until, expected] of cases) {
    assert.equal(snoozeMs({ 'task-snooze-until': until }, nowMs), expected, until)
  }
  const both = { 'task-snooze-until': '2026-03-01T12:00:10Z', 'webhook-nonretryable': 'true' }
  assert.equal(snoozeMs(both, nowMs), 0, 'never again is never again')
})

// If this broke, an operator would not see why a webhook behind a redirect never works.
test('a redirect says where to, within bounds', () => {
  const location = `https://elsewhere.example/${'x'.repeat(5_000)}`
  const text = describeErrorResponse(301, 'FAILED_RETRYABLE', { location })
  assert.match(text, /301.*https:\/\/elsewhere\.example\/x+.*redirects are not followed/)
  assert.ok(text.length < 400)
  const repeated = describeErrorResponse(308, 'FAILED_RETRYABLE', { location: '/a/?token=s3cret' })
  assert.match(repeated, /to \/a\/\?\(hidden\): redirects/)
})
