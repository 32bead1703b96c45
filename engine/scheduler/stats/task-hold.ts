// What due tasks wait for, told by the places where their leader holds them.
// Owns: places as reasons, and what else is known of one task's wait.  Does not: hold tasks (the
// machine's places do), know why a limit or a host has no room (`WaitReasons`).

import { clusterPlace } from '#engine/catalog/holds'
import type { HostWait } from '#engine/delivery/circuit-breaker'
import {
  type Machine,
  orderWaitList,
  type TaskRecord,
  type VisibleTaskState,
  workerWaitList,
} from '#machine'
import type { LimitKind } from '../limits/grant-limits.ts'
import type { HostDelay } from '../limits/host-delays.ts'
import type { LimitedPlace } from '../limits/limit-view.ts'
import { limitedAt } from '../limits/wait-list-names.ts'

/** As a BlockReason of the API. */
export type HoldReason =
  | 'CLUSTER_PAUSED'
  | 'NAMESPACE'
  | 'QUEUE_PAUSED'
  | 'KEY_PAUSED'
  | 'QUEUE_RATE'
  | 'QUEUE_CONCURRENCY'
  | 'KEY_RATE'
  | 'KEY_CONCURRENCY'
  | 'KEY_THROTTLED'
  | 'ORDERING'
  | 'NO_WORKER'
  | 'CIRCUIT_OPEN'
  | 'HOST_THROTTLED'
  | 'HOST_BUSY'
  | 'HOST_RATE'
  | 'HOST_CONCURRENCY'

/** What only the leader knows of those that wait. */
export interface WaitReasons {
  /** Why nothing starts at a limited place now. */
  readonly limitKindAt: (place: LimitedPlace) => LimitKind | undefined
  /** They wait there because answers lowered the share of their concurrency key. */
  readonly isThrottledKey: (place: string) => boolean
  /** Wall clock: until when nothing of a key, `namespace/queue/key`, starts for that; 0: it may. */
  readonly throttledUntilMs: (key: string) => number
  /** Why a host's waiting place has no room; undefined: it is none. */
  readonly hostReasonAt: (place: string) => HostWait['reason'] | undefined
  /** Hosts that tasks of `namespace/queue` wait for. */
  readonly hostDelaysOf: (queue: string) => readonly HostDelay[]
}

export const hostReasons: Readonly<Record<HostWait['reason'], HoldReason>> = {
  SILENT: 'CIRCUIT_OPEN',
  THROTTLED: 'HOST_THROTTLED',
  BUSY: 'HOST_BUSY',
}

export function reasonAt(place: string, reasons: WaitReasons): HoldReason {
  if (place === clusterPlace) return 'CLUSTER_PAUSED'
  if (place === orderWaitList) return 'ORDERING'
  if (place.startsWith(workerWaitList)) return 'NO_WORKER'
  if (reasons.isThrottledKey(place)) return 'KEY_THROTTLED'
  const host = reasons.hostReasonAt(place)
  if (host !== undefined) return hostReasons[host]
  const limited = limitedAt(place)
  const what = scopeOf(limited ?? place)
  if (what === 'NAMESPACE') return what
  if (limited === undefined) return what === 'QUEUE' ? 'QUEUE_PAUSED' : 'KEY_PAUSED'
  // Where one may start at this moment, they wait for a rate's next token.
  return reasons.limitKindAt(limited) === 'concurrency' ? `${what}_CONCURRENCY` : `${what}_RATE`
}

/** How many due tasks wait for what. */
export function heldByReason(
  machine: Machine,
  reasons: WaitReasons,
): ReadonlyMap<HoldReason, number> {
  const found = new Map<HoldReason, number>()
  for (const place of machine.waitLists()) {
    const reason = reasonAt(place, reasons)
    found.set(reason, (found.get(reason) ?? 0) + machine.heldCount(place))
  }
  return found
}

/** `namespace/`, `namespace/queue`, `namespace/queue/key` or `namespace//host`. */
function scopeOf(place: string): 'NAMESPACE' | 'QUEUE' | 'KEY' | 'HOST' {
  const queueAt = place.indexOf('/') + 1
  if (queueAt === place.length) return 'NAMESPACE'
  if (place[queueAt] === '/') return 'HOST'
  return place.includes('/', queueAt) ? 'KEY' : 'QUEUE'
}

/** Of one due task; plain values, they travel between nodes. */
export interface TaskHold {
  readonly reason: HoldReason
  /** ORDERING: whose turn it is before. */
  readonly ahead?: TaskAhead | undefined
  /** Its host, if that is what it waits for. */
  readonly host?: HostDelay | undefined
}

export interface TaskAhead {
  readonly key: string
  readonly state: VisibleTaskState
  /** Since when it is so; of RETRYING and PENDING until when. */
  readonly atMs: number
}

/** Undefined: nothing holds it back but the room of executors, or it is not due. */
export function holdOf(
  machine: Machine,
  task: TaskRecord,
  reasons: WaitReasons,
): TaskHold | undefined {
  const place = machine.stateOf(task) === 'READY' ? machine.heldAt(task.key) : undefined
  return place === undefined ? undefined : { reason: reasonAt(place, reasons) }
}

/** With all that is known of it: costs a look at others. */
export function explainedHold(
  machine: Machine,
  task: TaskRecord,
  reasons: WaitReasons,
): TaskHold | undefined {
  const hold = holdOf(machine, task, reasons)
  if (hold?.reason === 'ORDERING') return { ...hold, ahead: aheadOf(machine, task) }
  const place = machine.heldAt(task.key) ?? ''
  if (hold === undefined || reasons.hostReasonAt(place) === undefined) return hold
  const { key, definition } = task
  const delays = reasons.hostDelaysOf(`${key.slice(0, key.indexOf('/'))}/${definition.queue}`)
  return { ...hold, host: delays.find(({ host }) => place.endsWith(`/${host}`)) }
}

function aheadOf(machine: Machine, task: TaskRecord): TaskAhead | undefined {
  const ahead = machine.readTask(machine.aheadOf(task) ?? '')
  if (ahead === undefined) return undefined
  const { key, lease, nextAttemptAtMs } = ahead
  return { key, state: machine.stateOf(ahead), atMs: lease?.grantedAtMs ?? nextAttemptAtMs }
}
