// Holds all that the budget check knows about the inside of a node: how to set its budget, and how
// to count its work and its memory. The rest of the check uses only the API.

import { type BacklogBudget, computeBacklogBudget } from '#engine/shard/backlog/backlog'
import type { ShardReplica } from '#engine/shard/replica'
import { dueTaskBytes } from '#machine'
import type { VirtualMachine } from '../sim/virtual-machine.ts'
import type { Workload } from './workload.ts'

export interface Work {
  /** The rows that the stores have returned, by key or in scans. */
  readonly rows: number
  /** How often the running nodes have opened, refilled or checked a line of a backlog. */
  readonly lines: number
}

/** Returns the budget of a real node of whose heap a fifth holds `budgetTasks` jobs. */
export function computeSmallBudget({ budgetTasks, shards }: Workload): BacklogBudget {
  return computeBacklogBudget(5 * budgetTasks * dueTaskBytes.heavy, shards)
}

export function countWork(machines: readonly VirtualMachine[]): Work {
  const replicas = machines.flatMap(listReplicas)
  return {
    rows: machines.reduce((sum, { disk }) => sum + disk.rows.returnedCount, 0),
    lines: replicas.reduce((sum, { backlog }) => sum + backlog.lineVisitCount, 0),
  }
}

export function countDueInMemory(node: VirtualMachine): number {
  const sizes = listReplicas(node).map(({ machine }) => machine.paging.estimateQueuedBytes())
  return Math.round(sizes.reduce((sum, bytes) => sum + bytes, 0) / dueTaskBytes.heavy)
}

function listReplicas({ process }: VirtualMachine): ShardReplica[] {
  return Array.from(process?.node?.shards.locals.values() ?? [], ({ replica }) => replica)
}
