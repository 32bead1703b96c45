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

const calling = (url: string, event = 'FAILED') => ({
  events: [event],
  target: { webhook: { url, headers: {} } },
})

test('names that look secret are hidden, in forms that no release can store', () => {
  const secret = [
    'token',
    'x-functions-key',
    'apikey',
    'accessKeyId',
    'sig',
    'code',
    'X-Signature',
    'passwd',
  ]
  for (const name of [...secret, 'keyword', 'design', 'author', 'accept-encoding']) {
    const webhook = { url: `https://a.test/?${name}=s3cret`, headers: { [name]: 's3cret' } }
    const hidden = withoutSecrets({ webhook })
    assert.deepEqual(applied(hidden, { webhook }), { webhook })
    if (!secret.includes(name)) assert.deepEqual(hidden, { webhook })
    else assert.doesNotMatch(JSON.stringify(hidden), /s3cret|"https:/)
  }
  const { headers } = withoutSecrets({ headers: { cookie: 'a', 'x-functions-key': 'b' } })
  assert.deepEqual(headers, { cookie: '<secret>', 'x-functions-key': '‹secret›' })
})

test('a URL comes back character for character, and labels are left alone', () => {
  const icsUrl = 'https://A.test:443/a%2fb?x=1+2&key=a%3D=&flag&key=b&sig=#part?key=c'
  const before = { icsUrl, labels: { url: icsUrl } }
  assert.deepEqual(withoutSecrets(before), {
    ...before,
    icsUrl:
      'redacted+https://A.test:443/a%2fb?x=1+2&key=<secret>&flag&key=<secret>&sig=#part?key=c',
  })
  assert.deepEqual(applied(withoutSecrets(before), before), before)
})

test("a query's secret survives edits of its URL, but goes to no other host", () => {
  const before = calling('https://a.test/x?token=A')
  const edited = (url: string): unknown => applied(calling(url), before)
  const field = ['schedule.target.webhook.url']
  assert.deepEqual(edited('https://a.test/x?token=<secret>'), before)
  assert.deepEqual(edited('redacted+https://a.test/x?token=B'), calling('https://a.test/x?token=B'))
  const moved = edited('redacted+https://a.test/y?n=1&token=<secret>')
  assert.deepEqual(moved, calling('https://a.test/y?n=1&token=A'))
  assert.deepEqual(edited('redacted+https://b.test/x?token=<secret>'), field)
  assert.deepEqual(edited('redacted+https://a.test/x?key=<secret>'), field)
})

test('callbacks whose URLs differ only in a secret each keep their own', () => {
  const failed = calling('https://a.test/x?token=A')
  const completed = calling('https://a.test/x?token=B', 'COMPLETED')
  const before = { callbacks: [failed, completed, calling('https://a.test/x?token=C')] }
  assert.deepEqual(applied(withoutSecrets(before), before), before)
  const left = { callbacks: [completed] }
  assert.deepEqual(applied(withoutSecrets(left), before), left)
})

test('a callback does not inherit the secret of its deleted twin', () => {
  const second = calling('https://a.test/x?token=B')
  const before = { callbacks: [calling('https://a.test/x?token=A'), second] }
  for (const callbacks of [[second], [second, calling('https://b.test/new')]]) {
    assert.deepEqual(applied(withoutSecrets({ callbacks }), before), [
      'schedule.callbacks[0].target.webhook.url',
    ])
  }
})

test('twin callbacks keep their secrets when a later, unrelated one is deleted', () => {
  const twins = [calling('https://a.test/x?token=A'), calling('https://a.test/x?token=B')]
  const before = { callbacks: [...twins, calling('https://b.test/old')] }
  assert.deepEqual(applied(withoutSecrets({ callbacks: twins }), before), { callbacks: twins })
})

test('a callback whose path changes does not inherit the secret of a deleted one', () => {
  const moved = calling('https://a.test/new?token=<secret>')
  const [first, second] = [calling('https://a.test/a?token=A'), calling('https://a.test/b?token=B')]
  assert.deepEqual(applied({ callbacks: [moved] }, { callbacks: [first, second] }), [
    'schedule.callbacks[0].target.webhook.url',
  ])
  const own = calling('https://a.test/new?token=B')
  const ofSuccess = calling('https://a.test/a?token=A', 'COMPLETED')
  assert.deepEqual(applied({ callbacks: [moved] }, { callbacks: [ofSuccess, second] }), {
    callbacks: [own],
  })
  const reordered = { callbacks: [moved, withoutSecrets(first)] }
  assert.deepEqual(applied(reordered, { callbacks: [first, second] }), { callbacks: [own, first] })
})

test("a callback whose token changes does not inherit its deleted twin's header", () => {
  const twins = [
    to('https://a.test/?token=A', 'Bearer A'),
    to('https://a.test/?token=B', 'Bearer B'),
  ]
  const rotated = to('https://a.test/?token=C', '<secret>')
  assert.deepEqual(applied({ callbacks: [rotated] }, { callbacks: twins }), [
    'schedule.callbacks[0].target.webhook.headers.authorization',
  ])
  assert.deepEqual(
    applied({ callbacks: [withoutSecrets(twins[0]), rotated] }, { callbacks: twins }),
    {
      callbacks: [twins[0], to('https://a.test/?token=C', 'Bearer B')],
    },
  )
})
