// The requests and responses between a worker gateway (engine/gateway/), which is the node that pull
// workers connect to, and a shard's leader (worker-matcher.ts). A gateway awaits work, leases it,
// and "touches" it to renew sessions and report progress or results. Property names are a wire
// format.

import type { AttemptReport } from '#engine/delivery/attempt'
import type { Head } from '#engine/dispatch/lanes/turns'
import type { AttemptOutput, TaskRecord } from '#machine'

/**
 * The lowest session id of a worker. All session ids of node processes are lower, so a worker's
 * session is never mistaken for that of a node's earlier process.
 */
export const workerSessionsFrom: number = 2 ** 52

/** The maximum number of tasks that one call leases. */
export const tasksPerLeaseMax = 256

export function isWorkerSession(sessionId: number): boolean {
  return sessionId >= workerSessionsFrom
}

/**
 * A queue and the handlers that a worker serves in it. An empty list means all handlers. A task
 * without a handler matches any list.
 */
export interface Interest {
  readonly namespace: string
  readonly queue: string
  readonly handlers: readonly string[]
}

export interface HeldTask {
  readonly key: string
  readonly token: number
  /** True if the report comes from the authenticated receiver of a webhook, not from a worker. */
  readonly byReceiver?: true
  /** True if the worker has already been asked to stop this attempt. */
  readonly isAsked?: boolean
}

/** The age of an announcement. `arrivals` counts the changes of waiting work under one leader. */
export interface WorkMark {
  readonly term: number
  readonly arrivals: number
}

/** The most urgent tasks of one priority and fairness key that a shard has for an interest. */
export interface Offer extends Head {
  readonly count: number
  /** The first task is no larger than this. */
  readonly bytes: number
  /** True if that task has yet to ask for a permit, which its limits may refuse. */
  readonly isLimited: boolean
}

/** What a shard has for workers. */
export interface Announcement {
  readonly mark: WorkMark
  /** All offers for some of the request's interests, each of which is named by its position. */
  readonly offers: readonly (readonly [number, readonly Offer[]])[]
}

/** A long poll. It returns when the work has changed since `after`, or one of the leases ends. */
export interface AwaitWorkRequest {
  /** The gateway's node. */
  readonly nodeId: number
  readonly interests: readonly Interest[]
  /** The leases that the gateway's workers hold. */
  readonly leases: readonly HeldTask[]
  /** The mark from the previous response. If it is undefined, all waiting work counts as new. */
  readonly after: WorkMark | undefined
  /** With 0, the answer includes every task that was due when the call began. */
  readonly waitMs: number
}

/** Why an attempt must stop. REPLACED means that a schedule's later run waits for it to end. */
export type GoneReason = 'CANCELLED' | 'TERMINATED' | 'TIMED_OUT' | 'LEASE_LOST' | 'REPLACED'

/** Why a worker has to stop a handler. */
export interface Stop {
  readonly reason: GoneReason
  /** True if the lease lasts until the worker reports. */
  readonly isHeld?: boolean
}

export interface AwaitWorkAnswer extends Announcement {
  /** The polling workers' sessions that may hold leases. With `after`, only new ones are named. */
  readonly sessions: readonly number[]
  /** The number of gateways that are told of these tasks at the same time. */
  readonly gatewayCount?: number
  /** Indexes of the requested interests that have waiting work. */
  readonly waiting: readonly number[]
  readonly gone: readonly (HeldTask & Stop)[]
  readonly mark: WorkMark
}

/** Names the offer from which one task of an order comes. */
export interface WorkPick {
  /** The due time of the offer's first task, if the pick names a key. */
  readonly dueMs?: number
  /** A position in the order's `interests`. */
  readonly interest: number
  readonly priority: number
  /** The fairness key. It is undefined if the offer stood for all keys. */
  readonly key: string | undefined
  /** A larger task is not leased. */
  readonly bytesMax: number | undefined
}

