// A background job of the metadata group's leader, which merges the archive's past hours into
// bundles (engine/cluster/backup/archive-bundle.ts).

import { drawHex } from '#base/prng'
import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import { bundleFolder } from '#engine/cluster/backup/archive-bundle'
import { buildSegmentPath, isArchiveFolder } from '#engine/cluster/backup/archive-segment'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { BackupConfig } from '#engine/kernel/backup-config'
import { createLeaderJob } from '#engine/api/service/leader-job'
import { type BackupJobContext, openInBackground } from './backup-jobs.ts'

const roundIntervalMs = 10 * 60_000
/** An hour is bundled this long after its end, when its last uploads have arrived. */
const settleMs = 10 * 60_000

export function createBundlingJob(
  context: BackupJobContext,
  configOf: () => BackupConfig,
): BackgroundJob {
  // The folders that this node has finished. A new leader lists each of them once more.
  let finished = new Set<string>()
  const run = async (): Promise<void> => {
    const { location } = configOf()
    const scheduleId = readBackupSchedule(context.store.table)?.scheduleId
    if (location === undefined || scheduleId === undefined) return
    const store = openInBackground(context, location)
    const open = buildSegmentPath(scheduleId, context.clock.wallMs() - settleMs).folder
    const past = (await store.folders()).filter(
      (folder) => isArchiveFolder(folder, scheduleId) && folder < open,
    )
    finished = new Set(past.filter((folder) => finished.has(folder)))
    // Begin with the newest hour, because a restore reads all hours after its backup.
    for (const folder of past.sort().toReversed()) {
      if (finished.has(folder) || !context.leads()) continue
      await bundleFolder(store, folder, drawHex(context.random, 4))
      finished.add(folder)
    }
  }
  return createLeaderJob(context, {
    name: 'bundle the archive',
    everyMs: roundIntervalMs,
    waitsForPeak: true,
    failure: 'the archive was not bundled; restores read more files until it is',
    isEnabled: () => configOf().continuous,
    run,
  })
}
