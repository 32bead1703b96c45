// Tests the renewal of secrets (LOGIN-2). A failure means that an expired token is sent, that work
// waits for a renewal, or that an issuer is flooded.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type Clock, systemClock } from '#base/clock'
import { type Expiring, RenewingSecret } from './renewing-secret.ts'

function setUp() {
  const time = { nowMs: 0, fireTimer: (): void => {} }
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => time.nowMs,
    after(_, act) {
      time.fireTimer = act
      return { cancel() {} }
    },
  }
  const requests: PromiseWithResolvers<Expiring<string>>[] = []
  const secret = new RenewingSecret(clock, () => {
    const request = Promise.withResolvers<Expiring<string>>()
    requests.push(request)
    return request.promise
  })
  const answer = async (value: string | Error): Promise<void> => {
    if (value instanceof Error) requests.at(-1)?.reject(value)
    else requests.at(-1)?.resolve({ value, lifetimeMs: 600_000 })
    await setImmediate()
  }
  return { time, requests, secret, answer }
}

test('callers share a request, and nobody waits for the renewal', async () => {
  const { time, requests, secret, answer } = setUp()
  const both = Promise.all([secret.get(), secret.get()])
  await answer('first')
  time.nowMs = 299_999
  assert.deepEqual([secret.isCurrent('first'), requests.length], [true, 1])
  assert.deepEqual(await both, ['first', 'first'])
  time.nowMs += 1
  assert.deepEqual([await secret.get(), requests.length], ['first', 2])
  await answer('second')
  secret.forget('first')
  assert.deepEqual([secret.isCurrent('first'), secret.isCurrent('second')], [false, true])
})

test('a secret outlasts a failing issuer, but not its own lifetime', async () => {
  const { time, requests, secret, answer } = setUp()
  await Promise.all([secret.get(), answer('first')])
  time.nowMs = 569_999
  await Promise.all([secret.get(), answer(new Error('down'))])
  assert.equal(await secret.get(), 'first')
  time.nowMs += 1
  await assert.rejects(secret.get(), /down/)
  assert.equal(requests.length, 2)
})

test('an issuer that never answers is asked again', async () => {
  const { time, secret, answer } = setUp()
  const hanging = secret.get()
  time.fireTimer()
  await assert.rejects(hanging, /no key or token was issued/)
  time.nowMs += 1_000
  assert.equal((await Promise.all([secret.get(), answer('first')]))[0], 'first')
})
