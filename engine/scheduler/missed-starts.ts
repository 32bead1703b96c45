// Tracks the start deadlines of tasks that wait for pull workers, and proposes to expire those that
// no worker took in time. The state machine checks each task again when the entry is applied.

import { commandToFields } from '#engine/shard/codec/command-codec'
import { dueAtMs, hasMissedStartDeadline, isUnstarted, type TaskRecord } from '#machine'
import { itemBytes, type LeaderContext, type WorkPlan } from './work-plan.ts'

/** Minimum time between two scans for missed start deadlines. */
export const scanIntervalMs = 250
/** The maximum number of tasks that one log entry expires. */
export const missedPerEntryMax = 256

export class MissedStarts {
  private readonly options: Pick<LeaderContext, 'machine' | 'clock' | 'wakeAt'>
  /** Deadlines on the shard clock, keyed by task key. Each is removed once it has passed. */
  private readonly deadlines = new Map<string, number>()
  private scanAtMs = 0

  constructor(options: MissedStarts['options']) {
    this.options = options
  }

  note(task: TaskRecord): void {
    const { key, definition } = task
    const { startDeadlineMs } = definition
    if (startDeadlineMs === 0 || !isUnstarted(task)) return
    this.deadlines.set(key, dueAtMs(definition) + startDeadlineMs)
  }

  plan(asOfMs: number): WorkPlan | undefined {
    const { clock, wakeAt } = this.options
    const nowMs = clock.monotonicMs()
    if (this.deadlines.size === 0 || nowMs < this.scanAtMs) return undefined
    this.scanAtMs = nowMs + scanIntervalMs
    const { keys, nextMs } = this.scan(asOfMs)
    if (nextMs !== undefined) {
      wakeAt(clock.wallMs() + Math.max(scanIntervalMs, nextMs - asOfMs + 1))
    }
    if (keys.length === 0) return undefined
    return {
      commands: [commandToFields({ type: 'ExpireTasks', keys })],
      bytes: keys.length * itemBytes,
      settle: (error) => {
        if (error === undefined) return
        for (const key of keys) this.deadlines.set(key, asOfMs - 1)
      },
    }
  }

  private scan(asOfMs: number): { readonly keys: string[]; readonly nextMs: number | undefined } {
    const machine = this.options.machine()
    const keys: string[] = []
    let nextMs: number | undefined
    for (const [key, deadlineMs] of this.deadlines) {
      if (deadlineMs >= asOfMs) {
        nextMs = Math.min(nextMs ?? deadlineMs, deadlineMs)
        continue
      }
      if (keys.length === missedPerEntryMax) return { keys, nextMs: asOfMs }
      this.deadlines.delete(key)
      const task = machine.readTask(key)
      if (task !== undefined && hasMissedStartDeadline(task, asOfMs)) keys.push(key)
    }
    return { keys, nextMs }
  }
}
