// Keeps code that does not know a job's wait for a signal from running past it. After a rollback,
// such code would pay a payout whose approval was refused.
//   CLIENT-63. No step begins or is retried while the handler has not asked for each stored wait
//       for a signal, other than those that its job exempts. If the replay has stood still for a
//       grace without that, the job goes back to other workers (JOB-4).

import type { MessageOutputs } from '../../proto/index.ts'
import type { StartTimer, Timer } from '../base/clock.ts'
import { UnknownWait } from '../worker/worker-outcomes.ts'

type RequiredWait = MessageOutputs['RequiredWait']

/** How long a handler may do other things than steps while one of its branches waits. */
export interface Grace {
  readonly ms: number
  readonly startTimer: StartTimer
}

/** `abandoned` means that the pass has ended meanwhile, and `unknown` that the grace has. */
export type HoldEnd = 'claimed' | 'abandoned' | 'unknown'

export class StepGuard {
  /** The waits that the handler has not asked for, with their positions in the order of outcomes. */
  readonly #unclaimed: Map<string, number>
  readonly #grace: Grace
  /** The number of stored outcomes that wait for their turn, each of which may lead to a wait. */
  #replayingCount = 0
  #hold: PromiseWithResolvers<HoldEnd> | undefined
  #timer: Timer | undefined

  constructor(required: readonly RequiredWait[], exempt: readonly string[], grace: Grace) {
    const isExempt = (name: string): boolean =>
      exempt.some((one) => (one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : name === one))
    const guarded = required.filter(({ name }) => !isExempt(name))
    this.#unclaimed = new Map(guarded.map(({ name, position }) => [name, position]))
    this.#grace = grace
  }

  get isOpen(): boolean {
    return this.#unclaimed.size === 0
  }

  /** Returns whether an earlier pass had begun an unclaimed wait before it saw this outcome. */
  hasUnclaimedWaitBefore(position: number): boolean {
    return [...this.#unclaimed.values()].some((own) => own <= position)
  }

  /** Returns whether the step is one of the required waits. */
  noteClaim(name: string): boolean {
    if (!this.#unclaimed.delete(name)) return false
    if (this.isOpen) this.release('claimed')
    else this.#restartGrace()
    return true
  }

  /** Stops the grace while a stored outcome waits for its turn. */
  async whileReplaying(turn: Promise<void> | undefined): Promise<void> {
    this.#replayingCount += 1
    this.#restartGrace()
    await turn
    this.#replayingCount -= 1
    this.#restartGrace()
  }

  /** Holds back a new step, since another branch may be about to ask for the waits. */
  hold(): Promise<HoldEnd> {
    if (this.#hold === undefined) {
      this.#hold = Promise.withResolvers()
      this.#restartGrace()
    }
    return this.#hold.promise
  }

  release(end: HoldEnd): void {
    this.#timer?.cancel()
    this.#hold?.resolve(end)
    this.#hold = undefined
  }

  buildError(step: string): UnknownWait {
    const [wait] = this.#unclaimed.keys()
    return new UnknownWait(
      `this code would begin the step ${step} without the job's wait for the signal ${wait}; ` +
        'run code that has that wait, or name it in exemptWaits if it is meant to be passed',
    )
  }

  #restartGrace(): void {
    this.#timer?.cancel()
    if (this.#hold === undefined || this.#replayingCount > 0) return
    this.#timer = this.#grace.startTimer(this.#grace.ms, () => this.release('unknown'))
  }
}
