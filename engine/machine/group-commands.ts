// Client commands that make families: a group with its first children, and more children for a
// group or for a running attempt.
//   GROUP-5. A command adds all of its children or none. A name that exists is a repetition.
//   GROUP-6. A child follows only siblings that were added before it, so there are no cycles.

import { defined } from '#base/assert'
import { ancestorsOf, childAt, isBelowCancelled, keeperOf } from './ancestors.ts'
import { settleWait } from './barriers.ts'
import type { AddChildren, CreateGroup, GroupFault, NewChild, Outcome } from './command.ts'
import {
  type Barrier,
  columnOf,
  type Family,
  groupOf,
  noFamily,
  type Stage,
  totalOf,
  type WaitPolicy,
} from './family-records.ts'
import { wasCreated, withRequest } from './idempotency.ts'
import { follows } from './level.ts'
import { limits } from './limits.ts'
import { mayStartAgain } from './lost-period.ts'
import { trackOpenGroups } from './open-groups.ts'
import type { TaskDefinition, TaskRecord } from './records.ts'
import { linkChild } from './siblings.ts'
import { amendTask, insertTask, nowMs, ok, removeTask, type State } from './state.ts'
import { previousOutcome } from './task-commands.ts'
import { dueAtMs, hasEnded, plainTask, waitDeadlineMs } from './tasks.ts'

/** Where children are added. */
interface Place {
  readonly parentNumber: number
  readonly definition: TaskDefinition
  readonly family: Family
  readonly stage: Stage
  readonly barrier: Barrier
}

export function createGroup(state: State, command: CreateGroup): Outcome {
  const { key, definition, requestHash: hash, children } = command
  const existing = state.tasks.read(key)
  if (existing !== undefined) {
    const { version } = existing
    const exists = { ok: false, code: 'TASK_EXISTS', version, state: existing.state } as const
    return previousOutcome(existing, hash) ?? exists
  }
  if (wasCreated(state, key, hash)) return ok(0, true)
  const barrier = newBarrier(state, command.policy)
  const family = { ...noFamily, before: barrier }
  const parentNumber = state.nextNumber
  const place: Place = { parentNumber, definition, family, stage: 'before', barrier }
  const fresh = freshChildren(state, place, children)
  if ('ok' in fresh) return fresh
  const requests = withRequest([], { hash, version: 1, attempt: 0 })
  const extra = { ...plainTask, family }
  const parent = insertTask(state, { key, definition, requests, origin: undefined, extra })
  return adopt(state, parent, place, { fresh, seals: command.seals })
}

export function addChildren(state: State, command: AddChildren): Outcome {
  const parent = state.tasks.read(command.key)
  if (parent === undefined) return { ok: false, code: 'TASK_NOT_FOUND', version: 0 }
  const place = placeIn(state, parent, command)
  if ('ok' in place) return place
  const fresh = freshChildren(state, place, command.children)
  if ('ok' in fresh) return fresh
  if (place.barrier.state !== 'OPEN') {
    if (fresh.length > 0) return refusal('SEALED')
    trackOpenGroups(state, parent, command)
    return ok(parent.version, true)
  }
  if (hasEnded(parent)) return { ok: false, code: 'TASK_ENDED', version: parent.version }
  if (isBelowCancelled(state.tasks, parent)) return refusal('CANCELLED_ABOVE')
  // A child that is a group needs a level for its own children.
  const levels = fresh.some(({ group }) => group !== undefined) ? 2 : 1
  const depth = ancestorsOf(state.tasks, parent).length + levels
  if (depth > limits.familyDepthMax) return refusal('TOO_DEEP')
  const seals = command.seals && place.stage === 'before'
  const outcome = adopt(state, parent, place, { fresh, seals })
  trackOpenGroups(state, parent, command)
  return outcome
}

function placeIn(state: State, parent: TaskRecord, command: AddChildren): Place | Outcome {
  const { number: parentNumber, definition, version, lease } = parent
  const family = parent.extra?.family ?? noFamily
  const { token, policy } = command
  if (token === 0) {
    const barrier = groupOf(family)
    if (barrier === undefined) return refusal('NO_GROUP')
    return { parentNumber, definition, family, stage: 'before', barrier }
  }
  if (lease?.token !== token) return { ok: false, code: 'STALE_LEASE', version }
  // It would hold up its key for as long as its children take, or be overtaken.
  if (definition.extra?.orderingKey !== undefined) return refusal('ORDERED')
  const earlier = family.started ?? newBarrier(state, strictPolicy)
  const barrier = { ...earlier, ...policy, sinceMs: nowMs(state) }
  return { parentNumber, definition, family, stage: 'started', barrier }
}

const strictPolicy: WaitPolicy = { toleratedFailures: 0, timeoutMs: limits.waitTimeoutMsDefault }

