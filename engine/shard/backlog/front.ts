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
  /** The whole list, if it is known before the first read. That saves a seek for a short line. */
  known: readonly ListedTask[] | undefined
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
    this.known = undefined
    this.unreadFrom = chooseEarlier(this.unreadFrom, position)
    this.#firstLeft = chooseEarlier(this.#firstLeft, position)
  }

  /**
   * Reads the rows of the next tasks before `untilMs`. Finishing the result offers them to `admit`,
   * until it has accepted `count` of them. Reads of one front must not overlap.
   */
  async read(
    { index }: FrontReader,
    { count, untilMs = Infinity }: { count: number; untilMs?: number },
    admit: (task: ListedTask) => boolean,
  ): Promise<FrontRead | undefined> {
    if (this.unreadFrom === undefined) return undefined
    this.#firstLeft = undefined
    const rowCount = count + Math.min(this.#skippedCount, skippedRowsMax)
    const rows = this.known ?? (await index.readTasks(this.#list, this.unreadFrom, rowCount + 1))
    this.known = undefined
    const tasks = rows.slice(0, rowCount).filter(({ dueMs }) => dueMs < untilMs)
    const finish = (): void => {
      let [offeredCount, admittedCount] = [0, 0]
      for (const task of tasks) {
        if (admittedCount === count) break
        if (this.#firstLeft !== undefined && comparePositions(task, this.#firstLeft) > 0) break
        offeredCount += 1
        if (admit(task)) admittedCount += 1
      }
      this.#skippedCount = 2 * (offeredCount - admittedCount)
      this.unreadFrom = chooseEarlier(rows[offeredCount], this.#firstLeft)
    }
    return { keys: tasks.map(({ key }) => key), finish }
  }
}

export interface FrontRead {
  /** The tasks whose records `finish` will need. */
  readonly keys: readonly string[]
  readonly finish: () => void
}

const skippedRowsMax = 256

function chooseEarlier(a?: DuePosition, b?: DuePosition): DuePosition | undefined {
  return a === undefined || (b !== undefined && comparePositions(b, a) < 0) ? b : a
}
