// Tracks the backoff of individual notification messages, which can be longer than the backoff of
// their channel. It applies to messages that were refused with a permanent error, and to emails
// that were deferred for some recipients. The state is in memory, so a new leader retries all of
// these messages at once.

import type { SendResult } from '#engine/delivery/notifications/notification'

export const messageWaitLimits = {
  /** The wait after the first attempt. It doubles with each further attempt. */
  waitMsMin: 1_000,
  /** The longest wait. Trying a wrong password too often could lock the account. */
  waitMsMax: 3_600_000,
  /** Retries stop once a recipient has been deferred this long. Greylisting lasts only minutes. */
  deferralMsMax: 4 * 3_600_000,
} as const

interface Wait {
  readonly tryCount: number
  readonly sinceMs: number
  readonly untilMs: number
  /** The version of the channel at the last attempt. Editing the channel ends the wait at once. */
  readonly version: number | undefined
  readonly reached: readonly string[]
}

/** An attempt to send one message to one channel. `nowMs` is monotonic time. */
interface MessageTry {
  readonly name: string
  readonly version: number | undefined
  readonly nowMs: number
}

export class MessageWaits {
  private readonly waits = new Map<string, Wait>()

  isDue({ name, version, nowMs }: MessageTry): boolean {
    const wait = this.waits.get(name)
    return wait === undefined || wait.version !== version || nowMs >= wait.untilMs
  }

  /** Returns the recipients who have already received this email. */
  recipientsReached(name: string): readonly string[] {
    return this.waits.get(name)?.reached ?? []
  }

  /**
   * Updates the message's backoff after an attempt, and returns the result to store. An email that
   * has been deferred for too long is returned as delivered, which ends its retries.
   */
  recordAttempt({ name, version, nowMs }: MessageTry, result: SendResult): SendResult {
    if (result.isLasting !== true && result.reached === undefined) return result
    const { waitMsMin, waitMsMax, deferralMsMax } = messageWaitLimits
    const earlier = this.waits.get(name)
    const sinceMs = earlier !== undefined && earlier.reached.length > 0 ? earlier.sinceMs : nowMs
    if (result.reached !== undefined && nowMs - sinceMs >= deferralMsMax) {
      return { isDelivered: true, error: result.error }
    }
    const tryCount = earlier !== undefined && earlier.version === version ? earlier.tryCount : 0
    const untilMs = nowMs + Math.min(waitMsMin * 2 ** tryCount, waitMsMax)
    const reached = result.reached ?? this.recipientsReached(name)
    this.waits.set(name, { tryCount: tryCount + 1, sinceMs, untilMs, version, reached })
    return result
  }

  /** Forgets the messages that are no longer pending. */
  keepOnly(names: ReadonlySet<string>): void {
    for (const name of this.waits.keys()) if (!names.has(name)) this.waits.delete(name)
  }
}
