// Decides in which order steps answer their handler (docs/reference/replay.md).
//   CLIENT-46. Steps answer one at a time, in the order in which their outcomes were stored.
//       Whichever has won a `Promise.race`, or has failed a `Promise.all` first, therefore does so
//       in every later pass.
//   CLIENT-48. A branch that the handler has cancelled does not repeat its work in a later pass.
//       Only Python and Go can cancel one, so only they hold new steps until a replay is complete.
//   CLIENT-62. A replay waits for a branch that has not begun yet, but only while a stored outcome
//       is unclaimed. Only goroutines and Python's threads can begin that late.

import type { Timer } from '../base/clock.ts'
import type { Grace, StepGuard } from './step-guard.ts'
import type { StepJournal } from './step-journal.ts'

/** A step that the handler has asked for. */
export interface Ticket {
  /** How many steps had answered by then. */
  readonly turn: number
  /** True if no other step was open then. */
  readonly isAlone: boolean
  /** True for a sleep, a call or a wait for a signal. */
  readonly isWait: boolean
  /** The place of its outcome in the order, once it has one. */
  position?: number
}

export class StepOrder {
  /** True if some branch may be between two steps, for example because it awaits a file. */
  mayHaveBranches = false
  /** The handler has got past the steps that it asked for in this turn, so their names are free. */
  passedTurn = -1
  readonly #journal: StepJournal
  readonly #guard: StepGuard
  readonly #grace: Grace
  #turn = 0
  #openCount = 0
  #lastPosition = -1
  #nextPosition: number
  /** How long the next outcome waits for an earlier one that the handler has not asked for yet. */
  #patienceMs: number
  #gapTimer: Timer | undefined
  #isScheduled = false
  #answering: Ticket | undefined
  readonly #queue: { readonly ticket: Ticket; position: number; resume(): void }[] = []

  constructor(journal: StepJournal, guard: StepGuard, grace: Grace) {
    this.#journal = journal
    this.#guard = guard
    this.#grace = grace
    this.#patienceMs = grace.ms
    this.#nextPosition = journal.storedCount
  }

  open(isWait: boolean): Ticket {
    this.#openCount += 1
    return { turn: this.#turn, isAlone: this.#openCount === 1, isWait }
  }

  /** Waits until the step may answer. A new outcome follows all stored ones. */
  awaitTurn(ticket: Ticket, storedPosition?: number): Promise<void> | undefined {
    const position = storedPosition ?? this.#nextPosition++
    ticket.position = position
    // A new outcome arrives in a turn of the event loop of its own, so it needs no further one.
    const isNext = this.#queue.length === 0 && this.#answering === undefined
    if (storedPosition === undefined && isNext && !this.#hasGapBefore(position)) return undefined
    return new Promise((resume) => {
      this.#queue.push({ ticket, position, resume })
      this.#schedule()
    })
  }

  /** Records that a step answers now. A step that does not stays open for the rest of the pass. */
  noteAnswer(ticket: Ticket, hasFailed: boolean): void {
    this.#openCount -= 1
    // Other branches had their grace in the pass that this lone sleep or call has ended.
    const wasLoneWait = ticket.isWait && ticket.isAlone && ticket.turn === this.#turn
    this.mayHaveBranches = this.#openCount > 0 || (this.mayHaveBranches && !wasLoneWait)
    // A failure ends a `Promise.all`, whatever the other branches have asked for since.
    this.passedTurn = Math.max(this.passedTurn, hasFailed ? this.#turn : ticket.turn)
    this.#turn += 1
    const { position = Infinity } = ticket
    if (position < this.#journal.storedCount) this.#lastPosition = position
  }

  /** Lets the next step answer, once the handler has reacted to this one. */
  endTurn(ticket: Ticket): void {
    if (this.#answering !== ticket) return
    this.#answering = undefined
    this.#schedule()
  }

  /** Stops waiting for steps that the handler has not asked for, because it takes no more. */
  hurry(): void {
    this.#patienceMs = 0
    this.#guard.release('abandoned')
    this.#schedule()
  }

  /** Records that the handler has asked for a step, which a later outcome may have waited for. */
  noteClaim(name: string): void {
    if (this.#guard.noteClaim(name)) this.#schedule()
  }

  #hasGapBefore(position: number): boolean {
    if (this.#patienceMs < 1) return false
    // Such a wait shows that there is another branch, even if that has not taken any step yet.
    if (this.#guard.hasUnclaimedWaitBefore(position)) return true
    if (!this.mayHaveBranches) return false
    return this.#journal.hasUnclaimedOutcome(this.#lastPosition + 1, position)
  }

  #schedule(): void {
    if (this.#isScheduled || this.#queue.length === 0) return
    this.#isScheduled = true
    setImmediate(() => this.#beginNextTurn())
  }

  #beginNextTurn(): void {
    this.#isScheduled = false
    const next = this.#queue.sort((a, b) => b.position - a.position).at(-1)
    if (next === undefined || this.#answering !== undefined) return
    if (this.#hasGapBefore(next.position)) {
      this.#gapTimer ??= this.#grace.startTimer(this.#patienceMs, () => this.#skipGap())
      return
    }
    this.#gapTimer?.cancel()
    this.#gapTimer = undefined
    this.#answering = next.ticket
    this.#queue.pop()?.resume()
  }

  /** A deploy has removed the missing step. Halving bounds the total wait for many such steps. */
  #skipGap(): void {
    this.#gapTimer = undefined
    this.#patienceMs /= 2
    this.#lastPosition = this.#queue.at(-1)?.position ?? this.#lastPosition
    this.#schedule()
  }
}
