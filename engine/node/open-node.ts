// Opens a node's files in order and starts the node; closes everything if a step fails.

import type { NodeId } from '#base/brand'
import { assertRestored, getOrCreateIncarnation } from '#engine/cluster/membership/node-identity'
import { assertNotGone } from '#engine/cluster/membership/removal-tombstone'
import { forceRecovery } from '#engine/cluster/recovery/force-recovery'
import { readRecoveryOrder } from '#engine/cluster/recovery/recovery-order'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import type { LogStore } from '#raft/host/ports'
import { discardStaged, readDataIdentity, recoverInstalls, type StateStore } from '#storage'
import { type NodeEnvironment, realEnvironment } from './environment.ts'
import type { NodeEvent } from './node-events.ts'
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
  assertMayStart(config)
  const directory = environment.openDirectory({
    path: config.node.dataDirectory,
    clusterId: config.cluster.name,
    nodeId: config.node.id,
    nowMs: environment.clock.wallMs(),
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
    directory.release()
    throw error
  }
}

/**
 * Refuses to start a node that has no data and no configured peers, unless it may create a cluster.
 * It could not learn that its cluster already exists, and would create a second one.
 */
function assertMayStart({ node, cluster }: NodeConfig): void {
  if (node.mayFoundCluster || cluster.nodes.length > 1) return
  if (readDataIdentity(node.dataDirectory) !== undefined) return
  throw new ConfigError('node.dataDirectory', [
    `${node.dataDirectory} is empty, and this node would found a second cluster. ` +
      'Mount its disk, or restore a backup. If the data is lost and the cluster runs on, add two ' +
      'of its other nodes to cluster.nodes: this one is then rebuilt from them',
  ])
}
