// The first tasks of one list of the backlog index, which a leader has queued in memory.
//   BACKLOG-3. Each task of the list that still waits is queued, or lies at or after `unreadFrom`.

import { comparePositions, type DuePosition, firstPosition } from '#machine'
import type { BacklogIndex, ListedTask, ListPrefix } from './backlog-index.ts'

export interface FrontReader {
  readonly index: BacklogIndex
  /** Resolves when these tasks can be read without waiting for the disk. */
  readonly loadTasks: (keys: readonly string[]) => Promise<void> | undefined
}

export class Front {
  readonly keys: Set<string> = new Set()
  /** This is undefined if the whole list has been read. */
  unreadFrom: DuePosition | undefined = firstPosition
  readonly #list: ListPrefix
  /** The first task that was left on disk since the last read began. That read may not see it. */
  #firstLeft: DuePosition | undefined
  /** Rows of tasks that have started stay until the next flush. Reads grow to get past them. */
  #skippedCount = 0

  constructor(list: ListPrefix) {
    this.#list = list
  }

  /** Whether a task at this position may come after one that is only on disk. */
  isUnread(position: DuePosition): boolean {
    return this.unreadFrom !== undefined && comparePositions(position, this.unreadFrom) >= 0
  }

  /** Returns an empty front that begins where this one ends. */
  fork(): Front {
    const other = new Front(this.#list)
    other.unreadFrom = this.unreadFrom
    return other
  }

  noteLeftOnDisk(position: DuePosition): void {
    this.unreadFrom = chooseEarlier(this.unreadFrom, position)
    this.#firstLeft = chooseEarlier(this.#firstLeft, position)
  }

  /**
   * Offers the next tasks before `untilMs` to `admit`, until it has accepted `count` of them. Reads
   * of one front must not overlap.
   */
  async read(
    { index, loadTasks }: FrontReader,
    { count, untilMs = Infinity }: { count: number; untilMs?: number },
    admit: (task: ListedTask) => boolean,
  ): Promise<void> {
    if (this.unreadFrom === undefined) return
    this.#firstLeft = undefined
    const rowCount = count + Math.min(this.#skippedCount, skippedRowsMax)
    const rows = await index.readTasks(this.#list, this.unreadFrom, rowCount + 1)
    const tasks = rows.slice(0, rowCount).filter(({ dueMs }) => dueMs < untilMs)
    await loadTasks(tasks.map(({ key }) => key))
    let [offeredCount, admittedCount] = [0, 0]
    for (const task of tasks) {
      if (admittedCount === count) break
      offeredCount += 1
      if (admit(task)) admittedCount += 1
    }
    this.#skippedCount = 2 * (offeredCount - admittedCount)
    this.unreadFrom = chooseEarlier(rows[offeredCount], this.#firstLeft)
  }
}

const skippedRowsMax = 256

function chooseEarlier(a?: DuePosition, b?: DuePosition): DuePosition | undefined {
  return a === undefined || (b !== undefined && comparePositions(b, a) < 0) ? b : a
}
