// Applies the commands that create child tasks. CreateGroup creates a group, a parent that waits
// for its children before it runs. AddChildren adds children to a group, or to a task whose running
// attempt starts them. The parent counts its children in a barrier, which is sealed once all have
// been added. A child may run after some siblings, its predecessors, and is then their successor.
//   GROUP-5. A command adds all of its children or none. A child that already exists under its name
//       is treated as a repeated request.
//   GROUP-6. A child follows only siblings that were added before it, so there are no cycles.

import { defined } from '#base/assert'
import { ancestorsOf, readChild, hasCancelledAncestor, findRemovalBlocker } from './ancestors.ts'
import { endWaitIfComplete } from './barriers.ts'
import type { AddChildren, CreateGroup, GroupFault, NewChild, Outcome } from '../command.ts'
import {
  type Barrier,
  toTallyColumn,
  type Family,
  groupBarrierOf,
  noFamily,
  type Stage,
  sumTally,
  type WaitPolicy,
} from '../records/family-records.ts'
import { withFirstError } from './failure-notes.ts'
import { buildCreationField, findCreationHash } from '../tasks/creating-request.ts'
import { wasCreated, withRequest } from '../tasks/idempotency.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { mayHaveStartedChildrenBeforeRestore } from '../tasks/lost-period.ts'
import { trackOpenGroups } from './open-groups.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { linkChild } from './siblings.ts'
import { amendFamily, insertTask, nowMs, ok, type State } from '../state.ts'
import { findOtherHandler } from '../tasks/job-keys.ts'
import { refuseIfRunId } from '../tasks/reserved-ids.ts'
import { refuseExisting } from '../tasks/create-task.ts'
import { findPreviousOutcome } from '../tasks/write-preconditions.ts'
import { dueAtMs, hasEnded, plainTask, waitDeadlineMs, neverMs } from '../tasks/task-rules.ts'
import { removeTask } from '../tasks/remove-task.ts'

/** The parent and the barrier to which children are added. */
interface ChildDestination {
  readonly parentNumber: number
  readonly definition: TaskDefinition
  readonly family: Family
  readonly stage: Stage
  readonly barrier: Barrier
}

export function createGroup(state: State, command: CreateGroup): Outcome {
  const { key, definition, requestHash: hash, children } = command
  const existing = state.tasks.read(key)
  const reserved = refuseIfRunId(state, key, existing)
  if (reserved !== undefined) return reserved
  if (existing !== undefined) {
    return findPreviousOutcome(existing, hash) ?? refuseExisting(existing, definition)
  }
  if (wasCreated(state, key, hash)) return ok(0, true)
  const barrier = newBarrier(state, command.policy)
  const family = { ...noFamily, before: barrier }
  const parentNumber = state.nextNumber
  const place: ChildDestination = { parentNumber, definition, family, stage: 'before', barrier }
  const fresh = selectNewChildren(state, place, children)
  if ('ok' in fresh) return fresh
  const requests = withRequest([], { hash, version: 1, attempt: 0 })
  const extra = { ...plainTask, family }
  const parent = insertTask(state, { key, definition, requests, origin: undefined, extra })
  return insertChildren(state, parent, place, { fresh, seals: command.seals })
}

export function addChildren(state: State, command: AddChildren): Outcome {
  const parent = state.tasks.read(command.key)
  if (parent === undefined) return { ok: false, code: 'TASK_NOT_FOUND', version: 0 }
  const place = resolveDestination(state, parent, command)
  if ('ok' in place) return place
  const fresh = selectNewChildren(state, place, command.children)
  if ('ok' in fresh) return fresh
  if (place.barrier.state !== 'OPEN') {
    if (fresh.length > 0) return buildGroupRefusal('SEALED')
    trackOpenGroups(state, parent, command)
    return ok(parent.version, true)
  }
  if (hasEnded(parent)) return { ok: false, code: 'TASK_ENDED', version: parent.version }
  if (hasCancelledAncestor(state.tasks, parent)) return buildGroupRefusal('CANCELLED_ABOVE')
  // A child that is itself a group needs one more level of depth for its own children.
  const levels = fresh.some(({ group }) => group !== undefined) ? 2 : 1
  const depth = ancestorsOf(state.tasks, parent).length + levels
  if (depth > limits.familyDepthMax) return buildGroupRefusal('TOO_DEEP')
  const seals = command.seals && place.stage === 'before'
  const outcome = insertChildren(state, parent, place, { fresh, seals })
  trackOpenGroups(state, parent, command)
  return outcome
}

