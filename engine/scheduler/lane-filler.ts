// Moves what is due from a leader's wheel into its ready lanes, a bounded number in each turn.
// Owns: how fast.  Does not: know what waits in the lanes (machine/ready.ts) or take from them.
// A herd of a million is in the lanes after seconds, however far apart the steps of the duties lie:
// what is urgent, and due after a herd, must not wait until the herd has left.

import type { Clock } from '#base/clock'
import type { Machine } from '#machine'

/** Timers that are moved in one turn, which takes about half a millisecond. */
const collectMax = 500
/** The next ones follow after so many times what a turn took. */
const restPerTurn = 30
/** Between two turns, at least. */
export const collectAgainMs = 25
/** And at most: a process may stand still within a turn, and a herd must not wait for that. */
export const collectAgainMsMax = 250

export interface LaneFillerOptions {
  readonly machine: () => Machine
  readonly clock: Clock
  readonly isActive: () => boolean
  /** The duties are to look at the lanes again. */
  readonly wakeAt: (wallMs: number) => void
}

export class LaneFiller {
  private readonly o: LaneFillerOptions
  private isFilling = false

  constructor(options: LaneFillerOptions) {
    this.o = options
  }

  /** Collects what is due as of `asOfMs`; what is too much for one turn follows on its own. */
  fill(asOfMs: number): void {
    const { machine, clock, isActive, wakeAt } = this.o
    // The duties ask at each step: what they have will do until the next turn.
    if (this.isFilling && machine().readyCount >= collectMax) return
    const beganMs = clock.monotonicMs()
    if (machine().collectDue(collectMax, asOfMs) < collectMax || this.isFilling) return
    this.isFilling = true
    const tookMs = clock.monotonicMs() - beganMs
    const restMs = Math.min(Math.max(tookMs * restPerTurn, collectAgainMs), collectAgainMsMax)
    clock.after(restMs, () => {
      this.isFilling = false
      if (!isActive()) return
      this.fill(machine().clockMs)
      wakeAt(clock.wallMs() + 1)
    })
  }
}
