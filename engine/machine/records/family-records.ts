// The part of a task's record that describes its family: a root task and its descendants, which all
// live on one shard. A parent stores counters, never a list of its children. Each child points to
// the one that was added before it, so the state machine can visit them all without an index.
//
// A barrier counts the tasks that a task waits for. A task can have one at each of two stages:
// `before` it runs, and for the children that it has `started`. A group is a task that waits for
// its children before it runs.

import type { TaskState } from './states.ts'

export interface Family {
  /** The task's link to its parent and siblings. A root has none. */
  readonly link: Link | undefined
  /**
   * The barrier for the tasks that must finish before this one runs: its predecessors if it has
   * any, and otherwise its children.
   */
  readonly before: Barrier | undefined
  /**
   * The barrier for the children that the task's own attempts have started. They must finish before
   * the task completes.
   */
  readonly started: Barrier | undefined
  /** The key of the newest child, or '' if there is none. */
  readonly lastChild: string
  /** The total number of `after` dependencies among the task's children. */
  readonly edgeCount: number
  /** The progress of cancelling the task's children, present while that is under way. */
  readonly sweep: Sweep | undefined
  /**
   * When to try again to remove a record that its family still needed at the end of its retention.
   * It is 0 if the removal has never been postponed, and `neverMs` if the record is parked.
   */
  readonly keptUntilMs: number
  /**
   * True if the cluster was restored from a backup, and the task may already have run in the old
   * cluster (RESTORED-2).
   */
  readonly isInDoubt: boolean
  /**
   * The groups to which the task's attempts have begun to add children. Some of them may have been
   * sealed since (GROUP-9).
   */
  readonly openGroups?: readonly OpenGroup[] | undefined
  /**
   * This only counts the children that the task's steps have called. It is never sealed and blocks
   * nothing, because each step waits for its own child (steps/step-waits.ts).
   */
  readonly called?: Barrier | undefined
  /** The keys of the predecessors that are parked because this task failed (parked-records.ts). */
  readonly parkedKeys?: readonly string[] | undefined
  /** True if a child was removed while the task was FAILED. It then never runs again (GROUP-12). */
  readonly hasLostChildren?: boolean | undefined
}

export interface OpenGroup {
  readonly key: string
  /** The lease token of the last attempt that added the group, or children to it. */
  readonly token: number
}

export const stages = ['before', 'started', 'called'] as const
export type Stage = (typeof stages)[number]

export interface Link {
  readonly parentKey: string
  /**
   * The parent's unique number. It keeps a later task with the same id from adopting this child.
   */
  readonly parentNumber: number
  /** Selects which of the parent's barriers counts this child. */
  readonly stage: Stage
  readonly name: string
  /**
   * A hash of the child's content. It distinguishes a repeated request from a different child with
   * the same name.
   */
  readonly contentHash: number
  /** The key of the sibling that was added before this child, or '' if there is none. */
  readonly previous: string
  /** The names of the child's predecessors: the siblings that it runs after. */
  readonly after: readonly string[]
  /** The keys of the siblings that run after this child. */
  readonly followers: readonly string[] // released name
  /**
   * The task's position in dependency order. A task has a lower rank than all tasks that it waits
   * for, and a root counts as 0. The rank never changes. It is absent in children that were added
   * below feature level 11.
   */
  readonly rank?: number | undefined
  /** The key of the sibling that was added after this child. It is set from feature level 11 on. */
  readonly next?: string | undefined
}

export interface WaitPolicy {
  /** How many of the awaited tasks may end without success, or -1 for any number. */
  readonly toleratedFailures: number
  readonly timeoutMs: number
}

/**
 * An OPEN barrier accepts more children, and a SEALED one does not. FORCED means that RunTask ended
 * the wait. The positions in this list are stored, so do not reorder it.
 */
export const barrierStates = ['OPEN', 'SEALED', 'PASSED', 'FORCED'] as const

export interface Tally {
  readonly unfinished: number
  readonly completed: number
  readonly failed: number
  /** The number of cancelled or expired tasks. Unlike failed tasks, they cannot be redriven. */
  readonly cancelled: number
}

