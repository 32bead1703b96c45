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

import type { Clock } from '#base/clock'
import { loadLimits } from './load-limits.ts'

export interface LoadSample {
  /** The share of the time since the last sample in which the thread was working. */
  readonly utilization: number
  /** The unflushed changes and the followers' unapplied entries, as shares of their bounds. */
  readonly flushes: number
  readonly entries: number
  /** The tasks that clients have created since the last sample, in batches of the window. */
  readonly createdBatches?: number
}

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
  /** The time between two steps of the schedulers. In a peak it grows until calls have room. */
  stepMs: number = loadLimits.stepMs
  readonly #clock: Clock
  #sampledAtMs: number
  #calmAtMs = Number.NEGATIVE_INFINITY
  #overloadedUntilMs = Number.NEGATIVE_INFINITY
  #lateCount = 0
  #latePerSecond = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.#sampledAtMs = clock.monotonicMs()
  }

  /** Counts attempts that have started in a shard that this node leads. */
  noteStarts(count: number, delayMs: number): void {
    if (delayMs >= loadLimits.lateMs) this.#lateCount += count
  }

  sample({ utilization, flushes, entries, createdBatches = 0 }: LoadSample): void {
    const { lateMs, latePerSecond, postponeMsMax, calmMs, saturated } = loadLimits
    const nowMs = this.#clock.monotonicMs()
    const elapsedMs = Math.max(1, nowMs - this.#sampledAtMs)
    // Even a long sample must not replace the averages, since tasks may start in only every other.
    const weight = elapsedMs / (elapsedMs + lateMs)
    this.#sampledAtMs = nowMs
    this.utilization += weight * (utilization - this.utilization)
    this.#latePerSecond += weight * ((this.#lateCount * 1_000) / elapsedMs - this.#latePerSecond)
    this.#lateCount = 0
    this.isPeak = this.isBusy && this.#latePerSecond >= latePerSecond
    if (this.isPeak) this.#calmAtMs = nowMs + calmMs
    // Peaks with no calm between them count as one, since some work waits for that calm.
    this.debts.time = this.isCalm ? 0 : Math.min(1, this.debts.time + elapsedMs / postponeMsMax)
    this.debts.flushes = Math.min(1, flushes)
    this.debts.entries = Math.min(1, entries)
    if (!this.isCalm && this.utilization >= saturated) this.#overloadedUntilMs = nowMs + calmMs
    this.stepMs = this.isPeak
      ? this.#scaleStep(utilization, createdBatches / elapsedMs)
      : loadLimits.stepMs
  }

  #scaleStep(utilization: number, createdBatchesPerMs: number): number {
    const { peakStepMs, batchMsMax, saturated, growth } = loadLimits
    const excess = Math.max(-1, (utilization - saturated) / (1 - saturated))
    // Each batch that clients create brings a step of its own (PEAK-4).
    const longestMs = 1 / (1 / batchMsMax + createdBatchesPerMs)
    return Math.max(Math.min(this.stepMs * growth ** excess, longestMs), peakStepMs)
  }

  /** How near the postponed work is to any of its bounds, from 0 to 1. */
  get debt(): number {
    return Math.max(this.debts.flushes, this.debts.entries)
  }

  /** How much of its usual claim upkeep has. A peak takes all, and slowly returns it (PEAK-2). */
  get upkeepClaim(): number {
    return this.isPeak ? this.debts.time ** 2 : 1
  }

  /** The share of the thread that upkeep may use because nothing else wants it. */
  get spare(): number {
    return this.upkeepClaim * (1 - this.utilization)
  }

  /** The milliseconds that upkeep earns for each millisecond in which it waits. */
  get upkeepRatio(): number {
    const { upkeepRatioMin, upkeepRatioMax, peakDebtPower } = loadLimits
    const power = peakDebtPower - (peakDebtPower - 1) * this.upkeepClaim
    // A follower applies what exceeds its bound anyway, so a young peak may borrow all of that.
    const debt = Math.max(this.debts.flushes, this.debts.entries * this.upkeepClaim)
    return Math.max(upkeepRatioMin, this.spare, upkeepRatioMax * debt ** power)
  }

  /** Whether the debt is so small that flushes and followers leave the minimum to other upkeep. */
  get isBorrowing(): boolean {
    return this.isPostponing && this.upkeepRatio === loadLimits.upkeepRatioMin
  }

  /** Whether a peak has just saturated the thread, which explains why the node is slow (NODE-8). */
  get isOverloaded(): boolean {
    return this.#clock.monotonicMs() < this.#overloadedUntilMs
  }

  get isBusy(): boolean {
    return this.utilization >= loadLimits.busy
  }

  get isCalm(): boolean {
    return this.#clock.monotonicMs() >= this.#calmAtMs
  }

  /** Whether work that can wait should do so now (PEAK-1, PEAK-2). */
  get isPostponing(): boolean {
    return this.isPeak && this.debts.time < 1
  }

  /** Whether work that cannot be interrupted, such as a scrub, may begin. */
  get allowsLongWork(): boolean {
    return this.isCalm || this.debts.time === 1
  }
}
