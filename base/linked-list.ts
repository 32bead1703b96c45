// An intrusive doubly linked list. Each member holds its own links, so it can be removed without a
// search.

export interface Linked<T> {
  previous: T | undefined
  next: T | undefined
}

export class LinkedList<T extends Linked<T>> {
  first: T | undefined
  size = 0
  #last: T | undefined

  has(member: T): boolean {
    return member.previous !== undefined || this.first === member
  }

  /** Appends `member`, which must not be in any list. */
  push(member: T): void {
    member.previous = this.#last
    if (this.#last === undefined) this.first = member
    else this.#last.next = member
    this.#last = member
    this.size += 1
  }

  /** Removes `member`, which must be in this list. */
  remove(member: T): void {
    const { previous, next } = member
    if (previous === undefined) this.first = next
    else previous.next = next
    if (next === undefined) this.#last = previous
    else next.previous = previous
    member.previous = undefined
    member.next = undefined
    this.size -= 1
  }
}
