// Decides when the attempt of a job with steps is over. A step that cannot give the handler an
// answer leaves its promise unsettled, so no `catch` can mistake a wait or a retry for a failure.
//   CLIENT-40. An attempt ends only when none of its steps is running or being stored. A step that
//       fails or waits therefore never causes its neighbours to run twice.

import { Suspension } from '../worker/worker-outcomes.ts'

/** What a step returns if the handler must not continue from it in this attempt. */
export const unsettled: unique symbol = Symbol('unsettled')

export class StepFlow {
  /** The error with which a step has ended the attempt, whatever the handler does. */
  stop: { readonly error: unknown } | undefined
  /** The number of steps that the handler has asked for, and that have not answered it. */
  openCount = 0
  #busyCount = 0
  #isWaiting = false
  /** This is set once the handler has ended, and passes on its outcome. */
  #finish: (() => void) | undefined
  #reject: ((error: unknown) => void) | undefined
  readonly #replays: { readonly position: number; readonly resume: () => void }[] = []

  /** Calls the handler, and settles as its attempt has to. */
  drive(handler: () => unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reject = reject
      const end = (finish: () => void): void => {
        this.#finish = finish
        this.#endIfIdle()
      }
      const run = async (): Promise<unknown> => await handler()
      run().then(
        (result) => end(() => resolve(result)),
        (error: unknown) => end(() => reject(error)),
      )
    })
  }

  /** Takes a step, unless the attempt is ending. */
  async take<T>(step: () => Promise<T | typeof unsettled>): Promise<T> {
    if (this.stop !== undefined || this.#finish !== undefined) return await new Promise(() => {})
    this.#busyCount += 1
    this.openCount += 1
    const [outcome] = await Promise.allSettled([step()])
    this.#busyCount -= 1
    // The handler gets a turn first, in which it may ask for its next step.
    if (this.#busyCount === 0) setImmediate(() => this.#endIfIdle())
    const hasAnswer = outcome.status === 'rejected' || outcome.value !== unsettled
    if (!hasAnswer || this.stop !== undefined) return await new Promise(() => {})
    this.openCount -= 1
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value as T
  }

  /** Ends the attempt with this error, and lets no further step begin. */
  fail(error: unknown): typeof unsettled {
    this.stop ??= { error }
    return unsettled
  }

  /** Suspends the job once none of its other steps can continue. */
  wait(): typeof unsettled {
    this.#isWaiting = true
    return unsettled
  }

  /**
   * Lets stored steps answer one at a time, in the order in which they ended. Whichever has won a
   * `Promise.race`, or has failed a `Promise.all` first, then does so in every later attempt.
   */
  awaitTurn(position: number): Promise<void> {
    return new Promise((resume) => {
      if (this.#replays.push({ position, resume }) === 1) setImmediate(() => this.#replayNext())
    })
  }

  #replayNext(): void {
    this.#replays.sort((a, b) => b.position - a.position)
    this.#replays.pop()?.resume()
    if (this.#replays.length > 0) setImmediate(() => this.#replayNext())
  }

  #endIfIdle(): void {
    if (this.#busyCount > 0) return
    if (this.#isWaiting && this.#finish === undefined) this.fail(new Suspension())
    if (this.stop === undefined) this.#finish?.()
    else this.#reject?.(this.stop.error)
  }
}
