// Adaptive rate limit on attempt starts, which keeps client latency low during a burst of tasks.
// A call passes through several event loops, and a burst would keep them all busy. While there are
// both callers and a burst, a timer samples event loop delay; when it is too high, fewer tasks
// start, in fewer and cheaper batches. Without callers a burst drains at full speed. Delay is
// measured rather than loop utilization because other work, such as compactions, may hold the CPUs.
// Measurements: docs/internals/decisions/0025-bursts-are-paced.md.

import type { Clock } from '#base/clock'
import type { SlowStart } from './slow-start.ts'

/** This many due tasks are a burst. Fewer start at once, regardless of callers. */
export const burstMin = 2_000
/** A burst ends when this many are left. */
const remnant = 500
/** A call within this time counts as a waiting client. */
export const callersMs = 1_000
/** Target mean event loop delay while clients are calling. */
export const delayMsMax = 2.5
/** The same for a single node, where a call passes three event loops instead of seven. */
export const delayAloneMsMax = 4
/** The target delay doubles each time a burst has been throttled this long … */
export const delayDoublingMs = 600_000
/** … up to this factor. */
const delayFactorMax = 8
/** The lowest rate, so that constant client load cannot starve due tasks. */
export const rateMin = 500
/** The rate also stays above this multiple of the usual rate before the burst. */
const usualFactor = 1.5
/** Window over which the usual rate is measured. */
export const usualMs = 10_000
/** Time constant of the moving average of the delay. */
const memoryMs = 100
/**
 * A delay of this multiple of the target is a stall: something else, such as garbage collection,
 * holds the CPUs. Starts pause until it ends, then resume at the previous rate.
 */
const stallFactor = 4
/** A stall pauses starts for at most this long; then `rateMin` applies. */
const stallMsMax = 400
/** The share of all time for which stalls may pause starts. */
const stallShareMax = 0.04
/** Sampling interval of the event loop delay. */
const sampleMs = 5
/** The rate's logarithm changes by at most so much a second. */
const shrinkPerSecond = 4
const shrinkInStallPerSecond = 1
const growPerSecond = 1.5
/** Growth until the delay first exceeds the target. */
const searchPerSecond = 4
/** Unused rate accumulates for at most this long. */
const savedMs = 200
/** Longest interval between batches while throttled. */
export const heldStepMsMax = 100
/** Target batch size: more would wait for executor slots. */
const startsPerStep = 200

/** While starts are limited. */
interface Pace {
  readonly fromMs: number
  /** Starts a second. */
  rate: number
  /** Token bucket: available starts, and the time of the last refill. */
  saved: number
  savedAtMs: number
  /** When the limit last held a start back. */
  heldMs: number
  /** The delay has not exceeded the target yet. */
  isSearching: boolean
  sampledMs: number
  /** The mean delay and its initial target. */
  delayMs: number
  readonly delayMsMax: number
  /** Remaining budget for pausing starts during stalls. */
  stallMsLeft: number
}

interface AdaptiveRateOptions {
  /** How many tasks are due and could be started here. */
  readonly waiting: () => number
  readonly isAlone: () => boolean
  readonly slowStart?: SlowStart
}

export class AdaptiveRate {
  private readonly clock: Clock
  private readonly o: AdaptiveRateOptions
  private isBurst = false
  private pace: Pace | undefined
  private calledMs = Number.NEGATIVE_INFINITY
  private isHeld = false
  /** Starts a second while there is no burst. */
  private usual = 0
  private counted = { fromMs: 0, starts: 0 }

  constructor(clock: Clock, options: AdaptiveRateOptions) {
    this.clock = clock
    this.o = options
  }

  /** How many may be started now; Infinity: as many as the executor takes. */
  room(nowMs: number): number {
    return Math.min(this.roomBesideClients(nowMs), this.o.slowStart?.room(nowMs) ?? Infinity)
  }

  private roomBesideClients(nowMs: number): number {
    const pace = this.look(nowMs)
    if (pace === undefined) return Number.POSITIVE_INFINITY
    const inStall = pace.stallMsLeft > 0 ? 0 : this.rateFloor
    const rate = isStall(pace) ? inStall : pace.rate
    const earned = ((nowMs - pace.savedAtMs) * rate) / 1_000
    pace.saved = Math.min(pace.saved + earned, (rate * savedMs) / 1_000)
    pace.savedAtMs = nowMs
    return Math.floor(pace.saved)
  }

