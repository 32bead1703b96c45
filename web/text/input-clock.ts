// The clock from which a form's relative times count, such as "in 2h" or "after 1 hour". A request
// that is repeated after a lost response must have the same times, or else the cluster may refuse
// its id as reused, and the next press would make the change a second time.

let stoppedAtMs: number | undefined

export const inputNowMs = (): number => stoppedAtMs ?? Date.now()

/** Stops the clock at `atMs` until `run` returns, which an async function does at its first await. */
export function withInputClockAt<T>(atMs: number, run: () => T): T {
  stoppedAtMs = atMs
  try {
    return run()
  } finally {
    stoppedAtMs = undefined
  }
}
