// Finds the queues of timers from the due index. Most timers name neither their task's queue nor
// whether it is a retry. The secondary index knows both, so a large backlog is loaded and counted
// without reading its records and their payloads.

import type { RaftGroupId } from '#base/brand'
import { type Clock, nextTurn } from '#base/clock'
import {
  countedStates,
  namespaceOf,
  type QueueCounts,
  type TaskRecord,
  type TaskState,
} from '#machine'
import { indexBlockSize, keys, type ReadView, visitTermEntries } from '#storage'
import { indexTermOf, isQueueIndexed } from './index-terms.ts'
import { ReadBudget } from './read-budget.ts'
import { readFromView } from './loaded-pages.ts'

/** The costs of reading a record and of beginning a scan, as multiples of one index entry. */
const costs = { record: 30, coldRecord: 300, scan: 1_000 } as const
/** About this many timers are kept in memory until their queues are looked up together. */
export const timersPerSearch = 32_000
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

export interface QueueSearch {
  readonly view: ReadView
  readonly group: RaftGroupId
  readonly store: { readonly isCold: boolean }
  /** The shard's counters from when the view was opened. */
  readonly queues: readonly QueueCounts[]
  /** Unless this is set, a retry may be noted as a first attempt. */
  readonly findsRetries?: boolean
  readonly note: (timer: DueTimer, queueId: string, isRetry: boolean) => void
  /** Returns the task as the view has it, if it is in memory. */
  readonly readMemory?: (timer: DueTimer) => TaskRecord | undefined
  readonly clock: Clock
}

export async function findQueues(context: QueueSearch, timers: readonly DueTimer[]): Promise<void> {
  const queues = Map.groupBy(context.queues, ({ namespace }) => namespace)
  for (const [namespace, some] of Map.groupBy(timers, ({ key }) => namespaceOf(key))) {
    await searchNamespace(context, some, queues.get(namespace) ?? [])
  }
}

async function searchNamespace(
  context: QueueSearch,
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
  const retryCount = context.findsRetries ? sumCounts(queues, ['RETRYING']) : 0
  const entriesMax = Math.min(until - from, sumCounts(listed, countedStates) + retryCount)
  // A few timers that are spread over many stored tasks or queues are cheaper to read one by one.
  const recordCost = context.store.isCold ? costs.coldRecord : costs.record
  const areFew = timers.length * recordCost < entriesMax + listed.length * costs.scan
  const left = areFew
    ? await noteFromRecords(context, await noteFromMemory(context, timers))
    : timers
  if (left.length === 0) return

  const range = { from, until, wanted: new Set(entriesMax > 0 ? left.map((t) => t.number) : []) }
  const queueByNumber = new Map<number, string>()
  for (const { queue } of listed) {
    const members = await findMembers(context, indexTermOf.queue(namespace, queue), range)
    for (const number of members) queueByNumber.set(number, queue)
  }
  const retryTerm = indexTermOf.state(namespace, 'RETRYING')
  const retries = new Set(retryCount > 0 ? await findMembers(context, retryTerm, range) : [])
  for (const timer of left) {
    const { number } = timer
    context.note(timer, queueByNumber.get(number) ?? remainder.queue, retries.has(number))
  }
}

/** Notes the tasks that have been read ahead, as most of a peak's have, and returns the others. */
async function noteFromMemory(
  { note, readMemory, clock }: QueueSearch,
  timers: readonly DueTimer[],
): Promise<DueTimer[]> {
  const left: DueTimer[] = []
  for (const [at, timer] of timers.entries()) {
    const task = readMemory?.(timer)
    if (task === undefined) left.push(timer)
    else note(timer, task.definition.queue, task.state === 'RETRYING')
    if ((at + 1) % recordsPerTurn === 0) await nextTurn(clock)
  }
  return left
}

/** Returns the timers that are still to be noted, because the records turned out to be large. */
async function noteFromRecords(
  { view, group, note, clock }: QueueSearch,
  timers: readonly DueTimer[],
): Promise<readonly DueTimer[]> {
  const budget = new ReadBudget(recordsShare)
  let count = 0
  for await (const [timer, task] of readFromView(view, group, timers)) {
    if (task !== undefined)
      note(timer, budget.charge(task).definition.queue, task.state === 'RETRYING')
    count += 1
    if (budget.isSpent) return timers.slice(count)
    if (count % recordsPerTurn === 0) await nextTurn(clock)
  }
  return []
}

/** Returns those of the wanted task numbers that the index lists under a term. */
async function findMembers(
  { view, group }: QueueSearch,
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
