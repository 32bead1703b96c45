// Verifies webhook signatures and timestamps according to Standard Webhooks 1.0.0.
//   RECEIVER-1. The signature covers the id, the time and the raw bytes of the body; a body that
//       was parsed and serialized again does not match.

import { createHmac, createPublicKey, createSecretKey, timingSafeEqual, verify } from 'node:crypto'
import { shareAcrossCopies } from '../base/class-brands.ts'
import { wallMs } from '../base/clock.ts'
import { getHeader, type HeaderSource } from './headers.ts'

export interface VerifierOptions {
  /**
   * The accepted keys, each either `whsec_…` (HMAC-SHA256) or `whpk_…` (ed25519). A request must
   * match one of them. List both the old and the new key during a rotation.
   */
  readonly secrets: readonly string[]
  /**
   * How far a request's timestamp may be before or after the current time. Defaults to five
   * minutes.
   */
  readonly toleranceMs?: number
  /** Returns the current time in milliseconds since 1970. Defaults to the system clock. */
  readonly now?: () => number
}

export interface VerifiedWebhook {
  /** The webhook's id. It is the same for all attempts, so use it to detect duplicates. */
  readonly id: string
  /** When this attempt was sent. */
  readonly sentAt: Date
}

export type SignatureFault =
  'HEADER_MISSING' | 'HEADER_MALFORMED' | 'TOO_OLD' | 'TOO_NEW' | 'NO_MATCH'

/** The error for a request that fails verification, and so must not be trusted. */
export class SignatureError extends Error {
  static {
    shareAcrossCopies(SignatureError, 'SignatureError')
  }

  override readonly name = 'SignatureError'
  readonly code: SignatureFault

  constructor(code: SignatureFault, message: string) {
    super(message)
    this.code = code
  }
}

export type Verify = (headers: HeaderSource, body: Uint8Array | string) => VerifiedWebhook

const toleranceMsDefault = 300_000

/** Bounds the computation that one request can cause. */
const signaturesMax = 16

const secretBytesMin = 24
const secretBytesMax = 64
const publicKeyBytes = 32

/**
 * Creates a function that verifies a request's headers and raw body. That function throws a {@link
 * SignatureError} if verification fails.
 */
export function createVerifier(options: VerifierOptions): Verify {
  const keys = options.secrets.map(parseSecret)
  if (keys.length === 0) throw new TypeError('secrets: give at least one, whsec_… or whpk_…')
  const toleranceMs = options.toleranceMs ?? toleranceMsDefault
  const now = options.now ?? wallMs
  return (headers, body) => {
    const id = requireHeader(headers, 'webhook-id')
    const timestamp = requireHeader(headers, 'webhook-timestamp')
    const signatures = requireHeader(headers, 'webhook-signature').split(' ')
    const sentAt = checkTimestamp(timestamp, now(), toleranceMs)
    if (signatures.length > signaturesMax) {
      throw new SignatureError('HEADER_MALFORMED', `more than ${signaturesMax} signatures`)
    }
    const signed = Buffer.concat([Buffer.from(`${id}.${timestamp}.`), toBytes(body)])
    if (!signatures.some((signature) => keys.some((matches) => matches(signed, signature)))) {
      throw new SignatureError('NO_MATCH', 'no signature matches any of the secrets')
    }
    return { id, sentAt }
  }
}

/** Creates a function that says whether the stamp of a verified request is signed too. */
export function createStampVerifier(
  secrets: readonly string[],
): (headers: HeaderSource, stamp: string) => boolean {
  const keys = secrets.map(parseSecret)
  return (headers, stamp) => {
    const [id, timestamp] = ['webhook-id', 'webhook-timestamp'].map((name) =>
      getHeader(headers, name),
    )
    const signed = Buffer.from(`${id}.stamp-${timestamp}.${stamp}`)
    const signatures = getHeader(headers, 'task-stamp-signature')?.split(' ', signaturesMax) ?? []
    return signatures.some((signature) => keys.some((matches) => matches(signed, signature)))
  }
}

const toBytes = (body: Uint8Array | string): Uint8Array =>
  typeof body === 'string' ? Buffer.from(body) : body

function requireHeader(headers: HeaderSource, name: string): string {
  const value = getHeader(headers, name)
  if (value === undefined || value === '') {
    throw new SignatureError('HEADER_MISSING', `the header ${name} is missing`)
  }
  return value
}

function checkTimestamp(seconds: string, nowMs: number, toleranceMs: number): Date {
  if (!/^\d{1,12}$/.test(seconds)) {
    throw new SignatureError('HEADER_MALFORMED', 'webhook-timestamp is not a number of seconds')
  }
  const sentMs = Number(seconds) * 1_000
  // The header has whole seconds, so the request may be up to 999 ms younger.
  if (sentMs + 999 < nowMs - toleranceMs) {
    throw new SignatureError('TOO_OLD', 'webhook-timestamp is too long ago, or a clock is wrong')
  }
  if (sentMs > nowMs + toleranceMs) {
    throw new SignatureError('TOO_NEW', 'webhook-timestamp is in the future: a clock is wrong')
  }
  return new Date(sentMs)
}

/** Whether a signature was made with this key. */
type Key = (signed: Uint8Array, signature: string) => boolean

/** Parses a secret into a key. The error messages omit the secret, because they end up in logs. */
function parseSecret(secret: string, position: number): Key {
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
  const key = createSecretKey(bytes)
  return (signed, signature) => {
    if (!signature.startsWith('v1,')) return false
    const given = decodeBase64(signature.slice('v1,'.length))
    const expected = createHmac('sha256', key).update(signed).digest()
    return given?.length === expected.length && timingSafeEqual(given, expected)
  }
}

function asymmetricKey(bytes: Buffer): Key {
  const jwk = { kty: 'OKP', crv: 'Ed25519', x: bytes.toString('base64url') }
  const key = createPublicKey({ key: jwk, format: 'jwk' })
  return (signed, signature) => {
    if (!signature.startsWith('v1a,')) return false
    const given = decodeBase64(signature.slice('v1a,'.length))
    return given !== undefined && verify(null, signed, key, given)
  }
}

/**
 * Decodes base64 strictly. Returns undefined for invalid input, which Node's decoder would accept.
 */
function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64')
  const plain = (encoded: string): string => encoded.replace(/=+$/, '')
  return plain(bytes.toString('base64')) === plain(text) ? bytes : undefined
}
