// Stores the progress of a forced recovery from a lost majority. First a node stores its "order":
// the instructions that force-recovery.ts carries out at the next start. Afterwards it stores a
// report for each recovered Raft group, until the metadata group has committed it.

import type { RaftGroupId } from '#base/brand'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { StateStore } from '#storage'
import { readValue, writeValues } from '../membership/node-identity.ts'
import type { Propose } from '../metadata/metadata-machine.ts'
import type { AbandonedNode, RecoverGroup } from '../metadata/recovery.ts'

export interface RecoveryOrder {
  /**
   * The Raft groups that continue from this node's replica. Raft identifies a replica by its node
   * and a member `number`. The replica gets a new number, so that it is not mistaken for the member
   * that it was before the recovery.
   */
  readonly keep: readonly {
    readonly group: RaftGroupId
    readonly number: number
    /** It is set if no replica survived. The Raft group then starts empty, above this index. */
    readonly emptyAfter?: number
  }[]
  /** The Raft groups that continue from another node. Their local replicas are rebuilt. */
  readonly leave: readonly RaftGroupId[]
  /** The nodes that the recovery gives up as lost, each with the id of its data directory. */
  readonly lost: readonly AbandonedNode[]
}

const reportRetryMs = 500
const reportTimeoutMs = 3_000

export function readRecoveryOrder(store: StateStore): RecoveryOrder | undefined {
  const text = readValue(store, 'recovery')
  return text === undefined ? undefined : JSON.parse(text)
}

/** Stores the order for the next start. Passing undefined cancels a stored one. */
export function storeOrder(store: StateStore, order: RecoveryOrder | undefined): Promise<void> {
  return writeValues(store, { recovery: order && JSON.stringify(order) })
}

export function readPendingReports(store: StateStore): readonly RecoverGroup[] {
  return JSON.parse(readValue(store, 'recovered') ?? '[]')
}

/** Stores the pending reports, and deletes the order, which has been carried out by then. */
export function storeReports(store: StateStore, reports: readonly RecoverGroup[]): Promise<void> {
  const recovered = reports.length === 0 ? undefined : JSON.stringify(reports)
  return writeValues(store, { recovery: undefined, recovered })
}

/** Creates the job that proposes the pending reports to the metadata group, one after the other. */
export function createRecoveryReportJob(node: {
  readonly store: StateStore
  readonly propose: Propose
  readonly onFatal: (error: unknown) => void
}): BackgroundJob {
  const { store, propose, onFatal } = node
  let pending = readPendingReports(store)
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
