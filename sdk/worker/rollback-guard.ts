// Decides whether an abort rolls back the work of a handler that `dedupe` wraps.
//   CLIENT-77. Every abort rolls it back, since another attempt may follow, with one exception.
//       After a cancel, a handler that has never read its signal keeps its writes if it returns
//       before its timeout. It may have charged a card meanwhile, and no later attempt would record
//       that. The attempt is then reported as a late success.

import { monotonicMs } from '../base/clock.ts'
import type { AttemptAborted } from './worker-outcomes.ts'
import type { SignalWatch } from './worker-signal.ts'

export class RollbackGuard {
  readonly #attempt: SignalWatch
  readonly #timeoutAtMs: number
  readonly #controller = new AbortController()
  /** The watch of the handler's own signal, once the handler has been called. */
  #handler: SignalWatch | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(attempt: SignalWatch, timeoutMs: number) {
    this.#attempt = attempt
    this.#timeoutAtMs = monotonicMs() + timeoutMs
    attempt.signal.addEventListener('abort', this.#review)
    this.#review()
  }

  /** Is aborted, with the attempt's reason, when the store has to roll back. */
  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /**
   * Calls the handler, and throws if its work must not be committed. The handler's signal follows
   * the attempt's and the store's at once, so that a handler which looks always sees a cancel.
   */
  async run<T>(ofStore: AbortSignal, call: (watch: SignalWatch) => Promise<T> | T): Promise<T> {
    const signal = AbortSignal.any([this.#attempt.signal, ofStore])
    signal.throwIfAborted()
    this.#handler = { signal, wasRead: false }
    const returned = await call(this.#handler)
    this.#review()
    this.signal.throwIfAborted()
    return returned
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#attempt.signal.removeEventListener('abort', this.#review)
  }

  readonly #review = (): void => {
    const reason = this.#attempt.signal.reason as AttemptAborted | undefined
    if (reason === undefined) return
    clearTimeout(this.#timer)
    const leftMs = this.#timeoutAtMs - monotonicMs()
    const isUnaware = this.#handler?.wasRead === false && !this.#attempt.wasRead
    // The cluster does not announce the timeout of a cancelled task, so it is timed here.
    if (reason.cause === 'CANCELLED' && isUnaware && leftMs > 0)
      this.#timer = setTimeout(this.#review, leftMs).unref()
    else this.#controller.abort(reason)
  }
}