  /** More could be started than there was room for. */
  heldBack(): void {
    this.isHeld = true
    if (this.pace !== undefined) this.pace.heldMs = this.clock.monotonicMs()
  }

  started(): void {
    this.o.slowStart?.started()
    if (this.pace !== undefined) this.pace.saved -= 1
    else if (!this.isBurst) this.counted.starts += 1
  }

  /** Called after each scheduler run. Returns the ms until the next batch; 0 if not throttled. */
  stepped(nowMs: number, hasCallers: boolean): number {
    const { isHeld, pace } = this
    this.isHeld = false
    if (hasCallers) this.calledMs = nowMs
    const rate = Math.min(pace?.rate ?? Infinity, this.o.slowStart?.rate ?? Infinity)
    if (!isHeld || rate === Infinity) return 0
    return Math.min(heldStepMsMax, (startsPerStep * 1_000) / rate)
  }

  /** Starts or ends throttling, which needs both a burst and callers. */
  private look(nowMs: number): Pace | undefined {
    const isBurst = this.o.waiting() >= (this.isBurst ? remnant : burstMin)
    if (isBurst || this.isBurst) this.counted = { fromMs: nowMs, starts: 0 }
    else this.learnUsual(nowMs)
    this.isBurst = isBurst
    if (!isBurst || nowMs - this.calledMs > callersMs) this.pace = undefined
    else if (this.pace === undefined) {
      this.pace = {
        ...{ fromMs: nowMs, rate: this.rateFloor, saved: 0, savedAtMs: nowMs, heldMs: nowMs },
        ...{ isSearching: true, sampledMs: nowMs, delayMs: 0, stallMsLeft: stallMsMax },
        delayMsMax: this.o.isAlone() ? delayAloneMsMax : delayMsMax,
      }
      this.sampleLater(this.pace)
    }
    return this.pace
  }

  private learnUsual(nowMs: number): void {
    const { fromMs, starts } = this.counted
    if (nowMs - fromMs < usualMs) return
    this.usual = (starts * 1_000) / (nowMs - fromMs)
    this.counted = { fromMs: nowMs, starts: 0 }
  }

  private get rateFloor(): number {
    return Math.max(rateMin, this.usual * usualFactor)
  }

  private sampleLater(pace: Pace): void {
    this.clock.after(sampleMs, () => {
      const nowMs = this.clock.monotonicMs()
      // A newer `Pace` has its own timer.
      if (this.look(nowMs) !== pace) return
      const passedMs = nowMs - pace.sampledMs
      const lateMs = Math.max(0, passedMs - sampleMs)
      pace.sampledMs = nowMs
      pace.delayMs += (lateMs - pace.delayMs) * (1 - Math.exp(-passedMs / memoryMs))
      const gainedMs = isStall(pace) ? -passedMs : passedMs * stallShareMax
      pace.stallMsLeft = Math.min(Math.max(0, pace.stallMsLeft + gainedMs), stallMsMax)
      this.adapt(pace, passedMs)
      this.sampleLater(pace)
    })
  }

  private adapt(pace: Pace, passedMs: number): void {
    const spare = Math.max(-1, 1 - pace.delayMs / allowedMs(pace))
    if (spare < 0) pace.isSearching = false
    // Where receivers or slots are the limit, the rate says nothing.
    else if (pace.sampledMs - pace.heldMs > 2 * heldStepMsMax) return
    const grow = pace.isSearching ? searchPerSecond : growPerSecond
    const shrink = isStall(pace) ? shrinkInStallPerSecond : shrinkPerSecond
    const change = spare * (spare < 0 ? shrink : grow)
    pace.rate = Math.max(this.rateFloor, pace.rate * Math.exp((change * passedMs) / 1_000))
  }
}

function allowedMs({ fromMs, sampledMs, delayMsMax }: Pace): number {
  return delayMsMax * Math.min(2 ** ((sampledMs - fromMs) / delayDoublingMs), delayFactorMax)
}

function isStall(pace: Pace): boolean {
  return pace.delayMs > stallFactor * allowedMs(pace)
}
