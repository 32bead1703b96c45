// The health of one thing that can fail: a host, a route of a host, or a concurrency key. The
// caller passes in the time.
//
//   closed ──consecutive failures──▶ open ──pause ends──▶ half-open ──probe answered──▶ closed
//                                     ▲───────probe fails──────┘
//
//   LIMIT-8. Enough consecutive failures open a circuit. After each pause, longer every time, it
//       admits one probe, and another if that takes long. A response closes it.
//   LIMIT-9. Throttling halves a circuit's concurrency, and each round of responses adds one
//       (AIMD). The limit also wears off with time, whether or not there are requests.

export const circuitLimits = {
  /**
   * The number of consecutive failures that opens a circuit. A slow or throttled failure counts up
   * to `failureWeightMax` times.
   */
  failureThreshold: 20,
  failureWeightMax: 7,
  /** A failure counts once more for each interval of this length that the attempt took. */
  slowFailureMs: 1_000,
  /** The first pause of an open circuit; it doubles with each failed probe. */
  pauseMs: 100,
  pauseMsMax: 5_000,
  /** An unanswered probe may be a long job at a recovered host. The next one waits this long. */
  probePatienceMs: 10_000,
  /** The longest Retry-After that an open circuit honours. */
  retryAfterMsMax: 5 * 60_000,
  /** After the last throttling, the limit holds, then doubles at intervals, and then ends. */
  throttleHoldMs: 10_000,
  throttleDoublingMs: 2_500,
  throttleEndMs: 30_000,
} as const

export interface OpenState {
  readonly reason: 'SILENT' | 'THROTTLED'
  readonly sinceMs: number
  /** The end of the pause. */
  readonly untilMs: number
  readonly pauses: number
}

export interface CircuitFailure {
  readonly reason: OpenState['reason']
  readonly startedMs: number
  readonly isProbe: boolean
  readonly retryAfterMs: number
  /** The number of attempts that ran together with this one, including itself. */
  readonly concurrency: number
}

export class Circuit {
  inFlight = 0
  /** The attempts in flight, plus those that have ended and whose signal is still to come. */
  admissionCount = 0
  failures = 0
  /** It is undefined while the circuit is closed. */
  open: OpenState | undefined = undefined
  /** The start of the newest probe, while that is unanswered. */
  #probedAtMs = -Infinity
  #throttleLimit = Infinity
  #throttledAtMs = -Infinity
  #halvedAtMs = -Infinity

  /** The time from which a probe is admitted, or 0 if the circuit is closed. */
  get nextProbeMs(): number {
    if (this.open === undefined) return 0
    return Math.max(this.open.untilMs, this.#probedAtMs + circuitLimits.probePatienceMs)
  }

  /** Returns the concurrency limit that throttling has left, or Infinity. */
  limitAt(nowMs: number): number {
    if (this.#throttleLimit === Infinity) return Infinity
    const { throttleHoldMs, throttleDoublingMs, throttleEndMs } = circuitLimits
    const calmMs = nowMs - this.#throttledAtMs
    if (calmMs >= throttleEndMs) return Infinity
    return this.#throttleLimit * 2 ** (Math.max(0, calmMs - throttleHoldMs) / throttleDoublingMs)
  }

  /** Returns whether the circuit is open or throttled. */
  isRestricted(nowMs: number): boolean {
    return this.open !== undefined || this.limitAt(nowMs) < Infinity
  }

  roomAt(nowMs: number): number {
    if (this.open !== undefined) return nowMs >= this.nextProbeMs ? 1 : 0
    return Math.floor(this.limitAt(nowMs)) - this.inFlight
  }

  beginProbe(nowMs: number): void {
    this.#probedAtMs = nowMs
  }

  endProbe(startedMs: number): void {
    if (startedMs === this.#probedAtMs) this.#probedAtMs = -Infinity
  }

  /** `responseCount` is the number of the host's responses in the last second. */
  recordResponse(isProbe: boolean, responseCount: number): void {
    // This attempt started before the host requested a pause, so it does not close the circuit.
    if (this.open?.reason === 'THROTTLED' && !isProbe) return
    this.failures = 0
    this.open = undefined
    if (this.#throttleLimit === Infinity) return
    this.#throttleLimit += 1 / this.#throttleLimit
    if (this.#throttleLimit > 2 * responseCount + throttleLiftMargin) this.#throttleLimit = Infinity
  }

  /** Counts a failure, and opens the circuit or extends its pause. */
  recordFailure(failure: CircuitFailure, nowMs: number): void {
    const { reason, startedMs, isProbe, retryAfterMs } = failure
    const { failureThreshold, failureWeightMax, slowFailureMs, pauseMs, pauseMsMax } = circuitLimits
    const { open } = this
    const isThrottled = reason === 'THROTTLED'
    if (isThrottled) this.#halve(failure, nowMs)
    // Attempts that were in flight when the circuit opened add no information.
    if (open !== undefined && !isProbe) return
    const slow = 1 + Math.floor((nowMs - startedMs) / slowFailureMs)
    this.failures += isThrottled ? failureWeightMax : Math.min(slow, failureWeightMax)
    if (open === undefined && this.failures < failureThreshold) return
    const pauses = (open?.pauses ?? 0) + 1
    const growingMs = Math.min(pauseMs * 2 ** (pauses - 1), pauseMsMax)
    const askedMs = isThrottled ? Math.min(retryAfterMs, circuitLimits.retryAfterMsMax) : 0
    // Probes can overlap, and an older one must not shorten the pause that a newer one was given.
    const untilMs = Math.max(nowMs + Math.max(growingMs, askedMs), open?.untilMs ?? 0)
    this.open = { reason, sinceMs: open?.sinceMs ?? nowMs, untilMs, pauses }
    // The limit must not wear off during the pause, or the whole backlog would follow one probe.
    if (isThrottled) this.#throttledAtMs = untilMs
  }

  /** Attempts that were already in flight at the last halving do not halve the limit again. */
  #halve({ startedMs, concurrency }: CircuitFailure, nowMs: number): void {
    if (startedMs <= this.#halvedAtMs) return
    this.#throttleLimit = Math.max(1, Math.floor(Math.min(this.limitAt(nowMs), concurrency) / 2))
    this.#halvedAtMs = nowMs
    this.#throttledAtMs = Math.max(this.#throttledAtMs, nowMs)
  }
}

/** A limit is lifted once it exceeds twice the recent responses by this margin. */
const throttleLiftMargin = 32
