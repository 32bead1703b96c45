// Writes segments (files of archived Raft log entries) for one backup schedule to one location. It
// also caches the manifest of the full backup that those segments continue.
//   ARCHIVE-3. A node writes only to a location where it can see the schedule's backup. If a
//       network share were not mounted, segments would otherwise land on the node's own disk and
//       count as archived.

import { drawHex, type RandomInt } from '#base/prng'
import type { BackupSchedule } from '#engine/catalog/backup-schedule'
import {
  encodeSegment,
  newSegmentKey,
  type RunWithEntries,
  type SegmentKey,
  buildSegmentPath,
} from './archive-segment.ts'
import {
  ignoreDamage,
  type Manifest,
  readStartMarker,
  readManifest,
  parseBackupTime,
} from './backup-folder.ts'
import type { BackupStore } from './backup-store.ts'

export interface SegmentRequest {
  readonly schedule: BackupSchedule
  readonly recipients: readonly string[]
  readonly node: number
  readonly random: RandomInt
  readonly level: number
  readonly cutMs: number
  readonly runs: readonly RunWithEntries[]
}

export class ArchiveTarget {
  /** The last successful backup. Its manifest is undefined if it is missing or damaged. */
  base: { readonly id: string; readonly manifest: Manifest | undefined } | undefined
  /**
   * The folder that is known to exist and the recipients that `key` was made for, as one string.
   */
  private prepared = ''
  private key: SegmentKey | undefined

  async loadBaseManifest(store: BackupStore, id: string): Promise<void> {
    if (id === '' || (this.base?.id === id && this.base.manifest !== undefined)) return
    this.base = { id, manifest: await readManifest(store, id).catch(ignoreDamage) }
  }

  async write(store: BackupStore, order: SegmentRequest): Promise<void> {
    const { schedule, recipients, node, random, level, cutMs, runs } = order
    const ids = [schedule.succeededId, schedule.running?.backupId ?? ''].filter((id) => id !== '')
    // Readers only look for segments from the backup's time on, so do not use an earlier name even
    // if this node's clock is behind.
    const namedMs = Math.max(cutMs, ...ids.map(parseBackupTime))
    const writer = `node-${node}-${drawHex(random, 4)}`
    const { folder, name } = buildSegmentPath(schedule.scheduleId, namedMs, writer)
    const wanted = [folder, ...recipients].join()
    const isPrepared = this.prepared === wanted
    this.prepared = ''
    if (!isPrepared) {
      await assertBackupVisible(store, ids)
      await store.prepare(folder)
      this.key = recipients.length > 0 ? await newSegmentKey(recipients, random) : undefined
    }
    await store.write(folder, name, encodeSegment({ level, cutMs, runs }, this.key))
    this.prepared = wanted
  }
}

/** Throws unless this node can see one of these backups at the location (ARCHIVE-3). */
async function assertBackupVisible(store: BackupStore, ids: readonly string[]): Promise<void> {
  if (ids.length === 0) {
    throw new Error('no scheduled backup has succeeded yet; "schedctl cluster health" says why')
  }
  for (const id of ids)
    if ((await readStartMarker(store, id).catch(ignoreDamage)) !== undefined) return
  const suspect = store.location.startsWith('s3:') ? 'backup.s3 settings' : 'mount'
  throw new Error(
    `this node sees no current backup at ${store.location}; if the others do, check its ${suspect}`,
  )
}
