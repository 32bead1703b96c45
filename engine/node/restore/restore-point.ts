// Chooses the point to restore to: a backup, the archive of log entries that continues it, and a
// time. It only reads, so an error here leaves the data directory unchanged.

import { type Clock, systemClock } from '#base/clock'
import type { ArchiveSurvey } from '#engine/cluster/backup/archive-survey'
import {
  listBackups,
  type Manifest,
  readStartMarker,
  readManifest,
  parseBackupTime,
} from '#engine/cluster/backup/backup-folder'
import {
  isInFuture,
  mayBeOfOneCluster,
  mayBlameClock,
  positionOf,
} from '#engine/cluster/backup/backup-order'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { chooseBackupBefore, surveyChain, wasArchivedAt } from './backup-chain.ts'
import { orderBackups } from './reverted-log.ts'
import { explainRivalBackup } from './rival-backup.ts'

export class RestoreError extends Error {
  override readonly name = 'RestoreError'
  readonly code = 'RESTORE_REFUSED'
}

export interface PointRequest {
  /** The backup to restore. If it is absent, the newest suitable backup is used. */
  readonly backupId?: string | undefined
  /** The cluster whose backups count. It is needed if the location has those of several. */
  readonly fromCluster?: string | undefined
  /** The time to restore to. If it is absent, the restore goes as far as the archive reaches. */
  readonly toMs?: number | undefined
  readonly ignoresArchive?: boolean | undefined
  /** If true, files of the archive that the location does not return count as a gap. */
  readonly skipsUnreadable?: boolean | undefined
  readonly clock?: Clock
}

export interface RestorePoint {
  readonly manifest: Manifest
  readonly archive: ArchiveSurvey | undefined
  readonly toMs: number | undefined
  /** Everything that was acknowledged before this time is restored. */
  readonly completeMs: number
  /** Nothing that happened after this time is restored. */
  readonly endMs: number
  /** When the old cluster last wrote to the backup or its archive. */
  readonly lastWriteMs: number
  /** True if `completeMs` is in the future, so it does not say how much is restored. */
  readonly isPostdated: boolean
  /** A backup of the same cluster name that has a later date, but was not taken later. */
  readonly misdated?: Manifest | undefined
  /**
   * An older backup that was not chosen. Its archive is incomplete, but may hold later changes than
   * this point.
   */
  readonly passedOver?: RestorePoint
}

export const formatIsoTime = (ms: number): string => new Date(ms).toISOString()

export async function choosePoint(source: BackupStore, asked: PointRequest): Promise<RestorePoint> {
  const { backupId, fromCluster } = asked
  if (backupId !== undefined) {
    const manifest = await readCompleteManifest(source, backupId)
    const { clusterName } = manifest
    if ((fromCluster ?? clusterName) === clusterName)
      return await resolvePoint(source, manifest, asked)
    throw new RestoreError(`backup ${backupId} is of cluster ${clusterName}, not of ${fromCluster}`)
  }
  const candidates = selectCluster(source, await listCandidates(source, asked), fromCluster)
  const [newest] = candidates
  if (newest === undefined) {
    const which = asked.toMs === undefined ? '' : ` from before ${formatIsoTime(asked.toMs)}`
    throw new RestoreError(`there is no complete backup${which} at ${source.location}`)
  }
  const doubt = await explainRivalBackup(source, candidates, (asked.clock ?? systemClock).wallMs())
  if (doubt !== undefined) throw new RestoreError(doubt)
  if (asked.toMs !== undefined) {
    const chosen = await chooseBackupBefore(source, candidates, asked.toMs)
    return await resolvePoint(source, chosen ?? newest, asked)
  }
  const misdated = candidates.find(({ createdMs }) => createdMs > newest.createdMs)
  return { ...(await chooseLatestPoint(source, candidates, newest, asked)), misdated }
}

/**
 * Prefers the newest scheduled backup. Only scheduled backups have an archive, and it usually
 * reaches past any later manual backup.
 */
async function chooseLatestPoint(
  source: BackupStore,
  candidates: readonly Manifest[],
  newest: Manifest,
  asked: PointRequest,
): Promise<RestorePoint> {
  const scheduled = candidates.find(({ scheduleId }) => scheduleId !== undefined) ?? newest
  const point = await resolvePoint(source, scheduled, asked)
  const nowMs = (asked.clock ?? systemClock).wallMs()
  if (scheduled === newest || reachesPast(point, newest, nowMs)) return point
  const manual = await resolvePoint(source, newest, asked)
  const { problems = [], groups = [] } = point.archive ?? {}
  const hasLater = groups.some(({ highest }, id) => highest > (newest.parts[id]?.index ?? 0))
  return problems.length > 0 || hasLater ? { ...manual, passedOver: point } : manual
}

