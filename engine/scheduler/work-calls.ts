// Requests and answers between a worker gateway (api/workers/) and a shard's leader
// (worker-matcher.ts). Property names are a wire format.

import type { AttemptReport } from '#engine/delivery/attempt'
import type { AttemptOutput, TaskRecord } from '#machine'

/** Worker session ids lie above all process session ids, so none looks like a dead process. */
export const workerSessionsFrom: number = 2 ** 52

export function isWorkerSession(sessionId: number): boolean {
  return sessionId >= workerSessionsFrom
}

/** A queue and its handlers (empty: all). A task without a handler matches every interest. */
export interface Interest {
  readonly namespace: string
  readonly queue: string
  readonly handlers: readonly string[]
}

export interface HeldTask {
  readonly key: string
  readonly token: number
  /** Reported by the authenticated receiver of a webhook. */
  readonly byReceiver?: true
  /** Its worker was asked to end it. */
  readonly isAsked?: boolean
}

/** How many arrivals of work a gateway has seen in one leader's term. */
export interface WorkMark {
  readonly term: number
  readonly arrivals: number
}

/** Long poll: returns when work arrives after `after`, or when one of the leases ends. */
export interface AwaitWorkRequest {
  readonly interests: readonly Interest[]
  /** Held by the gateway's workers. */
  readonly leases: readonly HeldTask[]
  /** Undefined: all waiting work counts as new. */
  readonly after: WorkMark | undefined
  readonly waitMs: number
}

/** REPLACED: a later occurrence waits for the attempt's end. */
export type GoneReason = 'CANCELLED' | 'TERMINATED' | 'TIMED_OUT' | 'LEASE_LOST' | 'REPLACED'

/** Why a worker has to stop a handler. */
export interface Stop {
  readonly reason: GoneReason
  /** The lease lasts until the worker reports. A leader of 0.5.0 leaves it out for REPLACED. */
  readonly isHeld?: boolean
}

export interface AwaitWorkAnswer {
  /** Indexes of the requested interests that have waiting work. */
  readonly waiting: readonly number[]
  readonly gone: readonly (HeldTask & Stop)[]
  readonly mark: WorkMark
}

/** Tasks for one worker, at most `count`. */
export interface WorkOrder {
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  readonly worker: string
  readonly interests: readonly Interest[]
  readonly count: number
  /** The worker reports when a handler has ended, even after its timeout (LEASE-10). */
  readonly mayOverrun?: boolean | undefined
}

export interface LeaseWorkRequest {
  readonly orders: readonly WorkOrder[]
  /** Approximate size bound, if lower than an answer's; the last task may exceed it. */
  readonly bytesMax?: number
}

export interface LeaseWorkAnswer {
  /** Each task's lease names its session. */
  readonly tasks: readonly TaskRecord[]
  /** More may wait: a bound was met first. */
  readonly isCut: boolean
  /** Shard time of the answer. */
  readonly clockMs: number
}

export interface TouchedTask extends HeldTask {
  readonly started: boolean
  readonly progress?: string | undefined
  readonly output?: AttemptOutput | undefined
  /** Only the leader itself sets this. */
  readonly hasTimedOut?: boolean
}

export interface ReportedTask extends HeldTask {
  readonly report: AttemptReport
}

export interface TouchWorkRequest {
  /** To be renewed. */
  readonly sessions: readonly {
    readonly id: number
    /** The new TTL; absent: unchanged. */
    readonly ttlMs?: number | undefined
  }[]
  readonly touches: readonly TouchedTask[]
  readonly results: readonly ReportedTask[]
}

export interface StandingLease extends HeldTask {
  /** When the attempt times out (shard time). Only gateways of 0.5.0 read it. */
  readonly timeoutAtMs: number
}

export interface TouchWorkAnswer {
  /** The current task of each touch, then of each result. */
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly sessions: readonly {
    readonly isAlive: boolean
    readonly ttlMs: number
    readonly leases: readonly StandingLease[]
  }[]
  /** Whether the lease was valid; also true for a result that was already recorded. */
  readonly touches: readonly boolean[]
  readonly results: readonly boolean[]
  readonly clockMs: number
}
