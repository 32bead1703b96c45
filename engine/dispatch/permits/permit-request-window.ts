// Limits new permit requests in one scheduler pass, like a congestion window. Requesting a permit
// uses no executor slot. Without this limit, one free slot would let 3,000 customers request
// permits, and nearly all would expire unused.
//   LIMIT-34. A pass opens only a few more lines of limited keys than it starts tasks. That window
//       doubles with each answer of a coordinator after which slots are still left unused.
//
// The other tasks wait where tasks without limits do, and ask when it is their turn. Lines with a
// shared limit are exempt, because the coordinator must see all of them to choose among them.

/** A pass may always open this many lines, so a silent coordinator blocks no other task. */
const sizeMin = 4

export class PermitRequestWindow {
  /** The window of the next pass that follows an answer. */
  #size = sizeMin
  #hasAnswer = false
  #leftCount = 0

  noteAnswer(): void {
    this.#hasAnswer = true
  }

  begin(): void {
    this.#leftCount = this.#hasAnswer ? this.#size : sizeMin
  }

  noteNewLine(): void {
    this.#leftCount -= 1
  }

  /** Returns how many more tasks the pass may examine, after it has started that many. */
  remaining(startedCount: number): number {
    return this.#leftCount + startedCount
  }

  end(startedCount: number): void {
    if (this.remaining(startedCount) > 0) this.#size = sizeMin
    else if (this.#hasAnswer) this.#size *= 2
    this.#hasAnswer = false
  }
}
