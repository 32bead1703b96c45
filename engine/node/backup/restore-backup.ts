// Restores a backup into the data directory of one node of a new cluster, before that node's first
// start. A backup has one part (a snapshot) for each Raft group. The archive, which holds the log
// entries written after the backup, is replayed on top of it. The time that this reaches is the
// "restored point". The new cluster may have a multiple of the shards (restore/shard-splitter.ts).
//   BACKUP-5. The new cluster has another name, so its nodes and the old ones refuse each other.
//   BACKUP-6. Log indexes and terms start 2^32 above the backup's, beyond anything that the old
//       cluster acknowledged later. No fencing token is therefore reused, and messages from the old
//       cluster have stale terms (PITFALL-30).
//   BACKUP-7. Each node restores its own replicas, and all nodes get the same result. The rows,
//       index, term, state hash and members depend only on the backup location, the request and the
//       configuration.
//   BACKUP-8. No node starts from a data directory whose restore did not finish.

import { hash } from 'node:crypto'
import { defined } from '#base/assert'
import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import { type Clock, systemClock } from '#base/clock'
import { listUnfinishedBulkOperations } from '#engine/catalog/operation-record'
import { ArchiveReader } from '#engine/cluster/backup/archive-reader'
import { type Manifest, verifyPart } from '#engine/cluster/backup/backup-folder'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { mixCutoffIntoHash } from '#engine/cluster/backup/overdue-tasks'
import { MemberRecords, createMembership } from '#engine/cluster/membership/member-record'
import { writeValues } from '#engine/cluster/membership/node-identity'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { writeRestoredMetadata } from '#engine/cluster/metadata/metadata-machine'
import { initialTopology } from '#engine/cluster/metadata/placement'
import {
  metadataGroupId,
  chooseMetadataMembers,
  type Topology,
} from '#engine/cluster/metadata/topology'
import type { NodeConfig } from '#engine/kernel/config'
import { decodeMeta, encodeMeta } from '#engine/shard/codec/record-codec'
import type { TaskRecord } from '#machine'
import type { SnapshotMeta } from '#raft/core'
import type { LogStore } from '#raft/host/ports'
import {
  finishRestore,
  keys,
  openDataDirectory,
  openStateStore,
  openWal,
  type Row,
  type StateStore,
} from '#storage'
import { PartCopier } from '../restore/copy-parts.ts'
import { assertNotResumed, assertWritesWereRefused } from '../restore/cutover.ts'
import { type LostTaskList, LostTasks } from '../restore/lost-tasks.ts'
import { openMetadataMachine } from '../restore/offline-raft-group.ts'
import { replayArchive } from '../restore/replay-archive.ts'
import {
  choosePoint,
  type PointRequest,
  RestoreError,
  type RestorePoint,
  formatIsoTime,
} from '../restore/restore-point.ts'
import {
  findMissingSecretKeys,
  missingKeysError,
  adjustResourcesForRestore,
} from '../restore/restored-resources.ts'
import {
  countRestoredTask,
  scanRestoredTasks,
  type RestoredTaskCounts,
} from '../restore/restored-tasks.ts'
import { findSourceShard, ShardSplitter } from '../restore/shard-splitter.ts'

/**
 * The amount that is added to log indexes and terms (BACKUP-6). It leaves room for two million
 * successive restores.
 */
export const indexRaise: number = 2 ** 32
/** How long a running restore retries when its S3 bucket is unavailable. */
const retryForMs = 5 * 60_000

/**
 * The options of a restore. Everything except `config` and the callbacks must be the same on all
 * nodes, so that their replicas are identical (BACKUP-7).
 */
