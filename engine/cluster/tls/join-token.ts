// Encodes and verifies the token that `schedd join` takes. It has the address of a node to contact,
// the fingerprint of the CA to expect there, and an expiry. It is signed with the root key, so
// creating one needs no running node, and changing that key invalidates all tokens.

import { createHash, createHmac, timingSafeEqual, type X509Certificate } from 'node:crypto'
import { crc32 } from 'node:zlib'

export interface JoinToken {
  /** The admin address of a node. */
  readonly address: string
  /** SHA-256 of the CA's certificate, hexadecimal. */
  readonly pin: string
  /**
   * Eight random bytes in hexadecimal. The cluster records under this id that the token was used.
   */
  readonly id: string
  readonly untilMs: number
}

// A token is the prefix followed by base64url(pin, id, untilMs, address, signature, CRC).
const prefix = 'schedd-join-'
const at = { id: 32, until: 40, address: 46 } as const
const signatureBytes = 16
const crcBytes = 4

export const computeCertificatePin = ({ raw }: X509Certificate): string =>
  createHash('sha256').update(raw).digest('hex')

export function encodeJoinToken({ address, pin, id, untilMs }: JoinToken, rootKey: string): string {
  const head = Buffer.alloc(at.address)
  head.write(pin + id, 'hex')
  head.writeUIntBE(untilMs, at.until, at.address - at.until)
  const fields = Buffer.concat([head, Buffer.from(address)])
  const hmac = createHmac('sha256', rootKey).update(prefix).update(fields)
  const signed = Buffer.concat([fields, hmac.digest().subarray(0, signatureBytes)])
  const crc = Buffer.alloc(crcBytes)
  crc.writeUInt32BE(crc32(signed))
  return prefix + Buffer.concat([signed, crc]).toString('base64url')
}

/** Decodes a token without checking its signature. Returns undefined if it is malformed. */
export function decodeJoinToken(text: string): JoinToken | undefined {
  const bytes = Buffer.from(text.slice(prefix.length), 'base64url')
  const end = bytes.length - signatureBytes - crcBytes
  if (!text.startsWith(prefix) || end <= at.address) return undefined
  if (crc32(bytes.subarray(0, -crcBytes)) !== bytes.readUInt32BE(end + signatureBytes)) {
    return undefined
  }
  return {
    pin: bytes.toString('hex', 0, at.id),
    id: bytes.toString('hex', at.id, at.until),
    untilMs: bytes.readUIntBE(at.until, at.address - at.until),
    address: bytes.toString('utf8', at.address, end),
  }
}

/** Decodes a token. Returns undefined unless it was signed with this root key. */
export function verifyJoinToken(text: string, rootKey: string): JoinToken | undefined {
  const token = decodeJoinToken(text)
  if (token === undefined) return undefined
  const [given, expected] = [Buffer.from(text), Buffer.from(encodeJoinToken(token, rootKey))]
  return given.length === expected.length && timingSafeEqual(given, expected) ? token : undefined
}
