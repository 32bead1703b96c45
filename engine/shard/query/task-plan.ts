// The query planner chooses the narrowest index for a task filter. A plan is a list of access
// paths. An index term is the hash of one value, such as a queue or a label, under which tasks are
// listed.
//   INDEX-3. Every task that matches a filter is in one of the access paths of its plan. The one
//       exception is a handler named like a host, unless the filter asks for workers or handlers.

import { toTallyColumn, joinKey, type TaskState } from '#machine'
import { apiLimits } from '#proto'
import { indexTermOf, isQueueIndexed, isStateIndexed } from '../index-terms.ts'
import type { TaskFilter } from './task-filter.ts'

export type AccessPath =
  /** The rows of one index term, in ascending order of task numbers. */
  | { readonly type: 'term'; readonly term: number; readonly leavesOut?: TaskState }
  /** The tasks with an attempt in flight. */
  | { readonly type: 'leases' }
  /** Waiting tasks, in order of due time. */
  | {
      readonly type: 'due'
      readonly fromMs: number
      readonly untilMs: number
      /** Tasks in this state are covered by another path of the plan. */
      readonly leavesOut?: TaskState
    }
  /** A scan of the task keys with a given prefix, in key order. */
  | { readonly type: 'keys' }
  /** The tasks of workers, by a scan of all keys. It is the last path of its plan. */
  | { readonly type: 'workers' }
/** The access paths for one index, or undefined if that index does not apply to the filter. */
type Plan = readonly AccessPath[] | undefined

/**
 * The most label values or queues that are looked up one by one. Beyond that the index is not used.
 */
const lookUpsMax = 16
/**
 * Returns whether a target has a dot, a port or an IPv6 address. Such a name is seldom a worker's
 * handler, so it is not worth a full scan.
 */
