// Measures how busy a node's main thread is, and how much work the node has postponed. Calls and
// Raft's messages run as they arrive. The other files of this folder divide the remaining time.
//
//   utilization ──▶ dispatch-window.ts   how many tasks may be starting at once
//     + late starts = peak ──▶ producer-wait.ts   how long producers should wait
//         + debt ──▶ upkeep-, scan- and removal-budget.ts   how much other work runs
//
//   PEAK-1. A node is in a peak only while its thread is busy and many tasks start late. A backlog
//       that leaves it idle, as behind slow workers or a slow disk, therefore postpones nothing.
//   PEAK-2. A peak loses its priority as it lasts, so no load postpones work for ever.
//   PEAK-8. After a peak, upkeep regains its claim gradually. The debt is highest just then, and
//       repaying it at full speed would make calls slower than they were in the peak.

import type { Clock } from '#base/clock'
import { loadLimits } from './load-limits.ts'

export interface LoadSample {
  /** The share of the time since the last sample in which the thread was working. */
  readonly utilization: number
  /** The CPU time that the thread has used since its start. */
  readonly cpuMs?: number
  /** The unflushed changes and the followers' unapplied entries, as shares of their bounds. */
  readonly flushes: number
  readonly entries: number
  /** The tasks that clients have created since the last sample, in batches of the window. */
  readonly createdBatches?: number
}

/** The classes of work that can wait. A caller names its class when it asks `defers`. */
export type WorkClass =
  /** Flushes, and followers' backlogs. They wait in a peak only as long as the debt is small. */
  | 'repayment'
  /** Work that can stop at any time, such as a backfill. It waits for the end of a peak. */
  | 'interruptible'
  /** Work such as a scrub. It waits until it is unlikely that the peak resumes. */
  | 'uninterruptible'
  /** Giving up leaderships. A node that its peak saturates would only pass it on (NODE-8). */
  | 'handover'

