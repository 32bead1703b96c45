// Who sent a webhook, and that it came as it was sent: Standard Webhooks 1.0.0.
// Owns: secrets as they are handed out (`whsec_`, `whpk_`), signatures, the age of a request.
// Does not: read a request from a connection (raw-request.ts), remember ids (store.ts).
//   RECEIVER-1. What is signed is the id, the time and the raw bytes of the body: text that was
//       parsed and written again is another text.

import {
  createHmac,
  createPublicKey,
  createSecretKey,
  type KeyObject,
  timingSafeEqual,
  verify,
} from 'node:crypto'
import { wallMs } from '../clock.ts'
import { headerOf, type HeaderSource } from './headers.ts'

export interface VerifierOptions {
  /**
   * `whsec_…` (HMAC-SHA256) and `whpk_…` (ed25519) as they were handed out. One that matches is
   * enough: give the old and the new one while a secret is exchanged.
   */
  readonly secrets: readonly string[]
  /** How far the time of a request may be from now, both ways. Default five minutes. */
  readonly toleranceMs?: number
  /** Milliseconds since 1970. Default: the clock of this machine. */
  readonly now?: () => number
}

export interface VerifiedWebhook {
  /** The same for every attempt: what to know it by when it comes again. */
  readonly id: string
  /** When this attempt was sent. */
  readonly sentAt: Date
}

export type SignatureFault =
  | 'HEADER_MISSING'
  | 'HEADER_MALFORMED'
  | 'TOO_OLD'
  | 'TOO_NEW'
  | 'NO_MATCH'

/** The request is not to be trusted. */
export class SignatureError extends Error {
  override readonly name = 'SignatureError'
  readonly code: SignatureFault

  constructor(code: SignatureFault, message: string) {
    super(message)
    this.code = code
  }
}

export type Verify = (headers: HeaderSource, body: Uint8Array | string) => VerifiedWebhook

export const toleranceMsDefault = 300_000

/** More in one request are not tried: each costs a computation. */
const signaturesMax = 16

const secretBytesMin = 24
const secretBytesMax = 64
const publicKeyBytes = 32

/**
 * A function that returns what a request says of itself if it is signed under one of the secrets,
 * and throws a {@link SignatureError} if it is not. Give it the body as it came, before any parser.
 */
export function createVerifier(options: VerifierOptions): Verify {
  const keys = options.secrets.map(keyOf)
  if (keys.length === 0) throw new TypeError('secrets: give at least one, whsec_… or whpk_…')
  const toleranceMs = options.toleranceMs ?? toleranceMsDefault
  const now = options.now ?? wallMs
  return (headers, body) => {
    const id = neededHeader(headers, 'webhook-id')
    const timestamp = neededHeader(headers, 'webhook-timestamp')
    const signatures = neededHeader(headers, 'webhook-signature').split(' ')
    const sentAt = timeOf(timestamp, now(), toleranceMs)
    if (signatures.length > signaturesMax) {
      throw new SignatureError('HEADER_MALFORMED', `more than ${signaturesMax} signatures`)
    }
    const signed = Buffer.concat([Buffer.from(`${id}.${timestamp}.`), bytesOf(body)])
    if (!signatures.some((signature) => keys.some((key) => key.matches(signed, signature)))) {
      throw new SignatureError('NO_MATCH', 'no signature is of one of the secrets')
    }
    return { id, sentAt }
  }
}

const bytesOf = (body: Uint8Array | string): Uint8Array =>
  typeof body === 'string' ? Buffer.from(body) : body

function neededHeader(headers: HeaderSource, name: string): string {
  const value = headerOf(headers, name)
  if (value === undefined || value === '') {
    throw new SignatureError('HEADER_MISSING', `the header ${name} is missing`)
  }
  return value
}

function timeOf(seconds: string, nowMs: number, toleranceMs: number): Date {
  if (!/^\d{1,12}$/.test(seconds)) {
    throw new SignatureError('HEADER_MALFORMED', 'webhook-timestamp is not a number of seconds')
  }
  const sentMs = Number(seconds) * 1_000
  // The header tells whole seconds: what was sent within this one is not older than it.
  if (sentMs + 999 < nowMs - toleranceMs) {
    throw new SignatureError('TOO_OLD', 'webhook-timestamp is too long ago, or a clock is wrong')
  }
  if (sentMs > nowMs + toleranceMs) {
    throw new SignatureError('TOO_NEW', 'webhook-timestamp lies ahead: a clock is wrong')
  }
  return new Date(sentMs)
}

interface Key {
  matches(signed: Uint8Array, signature: string): boolean
}

/** Secrets are not repeated in errors: those end in logs. */
function keyOf(secret: string, position: number): Key {
  const field = `secrets[${position}]`
  if (secret.startsWith('whpk_')) {
    const bytes = decodeBase64(secret.slice('whpk_'.length))
    if (bytes?.length === publicKeyBytes) return asymmetricKey(bytes)
    throw new TypeError(`${field}: whpk_ has to be followed by ${publicKeyBytes} bytes in base64`)
  }
  if (secret.startsWith('whsk_')) {
    throw new TypeError(`${field} is a key to sign with; a receiver needs its public half, whpk_…`)
  }
  const bytes = decodeBase64(secret.replace(/^whsec_/, ''))
  if (bytes !== undefined && bytes.length >= secretBytesMin && bytes.length <= secretBytesMax) {
    return symmetricKey(bytes)
  }
  const range = `${secretBytesMin} to ${secretBytesMax} bytes`
  throw new TypeError(`${field}: give whsec_ with ${range} in base64, or whpk_…`)
}

function symmetricKey(bytes: Buffer): Key {
  const key: KeyObject = createSecretKey(bytes)
  return {
    matches(signed, signature) {
      if (!signature.startsWith('v1,')) return false
      const given = decodeBase64(signature.slice('v1,'.length))
      const expected = createHmac('sha256', key).update(signed).digest()
      return given?.length === expected.length && timingSafeEqual(given, expected)
    },
  }
}

function asymmetricKey(bytes: Buffer): Key {
  const jwk = { kty: 'OKP', crv: 'Ed25519', x: bytes.toString('base64url') }
  const key = createPublicKey({ key: jwk, format: 'jwk' })
  return {
    matches(signed, signature) {
      if (!signature.startsWith('v1a,')) return false
      const given = decodeBase64(signature.slice('v1a,'.length))
      return given !== undefined && verify(null, signed, key, given)
    },
  }
}

/** Undefined if it is something else: Node's decoder takes what it can and says nothing. */
function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64')
  const plain = (encoded: string): string => encoded.replace(/=+$/, '')
  return plain(bytes.toString('base64')) === plain(text) ? bytes : undefined
}
