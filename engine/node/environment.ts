// A node's environment: clock, randomness, disk, network and executor. A simulation substitutes its
// own and runs the same code.

import { randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Clock, systemClock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { diskReport, type DiskReport } from '#engine/cluster/metadata/node-status'
import {
  type PeerNetwork,
  PeerTransport,
  type PeerTransportOptions,
} from '#engine/cluster/transport/peer-transport'
import type { Executor } from '#engine/delivery/attempt'
import { AttemptRouter } from '#engine/delivery/attempt-router'
import type { ConnectionRegistry } from '#engine/delivery/brokers/connection-registry'
import { MessageExecutor } from '#engine/delivery/brokers/message-executor'
import type { Route } from '#engine/delivery/webhook/connector'
import { WebhookThread } from '#engine/delivery/webhook/webhook-thread'
import type { NodeConfig } from '#engine/kernel/config'
import type { TaskTracer } from '#engine/shard/task-tracer'
import type { LogStore } from '#raft/host/ports'
import {
  type DataDirectory,
  type DataDirectoryRequest,
  openDataDirectory,
  openStateStore,
  openWal,
  type RecordFile,
  recordFile,
  type StateStore,
} from '#storage'

export interface NodeSecrets extends SecretSource {
  readonly reportTokens: ReportTokens
}

export interface NodeEnvironment {
  readonly clock: Clock
  /** Cryptographically strong: unguessable ids are made from it. */
  readonly random: RandomInt
  /** The jitter of a retry, in [0, 65536). Absent: it is drawn from `random`. */
  readonly jitter?: number
  /** For notifications and calendar files. Absent: they connect directly. */
  readonly route?: Route
  /** Absent: no spans are recorded. */
  readonly tracer?: TaskTracer | undefined
  /** A backup location of the simulation's own, with a bound that its small load reaches. */
  readonly backups?: { open(location: string): BackupStore; readonly unarchivedBytesMax: number }
  openDirectory(request: DataDirectoryRequest): DataDirectory
  openState(directory: DataDirectory): Promise<StateStore>
  openLog(directory: DataDirectory): Promise<LogStore>
  /** Absent: the history is kept in memory only. */
  historyFile?(directory: DataDirectory): RecordFile
  measure(directory: DataDirectory): Promise<DiskReport>
  connectPeers(options: PeerTransportOptions): PeerNetwork
  /** The text of a file of secrets.keyFile or secrets.oldKeyFiles. */
  readKeyFile(path: string): string
  /** Called before the metadata group starts: use `secrets` only once attempts run. */
  createExecutor(
    config: NodeConfig,
    clock: Clock,
    secrets: NodeSecrets,
    connections: ConnectionRegistry,
  ): Executor
}

export const realEnvironment: NodeEnvironment = {
  clock: systemClock,
  random: randomInt,
  openDirectory: openDataDirectory,
  openState: ({ state, metadataCopyFile, nodeId }) =>
    openStateStore(state, { metadataCopyFile, node: nodeId }),
  openLog: (directory) => openWal({ directory: directory.wal }),
  historyFile: ({ path }) => recordFile(join(path, 'history')),
  measure: (directory) => diskReport(directory.path),
  connectPeers: (options) => new PeerTransport(options),
  readKeyFile: (path) => readFileSync(path, 'utf8'),
  createExecutor: (config, clock, secrets, source) =>
    new AttemptRouter({
      webhooks: new WebhookThread({
        ...config.webhook,
        clock,
        secrets,
        reportTokens: secrets.reportTokens,
      }),
      messages: new MessageExecutor({ source, clock }),
    }),
}
