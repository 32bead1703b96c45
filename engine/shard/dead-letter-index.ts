// Maintains the index of dead letters (FAILED tasks) by their end time. Each is listed once under
// its queue and once under its namespace. Tasks that fail in one log entry have the same end time,
// so after a mass failure many index entries can share one row, called a page.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { hash53 } from '#engine/kernel/hash'
import { type DeadRow, buildDeadLetterRow, joinKey, type RecordChange } from '#machine'
import { IndexWriter, keys, type StateStore } from '#storage'
import type { StateFormat } from './codec/record-codec.ts'

/** The queue name under which all dead letters of a namespace are listed. No real queue has it. */
const allQueues = ''

/** The state format from which pages are written. Older builds expect one row per entry. */
const pagedFormat = 3

/** Hashes may collide, so readers of the index also check the records. */
export function deadQueueHash(namespace: string, queue: string): number {
  return hash53(joinKey(namespace, queue))
}

/** Collects the changes of one flush. */
export class DeadLetterWriter {
  readonly index: IndexWriter
  /**
   * The key prefixes that this flush uses. A prefix has two fields, but `index` identifies it by a
   * single number, so it is given the prefix's position in this list.
   */
  private readonly prefixes: Omit<keys.DeadLetterPosition, 'number'>[] = []
  private readonly positions = new Map<string, number>()
  private last: { readonly row: DeadRow; readonly positions: readonly number[] } | undefined

  constructor(store: StateStore, raftGroup: RaftGroupId, format: StateFormat) {
    const keyOf = (position: number, number: number): Uint8Array => {
      const { queueHash, endedMs } = defined(this.prefixes[position], 'a prefix was noted')
      return keys.deadKey(raftGroup, { queueHash, endedMs, number })
    }
    this.index = new IndexWriter({ store, keyOf, makesPages: format >= pagedFormat })
  }

  change({ key, stored, record }: Extract<RecordChange, { type: 'task' }>): void {
    const [was, is] = [buildDeadLetterRow(key, stored), buildDeadLetterRow(key, record)]
    if (was !== undefined)
      for (const at of this.findPrefixPositions(was)) this.index.remove(at, was.number)
    if (is !== undefined)
      for (const at of this.findPrefixPositions(is)) this.index.add(at, is.number, key)
  }

  /**
   * Returns the positions of the row's two prefixes. The last result is cached, because consecutive
   * rows mostly share them, and a lookup costs as much as writing a row.
   */
  private findPrefixPositions(row: DeadRow): readonly number[] {
    if (this.last === undefined || !hasSamePrefix(this.last.row, row)) {
      const positions = [row.queue, allQueues].map((queue) => this.registerPrefix(row, queue))
      this.last = { row, positions }
    }
    return this.last.positions
  }

  private registerPrefix({ namespace, endedAtMs: endedMs }: DeadRow, queue: string): number {
    const name = `${endedMs}/${joinKey(namespace, queue)}`
    const known = this.positions.get(name)
    if (known !== undefined) return known
    this.positions.set(name, this.prefixes.length)
    return this.prefixes.push({ queueHash: deadQueueHash(namespace, queue), endedMs }) - 1
  }
}

function hasSamePrefix(a: DeadRow, b: DeadRow): boolean {
  return a.endedAtMs === b.endedAtMs && a.queue === b.queue && a.namespace === b.namespace
}
