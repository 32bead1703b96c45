// Tests how attempts are attributed to hosts and classified for the circuit breaker. A failure
// means that it opens for a responsive host, or stays closed for a dead one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeSpec, type Spec } from '#engine/shard/codec/task-spec'
import type { AttemptRecord, FailureKind } from '#machine'
import { hostOfTask } from '#engine/shard/task-host'
import { staleConnectionType } from './failures.ts'
import { toHostSignal } from './host-of.ts'

const attempt = (
  outcome: AttemptRecord['outcome'],
  status = 0,
  kind: FailureKind = 'NONE',
  errorType: string = '',
): AttemptRecord => ({
  attempt: 1,
  token: 1,
  sessionId: 1,
  nodeId: 1,
  startedAtMs: 1,
  endedAtMs: 2,
  error: '',
  outcome,
  status,
  response: new Uint8Array(0),
  details: {
    kind,
    errorType,
    contentType: '',
    truncated: false,
    grantedAtMs: 0,
    retryAfterMs: 0,
    nextAttemptAtMs: 0,
  },
})

test('a host answers, asks for less, is silent, or nothing is known of it', () => {
  const signs = [
    ['ANSWERED', attempt('SUCCEEDED', 200)],
    ['ANSWERED', attempt('FAILED_RETRYABLE', 500, 'HTTP_STATUS')],
    ['ANSWERED', attempt('FAILED_PERMANENT', 404, 'HTTP_STATUS')],
    ['ANSWERED', attempt('TARGET_DISABLED', 410, 'HTTP_STATUS')],
    ['THROTTLED', attempt('THROTTLED', 503, 'HTTP_STATUS')],
    ['SILENT', attempt('TIMED_OUT', 0, 'TIMEOUT')],
    ['SILENT', attempt('BROKEN_OFF', 0, 'CONNECT')],
    ['SILENT', attempt('FAILED_RETRYABLE', 0, 'CONNECT')],
    ['SILENT', attempt('FAILED_RETRYABLE', 0, 'DNS')],
    ['SILENT', attempt('FAILED_RETRYABLE', 0, 'TLS')],
    ['NONE', attempt('FAILED_PERMANENT', 0, 'BLOCKED')],
    ['NONE', attempt('FAILED_PERMANENT', 0, 'CONFIGURATION')],
    ['NONE', attempt('TARGET_DISABLED', 0, 'TARGET_DISABLED')],
    ['NONE', attempt('BROKEN_OFF', 0, 'CONNECT', staleConnectionType)],
    ['NONE', attempt('NOT_SENT')],
    ['NONE', attempt('LEASE_EXPIRED')],
    ['NONE', attempt('CANCELLED')],
    ['NONE', undefined],
  ] as const
  for (const [sign, record] of signs) {
    assert.equal(toHostSignal(record), sign, `${record?.outcome} ${record?.details?.kind}`)
  }
})

function hostOf(target: Spec['target']): string {
  const spec = encodeSpec({
    target,
    payload: Buffer.from('{}'),
    contentType: 'application/json',
    labels: {},
    metadata: {},
  })
  return hostOfTask({ key: 'default/t-1', definition: { spec } })
}

test('a host is a scheme, a name and a port, of one namespace', () => {
  const host = (url: string): string => hostOf({ webhook: { url, method: 1, headers: {} } })
  assert.equal(host('https://A.example/x?y'), 'default/https://a.example')
  assert.equal(host('https://a.example:443/z'), 'default/https://a.example')
  assert.notEqual(host('http://a.example/'), host('https://a.example/'))
  assert.equal(host('nonsense'), '')
  assert.equal(
    hostOf({ queue: { connection: 'orders', headers: {} } }),
    'default/connection orders',
  )
  assert.equal(hostOf({ worker: { handler: 'mail' } }), '')
})