/** A request for up to `count` tasks for one worker. */
export interface WorkOrder {
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  readonly worker: string
  readonly interests: readonly Interest[]
  readonly count: number
  /** One pick for each task. */
  readonly picks: readonly WorkPick[]
  /** True if the order is for a polling worker. */
  readonly isPoll?: boolean
  /**
   * True if the worker reports a handler's end even after its timeout. The lease is then kept past
   * the timeout, so that the next attempt does not overlap it (LEASE-10).
   */
  readonly mayOverrun?: boolean | undefined
  /** True if the worker runs other tasks too (ATTEMPT-8). */
  readonly isShared?: boolean | undefined
  /** The worker's version. A task that this version could not read goes to the others first. */
  readonly version?: string | undefined
}

export interface LeaseWorkRequest {
  readonly orders: readonly WorkOrder[]
  /** The interests whose remaining offers the answer announces. */
  readonly interests: readonly Interest[]
  /** Lowers the approximate size limit of the response. The last task may exceed it. */
  readonly bytesMax?: number
}

export interface LeaseWorkAnswer extends Announcement {
  /** The sessions that were refused a task, because it is kept for workers of another version. */
  readonly passedOver: readonly number[]
  /** The leased tasks. The session in each task's lease shows which worker it is for. */
  readonly tasks: readonly TaskRecord[]
  /** The keys of the tasks whose worker may ignore the fields that it does not know (JOB-4). */
  readonly waived?: readonly string[]
  /** The shard's replicated clock at the time of the response. */
  readonly clockMs: number
}

export interface TouchedTask extends HeldTask {
  readonly started: boolean
  readonly progress?: string | undefined
  readonly output?: AttemptOutput | undefined
  /** Marks the attempt as past its timeout. Only the leader itself sets this. */
  readonly hasTimedOut?: boolean
  /** Adds a period to the attempt's overrun (LEASE-11). Only the leader itself sets this. */
  readonly overrunPeriod?: number
  /** The gateway may hold the grant this long, which must not count towards its timeout. */
  readonly heldMsMax?: number
  /** True if the worker has begun to shut down (ATTEMPT-4). */
  readonly isStopping?: boolean
  /** True if the worker runs other tasks too (ATTEMPT-8). */
  readonly isShared?: boolean | undefined
}

export interface WorkerVersions {
  /** The version of the worker that reports. */
  readonly own: string
  /** All versions that take this task, or are expected to do so soon. */
  readonly others: readonly string[]
  /** True if the worker could run the task by ignoring a field of its input. */
  readonly canIgnoreFields?: boolean
  /** Until this time, a worker that has the form of the task's input may yet start. */
  readonly expectedUntilMs?: number
  /** The task waits at least this long from its first refusal, even if all versions refuse it. */
  readonly patienceMs?: number
}

export interface ReportedTask extends HeldTask {
  readonly report: AttemptReport
  /**
   * This is present if the worker could not read the payload. The report is then a permanent
   * failure.
   */
  readonly unreadable?: WorkerVersions | undefined
}

export interface TouchWorkRequest {
  /** The worker sessions to renew. */
  readonly sessions: readonly {
    readonly id: number
    /** The new TTL. If it is absent, the TTL stays the same. */
    readonly ttlMs?: number | undefined
  }[]
  readonly touches: readonly TouchedTask[]
  readonly results: readonly ReportedTask[]
}

export interface TouchWorkAnswer {
  /** The current task record for each of the request's touches, and then for each result. */
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly sessions: readonly {
    readonly isAlive: boolean
    readonly ttlMs: number
    readonly leases: readonly HeldTask[]
  }[]
  /**
   * Whether each touch's lease was valid. `results` says the same for results, and is also true for
   * one that was already recorded.
   */
  readonly touches: readonly boolean[]
  readonly results: readonly boolean[]
  readonly clockMs: number
}
