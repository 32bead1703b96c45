// Chooses how many nodes fill a machine, for `--nodes auto`, and tells whether it is small.

import { availableParallelism } from 'node:os'
import { setupTools } from '#engine'

/** A node has a main thread, and its other threads together use about one more core. */
const coresPerNode = 2
/** This is what the kernel leaves of 4 GiB. */
const bytesPerNode = 3.7 * 2 ** 30
/** Three such machines stay within the 30 nodes that have been simulated. */
const nodesMax = 8
/** On three such machines, each node then leads two shards. */
const shardsPerNode = 6
export const shardsDefault = 16

export function chooseNodeCount(
  cores: number = availableParallelism(),
  memoryBytes: number = setupTools.readMachineBytes(),
): number {
  const fitting = Math.min(cores / coresPerNode, memoryBytes / bytesPerNode, nodesMax)
  return Math.max(1, Math.floor(fitting))
}

export const isSmallMachine = (): boolean => setupTools.readMachineBytes() < bytesPerNode

export function chooseShardCount(nodeCount: number): number {
  return Math.max(shardsDefault, shardsPerNode * nodeCount)
}