export interface RestoreRequest extends PointRequest {
  readonly config: NodeConfig
  readonly location: string
  /**
   * Tasks that became due between the restored point and this time are marked EXPIRED. If it is
   * absent, they run.
   */
  readonly expireUntilMs?: number | undefined
  /**
   * The time after which the old cluster delivered nothing. If it is absent, the old cluster is
   * assumed to have run until the new one starts.
   */
  readonly stoppedMs?: number | undefined
  /** If true, the old cluster has refused writes since before the backup (CUTOVER-2). */
  readonly isCutover?: boolean | undefined
  /** If true, the new cluster starts no attempt until it is resumed. */
  readonly isPaused?: boolean | undefined
  /**
   * If true, the restore proceeds even if the configuration lacks keys that are needed to decrypt
   * the secrets.
   */
  readonly allowsLackedKeys?: boolean | undefined
  /** Private keys in the format of the tool `age`. One of them must decrypt an encrypted backup. */
  readonly identities?: readonly string[] | undefined
  /** The user who runs the restore, for the audit log. */
  readonly actor?: string
  /** Called with the chosen restore point, before anything is written. */
  readonly onPoint?: (point: RestorePoint) => void
  /**
   * Called with a summary before the restore takes effect. If it rejects, no node can start from
   * the directory.
   */
  readonly onOutlook?: (outlook: RestorePreview) => Promise<void>
  /** Called with each batch of rows, exactly as they are in the backup. */
  readonly onRows?: (raftGroup: RaftGroupId, rows: readonly Row[]) => void
  /** Receives progress messages. */
  readonly say?: (message: string) => void
  /** Receives the size of each Raft group's part. It defaults to `say`. */
  readonly sayDetail?: (message: string) => void
  readonly clock?: Clock
}

export interface RestorePreview {
  readonly point: RestorePoint
  /** The metadata group and this node's shards. */
  readonly groups: readonly number[]
  /** The number of shards of the new cluster. */
  readonly shardCount: number
  /** The effect of the restore on the tasks of this node's shards. */
  readonly tasks: RestoredTaskCounts
  /** The tasks of this node's shards that the archive shows as created after the restored point. */
  readonly lostTasks: LostTaskList
  /** The ids of the keys that secrets are encrypted with, but that the configuration lacks. */
  readonly lackedKeys: readonly string[]
}

export interface Restored extends RestorePreview {
  readonly clusterName: string
  readonly rows: number
  /** The number of log entries that were applied from the archive. */
  readonly entries: number
}

interface Restore extends RestoreRequest {
  readonly source: BackupStore
  readonly point: RestorePoint
  readonly reader: ArchiveReader | undefined
  readonly topology: Topology
  readonly nowMs: number
}

/** Throws {@link RestoreError}, BackupDamageError or an error of the data directory. */
export async function restoreBackup(request: RestoreRequest): Promise<Restored> {
  const restore = await prepare(request)
  const { config, point, nowMs } = restore
  const directory = await openDataDirectory({
    path: config.node.dataDirectory,
    clusterId: config.cluster.name,
    nodeId: config.node.id,
    nowMs,
    isForRestore: true,
  })
  let store: StateStore | undefined
  let log: LogStore | undefined
  try {
    if (!directory.isNew) {
      throw new RestoreError(
        `${directory.path} has data already: a backup is restored into an empty data directory`,
      )
    }
    store = await openStateStore(directory.state, { metadataCopyFile: directory.metadataCopyFile })
    // Mark the unfinished restore in the state store too, because older builds check only this
    // mark.
    await writeValues(store, { restoring: point.manifest.backupId })
    log = await openWal({ directory: directory.wal })
    const restored = await restoreInto(restore, store, log)
    await writeValues(store, { restoring: undefined, restoreAudit: buildAuditRecord(restore) })
    finishRestore(directory)
    return restored
  } finally {
    await log?.close()
    await store?.close()
    await directory.release()
  }
}

/**
 * Chooses the restore point, and makes every check that is possible before the data directory is
 * touched.
 */
