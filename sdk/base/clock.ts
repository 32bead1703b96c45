// The SDK's only access to clocks. Deadlines use the monotonic one.

/** Milliseconds on a clock that never jumps; its zero has no meaning. */
export const monotonicMs = (): number => performance.now()

/** Milliseconds since 1970-01-01T00:00:00Z. */
export const wallMs = (): number => Date.now()

/** Whether a promise resolves within `waitMs`. */
export function isInTime(promise: Promise<void>, waitMs: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, waitMs, false)
    void promise.finally(() => clearTimeout(timer)).then(() => resolve(true), reject)
  })
}
