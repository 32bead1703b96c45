// Reads LevelDB's little-endian fields and varints. A field that runs past the end is damage.

import { StateDamageError } from '../disk/state-errors.ts'

export class LevelDbReader {
  private at = 0
  private readonly content: Buffer
  private readonly file: string

  constructor(content: Buffer, file: string) {
    this.content = content
    this.file = file
  }

  get atEnd(): boolean {
    return this.at >= this.content.length
  }

  bytes(count: number): Buffer {
    const from = this.skip(count)
    return this.content.subarray(from, this.at)
  }

  /** Returns where the skipped bytes begin. */
  private skip(count: number): number {
    const from = this.at
    if (from + count > this.content.length) {
      throw new StateDamageError('a field runs over its end', { file: this.file })
    }
    this.at = from + count
    return from
  }

  /** An unsigned little-endian integer of 1 to 4 bytes. */
  fixed(count: number): number {
    return this.content.readUIntLE(this.skip(count), count)
  }

  /** Reads a varint of up to 53 bits: seven bits per byte, least significant first. */
  varint(): number {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const next = this.content[this.skip(1)] as number
      value += (next & 127) * scale
      if (next < 128) break
    }
    if (!Number.isSafeInteger(value)) {
      throw new StateDamageError('a number is out of range', { file: this.file })
    }
    return value
  }

  text(): string {
    return this.bytes(this.varint()).toString('latin1')
  }
}
