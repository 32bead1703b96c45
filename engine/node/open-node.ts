// Opens a node's files in order and starts the node; closes everything if a step fails.

import type { NodeId } from '#base/brand'
import { assertRestored, ownIncarnation } from '#engine/cluster/membership/node-identity'
import { assertNotGone } from '#engine/cluster/membership/removal-tombstone'
import { forceRecovery } from '#engine/cluster/recovery/force-recovery'
import { storedOrder } from '#engine/cluster/recovery/recovery-order'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import type { LogStore } from '#raft/host/ports'
import { discardStaged, readDataIdentity, recoverInstalls, type StateStore } from '#storage'
import { type NodeEnvironment, realEnvironment } from './environment.ts'
import type { NodeEvent } from './node-events.ts'
import { SchedNode } from './node.ts'

export interface NodeOptions {
  readonly config: NodeConfig
  /** Default: the real environment. */
  readonly environment?: NodeEnvironment
  readonly onEvent: (event: NodeEvent) => void
}

/** Rejects if the node must not run (bad data, port in use). */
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
    // The log records a snapshot only after its installation, so a staged one is not needed.
    const { staged } = await recoverInstalls(store)
    for (const { group } of staged) await discardStaged(store, group)
    log = await environment.openLog(directory)
    const order = storedOrder(store)
    if (order !== undefined) {
      const self = config.node.id as NodeId
      await forceRecovery({ self, clock: environment.clock, store, log }, order)
      await log.close()
      log = await environment.openLog(directory)
    }
    const incarnation = await ownIncarnation(store, environment.random)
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

/** A node that knows no other has nobody to tell it that its cluster exists already. */
function assertMayStart({ node, cluster }: NodeConfig): void {
  if (node.mayFoundCluster || cluster.nodes.length > 1) return
  if (readDataIdentity(node.dataDirectory) !== undefined) return
  throw new ConfigError('node.dataDirectory', [
    `${node.dataDirectory} is empty, and this node would found a second cluster. ` +
      'Mount its disk, or restore a backup. If the data is lost and the cluster runs on, add two ' +
      'of its other nodes to cluster.nodes: this one is then rebuilt from them',
  ])
}
