// Explains why a due task has not started. The shard's leader keeps such tasks in wait lists, one
// for each pause, limit, host and so on, and the reason is derived from the list's name.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { clusterScope } from '#engine/catalog/active-pauses'
import type { HostWait } from '#engine/delivery/circuit-breaker'
import type { ConnectionUse } from '#engine/delivery/host-connections'
import { hostOfTask } from '#engine/shard/task-host'
import { isWaitList, parseWaitList } from '#engine/dispatch/lanes/wait-list'
import { joinKey, qualifyQueue, type TaskRecord, type VisibleTaskState } from '#machine'
import type { MessageOutputs } from '#proto'
import type { HostDelay } from '#engine/dispatch/admissions/host-delays'
import { classifyScope } from '#engine/dispatch/scopes/limit-view'
import type { LimitWait } from '#engine/dispatch/permits/permits'
import type { WaitCount } from '#engine/dispatch/permits/wait-counts'
import type { ReceiverStats } from '#engine/dispatch/admissions/receiver-stats'

type Unprefixed<Name> = Name extends `BLOCK_REASON_${infer Reason}` ? Reason : never
type ApiReason = Unprefixed<MessageOutputs['Task']['blockedBy'][number]>

/** The API's block reasons that have a wait list. */
export type BlockReason = Exclude<ApiReason, 'UNSPECIFIED' | 'CAPACITY' | 'OVERLAP'>

/** The state of limits and circuit breakers, which only the leader knows. */
export interface WaitSources {
  /** Returns the rate or concurrency limit that holds back the task with this key, if any. */
  readonly limitWaitOf: (key: string) => LimitWait | undefined
  /** Counts the tasks that such limits hold back, optionally in one `namespace/queue`. */
  readonly limitWaits: (queue?: string) => readonly WaitCount[]
  /** Returns the wall-clock time until which `namespace/queue/key` is throttled, or 0. */
  readonly throttledUntilMs: (key: string) => number
  /** Returns why tasks wait for `namespace/host`. */
  readonly hostReasonAt: (host: string, route?: string) => HostWait['reason']
  /** Returns this node's use of connections to `namespace/host`. */
  readonly connectionsAt?: (host: string) => ConnectionUse | undefined
  /** Returns the hosts that tasks of `namespace/queue` wait for. */
  readonly hostDelaysOf: (queue: string) => readonly HostDelay[]
  /** Returns recent statistics for the hosts of a namespace. `wanted` limits the healthy ones. */
  readonly receiversOf: (
    namespace: string,
    wanted?: ReadonlySet<string>,
  ) => readonly ReceiverStats[]
}

export function receiversWithLimits(reasons: WaitSources, namespace: string): ReceiverStats[] {
  return reasons.receiversOf(namespace).map((stats) => ({
    ...stats,
    connectionsMax: reasons.connectionsAt?.(joinKey(namespace, stats.host))?.limit ?? 0,
  }))
}

export const hostReasons: Readonly<Record<HostWait['reason'], BlockReason>> = {
  SILENT: 'CIRCUIT_OPEN',
  THROTTLED: 'HOST_THROTTLED',
  BUSY: 'HOST_BUSY',
}

export function toLimitReason({ type, kind }: Pick<WaitCount, 'type' | 'kind'>): BlockReason {
  if (type === 'NAMESPACE') return type
  return kind === 'concurrency' ? `${type}_CONCURRENCY` : `${type}_RATE`
}

/**
 * Returns undefined for the tasks that wait for permits, whose reasons differ from line to line.
 * It does so too for those that only wait for the node's own capacity.
 */
export function toBlockReason(waitList: string, reasons: WaitSources): BlockReason | undefined {
  const list = parseWaitList(waitList)
  switch (list.type) {
    case 'order':
      return 'ORDERING'
    case 'work':
      return 'NO_WORKER'
    case 'archive':
      return 'ARCHIVE'
    case 'throttle':
      return 'KEY_THROTTLED'
    case 'host':
      return hostReasons[reasons.hostReasonAt(list.breaker, list.route)]
    case 'pause': {
      if (list.scope === clusterScope) return 'CLUSTER_PAUSED'
      const what = classifyScope(list.scope)
      if (what === 'NAMESPACE') return what
      return what === 'QUEUE' ? 'QUEUE_PAUSED' : 'KEY_PAUSED'
    }
    case 'limit':
    case 'overflow':
    case 'handshake':
      return undefined
  }
}

