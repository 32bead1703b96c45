// The SDK's only access to clocks. Deadlines use the monotonic one.

/**
 * Returns milliseconds on a clock that never jumps. Only differences between readings are
 * meaningful.
 */
export const monotonicMs = (): number => performance.now()

/** Milliseconds since 1970-01-01T00:00:00Z. */
export const wallMs = (): number => Date.now()

/** Waits for a promise for at most `waitMs`, and returns whether it resolved in that time. */
export function isInTime(promise: Promise<void>, waitMs: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, waitMs, false)
    void promise.finally(() => clearTimeout(timer)).then(() => resolve(true), reject)
  })
}

export interface Timer {
  cancel(): void
}

/** Calls `act` after a delay. A simulation supplies a function that uses its virtual time. */
export type StartTimer = (delayMs: number, act: () => void) => Timer

/**
 * Follows real time even in a test with fake timers, which would otherwise wait for a pass that
 * never ends. Those can replace every `setTimeout` before this module loads, so it waits for a
 * shared cell instead. Such a wait does not keep the process alive, but a worker does.
 */
export const startTimer: StartTimer = (delayMs, act) => {
  const cell = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  let isCancelled = false
  void Promise.resolve(Atomics.waitAsync(cell, 0, 0, delayMs).value).then(() => {
    if (!isCancelled) act()
  })
  return {
    cancel() {
      isCancelled = true
      Atomics.notify(cell, 0)
    },
  }
}
