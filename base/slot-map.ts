// A Map for many short-lived entries that keeps their values out of V8's old generation.
// A Map abandons its hash table whenever it rebuilds it. If that table was already promoted, its
// values count as alive until the next full collection, so they are promoted too. Here the table
// holds only slot numbers, and a slot is cleared when its entry is deleted. Slots are reused, so
// there are as many as the peak number of entries. Measured with ten live entries: 3 instead of 121
// bytes per entry are promoted. Unlike a Map's, an iteration may miss entries that are added later.

export class SlotMap<K, V extends {}> {
  #slots = new Map<K, number>()
  readonly #values: (V | undefined)[] = []
  /** Slots from this index on have not been used since the last `clear`. */
  #used = 0
  readonly #free: number[] = []

  get size(): number {
    return this.#slots.size
  }

  has(key: K): boolean {
    return this.#slots.has(key)
  }

  get(key: K): V | undefined {
    const slot = this.#slots.get(key)
    return slot === undefined ? undefined : this.#values[slot]
  }

  set(key: K, value: V): this {
    let slot = this.#slots.get(key)
    if (slot === undefined) {
      slot = this.#free.pop() ?? this.#used
      if (slot === this.#used) this.#used += 1
      this.#slots.set(key, slot)
    }
    this.#values[slot] = value
    return this
  }

  delete(key: K): boolean {
    const slot = this.#slots.get(key)
    if (slot === undefined) return false
    this.#slots.delete(key)
    // A promoted Map builds each new table in the old generation, so an empty one starts afresh.
    if (this.#slots.size === 0) this.#slots = new Map()
    this.#values[slot] = undefined
    this.#free.push(slot)
    return true
  }

  clear(): void {
    // Replace the Map, because clearing a promoted one allocates a table in the old generation.
    this.#slots = new Map()
    this.#values.fill(undefined, 0, this.#used)
    this.#free.length = 0
    this.#used = 0
  }

  keys(): IterableIterator<K> {
    return this.#slots.keys()
  }

  /** Yields the values in insertion order, like a Map. */
  *values(): Generator<V> {
    for (const slot of this.#slots.values()) yield this.#values[slot] as V
  }

  /** Returns the matching values in insertion order. It allocates nothing for the others. */
  filter(matches: (value: V) => boolean): V[] {
    const found: V[] = []
    this.#slots.forEach((slot) => {
      const value = this.#values[slot] as V
      if (matches(value)) found.push(value)
    })
    return found
  }

  *[Symbol.iterator](): Generator<[K, V]> {
    for (const [key, slot] of this.#slots) yield [key, this.#values[slot] as V]
  }
}
