// Finds the nodes that are short of memory, for the cluster's status and the problem list.

import type { MemoryShortage, NodeReport } from '#engine/cluster/metadata/node-status'

export interface MemoryWarning extends MemoryShortage {
  readonly node: number
  /** The numbers of due and of running tasks in the node's replicas. */
  readonly dueCount: number
  readonly runningCount: number
}

export function listMemoryWarnings(
  reports: ReadonlyMap<number, Pick<NodeReport, 'memoryShortages' | 'groups'>>,
): MemoryWarning[] {
  return [...reports].flatMap(([node, { memoryShortages = [], groups }]) =>
    memoryShortages.map((shortage) => ({
      ...shortage,
      node,
      dueCount: groups.reduce((sum, { tasks }) => sum + (tasks?.ready ?? 0), 0),
      runningCount: groups.reduce((sum, { tasks }) => sum + (tasks?.leases ?? 0), 0),
    })),
  )
}

export const toMib = (bytes: number): number => Math.round(bytes / 2 ** 20)

export function formatMemoryWarning({ node, kind, usedBytes, limitBytes }: MemoryWarning): string {
  const use = `${toMib(usedBytes)} of ${toMib(limitBytes)} MiB`
  return `node ${node} is short of memory: its ${kind} uses ${use}`
}
