// Start conditions are the checks that a due task must pass before the leader grants its lease. A
// task that fails one is parked on a wait list until that condition releases it. To add a
// reason to wait, add a type to dispatch/lanes/wait-list.ts, and a condition to the list in
// ready-sorter.ts.
//   LEADER-9. A task acquires tokens and permits only when no start condition holds it back.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import type { WaitListType } from '#engine/dispatch/lanes/wait-list'
import type { TaskRecord } from '#machine'
import type { TimeSlice } from './time-slice.ts'

/** A release reads no record, so the clock is read only after this many. */
const releasedPerStep = 256

export interface StartCondition {
  /** The wait lists that each pass asks `roomAt` about. Events release the others. */
  readonly types?: readonly WaitListType[]
  /** Returns the task's wait list, or undefined if the task may start. It acquires nothing. */
  readonly waitListFor: (task: TaskRecord, asOfMs: number) => string | undefined
  /** Acquires what the task needs to start. */
  readonly acquire?: (task: TaskRecord, asOfMs: number) => void
  /** Returns how many tasks may be released from one of this condition's wait lists now. */
  readonly roomAt?: (waitList: string) => number
}

export class StartConditions {
  private readonly conditions: readonly StartCondition[]
  /** The types of the wait lists that each pass looks at, each with its condition. */
  private readonly polled: readonly { type: WaitListType; condition: StartCondition }[]

  /** The conditions are checked in this order. */
  constructor(conditions: readonly StartCondition[]) {
    this.conditions = conditions
    this.polled = conditions.flatMap(
      (condition) => condition.types?.map((type) => ({ type, condition })) ?? [],
    )
  }

  /**
   * Returns the wait list of the first condition that the task fails. If it passes all, acquires
   * what it needs to start and returns undefined.
   */
  admit(task: TaskRecord, asOfMs: number): string | undefined {
    for (const condition of this.conditions) {
      const waitList = condition.waitListFor(task, asOfMs)
      if (waitList !== undefined) return waitList
    }
    for (const condition of this.conditions) condition.acquire?.(task, asOfMs)
    return undefined
  }

  /**
   * Releases up to `limit` tasks from each wait list. Returns whether more may have room. Every
   * list gets its first step even if the time is up, so a resumed flood hides no other list.
   */
  release(due: Pick<DueTasks, 'lanes' | 'release'>, limit: number, slice: TimeSlice): boolean {
    let hasMore = false
    for (const { type, condition } of this.polled) {
      if (due.lanes.countWaitLists(type) === 0) continue
      for (const waitList of due.lanes.waitLists(type)) {
        const room = Math.min(Math.floor(condition.roomAt?.(waitList) ?? 0), limit)
        if (room >= 1 && releaseInSteps(due, waitList, room, slice)) hasMore = true
      }
    }
    return hasMore
  }
}

/** Returns false if the wait list has run empty. */
function releaseInSteps(
  due: Pick<DueTasks, 'release'>,
  waitList: string,
  room: number,
  slice: TimeSlice,
): boolean {
  for (let count = 0; count < room; count += releasedPerStep) {
    const step = Math.min(releasedPerStep, room - count)
    if (due.release(waitList, step) < step) return false
    slice.noteMoved(step)
    if (slice.isOver) break
  }
  return true
}

/** Creates the condition that holds back the tasks of paused namespaces, queues and keys. */
export function pauseCondition(
  pauses: Pick<ActivePauses, 'pausedScopeOf' | 'isPaused'>,
): StartCondition {
  return {
    types: ['pause'],
    waitListFor: ({ key, definition }) =>
      pauses.pausedScopeOf(key, definition.queue, definition.extra?.concurrencyKey),
    roomAt: (waitList) => (pauses.isPaused(waitList) ? 0 : Number.POSITIVE_INFINITY),
  }
}
