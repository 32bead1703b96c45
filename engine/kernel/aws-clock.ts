// AWS refuses a request that was signed by a clock which is minutes away from its own. A client of
// Amazon's SDK learns the difference from that refusal, but our clients make no retries of their
// own, and we discard them after a failed login. A node with a wrong clock would never get through.

interface LibraryError {
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: boolean }
}

/** Repeats a refused call once if its client has learnt that our clock is wrong. */
export async function retryWithServerTime<T>(call: () => Promise<T>): Promise<T> {
  try {
    return await call()
  } catch (error) {
    const { httpStatusCode, clockSkewCorrected } = (error as LibraryError).$metadata ?? {}
    // The SDK sets its flag on other errors too, after which the call may have taken effect.
    const isRefused = httpStatusCode === 400 || httpStatusCode === 403
    if (!isRefused || clockSkewCorrected !== true) throw error
    return await call()
  }
}
