// Stores one field for each of millions of small integer ids, outside the JavaScript heap. As
// objects, they would take several times the memory, and every garbage collection would visit them.

/** Ids begin at 1, so that an unwritten cell of a column refers to nothing. */
export const noId = 0

/** A typed array that grows on demand. Unwritten cells are 0. */
export class NumberColumn {
  readonly #type: Int32ArrayConstructor | Float64ArrayConstructor
  #cells: Int32Array | Float64Array

  constructor(type: Int32ArrayConstructor | Float64ArrayConstructor = Int32Array) {
    this.#type = type
    this.#cells = new type(8)
  }

  get(id: number): number {
    return this.#cells[id] ?? 0
  }

  set(id: number, value: number): void {
    if (id >= this.#cells.length) {
      const cells = new this.#type(id + (id >> 1))
      cells.set(this.#cells)
      this.#cells = cells
    }
    this.#cells[id] = value
  }
}

/** Sets an array's element without leaving holes, which would turn the array into a hash table. */
export function setElement<T>(array: (T | undefined)[], id: number, value: T | undefined): void {
  while (array.length < id) array.push(undefined)
  array[id] = value
}

/** Hands out ids, and reuses those that were released. */
export class IdPool {
  size = 0
  readonly #nextFree = new NumberColumn()
  #free = noId

  take(): number {
    this.size += 1
    const id = this.#free
    if (id === noId) return this.size
    this.#free = this.#nextFree.get(id)
    return id
  }

  release(id: number): void {
    this.size -= 1
    this.#nextFree.set(id, this.#free)
    this.#free = this.size === 0 ? noId : id
  }
}

const idsPerPage = 1_024

export interface TextCodec<T> {
  stringify(value: T): string
  parse(text: string): T
}

export const plainText: TextCodec<string> = { stringify: (text) => text, parse: (text) => text }

export type MeasuredTexts = Pick<TextColumn<string>, 'countBytes' | 'sample'>

/** Stores values as text, in pages that are freed once they are empty. */
export class TextColumn<T> {
  readonly #codec: TextCodec<T>
  readonly #plainCount: number
  readonly #plain: (T | undefined)[] = []
  readonly #pages: (TextPage | undefined)[] = []

  /** The values of the first `plainCount` ids stay on the heap, which saves encoding them. */
  constructor(codec: TextCodec<T>, plainCount: number = 2 * idsPerPage) {
    this.#plainCount = plainCount
    this.#codec = codec
  }

  /** Measures the texts that lie outside the heap. */
  countBytes(): number {
    return this.#pages.reduce((sum, page) => sum + (page?.liveBytes ?? 0), 0)
  }

  /** Returns about one value in `stride`. Each round returns other ones. */
  sample(stride: number, round = 0): T[] {
    const until = Math.max(this.#plain.length, this.#pages.length * idsPerPage)
    // Even steps would always meet the same one of several kinds of values that alternate.
    const ids = Array.from({ length: Math.ceil(until / stride) }, (_, at) =>
      Math.floor(stride * (at + (((at + 1 + round) * Math.SQRT2) % 1))),
    )
    return ids.flatMap((id) => this.get(id) ?? [])
  }

  get(id: number): T | undefined {
    if (id < this.#plainCount) return this.#plain[id]
    const text = this.#pages[Math.floor(id / idsPerPage)]?.get(id % idsPerPage)
    return text === undefined ? undefined : this.#codec.parse(text)
  }

  /** The id must not have a value. */
  set(id: number, value: T): void {
    if (id < this.#plainCount) return setElement(this.#plain, id, value)
    const page = (this.#pages[Math.floor(id / idsPerPage)] ??= new TextPage())
    page.set(id % idsPerPage, this.#codec.stringify(value))
  }

  delete(id: number): void {
    if (id < this.#plain.length) this.#plain[id] = undefined
    const at = Math.floor(id / idsPerPage)
    const page = this.#pages[at]
    page?.delete(id % idsPerPage)
    if (page?.liveBytes === 0) this.#pages[at] = undefined
  }
}

/** Both encodings return any string unchanged, whereas UTF-8 would replace a lone surrogate. */
const encodings = ['latin1', 'utf16le'] as const
const wideCharacter = /[\u0100-\uffff]/

/** Appends texts to one buffer, each after a byte that names its encoding. */
class TextPage {
  liveBytes = 0
  readonly #starts = new Uint32Array(idsPerPage)
  readonly #lengths = new Uint32Array(idsPerPage)
  #bytes = Buffer.alloc(0)
  #end = 0
  #count = 0

  get(at: number): string | undefined {
    const start = this.#starts[at] ?? 0
    const length = this.#lengths[at] ?? 0
    if (length === 0) return undefined
    return this.#bytes.toString(encodings[this.#bytes[start] ?? 0], start + 1, start + length)
  }

  set(at: number, text: string): void {
    const encoding = wideCharacter.test(text) ? 1 : 0
    const length = 1 + (text.length << encoding)
    this.liveBytes += length
    this.#count += 1
    if (this.#end + length > this.#bytes.length) this.#compact()
    this.#bytes[this.#end] = encoding
    this.#bytes.write(text, this.#end + 1, encodings[encoding])
    this.#starts[at] = this.#end
    this.#lengths[at] = length
    this.#end += length
  }

  delete(at: number): void {
    const length = this.#lengths[at] ?? 0
    if (length > 0) this.#count -= 1
    this.liveBytes -= length
    this.#lengths[at] = 0
  }

  /** Copies the live texts to a buffer that a full page of such texts would not quite fill. */
  #compact(): void {
    const growth = 1.2 * Math.min(idsPerPage / this.#count, 32)
    const bytes = Buffer.alloc(Math.ceil(this.liveBytes * growth))
    const old = this.#bytes
    let end = 0
    for (let at = 0; at < idsPerPage; at += 1) {
      const from = this.#starts[at] ?? 0
      const until = from + (this.#lengths[at] ?? 0)
      this.#starts[at] = end
      for (let index = from; index < until; index += 1) bytes[end++] = old[index] ?? 0
    }
    this.#bytes = bytes
    this.#end = end
  }
}
