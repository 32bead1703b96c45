// Checks that request hashes are stable across versions. Otherwise, a node would mistake a retry
// for a different request and reject it with REQUEST_REUSED.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { hashContent } from '#engine/kernel/hash'
import { apiCodec, internalRoot, type MessageName } from '#proto'
import { hashRequest } from './request-content.ts'

test('the same content has the same bits in every version', () => {
  const webhook = { url: 'http://127.0.0.1:1234/hook', method: 0, headers: {} }
  const time = { seconds: '1766390000', nanos: 0 }
  const payload = new Uint8Array(100).fill(7)
  assert.equal(hashContent(payload, { webhook }, '', 0, {}, {}, time, null), 1_149_910)
  assert.equal(hashContent('a', 1, null), 541_879)
  assert.equal(hashContent({ on: true, list: ['é', 2.5], '': undefined }, [], 7n), 1_901_563)
})

test('the order of keys does not count, and times by name are left out', () => {
  assert.equal(hashContent({ a: 1, b: 2 }), hashContent({ b: 2, a: 1 }))
  assert.equal(hashContent({ a: 1, atTime: 5 }), hashContent({ a: 1 }))
  assert.notEqual(hashContent({ a: 1 }), hashContent({ a: 2 }))
})

/** The hashes that 0.6.0 gives to the messages that are hashed as a whole. */
const releasedHashes = {
  CreateScheduleRequest: 271_202,
  UpdateScheduleRequest: 1_531_038,
  DeleteScheduleRequest: 847_137,
  PauseScheduleRequest: 1_717_771,
  ResumeScheduleRequest: 467_969,
  TriggerScheduleRequest: 2_018_880,
  UpdateTaskRequest: 340_444,
  DeleteTaskRequest: 1_857_736,
  RunTaskRequest: 320_134,
  RetryTaskRequest: 320_134,
  RedriveDeadLetterRequest: 81_150,
}

/** The nested messages that no released client can send. */
const newerMessages = new Set([
  'InFlightAttempt.earlierTarget',
  'ScheduleStats.lastSuccess',
  'ScheduleStats.lastFailure',
  'Task.steps',
  'TaskOverrides.attemptTimeout',
  'TaskOverrides.retryPolicy',
])

/** Builds a message in which every nested message is present, and every other field is unset. */
function buildSkeleton(type: protobuf.Type, parents: readonly protobuf.Type[] = []): object {
  const entries = type.fieldsArray.flatMap(({ name, resolvedType, repeated, map }) => {
    if (!(resolvedType instanceof protobuf.Type) || map || parents.includes(resolvedType)) return []
    if (newerMessages.has(`${type.name}.${name}`)) return []
    const nested = buildSkeleton(resolvedType, [...parents, type])
    return [[name, repeated ? [nested] : nested] as const]
  })
  return Object.fromEntries(entries)
}

// A decoded request has every field, with its default if it is unset. So a new field changes the
// hash of requests that do not use it. If this test fails, keep the numbers, and list the new
// field in request-content.ts.
test('a request has the same hash as in the last release', () => {
  const hashes = Object.keys(releasedHashes).map((name) => {
    const codec = apiCodec(name as MessageName)
    const request = buildSkeleton(internalRoot().lookupType(`sched.v1.${name}`))
    return [name, hashRequest(codec.decode(codec.encode(request)))]
  })
  assert.deepEqual(Object.fromEntries(hashes), releasedHashes)
})

test('a newer field counts if it is set', () => {
  assert.notEqual(hashRequest({ newIdempotencyKey: true }), hashRequest({}))
})
