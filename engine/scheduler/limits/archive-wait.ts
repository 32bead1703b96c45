// The start condition for at-most-once tasks that a client has just changed. A restore tells by a
// task's time that it may have run, and knows only the time that the archive has.
//   ARCHIVE-11. An AT_MOST_ONCE task that was changed starts only once the archive has that change,
//       or `archiveWaitMsMax` after it.

import { type TaskRecord, waitListKey, type WaitListType } from '#machine'
import type { StartCondition } from './start-conditions.ts'

/** The lag that continuous backup promises. An unreachable location delays a task no longer. */
export const archiveWaitMsMax = 10_000
/** Tasks that were changed within one such slot share a wait list. */
const slotMs = 250
const lookAgainMs = 50

export interface ShardArchive {
  /** Whether `backup.continuous` is set. */
  isOn(): boolean
  /** Whether it has the shard's log up to this index. If not, it hurries. */
  demand(index: number): boolean
}

export interface ArchiveWaitOptions {
  readonly archive: ShardArchive
  readonly appliedIndex: () => number
  readonly wakeIn: (ms: number) => void
}

interface Slot {
  readonly untilMs: number
  /** The log up to here has the changes that led to `versions`. */
  index: number
  /** By key. */
  readonly versions: Map<string, number>
}

export class ArchiveWait implements StartCondition {
  readonly types: readonly WaitListType[] = ['archive']
  private readonly options: ArchiveWaitOptions
  /** By wait list. A new leader has none, so it looks at each waiting task again. */
  private readonly slots = new Map<string, Slot>()

  constructor(options: ArchiveWaitOptions) {
    this.options = options
  }

  get isInUse(): boolean {
    return this.slots.size > 0
  }

  /** Called before each step. */
  expire(asOfMs: number): void {
    for (const [name, { untilMs }] of this.slots) if (untilMs <= asOfMs) this.slots.delete(name)
  }

  waitListFor(task: TaskRecord, asOfMs: number): string | undefined {
    const { archive, appliedIndex } = this.options
    if (!mayBeAhead(task) || !archive.isOn()) return undefined
    const untilMs = task.updatedAtMs - (task.updatedAtMs % slotMs) + archiveWaitMsMax
    // A change from far in the future is that of a leader with a wrong clock.
    if (untilMs <= asOfMs || task.updatedAtMs > asOfMs + archiveWaitMsMax) return undefined
    const name = waitListKey({ type: 'archive', untilMs })
    const slot = this.slots.get(name) ?? { untilMs, index: 0, versions: new Map() }
    this.slots.set(name, slot)
    if (slot.versions.get(task.key) !== task.version) {
      slot.versions.set(task.key, task.version)
      slot.index = appliedIndex()
    }
    return this.roomAt(name) > 0 ? undefined : name
  }

  roomAt(waitList: string): number {
    const { archive, wakeIn } = this.options
    const slot = this.slots.get(waitList)
    if (slot === undefined || !archive.isOn() || archive.demand(slot.index)) return Infinity
    wakeIn(lookAgainMs)
    return 0
  }
}

/** An edit, or a manual run for a time to come, which a restored schedule would make again. */
function mayBeAhead({ definition, version, origin, createdAtMs }: TaskRecord): boolean {
  if (definition.guarantee !== 'AT_MOST_ONCE') return false
  return version > 1 || (origin?.run?.source === 'MANUAL' && origin.nominalMs > createdAtMs)
}