export interface Barrier extends WaitPolicy, Tally {
  readonly state: (typeof barrierStates)[number]
  /** The timeout counts from this time or from the task's due time, whichever is later. */
  readonly sinceMs: number
  /** The handler and error of the first awaited task that failed. It is set from level 11 on. */
  readonly firstError?: string | undefined
}

export interface Sweep {
  /** The key of the next child to visit. */
  readonly next: string
  readonly dueMs: number
}

export const noFamily: Family = {
  link: undefined,
  before: undefined,
  started: undefined,
  lastChild: '',
  edgeCount: 0,
  sweep: undefined,
  keptUntilMs: 0,
  isInDoubt: false,
}

interface Member {
  readonly state: TaskState
  readonly extra?:
    | { readonly family?: Family | undefined; readonly slot?: string | undefined }
    | undefined
}

/**
 * Returns the stage whose barrier the task has reached but not passed, even if the task has ended.
 */
export function stageOf({ extra }: Member): Stage | undefined {
  const family = extra?.family
  if (family === undefined) return undefined
  if (family.before?.state === 'OPEN' || family.before?.state === 'SEALED') return 'before'
  // The `started` barrier is sealed when an attempt succeeds, and only then does the wait begin.
  return family.started?.state === 'SEALED' ? 'started' : undefined
}

/** Returns whether the task waits for other tasks, has done so, or has begun to start some. */
export function hasBarrier({ extra }: Member): boolean {
  return (extra?.family?.before ?? extra?.family?.started ?? extra?.family?.called) !== undefined
}

export function barrierOf(task: Member): Barrier | undefined {
  const stage = stageOf(task)
  return stage && task.extra?.family?.[stage]
}

/**
 * Returns whether the task is waiting for other tasks. A blocked PENDING task has no time for its
 * next attempt. A blocked RETRYING task keeps that time, since its backoff or snooze still applies
 * when the wait ends.
 */
export function isBlocked(task: Member): boolean {
  if (task.extra === undefined) return false
  if (awaitsSlot(task)) return true
  return stageOf(task) !== undefined && (task.state === 'PENDING' || task.state === 'RETRYING')
}

/**
 * Returns the barrier that a task must have before its next attempt, if that differs from the one
 * it has. This closes a passed barrier again when one of its tasks has been redriven (GROUP-7).
 */
export function reviseBarrier(task: Member, nowMs: number): Barrier | undefined {
  const { before, started } = task.extra?.family ?? noFamily
  if (task.state === 'COMPLETED' || (started !== undefined && started.state !== 'OPEN')) {
    // An attempt has succeeded, so there is no further attempt to block. The success may have been
    // reported after the barrier was closed again, in which case the barrier is marked as passed.
    return before?.state === 'SEALED' ? { ...before, state: 'PASSED' } : undefined
  }
  if (task.state !== 'PENDING' && task.state !== 'RETRYING') return undefined
  if (before?.state !== 'PASSED' || before.unfinished === 0) return undefined
  return { ...before, state: 'SEALED', sinceMs: nowMs }
}

/**
 * Returns whether the task is a redriven run that waits for other runs of its schedule to end
 * (SCHEDULE-13).
 */
export function awaitsSlot({ state, extra }: Member): boolean {
  return extra?.slot === 'AWAITED' && state === 'PENDING'
}

export function toTallyColumn(state: TaskState): keyof Tally {
  if (state === 'COMPLETED') return 'completed'
  if (state === 'FAILED') return 'failed'
  return state === 'CANCELLED' || state === 'EXPIRED' ? 'cancelled' : 'unfinished'
}

export function sumTally({ unfinished, completed, failed, cancelled }: Tally): number {
  return unfinished + completed + failed + cancelled
}

export function isTolerable({ failed, cancelled, toleratedFailures }: Barrier): boolean {
  return toleratedFailures < 0 || failed + cancelled <= toleratedFailures
}

/** Returns the barrier that counts a group's children, or undefined if the task is not a group. */
export function groupBarrierOf({ link, before }: Family): Barrier | undefined {
  return (link?.after.length ?? 0) === 0 ? before : undefined
}
