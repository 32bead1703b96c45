// Warns of a payload that SQS will refuse, so that its author need not wait until the task is due.
// It is no error, because releases have accepted such tasks, and an update can still fix them.

import { isUtf8 } from 'node:buffer'
import { readConnectionName } from '#engine/shard/codec/spec-parts'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import type { Warning } from '#engine/api/request/warnings'

/** SQS takes only the characters that XML 1.0 allows. */
const refusedCharacter = /[^\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]/u

/** A callback or a digest gets its payload when it is sent, which `isGenerated` says. */
export function sqsWarnings(path: string, spec: Uint8Array, isGenerated: boolean): Warning[] {
  // Reading one field is much cheaper than decoding them all.
  if (isGenerated || readConnectionName(spec) === '') return []
  const { target, payload } = decodeSpec(spec)
  const message = target?.queue?.sqs ? describeRefusal(payload) : undefined
  return message ? [{ code: 'BROKER_WILL_REFUSE', field: `${path}payload`, message }] : []
}

function describeRefusal(payload: Uint8Array): string | undefined {
  if (payload.length === 0) return 'is empty, so SQS will refuse the message; send at least {}'
  if (isUtf8(payload) && !refusedCharacter.test(Buffer.from(payload).toString())) return undefined
  return 'is not plain text, so SQS will refuse the message; encode it, for example as base64'
}
