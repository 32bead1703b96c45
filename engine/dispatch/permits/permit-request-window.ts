// Limits how many permits one step of a leader asks for. A task that goes to ask takes neither a
// slot nor a connection, so a single free one could send a whole backlog to the coordinator. With
// thousands of keys all would get permits, which would expire and be asked for again and again.
//   LIMIT-34. A step opens only a few more lines of limited keys than it starts tasks. That lead
//       doubles with each answer of a coordinator after which slots are still left unused.
//
// The other tasks wait where tasks without limits do, and ask when it is their turn. Lines with a
// shared limit are not paced, because the coordinator must see all of them to choose among them.

/** A step may always open this many lines, so a silent coordinator blocks no other task. */
const leadMin = 4

export class AskPacer {
  /** The lead of the next step that follows an answer. */
  #lead = leadMin
  #hasAnswer = false
  #leftCount = 0

  noteAnswer(): void {
    this.#hasAnswer = true
  }

  begin(): void {
    this.#leftCount = this.#hasAnswer ? this.#lead : leadMin
  }

  noteNewLine(): void {
    this.#leftCount -= 1
  }

  /** Returns how many more tasks the step may examine, after it has started that many. */
  countRoom(startedCount: number): number {
    return this.#leftCount + startedCount
  }

  end(startedCount: number): void {
    if (this.countRoom(startedCount) > 0) this.#lead = leadMin
    else if (this.#hasAnswer) this.#lead *= 2
    this.#hasAnswer = false
  }
}
