// The interface to time, timers and turns of the event loop. Only this file reads real time. All
// other code is given a Clock, so that a simulation can substitute its own.

export interface Clock {
  /** Milliseconds on a clock that never jumps; its zero has no meaning. May be fractional. */
  monotonicMs(): number
  /** Milliseconds since 1970-01-01T00:00:00Z, an integer; may jump either way. */
  wallMs(): number
  /**
   * Returns an upper bound of `wallMs()` across the clocks that decide when a task is due. Delays
   * that must not end early are counted from it. It is absent if only this clock matters.
   */
  latestMs?(): number
  /**
   * Calls `act` once, `delayMs` (less than 2^31) from now. Node's timers fire up to a millisecond
   * early, so a caller that depends on the time must check it again.
   */
  after(delayMs: number, act: () => void): Timer
  /** Calls `act` once in a later turn of the event loop, after this turn's input was handled. */
  soon(act: () => void): void
  /** Announces that work is due at `wallMs`. A test clock that skips idle time stops there. */
  expect?(wallMs: number): void
  /**
   * The clock on which the waits of API callers are timed. A test clock that can stand still
   * provides it, so that those waits still end. If it is absent, this clock is used.
   */
  readonly forCallers?: Clock
}

export interface Timer {
  /** Prevents the call of `act`. Cancelling twice, or too late, does nothing. */
  cancel(): void
}

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  after: (delayMs, act) => {
    const timer = setTimeout(act, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
  soon: (act) => {
    setImmediate(act)
  },
}

/** Returns the time in milliseconds on the kernel's monotonic clock, which all threads share. */
export function kernelMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}

/**
 * Returns a system clock whose monotonic time starts at the kernel time `zeroMs`. A thread uses it
 * to agree with the monotonic time of another thread.
 */
export function clockSince(zeroMs: number): Clock {
  // Read in this order, the clock may be ahead by the time between the reads, but never behind.
  const ownMs = performance.now()
  const aheadMs = kernelMs() - zeroMs - ownMs
  return { ...systemClock, monotonicMs: () => performance.now() + aheadMs }
}

/** Resolves after `delayMs`. */
export function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delayMs, resolve)
  })
}

/** Resolves in a later turn of the event loop. */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    clock.soon(resolve)
  })
}

/** Settles as `promise` does, or resolves with undefined once `delayMs` has passed. */
export function waitAtMost<T>(
  clock: Clock,
  delayMs: number,
  promise: Promise<T>,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(delayMs, () => resolve(undefined))
    promise.finally(() => timer.cancel()).then(resolve, reject)
  })
}

const sharedTickMs = 100

/**
 * Shortens a wait of a second or more by less than 100 ms, so that it ends together with other such
 * waits. Waking an idle process costs more than answering one more long poll while it is awake.
 */
export function alignWait(clock: Clock, waitMs: number): number {
  return waitMs < 1_000
    ? waitMs
    : waitMs - Math.floor((clock.monotonicMs() + waitMs) % sharedTickMs)
}
