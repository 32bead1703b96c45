// Webhook signing keys and signatures, as specified by Standard Webhooks 1.0.0.
// The signed text is `id.timestamp.body`, so an id with a full stop would be ambiguous.

import { createHash, createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto'
import type { RandomInt } from '#base/prng'
import { Hmac } from './hmac.ts'

export type SigningAlgorithm = 'HMAC_SHA256' | 'ED25519'

/** The signed values other than the body. */
export interface SignedHead {
  readonly id: string
  /** Seconds since 1970, as text. */
  readonly timestamp: string
}

export interface SigningKey {
  readonly algorithm: SigningAlgorithm
  /** The key's secret text form, from which another thread can rebuild it. */
  readonly text: string
  /** Returns a signature in the form of the header `webhook-signature`: `v1,…` or `v1a,…`. */
  sign(head: SignedHead, body: Uint8Array): string
}

/** The text is not a valid key; `message` describes the expected form. */
export class SigningKeyError extends Error {
  override readonly name = 'SigningKeyError'
}

export const secretPrefixes: Readonly<Record<SigningAlgorithm, string>> = {
  HMAC_SHA256: 'whsec_',
  ED25519: 'whsk_',
}

const publicPrefix = 'whpk_'
export const hmacBytesMin = 24
export const hmacBytesMax = 64
/** The size of a generated secret. */
const hmacBytesMade = 32
const seedBytes = 32
const base64Form = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/

/** Parses a secret. It throws a {@link SigningKeyError}, whose message never quotes the text. */
export function parseSigningKey(text: string): SigningKey {
  if (text.startsWith(secretPrefixes.HMAC_SHA256)) return parseHmacKey(text)
  if (text.startsWith(secretPrefixes.ED25519)) return parseEd25519Key(text)
  throw new SigningKeyError('must begin with whsec_ or whsk_, followed by base64')
}

/** Generates a new secret in its text form. */
export function makeSigningSecret(algorithm: SigningAlgorithm, random: RandomInt): string {
  const isHmac = algorithm === 'HMAC_SHA256'
  const drawn = drawBytes(random, isHmac ? hmacBytesMade : seedBytes)
  const bytes = isHmac ? drawn : Buffer.concat([drawn, exportPublicBytes(createKeyFromSeed(drawn))])
  return secretPrefixes[algorithm] + bytes.toString('base64')
}

/** Returns the receiver's verification key: the HMAC secret itself, or the Ed25519 public key. */
export function deriveVerificationKey(text: string): string {
  if (!text.startsWith(secretPrefixes.ED25519)) return text
  return publicPrefix + exportPublicBytes(parsePrivateKey(text)).toString('base64')
}

/** Returns the first 8 hexadecimal digits of the SHA-256 of the verification key's bytes. */
export function computeFingerprint(text: string): string {
  const shown = deriveVerificationKey(text)
  const bytes = Buffer.from(shown.slice(shown.indexOf('_') + 1), 'base64')
  return createHash('sha256').update(bytes).digest('hex').slice(0, 8)
}

export function drawBytes(random: RandomInt, count: number): Buffer {
  return Buffer.from(Array.from({ length: count }, () => random(0, 256)))
}

function decodeKeyBytes(text: string, prefix: string): Buffer {
  const base64 = text.slice(prefix.length)
  if (!base64Form.test(base64)) throw new SigningKeyError(`must have valid base64 after ${prefix}`)
  return Buffer.from(base64, 'base64')
}

function parseHmacKey(text: string): SigningKey {
  const key = decodeKeyBytes(text, secretPrefixes.HMAC_SHA256)
  if (key.length < hmacBytesMin || key.length > hmacBytesMax) {
    const range = `${hmacBytesMin} to ${hmacBytesMax}`
    throw new SigningKeyError(`holds ${key.length} bytes: a whsec_ secret has ${range}`)
  }
  const hmac = new Hmac(key)
  return {
    algorithm: 'HMAC_SHA256',
    text,
    sign: ({ id, timestamp }, body) => `v1,${hmac.digest(`${id}.${timestamp}.`, body, 'base64')}`,
  }
}

function parseEd25519Key(text: string): SigningKey {
  const key = parsePrivateKey(text)
  return {
    algorithm: 'ED25519',
    text,
    sign: ({ id, timestamp }, body) => {
      const signed = Buffer.concat([Buffer.from(`${id}.${timestamp}.`, 'latin1'), body])
      return `v1a,${sign(null, signed, key).toString('base64')}`
    },
  }
}

/** The PKCS #8 header that precedes the 32 bytes of an Ed25519 private key (RFC 8410). */
const keyFrame = Buffer.from('302e020100300506032b657004220420', 'hex')

/** Parses a private key of 32 bytes, or of 64 with the public key appended, as most tools write. */
function parsePrivateKey(text: string): KeyObject {
  const bytes = decodeKeyBytes(text, secretPrefixes.ED25519)
  if (bytes.length !== seedBytes && bytes.length !== 2 * seedBytes) {
    throw new SigningKeyError(`holds ${bytes.length} bytes: a whsk_ key has 32, or 64 as a pair`)
  }
  const key = createKeyFromSeed(bytes.subarray(0, seedBytes))
  const rest = bytes.subarray(seedBytes)
  if (rest.length > 0 && !exportPublicBytes(key).equals(rest)) {
    throw new SigningKeyError('is not a key pair: its public key does not match its private key')
  }
  return key
}

function createKeyFromSeed(seed: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([keyFrame, seed]), format: 'der', type: 'pkcs8' })
}

function exportPublicBytes(key: KeyObject): Buffer {
  return createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-seedBytes)
}