/** Adds the child that one of the parent's steps calls. The caller has checked the lease. */
export function addCalledChild(state: State, parent: TaskRecord, child: NewChild): Outcome {
  const { number: parentNumber, definition } = parent
  const family = parent.extra?.family ?? noFamily
  const barrier = family.called ?? newBarrier(state, { toleratedFailures: -1, timeoutMs: neverMs })
  const place: ChildDestination = { parentNumber, definition, family, stage: 'called', barrier }
  const fresh = selectNewChildren(state, place, [child])
  if ('ok' in fresh) return fresh
  if (hasCancelledAncestor(state.tasks, parent)) return buildGroupRefusal('CANCELLED_ABOVE')
  const depth = ancestorsOf(state.tasks, parent).length + 1
  if (depth > limits.familyDepthMax) return buildGroupRefusal('TOO_DEEP')
  return insertChildren(state, parent, place, { fresh, seals: false })
}

function resolveDestination(
  state: State,
  parent: TaskRecord,
  command: AddChildren,
): ChildDestination | Outcome {
  const { number: parentNumber, definition, version, lease } = parent
  const family = parent.extra?.family ?? noFamily
  const { token, policy } = command
  if (token === 0) {
    const barrier = groupBarrierOf(family)
    if (barrier === undefined) return buildGroupRefusal('NO_GROUP')
    return { parentNumber, definition, family, stage: 'before', barrier }
  }
  if (lease?.token !== token) return { ok: false, code: 'STALE_LEASE', version }
  // A task with an ordering key cannot start children. It would either block its key until they
  // have all finished, or be overtaken by the next task.
  if (definition.extra?.orderingKey !== undefined) return buildGroupRefusal('ORDERED')
  const earlier = family.started ?? newBarrier(state, strictPolicy)
  const barrier = { ...earlier, ...policy, sinceMs: nowMs(state) }
  return { parentNumber, definition, family, stage: 'started', barrier }
}

const strictPolicy: WaitPolicy = { toleratedFailures: 0, timeoutMs: limits.waitTimeoutMsDefault }

/**
 * Validates the children, and returns those that do not exist yet, or a refusal. It changes no
 * state, so a refused command adds nothing (GROUP-5).
 */
function selectNewChildren(
  state: State,
  { parentNumber, definition, family, barrier }: ChildDestination,
  children: readonly NewChild[],
): NewChild[] | Outcome {
  const fresh = new Map<string, NewChild>()
  const isSibling = (key: string): boolean =>
    fresh.has(key) || readChild(state.tasks, key, parentNumber) !== undefined
  const deadlineMs = waitDeadlineMs(definition, barrier)
  let { edgeCount } = family
  for (const [at, child] of children.entries()) {
    if (fresh.has(child.key)) return buildGroupRefusal('NAME_TAKEN', at)
    const found = state.tasks.read(child.key)
    const link = found?.extra?.family?.link
    if (found !== undefined && link?.parentNumber === parentNumber) {
      const otherHandler = child.isJob ? findOtherHandler(found, child.definition) : undefined
      if (otherHandler !== undefined) return { ...buildGroupRefusal('OTHER_JOB', at), otherHandler }
      if (child.keepsExisting || link.contentHash === child.contentHash) continue
      return buildGroupRefusal('NAME_TAKEN', at)
    }
    const heldBy = found && findLeftoverBlocker(state, found)?.key
    if (heldBy !== undefined) return { ...buildGroupRefusal('LEFTOVER', at), heldBy }
    if (!child.after.every(isSibling)) return buildGroupRefusal('NO_PREDECESSOR', at)
    if (dueAtMs(child.definition) >= deadlineMs) return buildGroupRefusal('AFTER_DEADLINE', at)
    edgeCount += child.after.length
    if (edgeCount > limits.edgesPerParentMax) return buildGroupRefusal('TOO_MANY_EDGES', at)
    fresh.set(child.key, child)
  }
  if (sumTally(barrier) + fresh.size > limits.childrenMax)
    return buildGroupRefusal('TOO_MANY_CHILDREN')
  return [...fresh.values()]
}

/**
 * Checks whether a child that is left over from an earlier parent with the same id can be removed.
 * Returns the task that prevents this, which may be the child itself.
 */
function findLeftoverBlocker(state: State, task: TaskRecord): TaskRecord | undefined {
  return hasEnded(task) && task.lease === undefined ? findRemovalBlocker(state.tasks, task) : task
}

