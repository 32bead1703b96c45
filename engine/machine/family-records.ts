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
  readonly extra?: { readonly family?: Family | undefined } | undefined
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

/** Whether it waits for other tasks. It is PENDING then, and has no next attempt. */
export function isBlocked(task: Member): boolean {
  return task.state === 'PENDING' && stageOf(task) !== undefined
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