async function prepare(request: RestoreRequest): Promise<Restore> {
  const { config, location, identities, clock = systemClock } = request
  // Try the bucket once without the long retries, so that a wrong address is reported at once.
  if (location.startsWith('s3:')) await openBackupStore(location, config.backup.s3).files('none')
  const source = openBackupStore(location, config.backup.s3, retryForMs)
  const ignoresArchive = request.ignoresArchive || request.isCutover
  const point = await choosePoint(source, { ...request, ignoresArchive })
  const { manifest, archive } = point
  const nowMs = clock.wallMs()
  assertConfigMatchesBackup(config, manifest)
  assertValidTimes(request, point, nowMs)
  await assertCanDecrypt(source, manifest, identities)
  if (request.isCutover) await assertNotResumed(source, manifest, identities)
  const reader = archive && new ArchiveReader(source, archive, identities)
  await reader?.assertReadable()
  request.onPoint?.(point)
  // Start from a fresh topology. The old cluster's node admissions, drains and lost replicas do not
  // carry over.
  const founded = initialTopology(config.cluster, manifest.completedMs)
  const topology = { ...founded, restoredPoint: describeRestorePoint(request, point, founded) }
  return { ...request, source, point, reader, topology, nowMs }
}

/**
 * Describes the restore point with a fingerprint, which differs whenever two nodes would restore
 * different data. The nodes compare it at their first start (BACKUP-18).
 */
function describeRestorePoint(
  request: RestoreRequest,
  point: RestorePoint,
  topology: Topology,
): string {
  const { expireUntilMs, stoppedMs, isPaused = false } = request
  const { manifest, archive, toMs, completeMs } = point
  const reach = archive?.groups.map(({ last, highest }) => [last, highest])
  const members = [topology.placement, chooseMetadataMembers(topology.nodes)]
  const inputs = [toMs, expireUntilMs, stoppedMs, isPaused, reach, archive?.endMs, members]
  if (request.isCutover) inputs.push(true)
  const fingerprint = hash('sha256', JSON.stringify(inputs)).slice(0, 8)
  return `backup ${manifest.backupId} to ${formatIsoTime(completeMs)} (fingerprint ${fingerprint})`
}

async function restoreInto(restore: Restore, store: StateStore, log: LogStore): Promise<Restored> {
  const { config, point, reader, topology, nowMs, expireUntilMs, say = () => {} } = restore
  const { manifest } = point
  const ownShards = topology.placement.flatMap((nodes, at) =>
    nodes.includes(config.node.id) ? [(at + 1) as RaftGroupId] : [],
  )
  const [oldCount, newCount] = [manifest.shards, topology.shards]
  const sources = [...new Set(ownShards.map((shard) => findSourceShard(shard, oldCount)))]
  const groups = [metadataGroupId, ...sources]
  const outlook = { overdue: 0, mayRepeat: 0, inDoubt: 0, awaitingSignals: 0, timedOutWaits: 0 }
  const lostFromMs = point.isPostdated ? -Infinity : point.completeMs
  const lostUntilMs = restore.isCutover ? -Infinity : (restore.stoppedMs ?? nowMs)
  const pass = { store, nowMs, lostFromMs, lostUntilMs, expireUntilMs, outlook }
  // A split decodes every task anyway, which saves the scan unless that has to change tasks.
  const needsScan = oldCount === newCount || expireUntilMs !== undefined
  const onTask = (task: TaskRecord): void => (needsScan ? undefined : countRestoredTask(task, pass))
  const createSplitter = (source: RaftGroupId): ShardSplitter | undefined =>
    oldCount === newCount
      ? undefined
      : new ShardSplitter({ source, oldCount, newCount, ownShards, onTask })

  const copier = new PartCopier({ clock: systemClock, ...restore, manifest, store, groups })
  await copier.copy(metadataGroupId)
  // Check the keys before copying the shards, which may take an hour. They are checked again later,
  // because the archive may add secrets that use other keys.
  let lackedKeys = await checkKeys(restore, store)
  const lostTasks = new LostTasks()
  let entries = 0
  if (reader === undefined) {
    await checkResources(restore, store)
    for (const source of sources) await copier.copy(source, createSplitter(source))
  } else {
    // The archive's entries apply only to the old shards, so a split has to wait for them.
    for (const source of sources) await copier.copy(source)
    say(`replaying ${point.archive?.segments.length} segments`)
    entries = await replayArchive({ ...point, store, groups, lostTasks, reader })
    lackedKeys = await checkKeys(restore, store)
    await checkResources(restore, store)
    for (const source of oldCount === newCount ? [] : sources) {
      say(`splitting shard ${source} of ${oldCount}`)
      await createSplitter(source)?.splitStored(store)
    }
  }
  if (needsScan) for (const shard of ownShards) await scanRestoredTasks(shard, pass)
  const raftGroups = [metadataGroupId, ...ownShards]
  const found = {
    point,
    groups: raftGroups,
    shardCount: newCount,
    tasks: outlook,
    lostTasks: lostTasks.list(lostUntilMs),
    lackedKeys,
  }
  await restore.onOutlook?.(found)
  for (const raftGroup of raftGroups) await bootstrapRaftGroup(restore, raftGroup, { store, log })
  return { ...found, clusterName: config.cluster.name, rows: copier.rowCount, entries }
}