/** Counts the due tasks that are held back, by reason. */
export function countParkedByReason(due: DueTasks, reasons: WaitSources): Map<BlockReason, number> {
  const found = new Map<BlockReason, number>()
  const add = (reason: BlockReason | undefined, count: number): void => {
    if (reason !== undefined) found.set(reason, (found.get(reason) ?? 0) + count)
  }
  for (const list of due.lanes.waitLists())
    add(toBlockReason(list, reasons), due.lanes.parkedCount(list))
  for (const wait of reasons.limitWaits()) {
    add(toLimitReason(wait), wait.count)
    // Tasks for workers stay on their wait list while a limit holds them back.
    if (wait.isForWorkers) add('NO_WORKER', -wait.count)
  }
  return found
}

/** The reason why one due task waits. It is sent between nodes. */
export interface WaitReason {
  readonly reason: BlockReason
  /** True if the reason only names a limit of the task, whose coordinator has yet to answer. */
  readonly isUnchecked?: true | undefined
  /** The task that must finish first, if the reason is ORDERING. */
  readonly ahead?: TaskAhead | undefined
  /** The host that the task waits for. */
  readonly host?: HostDelay | undefined
  /** The connections that the task waits for, if the reason is HOST_BUSY. */
  readonly connections?: ConnectionUse | undefined
}

export interface TaskAhead {
  readonly key: string
  readonly state: VisibleTaskState
  /** When its lease was granted or, without one, when its next attempt is due. */
  readonly atMs: number
}

/**
 * Returns why a task is held back, or undefined if it is not due or only needs an executor slot.
 */
export function findWaitReason(
  due: DueTasks,
  task: TaskRecord,
  reasons: WaitSources,
): WaitReason | undefined {
  if (due.machine.stateOf(task) !== 'READY') return undefined
  const limit = reasons.limitWaitOf(task.key)
  if (limit !== undefined)
    return { reason: toLimitReason(limit), ...(limit.isUnchecked && { isUnchecked: true }) }
  const waitList = due.lanes.waitListOf(task.key)
  const reason = waitList === undefined ? undefined : toBlockReason(waitList, reasons)
  // Check the host even for a task in no wait list, because most of a busy host's backlog has not
  // been moved to its list yet.
  if (reason === undefined || reason === 'HOST_BUSY') {
    const connections = reasons.connectionsAt?.(hostOfTask(task))
    const isCause = connections?.isFull === true || connections?.source === 'SLOTS'
    if (isCause) return { reason: 'HOST_BUSY', connections }
  }
  return reason && { reason }
}

/** Returns whether a due task is on disk, or has no line, because its queue has used up a share. */
export function waitsForMemory({ machine, lanes }: DueTasks, task: TaskRecord): boolean {
  const { key, definition } = task
  if (machine.stateOf(task) !== 'READY') return false
  if (lanes.has(key)) return isWaitList(lanes.waitListOf(key) ?? '', 'overflow')
  return machine.paging.timers.accounts.isIncomplete(qualifyQueue(key, definition.queue))
}

/** Returns whether a due task's host is cold, and the node can queue no more of those (REUSE-8). */
export function waitsForHandshake({ lanes }: DueTasks, { key }: TaskRecord): boolean {
  return isWaitList(lanes.waitListOf(key) ?? '', 'handshake')
}

/** Returns the result of `findWaitReason`, with details that cost further reads. */
export function explainWaitReason(
  due: DueTasks,
  task: TaskRecord,
  reasons: WaitSources,
): WaitReason | undefined {
  const wait = findWaitReason(due, task, reasons)
  if (wait?.reason === 'ORDERING') return { ...wait, ahead: findTaskAhead(due, task) }
  const list = parseWaitList(due.lanes.waitListOf(task.key) ?? '')
  if (wait === undefined || list.type !== 'host') return wait
  return {
    ...wait,
    host: reasons.hostDelaysOf(list.queue).find(({ host }) => host === list.breaker),
  }
}

function findTaskAhead(due: DueTasks, task: TaskRecord): TaskAhead | undefined {
  const ahead = due.machine.readTask(due.findOrderBlocker(task) ?? '')
  if (ahead === undefined) return undefined
  const { key, lease, nextAttemptAtMs } = ahead
  return { key, state: due.machine.stateOf(ahead), atMs: lease?.grantedAtMs ?? nextAttemptAtMs }
}
