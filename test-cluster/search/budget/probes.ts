// Holds all that the budget check knows about the inside of a node: how to set its budget, and how
// to count its work and its memory. The rest of the check uses only the API.

import { type BacklogBudget, computeBacklogBudget } from '#engine/shard/backlog-budget'
import type { LocalShard } from '#engine/leader/local-shard'
import type { VirtualMachine } from '#test-cluster/sim/virtual-machine'
import type { Workload } from './workload.ts'

const smallHeapBytes = 64 << 20

export interface Work {
  /** The rows that the stores have returned, by key or in scans. */
  readonly rows: number
  /** How often the running nodes have updated or listed a line. */
  readonly lines: number
}

/**
 * Returns a budget that has room for the records of `budgetTasks` jobs. The limits on listed tasks
 * and on lines are observable by design, so queues/backlogs.test.ts tests those.
 */
export function computeSmallBudget({ budgetTasks, shards }: Workload): BacklogBudget {
  const share = Math.ceil(budgetTasks / shards)
  return {
    ...computeBacklogBudget({ heapBytes: smallHeapBytes, memoryBytes: Infinity }, shards),
    cachedTasksMax: share,
    removalsMax: share,
  }
}

export function countWork(machines: readonly VirtualMachine[]): Work {
  const shards = machines.flatMap(listShards)
  return {
    rows: machines.reduce((sum, { disk }) => sum + disk.rows.returnedCount, 0),
    lines: shards.reduce((sum, { waiting }) => sum + (waiting?.visitCount ?? 0), 0),
  }
}

export function countDueInMemory(node: VirtualMachine): number {
  return listShards(node).reduce((sum, one) => sum + one.replica.machine.paging.countCached(), 0)
}

function listShards({ process }: VirtualMachine): LocalShard[] {
  return [...(process?.node?.shards.locals.values() ?? [])]
}
