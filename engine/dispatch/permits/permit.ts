// The life of one permit in a shard. It arrives by one of three protocols (permits.ts), and is then
// either spent on a lease or returned to the coordinator:
//
//   a line of webhooks ────────────────▶ released ─┐
//   a line of jobs ──────▶ offered ────▶ reserved ─┼─▶ spent ──▶ settled
//   a task that asks in place ─────────▶ inPlace ──┘
//
// A job that is already asking gets its permit as `reserved`. A permit that is not spent yet can
// be `returned` from any state.

import type { LimitScope } from '../scopes/limit-view.ts'
import type { TaskLine } from '../lines/waiting-tasks.ts'
import type { CoordinatorLink, Demand } from './coordinator-link.ts'

interface PermitBase {
  /** The link to the coordinator that has granted the permit. */
  readonly link: Pick<CoordinatorLink<Demand>, 'uses' | 'unspentCount' | 'refund'>
  readonly scopes: readonly LimitScope[]
  /** The monotonic time at which the permit is returned, unless it has been spent. */
  untilMs: number
}

/** The permit waits in a line of jobs, which offers one job to the workers for it. */
export interface OfferedPermit extends PermitBase {
  readonly type: 'offered'
  readonly line: TaskLine
  readonly key: undefined
}

/**
 * The task `key` has left its line with the permit. A `released` webhook waits for a slot and a
 * connection, and a job that is `reserved` for a worker waits for the next pass.
 */
export interface LineTaskPermit extends PermitBase {
  readonly type: 'released' | 'reserved'
  readonly line: TaskLine
  key: string
}

/** The task `key` has asked in place, and now waits only for the next pass. */
interface InPlacePermit extends PermitBase {
  readonly type: 'inPlace'
  readonly line: undefined
  readonly key: string
}

/**
 * The lease of a `spent` permit is in the log entry in flight. The permit is `settled` once that
 * entry is applied or has failed, and `returned` if its tokens go back to the coordinator.
 */
interface PastPermit extends PermitBase {
  readonly type: 'spent' | 'settled' | 'returned'
}

export type TaskPermit = LineTaskPermit | InPlacePermit
export type UnspentPermit = OfferedPermit | TaskPermit
export type Permit = UnspentPermit | PastPermit
export type PermitState = Permit['type']

const nextStates: Readonly<Record<PermitState, readonly PermitState[]>> = {
  offered: ['reserved', 'returned'],
  reserved: ['spent', 'returned'],
  released: ['spent', 'returned'],
  inPlace: ['spent', 'returned'],
  spent: ['settled'],
  settled: [],
  returned: [],
}

/**
 * Moves the permit to another state, and returns false instead if the table forbids that. The
 * object changes in place, so a limited task allocates one permit however many states it passes.
 */
export function movePermit(permit: Permit, to: PermitState): boolean {
  if (!nextStates[permit.type].includes(to)) return false
  const changing: { type: PermitState } = permit
  changing.type = to
  return true
}
