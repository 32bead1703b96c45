// Slab allocator for copies of small byte strings. A view would pin the large buffer that it was
// cut from, and a buffer per copy would cost more than most copies hold. A block is garbage
// collected with the last of its copies.

/** A byte string that is larger than this gets a buffer of its own. */
const pieceBytesMax = 4 << 10
const blockBytes = 32 << 10

export class Slab {
  #block = new ArrayBuffer(0)
  #used = 0

  /** Returns a copy of `bytes`. If `bytes` is a Buffer, so is the copy. */
  copy(bytes: Uint8Array): Uint8Array {
    const { length } = bytes
    if (length > pieceBytesMax) return copyInto(bytes, new ArrayBuffer(length), 0)
    if (this.#used + length > this.#block.byteLength) {
      this.#block = new ArrayBuffer(blockBytes)
      this.#used = 0
    }
    const copy = copyInto(bytes, this.#block, this.#used)
    this.#used += length
    return copy
  }
}

function copyInto(bytes: Uint8Array, buffer: ArrayBuffer, from: number): Uint8Array {
  const { length } = bytes
  const copy = Buffer.isBuffer(bytes)
    ? Buffer.from(buffer, from, length)
    : new Uint8Array(buffer, from, length)
  copy.set(bytes)
  return copy
}
