// The durable progress of a forced recovery: the order for the next start (force-recovery.ts), then
// the recovered groups, which are reported to the metadata group until it has committed them.

import type { GroupId } from '#base/brand'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { StateStore } from '#storage'
import { readValue, writeValues } from '../membership/node-identity.ts'
import type { Propose } from '../metadata/metadata-machine.ts'
import type { GivenUp, RecoverGroup } from '../metadata/recovery.ts'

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

/** The job sends the pending reports in order. */
export function createRecoveryReportJob(node: {
  readonly store: StateStore
  readonly propose: Propose
  readonly onFatal: (error: unknown) => void
}): BackgroundJob {
  const { store, propose, onFatal } = node
  let pending = pendingReports(store)
  const sendAll = async (): Promise<void> => {
    for (const report of pending) {
      await propose(report, reportTimeoutMs)
      pending = pending.slice(1)
      await storeReports(store, pending).catch(onFatal)
    }
  }
  return {
    name: 'report a recovery',
    everyMs: reportRetryMs,
    isEnabled: () => pending.length > 0,
    run: () => sendAll().catch(retryAtNextRun),
  }
}
