// Finds the newest COMPLETED and FAILED tasks of a queue whose newest tasks are still waiting. It
// uses only the secondary index, so that it passes a backlog without reading its records.

import { indexTermOf, isQueueIndexed } from '../index-terms.ts'
import type { TaskSource } from './task-scan.ts'
import { type IndexEntry, numberCeiling, readEntriesBefore } from './term-entries.ts'

const pageSize = 500

interface EndedQuery {
  readonly namespace: string
  readonly queue: string
  readonly limit: number
  /** The search gives up after about this many entries of each index. */
  readonly scanMax: number
}

/** Returns the term that lists a queue's tasks. For the unindexed queue it lists others too. */
export function chooseQueueTerm(namespace: string, queue: string): number {
  if (isQueueIndexed(queue)) return indexTermOf.queue(namespace, queue)
  return indexTermOf.created(namespace)
}

/** Returns up to `limit` entries, newest first. */
export async function findEndedTasks(
  source: TaskSource,
  { namespace, queue, limit, scanMax }: EndedQuery,
): Promise<IndexEntry[]> {
  const read = (term: number, before: number): Promise<IndexEntry[]> =>
    readEntriesBefore(source, term, { before, limit: pageSize })
  const found: IndexEntry[] = []
  let before = numberCeiling
  for (let left = scanMax; left > 0 && before > 0 && found.length < limit; left -= pageSize) {
    const completed = await read(indexTermOf.state(namespace, 'COMPLETED'), before)
    const failed = await read(indexTermOf.dead(namespace, queue), before)
    const ended = new Set([...completed, ...failed].map(({ number }) => number))
    if (ended.size === 0) break
    // Each index skips what the other one does not have, such as a backlog behind the last end.
    const members = await read(chooseQueueTerm(namespace, queue), Math.max(...ended) + 1)
    // Below the end of a full page, one outcome would be missing and the failure rate be wrong.
    const from = Math.max(
      ...[completed, failed, members].map((page) => page[pageSize - 1]?.number ?? 0),
    )
    found.push(...members.filter(({ number }) => number >= from && ended.has(number)))
    before = Math.min(from, (members[0]?.number ?? -1) + 1)
  }
  return found.slice(0, limit)
}
