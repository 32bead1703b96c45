// The messages between a shard's leader (permits.ts) and the coordinator of a namespace's limits
// (coordinator.ts). A "permit" lets one task start: it stands for a token and a slot in each scope
// that limits the task. Property names are a wire format.
//
// A shard has one report in flight at a time, which says what has changed since the last one.
// Permits travel only in the answers, so both sides always agree on what has been handed out. If
// the coordinator has something to hand out, it asks the shard for a report.

import type { Head } from '#engine/dispatch/lanes/turns'
import type { LimitKind, LimitScope } from '../scopes/limit-view.ts'

export const permitLimits = {
  /** A shard with waiting or running tasks reports at least this often. */
  heartbeatMs: 1_000,
  /** A shard's running attempts stop counting after it has missed this many heartbeats. */
  missedHeartbeatsMax: 15,
  /** A later answer is ignored. */
  timeoutMs: 3_000,
  /** The delay before a failed report is sent again. */
  retryMs: 100,
  /** The maximum number of lines in one report. */
  linesPerReportMax: 1_000,
  /** The maximum number of unspent permits that a shard holds of one coordinator. */
  unspentMax: 1_000,
  /** A permit is given back if its task has not started after this time. */
  validMs: 2_000,
  /** A permit waits at least this long for a worker. */
  offeredMs: 100,
  /** A free slot, of a worker or of a node, waits this long for the coordinator's answer. */
  askMs: 500,
} as const

/** A shard's request for `count` permits for one line of tasks (lines/line-set.ts). */
export interface LineReport extends Omit<Head, 'clockMs' | 'turnMs'> {
  readonly id: number
  /** The queue and, if the tasks are for workers, their handler. */
  readonly target: string
  /** The scopes that limit the line, the narrowest first. */
  readonly scopes: readonly LimitScope[]
  readonly count: number
}

export interface ScopeUse {
  /** The attempts in flight and the unspent permits. */
  used: number
  unspent: number
}

export interface PermitReport {
  readonly shard: number
  /** The shard's Raft term. It orders the reports, together with `sequence`. */
  readonly term: number
  readonly sequence: number
  /** True if the coordinator has to forget what earlier reports said. */
  readonly isFull: boolean
  readonly clockMs: number
  readonly uses: readonly (readonly [LimitScope, ScopeUse])[]
  /** The tokens of the permits that the shard gives back. */
  readonly refunds: readonly (readonly [LimitScope, number])[]
  readonly lines: readonly LineReport[]
  /** The targets for which a permit has found no free worker. */
  readonly unclaimed: readonly string[]
  /** The number of permits that the shard holds. */
  readonly unspentCount: number
  /** In a full report, how long ago each slow start began (LIMIT-14). */
  readonly ramps: readonly (readonly [LimitScope, number])[]
}

export interface PermitGrant {
  readonly id: number
  readonly scopes: readonly LimitScope[]
  readonly count: number
}

/** The limit that holds a line back. */
export interface Blocker {
  readonly scope: LimitScope
  readonly kind: LimitKind
  /** The time until a slow rate has its next token. */
  readonly waitMs?: number
}

export interface PermitAnswer {
  /** False if the coordinator has missed a report, and needs a full one. */
  readonly isAccepted: boolean
  /** The Raft term of the coordinator's shard. */
  readonly term: number
  readonly grants: readonly PermitGrant[]
  /** The lines that have to ask again when a worker wants their tasks. */
  readonly dismissed: readonly number[]
  /** What holds back the reported lines that still wait. */
  readonly blockers: readonly (readonly [number, Blocker])[]
  readonly ramps: PermitReport['ramps']
}
