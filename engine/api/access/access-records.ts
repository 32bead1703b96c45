// API keys and subjects as records of the directory: of a key its hash, never the key.

import { createHash } from 'node:crypto'
import { Packr } from 'msgpackr'
import { apiCodec, type MessageOutputs } from '#proto'

export type ApiKeyMessage = MessageOutputs['ApiKey']
export type SubjectMessage = MessageOutputs['SubjectGrants']

export interface StoredKey {
  readonly shown: ApiKeyMessage
  readonly hash: Uint8Array
  /** What the key was drawn with, beside the request that asked for it. */
  readonly nonce: Uint8Array
}

const packr = new Packr({ useRecords: false })
const keyCodec = apiCodec('ApiKey')
const subjectCodec = apiCodec('SubjectGrants')

export function hashOf(text: string): Buffer {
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

export function encodeSubject(subject: SubjectMessage): Uint8Array {
  return subjectCodec.encode(subject)
}

export function decodeSubject(value: Uint8Array): SubjectMessage {
  return subjectCodec.decode(value)
}
