// A binary heap whose items know their position, so that any of them can be moved or removed in
// logarithmic time. An item can therefore be in only one heap at a time.

export interface HeapItem {
  /** The item's position in its heap, or -1. Only the heap changes it. */
  heapIndex: number
}

export class Heap<T extends HeapItem> {
  readonly #items: T[] = []
  readonly #compare: (a: T, b: T) => number

  constructor(compare: (a: T, b: T) => number) {
    this.#compare = compare
  }

  get size(): number {
    return this.#items.length
  }

  first(): T | undefined {
    return this.#items[0]
  }

  /** Returns all items, in no order. */
  list(): readonly T[] {
    return this.#items
  }

  /** Adds an item, or moves it to its place after its sort key has changed. */
  put(item: T): void {
    if (item.heapIndex < 0) item.heapIndex = this.#items.push(item) - 1
    for (;;) {
      const parent = item.heapIndex > 0 ? this.#items[(item.heapIndex - 1) >> 1] : undefined
      if (parent === undefined || this.#compare(parent, item) <= 0) break
      this.#swap(parent, item)
    }
    for (;;) {
      const left = this.#items[2 * item.heapIndex + 1]
      const right = this.#items[2 * item.heapIndex + 2]
      const child = left && right && this.#compare(right, left) < 0 ? right : left
      if (child === undefined || this.#compare(item, child) <= 0) return
      this.#swap(child, item)
    }
  }

  /** Removes an item, unless it is in no heap. */
  remove(item: T): void {
    const last = this.#items.at(-1)
    if (item.heapIndex < 0 || last === undefined) return
    this.#swap(item, last)
    this.#items.pop()
    item.heapIndex = -1
    if (last !== item) this.put(last)
  }

  #swap(a: T, b: T): void {
    const { heapIndex } = a
    a.heapIndex = b.heapIndex
    b.heapIndex = heapIndex
    this.#items[a.heapIndex] = a
    this.#items[b.heapIndex] = b
  }
}
