// The clock of a test cluster, which stands still until time-driver.ts moves it. It keeps the time,
// the timers, and the next time at which the node expects work.
//
// A timer fires when the clock passes it, or when its delay has gone by in real time, whichever
// comes first. So the node keeps polling, batching and answering while its time stands still.

import { assert } from '#base/assert'
import { type Clock, nextTurn, systemClock, type Timer } from '#base/clock'

/** Monotonic time starts at one day, because the node treats 0 as "long ago". */
const monotonicStartMs = 86_400_000

interface PendingTimer extends Timer {
  readonly delayMs: number
  /** The monotonic time at which the timer is due. */
  readonly atMs: number
  readonly fire: () => void
}

export class ManualClock implements Clock {
  /** The clock for API calls. It also counts real time between advances, so that long polls end. */
  readonly forCallers: Clock
  private nowMs: number
  private elapsedMs = monotonicStartMs
  private readonly timers = new Set<PendingTimer>()
  private turnsPending = 0
  private expected = Number.POSITIVE_INFINITY
  private idle = { totalMs: 0, sinceMs: systemClock.monotonicMs() as number | undefined }
  private isStopped = false

  constructor(startMs: number) {
    this.nowMs = startMs
    const { wallMs, latestMs, after, soon } = this
    const monotonicMs = (): number => this.elapsedMs + this.idleMs()
    this.forCallers = { wallMs, latestMs, after, soon, monotonicMs }
  }

  readonly monotonicMs = (): number => this.elapsedMs
  readonly wallMs = (): number => this.nowMs
  /** This clock is exact, so a delay of an hour is over after exactly an hour. */
  readonly latestMs = (): number => this.nowMs

  readonly after = (delayMs: number, act: () => void): Timer => {
    if (this.isStopped) return { cancel: () => {} }
    const cancel = (): void => {
      this.timers.delete(timer)
      real.cancel()
    }
    const fire = (): void => {
      if (!this.timers.has(timer)) return
      cancel()
      act()
    }
    const real = systemClock.after(delayMs, fire)
    const timer: PendingTimer = { delayMs, atMs: this.elapsedMs + delayMs, fire, cancel }
    this.timers.add(timer)
    return timer
  }

  readonly soon = (act: () => void): void => {
    this.turnsPending += 1
    systemClock.soon(() => {
      this.turnsPending -= 1
      act()
    })
  }

  expect(wallMs: number): void {
    if (wallMs > this.nowMs) this.expected = Math.min(this.expected, Math.ceil(wallMs))
  }

  /**
   * The earliest time at which the node expects work. Later times are not kept, because the node
   * announces them again whenever it looks for work.
   */
  get expectedMs(): number {
    return this.expected
  }

  /** Sets the time and fires the timers that it passes. A periodic one fires once, late. */
  moveTo(wallMs: number): void {
    assert(wallMs >= this.nowMs, 'the clock never goes back')
    const stepMs = wallMs - this.nowMs
    this.nowMs = wallMs
    if (this.expected <= wallMs) this.expected = Number.POSITIVE_INFINITY
    this.elapse(stepMs)
  }

  /** Advances only the monotonic clock, which does not affect any stored timestamp. */
  elapse(ms: number): void {
    this.elapsedMs += ms
    this.fireAll(({ atMs }) => atMs <= this.elapsedMs)
  }

  /** Fires the timers of at most `delayMsMax` now, as if their delay had gone by in real time. */
  fireShortTimers(delayMsMax: number): void {
    this.fireAll(({ delayMs }) => delayMs <= delayMsMax)
  }

  /** Resolves when nothing is left to do without a timer or the network. */
  async whenDrained(): Promise<void> {
    do await nextTurn(systemClock)
    while (this.turnsPending > 0)
  }

  /** Stops `forCallers` from counting real time while `act` runs, so that runs are repeatable. */
  async withoutRealTime(act: () => Promise<void>): Promise<void> {
    this.idle = { totalMs: this.idleMs(), sinceMs: undefined }
    try {
      await act()
    } finally {
      this.idle.sinceMs = systemClock.monotonicMs()
    }
  }

  stop(): void {
    this.isStopped = true
    for (const timer of this.timers) timer.cancel()
  }

  private idleMs(): number {
    const { totalMs, sinceMs } = this.idle
    return sinceMs === undefined ? totalMs : totalMs + systemClock.monotonicMs() - sinceMs
  }

  private fireAll(isDue: (timer: PendingTimer) => boolean): void {
    const due = [...this.timers].filter(isDue).sort((a, b) => a.atMs - b.atMs)
    for (const timer of due) timer.fire()
  }
}
