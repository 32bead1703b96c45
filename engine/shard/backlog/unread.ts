// Tells the scheduler which tasks are on their way from the disk. Workers or a receiver can empty a
// front before it is refilled, and its line would then seem to have ended.
//   BACKLOG-7. A free slot waits for a more urgent task that is being read. It never waits for a
//       line that something else holds back, which the line's last task in memory shows.

import { type Machine, type UnreadJobs, waitListKey } from '#machine'
import type { OpenLine, Section } from './section.ts'

/** A section with more lines is described as a whole. */
const namedLinesMax = 32

/** Whether more tasks of the section, or of one of its lines, are about to reach `waitList`. */
export function isSupplying(
  machine: Machine,
  waitList: string,
  section: Section,
  line?: OpenLine,
): boolean {
  const { lastKey } = line ?? section
  const { refilling, lines } = section
  // The search among blocked lines may take long, and find nothing.
  if (section.isMostlyBlocked) return false
  if (!machine.paging.isQueued(lastKey)) {
    return line === undefined ? refilling.size > 0 || section.wantsLines : refilling.has(line)
  }
  const heldAt = machine.heldAt(lastKey)
  if (heldAt !== waitList) return heldAt === undefined
  if (line !== undefined) return hasUnread(line)
  return section.hasClosedLines || [...lines.values()].some(hasUnread)
}

export function describeUnreadJobs(machine: Machine, section: Section): UnreadJobs[] {
  const { kind } = section.row
  if (kind.handler === undefined) return []
  const waitList = waitListKey({ type: 'work', ...kind, handler: kind.handler })
  const isWhole = section.hasClosedLines || section.lines.size > namedLinesMax
  return (isWhole ? [undefined] : [...section.lines.values()])
    .filter((line) => isSupplying(machine, waitList, section, line))
    .map((line) => ({
      ...kind,
      fairnessKey: line?.fairnessKey,
      dueMs: line?.front.unreadFrom?.dueMs ?? 0,
      lastKey: (line ?? section).lastKey,
    }))
}

function hasUnread({ front }: OpenLine): boolean {
  return front.unreadFrom !== undefined
}
