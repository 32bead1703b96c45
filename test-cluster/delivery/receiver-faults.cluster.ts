// Tests what attempts record for each kind of receiver fault. The record must show whether the
// request was sent, whether it may have taken effect, and what to do about it.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { Attempt, TaskInput } from '#sdk'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'
import {
  authoritiesPath,
  type FaultyReceivers,
  startFaultyReceivers,
} from '../receiver/faulty-receivers.ts'

/** The expected outcome, kind of failure, status and message of each attempt. */
interface Expected {
  readonly url: string
  readonly attempts: readonly (readonly [is: string, message: RegExp])[]
}

const unsent = 'UNDELIVERABLE'
const again = 'FAILED_RETRYABLE'
const done = ['SUCCEEDED  200', /^$/] as const

/** One attempt on a path of the plain receiver. */
type On = (path: string, is: string, message: RegExp) => Expected

function ofHanging(on: On): Record<string, Expected> {
  const silent = /^outcome unknown: no answer .* within 1500 ms$/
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
    'endless-headers': on('/endless-headers', before, /^outcome unknown: .* too many headers/),
    'not-http': on('/not-http', before, /^outcome unknown: .* sent invalid HTTP/),
    'two-lengths': on('/two-lengths', before, /^outcome unknown: .*CONTENT_LENGTH/),
  }
}

function ofAnswers(http: string, on: On): Record<string, Expected> {
  const busy = ['THROTTLED HTTP_STATUS 429', /^the receiver answered 429$/] as const
  const failed = [`${again} HTTP_STATUS 500`, /^the receiver answered 500$/] as const
  const redirect = /a redirect to \/redirect-loop: redirects are not followed$/
  return {
    well: { url: `${http}/well`, attempts: [done] },
    // The status decides, whatever becomes of the body.
    'endless-body': { url: `${http}/endless-body`, attempts: [done] },
    'hangs-in-body': { url: `${http}/hangs-in-body`, attempts: [done] },
    'resets-in-body': { url: `${http}/resets-in-body`, attempts: [done] },
    shorter: { url: `${http}/shorter-than-told`, attempts: [done] },
    '500-then-200': { url: `${http}/500-then-200`, attempts: [failed, done] },
    '429-then-200': { url: `${http}/429-then-200`, attempts: [busy, done] },
    'redirect-loop': on('/redirect-loop', `${again} HTTP_STATUS 302`, redirect),
  }
}

function expectations(receivers: FaultyReceivers): Record<string, Expected> {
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
    refuses: one('http://127.0.0.1:9/', `${unsent} CONNECT 0`, /^never sent: .* refused the/),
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
test('every fault of receivers is on record as what it was', async (t) => {
  const receivers = await startFaultyReceivers()
  t.after(receivers.close)
  const { client } = await startFixture(t, {
    cluster: { env: { NODE_EXTRA_CA_CERTS: authoritiesPath } },
  })
  const expected = expectations(receivers)
  const inputs = Object.entries(expected).map(
    ([taskId, { url, attempts }]): TaskInput => ({
      taskId,
      webhook: url,
      payload: 'pay',
      // A receiver that does not hang has time enough on a busy machine.
      attemptTimeoutMs: /^(hangs|slow)/.test(taskId) ? 1_500 : 20_000,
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