/** Returns the ids of the missing keys, if the request allows any. */
async function checkKeys(request: RestoreRequest, store: StateStore): Promise<string[]> {
  const lacked = await findMissingSecretKeys(request.config.secrets, store)
  if (lacked.length > 0 && !request.allowsLackedKeys) throw missingKeysError(lacked)
  return lacked
}

/** Throws if the metadata at the restored point rules out the cutover or the split. */
async function checkResources(restore: Restore, store: StateStore): Promise<void> {
  const { point, topology, isCutover } = restore
  const { resources } = await openMetadataMachine(store)
  if (isCutover) assertWritesWereRefused(resources, point.manifest)
  // An operation's cursor names a shard, so it would change some tasks twice.
  const ids = listUnfinishedBulkOperations(resources)
  if (ids.length === 0 || topology.shards === point.manifest.shards) return
  throw new RestoreError(
    `the shards can not be multiplied during ${ids.join(', ')}: back up again when that has ` +
      'ended, or keep the number of shards',
  )
}

function buildAuditRecord({
  config,
  point,
  nowMs,
  actor = '',
  location,
  isPaused,
}: Restore): string {
  const { backupId, clusterName: fromCluster } = point.manifest
  const lostAfter = formatIsoTime(point.completeMs)
  const record: AuditRecord = {
    id: `${nowMs.toString(36)}-restore-${config.node.id}`,
    atMs: nowMs,
    actor,
    source: `node ${config.node.id}`,
    method: 'sched.v1.ClusterService/RestoreBackup',
    namespace: '',
    resource: `backups/${backupId}`,
    status: 0,
    requestId: '',
    change: JSON.stringify({
      backupId,
      location,
      fromCluster,
      lostAfter,
      paused: isPaused === true,
    }),
  }
  return JSON.stringify(record)
}

/**
 * Throws unless one of the identities decrypts the backup. It runs before the data directory is
 * created, so that the next try finds the directory empty.
 */
async function assertCanDecrypt(
  source: BackupStore,
  manifest: Manifest,
  identities: readonly string[] | undefined,
): Promise<void> {
  const { backupId, recipients, parts } = manifest
  if (recipients === undefined || parts[0] === undefined) return
  if (identities !== undefined) return await verifyPart(source, manifest, parts[0], { identities })
  throw new RestoreError(
    `backup ${backupId} is encrypted: give --identity with the private key of ` +
      recipients.join(' or '),
  )
}

function assertConfigMatchesBackup({ node, cluster }: NodeConfig, manifest: Manifest): void {
  // A node with a join token would ask to be admitted, instead of comparing its restore with its
  // peers' (BACKUP-18).
  if (node.joinToken !== undefined) {
    throw new RestoreError(
      'node.joinToken is set, so this node would wait to join a cluster instead of starting from ' +
        'the backup. After "schedd init" and "schedd join", run "schedd restore" on one ' +
        'machine and join the others again (docs/operate/restore.md). Otherwise remove the ' +
        'setting, and give every node the same cluster.nodes',
    )
  }
  if (cluster.shards % manifest.shards !== 0) {
    throw new RestoreError(
      `cluster.shards is ${cluster.shards}, the backup has ${manifest.shards}: the number of ` +
        'shards must be that of the backup, or a multiple of it',
    )
  }
  if (cluster.name === manifest.clusterName) {
    throw new RestoreError(
      `cluster.name is "${cluster.name}", as that of the cluster which was backed up: give the ` +
        'new one another name, so that nodes of the old one that come back are refused',
    )
  }
}

