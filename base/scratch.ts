// Reusable memory for bytes that the receiver copies immediately, such as the rows of a database
// batch. Creating a Buffer, or even a view of one, costs more than filling a small one.

/** Views up to this length are cached, one for each length that has been requested. */
const keptViewBytesMax = 2_048
const bytesAtStart = 4_096
/** UTF-8 needs at most this many bytes for one UTF-16 unit. */
export const bytesPerCharMax = 3
/** For longer strings, Node's native `Buffer.write` is faster than a JavaScript loop. */
const loopCharsMax = 96

export class Scratch {
  bytes: Buffer = Buffer.alloc(bytesAtStart)
  #views: (Buffer | undefined)[] = createViewCache()

  /** Grows `bytes` to at least `length`, and preserves its contents. */
  reserve(length: number): void {
    if (length <= this.bytes.length) return
    const larger = Buffer.alloc(2 ** Math.ceil(Math.log2(length)))
    larger.set(this.bytes)
    this.bytes = larger
    this.#views = createViewCache()
  }

  /** Returns a view of the first `length` bytes. The next use of this object overwrites them. */
  lend(length: number): Buffer {
    this.reserve(length)
    if (length > keptViewBytesMax) return this.bytes.subarray(0, length)
    return (this.#views[length] ??= this.bytes.subarray(0, length))
  }
}

function createViewCache(): undefined[] {
  return Array.from({ length: keptViewBytesMax + 1 }, () => undefined)
}

/** Writes `text` as UTF-8 at `from` and returns its byte length. The caller must reserve room. */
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
