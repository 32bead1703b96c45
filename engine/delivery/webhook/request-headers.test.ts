// Checks the headers that a receiver gets with each webhook attempt.

import assert from 'node:assert/strict'
import test from 'node:test'
import { version } from '#engine/kernel/version'
import { buildAttempt } from '../testing/test-servers.ts'
import { setHeader } from './authentication.ts'
import { buildWebhookHeaders, explainInvalidHeader, isReservedHeader } from './request-headers.ts'

function asObject(headers: string[]): Record<string, string> {
  const pairs: [string, string][] = []
  for (let i = 0; i < headers.length; i += 2) pairs.push([headers[i] ?? '', headers[i + 1] ?? ''])
  const names = pairs.map(([name]) => name.toLowerCase())
  assert.equal(new Set(names).size, names.length, 'no header twice')
  return Object.fromEntries(pairs)
}

// If this broke, receivers could not tell a repetition from a new task: duplicates.
test('the headers of an attempt', () => {
  const attempt = buildAttempt('http://x/', {
    taskId: 'nightly@2026-03-01T00:00:00Z',
    attempt: 3,
    token: 99,
    scheduleId: 'nightly',
    scheduledMs: Date.parse('2026-03-01T00:00:00Z'),
  })
  assert.deepEqual(asObject(buildWebhookHeaders(attempt, 1_790_000_000_999)), {
    'user-agent': `schedd/${version}`,
    'webhook-id': 'nightly@2026-03-01T00:00:00Z',
    'webhook-timestamp': '1790000000',
    'idempotency-key': 'nightly@2026-03-01T00:00:00Z',
    'task-attempt': '3',
    'task-fencing-token': '99',
    'scheduled-time': '2026-03-01T00:00:00.000Z',
    'task-max-attempts': '10',
    'schedule-id': 'nightly',
    'content-type': 'application/json',
  })
})

// If this broke, header values that were cached for one task would be sent with the next.
test('times are those of each attempt', () => {
  const at = (scheduledMs: number, wallMs: number): string => {
    const headers = asObject(
      buildWebhookHeaders(buildAttempt('http://x/', { scheduledMs }), wallMs),
    )
    return `${headers['scheduled-time']} ${headers['webhook-timestamp']}`
  }
  assert.equal(at(0, 0), '1970-01-01T00:00:00.000Z 0')
  assert.equal(at(1, 999), '1970-01-01T00:00:00.001Z 0')
  assert.equal(at(1, 1_000), '1970-01-01T00:00:00.001Z 1')
  assert.equal(at(0, 999), '1970-01-01T00:00:00.000Z 0')
})

test('what is not there has no header', () => {
  const bare = buildAttempt('http://x/', { maxAttempts: 0, webhook: { contentType: '' } })
  const headers = asObject(buildWebhookHeaders(bare, 0))
  for (const name of ['task-max-attempts', 'schedule-id', 'content-type']) {
    assert.equal(headers[name], undefined, name)
  }
})

// If this broke, a user could impersonate another task, or split one request into two.
test('reserved headers of users are left out, others are sent as they are', () => {
  const reserved =
    'Host HOST Content-Length Transfer-Encoding Connection Keep-Alive TE Trailer Upgrade Expect ' +
    'Proxy-Connection Proxy-Authorization Webhook-Id webhook-timestamp webhook-signature ' +
    'WEBHOOK-anything Idempotency-Key Task-Attempt task-fencing-token task-x Scheduled-Time ' +
    'Schedule-Id Content-Type Trigger-Source'
  const user = Object.fromEntries(reserved.split(' ').map((name) => [name, 'evil']))
  const attempt = buildAttempt('http://x/', {
    webhook: { headers: { ...user, 'X-Tenant': 'acme', a: '' } },
  })
  const headers = asObject(buildWebhookHeaders(attempt, 0))
  assert.ok(!Object.values(headers).includes('evil'))
  assert.equal(headers['X-Tenant'], 'acme')
  assert.equal(headers['a'], '')
  assert.equal(isReservedHeader('authorization'), false)
})

// If this broke, a value with a line end in it would be another header, or another request.
test('headers that can not be sent are refused by name', () => {
  const bad: [string, string][] = [
    ['x', 'a\r\nhost: evil'],
    ['x', 'a\nb'],
    ['x', 'a\rb'],
    ['x', 'a\0b'],
    ['x', 'a\x7fb'],
    ['x', 'snow \u2603'],
    ['x\r\nhost', 'evil'],
    ['x y', '1'],
    ['x:', '1'],
    ['', '1'],
    ['ü', '1'],
  ]
  for (const [name, value] of bad) {
    const attempt = buildAttempt('http://x/', { webhook: { headers: { [name]: value } } })
    assert.notEqual(explainInvalidHeader(attempt.webhook), '', JSON.stringify([name, value]))
  }
  const attempt = buildAttempt('http://x/', { webhook: { contentType: 'a\r\nb: c' } })
  assert.equal(explainInvalidHeader(attempt.webhook), 'the content type can not be in a header')
})

// If this broke, a receiver would get a task's own header beside the credential's.
test('a credential replaces every spelling of its header', () => {
  const headers = ['Authorization', 'a', 'authorization', 'b', 'accept', 'c']
  setHeader(headers, ['authorization', 'Bearer t'])
  assert.deepEqual(headers, ['accept', 'c', 'authorization', 'Bearer t'])
})

test("a user's User-Agent replaces that of schedd", () => {
  const attempt = buildAttempt('http://x/', { webhook: { headers: { 'User-Agent': 'shop/2' } } })
  const headers = asObject(buildWebhookHeaders(attempt, 0))
  assert.deepEqual([headers['user-agent'], headers['User-Agent']], ['shop/2', undefined])
})
