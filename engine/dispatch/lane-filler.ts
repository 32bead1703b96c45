// Moves due tasks from the leader's timing wheel into its ready lanes (the fair queues from which
// leases are granted), in bounded batches. It runs as urgent upkeep, so a burst of a million tasks
// is in the lanes within seconds, however rarely the scheduler runs. Otherwise an urgent task that
// falls due just after the burst would have to wait for the burst to drain.

import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { LeaderContext } from './pass/work-plan.ts'

/** The number of timers moved in one batch, which takes about half a millisecond. */
const collectMax = 500
const collectMin = 32

interface LaneFillerOptions extends Pick<LeaderContext, 'due' | 'clock' | 'wakeAt'> {
  readonly background: BackgroundScheduler
  readonly isActive: () => boolean
}

export class LaneFiller {
  /** Whether due timers are left, for which a further batch is scheduled. */
  isFilling = false
  private readonly options: LaneFillerOptions

  constructor(options: LaneFillerOptions) {
    this.options = options
  }

  /** Collects the tasks due at `asOfMs`, and schedules further batches if one is not enough. */
  fill(asOfMs: number): void {
    const { background, due, clock, isActive, wakeAt } = this.options
    // Every pass calls this, and a full batch would lengthen each for as long as a burst lasts. So
    // while a batch is scheduled and enough tasks are ready, a pass collects only a few. Queues
    // take turns in that, so it still finds another queue's task that has just become due.
    const limit = this.isFilling && due().readyCount >= collectMax ? collectMin : collectMax
    if (due().collectDue(limit, asOfMs) < collectMax || this.isFilling) return
    this.isFilling = true
    void background.nextUrgentSlice().then(() => {
      this.isFilling = false
      if (!isActive()) return
      this.fill(due().machine.clockMs)
      wakeAt(clock.wallMs() + 1)
    })
  }
}
