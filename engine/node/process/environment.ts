// A node's environment: clock, randomness, disk, network and executor. A simulation substitutes its
// own and runs the same code.

import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { type Clock, systemClock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { measureDisk, type DiskReport, type MemoryUse } from '#engine/cluster/metadata/node-status'
import type { PeerNetwork, PeerTransportOptions } from '#engine/cluster/transport/peer-network'
import { PeerTransport } from '#engine/cluster/transport/peer-transport'
import type { Executor } from '#engine/delivery/attempt'
import { AttemptRouter } from '#engine/delivery/attempt-router'
import type { ConnectionRegistry } from '#engine/delivery/brokers/connection-registry'
import { MessageExecutor } from '#engine/delivery/brokers/message-executor'
import type { Warn } from '#engine/delivery/thread-crash'
import type { Route } from '#engine/delivery/webhook/connector'
import { computeIdleBudget } from '#engine/delivery/webhook/idle-budget'
import { WebhookThread } from '#engine/delivery/webhook/webhook-thread'
import type { NodeConfig } from '#engine/kernel/config'
import { readHeapBytes, readMemoryPlan } from '#engine/kernel/memory-plan'
import { seedKeyTables } from '#base/compact/key-table'
import { type BacklogBudget, computeBacklogBudget } from '#engine/shard/backlog-budget'
import type { TaskTracer } from '#engine/shard/task-tracer'
import type { LogStore } from '#raft/host/ports'
import {
  type DataDirectory,
  type DataDirectoryRequest,
  DataDisk,
  openDataDirectory,
  openStateStore,
  openWal,
  type RecordFile,
  recordFile,
  type StateStore,
} from '#storage'
import { readTextFile } from '#engine/kernel/text-file'
import { collectGarbage } from './heap.ts'
import { memberFilePath } from './member-file.ts'
import { readThreadCpuMs, watchEventLoop } from './thread-load.ts'
import { measureMemory } from './memory-use.ts'

export interface NodeSecrets extends SecretSource {
  readonly reportTokens: ReportTokens
}

export interface NodeEnvironment {
  readonly clock: Clock
  /**
   * The source of random numbers. It must be cryptographically strong, because unguessable ids are
   * made from it.
   */
  readonly random: RandomInt
  /**
   * A fixed jitter for retries, in [0, 65536). If it is absent, the jitter is drawn from `random`.
   */
  readonly jitter?: number
  /**
   * Redirects the connections for notifications and calendar downloads. If it is absent, they
   * connect directly.
   */
  readonly route?: Route
  /**
   * Whether leaders check every waiting task after a pass, instead of only their counters. The
   * worker gateway then checks its accounts before every round.
   */
  readonly auditsFully?: boolean
  /** Records tracing spans. If it is absent, tracing is off. */
  readonly tracer?: TaskTracer | undefined
  /**
   * Lets a simulation supply its own backup store, and a limit on unarchived log bytes that is low
   * enough for its small load to reach.
   */
  readonly backups?: {
    open(location: string): BackupStore
    readonly unarchivedBytesMax: number
    /** Compresses without a thread, whose timing a simulation could not repeat. */
    readonly compress: (chunk: Uint8Array) => Promise<Uint8Array>
  }
  /** Returns the disk of the data directory at `path`. If it is absent, space never runs out. */
  dataDisk?(path: string): Pick<DataDisk, 'check' | 'releaseReserveIfNeeded'>
  /**
   * Returns a function that gives the event loop's utilization since its previous call, from 0 to
   * 1. If it is absent, the event loop counts as idle.
   */
  watchEventLoop?(): () => number
  /** Returns the CPU time that the main thread has used since its start. */
  readThreadCpuMs?(): number
  /** Starts a full garbage collection, which runs beside the main thread's work. */
  collectGarbage?(): void
  /** If this is absent, memory never runs short. */
  readonly measureMemory?: () => Promise<MemoryUse[]>
  /** Returns the memory for the node's waiting tasks. If it is absent, there is no limit. */
  backlogBudget?(replicaCount: number): BacklogBudget
  openDirectory(request: DataDirectoryRequest): Promise<DataDirectory>
  openState(directory: DataDirectory): Promise<StateStore>
  openLog(directory: DataDirectory): Promise<LogStore>
  /**
   * Returns the file in which the activity history is saved. If it is absent, the history is kept
   * only in memory.
   */
  historyFile?(directory: DataDirectory): RecordFile
  /** Returns the path at which the members are listed for schedctl, if they are to be listed. */
  memberFile?(directory: DataDirectory): string
  measure(directory: DataDirectory): Promise<DiskReport>
  connectPeers(options: PeerTransportOptions): PeerNetwork
  /** Reads a key or certificate file that the configuration names, such as secrets.keyFile. */
  readKeyFile(path: string): string
  /**
   * Creates the executor. It is called before the metadata group starts, so `secrets` must not be
   * used until attempts run.
   */
  createExecutor(
    config: NodeConfig,
    clock: Clock,
    secrets: NodeSecrets,
    node: { readonly connections: ConnectionRegistry; readonly warn: Warn },
  ): Executor
  /** Returns how many idle connections the executor keeps. A simulated one keeps none. */
  idleConnectionsMax?(): number
}

let memorySizes: { heapBytes: number; memoryBytes: number } | undefined

seedKeyTables(randomInt(2 ** 31))

export const realEnvironment: NodeEnvironment = {
  clock: systemClock,
  random: randomInt,
  watchEventLoop,
  readThreadCpuMs,
  collectGarbage,
  measureMemory,
  backlogBudget: (replicaCount) => {
    memorySizes ??= { heapBytes: readHeapBytes(), memoryBytes: readMemoryPlan().backlogBytes }
    const budget = computeBacklogBudget(memorySizes, replicaCount)
    const shareBytes = readMemoryPlan().cachedTaskBytesMax / Math.max(1, replicaCount)
    return { ...budget, cachedBytesMax: Math.min(budget.cachedBytesMax, shareBytes) }
  },
  idleConnectionsMax: () => computeIdleBudget(readMemoryPlan().memoryBytes),
  openDirectory: openDataDirectory,
  dataDisk: (path) => new DataDisk(path),
  openState: async ({ path, state, metadataCopyFile, nodeId }) => {
    const disk = new DataDisk(path)
    const memory = readMemoryPlan()
    const space = { disk, sizes: await disk.chooseFileSizes(memory.memoryBytes) }
    return await openStateStore(state, { metadataCopyFile, node: nodeId, space, memory })
  },
  openLog: async ({ path, wal }) => {
    const { segmentBytes } = await new DataDisk(path).chooseFileSizes()
    return await openWal({ directory: wal, segmentBytesMax: segmentBytes })
  },
  historyFile: ({ path }) => recordFile(join(path, 'history')),
  memberFile: ({ path }) => memberFilePath(path),
  measure: (directory) => measureDisk(directory.path),
  connectPeers: (options) => new PeerTransport(options),
  readKeyFile: readTextFile,
  createExecutor: (config, clock, secrets, { connections: source, warn }) =>
    new AttemptRouter({
      webhooks: new WebhookThread({
        ...config.webhook,
        idleConnectionsMax: computeIdleBudget(readMemoryPlan().memoryBytes),
        clock,
        secrets,
        reportTokens: secrets.reportTokens,
        warn,
      }),
      messages: new MessageExecutor({ source, clock }),
    }),
}
