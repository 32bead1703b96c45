// Opens a node's files in order and starts the node; closes everything if a step fails.

import type { NodeId } from '#base/brand'
import { assertRestored, getOrCreateIncarnation } from '#engine/cluster/membership/node-identity'
import { assertNotGone } from '#engine/cluster/membership/removal-tombstone'
import { forceRecovery } from '#engine/cluster/recovery/force-recovery'
import { readRecoveryOrder } from '#engine/cluster/recovery/recovery-order'
import type { NodeConfig } from '#engine/kernel/config'
import type { LogStore } from '#raft/host/ports'
import { discardStaged, recoverInstalls, type StateStore } from '#storage'
import { type NodeEnvironment, realEnvironment } from './process/environment.ts'
import type { NodeEvent } from './process/node-events.ts'
import { SchedNode } from './node.ts'

export interface NodeOptions {
  readonly config: NodeConfig
  /** The clock, disk and network to use. The default is the real ones. */
  readonly environment?: NodeEnvironment
  readonly onEvent: (event: NodeEvent) => void
}

/**
 * Opens and starts a node. Rejects if it must not run, for example because its data is damaged or a
 * port is in use.
 */
export async function openNode(options: NodeOptions): Promise<SchedNode> {
  const { config, environment = realEnvironment } = options
  const disk = environment.dataDisk?.(config.node.dataDirectory)
  const directory = await environment.openDirectory({
    path: config.node.dataDirectory,
    clusterId: config.cluster.name,
    nodeId: config.node.id,
    nowMs: environment.clock.wallMs(),
    // The first node of `schedd init` lists no peer that could refuse its empty disk. `init` has
    // created its directory, so if there is none, the data is lost and the cluster may still run.
    awaitsCluster: !config.node.mayFoundCluster && config.cluster.nodes.length === 1,
    releaseReserve: async () => await disk?.releaseReserveIfNeeded(),
  })
  let store: StateStore | undefined
  let log: LogStore | undefined
  try {
    store = await environment.openState(directory)
    assertRestored(store)
    assertNotGone(store, config.node.id as NodeId)
    // Discard snapshots that were received but not installed. The log records a snapshot only after
    // its installation, so nothing refers to them.
    const { staged } = await recoverInstalls(store)
    for (const { group } of staged) await discardStaged(store, group)
    log = await environment.openLog(directory)
    const order = readRecoveryOrder(store)
    if (order !== undefined) {
      const self = config.node.id as NodeId
      await forceRecovery({ self, clock: environment.clock, store, log }, order)
      await log.close()
      log = await environment.openLog(directory)
    }
    const incarnation = await getOrCreateIncarnation(store, environment.random)
    const node = new SchedNode({ ...options, environment, directory, store, log, incarnation })
    await node.start()
    return node
  } catch (error) {
    await log?.close().catch(() => {})
    await store?.close().catch(() => {})
    await directory.release()
    throw error
  }
}
