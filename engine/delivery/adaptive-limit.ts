// Finds how many concurrent requests a receiver can handle without queueing them. Like TCP Vegas,
// it compares the current latency with a baseline, the lowest latency seen. It measures in rounds
// and adjusts the limit after each. The caller passes in the time.
//   LIMIT-17. The limit grows only while it is used and latency stays near the baseline. Higher
//       latency shrinks it. A throttling response halves it, but only once for all the requests
//       that were in flight together.

export const adaptiveLimits = {
  /**
   * A round lasts at least `roundMsMin`. It also needs `samplesMin` responses, or one per
   * connection if that is more.
   */
  roundMsMin: 100,
  samplesMin: 16,
  /**
   * This is added to each latency, so that the jitter of a very fast receiver does not look like a
   * large relative change.
   */
  slackMs: 10,
  /**
   * Thresholds for the ratio of latency to baseline. The limit grows fast up to `calmRatio`, slowly
   * up to `queuedRatio`, and shrinks above that.
   */
  calmRatio: 1.2,
  queuedRatio: 1.5,
  fastGrowth: 1.5,
  slowGrowth: 1.05,
  shrinkage: 0.7,
  /** The limit counts as used if, on average, at least this share of it is busy. */
  usedShare: 0.6,
  /**
   * With so few concurrent requests, high latency is not caused by our load, and becomes the new
   * baseline.
   */
  floor: 4,
} as const

/**
 * The measurements of one round. Latencies are summed as logarithms, because a few very slow
 * responses would dominate an arithmetic mean.
 */
interface Round {
  /**
   * The number of responses that are still to be ignored, because their requests began under the
   * previous limit.
   */
  skipped: number
  fromMs: number
  count: number
  busyMs: number
  logSum: number
  logSquareSum: number
}

export class AdaptiveLimit {
  limit: number
  private readonly initial: number
  private readonly max: number
  private baselineMs = Infinity
  private round: Round
  /**
   * The limit at which the receiver last throttled. Up to that value the limit grows only slowly.
   */
  private throttledAt = 0
  private halvedMs = -Infinity

  constructor(initial: number, max: number) {
    this.initial = Math.min(initial, max)
    this.max = max
    this.limit = this.initial
    // Skip the first responses. They are the quickest ones, and would set too low a baseline.
    this.round = createRound(2 * this.initial)
  }

  recordThrottled(tookMs: number, nowMs: number): void {
    if (nowMs - tookMs <= this.halvedMs) return
    this.halvedMs = nowMs
    this.throttledAt = this.limit
    this.moveTo(Math.floor(this.limit / 2))
  }

  /** Restores at least the initial limit if the receiver has not throttled since `sinceMs`. */
  forgetThrottling(sinceMs: number): void {
    if (this.throttledAt === 0 || this.halvedMs > sinceMs) return
    this.throttledAt = 0
    if (this.limit < this.initial) this.moveTo(this.initial)
  }

  recordResponse(tookMs: number, nowMs: number): void {
    const { round } = this
    const { slackMs, samplesMin, roundMsMin } = adaptiveLimits
    if (round.skipped > 0) {
      round.skipped -= 1
      round.fromMs = nowMs
      return
    }
    const log = Math.log(tookMs + slackMs)
    round.count += 1
    round.busyMs += tookMs
    round.logSum += log
    round.logSquareSum += log * log
    if (round.count < Math.max(samplesMin, this.limit) || nowMs - round.fromMs < roundMsMin) return
    this.moveTo(this.computeNextLimit(nowMs))
  }

  private computeNextLimit(nowMs: number): number {
    const { limit, initial, round } = this
    const { floor, usedShare, shrinkage, calmRatio, queuedRatio } = adaptiveLimits
    const { lowMs, highMs } = estimateLatency(round)
    // By Little's law, this is the average number of requests in flight.
    const busy = round.busyMs / (nowMs - round.fromMs)
    const isUnloaded = limit <= floor || (busy <= floor && limit <= initial)
    this.baselineMs = isUnloaded ? highMs : Math.min(this.baselineMs, highMs)
    const shrunk = Math.floor(limit * shrinkage)
    // Shrink an unused limit towards the initial one. Nothing shows that the receiver can still
    // handle it, and the next burst would use all of it at once.
    if (busy < limit * usedShare) return Math.min(limit, Math.max(initial, shrunk))
    if (lowMs > this.baselineMs * queuedRatio) return Math.max(floor, shrunk)
    const isCalm = lowMs <= this.baselineMs * calmRatio && limit > this.throttledAt
    return Math.ceil(limit * (isCalm ? adaptiveLimits.fastGrowth : adaptiveLimits.slowGrowth))
  }

  private moveTo(limit: number): void {
    this.round = createRound(this.limit)
    this.limit = Math.max(1, Math.min(limit, this.max))
  }
}

function createRound(skipped: number): Round {
  return { skipped, fromMs: 0, count: 0, busyMs: 0, logSum: 0, logSquareSum: 0 }
}

/**
 * Returns the geometric mean of the latencies, minus and plus two standard errors. The margin keeps
 * random variation from moving the limit.
 */
function estimateLatency({ count, logSum, logSquareSum }: Round): {
  lowMs: number
  highMs: number
} {
  const mean = logSum / count
  const margin = 2 * Math.sqrt(Math.max(0, logSquareSum / count - mean * mean) / count)
  return { lowMs: Math.exp(mean - margin), highMs: Math.exp(mean + margin) }
}
