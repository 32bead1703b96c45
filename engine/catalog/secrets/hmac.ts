// HMAC-SHA256, fast for many short texts under one key.
// Owns: the construction (RFC 2104).

import { hash } from 'node:crypto'

const blockBytes = 64
const digestBytes = 32
const scratchBytesStart = 4_096

/** What is hashed lies here, behind a key's block. One for all: a digest is one step. */
let scratch = Buffer.alloc(scratchBytesStart)

/**
 * Two plain hashes over memory that is there already. Measured on a busy machine: 2.4 µs a digest,
 * `createHmac` takes 5 to 30.
 */
export class Hmac {
  readonly #inner = Buffer.alloc(blockBytes, 0x36)
  readonly #outer = Buffer.alloc(blockBytes + digestBytes, 0x5c)

  /** At most 64 bytes. */
  constructor(key: Uint8Array) {
    for (const [position, byte] of key.entries()) {
      this.#inner[position] = byte ^ 0x36
      this.#outer[position] = byte ^ 0x5c
    }
  }

  /** Of a text in Latin-1, and bytes behind it. */
  digest(text: string, bytes: Uint8Array, encoding: 'base64' | 'base64url'): string {
    const length = blockBytes + text.length + bytes.length
    if (scratch.length < length) scratch = Buffer.alloc(length * 2)
    scratch.set(this.#inner)
    scratch.write(text, blockBytes, 'latin1')
    scratch.set(bytes, blockBytes + text.length)
    const inner = hash('sha256', scratch.subarray(0, length), 'binary')
    this.#outer.write(inner, blockBytes, 'binary')
    return hash('sha256', this.#outer, encoding)
  }
}
