// Adds timers from the due index to the counts of their queues. A timer names neither its task's
// queue nor whether it is a retry. The secondary index knows both, so a large backlog is counted
// without reading its records and their payloads.

import type { RaftGroupId } from '#base/brand'
import { type Clock, nextTurn } from '#base/clock'
import {
  countedStates,
  type DueCounts,
  joinKey,
  type QueueCounts,
  type TaskRecord,
  type TaskState,
} from '#machine'
import { indexBlockSize, keys, type ReadView, visitTermEntries } from '#storage'
import { indexTermOf, isQueueIndexed } from '../index-terms.ts'
import { ReadBudget } from './read-budget.ts'
import { readFromView } from './loaded-pages.ts'

/** The costs of reading a record and of beginning a scan, as multiples of one index entry. */
const costs = { record: 30, scan: 1_000 } as const
const recordsPerTurn = 200
/** One read of the index is decoded in one turn of the event loop. */
const bytesPerRead = 128 << 10
/** Once large records have used this share of a read budget, the index is used after all. */
const recordsShare = 1 / 16

export interface DueTimer {
  readonly key: string
  readonly number: number
  readonly dueMs: number
}

interface ScanContext {
  readonly view: ReadView
  readonly group: RaftGroupId
  readonly dueCounts: DueCounts
  /** Returns the task as the view has it, if it is in memory. */
  readonly readMemory: (timer: DueTimer) => TaskRecord | undefined
  readonly clock: Clock
}

/** Counts timers of one namespace. `queues` are its counters from when the view was opened. */
export async function countByQueue(
  context: ScanContext,
  timers: readonly DueTimer[],
  queues: readonly QueueCounts[],
): Promise<void> {
  // One queue need not be looked up, since it has all tasks that the others do not have. That is
  // the queue without an index, or else the largest.
  const rank = (one: QueueCounts): number =>
    isQueueIndexed(one.queue) ? sumCounts([one], countedStates) : Infinity
  const [remainder, ...listed] = queues
    .filter((one) => sumCounts([one], ['PENDING', 'RETRYING']) > 0)
    .sort((a, b) => rank(b) - rank(a))
  if (remainder === undefined) return
  const { namespace } = remainder
  const from = timers.reduce((lowest, { number }) => Math.min(lowest, number), Infinity)
  const until = timers.reduce((highest, { number }) => Math.max(highest, number + 1), 0)
  const retryCount = sumCounts(queues, ['RETRYING'])
  const entriesMax = Math.min(until - from, sumCounts(listed, countedStates) + retryCount)
  // A few timers that are spread over many stored tasks or queues are cheaper to read one by one.
  const areFew = timers.length * costs.record < entriesMax + listed.length * costs.scan
  const left = areFew
    ? await countFromRecords(context, await countFromMemory(context, timers))
    : timers
  if (left.length === 0) return

  const range = { from, until, wanted: new Set(entriesMax > 0 ? left.map((t) => t.number) : []) }
  const queueByNumber = new Map<number, string>()
  for (const { queue } of listed) {
    const name = joinKey(namespace, queue)
    const members = await findMembers(context, indexTermOf.queue(namespace, queue), range)
    for (const number of members) queueByNumber.set(number, name)
  }
  const retryTerm = indexTermOf.state(namespace, 'RETRYING')
  const retries = new Set(retryCount > 0 ? await findMembers(context, retryTerm, range) : [])
  const otherwise = joinKey(namespace, remainder.queue)
  for (const { number, dueMs } of left) {
    context.dueCounts.adjust(queueByNumber.get(number) ?? otherwise, dueMs, retries.has(number), 1)
  }
}

/** Counts the tasks that have been read ahead, as most of a peak's have, and returns the others. */
async function countFromMemory(
  { dueCounts, readMemory, clock }: ScanContext,
  timers: readonly DueTimer[],
): Promise<DueTimer[]> {
  const left: DueTimer[] = []
  for (const [at, timer] of timers.entries()) {
    const task = readMemory(timer)
    if (task === undefined) left.push(timer)
    else dueCounts.track(task, 1)
    if ((at + 1) % recordsPerTurn === 0) await nextTurn(clock)
  }
  return left
}

/** Returns the timers that are still to be counted, because the records turned out to be large. */
async function countFromRecords(
  { view, group, dueCounts, clock }: ScanContext,
  timers: readonly DueTimer[],
): Promise<readonly DueTimer[]> {
  const budget = new ReadBudget(recordsShare)
  let count = 0
  for await (const [, task] of readFromView(view, group, timers)) {
    if (task !== undefined) dueCounts.track(budget.charge(task), 1)
    count += 1
    if (budget.isSpent) return timers.slice(count)
    if (count % recordsPerTurn === 0) await nextTurn(clock)
  }
  return []
}

/** Returns those of the wanted task numbers that the index lists under a term. */
async function findMembers(
  { view, group }: ScanContext,
  term: number,
  range: { readonly from: number; readonly until: number; readonly wanted: ReadonlySet<number> },
): Promise<number[]> {
  const from = keys.indexEntryKey(group, term, range.from)
  // A page sorts behind the entries of its block.
  const until = keys.indexEntryKey(group, term, range.until + indexBlockSize)
  const members: number[] = []
  const collect = (number: number): void => {
    if (range.wanted.has(number)) members.push(number)
  }
  for await (const rows of view.scan({ from, until, bytesPerRead, priority: 'ahead' })) {
    for (const row of rows) visitTermEntries(row, collect)
  }
  return members
}

function sumCounts(queues: readonly QueueCounts[], states: readonly TaskState[]): number {
  let sum = 0
  for (const { counts } of queues) {
    for (const state of states) sum += counts[countedStates.indexOf(state)] ?? 0
  }
  return sum
}
