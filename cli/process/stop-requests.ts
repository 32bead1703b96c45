// Distinguishes a user's second Ctrl-C, which asks for an immediate exit, from a single Ctrl-C that
// is delivered twice.

import { exitCodes } from './exit-codes.ts'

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

/** Ends the process at the first Ctrl-C. Use it for long work that is safe to stop at any point. */
export function exitOnInterrupt(signal: AbortSignal): void {
  signal.addEventListener('abort', () => process.exit(exitCodes.interrupted))
}
