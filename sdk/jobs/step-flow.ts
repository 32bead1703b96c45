// Decides when the pass of a job with steps is over (docs/reference/replay.md). A step that cannot
// give the handler an answer leaves its promise unsettled, so no `catch` can mistake a wait or a
// retry for a failure.
//   CLIENT-40. An attempt ends only when none of its steps is running or being stored. A step that
//       fails or waits therefore never causes its neighbours to run twice.
//   CLIENT-47. A step that waits, or that will be retried, halts only its own branch. The pass goes
//       on until no other branch can take a step.
//
// The pass lends its worker's slot while it waits for branches that may not exist (CLIENT-60).

import type { Timer } from '../base/clock.ts'
import { Suspension } from '../worker/worker-outcomes.ts'
import type { LendableSlot } from '../worker/worker-slots.ts'
import type { Grace } from './step-guard.ts'
import type { StepOrder, Ticket } from './step-order.ts'

/** What a step returns if the handler must not continue from it in this pass. */
export const unsettled: unique symbol = Symbol('unsettled')

export class StepFlow {
  /** The error with which a step ends the attempt, whatever the handler does. */
  failure: { readonly error: unknown } | undefined
  readonly #order: StepOrder
  readonly #grace: Grace
  readonly #slot: LendableSlot | undefined
  #busyCount = 0
  #hasHaltedBranch = false
  #isStopped = false
  #graceTimer: Timer | undefined
  /** This is set once the handler has ended, and passes on its outcome. */
  #finish: (() => void) | undefined
  #reject: ((error: unknown) => void) | undefined

  constructor(order: StepOrder, grace: Grace, slot: LendableSlot | undefined) {
    this.#order = order
    this.#grace = grace
    this.#slot = slot
  }

  /** Calls the handler, and settles as its attempt has to. */
  drive(handler: () => unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reject = reject
      const end = (finish: () => void): void => {
        this.#finish = finish
        this.#order.hurry()
        this.#endIfIdle()
      }
      const run = async (): Promise<unknown> => await handler()
      run().then(
        (result) => end(() => resolve(result)),
        (error: unknown) => end(() => reject(error)),
      )
    })
  }

  /** Takes a step, unless the pass is ending. */
  async take<T>(
    isWait: boolean,
    step: (ticket: Ticket) => Promise<T | typeof unsettled>,
  ): Promise<T> {
    if (this.#isStopped || this.#finish !== undefined) return await new Promise(() => {})
    this.#graceTimer?.cancel()
    this.#busyCount += 1
    const ticket = this.#order.open(isWait)
    const [outcome] = await Promise.allSettled([step(ticket)])
    const hasAnswer = outcome.status === 'rejected' || outcome.value !== unsettled
    if (hasAnswer && ticket.position === undefined) await this.#order.awaitTurn(ticket)
    this.#order.endTurn(ticket)
    this.#busyCount -= 1
    this.#hasHaltedBranch ||= !hasAnswer
    const mayEnd = this.#hasHaltedBranch || this.#isStopped || this.#finish !== undefined
    // The handler gets a turn first, in which it may ask for its next step.
    if (mayEnd && this.#busyCount === 0) setImmediate(() => this.#endIfIdle())
    if (!hasAnswer || this.#isStopped) return await new Promise(() => {})
    this.#order.noteAnswer(ticket, outcome.status === 'rejected')
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value as T
  }

  /** Returns true if a step's function may run now, or else whether it may after a wait. */
  takeSlotBack(): true | Promise<boolean> {
    return this.#slot?.takeBack(this.#grace.ms) ?? true
  }

  /** Ends the attempt with this error, once the other branches have gone as far as they can. */
  failBranch(error: unknown): typeof unsettled {
    this.failure ??= { error }
    return unsettled
  }

  /** Ends the attempt with this error, and lets no further step begin. */
  stop(error: unknown): typeof unsettled {
    this.#isStopped = true
    this.#order.hurry()
    return this.failBranch(error)
  }

  #endIfIdle(): void {
    if (this.#busyCount > 0) return
    this.#graceTimer?.cancel()
    if (this.#finish !== undefined && this.failure === undefined) this.#finish()
    else if (this.#finish !== undefined || this.#isStopped) this.#end()
    else if (this.#hasHaltedBranch && !this.#order.mayHaveBranches) this.#end()
    else if (this.#hasHaltedBranch) {
      this.#graceTimer = this.#grace.startTimer(this.#grace.ms, () => this.#end())
      this.#slot?.lend()
    }
  }

  #end(): void {
    this.stop(new Suspension())
    this.#reject?.(this.failure?.error)
  }
}
