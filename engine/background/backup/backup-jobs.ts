// The context and the helpers of the metadata leader's jobs that work at the backup location.

import type { BackupStore } from '#engine/cluster/backup/backup-store'
import type { OpenStore } from '#engine/cluster/backup/open-store'
import { paceReads } from '#engine/cluster/backup/paced-store'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { ResourceContext } from '#engine/api/request/context'
import type { LeaderJobContext } from '#engine/api/service/leader-job'

/** The maximum length of a reason in the schedule's record or in a node's status. */
const reasonCharsMax = 600

export interface BackupJobContext extends ResourceContext, LeaderJobContext {
  readonly openStore: OpenStore
  readonly background: Pick<BackgroundScheduler, 'nextSlice'>
}

/**
 * Opens a location for long reads. They give way to calls and due tasks, and fail as soon as the
 * node stops leading.
 */
export function openInBackground(context: BackupJobContext, location: string): BackupStore {
  return paceReads(context.openStore(location), async () => {
    await context.background.nextSlice()
    if (!context.leads()) throw new Error('this node no longer leads the metadata group')
  })
}

export function shortenReason(text: string): string {
  return text.length > reasonCharsMax ? `${text.slice(0, reasonCharsMax)}…` : text
}
