// Proposes, on a shard's leader, to end due tasks that have waited too long for a host, a pause or
// a limit.
//   LIMIT-11. A task that waits for a host ends at its start deadline, whatever the host does, and
//       at its retry policy's maximum age while the host's circuit breaker is open. A task that was
//       already too old when it began to wait, after a pause or an outage, gets its full age again.
//   LIMIT-16. A task that a pause or a limit holds back ends at its start deadline too. Otherwise
//       its expiry would go unreported, and its schedule would skip later runs, until the task was
//       released.
// A retry ends at its maximum age, whatever it waits for (ATTEMPT-7).

import type { ActivePauses } from '#engine/catalog/active-pauses'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { isWaitList } from '#engine/dispatch/lanes/wait-list'
import {
  ageBeginsMs,
  computeLatestStartMs,
  isTooOld,
  isTooLateToStart,
  type DueRow,
  type TaskRecord,
  TimingWheel,
} from '#machine'
import type { BreakerQueues } from './admissions/breaker-queues.ts'
import { findPausedRuns } from './pass/paused-runs.ts'
import type { TimeSlice } from './pass/time-slice.ts'
import { itemBytes, type LeaderContext, type WorkPlan } from './pass/work-plan.ts'

/** The maximum number of tasks that one log entry ends. */
export const endsPerEntryMax = 256
/**
 * A task past its maximum age goes on waiting while its host is slow but responds. No event tells
 * it when that host dies, so it is checked again after this time. A shorter time would read a slow
 * host's whole backlog again and again.
 */
const recheckMs = 60_000
/**
 * A task that leaves its wait list leaves its timer behind, which may be due only in days. Those
 * are pruned above this count, and then whenever the count has doubled.
 */
const pruneFrom = 4_096

export class WaitTimeouts {
  private readonly options: Pick<LeaderContext, 'due' | 'clock' | 'wakeAt'> & {
    readonly pauses: Pick<ActivePauses, 'isPausedOnPurpose'>
  }
  private readonly hosts: BreakerQueues
  /** Timers are only hints: the task's record is checked when one fires. */
  private readonly wheel = new TimingWheel()
  private pruneAt = pruneFrom

  constructor(options: WaitTimeouts['options'], hosts: BreakerQueues) {
    this.options = options
    this.hosts = hosts
  }

  /** Sets the timer for a task that begins to wait in `waitList`. */
  note(task: TaskRecord, waitList: string, asOfMs: number): void {
    const { level } = this.options.due().machine
    const endMs = isWaitList(waitList, 'host')
      ? computeWaitDeadline(task, asOfMs, level)
      : computeLatestStartMs(task, level)
    if (endMs === Infinity) return
    this.setTimer(task, endMs + 1)
    if (this.wheel.size <= this.pruneAt) return
    this.wheel.prune(({ key }) => this.options.due().lanes.waitListOf(key) === undefined)
    this.pruneAt = Math.max(pruneFrom, 2 * this.wheel.size)
  }

  plan(asOfMs: number, slice: TimeSlice): WorkPlan | undefined {
    const nextMs = this.wheel.nextDueMs()
    if (nextMs === undefined) return undefined
    if (nextMs > asOfMs) {
      this.options.wakeAt(this.options.clock.wallMs() + nextMs - asOfMs)
      return undefined
    }
    const { level } = this.options.due().machine
    const ended: TaskRecord[] = []
    const notes: string[] = []
    const loading: DueRow[] = []
    for (let examined = 0; ; examined += 1) {
      if (examined === endsPerEntryMax || slice.isOver) {
        this.options.wakeAt(this.options.clock.wallMs() + 1)
        break
      }
      const row = this.wheel.pop(asOfMs)
      if (row === undefined) break
      slice.noteMoved()
      const waitList = this.options.due().lanes.waitListOf(row.key)
      if (waitList === undefined) continue
      if (this.options.due().machine.ahead.requestIfOnDisk(row.key)) {
        loading.push(row)
        continue
      }
      const task = this.options.due().machine.readTask(row.key)
      if (task === undefined) continue
      const trouble = this.hosts.describeOpenBreaker(waitList)
      if (isTooLateToStart(task, asOfMs, level) || (trouble && isTooOld(task, asOfMs))) {
        ended.push(task)
        notes.push(trouble === undefined ? '' : `it waited for ${trouble || 'its host'}`)
        continue
      }
      if (trouble === undefined) continue
      const endMs = computeWaitDeadline(task, 0, level)
      // The timer may be for the start deadline of a task that has started since. Without a maximum
      // age, its retry may wait for ever.
      if (endMs === Infinity) continue
      const recheckAtMs = Math.min(asOfMs + recheckMs, computeLatestStartMs(task, level) + 1)
      this.setTimer(task, endMs >= asOfMs ? endMs + 1 : recheckAtMs)
    }
    for (const row of loading) this.wheel.insert(row)
    if (ended.length === 0) return undefined
    const keys = ended.map(({ key }) => key)
    const pausedRuns = findPausedRuns(ended, this.options.pauses)
    return {
      commands: [commandToFields({ type: 'EndWaits', keys, notes, pausedRuns })],
      bytes: ended.length * itemBytes + notes.reduce((sum, note) => sum + note.length, 0),
      settle: (error) => {
        if (error !== undefined) for (const task of ended) this.setTimer(task, asOfMs)
      },
    }
  }

  private setTimer({ key, number }: TaskRecord, dueMs: number): void {
    this.wheel.insert({ dueMs, number, kind: 'FIRE', priority: 0, key })
  }
}

/** Returns the last moment at which the task may still wait for its host, or Infinity. */
function computeWaitDeadline(task: TaskRecord, asOfMs: number, level: number): number {
  const { retry } = task.definition
  const startMs = computeLatestStartMs(task, level)
  if (retry.maxAgeMs === 0) return startMs
  const ageMs = ageBeginsMs(task) + retry.maxAgeMs
  return Math.min(startMs, ageMs >= asOfMs ? ageMs : asOfMs + retry.maxAgeMs)
}
