// The limits on sending notifications, for the background dispatcher and for a channel's test
// message.

export const dispatchLimits = {
  /**
   * The maximum number of messages in flight over all channels. A slow email stops counting after
   * `sendTimeoutMs`.
   */
  sendsMax: 32,
  /** The timeout of one attempt, from the DNS lookup to the response. */
  sendTimeoutMs: 15_000,
  /**
   * The timeout of an email. It is long because relays delay their greeting and scan the message,
   * and an email that timed out during the scan would arrive twice.
   */
  mailTimeoutMs: 300_000,
  /** The wait after a channel's first failure; it doubles with each further one. */
  backoffMsMin: 1_000,
  /** The longest wait between two tries. */
  backoffMsMax: 60_000,
  /** The longest Retry-After that is honoured. */
  retryAfterMsMax: 600_000,
} as const