function insertChildren(
  state: State,
  parent: TaskRecord,
  place: ChildDestination,
  { fresh, seals }: { readonly fresh: readonly NewChild[]; readonly seals: boolean },
): Outcome {
  const { stage, barrier, parentNumber } = place
  const { key: parentKey } = parent
  const isInDoubt = mayHaveStartedChildrenBeforeRestore(state, parent, stage)
  let { lastChild: previous, edgeCount } = place.family
  const waiters: TaskRecord[] = []
  const depth = findOriginalDepth(state, parent) + 1
  for (const child of fresh) {
    const { key, definition, name, contentHash } = child
    const leftover = state.tasks.read(key)
    if (leftover !== undefined) removeTask(state, leftover)
    const { before, after } = linkPredecessors(state, place, child)
    const plain = { parentKey, parentNumber, stage, name, contentHash, previous, after, followers }
    const isRanked = isRuleActive(state, 'childrenAreRanked')
    const link = isRanked ? { ...plain, rank: rankChild(state, child, depth) } : plain
    linkChild(state, key, link)
    const creation = buildCreationField(state, findCreationHash(parent))
    const extra = { ...plainTask, family: { ...noFamily, link, before, isInDoubt }, ...creation }
    const task = insertTask(state, { key, definition, requests: [], origin: undefined, extra })
    if (after.length > 0) waiters.push(task)
    previous = key
    edgeCount += after.length
  }
  const unfinished = barrier.unfinished + fresh.length
  const grown: Barrier = { ...barrier, unfinished, state: seals ? 'SEALED' : 'OPEN' }
  amendFamily(state, parent, { [stage]: grown, lastChild: previous, edgeCount })
  // End waits only after all children are linked. Ending a wait can fail a child, and its end is
  // processed later. A successor that was linked in between would count that failure twice.
  for (const waiter of [...waiters, parent]) endWaitIfComplete(state, waiter)
  return { ...ok(parent.version), changedCount: fresh.length }
}

const followers: readonly string[] = []

const ranksPerDepth = limits.edgesPerParentMax + 1

/**
 * Returns the depth at which the task was ranked. Counting its ancestors is not enough: a dead
 * letter can outlive them, be redriven and start children, which must still rank above it.
 */
function findOriginalDepth(state: State, task: TaskRecord): number {
  const rank = task.extra?.family?.link?.rank
  if (rank === undefined) return ancestorsOf(state.tasks, task).length
  return Math.ceil(rank / ranksPerDepth)
}

/**
 * Computes a child's rank, which must be lower than the ranks of all tasks that it waits for. Each
 * depth has a range of ranks that fits its longest possible chain of predecessors, and a chain
 * counts down from the top of that range.
 */
function rankChild(state: State, { after }: NewChild, depth: number): number {
  const highest = depth * ranksPerDepth
  const ranks = after.map((key) => state.tasks.read(key)?.extra?.family?.link?.rank ?? highest)
  return Math.min(highest + 1, ...ranks) - 1
}

/**
 * Registers the child as a successor of each of its predecessors. Returns the child's barrier and
 * the predecessors' names.
 */
function linkPredecessors(
  state: State,
  { definition, barrier }: ChildDestination,
  child: NewChild,
): { readonly before: Barrier | undefined; readonly after: readonly string[] } {
  if (child.after.length === 0) {
    return { before: child.group && newBarrier(state, child.group), after: [] }
  }
  // Children continue after their parent has timed out, so this wait must outlast the parent's.
  const parentMs = Math.max(barrier.timeoutMs, waitDeadlineMs(definition, barrier) - nowMs(state))
  const outlasts = isRuleActive(state, 'successorsOutlastParents')
  const timeoutMs = parentMs + (outlasts ? limits.waitTimeoutMsDefault : 0)
  const policy = { toleratedFailures: child.runsIfFailed ? -1 : 0, timeoutMs }
  let before: Barrier = { ...newBarrier(state, policy), state: 'SEALED' }
  const after = child.after.map((key) => {
    const predecessor = defined(state.tasks.read(key), 'GROUP-6: a predecessor came first')
    const link = defined(predecessor.extra?.family?.link, 'a predecessor is a child')
    amendFamily(state, predecessor, {
      link: { ...link, followers: [...link.followers, child.key] },
    })
    const column = toTallyColumn(predecessor.state)
    before = withFirstError(state, { ...before, [column]: before[column] + 1 }, predecessor)
    return link.name
  })
  return { before, after }
}

function newBarrier(state: State, { toleratedFailures, timeoutMs }: WaitPolicy): Barrier {
  const tally = { unfinished: 0, completed: 0, failed: 0, cancelled: 0 }
  return { toleratedFailures, timeoutMs, state: 'OPEN', sinceMs: nowMs(state), ...tally }
}

function buildGroupRefusal(fault: GroupFault, position?: number): Extract<Outcome, { ok: false }> {
  const refused = { ok: false, code: 'GROUP_REFUSED', version: 0, fault } as const
  return position === undefined ? refused : { ...refused, position }
}
