// Decides whether the connection that carries Raft's messages to a peer has stalled. Pings cannot
// show that, because they have another connection, and a firewall may forget just one of the two.
//   NODE-10. A stream is replaced if what it has sent gets no receipt while its peer answers pings.
//       The wait is counted in those answers, so a pause of either process replaces nothing.

/** The receiver of a stream confirms the bytes that arrive within this time. */
export const receiptDelayMs = 250
const pongsUntilStalled = 4
const pongsUntilReplaced = 8

export class StreamProgress {
  /** The pings that were answered since the first write without a receipt, if there is one. */
  #pongCount: number | undefined

  /** A new connection does not end a stall. Only its first receipt does. */
  get isStalled(): boolean {
    return (this.#pongCount ?? 0) >= pongsUntilStalled
  }

  recordWrite(): void {
    this.#pongCount ??= 0
  }

  recordReceipt(): void {
    this.#pongCount = undefined
  }

  /** Returns whether the stream should be replaced now. */
  recordPong(): boolean {
    if (this.#pongCount === undefined) return false
    this.#pongCount += 1
    return this.#pongCount % pongsUntilReplaced === 0
  }
}
