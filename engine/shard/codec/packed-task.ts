// Encodes and decodes a task's record in state format 2. The fields that every task has are stored
// at fixed offsets, and are written and read without an intermediate array or lookup
// (docs/internals/storage-layout.md, "Task records"). The order of the fields below is the stored
// format.

import { assert } from '#base/assert'
import type { AttemptRecord, IdempotencyRecord, TaskRecord } from '#machine'
import { PackedReader, PackedWriter } from './byte-cursor.ts'
import { packr } from './layout.ts'
import { compilePacking } from './packed-layout.ts'
import { request } from './edit-layout.ts'
import { attempt, type RareParts, rareParts, task } from './task-layout.ts'

/**
 * The first byte of a packed record. Format 1 is a msgpack array, which begins with 0x90 or more.
 */
export const packedFormat = 2

const packedRequest = compilePacking<IdempotencyRecord>(request, {
  body: { hash: 'number', version: 'number', attempt: 'number' },
})

const packedAttempt = compilePacking<AttemptRecord>(attempt, {
  flags: ['details', 'details.truncated', 'worker', 'dueMs'],
  body: {
    attempt: 'number',
    token: 'number',
    sessionId: 'number',
    nodeId: 'number',
    startedAtMs: 'number',
    endedAtMs: 'number',
    outcome: 'byte',
    status: 'number',
    error: 'text',
    response: 'bytes',
    'details.kind': 'byte',
    'details.errorType': 'text',
    'details.contentType': 'text',
    'details.grantedAtMs': 'number',
    'details.retryAfterMs': 'number',
    'details.nextAttemptAtMs': 'number',
    worker: 'text',
    dueMs: 'number',
  },
})

export const packedTask = compilePacking<TaskRecord, string, RareParts>(task, {
  format: packedFormat,
  head: {
    state: 'byte',
    endReason: 'byte',
    requests: 'byte',
    attempts: 'byte',
    number: 'number',
    version: 'number',
    attemptCount: 'number',
    createdAtMs: 'number',
    updatedAtMs: 'number',
    nextAttemptAtMs: 'number',
    endedAtMs: 'number',
    'definition.fireAtMs': 'number',
    'definition.attemptTimeoutMs': 'number',
    'definition.startDeadlineMs': 'number',
    'definition.retentionMs': 'number',
    'definition.retry.maxAttempts': 'number',
    'definition.retry.minBackoffMs': 'number',
    'definition.retry.maxBackoffMs': 'number',
    'definition.retry.multiplierPercent': 'number',
    'definition.retry.jitterPercent': 'number',
    'definition.retry.maxAgeMs': 'number',
    'definition.priority': 'byte',
    'definition.guarantee': 'byte',
  },
  body: {
    'definition.queue': 'repeatedText',
    'definition.spec': 'bytes',
    key: 'expectedText',
    requests: packedRequest,
    attempts: packedAttempt,
  },
  rest: { lease: 'lease', origin: 'origin', extra: 'extra', 'definition.extra': 'definitionExtra' },
  readRest: (from) => (from.isAtEnd ? noRareParts : rareParts.decode(packr.unpack(from.bytes()))),
})
assert(packedTask.headBytes === 143, 'the head of a packed task is a stored format')

const out = new PackedWriter()
const noRareParts: RareParts = {
  lease: undefined,
  origin: undefined,
  extra: undefined,
  definitionExtra: undefined,
}

/**
 * Encodes a task. A record with fields that the packed form lacks is written in format 1 instead
 * (FORMAT-3). The returned bytes are valid only until the next call.
 */
export function packTask(record: TaskRecord): Uint8Array {
  if (!packedTask.fits(record)) return packr.pack(task.encode(record))
  packedTask.write(out, record)
  const { lease, origin, extra, definition } = record
  if ((lease ?? origin ?? extra ?? definition.extra) !== undefined) {
    const rare = { lease, origin, extra, definitionExtra: definition.extra }
    out.bytes(packr.pack(rareParts.encode(rare)))
  }
  return out.lend()
}

/** Decodes a task. Passing its key saves allocating the string, and hashing it again in a Map. */
export function unpackTask(stored: Uint8Array, expectedKey?: string): TaskRecord {
  assert(stored[0] === packedFormat, 'a packed record begins with its format')
  const from = new PackedReader(stored, packedTask.headBytes)
  const record = packedTask.read(from, expectedKey)
  assert(from.isAtEnd, 'a packed record ends with its rare parts')
  return record
}
