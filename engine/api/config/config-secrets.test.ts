// Tests how apply fills in the secrets that an export hides. A failure means that an edited export
// could send one receiver another's secret.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Violations } from '#engine/kernel/violations'
import { withoutSecrets, restoreSecrets } from './config-secrets.ts'

const to = (url: string, authorization: string) => ({
  target: { webhook: { url, headers: { authorization, plain: 'x' } } },
})
const [a, b] = [
  to('https://a.example.com/x', 'Bearer A'),
  to('https://b.example.com/x', 'Bearer B'),
]

/** Returns the result of applying `message` over `before`, or the rejected fields. */
function applied(message: object, before: object): unknown {
  const v = new Violations()
  const whole = restoreSecrets(message as never, before as never, { v, path: 'schedule' })
  return v.any ? v.toError().violations.map(({ field }) => field) : whole
}

test('a secret goes to the receiver that it was made for, wherever that stands', () => {
  const before = { callbacks: [a, b] }
  const { callbacks } = withoutSecrets(before)
  const [first, second] = callbacks
  assert.equal(JSON.stringify(callbacks).includes('Bearer'), false)
  assert.deepEqual(applied({ callbacks }, before), before)
  assert.deepEqual(applied({ callbacks: [second] }, before), { callbacks: [b] })
  assert.deepEqual(applied({ callbacks: [second, first] }, before), { callbacks: [b, a] })
})

test('and to no other', () => {
  const field = 'schedule.callbacks[0].target.webhook.headers.authorization'
  const elsewhere = to('https://c.example.com/x', '<secret>')
  assert.deepEqual(applied({ callbacks: [elsewhere] }, { callbacks: [a, b] }), [field])
  assert.deepEqual(applied({ callbacks: [withoutSecrets(a)] }, { callbacks: [] }), [field])
  // Another path of the same receiver is the same receiver.
  const moved = to('https://a.example.com/y', '<secret>')
  const kept = to('https://a.example.com/y', 'Bearer A')
  assert.deepEqual(applied({ callbacks: [moved] }, { callbacks: [a] }), { callbacks: [kept] })
})
