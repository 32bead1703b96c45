// Distinguishes a user's second Ctrl-C, which asks for an immediate exit, from a single Ctrl-C that
// is delivered twice.

/**
 * Signals within this time of the first are duplicates. A terminal signals the whole process group,
 * and a wrapper such as `npm run` forwards the signal as well.
 */
const signalDebounceMs = 2_000

/** Returns a listener for SIGINT and SIGTERM that ignores signals closely following the first. */
export function createStopListener(
  on: { readonly first: () => void; readonly later: () => void },
  nowMs: () => number = () => performance.now(),
): () => void {
  let firstMs: number | undefined
  return () => {
    if (firstMs === undefined) {
      firstMs = nowMs()
      on.first()
    } else if (nowMs() - firstMs > signalDebounceMs) {
      on.later()
    }
  }
}