export class LoadMeter {
  /** The recent utilization of the main thread, from 0 to 1. */
  utilization = 0
  /** The two parts of the debt, and the length of the peak, each as a share of its bound. */
  readonly debts: Record<'flushes' | 'entries' | 'time', number> = {
    flushes: 0,
    entries: 0,
    time: 0,
  }
  isPeak = false
  /** The time between two passes of the schedulers. In a peak it grows until calls have room. */
  passIntervalMs: number = loadLimits.passIntervalMs
  /** How long newly due tasks and results wait to share a pass, or 0 if they do not (PEAK-9). */
  batchMs = 0
  readonly #clock: Clock
  #sampledAtMs: number
  #calmAtMs = Number.NEGATIVE_INFINITY
  #overloadedUntilMs = Number.NEGATIVE_INFINITY
  /** The share of `postponeMsMax` that the latest peak had lasted when it was last seen. */
  #peakAge = 0
  /** The time since that peak, in multiples of its length. */
  #rest = Number.POSITIVE_INFINITY
  #lateCount = 0
  #cpu = { atMs: Number.NEGATIVE_INFINITY, usedMs: 0 }
  #workingUntilMs = Number.NEGATIVE_INFINITY
  #latePerSecond = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.#sampledAtMs = clock.monotonicMs()
  }

  /** Counts attempts that have started in a shard that this node leads. */
  noteStarts(count: number, delayMs: number): void {
    if (delayMs >= loadLimits.lateMs) this.#lateCount += count
  }

  sample({ utilization, cpuMs = 0, flushes, entries, createdBatches = 0 }: LoadSample): void {
    const { lateMs, latePerSecond, postponeMsMax, calmMs, saturated } = loadLimits
    const nowMs = this.#clock.monotonicMs()
    const elapsedMs = Math.max(1, nowMs - this.#sampledAtMs)
    // Even a long sample must not replace the averages, since tasks may start in only every other.
    const weight = elapsedMs / (elapsedMs + lateMs)
    this.#sampledAtMs = nowMs
    this.utilization += weight * (utilization - this.utilization)
    this.#latePerSecond += weight * ((this.#lateCount * 1_000) / elapsedMs - this.#latePerSecond)
    this.#lateCount = 0
    this.#measureWork(nowMs, cpuMs)
    this.isPeak = this.#isBusy && this.#latePerSecond >= latePerSecond
    if (this.isPeak) this.#calmAtMs = nowMs + calmMs
    // Peaks with no calm between them count as one, since some work waits for that calm.
    this.debts.time = this.#isCalm ? 0 : Math.min(1, this.debts.time + elapsedMs / postponeMsMax)
    if (this.isPeak) this.#peakAge = this.debts.time
    this.#rest = this.isPeak ? 0 : this.#rest + elapsedMs / (this.#peakAge * postponeMsMax)
    this.debts.flushes = Math.min(1, flushes)
    this.debts.entries = Math.min(1, entries)
    if (!this.#isCalm && this.utilization >= saturated) this.#overloadedUntilMs = nowMs + calmMs
    // Each batch that clients create brings a pass of its own (PEAK-4).
    const longestMs = 1 / (1 / loadLimits.batchMsMax + createdBatches / elapsedMs)
    this.passIntervalMs = this.isPeak
      ? this.#scalePassInterval(utilization, longestMs)
      : loadLimits.passIntervalMs
    // The wait rises with the square, so that a node which is nearly idle stays prompt.
    const batchMs = longestMs * Math.min(1, this.utilization / saturated) ** 2
    this.batchMs = batchMs > this.passIntervalMs ? batchMs : 0
  }

  /**
   * Whether the thread has lately been full of its own work, of whatever kind. A starved thread has
   * no idle time either, but gets little CPU time.
   */
  get isWorkingHard(): boolean {
    return this.#clock.monotonicMs() < this.#workingUntilMs
  }

  #measureWork(nowMs: number, usedMs: number): void {
    const { cpuWindowMs, saturated, starvedCpuShare, calmMs } = loadLimits
    const elapsedMs = nowMs - this.#cpu.atMs
    if (elapsedMs < cpuWindowMs) return
    const isStarved = usedMs - this.#cpu.usedMs < starvedCpuShare * elapsedMs
    if (this.utilization >= saturated && !isStarved) this.#workingUntilMs = nowMs + calmMs / 2
    this.#cpu = { atMs: nowMs, usedMs }
  }

  #scalePassInterval(utilization: number, longestMs: number): number {
    const { peakPassIntervalMs, saturated, growth } = loadLimits
    const excess = Math.max(-1, (utilization - saturated) / (1 - saturated))
    return Math.max(Math.min(this.passIntervalMs * growth ** excess, longestMs), peakPassIntervalMs)
  }

  /** How near the postponed work is to any of its bounds, from 0 to 1. */
  get debt(): number {
    return Math.max(this.debts.flushes, this.debts.entries)
  }

  /** Returns whether work of this class should wait now (PEAK-1, PEAK-2). */
  defers(work: WorkClass): boolean {
    const hasPriority = this.debts.time < 1
    switch (work) {
      case 'repayment':
        return this.defers('interruptible') && this.upkeepRatio === loadLimits.upkeepRatioMin
      case 'interruptible':
        return this.isPeak && hasPriority
      case 'uninterruptible':
        return !this.#isCalm && hasPriority
      case 'handover':
        return this.#clock.monotonicMs() < this.#overloadedUntilMs
    }
  }

  // ---- for the budgets in this folder

  /** How much of its usual claim upkeep has. A peak takes all, and slowly returns it (PEAK-2). */
  get upkeepClaim(): number {
    return this.#regainWithin(loadLimits.recoveryPeaks)
  }

  /** The share of the thread that upkeep may use because nothing else wants it. */
  get spare(): number {
    return this.#regainWithin(loadLimits.spareRecoveryPeaks) * (1 - this.utilization)
  }

  /** The milliseconds that upkeep earns for each millisecond in which it waits. */
  get upkeepRatio(): number {
    const { upkeepRatioMin, upkeepRatioMax, peakDebtPower } = loadLimits
    const power = peakDebtPower - (peakDebtPower - 1) * this.upkeepClaim
    // A follower applies what exceeds its bound anyway, so a young peak may borrow all of that.
    const debt = Math.max(this.debts.flushes, this.debts.entries * this.upkeepClaim)
    return Math.max(upkeepRatioMin, this.spare, upkeepRatioMax * debt ** power)
  }

  /** Whether upkeep may run without having earned the time (PEAK-3, PEAK-8). */
  get isUpkeepFree(): boolean {
    return !this.#isBusy && this.upkeepClaim === 1
  }

  /** Returns a share that rises from its value in the peak to 1, within `peaks` of its lengths. */
  #regainWithin(peaks: number): number {
    return Math.min(1, this.#peakAge ** 2 + this.#rest / peaks)
  }

  get #isBusy(): boolean {
    return this.utilization >= loadLimits.busy
  }

  get #isCalm(): boolean {
    return this.#clock.monotonicMs() >= this.#calmAtMs
  }
}
