// Refuses a payload that SQS would refuse, so that the task does not fail only when it is due.

import { isUtf8 } from 'node:buffer'
import type { Violations } from '#engine/kernel/violations'
import { readConnectionName } from '#engine/shard/codec/spec-parts'
import { decodeSpec } from '#engine/shard/codec/task-spec'

/** SQS takes only the characters that XML 1.0 allows. */
const refusedCharacter = /[^\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]/u

/**
 * `before` is the stored spec that a change replaces. If that has the same problem, the change is
 * not its cause, and is accepted. Callbacks and digests must not be checked, because they get their
 * payload when they are sent.
 */
export function checkSqsPayload(
  v: Violations,
  path: string,
  spec: Uint8Array,
  before?: Uint8Array,
): void {
  const problem = findSqsProblem(spec, before)
  if (problem !== undefined) v.add(`${path}payload`, problem)
}

export function findSqsProblem(spec: Uint8Array, before?: Uint8Array): string | undefined {
  // Reading one field is much cheaper than decoding them all.
  if (readConnectionName(spec) === '') return undefined
  const { target, payload } = decodeSpec(spec)
  const problem = target?.queue?.sqs ? describeRefusal(payload) : undefined
  return problem !== undefined && before !== undefined && problem === findSqsProblem(before)
    ? undefined
    : problem
}

function describeRefusal(payload: Uint8Array): string | undefined {
  if (payload.length === 0) return 'is empty, which SQS refuses; send at least {}'
  if (isUtf8(payload) && !refusedCharacter.test(Buffer.from(payload).toString())) return undefined
  return 'is not plain text, which SQS refuses; encode it, for example as base64'
}
