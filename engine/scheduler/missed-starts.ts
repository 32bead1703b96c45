// Tracks the start deadlines and maximum ages of tasks that wait for pull workers, and proposes to
// end those that no worker took in time. The state machine checks each task again when the entry is
// applied.

import { commandToFields } from '#engine/shard/codec/command-codec'
import { computeLatestStartMs, isTooLateToStart, type TaskRecord } from '#machine'
import { itemBytes, type LeaderContext, type WorkPlan } from './work-plan.ts'

/** Minimum time between two scans for missed start deadlines. */
export const scanIntervalMs = 250
/** The maximum number of tasks that one log entry expires. */
export const missedPerEntryMax = 256
/** Tasks that no longer wait are forgotten at this count, and then whenever it has doubled. */
const sweepFrom = 4_096

export class MissedStarts {
  private readonly options: Pick<LeaderContext, 'machine' | 'clock' | 'wakeAt'>
  /** Deadlines on the shard clock, keyed by task key. Each is removed once it has passed. */
  private readonly deadlines = new Map<string, number>()
  /** No deadline is earlier than this, so no scan is needed until then. */
  private earliestMs = Infinity
  private scanAtMs = 0
  private sweepAt = sweepFrom

  constructor(options: MissedStarts['options']) {
    this.options = options
  }

  note(task: TaskRecord): void {
    const machine = this.options.machine()
    const deadlineMs = computeLatestStartMs(task, machine.level)
    if (deadlineMs === Infinity) return
    // Nearly every retry has a deadline that is days away, and finds a worker long before it.
    if (this.deadlines.size >= this.sweepAt) {
      for (const key of this.deadlines.keys()) {
        if (machine.heldAt(key) === undefined) this.deadlines.delete(key)
      }
      this.sweepAt = Math.max(sweepFrom, 2 * this.deadlines.size)
    }
    this.setDeadline(task.key, deadlineMs)
  }

  plan(asOfMs: number): WorkPlan | undefined {
    const { clock, wakeAt } = this.options
    const nowMs = clock.monotonicMs()
    if (this.deadlines.size === 0 || nowMs < this.scanAtMs) return undefined
    this.scanAtMs = nowMs + scanIntervalMs
    const { keys, nextMs } = this.scan(asOfMs)
    this.earliestMs = nextMs ?? Infinity
    if (nextMs !== undefined) {
      wakeAt(clock.wallMs() + Math.max(scanIntervalMs, nextMs - asOfMs + 1))
    }
    if (keys.length === 0) return undefined
    return {
      commands: [commandToFields({ type: 'ExpireTasks', keys })],
      bytes: keys.length * itemBytes,
      settle: (error) => {
        if (error === undefined) return
        for (const key of keys) this.setDeadline(key, asOfMs - 1)
      },
    }
  }

  private setDeadline(key: string, deadlineMs: number): void {
    this.deadlines.set(key, deadlineMs)
    this.earliestMs = Math.min(this.earliestMs, deadlineMs)
  }

  private scan(asOfMs: number): { readonly keys: string[]; readonly nextMs: number | undefined } {
    if (asOfMs < this.earliestMs) return { keys: [], nextMs: this.earliestMs }
    const machine = this.options.machine()
    const keys: string[] = []
    let loadingCount = 0
    let nextMs: number | undefined
    for (const [key, deadlineMs] of this.deadlines) {
      if (deadlineMs >= asOfMs) {
        nextMs = Math.min(nextMs ?? deadlineMs, deadlineMs)
        continue
      }
      if (keys.length + loadingCount === missedPerEntryMax) return { keys, nextMs: asOfMs }
      if (machine.ahead.requestIfOnDisk(key)) {
        loadingCount += 1
        nextMs = asOfMs
        continue
      }
      this.deadlines.delete(key)
      const task = machine.readTask(key)
      if (task !== undefined && isTooLateToStart(task, asOfMs, machine.level)) keys.push(key)
    }
    return { keys, nextMs }
  }
}
