// Names the parts of a queue that can be capped separately (BACKLOG-4). A timer shows its task's
// queue, lane and fairness key, but neither its handler nor its host.

import type { DueRow } from '../machine.ts'

/** The names of the parts to which a task belongs, from the widest to the narrowest. */
export type QueueParts = readonly [queue: string, lane: string, fairnessKey: string]

export function nameQueueParts(queue: string, { priority, extra }: DueRow): QueueParts {
  return [queue, `${queue} ${priority}`, `${queue} ${priority} ${extra?.fairnessKey ?? ''}`]
}

/** Returns the `namespace/queue` of a part. */
export function queueOfPart(part: string): string {
  return part.split(' ', 1)[0] as string
}

export function isInParts(parts: ReadonlySet<string>, queue: string, row: DueRow): boolean {
  if (parts.size === 0) return false
  return parts.has(queue) || nameQueueParts(queue, row).some((part) => parts.has(part))
}
