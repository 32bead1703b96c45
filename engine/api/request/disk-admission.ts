// Refuses new work while a node's disk is nearly full (SPACE-4). Work that was accepted earlier
// continues, including the runs of schedules, and so does every call that removes something.

import { SchedulerError } from '#engine/kernel/errors'
import type { ResourceContext } from './context.ts'

/**
 * Throws if a disk is too full for new work. The code is OVERLOADED, because every released client
 * waits and retries after that one, and the outbox relay keeps its rows.
 */
export function assertDiskHasRoom({ findFullNode }: Pick<ResourceContext, 'findFullNode'>): void {
  const node = findFullNode?.()
  if (node === undefined) return
  const message =
    `the disk of node ${node} is nearly full, so the cluster accepts no new work: ` +
    'delete tasks, or enlarge the disk'
  const metadata = { limit: 'disk_space', node: String(node) }
  throw new SchedulerError('OVERLOADED', message, { metadata, retryAfterMs: 1_000 })
}
