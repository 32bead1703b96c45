// The steps of the long-running operations that write and verify a backup. A backup has one part (a
// snapshot file) for each Raft group, and the parts are handled one after another (BACKUP-2). If
// the node that writes a part fails, another replica's node takes over as a "stand-in".
//   BACKUP-12. A stand-in writes to a file name of its own. The first node may still be writing,
//       and would otherwise replace the file that the manifest describes.

import type { NodeId } from '#base/brand'
import { pause } from '#base/clock'
import { estimateProgress, type TransferProgress } from '#base/transfer-progress'
import {
  type StartMarker,
  beginBackup,
  completeBackup,
  noteVerified,
  readStartMarker,
  readManifest,
  verifyPart,
} from '#engine/cluster/backup/backup-folder'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { backupRetryMs, type PartState } from '#engine/cluster/backup/backup-writer'
import { withProbe } from '#engine/cluster/backup/location-probe'
import { openBackupStore, type OpenStore } from '#engine/cluster/backup/open-store'
import { partName, type PartSummary } from '#engine/cluster/backup/part-file'
import { metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { version } from '#engine/kernel/version'
import { chunkBytesMax } from '#storage'
import type { OperationStep } from '#engine/api/operations/operation-page'
import {
  type ClusterStepContext,
  pollIntervalMs,
  progress,
} from '#engine/api/service/admin-operation'
import { messageOf } from '#engine/api/service/errors'
import type { BackupDetails } from '#engine/api/operations/operation-details'

/** How many times each node with a replica is asked to write a part before the backup fails. */
const roundsMax = 4
/** A part that does not grow for this long is given to another node. */
const stalledMs = 15 * 60_000
/**
 * The timeout of one progress poll. If a busy node does not answer in time, its part is given to
 * another node.
 */
const pollTimeoutMs = 5_000
const probeTimeoutMs = 10_000

/** A backup's progress: the only state that survives between two steps. */
interface Cursor {
  readonly tries: number
  readonly parts: readonly PartSummary[]
  /** When the current part last grew, and to what size. */
  readonly grown?: { readonly bytes: number; readonly atMs: number }
}

export interface BackupStepContext extends ClusterStepContext {
  /**
   * Opens the store at a location. If it is absent, the S3 settings come only from environment
   * variables.
   */
  readonly openStore?: OpenStore
  readonly onCompleted?: (backupId: string, location: string) => void
}

interface BackupRun extends BackupDetails {
  readonly store: BackupStore
  /**
   * The same store with retries, for a step whose failure would waste the work on all the parts.
   */
  readonly retryingStore: BackupStore
}

export function createBackupStep(context: BackupStepContext): OperationStep {
  const open: OpenStore =
    context.openStore ?? ((location) => openBackupStore(location, { addressing: 'path' }))
  return async (request, cursor) => {
    const details = request.details as unknown as BackupDetails
    try {
      const { location, verifies } = details
      const stores = { store: open(location), retryingStore: open(location, backupRetryMs) }
      return await (verifies ? verifyNext : backUpNext)(context, { ...details, ...stores }, cursor)
    } catch (error) {
      if (error instanceof SchedulerError) throw error
      // An operator has to fix an error of the backup store, so it fails the operation.
      throw new SchedulerError('BACKUP_FAILED', messageOf(error), { cause: error })
    }
  }
}

async function backUpNext(context: BackupStepContext, order: BackupRun, text: string) {
  const { clock, topology } = context
  const { store, backupId } = order
  const state = topology()
  const next = (cursor: Cursor, done = 0, current?: PartState) => ({
    ...progress(JSON.stringify(cursor), done),
    transfer: estimateBackup(state.shards, cursor.parts, current, clock.wallMs() - order.createdMs),
  })
  if (text === '') {
    await assertLocationIsShared(context, order)
    await beginBackup(store, buildBackupHeader(order, state))
    return next({ tries: 0, parts: [] })
  }
  const cursor = JSON.parse(text) as Cursor
  const { parts } = cursor
  if (parts.length > state.shards) {
    const manifest = { ...buildBackupHeader(order, state), completedMs: clock.wallMs(), parts }
    await completeBackup(order.retryingStore, manifest)
    context.onCompleted?.(backupId, order.location)
    // Ignore a failed cleanup. Files that a dead writer left behind only take up space, and the
    // backup is complete either way.
    await store.discardUnfinished(backupId).catch(() => {})
    return progress(undefined, 0)
  }
  const nodes = listPartWriters(state, parts.length)
  const askedMs = clock.monotonicMs()
  const current = await askForPart(context, order, cursor, nodes)
  const { bytes, part, problem } = current
  if (part !== undefined) return next({ tries: 0, parts: [...parts, part] }, 1)
  // A writer holds its answer back, so that the next part begins as soon as this one has ended.
  // Only a failure leaves anything of the interval.
  await pause(clock, Math.max(0, askedMs + pollIntervalMs - clock.monotonicMs()))
  const grown = cursor.grown?.bytes === bytes ? cursor.grown : { bytes, atMs: clock.wallMs() }
  const isStalled = clock.wallMs() - grown.atMs > stalledMs + chunkTimeMs(order)
  if (problem === undefined && !isStalled) return next({ ...cursor, grown }, 0, current)
  // The previous leader may have finished without recording it.
  if ((await readManifest(store, backupId)) !== undefined) return progress(undefined, 0)
  const tries = cursor.tries + 1
  if (tries < roundsMax * nodes.length) return next({ tries, parts })
  throw new SchedulerError('BACKUP_FAILED', problem ?? `shard ${parts.length} makes no progress`)
}

/**
 * Estimates a backup's progress. A hash spreads the tasks over the shards, so the shards that are
 * finished, or else the current one, give the size of the others.
 */
function estimateBackup(
  shardCount: number,
  parts: readonly PartSummary[],
  current: PartState | undefined,
  elapsedMs: number,
): TransferProgress {
  const [metadata, ...shards] = parts
  const { bytes = 0, totalBytes = 0 } = current ?? {}
  if (metadata === undefined) return estimateProgress(bytes, 0, elapsedMs)
  const shardBytes = shards.reduce((sum, part) => sum + part.bytes, 0)
  const eachBytes = shards.length > 0 ? shardBytes / shards.length : totalBytes
  const allBytes = eachBytes === 0 ? 0 : metadata.bytes + eachBytes * shardCount
  return estimateProgress(metadata.bytes + shardBytes + bytes, allBytes, elapsedMs)
}

/**
 * Checks with a probe file that the live nodes all see the same storage at the location
 * (BACKUP-19). A node that has just died does not hold up the backup, but a majority must answer.
 */
async function assertLocationIsShared(
  context: ClusterStepContext,
  { store, location, backupId }: BackupRun,
) {
  const { cluster, topology, isAlive } = context
  const nodes = topology().nodes.filter(({ id }) => isAlive(id as NodeId))
  const ask = (node: number): Promise<{ readonly problem?: string | undefined } | undefined> =>
    cluster.call(node, 'probeBackup', { location, backupId }, probeTimeoutMs).catch(() => undefined)
  const answers = await withProbe(store, backupId, () =>
    Promise.all(nodes.map(({ id }) => ask(id))),
  )
  const problems = answers.flatMap((answer) => answer?.problem ?? [])
  const silent = nodes.filter((_, at) => answers[at] === undefined).map(({ id }) => id)
  if (silent.length > 0 && 2 * silent.length >= nodes.length) {
    problems.push(`node ${silent.join(', ')} did not say in time whether it reaches ${location}`)
  }
  if (problems.length === 0) return
  await store.discardUnfinished(backupId)
  throw new SchedulerError('BACKUP_FAILED', problems.join('; '))
}

async function askForPart(
  { cluster, isAlive }: ClusterStepContext,
  { location, backupId, bytesPerSecond, recipients = [], namesStandIns }: BackupRun,
  { tries, parts }: Cursor,
  nodes: readonly number[],
): Promise<PartState> {
  const raftGroup = parts.length
  // Skip dead nodes, so that the error which is finally reported comes from a node that tried to
  // write the part.
  const alive = nodes.filter((node) => isAlive(node as NodeId))
  const inTurn = [...nodes.slice(tries % nodes.length), ...nodes]
  const node = (inTurn.find((one) => alive.includes(one)) ?? inTurn[0]) as NodeId
  const standIn = namesStandIns === true && node !== nodes[0] ? node : undefined
  const file = partName(raftGroup, { node: standIn, isEncrypted: recipients.length > 0 })
  const order = {
    group: raftGroup,
    location,
    backupId,
    bytesPerSecond,
    file,
    recipients,
    waitMs: pollIntervalMs,
  }
  try {
    return await cluster.call(node, 'backup', { order }, pollTimeoutMs)
  } catch (error) {
    return { bytes: 0, problem: `shard ${raftGroup} at node ${node}: ${messageOf(error)}` }
  }
}

function buildBackupHeader(order: BackupRun, topology: Topology): StartMarker {
  const { clusterName, shards, createdMs: foundedMs } = topology
  const { backupId, createdMs, scheduleId, recipients = [], keyFingerprints } = order
  const encryption = recipients.length > 0 ? { recipients } : {}
  return {
    backupId,
    clusterName,
    foundedMs,
    shards,
    version,
    createdMs,
    scheduleId,
    keyFingerprints,
    ...encryption,
  }
}

/** Returns how long the rate limit pauses the writer after one chunk. */
function chunkTimeMs({ bytesPerSecond }: BackupRun): number {
  return bytesPerSecond === 0 ? 0 : (chunkBytesMax * 1_000) / bytesPerSecond
}

/**
 * Returns the nodes that can write a Raft group's part. For a shard, the least preferred leader
 * comes first, to keep the load off the leader.
 */
function listPartWriters(state: Topology, raftGroup: number): readonly number[] {
  if (raftGroup === metadataGroupId) return state.nodes.map(({ id }) => id)
  return (state.placement[raftGroup - 1] ?? []).toReversed()
}

async function verifyNext({ clock }: ClusterStepContext, order: BackupRun, cursor: string) {
  const { store, retryingStore, location, backupId } = order
  const manifest = await readManifest(store, backupId)
  if (manifest === undefined) {
    const isBegun = (await readStartMarker(store, backupId)) !== undefined
    const why = isBegun ? 'was never completed' : 'is not there'
    throw new SchedulerError('BACKUP_FAILED', `backup ${backupId} at ${location} ${why}`)
  }
  const at = cursor === '' ? 0 : Number(cursor)
  const part = manifest.parts[at]
  if (part === undefined) {
    await noteVerified(store, backupId, clock.wallMs())
    return progress(undefined, 0)
  }
  await verifyPart(retryingStore, manifest, part)
  return progress(String(at + 1), 1)
}
