// A double-ended queue in one array, with spare room at the front so that `unshift` moves nothing.
// Removed items are cleared at once, because the array may live long.

/** Free slots left at the front when the array is compacted. */
const spareSlots = 512

export class Deque<T> {
  #items: (T | undefined)[] = []
  #head = 0

  get length(): number {
    return this.#items.length - this.#head
  }

  first(): T | undefined {
    return this.#items[this.#head]
  }

  push(item: T): void {
    this.#items.push(item)
  }

  unshift(item: T): void {
    if (this.#head === 0) this.#makeRoom()
    this.#head -= 1
    this.#items[this.#head] = item
  }

  shift(): T | undefined {
    if (this.length === 0) return undefined
    const item = this.#items[this.#head]
    this.#items[this.#head] = undefined
    this.#head += 1
    if (this.#head === this.#items.length) {
      this.#items = []
      this.#head = 0
    } else if (this.#head >= 4 * spareSlots && this.#head * 2 >= this.#items.length) {
      this.#items = this.#items.slice(this.#head - spareSlots)
      this.#head = spareSlots
    }
    return item
  }

  keepOnly(keeps: (item: T) => boolean): void {
    this.#items = [...this].filter(keeps)
    this.#head = 0
  }

  *[Symbol.iterator](): Generator<T> {
    for (let at = this.#head; at < this.#items.length; at += 1) yield this.#items[at] as T
  }

  /** Grows in proportion to the length, so that `unshift` is amortised O(1). */
  #makeRoom(): void {
    const room = Math.max(8, this.#items.length >> 1)
    const empty: undefined[] = Array.from({ length: room }, () => undefined)
    this.#items = [...empty, ...this.#items]
    this.#head = room
  }
}