/** The children that are no repetitions, or why they are refused. Changes nothing (GROUP-5). */
function freshChildren(
  state: State,
  { parentNumber, definition, family, barrier }: Place,
  children: readonly NewChild[],
): NewChild[] | Outcome {
  const fresh = new Map<string, NewChild>()
  const isSibling = (key: string): boolean =>
    fresh.has(key) || childAt(state.tasks, key, parentNumber) !== undefined
  const deadlineMs = waitDeadlineMs(definition, barrier)
  let { edgeCount } = family
  for (const [at, child] of children.entries()) {
    if (fresh.has(child.key)) return refusal('NAME_TAKEN', at)
    const found = state.tasks.read(child.key)
    const link = found?.extra?.family?.link
    if (link?.parentNumber === parentNumber) {
      if (child.keepsExisting || link.contentHash === child.contentHash) continue
      return refusal('NAME_TAKEN', at)
    }
    const heldBy = found && findLeftoverKeeper(state, found)?.key
    if (heldBy !== undefined) return { ...refusal('LEFTOVER', at), heldBy }
    if (!child.after.every(isSibling)) return refusal('NO_PREDECESSOR', at)
    if (dueAtMs(child.definition) >= deadlineMs) return refusal('AFTER_DEADLINE', at)
    edgeCount += child.after.length
    if (edgeCount > limits.edgesPerParentMax) return refusal('TOO_MANY_EDGES', at)
    fresh.set(child.key, child)
  }
  if (totalOf(barrier) + fresh.size > limits.childrenMax) return refusal('TOO_MANY_CHILDREN')
  return [...fresh.values()]
}

/** Returns the task for whose sake the child of an earlier parent with the same id must stay. */
function findLeftoverKeeper(state: State, task: TaskRecord): TaskRecord | undefined {
  return hasEnded(task) && task.lease === undefined ? keeperOf(state.tasks, task) : task
}

function adopt(
  state: State,
  parent: TaskRecord,
  place: Place,
  { fresh, seals }: { readonly fresh: readonly NewChild[]; readonly seals: boolean },
): Outcome {
  const { stage, barrier, parentNumber } = place
  const { key: parentKey } = parent
  const isInDoubt = mayStartAgain(state, parent, stage)
  let { lastChild: previous, edgeCount } = place.family
  const waiters: TaskRecord[] = []
  const depth = ancestorsOf(state.tasks, parent).length + 1
  for (const child of fresh) {
    const { key, definition, name, contentHash } = child
    const leftover = state.tasks.read(key)
    if (leftover !== undefined) removeTask(state, leftover)
    const { before, after } = linkPredecessors(state, place, child)
    const plain = { parentKey, parentNumber, stage, name, contentHash, previous, after, followers }
    const isRanked = follows(state, 'childrenAreRanked')
    const link = isRanked ? { ...plain, rank: rankChild(state, child, depth) } : plain
    linkChild(state, key, link)
    const extra = { ...plainTask, family: { ...noFamily, link, before, isInDoubt } }
    const task = insertTask(state, { key, definition, requests: [], origin: undefined, extra })
    if (after.length > 0) waiters.push(task)
    previous = key
    edgeCount += after.length
  }
  const unfinished = barrier.unfinished + fresh.length
  const grown: Barrier = { ...barrier, unfinished, state: seals ? 'SEALED' : 'OPEN' }
  amendTask(state, parent, { [stage]: grown, lastChild: previous, edgeCount })
  // Only now: a follower that joined after its predecessor's end was queued would count it twice.
  for (const waiter of [...waiters, parent]) settleWait(state, waiter)
  return { ...ok(parent.version), changedCount: fresh.length }
}

const followers: readonly string[] = []

/** Each generation has enough ranks for its longest possible chain, which counts downwards. */
function rankChild(state: State, { after }: NewChild, depth: number): number {
  const highest = depth * (limits.edgesPerParentMax + 1)
  const ranks = after.map((key) => state.tasks.read(key)?.extra?.family?.link?.rank ?? highest)
  return Math.min(highest + 1, ...ranks) - 1
}

/** Makes the child a follower of each. Returns its barrier, and their names. */
function linkPredecessors(
  state: State,
  { definition, barrier }: Place,
  child: NewChild,
): { readonly before: Barrier | undefined; readonly after: readonly string[] } {
  if (child.after.length === 0) {
    return { before: child.group && newBarrier(state, child.group), after: [] }
  }
  // The children of a parent that has timed out go on, so this wait must outlast the parent's.
  const parentMs = Math.max(barrier.timeoutMs, waitDeadlineMs(definition, barrier) - nowMs(state))
  const outlasts = follows(state, 'followersOutlastParents')
  const timeoutMs = parentMs + (outlasts ? limits.waitTimeoutMsDefault : 0)
  const policy = { toleratedFailures: child.runsIfFailed ? -1 : 0, timeoutMs }
  const before = { ...newBarrier(state, policy), state: 'SEALED' as const }
  const after = child.after.map((key) => {
    const predecessor = defined(state.tasks.read(key), 'GROUP-6: a predecessor came first')
    const link = defined(predecessor.extra?.family?.link, 'a predecessor is a child')
    amendTask(state, predecessor, { link: { ...link, followers: [...link.followers, child.key] } })
    before[columnOf(predecessor.state)] += 1
    return link.name
  })
  return { before, after }
}

function newBarrier(state: State, { toleratedFailures, timeoutMs }: WaitPolicy): Barrier {
  const tally = { unfinished: 0, completed: 0, failed: 0, cancelled: 0 }
  return { toleratedFailures, timeoutMs, state: 'OPEN', sinceMs: nowMs(state), ...tally }
}

function refusal(fault: GroupFault, position?: number): Extract<Outcome, { ok: false }> {
  const refused = { ok: false, code: 'GROUP_REFUSED', version: 0, fault } as const
  return position === undefined ? refused : { ...refused, position }
}
