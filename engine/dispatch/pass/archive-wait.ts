// Delays an at-most-once task that a client has just changed until continuous backup has archived
// the change. A restore uses a task's due time to decide whether it may already have run, and it
// knows only the archived due time. If the task were moved to an earlier time and run before that
// change is archived, a restored cluster would run it again.
//   ARCHIVE-11. An AT_MOST_ONCE task that was changed starts only once the archive has that change,
//       or `archiveWaitMsMax` after the change.

import { waitListKey, type WaitListType } from '#engine/dispatch/lanes/wait-list'
import type { TaskRecord } from '#machine'
import type { StartCondition } from './start-conditions.ts'

/**
 * The longest wait, even if the backup location is unreachable. It equals the maximum lag that
 * continuous backup promises.
 */
export const archiveWaitMsMax = 10_000
/**
 * Tasks that were changed within the same interval of this length share a wait list. Each pass
 * visits every list, so a bulk update must not create one for each task.
 */
const periodMs = 250
/** No event tells the leader of an upload, so it asks this often while a task waits. */
const recheckMs = 50

export interface ShardArchive {
  /** Whether `backup.continuous` is set. */
  isOn(): boolean
  /**
   * Returns whether the shard's log is archived up to `index`. If not, asks for an early upload.
   */
  requestUpTo(index: number): boolean
}

export interface ArchiveWaitOptions {
  readonly archive: ShardArchive
  readonly appliedIndex: () => number
  readonly wakeIn: (ms: number) => void
}

interface Period {
  readonly untilMs: number
  /** The log index that must be archived. It covers all changes that led to `versions`. */
  index: number
  /** The version of each waiting task, keyed by task key. */
  readonly versions: Map<string, number>
}

export class ArchiveWait implements StartCondition {
  readonly types: readonly WaitListType[] = ['archive']
  private readonly options: ArchiveWaitOptions
  /**
   * The periods, keyed by wait list. A new leader has none, so it checks each waiting task again.
   */
  private readonly periods = new Map<string, Period>()

  constructor(options: ArchiveWaitOptions) {
    this.options = options
  }

  get isInUse(): boolean {
    return this.periods.size > 0
  }

  /** Drops the periods whose longest wait is over. Called before each scheduler pass. */
  expire(asOfMs: number): void {
    for (const [name, { untilMs }] of this.periods) if (untilMs <= asOfMs) this.periods.delete(name)
  }

  waitListFor(task: TaskRecord, asOfMs: number): string | undefined {
    const { archive, appliedIndex } = this.options
    if (!mayRunAheadOfArchive(task) || !archive.isOn()) return undefined
    const untilMs = task.updatedAtMs - (task.updatedAtMs % periodMs) + archiveWaitMsMax
    // A change dated far in the future was stamped by a leader with a wrong clock, so do not wait
    // for it.
    if (untilMs <= asOfMs || task.updatedAtMs > asOfMs + archiveWaitMsMax) return undefined
    const name = waitListKey({ type: 'archive', untilMs })
    const period = this.periods.get(name) ?? { untilMs, index: 0, versions: new Map() }
    this.periods.set(name, period)
    // Only a new version raises the index. In a busy shard the log is always ahead of the archive,
    // so a released task would otherwise be parked again until its longest wait is over.
    if (period.versions.get(task.key) !== task.version) {
      period.versions.set(task.key, task.version)
      period.index = appliedIndex()
    }
    return this.roomAt(name) > 0 ? undefined : name
  }

  roomAt(waitList: string): number {
    const { archive, wakeIn } = this.options
    const period = this.periods.get(waitList)
    if (period === undefined || !archive.isOn() || archive.requestUpTo(period.index))
      return Infinity
    wakeIn(recheckMs)
    return 0
  }
}

/**
 * Returns whether an at-most-once task may run earlier than the archive suggests. That applies to
 * an edited task, and to a manual run for a future occurrence, which a restored schedule would run
 * again.
 */
function mayRunAheadOfArchive({ definition, version, origin, createdAtMs }: TaskRecord): boolean {
  if (definition.guarantee !== 'AT_MOST_ONCE') return false
  return version > 1 || (origin?.run?.source === 'MANUAL' && origin.nominalMs > createdAtMs)
}
