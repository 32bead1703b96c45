// Moves due tasks from the leader's timing wheel into its ready lanes (the fair queues from which
// leases are granted), in bounded batches. It runs on its own timer, so a burst of a million tasks
// is in the lanes within seconds, however rarely the scheduler runs. Otherwise an urgent task that
// falls due just after the burst would have to wait for the burst to drain.

import type { LeaderContext } from './work-plan.ts'

/** The number of timers moved in one batch, which takes about half a millisecond. */
const collectMax = 500
/** The pause after a batch, as a multiple of the batch's duration. */
const pauseFactor = 30
/** The shortest pause between two batches. */
export const collectAgainMs = 25
/**
 * The longest pause. If the process stalls during a batch, the batch seems slow, and without this
 * limit the pause would multiply the stall.
 */
export const collectAgainMsMax = 250

interface LaneFillerOptions extends Pick<LeaderContext, 'machine' | 'clock' | 'wakeAt'> {
  readonly isActive: () => boolean
}

export class LaneFiller {
  private readonly options: LaneFillerOptions
  private isFilling = false

  constructor(options: LaneFillerOptions) {
    this.options = options
  }

  /** Collects the tasks due at `asOfMs`, and schedules further batches if one is not enough. */
  fill(asOfMs: number): void {
    const { machine, clock, isActive, wakeAt } = this.options
    // The scheduler calls this at every step. If a batch is already scheduled and enough tasks are
    // ready, leave the work to that batch.
    if (this.isFilling && machine().readyCount >= collectMax) return
    const beganMs = clock.monotonicMs()
    if (machine().collectDue(collectMax, asOfMs) < collectMax || this.isFilling) return
    this.isFilling = true
    const tookMs = clock.monotonicMs() - beganMs
    const restMs = Math.min(Math.max(tookMs * pauseFactor, collectAgainMs), collectAgainMsMax)
    clock.after(restMs, () => {
      this.isFilling = false
      if (!isActive()) return
      this.fill(machine().clockMs)
      wakeAt(clock.wallMs() + 1)
    })
  }
}
