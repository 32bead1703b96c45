// Tests the classification of network errors. A failure means that a failed delivery has the wrong
// reason, or is retried when it must not be.

import assert from 'node:assert/strict'
import test from 'node:test'
import { AddressRefused } from './address-guard.ts'
import { classifyNetworkError } from './failures.ts'

const place = 'receiver.example:443'

function coded(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}

// If this broke, an operator would read an empty reason, or the wrong one of several addresses'.
test('of several addresses the first one is the reason', () => {
  const error = new AggregateError([
    coded('ENETUNREACH', 'connect ENETUNREACH 2001:db8::1:443'),
    coded('ECONNREFUSED', 'connect ECONNREFUSED 192.0.2.1:443'),
  ])
  assert.deepEqual(classifyNetworkError(error, { place, wasSent: false }), {
    outcome: 'FAILED_RETRYABLE',
    kind: 'CONNECT',
    error: `never sent: no connection to ${place} (connect ENETUNREACH 2001:db8::1:443)`,
  })
})

// If this broke, tasks would fail permanently because of a certificate that is about to be renewed.
test('certificates fail for now, and are named', () => {
  for (const code of [
    'CERT_HAS_EXPIRED',
    'SELF_SIGNED_CERT_IN_CHAIN',
    'EPROTO',
    'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
    'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
    'INVALID_PURPOSE',
    'ERR_SSL_WRONG_VERSION_NUMBER',
  ]) {
    const failure = classifyNetworkError(coded(code, 'why'), { place, wasSent: false })
    assert.equal(failure.outcome, 'FAILED_RETRYABLE')
    assert.equal(failure.kind, 'TLS')
    assert.match(failure.error, /^never sent: the TLS handshake with receiver\.example:443 failed/)
    assert.ok(failure.error.includes(code))
  }
})

// If this broke, tasks would be dead letters a minute before their network is allowed on every
// node.
test('a refused address fails for now, a request that can not be made for good', () => {
  const refused = new AddressRefused('inner.example', ['10.0.0.1'])
  const { outcome, kind, error } = classifyNetworkError(refused, { place, wasSent: false })
  assert.deepEqual([outcome, kind], ['FAILED_RETRYABLE', 'BLOCKED'])
  assert.match(error, /^never sent: inner\.example is 10\.0\.0\.1: .*webhook\.allowNetworks$/)
  const unmade = coded('UND_ERR_INVALID_ARG', 'invalid method')
  assert.equal(classifyNetworkError(unmade, { place, wasSent: false }).outcome, 'FAILED_PERMANENT')
})

// If this broke, a wait that was too long would be counted as an answer of the receiver.
test('time-outs of the system are time-outs once something was sent', () => {
  const error = coded('ETIMEDOUT', 'connect ETIMEDOUT 192.0.2.1:443')
  // A request that was never sent has a known outcome.
  assert.equal(classifyNetworkError(error, { place, wasSent: false }).outcome, 'FAILED_RETRYABLE')
  const sent = classifyNetworkError(error, { place, wasSent: true })
  assert.equal(sent.outcome, 'TIMED_OUT')
  assert.match(sent.error, /^outcome unknown: .*ETIMEDOUT.* before its answer$/)
})
