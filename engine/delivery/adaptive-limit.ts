// Finds how many concurrent requests a receiver takes without queueing them, from their latency,
// as TCP Vegas finds a window. Time is an argument.
//   LIMIT-17. The limit grows only while it is used and latency stays near its baseline. Higher
//       latency shrinks it, and throttling halves it once for all requests that were in flight.

export const adaptiveLimits = {
  /** A round lasts this long, and for this many responses or one per connection. */
  roundMsMin: 100,
  samplesMin: 16,
  /** Added to each latency, so that the jitter of a fast receiver is no signal. */
  slackMs: 10,
  /** Latency over the baseline: fast growth below the first, shrinking above the second. */
  calmRatio: 1.2,
  queuedRatio: 1.5,
  fastGrowth: 1.5,
  slowGrowth: 1.05,
  shrinkage: 0.7,
  /** The limit is used if this share of it is busy on average. */
  usedShare: 0.6,
  /** Latency that stays high with so few requests is not their doing: it is the new baseline. */
  floor: 4,
} as const

/** Sums of logarithms, because a few very slow responses would dominate a plain mean. */
interface Round {
  /** Responses still to be ignored: their requests began under the previous limit. */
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
  /** Up to the limit that was last throttled, growth is slow. */
  private throttledAt = 0
  private halvedMs = -Infinity

  constructor(initial: number, max: number) {
    this.initial = Math.min(initial, max)
    this.max = max
    this.limit = this.initial
    // The quickest responses come first, and would set too low a baseline.
    this.round = roundAfter(2 * this.initial)
  }

  throttled(tookMs: number, nowMs: number): void {
    if (nowMs - tookMs <= this.halvedMs) return
    this.halvedMs = nowMs
    this.throttledAt = this.limit
    this.moveTo(Math.floor(this.limit / 2))
  }

  answered(tookMs: number, nowMs: number): void {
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
    this.moveTo(this.afterRound(nowMs))
  }

  private afterRound(nowMs: number): number {
    const { limit, initial, round } = this
    const { floor, usedShare, shrinkage, calmRatio, queuedRatio } = adaptiveLimits
    const { lowMs, highMs } = latencyOf(round)
    // Little's law.
    const busy = round.busyMs / (nowMs - round.fromMs)
    const isUnloaded = limit <= floor || (busy <= floor && limit <= initial)
    this.baselineMs = isUnloaded ? highMs : Math.min(this.baselineMs, highMs)
    const shrunk = Math.floor(limit * shrinkage)
    // An unused limit proves nothing, and must not meet the next burst at its full height.
    if (busy < limit * usedShare) return Math.min(limit, Math.max(initial, shrunk))
    if (lowMs > this.baselineMs * queuedRatio) return Math.max(floor, shrunk)
    const isCalm = lowMs <= this.baselineMs * calmRatio && limit > this.throttledAt
    return Math.ceil(limit * (isCalm ? adaptiveLimits.fastGrowth : adaptiveLimits.slowGrowth))
  }

  private moveTo(limit: number): void {
    this.round = roundAfter(this.limit)
    this.limit = Math.max(1, Math.min(limit, this.max))
  }
}

function roundAfter(skipped: number): Round {
  return { skipped, fromMs: 0, count: 0, busyMs: 0, logSum: 0, logSquareSum: 0 }
}

/** The geometric mean, two standard errors down and up: chance alone must not move the limit. */
function latencyOf({ count, logSum, logSquareSum }: Round): { lowMs: number; highMs: number } {
  const mean = logSum / count
  const margin = 2 * Math.sqrt(Math.max(0, logSquareSum / count - mean * mean) / count)
  return { lowMs: Math.exp(mean - margin), highMs: Math.exp(mean + margin) }
}
