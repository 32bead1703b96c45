// Checks that a backup is fit for a cutover: a planned restore, before which the old cluster was
// made to refuse writes and to start nothing (api/request/write-gate.ts).
//   CUTOVER-2. A cutover has no lost period, so at-most-once tasks that become due during it run.
//       It is refused if the backup location shows that the old cluster may have worked after the
//       backup. Without an archive or a later backup, only the operator knows of a resume.

import { unpack } from 'msgpackr'
import { decodeClusterPause, readClusterPause } from '#engine/catalog/cluster-pause'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { ArchiveReader } from '#engine/cluster/backup/archive-reader'
import { surveyArchive } from '#engine/cluster/backup/archive-survey'
import type { Manifest } from '#engine/cluster/backup/backup-folder'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import type { MetadataCommand } from '#engine/cluster/metadata/metadata-machine'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import type { Entry } from '#raft/core'
import { listCandidates, RestoreError } from './restore-point.ts'

const remedy = 'run "schedctl cluster pause --refuse-writes" on the old cluster, and back up again'

/** The metadata group's part is written first, so every shard's part is newer than its pause. */
export function assertWritesWereRefused(resources: ResourceReader, { backupId }: Manifest): void {
  if (readClusterPause(resources)?.refusal === 'confirmed') return
  throw new RestoreError(`backup ${backupId} began before every node refused writes: ${remedy}`)
}

export async function assertNotResumed(
  source: BackupStore,
  { backupId, clusterName, parts }: Manifest,
  identities: readonly string[] | undefined,
): Promise<void> {
  const index = parts[metadataGroupId]?.index ?? 0
  const all = await listCandidates(source, { fromCluster: clusterName })
  const own = all.filter((one) => one.clusterName === clusterName)
  const later = own.find((one) => (one.parts[metadataGroupId]?.index ?? 0) > index)
  if (later !== undefined) {
    throw new RestoreError(`a cutover needs the last backup, which is ${later.backupId}`)
  }
  const scheduled = own.find(({ scheduleId }) => scheduleId !== undefined)
  const archive = scheduled && (await surveyArchive(source, scheduled, { skipsUnreadable: true }))
  if (archive === undefined) return
  const runs = new ArchiveReader(source, archive, identities).readRunsWhere(
    ({ group, last }) => group === metadataGroupId && last > index,
  )
  for await (const { entries } of runs) {
    if (!entries.some((entry) => entry.index > index && isResume(entry))) continue
    throw new RestoreError(`${clusterName} was resumed after backup ${backupId}: ${remedy}`)
  }
}

function isResume({ kind: entryKind, payload }: Entry): boolean {
  const command = entryKind === 'command' ? (unpack(payload) as MetadataCommand) : undefined
  if (command?.type !== 'ChangeResources') return false
  return command.set.changes.some(
    ({ kind, value }) =>
      kind === 'clusterPause' && value !== undefined && decodeClusterPause({ value }).resumedMs > 0,
  )
}
