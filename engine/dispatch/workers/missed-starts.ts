// Tracks the start deadlines and maximum ages of tasks that wait for pull workers, and proposes to
// end those that no worker took in time. The state machine checks each task again when the entry is
// applied.

import type { ActivePauses } from '#engine/catalog/active-pauses'
import { commandToFields } from '#engine/shard/codec/command-codec'
import {
  computeLatestStartMs,
  isTooLateToStart,
  type DueRow,
  type TaskRecord,
  TimingWheel,
} from '#machine'
import { findPausedRuns } from '../pass/paused-runs.ts'
import type { TimeSlice } from '../pass/time-slice.ts'
import { itemBytes, type LeaderContext, type WorkPlan } from '../pass/work-plan.ts'

/** The time between two complete scans for missed start deadlines. */
export const scanIntervalMs = 250
/** The maximum number of tasks that one log entry expires. */
export const missedPerEntryMax = 256
/** Tasks that no longer wait are forgotten at this count, and then whenever it has doubled. */
const pruneFrom = 4_096

export class MissedStarts {
  private readonly options: Pick<LeaderContext, 'due' | 'clock' | 'wakeAt'> & {
    readonly pauses: Pick<ActivePauses, 'isPausedOnPurpose'>
  }
  /** Each timer fires just after a deadline on the shard clock. */
  private readonly deadlines = new TimingWheel()
  private scanAtMs = 0
  private pruneAt = pruneFrom

  constructor(options: MissedStarts['options']) {
    this.options = options
  }

  note(task: TaskRecord): void {
    const due = this.options.due()
    const deadlineMs = computeLatestStartMs(task, due.machine.level)
    if (deadlineMs === Infinity) return
    // Nearly every retry has a deadline that is days away, and finds a worker long before it.
    if (this.deadlines.size >= this.pruneAt) {
      this.deadlines.prune(({ key }) => due.lanes.waitListOf(key) === undefined)
      this.pruneAt = Math.max(pruneFrom, 2 * this.deadlines.size)
    }
    this.setDeadline(task.key, deadlineMs, task.number)
  }

  plan(asOfMs: number, slice: TimeSlice): WorkPlan | undefined {
    const { clock, wakeAt } = this.options
    const nowMs = clock.monotonicMs()
    if (this.deadlines.size === 0 || nowMs < this.scanAtMs) return undefined
    const tasks = this.scan(asOfMs, slice)
    const keys = tasks.map(({ key }) => key)
    // A scan that has run out of time goes on in the next pass.
    const restMs = slice.isOver ? 1 : scanIntervalMs
    this.scanAtMs = nowMs + restMs
    const nextMs = this.deadlines.nextDueMs()
    if (nextMs !== undefined) {
      wakeAt(clock.wallMs() + Math.max(restMs, nextMs - asOfMs))
    }
    if (keys.length === 0) return undefined
    // A task stays in its line for workers if its queue is paused while it waits there.
    const pausedRuns = findPausedRuns(tasks, this.options.pauses)
    return {
      commands: [commandToFields({ type: 'ExpireTasks', keys, pausedRuns })],
      bytes: keys.length * itemBytes,
      settle: (error) => {
        if (error === undefined) return
        for (const key of keys) this.setDeadline(key, asOfMs - 1)
      },
    }
  }

  private setDeadline(key: string, deadlineMs: number, number = 0): void {
    this.deadlines.insert({ dueMs: deadlineMs + 1, number, kind: 'FIRE', priority: 0, key })
  }

  private scan(asOfMs: number, slice: TimeSlice): TaskRecord[] {
    const due = this.options.due()
    const late = new Map<string, TaskRecord>()
    const loading: DueRow[] = []
    while (late.size + loading.length < missedPerEntryMax && !slice.isOver) {
      const row = this.deadlines.pop(asOfMs)
      if (row === undefined) break
      // A task that has left its wait list is noted again if it returns.
      if (due.lanes.waitListOf(row.key) === undefined) continue
      slice.noteMoved()
      if (due.machine.ahead.requestIfOnDisk(row.key)) {
        loading.push(row)
        continue
      }
      const task = due.machine.readTask(row.key)
      if (task !== undefined && isTooLateToStart(task, asOfMs, due.machine.level))
        late.set(row.key, task)
    }
    for (const row of loading) this.deadlines.insert(row)
    return [...late.values()]
  }
}
