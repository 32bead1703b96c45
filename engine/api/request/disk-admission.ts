// Refuses new work while a node's disk is nearly full (SPACE-4), or has no room for it (SPACE-9).
// Work that was accepted earlier continues, including the runs of schedules, and so does every call
// that removes something.

import { SchedulerError } from '#engine/kernel/errors'
import type { ResourceContext } from './context.ts'

type Disks = Pick<ResourceContext, 'findFullNode' | 'claimRoom'>

/** Throws if a disk is too full for any new work. */
export function assertDiskHasRoom({ findFullNode }: Disks): void {
  const node = findFullNode?.()
  if (node !== undefined) throw buildFullError(node)
}

/** Counts `bytes` of new work against the disks, or throws if one has no room for them. */
export function claimDiskRoom(disks: Disks, bytes: number): void {
  const refusal = tryClaimDiskRoom(disks, bytes)
  if (refusal !== undefined) throw refusal
}

/** Works like `claimDiskRoom`, but returns the refusal. */
export function tryClaimDiskRoom(disks: Disks, bytes: number): SchedulerError | undefined {
  const full = disks.findFullNode?.()
  if (full !== undefined) return buildFullError(full)
  const short = disks.claimRoom?.(bytes)
  if (short === undefined) return undefined
  const consequence = `it has no room for ${bytes} more bytes now: send less at a time,`
  return buildError(short, `${consequence} delete tasks, or enlarge the disk`)
}

function buildFullError(node: number): SchedulerError {
  return buildError(node, 'the cluster accepts no new work: delete tasks, or enlarge the disk')
}

/**
 * The code is OVERLOADED, because every released client waits and retries after that one, and the
 * outbox relay keeps its rows.
 */
function buildError(node: number, consequence: string): SchedulerError {
  const message = `the disk of node ${node} is nearly full, so ${consequence}`
  const metadata = { limit: 'disk_space', node: String(node) }
  return new SchedulerError('OVERLOADED', message, { metadata, retryAfterMs: 1_000 })
}
