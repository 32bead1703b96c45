// What a task's record holds of its family: a root and its descendants, who all share a shard.
// A parent has counters, never a list of its children. Each child points to the one added before
// it, which lets the machine visit them all without an index.

import type { TaskState } from './states.ts'

export interface Family {
  /** Undefined: it is the root. */
  readonly link: Link | undefined
  /** What must be over before it runs: its predecessors if it has any, otherwise its children. */
  readonly before: Barrier | undefined
  /** The children that its own attempts started. They must be over before it ends. */
  readonly started: Barrier | undefined
  /** The key of its newest child; '': none. */
  readonly lastChild: string
  /** The `after` edges among its children. */
  readonly edgeCount: number
  /** Its children are being cancelled. */
  readonly sweep: Sweep | undefined
  /** Its retention has passed while it was needed, and is looked at again then; 0: not yet. */
  readonly keptUntilMs: number
  /** RESTORED-2. */
  readonly isInDoubt: boolean
  /** The groups that its attempts have begun to fill. Some may be sealed by now (GROUP-9). */
  readonly openGroups?: readonly OpenGroup[] | undefined
}

export interface OpenGroup {
  readonly key: string
  /** The lease token of the last attempt that added the group, or children to it. */
  readonly token: number
}

export const stages = ['before', 'started'] as const
export type Stage = (typeof stages)[number]

export interface Link {
  readonly parentKey: string
  /** A later task with the parent's id inherits nothing. */
  readonly parentNumber: number
  /** The parent's barrier that counts it. */
  readonly stage: Stage
  readonly name: string
  /** Tells a repeated addition from another child of the same name. */
  readonly contentHash: number
  /** The key of the child that was added before it; '': none. */
  readonly previous: string
  /** The names of its predecessors. */
  readonly after: readonly string[]
  /** The keys of the siblings that run after it. */
  readonly followers: readonly string[]
  /**
   * A task has a lower rank than all that it waits for, and a root counts as 0. The rank never
   * changes. It is absent in children that were added below feature level 11.
   */
  readonly rank?: number | undefined
  /** The key of the child that was added after it, if that happened at level 11 or above. */
  readonly next?: string | undefined
}

export interface WaitPolicy {
  /** How many of the awaited tasks may end without success; -1: all. */
  readonly toleratedFailures: number
  readonly timeoutMs: number
}

/** In stored order. OPEN takes more children; FORCED was passed by RunTask. */
export const barrierStates = ['OPEN', 'SEALED', 'PASSED', 'FORCED'] as const

export interface Tally {
  readonly unfinished: number
  readonly completed: number
  readonly failed: number
  /** Expired tasks too: neither can be redriven. */
  readonly cancelled: number
}

export interface Barrier extends WaitPolicy, Tally {
  readonly state: (typeof barrierStates)[number]
  /** The timeout counts from this or from the task's own time, whichever is later. */
  readonly sinceMs: number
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

/** The stage that the task has reached and not passed. It may have ended there. */
export function stageOf({ extra }: Member): Stage | undefined {
  const family = extra?.family
  if (family === undefined) return undefined
  if (family.before?.state === 'OPEN' || family.before?.state === 'SEALED') return 'before'
  // A successful attempt seals what it has started.
  return family.started?.state === 'SEALED' ? 'started' : undefined
}

export function barrierOf(task: Member): Barrier | undefined {
  const stage = stageOf(task)
  return stage && task.extra?.family?.[stage]
}

/**
 * Whether it waits for other tasks. If it is PENDING, it has no time for its next attempt. If it is
 * RETRYING, it keeps that time, since its backoff or snooze still holds when the wait ends.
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
    // An attempt has succeeded, so no other follows. Its result may have come after the closing.
    return before?.state === 'SEALED' ? { ...before, state: 'PASSED' } : undefined
  }
  if (task.state !== 'PENDING' && task.state !== 'RETRYING') return undefined
  if (before?.state !== 'PASSED' || before.unfinished === 0) return undefined
  return { ...before, state: 'SEALED', sinceMs: nowMs }
}

/** Whether it is a redriven run that waits for other runs of its schedule (SCHEDULE-13). */
export function awaitsSlot({ state, extra }: Member): boolean {
  return extra?.slot === 'AWAITED' && state === 'PENDING'
}

export function columnOf(state: TaskState): keyof Tally {
  if (state === 'COMPLETED') return 'completed'
  if (state === 'FAILED') return 'failed'
  return state === 'CANCELLED' || state === 'EXPIRED' ? 'cancelled' : 'unfinished'
}

export function totalOf({ unfinished, completed, failed, cancelled }: Tally): number {
  return unfinished + completed + failed + cancelled
}

export function isTolerable({ failed, cancelled, toleratedFailures }: Barrier): boolean {
  return toleratedFailures < 0 || failed + cancelled <= toleratedFailures
}

/** The barrier over the children that come before the task's run, if it is a group. */
export function groupOf({ link, before }: Family): Barrier | undefined {
  return (link?.after.length ?? 0) === 0 ? before : undefined
}
