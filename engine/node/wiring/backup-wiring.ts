// Connects a node to its backup location, and creates the archiver that copies its Raft logs there
// between backups.

import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import { archiveLimits, Archiver } from '#engine/cluster/backup/archiver'
import { BackupWriter } from '#engine/cluster/backup/backup-writer'
import { openBackupStore, type OpenStore } from '#engine/cluster/backup/open-store'
import { compressOffThread } from '#engine/cluster/backup/part-compression'
import { versionInForce } from '#engine/cluster/metadata/version-in-force'
import { readMemoryPlan } from '#engine/kernel/memory-plan'
import { listRecipientWarnings } from '../backup/backup-warnings.ts'
import type { NodeContext } from '../replicas/node-context.ts'
import type { NodeParts } from '../replicas/shard-set.ts'

export function createStoreOpener(node: NodeContext): OpenStore {
  return (location, retryForMs) =>
    node.environment.backups?.open(location) ??
    openBackupStore(location, node.config.backup.s3, retryForMs)
}

export function createBackupWriter(node: NodeContext): BackupWriter {
  const compress = node.environment.backups?.compress ?? compressOffThread
  return new BackupWriter(node.self, node.background, createStoreOpener(node), compress)
}

export function createArchiver(node: NodeParts): Archiver {
  const { self, store, environment, warn, onFatal } = node
  for (const message of listRecipientWarnings(node.config.backup)) warn(message, {})
  return new Archiver({
    self,
    store,
    warn,
    onFatal,
    clock: node.quorumBoundedClock,
    random: environment.random,
    nodeBytesMax:
      environment.backups?.unarchivedBytesMax ??
      Math.min(archiveLimits.nodeBytesMax, readMemoryPlan().unarchivedBytesMax),
    config: () => node.config.backup,
    schedule: () => node.startedMetadata && readBackupSchedule(node.resources.table),
    finalizedLevel: () => versionInForce(node.topology, node.resources.table).level,
    replicas: () => [
      { handle: node.metadata.handle },
      ...[...node.shards.locals.values()].map(({ handle, replica: { stateHashes } }) => ({
        handle,
        stateHashes,
      })),
    ],
    peers: () => node.nodeIds().filter((id) => id !== self),
    exchange: (peer, reach) => node.cluster.tryCall(peer, 'archived', reach),
    openStore: createStoreOpener(node),
  })
}