/** Returns whether the point's archive has every write from before the manual backup began. */
function reachesPast(
  { manifest, archive, completeMs }: RestorePoint,
  manual: Manifest,
  nowMs: number,
): boolean {
  if (archive === undefined || !mayBeOfOneCluster(manifest, manual)) return false
  if (completeMs <= manual.createdMs && !mayBlameClock(manifest, manual, nowMs)) return false
  const { groups } = archive
  if (manual.parts.every(({ group, index }) => (groups[group]?.last ?? 0) >= index)) return true
  // A long backup copies its last shard much later than its first. If the cluster is lost right
  // afterwards, the archive lacks seconds of the last shard, but the backup minutes of the first.
  const hasGap = groups.some(({ last, highest }) => last < highest)
  return !hasGap && (groups[0]?.last ?? 0) >= positionOf(manual) && completeMs > manual.createdMs
}

/**
 * Returns a backup's manifest. Throws {@link RestoreError} unless the backup exists and is
 * complete.
 */
export async function readCompleteManifest(
  source: BackupStore,
  backupId: string,
): Promise<Manifest> {
  const { location } = source
  const manifest = await readManifest(source, backupId)
  if (manifest !== undefined) return manifest
  const isBegun = (await readStartMarker(source, backupId)) !== undefined
  throw new RestoreError(
    isBegun
      ? `backup ${backupId} at ${location} was never completed; choose another one`
      : `there is no backup ${backupId} at ${location}; "schedctl backup list" shows them`,
  )
}

/** Returns the backups that were completed by `toMs`, newest first (BACKUP-22). */
export async function listCandidates(
  source: BackupStore,
  { toMs = Infinity, fromCluster, clock = systemClock }: PointRequest,
): Promise<Manifest[]> {
  const found: Manifest[] = []
  for (const id of await listBackups(source)) {
    if (parseBackupTime(id) > toMs) continue
    // Fail if the newest backup is unreadable. A person must decide whether to fall back to an
    // older one.
    const isNewest = !found.some(({ clusterName }) => clusterName === (fromCluster ?? clusterName))
    const manifest = await readManifest(source, id).catch((error: unknown) =>
      isNewest ? Promise.reject(error) : undefined,
    )
    if (manifest !== undefined && manifest.completedMs <= toMs) found.push(manifest)
  }
  return await orderBackups(source, found, clock.wallMs())
}

/**
 * Returns the backups of the chosen cluster. A location has those of several after every restore,
 * since the new cluster backs up beside the old one, and only the operator knows which is meant.
 */
function selectCluster(
  { location }: BackupStore,
  found: readonly Manifest[],
  fromCluster: string | undefined,
): readonly Manifest[] {
  const byCluster = Map.groupBy(found, ({ clusterName }) => clusterName)
  const chosen = fromCluster === undefined ? undefined : byCluster.get(fromCluster)
  if (chosen !== undefined) return chosen
  if (byCluster.size <= (fromCluster === undefined ? 1 : 0)) return found
  const clusters = [...byCluster].map(
    ([name, [newest]]) => `${name} (newest from ${formatIsoTime(newest?.completedMs ?? 0)})`,
  )
  const lacking = fromCluster === undefined ? '' : `, but no suitable one of ${fromCluster}`
  throw new RestoreError(
    `${location} has backups of the clusters ${clusters.join(' and ')}${lacking}: choose with ` +
      '--from-cluster, or give the id of a backup',
  )
}

async function resolvePoint(
  source: BackupStore,
  manifest: Manifest,
  { toMs, ignoresArchive, skipsUnreadable, clock = systemClock }: PointRequest,
): Promise<RestorePoint> {
  const { backupId, createdMs, completedMs } = manifest
  const archive = ignoresArchive
    ? undefined
    : await surveyChain(source, manifest, { skipsUnreadable, nowMs: clock.wallMs() })
  const times = archive?.groups.map((raftGroup) => raftGroup.completeMs) ?? [createdMs]
  const completeMs = Math.min(...times)
  // If one node's clock was fast while it led an idle shard, no later entry contradicts its times.
  const endMs = archive?.endMs ?? completedMs
  const lastWriteMs = isInFuture(endMs, clock.wallMs()) ? completeMs : endMs
  const isPostdated = isInFuture(toMs ?? completeMs, clock.wallMs())
  const whole = {
    manifest,
    archive,
    toMs,
    completeMs,
    endMs: lastWriteMs,
    lastWriteMs,
    isPostdated,
  }
  if (toMs === undefined) return whole
  const refusal = `backup ${backupId} can not be restored to ${formatIsoTime(toMs)}`
  if (toMs < completedMs) {
    throw new RestoreError(
      `${refusal}: it was completed later, at ${formatIsoTime(completedMs)}; take an older one`,
    )
  }
  if (archive === undefined) {
    throw new RestoreError(`${refusal}: no archive continues it; that needs backup.continuous`)
  }
  // A clock that was slow at the end makes the archive seem to end before times that it covers.
  if (toMs > completeMs && !(archive.hasClockGoneBack && wasArchivedAt(archive, toMs))) {
    const reach = `the archive is complete only until ${formatIsoTime(completeMs)}`
    const remedy = 'give an earlier time, or none to restore all that there is'
    throw new RestoreError(`${refusal}: ${[reach, ...archive.problems, remedy].join('; ')}`)
  }
  return { ...whole, completeMs: toMs, endMs: toMs }
}
