// Times out the wait for a broker's answer, in place of the client library's own timeout.
// A process that has stood still runs its timers before it reads its sockets. A library's timer
// would then discard a confirmation that arrived long ago, and the message would be sent again.

/** A library's timeout is set this much later than ours, so that it only frees the request. */
export const libraryTimeoutMarginMs = 600_000

/**
 * Calls `expire` once the time has passed and the event loop has read its sockets again. Returns a
 * function that cancels the timeout.
 */
export function startAnswerTimeout(timeoutMs: number, expire: () => void): () => void {
  let afterRead: NodeJS.Immediate | undefined
  const timer = setTimeout(() => (afterRead = setImmediate(expire)), timeoutMs).unref()
  return () => {
    clearTimeout(timer)
    clearImmediate(afterRead)
  }
}
