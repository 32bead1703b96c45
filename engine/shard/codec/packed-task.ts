// A task's record in state format 2: what every task has lies at fixed places, and is written and
// read without an array or a lookup in between (docs/internals/storage-layout.md, "Task records").
//
//   head | queue, spec, key | requests | attempts | rare parts, as in format 1
//
// Behind the head, the order of the calls below is the stored format.

import { assert } from '#base/assert'
import {
  type AttemptDetails,
  attemptOutcomes,
  type AttemptRecord,
  deliveryGuarantees,
  endReasons,
  failureKinds,
  type IdempotencyRecord,
  namesByCode,
  type RetryPolicy,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'
import { PackedReader, PackedWriter } from './byte-cursor.ts'
import { sharedPolicy, taskState } from './definition-codec.ts'
import { oneOf, packr } from './layout.ts'
import { type RareParts, rareParts } from './task-layout.ts'

/** The first byte. A record of format 1 is a msgpack array, which begins with 0x90 or more. */
export const packedFormat = 2

/** Where each field of the head lies: a code or count takes one byte, a number eight. */
const at = {
  format: 0,
  state: 1,
  endReason: 2,
  requestCount: 3,
  attemptsKept: 4,
  number: 5,
  version: 13,
  attemptCount: 21,
  createdAtMs: 29,
  updatedAtMs: 37,
  nextAttemptAtMs: 45,
  endedAtMs: 53,
  fireAtMs: 61,
  attemptTimeoutMs: 69,
  startDeadlineMs: 77,
  retentionMs: 85,
  maxAttempts: 93,
  minBackoffMs: 101,
  maxBackoffMs: 109,
  multiplierPercent: 117,
  jitterPercent: 125,
  maxAgeMs: 133,
  priority: 141,
  guarantee: 142,
} as const
export { at as headPlaces }
export const headBytes = 143
assert(at.guarantee + 1 === headBytes, 'the head of a packed task is a stored format')

const endReason = oneOf(endReasons, 'end reason')
const guarantee = oneOf(deliveryGuarantees, 'delivery guarantee')
const outcome = oneOf(namesByCode(attemptOutcomes, 'record'), 'outcome')
const failureKind = oneOf(failureKinds, 'failure kind')

/** Bits of an attempt's byte of flags. */
const hasDetails = 1
const isTruncated = 2
const hasWorker = 4

const out = new PackedWriter()
const noRareParts: RareParts = {
  lease: undefined,
  origin: undefined,
  extra: undefined,
  definitionExtra: undefined,
}

/** The bytes are valid until the next call. */
export function packTask(task: TaskRecord): Uint8Array {
  const { definition, requests, attempts } = task
  const head = out.begin(headBytes)
  head.setUint8(at.format, packedFormat)
  head.setUint8(at.state, taskState.encode(task.state))
  head.setUint8(at.endReason, endReason.encode(task.endReason))
  head.setUint8(at.requestCount, requests.length)
  head.setUint8(at.attemptsKept, attempts.length)
  head.setFloat64(at.number, task.number, true)
  head.setFloat64(at.version, task.version, true)
  head.setFloat64(at.attemptCount, task.attemptCount, true)
  head.setFloat64(at.createdAtMs, task.createdAtMs, true)
  head.setFloat64(at.updatedAtMs, task.updatedAtMs, true)
  head.setFloat64(at.nextAttemptAtMs, task.nextAttemptAtMs, true)
  head.setFloat64(at.endedAtMs, task.endedAtMs, true)
  writeDefinition(head, definition)
  out.text(task.key)
  for (const request of requests) writeRequest(request)
  for (const attempt of attempts) writeAttempt(attempt)
  const { lease, origin, extra } = task
  if ((lease ?? origin ?? extra ?? definition.extra) !== undefined) {
    const rare = { lease, origin, extra, definitionExtra: definition.extra }
    out.bytes(packr.pack(rareParts.encode(rare)))
  }
  return out.lend()
}

/** A caller that knows the key saves a string, and a Map's hashing of it. */
export function unpackTask(stored: Uint8Array, expectedKey?: string): TaskRecord {
  const from = new PackedReader(stored, headBytes)
  const head = from.view
  assert(head.getUint8(at.format) === packedFormat, 'a packed record begins with its format')
  const plain = readDefinition(from)
  const key = from.text(expectedKey)
  const requests = from.list(head.getUint8(at.requestCount), readRequest)
  const attempts = from.list(head.getUint8(at.attemptsKept), readAttempt)
  const rare = from.isAtEnd ? noRareParts : rareParts.decode(packr.unpack(from.bytes()))
  assert(from.isAtEnd, 'a packed record ends with its rare parts')
  const { lease, origin, extra, definitionExtra } = rare
  // In the order of `initialTask`, so that V8 gives all records one shape.
  const task: TaskRecord = {
    key,
    number: head.getFloat64(at.number, true),
    state: taskState.decode(head.getUint8(at.state)),
    version: head.getFloat64(at.version, true),
    definition: definitionExtra === undefined ? plain : { ...plain, extra: definitionExtra },
    createdAtMs: head.getFloat64(at.createdAtMs, true),
    updatedAtMs: head.getFloat64(at.updatedAtMs, true),
    nextAttemptAtMs: head.getFloat64(at.nextAttemptAtMs, true),
    attemptCount: head.getFloat64(at.attemptCount, true),
    lease,
    attempts,
    endedAtMs: head.getFloat64(at.endedAtMs, true),
    endReason: endReason.decode(head.getUint8(at.endReason)),
    requests,
    origin,
  }
  if (extra !== undefined) task.extra = extra
  return task
}

function writeDefinition(head: DataView, definition: TaskDefinition): void {
  const { retry } = definition
  head.setFloat64(at.fireAtMs, definition.fireAtMs, true)
  head.setFloat64(at.attemptTimeoutMs, definition.attemptTimeoutMs, true)
  head.setFloat64(at.startDeadlineMs, definition.startDeadlineMs, true)
  head.setFloat64(at.retentionMs, definition.retentionMs, true)
  head.setFloat64(at.maxAttempts, retry.maxAttempts, true)
  head.setFloat64(at.minBackoffMs, retry.minBackoffMs, true)
  head.setFloat64(at.maxBackoffMs, retry.maxBackoffMs, true)
  head.setFloat64(at.multiplierPercent, retry.multiplierPercent, true)
  head.setFloat64(at.jitterPercent, retry.jitterPercent, true)
  head.setFloat64(at.maxAgeMs, retry.maxAgeMs, true)
  head.setUint8(at.priority, definition.priority)
  head.setUint8(at.guarantee, guarantee.encode(definition.guarantee))
  out.text(definition.queue)
  out.bytes(definition.spec)
}

/** Tasks that are read one after the other mostly share their queue. */
let lastQueue = ''

function readDefinition(from: PackedReader): TaskDefinition {
  const head = from.view
  lastQueue = from.text(lastQueue)
  return {
    fireAtMs: head.getFloat64(at.fireAtMs, true),
    queue: lastQueue,
    priority: head.getUint8(at.priority),
    retry: sharedPolicy(readRetry(head)),
    attemptTimeoutMs: head.getFloat64(at.attemptTimeoutMs, true),
    startDeadlineMs: head.getFloat64(at.startDeadlineMs, true),
    guarantee: guarantee.decode(head.getUint8(at.guarantee)),
    retentionMs: head.getFloat64(at.retentionMs, true),
    spec: from.bytes(),
  }
}

function readRetry(head: DataView): RetryPolicy {
  return {
    maxAttempts: head.getFloat64(at.maxAttempts, true),
    minBackoffMs: head.getFloat64(at.minBackoffMs, true),
    maxBackoffMs: head.getFloat64(at.maxBackoffMs, true),
    multiplierPercent: head.getFloat64(at.multiplierPercent, true),
    jitterPercent: head.getFloat64(at.jitterPercent, true),
    maxAgeMs: head.getFloat64(at.maxAgeMs, true),
  }
}

function writeRequest({ hash, version, attempt }: IdempotencyRecord): void {
  out.number(hash)
  out.number(version)
  out.number(attempt)
}

function readRequest(from: PackedReader): IdempotencyRecord {
  return { hash: from.number(), version: from.number(), attempt: from.number() }
}

function writeAttempt(attempt: AttemptRecord): void {
  const { details, worker } = attempt
  const ofDetails = details === undefined ? 0 : hasDetails | (details.truncated ? isTruncated : 0)
  out.byte(ofDetails | (worker === undefined ? 0 : hasWorker))
  out.number(attempt.attempt)
  out.number(attempt.token)
  out.number(attempt.sessionId)
  out.number(attempt.nodeId)
  out.number(attempt.startedAtMs)
  out.number(attempt.endedAtMs)
  out.byte(outcome.encode(attempt.outcome))
  out.number(attempt.status)
  out.text(attempt.error)
  out.bytes(attempt.response)
  if (details !== undefined) writeDetails(details)
  if (worker !== undefined) out.text(worker)
}

function readAttempt(from: PackedReader): AttemptRecord {
  const flags = from.byte()
  const attempt: { -readonly [K in keyof AttemptRecord]: AttemptRecord[K] } = {
    attempt: from.number(),
    token: from.number(),
    sessionId: from.number(),
    nodeId: from.number(),
    startedAtMs: from.number(),
    endedAtMs: from.number(),
    outcome: outcome.decode(from.byte()),
    status: from.number(),
    error: from.text(),
    response: from.bytes(),
  }
  if ((flags & hasDetails) !== 0) attempt.details = readDetails(from, (flags & isTruncated) !== 0)
  if ((flags & hasWorker) !== 0) attempt.worker = from.text()
  return attempt
}

function writeDetails(details: AttemptDetails): void {
  out.byte(failureKind.encode(details.kind))
  out.text(details.errorType)
  out.text(details.contentType)
  out.number(details.grantedAtMs)
  out.number(details.retryAfterMs)
  out.number(details.nextAttemptAtMs)
}

function readDetails(from: PackedReader, truncated: boolean): AttemptDetails {
  return {
    kind: failureKind.decode(from.byte()),
    errorType: from.text(),
    contentType: from.text(),
    truncated,
    grantedAtMs: from.number(),
    retryAfterMs: from.number(),
    nextAttemptAtMs: from.number(),
  }
}
