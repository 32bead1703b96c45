// Wakes the leader duties: at once when something changed, at a time when something falls due.
// Owns: the one timer of all shards.  Node's timers fire up to a millisecond early and overflow at
// 2^31 ms: whoever is woken checks the clock again, and no sleep is longer than `sleepMaxMs`.

import type { Clock, Timer } from '#base/clock'

export const sleepMaxMs = 1_000
/**
 * Runs lie at least this far apart. What falls due in between, on whichever shard, is planned in
 * one turn, so that one round carries it all: one write, one frame per peer. Measured without it,
 * at 1,000 tasks a second: two log writes and 1,900 µs of CPU for each.
 */
export const stepMs = 5
/**
 * A run that took long has much to do. The next one comes after so many times what it took, within
 * bounds: more gathers for one entry, and the event loop is free for what clients ask meanwhile.
 */
const restPerRun = 4
export const stepMsMax = 50

export interface Pumped {
  pump(): void
}

export class WakeupScheduler {
  private readonly clock: Clock
  private readonly onError: (error: unknown) => void
  private readonly due = new Set<Pumped>()
  private readonly all = new Set<Pumped>()
  private scheduled = false
  private runs = 0
  /** The next run begins then, or later. */
  private nextMs = Number.NEGATIVE_INFINITY
  private onRun: () => number = () => 0
  private timer: Timer | undefined
  private timerAtMs = Number.POSITIVE_INFINITY
  private stopped = false

  constructor(clock: Clock, onError: (error: unknown) => void) {
    this.clock = clock
    this.onError = onError
  }

  add(pumped: Pumped): void {
    this.all.add(pumped)
  }

  remove(pumped: Pumped): void {
    this.all.delete(pumped)
    this.due.delete(pumped)
  }

  /** Asked after each run how far away the next one has to lie at least, in ms. */
  watch(onRun: () => number): void {
    this.onRun = onRun
  }

  /** Pumps soon, once for all calls of this turn. */
  soon(pumped: Pumped): void {
    this.due.add(pumped)
    if (this.scheduled || this.stopped) return
    this.scheduled = true
    const nowMs = this.clock.monotonicMs()
    const waitMs = this.nextMs - nowMs
    if (waitMs <= 0) this.clock.soon(this.run)
    else this.clock.after(waitMs, this.run)
  }

  /** Pumps everyone at `wallMs`, or earlier. */
  wakeAt(wallMs: number): void {
    if (this.stopped) return
    const delayMs = Math.min(Math.max(1, Math.ceil(wallMs - this.clock.wallMs())), sleepMaxMs)
    const atMs = this.clock.monotonicMs() + delayMs
    if (atMs >= this.timerAtMs) return
    this.timer?.cancel()
    this.timerAtMs = atMs
    this.timer = this.clock.after(delayMs, this.wake)
  }

  stop(): void {
    this.stopped = true
    this.timer?.cancel()
  }

  private readonly wake = (): void => {
    this.timerAtMs = Number.POSITIVE_INFINITY
    for (const pumped of this.all) this.soon(pumped)
  }

  private readonly run = (): void => {
    this.scheduled = false
    if (this.stopped) return
    const beganMs = this.clock.monotonicMs()
    const due = [...this.due]
    this.due.clear()
    // Another one is first each time: where there are few slots the first one takes them all.
    this.runs += 1
    const first = this.runs % Math.max(due.length, 1)
    try {
      for (const pumped of [...due.slice(first), ...due.slice(0, first)]) pumped.pump()
    } catch (error) {
      this.onError(error)
    }
    const restMs = (this.clock.monotonicMs() - beganMs) * restPerRun
    this.nextMs = beganMs + Math.max(Math.min(Math.max(stepMs, restMs), stepMsMax), this.onRun())
  }
}
