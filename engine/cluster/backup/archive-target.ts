// The archive of one schedule at one location, as its writer sees it.
//   ARCHIVE-3. A node writes only where it sees the schedule's backup: segments on its own disk,
//       below a share that is not mounted, would count as archived.

import { drawHex, type RandomInt } from '#base/prng'
import type { BackupSchedule } from '#engine/catalog/backup-schedule'
import { commandLevel } from '../metadata/feature-levels.ts'
import {
  encodeSegment,
  newSegmentKey,
  type RunWithEntries,
  type SegmentKey,
  segmentPlace,
} from './archive-segment.ts'
import { ignoreDamage, type Manifest, readBegun, readManifest, timeOfId } from './backup-folder.ts'
import type { BackupStore } from './backup-store.ts'

export interface SegmentOrder {
  readonly schedule: BackupSchedule
  readonly recipients: readonly string[]
  readonly node: number
  readonly random: RandomInt
  readonly cutMs: number
  readonly runs: readonly RunWithEntries[]
}

export class ArchiveTarget {
  /** The last successful backup. Without a manifest: it is gone, or damaged. */
  base: { readonly id: string; readonly manifest: Manifest | undefined } | undefined
  /** The folder that is known to be there, and the recipients of `key`. */
  private prepared = ''
  private key: SegmentKey | undefined

  async lookAtBase(store: BackupStore, id: string): Promise<void> {
    if (id === '' || (this.base?.id === id && this.base.manifest !== undefined)) return
    this.base = { id, manifest: await readManifest(store, id).catch(ignoreDamage) }
  }

  async write(store: BackupStore, order: SegmentOrder): Promise<void> {
    const { schedule, recipients, node, random, cutMs, runs } = order
    const ids = [schedule.succeededId, schedule.running?.backupId ?? ''].filter((id) => id !== '')
    // Readers look from the backup's time on, whatever this node's clock shows.
    const namedMs = Math.max(cutMs, ...ids.map(timeOfId))
    const writer = `node-${node}-${drawHex(random, 4)}`
    const { folder, name } = segmentPlace(schedule.scheduleId, namedMs, writer)
    const wanted = [folder, ...recipients].join()
    const isPrepared = this.prepared === wanted
    this.prepared = ''
    if (!isPrepared) {
      await assertSeesOneOf(store, ids)
      await store.prepare(folder)
      this.key = recipients.length > 0 ? await newSegmentKey(recipients, random) : undefined
    }
    await store.write(folder, name, encodeSegment({ level: commandLevel, cutMs, runs }, this.key))
    this.prepared = wanted
  }
}

/** ARCHIVE-3. */
async function assertSeesOneOf(store: BackupStore, ids: readonly string[]): Promise<void> {
  for (const id of ids) if ((await readBegun(store, id).catch(ignoreDamage)) !== undefined) return
  throw new Error(
    `this node sees no current backup at ${store.location}; if the others do, check its mount`,
  )
}
