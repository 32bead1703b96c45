// The durable progress of a forced recovery: the order for the next start (force-recovery.ts), then
// the recovered groups, which are reported to the metadata group until it has committed them.

import type { GroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { StateStore } from '#storage'
import { readValue, writeValues } from '../membership/node-identity.ts'
import type { Propose } from '../metadata/metadata-machine.ts'
import type { GivenUp, RecoverGroup } from '../metadata/recovery.ts'
import { SingleFlight } from '../metadata/single-flight.ts'

export interface RecoveryOrder {
  /** Groups that continue from this node, each under a new member number. */
  readonly keep: readonly {
    readonly group: GroupId
    readonly number: number
    /** Set if no replica survived: the group starts empty, above this index. */
    readonly emptyAfter?: number
  }[]
  /** Groups that continue elsewhere; the local replicas are rebuilt. */
  readonly leave: readonly GroupId[]
  readonly lost: readonly GivenUp[]
}

const reportRetryMs = 500
const reportTimeoutMs = 3_000

export function storedOrder(store: StateStore): RecoveryOrder | undefined {
  const text = readValue(store, 'recovery')
  return text === undefined ? undefined : JSON.parse(text)
}

/** Undefined cancels the stored order. */
export function storeOrder(store: StateStore, order: RecoveryOrder | undefined): Promise<void> {
  return writeValues(store, { recovery: order && JSON.stringify(order) })
}

export function pendingReports(store: StateStore): readonly RecoverGroup[] {
  return JSON.parse(readValue(store, 'recovered') ?? '[]')
}

/** Also deletes the order, which is complete by then. */
export function storeReports(store: StateStore, reports: readonly RecoverGroup[]): Promise<void> {
  const recovered = reports.length === 0 ? undefined : JSON.stringify(reports)
  return writeValues(store, { recovery: undefined, recovered })
}

/** Returns a function to call periodically; each call sends the next pending report. */
export function recoveryReporter(node: {
  readonly store: StateStore
  readonly clock: Clock
  readonly propose: Propose
  readonly onFatal: (error: unknown) => void
}): () => void {
  const { store, clock, propose, onFatal } = node
  const flight = new SingleFlight()
  let pending = pendingReports(store)
  let retryAtMs = 0
  return () => {
    const [first] = pending
    if (first === undefined || clock.monotonicMs() < retryAtMs) return
    flight.run(async () => {
      retryAtMs = clock.monotonicMs() + reportRetryMs
      await propose(first, reportTimeoutMs)
      retryAtMs = 0
      pending = pending.slice(1)
      await storeReports(store, pending).catch(onFatal)
    })
  }
}
