// Reusable memory for bytes that are built, handed over and copied at once, as the rows of a batch
// are. Making a Buffer, or a view of one, costs more than filling a small one.

/** Views up to this length are kept: one for each length that occurred. */
const keptViewBytesMax = 2_048
const bytesAtStart = 4_096
/** UTF-8 needs at most this many bytes for one UTF-16 unit. */
export const bytesPerCharMax = 3
/** From this length on, a call into Node costs less than a loop. */
const loopCharsMax = 96

export class Scratch {
  bytes: Buffer = Buffer.alloc(bytesAtStart)
  #views: (Buffer | undefined)[] = noViews()

  /** Makes `bytes` at least this long, and keeps what it holds. */
  reserve(length: number): void {
    if (length <= this.bytes.length) return
    const larger = Buffer.alloc(2 ** Math.ceil(Math.log2(length)))
    larger.set(this.bytes)
    this.bytes = larger
    this.#views = noViews()
  }

  /** The first `length` bytes. They are overwritten by the next use of this scratch space. */
  lend(length: number): Buffer {
    this.reserve(length)
    if (length > keptViewBytesMax) return this.bytes.subarray(0, length)
    return (this.#views[length] ??= this.bytes.subarray(0, length))
  }
}

function noViews(): undefined[] {
  return Array.from({ length: keptViewBytesMax + 1 }, () => undefined)
}

/** Writes UTF-8 and returns its length. The caller has made room for it. */
export function writeText(bytes: Buffer, text: string, from: number): number {
  const { length } = text
  if (length > loopCharsMax) return bytes.write(text, from)
  for (let at = 0; at < length; at += 1) {
    const code = text.charCodeAt(at)
    if (code > 0x7f) return bytes.write(text, from)
    bytes[from + at] = code
  }
  return length
}
