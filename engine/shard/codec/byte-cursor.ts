// Writes and reads the fields of a binary record in sequence. Numbers are little-endian doubles,
// which hold every number of the state machine exactly. Strings and byte arrays are preceded by
// their length as a u32.

import { assert } from '#base/assert'
import { bytesPerCharMax, Scratch, writeText } from '#base/scratch'

const lengthBytes = 4
const numberBytes = 8
/**
 * A compact number is either a single byte, or one of these markers followed by the number in that
 * form.
 */
const compactMarkers = { u16: 0xfd, u32: 0xfe, double: 0xff } as const
/**
 * All empty fields share this buffer. An empty view would take 100 bytes of the heap, and keep its
 * log entry in memory.
 */
const noBytes = Buffer.alloc(0)

export class PackedWriter {
  readonly #scratch = new Scratch()
  #bytes: Buffer = this.#scratch.bytes
  #view = toDataView(this.#bytes)
  #at = 0

  /** Begins a record. The caller fills the first `headBytes` at once, through the view. */
  begin(headBytes = 0): DataView {
    this.#at = 0
    this.#reserve(headBytes)
    this.#at = headBytes
    return this.#view
  }

  byte(value: number): void {
    this.#reserve(1)
    this.#view.setUint8(this.#at, value)
    this.#at += 1
  }

  number(value: number): void {
    this.#reserve(numberBytes)
    this.#view.setFloat64(this.#at, value, true)
    this.#at += numberBytes
  }

  /** Writes any number, using fewer bytes if it is a small non-negative integer. */
  compact(value: number): void {
    this.#reserve(1 + numberBytes)
    const at = this.#at
    if (value >>> 0 !== value) {
      this.#view.setUint8(at, compactMarkers.double)
      this.#view.setFloat64(at + 1, value, true)
      this.#at += 1 + numberBytes
    } else if (value < compactMarkers.u16) {
      this.#view.setUint8(at, value)
      this.#at += 1
    } else {
      this.#view.setUint8(at, value > 0xffff ? compactMarkers.u32 : compactMarkers.u16)
      this.#view.setUint32(at + 1, value, true)
      this.#at += value > 0xffff ? 5 : 3
    }
  }

  text(value: string): void {
    this.#reserve(lengthBytes + value.length * bytesPerCharMax)
    this.#finishField(writeText(this.#bytes, value, this.#at + lengthBytes))
  }

  bytes(value: Uint8Array): void {
    this.#reserve(lengthBytes + value.length)
    if (value.length > 0) this.#bytes.set(value, this.#at + lengthBytes)
    this.#finishField(value.length)
  }

  /** Returns a view of the record, which is valid until the next record is begun. */
  lend(): Uint8Array {
    return this.#scratch.lend(this.#at)
  }

  #finishField(length: number): void {
    this.#view.setUint32(this.#at, length, true)
    this.#at += lengthBytes + length
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes > this.#bytes.length) this.#grow(bytes)
  }

  #grow(bytes: number): void {
    this.#scratch.reserve(this.#at + bytes)
    this.#bytes = this.#scratch.bytes
    this.#view = toDataView(this.#bytes)
  }
}

export class PackedReader {
  /** A view of the whole record, for reading fields at fixed offsets. */
  readonly view: DataView
  readonly #bytes: Buffer
  #at: number

  constructor(bytes: Uint8Array, headBytes = 0) {
    this.#bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    this.view = toDataView(bytes)
    this.#at = headBytes
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  byte(): number {
    this.#at += 1
    return this.view.getUint8(this.#at - 1)
  }

  number(): number {
    this.#at += numberBytes
    return this.view.getFloat64(this.#at - numberBytes, true)
  }

  compact(): number {
    const first = this.byte()
    if (first < compactMarkers.u16) return first
    if (first === compactMarkers.double) return this.number()
    const at = this.#at
    this.#at += first === compactMarkers.u16 ? 2 : 4
    return first === compactMarkers.u16
      ? this.view.getUint16(at, true)
      : this.view.getUint32(at, true)
  }

  /**
   * Reads a string. If it equals `expected`, that string is returned, which saves an allocation.
   */
  text(expected = ''): string {
    const from = this.#skipField()
    if (from === this.#at) return ''
    return this.#equalsAscii(expected, from)
      ? expected
      : this.#bytes.toString('utf8', from, this.#at)
  }

  /** Reads a byte array as a view of the record, without copying it. */
  bytes(): Uint8Array {
    const from = this.#skipField()
    return from === this.#at ? noBytes : this.#bytes.subarray(from, this.#at)
  }

  list<T>(count: number, read: (from: PackedReader) => T): T[] {
    // Use a literal for a single item, because V8 reserves room for sixteen on the first `push`.
    if (count === 1) return [read(this)]
    const list: T[] = []
    while (list.length < count) list.push(read(this))
    return list
  }

  #equalsAscii(text: string, from: number): boolean {
    if (text.length !== this.#at - from) return false
    const bytes = this.#bytes
    for (let at = 0; at < text.length; at += 1) {
      const code = text.charCodeAt(at)
      if (code > 0x7f || code !== bytes[from + at]) return false
    }
    return true
  }

  #skipField(): number {
    const from = this.#at + lengthBytes
    this.#at = from + this.view.getUint32(this.#at, true)
    assert(this.#at <= this.#bytes.length, 'a field ends within its record')
    return from
  }
}

function toDataView({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length)
}