export const looksLikeHost = (target: string): boolean => /[.[]|:\d+$/.test(target)

export const waitingStates: readonly string[] = ['PENDING', 'READY', 'RETRYING']
const underWay: readonly string[] = ['CLAIMED', 'RUNNING']
/** States in which the last attempt may have failed. */
const failing: readonly TaskState[] = ['RETRYING', 'FAILED', 'CANCELLED']

/**
 * Plans a query. `nowMs` is shard time. A later page with a later time gets the same list of path
 * types, so its cursor stays valid.
 */
export function planTaskQuery(
  namespace: string,
  filter: TaskFilter,
  nowMs: number,
): readonly AccessPath[] {
  if (filter.keepsKeyOrder === true) return planInKeyOrder(namespace, filter, nowMs)
  if (filter.includesDescendants === true) {
    return planByDeadLetters(namespace, filter) ?? [{ type: 'keys' }]
  }
  if (filter.parentId !== undefined) return [planByParent(namespace, filter.parentId, filter)]
  if (filter.idPrefix !== undefined || filter.scheduleId !== undefined) return [{ type: 'keys' }]
  const byTerm = (kind: 'connection' | 'concurrencyKey', name?: string): Plan =>
    name === undefined ? undefined : [termPath(indexTermOf[kind](namespace, name))]
  return (
    byTerm('connection', filter.connectionInUse) ??
    byTerm('concurrencyKey', filter.concurrencyKey) ??
    planByLabel(namespace, filter) ??
    planByDeadLetters(namespace, filter) ??
    planByStates(namespace, filter, ['CLAIMED', 'RUNNING', 'RETRYING', 'FAILED', 'EXPIRED']) ??
    planByFailure(namespace, filter) ??
    planByTarget(namespace, filter) ??
    planByQueue(namespace, filter) ??
    planByDueTime(namespace, filter, nowMs) ??
    planByStates(namespace, filter) ?? [{ type: 'keys' }]
  )
}

/**
 * A single index term lists its tasks in the order of their creation. Any other plan is replaced by
 * the creation index, unless its prefix rules out the ids of tasks with an ordering key.
 */
function planInKeyOrder(
  namespace: string,
  filter: TaskFilter,
  nowMs: number,
): readonly AccessPath[] {
  const plan = planTaskQuery(namespace, { ...filter, keepsKeyOrder: false }, nowMs)
  const { scheduleId, idPrefix = '' } = filter
  const mayBeOrdered = scheduleId === undefined && 'o-'.startsWith(idPrefix.slice(0, 2))
  if (!mayBeOrdered || (plan.length === 1 && plan[0]?.type === 'term')) return plan
  return [termPath(indexTermOf.created(namespace))]
}

function planByParent(namespace: string, parentId: string, { states }: TaskFilter): AccessPath {
  const key = joinKey(namespace, parentId)
  const columns = states?.map((state) => toTallyColumn(state === 'READY' ? 'PENDING' : state))
  const areAll = (...some: string[]): boolean =>
    columns?.every((one) => some.includes(one)) ?? false
  if (areAll('unfinished')) return termPath(indexTermOf.unfinishedChildren(namespace, key))
  const kind = areAll('failed', 'cancelled') ? 'unsuccessfulChildren' : 'children'
  return termPath(indexTermOf[kind](namespace, key))
}

function planByLabel(namespace: string, { labels }: TaskFilter): Plan {
  const found = labels?.find((label) => label.type === 'in' && label.values.length <= lookUpsMax)
  if (found?.type !== 'in') return undefined
  const { key, values } = found
  return unique(values).map((value) => termPath(indexTermOf.label(namespace, key, value)))
}

function planByDeadLetters(namespace: string, { states, queues, endReasons }: TaskFilter): Plan {
  const onlyFailed = states?.length === 1 && states[0] === 'FAILED'
  if (!onlyFailed && endReasons === undefined) return undefined
  if (queues === undefined || queues.length > lookUpsMax) {
    return [termPath(indexTermOf.state(namespace, 'FAILED'))]
  }
  return unique(queues).map((queue) => termPath(indexTermOf.dead(namespace, queue)))
}

/** Applies if every wanted state is indexed, and is among `rare` if that is given. */
function planByStates(namespace: string, { states }: TaskFilter, rare?: readonly string[]): Plan {
  if (states === undefined) return undefined
  if (rare !== undefined && !states.every((state) => rare.includes(state))) return undefined
  const paths: AccessPath[] = []
  // Read the leases first, so that a task whose attempt ends meanwhile is found on a later path.
  if (states.some((state) => underWay.includes(state))) paths.push({ type: 'leases' })
  for (const state of unique(states)) {
    if (underWay.includes(state)) continue
    if (!isStateIndexed(state)) return undefined
    paths.push(termPath(indexTermOf.state(namespace, state as TaskState)))
  }
  return paths
}

function planByFailure(namespace: string, filter: TaskFilter): Plan {
  const { failureKinds, errorContains, causeId, statuses } = filter
  const isFailure = (failureKinds ?? errorContains ?? causeId) !== undefined
  if (!isFailure && statuses === undefined) return undefined
  // A filter on status alone includes COMPLETED, because retry rules can declare any status a
  // success.
  const wanted: readonly TaskState[] = [...failing, isFailure ? 'EXPIRED' : 'COMPLETED']
  const paths = wanted.map((state) => termPath(indexTermOf.state(namespace, state)))
  return [{ type: 'leases' }, ...paths]
}

/** Plans by target. Hosts and connections are indexed, but the handlers of workers need a scan. */
function planByTarget(namespace: string, { target, targetKinds, seeksHandler }: TaskFilter): Plan {
  if (target === undefined || targetKinds?.includes('worker') === true) return undefined
  const indexed = termPath(indexTermOf.target(namespace, target))
  const mayBeHandler =
    targetKinds === undefined && (seeksHandler === true || !looksLikeHost(target))
  return mayBeHandler ? [indexed, { type: 'workers' }] : [indexed]
}

function planByQueue(namespace: string, { queues }: TaskFilter): Plan {
  if (queues === undefined || queues.length > lookUpsMax) return undefined
  if (!queues.every(isQueueIndexed)) return undefined
  return unique(queues).map((queue) => termPath(indexTermOf.queue(namespace, queue)))
}

/** Plans a search for waiting tasks by the due time of their next attempt. */
function planByDueTime(namespace: string, filter: TaskFilter, nowMs: number): Plan {
  const { states, nextAttemptTime, scheduleTime } = filter
  const { fromMs = 0, untilMs = Number.MAX_SAFE_INTEGER } = nextAttemptTime ?? scheduleTime ?? {}
  if (nextAttemptTime !== undefined) return [{ type: 'due', fromMs, untilMs }]
  const onlyWaiting = states?.every((state) => waitingStates.includes(state)) === true
  if (!onlyWaiting || scheduleTime === undefined) return undefined
  // A first attempt is due within the jitter window after its scheduled time, or at once if a
  // client ran it early. A retry may be due at any time, so retries have their own path.
  const lastMs = Math.min(untilMs + apiLimits.jitterMsMax, Number.MAX_SAFE_INTEGER)
  const leavesOut = 'RETRYING'
  return [
    { type: 'due', fromMs: 0, untilMs: nowMs + 1, leavesOut },
    { type: 'due', fromMs: Math.max(fromMs, nowMs + 1), untilMs: lastMs, leavesOut },
    termPath(indexTermOf.state(namespace, 'RETRYING')),
    { type: 'term', term: indexTermOf.blocked(namespace), leavesOut },
  ]
}

function termPath(term: number): AccessPath {
  return { type: 'term', term }
}

function unique<T>(values: readonly T[]): T[] {
  return [...new Set(values)]
}