function assertValidTimes(request: RestoreRequest, point: RestorePoint, nowMs: number): void {
  const { expireUntilMs, stoppedMs } = request
  const { manifest, lastWriteMs: aliveMs } = point
  // The backup's date is later than the restored point only if its clock was fast.
  const backupMs = Math.min(manifest.createdMs, point.completeMs)
  const now = `now (${formatIsoTime(nowMs)})`
  if (expireUntilMs !== undefined && (expireUntilMs < backupMs || expireUntilMs > nowMs)) {
    throw new RestoreError(
      `tasks can not expire until ${formatIsoTime(expireUntilMs)}: give a time between ` +
        `the backup (${formatIsoTime(backupMs)}) and ${now}`,
    )
  }
  if (stoppedMs !== undefined && (stoppedMs < aliveMs || stoppedMs > nowMs)) {
    throw new RestoreError(
      `the old cluster can not have stopped at ${formatIsoTime(stoppedMs)}: give a time ` +
        `between its last write to the location (${formatIsoTime(aliveMs)}) and ${now}`,
    )
  }
}

/** Makes the restored state the first snapshot of the new cluster's Raft group. */
async function bootstrapRaftGroup(
  restore: Restore,
  id: RaftGroupId,
  { store, log }: { readonly store: StateStore; readonly log: LogStore },
): Promise<void> {
  const { point, topology: state, isPaused = false } = restore
  const key = keys.metaKey(id)
  const stored = defined(store.get(key), 'a copied part has a head')
  const isMetadata = id === metadataGroupId
  const source = isMetadata ? id : findSourceShard(id, point.manifest.shards)
  const part = defined(point.manifest.parts[source], 'a copied group has a part')
  const replayedTerm = isMetadata
    ? (await openMetadataMachine(store)).durable.term
    : decodeMeta(stored).shard.appliedTerm
  // Start from the highest archived index. Entries after the restored point or after a gap are not
  // applied, but their indexes were still used as fencing tokens.
  const index = point.archive?.groups[source]?.highest ?? part.index
  const term = Math.max(part.term, replayedTerm)
  const { voters, learners } = chooseMetadataMembers(state.nodes)
  const placed = state.placement[id - 1] as NodeId[]
  const membership = isMetadata ? createMembership(voters, learners) : createMembership(placed)
  const meta: SnapshotMeta = {
    index: (index + indexRaise) as LogIndex,
    term: (term + indexRaise) as Term,
    membership,
  }
  if (isMetadata) {
    await writeRestoredMetadata(store, { meta, state }, (old) =>
      adjustResourcesForRestore(old, point, { isPaused }),
    )
  } else {
    const batch = store.batch()
    batch.put(key, buildRestoredShardMeta(stored, meta, restore))
    await store.write(batch)
  }
  const hardState = { term: meta.term, vote: 0, commit: meta.index } as const
  await log.write([{ group: id, snapshot: meta, entries: [], hardState }])
  await new MemberRecords(store).begin(id, 0, membership)
}

function buildRestoredShardMeta(
  stored: Uint8Array,
  { index, term, membership }: SnapshotMeta,
  { expireUntilMs, stoppedMs = 0, isCutover }: RestoreRequest,
): Uint8Array {
  // The old backlog stays valid (WHEEL-9): only a replay sets timers, and its flushes renew it.
  const { shard: old, ...kept } = decodeMeta(stored)
  const shard = expireUntilMs === undefined ? old : mixCutoffIntoHash(old, expireUntilMs)
  // A cutover adds no doubt, but tasks may still be in doubt from an earlier restore.
  const lostPeriod = isCutover
    ? old.lostPeriod
    : { belowNumber: old.nextNumber, untilMs: stoppedMs, capsJitter: true }
  const restored = { ...shard, appliedIndex: index, appliedTerm: term, lostPeriod }
  return encodeMeta({ ...kept, shard: restored, membership })
}
