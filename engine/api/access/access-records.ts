// Encodes API keys and the grants of subjects for storage in the metadata group. A grant is a role
// in a namespace, and a subject is a user named by a client certificate or a JWT. Only the hash of
// an API key is stored.

import { createHash } from 'node:crypto'
import { Packr } from 'msgpackr'
import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceChange } from '#engine/catalog/resource-table'
import { apiCodec, type MessageOutputs } from '#proto'
import type { Grant } from '../request/context.ts'

export type ApiKeyMessage = MessageOutputs['ApiKey']

export interface StoredKey {
  readonly shown: ApiKeyMessage
  readonly hash: Uint8Array
  /** Random bytes from which the key was derived, together with the request that created it. */
  readonly nonce: Uint8Array
}

const packr = new Packr({ useRecords: false })
const keyCodec = apiCodec('ApiKey')
export const subjectCodec = apiCodec('SubjectGrants')

export function hashKeyText(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}

export function encodeKey({ shown, hash, nonce }: StoredKey): Uint8Array {
  return packr.pack([1, keyCodec.encode(shown), hash, nonce])
}

export function decodeKey(value: Uint8Array): StoredKey {
  type Packed = [version: number, shown: Uint8Array, hash: Uint8Array, nonce: Uint8Array]
  const [, shown, hash, nonce] = packr.unpack(value) as Packed
  return { shown: keyCodec.decode(shown), hash, nonce }
}

/**
 * Returns the changes that remove every grant in a namespace, so that a new namespace with the same
 * name does not inherit them.
 */
export function planGrantRemovals(table: ResourceReader, namespace: string): ResourceChange[] {
  const remains = (grant: Grant): boolean => grant.namespace !== namespace
  const changes: ResourceChange[] = []
  for (const { key, version: expected, value } of table.list('apiKey')) {
    const stored = decodeKey(value)
    if (stored.shown.grants.every(remains)) continue
    // A key without grants stays, so that its owner can find out why it is refused.
    const shown = { ...stored.shown, grants: stored.shown.grants.filter(remains) }
    changes.push({ kind: 'apiKey', key, expected, value: encodeKey({ ...stored, shown }) })
  }
  for (const { key, version: expected, value } of table.list('subject')) {
    const subject = subjectCodec.decode(value)
    if (subject.grants.every(remains)) continue
    const grants = subject.grants.filter(remains)
    const next = grants.length === 0 ? undefined : subjectCodec.encode({ ...subject, grants })
    changes.push({ kind: 'subject', key, expected, value: next })
  }
  return changes
}
