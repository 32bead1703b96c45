// Tells a second request to stop, of someone who cannot wait, from one signal that arrives twice.

/** A terminal signals the whole group, and a wrapper such as `npm run` passes the signal on too. */
const signalDebounceMs = 2_000

/** A listener for SIGINT and SIGTERM. It ignores those that closely follow the first. */
export function stopRequests(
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
