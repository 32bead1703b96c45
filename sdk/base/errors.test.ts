// Tests how gRPC failures become SDK errors. A failure means that an unknown outcome is reported as
// a definite failure, or that a hopeless call is retried.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Metadata, status } from '@grpc/grpc-js'
import { encodeStatus, statusDetailsKey, statusObject } from '../../proto/index.ts'
import { convertCallError, convertItemError, finalError, SchedulerError } from './errors.ts'
import { createClientSecurity } from '../calls/security.ts'
import { Refusal } from '../testing/fake-node.ts'

const write = { requestId: 'r-1', endpoint: 'a:1' }
const read = { requestId: undefined, endpoint: 'a:1' }

function failure(
  code: status,
  details = '',
): { code: number; details: string; metadata: Metadata } {
  return { code, details, metadata: new Metadata() }
}

test('after a broken connection, a read may be retried freely and a write only with its request id', () => {
  // CLIENT-2: the request may have arrived before the connection broke.
  const broken = [
    failure(status.UNAVAILABLE, 'Connection dropped'),
    failure(status.CANCELLED, 'Call cancelled'),
    failure(status.INTERNAL, 'Received RST_STREAM with code 2 (Internal server error)'),
  ]
  for (const one of broken) {
    assert.equal(convertCallError(one, write).tryAgain, 'sameRequestId')
    assert.equal(convertCallError(one, read).tryAgain, 'yes')
    assert.equal(convertCallError(one, read).code, 'UNAVAILABLE')
    assert.equal(convertCallError(one, read).answered, false)
  }
})

test('a key may end with a line break, and one that cannot be sent is not quoted', () => {
  assert.deepEqual(createClientSecurity({ apiKey: 'sk-1\r\n' }).metadata().get('authorization'), [
    'Bearer sk-1',
  ])
  assert.throws(
    () => createClientSecurity({ apiKey: 'Your key:\nsk-1' }),
    ({ message }: Error) => message.includes('apiKey') && !message.includes('sk-1'),
  )
})

test('a request that was never sent does not have an unknown outcome', () => {
  // A cluster that is down must not look as if it might have done something.
  const neverLeft = [
    failure(status.UNAVAILABLE, 'No connection established. Last error: connect ECONNREFUSED'),
    failure(status.UNAVAILABLE, 'Name resolution failed for target dns:nowhere:1'),
    failure(status.DEADLINE_EXCEEDED, 'Deadline exceeded after 0.3s,Waiting for LB pick'),
  ]
  for (const one of neverLeft) {
    const error = convertCallError(one, write)
    assert.equal(error.code, 'UNAVAILABLE')
    assert.equal(error.tryAgain, 'yes')
    assert.equal(error.answered, false)
  }
})

test('a server error without details is not retried', () => {
  // Retrying cannot fix an oversized message or a bug.
  for (const code of [status.RESOURCE_EXHAUSTED, status.INTERNAL, status.UNIMPLEMENTED]) {
    const error = convertCallError(failure(code, 'said so'), write)
    assert.equal(error.tryAgain, 'no')
    assert.equal(error.code, status[code])
    assert.equal(error.answered, true)
  }
})

test('a call that exceeds the HTTP/2 stream limit is retried', () => {
  const details = 'Bandwidth exhausted or memory limit exceeded'
  const error = convertCallError(failure(status.RESOURCE_EXHAUSTED, details), write)
  assert.deepEqual([error.code, error.tryAgain], ['UNAVAILABLE', 'sameRequestId'])
})

test('an error carries the details that the server sent', () => {
  // The details say which limit was hit, which node leads, and when to retry.
  const refusal = new Refusal(status.RESOURCE_EXHAUSTED, 'OVERLOADED', {
    tryAgain: 'yes',
    metadata: { limit: 'proposals' },
    details: [{ type: 'RetryInfo', retryDelayMs: 1_500 }],
  })
  const metadata = new Metadata()
  metadata.set(statusDetailsKey, encodeStatus(refusal.rich))
  const error = convertCallError({ code: status.RESOURCE_EXHAUSTED, details: '', metadata }, write)
  assert.deepEqual(Object.fromEntries([...Object.entries(error), ['message', error.message]]), {
    name: 'SchedulerError',
    message: 'refused: OVERLOADED',
    code: 'OVERLOADED',
    tryAgain: 'yes',
    violations: [],
    metadata: { limit: 'proposals' },
    requestId: 'r-1',
    endpoint: 'a:1',
    retryAfterMs: 1_500,
    answered: true,
  })
})

test('details that can not be read do not hide the error', () => {
  // A proxy in between may cut headers.
  const metadata = new Metadata()
  metadata.set(statusDetailsKey, Buffer.from([0xff, 0xff, 0xff]))
  const error = convertCallError(
    { code: status.NOT_FOUND, details: 'no such task', metadata },
    read,
  )
  assert.equal(error.code, 'NOT_FOUND')
  assert.equal(error.message, 'no such task')
})

test('an error of a batch item names the field by its path in the original call', () => {
  // A task's position in a batch is internal to the client, so it is removed from the field's path.
  const details = [
    { type: 'BadRequest', fieldViolations: [{ field: 'tasks[7].queue', description: 'no' }] },
  ] as const
  const rich = { code: status.INVALID_ARGUMENT, message: 'tasks[7].queue: no', details }
  const error = convertItemError(statusObject(rich), write, 'tasks[1204].')
  assert.equal(error.violations[0]?.field, 'tasks[1204].queue')
  assert.equal(error.message, 'tasks[1204].queue: no')
})

test('an unknown outcome stays unknown unless the last error is permanent', () => {
  // A later temporary error must not hide that an earlier try may have succeeded.
  const unknown = convertCallError(failure(status.DEADLINE_EXCEEDED), write)
  const notNow = new SchedulerError('NO_LEADER', 'no leader', { tryAgain: 'yes' })
  const forGood = new SchedulerError('TASK_EXISTS', 'exists', { tryAgain: 'no' })
  assert.equal(finalError(notNow, undefined), notNow)
  assert.equal(finalError(forGood, unknown), forGood)
  const final = finalError(notNow, unknown)
  assert.equal(final.code, 'OUTCOME_UNKNOWN')
  assert.equal(final.requestId, 'r-1')
  assert.equal(final.cause, notNow)
})

test('a read that no leader has answered is not called a write', () => {
  const explain = (requestId: string | undefined): string => {
    const details = { tryAgain: 'sameRequestId', requestId } as const
    const error = new SchedulerError('OUTCOME_UNKNOWN', 'node 2 did not answer', details)
    return finalError(error, error).message
  }
  assert.equal(explain(undefined), 'node 2 did not answer')
  assert.match(explain('r-1'), /^the write was sent, .*: node 2 did not answer$/)
})

test('a value that cannot be encoded is reported as an invalid argument', () => {
  const details = 'Request message serialization failure: no such enum value: TASK_STATE_FAILD'
  const error = convertCallError({ code: 13, details }, { endpoint: 'a', requestId: 'r' })
  assert.equal(error.code, 'INVALID_ARGUMENT')
  assert.match(error.message, /TASK_STATE_FAILD/)
})
