// HMAC-SHA256 (RFC 2104), fast for many short texts under one key.

import { hash } from 'node:crypto'

const blockBytes = 64
const digestBytes = 32
const scratchBytesStart = 4_096

/** Holds the key block and the message. All keys can share it, since hashing is synchronous. */
let scratch = Buffer.alloc(scratchBytesStart)
/** Views of the scratch buffer's start, by length. A view is larger than a token's whole message. */
let shortViews: Uint8Array[] = []
const shortBytesMax = 512

function viewScratch(length: number): Uint8Array {
  if (length > shortBytesMax) return scratch.subarray(0, length)
  return (shortViews[length] ??= scratch.subarray(0, length))
}

/**
 * Computes an HMAC with two one-shot hashes over reused buffers. Under load, `createHmac` takes
 * at least twice as long.
 */
export class Hmac {
  readonly #inner = Buffer.alloc(blockBytes, 0x36)
  readonly #outer = Buffer.alloc(blockBytes + digestBytes, 0x5c)

  /** The key must have at most 64 bytes. */
  constructor(key: Uint8Array) {
    for (const [position, byte] of key.entries()) {
      this.#inner[position] = byte ^ 0x36
      this.#outer[position] = byte ^ 0x5c
    }
  }

  /** Returns the HMAC of a Latin-1 text followed by `bytes`. */
  digest(text: string, bytes: Uint8Array, encoding: 'base64' | 'base64url'): string {
    const length = blockBytes + text.length + bytes.length
    if (scratch.length < length) {
      scratch = Buffer.alloc(length * 2)
      shortViews = []
    }
    scratch.set(this.#inner)
    scratch.write(text, blockBytes, 'latin1')
    scratch.set(bytes, blockBytes + text.length)
    const inner = hash('sha256', viewScratch(length), 'binary')
    this.#outer.write(inner, blockBytes, 'binary')
    return hash('sha256', this.#outer, encoding)
  }
}
