// Keeps many sets of ids, each sorted by a time and then by a number, in 24 bytes for each id. An
// id is in at most one set. A set is a treap, and is named by the id at its root, which the caller
// stores. The empty set is `noId`.

import { noId, NumberColumn } from './columns.ts'

export class SortedSets {
  /** Set both before inserting an id. No two ids of a set may agree in both. */
  readonly times: NumberColumn = new NumberColumn(Float64Array)
  readonly numbers: NumberColumn = new NumberColumn(Float64Array)
  readonly #left = new NumberColumn()
  readonly #right = new NumberColumn()

  /** Returns the set's new root. */
  insert(root: number, id: number): number {
    if (root === noId) {
      this.#left.set(id, noId)
      this.#right.set(id, noId)
      return id
    }
    const side = this.#chooseSide(root, id)
    const child = this.insert(side.get(root), id)
    side.set(root, child)
    if (child !== id || computeRank(id) < computeRank(root)) return root
    const otherSide = side === this.#left ? this.#right : this.#left
    side.set(root, otherSide.get(id))
    otherSide.set(id, root)
    return id
  }

  /** Returns the set's new root. The id must be in the set. */
  remove(root: number, id: number): number {
    if (root === id) return this.#join(this.#left.get(id), this.#right.get(id))
    const side = this.#chooseSide(root, id)
    side.set(root, this.remove(side.get(root), id))
    return root
  }

  first(root: number): number {
    let id = root
    while (this.#left.get(id) !== noId) id = this.#left.get(id)
    return id
  }

  /** Returns the id that follows `id` in its set, or `noId`. */
  next(root: number, id: number): number {
    return this.findFrom(root, this.times.get(id), this.numbers.get(id) + 1)
  }

  /** Returns the first id that does not sort before this time and number, or `noId`. */
  findFrom(root: number, time: number, number: number): number {
    let found = noId
    for (let id = root; id !== noId;) {
      const isBefore = this.compare(id, time, number) < 0
      if (!isBefore) found = id
      id = (isBefore ? this.#right : this.#left).get(id)
    }
    return found
  }

  compare(id: number, time: number, number: number): number {
    return this.times.get(id) - time || this.numbers.get(id) - number
  }

  #chooseSide(root: number, id: number): NumberColumn {
    const isAfter = this.compare(root, this.times.get(id), this.numbers.get(id)) < 0
    return isAfter ? this.#right : this.#left
  }

  #join(left: number, right: number): number {
    if (left === noId || right === noId) return left === noId ? right : left
    if (computeRank(left) > computeRank(right)) {
      this.#right.set(left, this.#join(this.#right.get(left), right))
      return left
    }
    this.#left.set(right, this.#join(left, this.#left.get(right)))
    return right
  }
}

/** A parent outranks its children. Ranks look random, which keeps the tree's depth logarithmic. */
function computeRank(id: number): number {
  const mixed = Math.imul(id ^ (id >>> 16), 0x85ebca6b)
  return Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
}
