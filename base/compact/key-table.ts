// A hash table outside the JavaScript heap, which gives each of its strings a small id. The caller
// keeps whatever else it knows about a string in columns under that id.

import { defined } from '../assert.ts'
import { IdPool, type MeasuredTexts, noId, NumberColumn, plainText, TextColumn } from './columns.ts'

let seedOfNewTables = 0

/** Keeps users from choosing keys that collide. No id or other result depends on the seed. */
export function seedKeyTables(seed: number): void {
  seedOfNewTables = seed
}

export class KeyTable {
  readonly #seed = seedOfNewTables
  readonly #ids = new IdPool()
  readonly #keys = new TextColumn(plainText)
  readonly #hashes = new NumberColumn()
  /** Links the ids of one bucket. */
  readonly #next = new NumberColumn()
  #buckets = new Int32Array(16)
  /** Callers ask about one key several times in a row, so the last answer is kept. */
  #lastKey: string | undefined
  #lastHash = 0
  #lastId = noId

  get size(): number {
    return this.#ids.size
  }

  get keys(): MeasuredTexts {
    return this.#keys
  }

  /** Returns the key's id, or `noId`. */
  find(key: string): number {
    return this.size === 0 ? noId : this.#search(key)
  }

  keyOf(id: number): string {
    if (id === this.#lastId && this.#lastKey !== undefined) return this.#lastKey
    this.#lastKey = defined(this.#keys.get(id), 'an id in use has a key')
    this.#lastHash = this.#hashes.get(id)
    this.#lastId = id
    return this.#lastKey
  }

  /** Returns the key's id, which is new unless the table has the key already. */
  add(key: string): number {
    if (this.#search(key) !== noId) return this.#lastId
    if (this.size === this.#buckets.length) this.#grow()
    const id = this.#ids.take()
    this.#keys.set(id, key)
    this.#hashes.set(id, this.#lastHash)
    this.#link(id)
    this.#lastId = id
    return id
  }

  delete(id: number): void {
    const bucket = this.#hashes.get(id) & (this.#buckets.length - 1)
    let before = this.#buckets[bucket] ?? noId
    if (before === id) this.#buckets[bucket] = this.#next.get(id)
    else {
      while (this.#next.get(before) !== id) before = this.#next.get(before)
      this.#next.set(before, this.#next.get(id))
    }
    if (id === this.#lastId) this.#lastId = noId
    this.#keys.delete(id)
    this.#ids.release(id)
  }

  #search(key: string): number {
    if (key === this.#lastKey) return this.#lastId
    let hash = this.#seed
    for (let at = 0; at < key.length; at += 1) {
      hash = Math.imul(hash ^ key.charCodeAt(at), 0x5bd1e995)
      hash ^= hash >>> 15
    }
    let id = this.#buckets[hash & (this.#buckets.length - 1)] ?? noId
    while (id !== noId && (this.#hashes.get(id) !== hash || this.#keys.get(id) !== key)) {
      id = this.#next.get(id)
    }
    this.#lastKey = key
    this.#lastHash = hash
    this.#lastId = id
    return id
  }

  #link(id: number): void {
    const bucket = this.#hashes.get(id) & (this.#buckets.length - 1)
    this.#next.set(id, this.#buckets[bucket] ?? noId)
    this.#buckets[bucket] = id
  }

  /** The table has never been larger than now, so all ids up to its size are in use. */
  #grow(): void {
    this.#buckets = new Int32Array(2 * this.#buckets.length)
    for (let id = 1; id <= this.size; id += 1) this.#link(id)
  }
}
