// Counts a shard's tasks by job, that is, by worker's handler and queue. Handlers have no index,
// and adding one would slow down every worker's task. So one bounded pass serves all jobs. It reads
// the tasks that the other indexes list, and the queues' counters show whether it has seen all.

import { countedStates, keyPrefix, noSession, type TaskRecord } from '#machine'
import { keys, scanIndex } from '#storage'
import { decodeDueRow } from '../codec/due-codec.ts'
import { indexTermOf } from '../index-terms.ts'
import { chooseQueueTerm, findEndedTasks } from './ended-tasks.ts'
import type { TaskSource } from './task-scan.ts'
import { type IndexEntry, numberCeiling, readEntriesBefore } from './term-entries.ts'
import { ReadBudget } from './read-budget.ts'

/** The number of records that are read in one turn of the event loop. */
const readSizeMax = 250
/** The fewest recent tasks that are read of a queue, however many queues share the budget. */
const recentPerQueueMin = 20
/** One queue may use this share of the bytes for recent tasks, which leaves some for the others. */
const recentSharePerQueue = 1 / 4
/** This many index entries cost about as much as one record. */
const entriesPerRecord = 20

/** This query and its answer are sent between nodes. */
export interface JobCountQuery {
  readonly namespace: string
  /** The queues whose newest tasks are summarized. */
  readonly queues: readonly string[]
  /** The maximum number of entries to read from each index. */
  readonly scanMax: number
}

export interface JobCounts {
  readonly handler: string
  readonly queue: string
  waiting: number
  running: number
  failed: number
  /** The job's share of the queue's newest COMPLETED and FAILED tasks. */
  recent: number
  recentFailed: number
  /** How many of the recent tasks had an attempt, and how long their last attempts took in all. */
  timed: number
  durationSumMs: number
}

export interface CountedJobs {
  readonly jobs: readonly JobCounts[]
  /** The queues with unfinished or failed tasks that the pass has not seen. */
  readonly cutQueues: readonly string[]
}

export function emptyJobCounts(handler: string, queue: string): JobCounts {
  const recent = { recent: 0, recentFailed: 0, timed: 0, durationSumMs: 0 }
  return { handler, queue, waiting: 0, running: 0, failed: 0, ...recent }
}

export function addRecentTask(counts: JobCounts, { state, attempts }: TaskRecord): void {
  if (state !== 'COMPLETED' && state !== 'FAILED') return
  counts.recent += 1
  if (state === 'FAILED') counts.recentFailed += 1
  const last = attempts.at(-1)
  if (last === undefined) return
  counts.timed += 1
  counts.durationSumMs += Math.max(0, last.endedAtMs - last.startedAtMs)
}

const columns: Readonly<Record<string, 'waiting' | 'running' | 'failed'>> = {
  PENDING: 'waiting',
  RETRYING: 'waiting',
  CLAIMED: 'running',
  RUNNING: 'running',
  FAILED: 'failed',
}

export async function countJobs(
  source: TaskSource,
  query: JobCountQuery,
  flush: () => Promise<void>,
): Promise<CountedJobs> {
  const { namespace, queues, scanMax } = query
  const pass = new CountingPass(source, namespace)
  const { machine } = source
  // The tasks that change during the pass may be missed. That must not count as a cut, so compare
  // with the counters only if some index had more entries than were read.
  for (const id of [noSession, ...machine.sessions.keys()]) {
    for (const lease of machine.leasesOf(id)) pass.visit(lease)
  }
  await flush()
  const areWhole = [
    await pass.readTerm(indexTermOf.state(namespace, 'FAILED'), scanMax),
    await pass.readTerm(indexTermOf.state(namespace, 'RETRYING'), scanMax),
    await pass.readTerm(indexTermOf.blocked(namespace), scanMax),
    await pass.readTimers(scanMax),
  ]
  const limit = Math.max(recentPerQueueMin, Math.floor(scanMax / queues.length))
  // The newest tasks of a queue with a backlog have not run yet, and say nothing about failures.
  const backlogged = queues.filter((queue) => pass.countStored(queue, ['waiting']) > limit / 2)
  for (const queue of queues) {
    const term = chooseQueueTerm(namespace, queue)
    if (backlogged.includes(queue)) {
      const bounds = {
        limit: Math.min(limit, readSizeMax),
        scanMax: (scanMax * entriesPerRecord) / backlogged.length,
      }
      pass.visitRecent(await findEndedTasks(source, { namespace, queue, ...bounds }), queue)
      if (pass.hasMissed(queue)) await pass.readTerm(term, limit)
    } else await pass.readTerm(term, limit, queue)
  }
  const cutQueues = areWhole.includes(false) ? queues.filter((queue) => pass.hasMissed(queue)) : []
  return { jobs: [...pass.jobs.values()], cutQueues }
}

class CountingPass {
  readonly jobs = new Map<string, JobCounts>()
  /** The numbers of the tasks that were counted, since a task can be in several indexes. */
  readonly #counted = new Set<number>()
  readonly #countsByQueue = new Map<string, number>()
  readonly #budget = new ReadBudget()
  /** Recent tasks have their own budget, so that large waiting tasks do not hide failures. */
  readonly #recentBudget = new ReadBudget()
  readonly #source: TaskSource
  readonly #namespace: string

  constructor(source: TaskSource, namespace: string) {
    this.#source = source
    this.#namespace = namespace
  }

  /**
   * Counts a task, and returns the record that was read. If it is in the queue `recentOf`, it also
   * counts as one of the recent tasks.
   */
  visit({ key, number }: IndexEntry, recentOf?: string): TaskRecord | undefined {
    const budget = recentOf === undefined ? this.#budget : this.#recentBudget
    if (budget.isSpent || !key.startsWith(keyPrefix(this.#namespace))) return undefined
    const task = budget.charge(this.#source.machine.peekTask(key))
    if (task?.number === number) this.#count(task, recentOf)
    return task
  }

  visitRecent(entries: readonly IndexEntry[], queue: string): void {
    const budget = new ReadBudget(recentSharePerQueue)
    for (const entry of entries) if (!budget.isSpent) budget.charge(this.visit(entry, queue))
  }

  #count(task: TaskRecord, recentOf: string | undefined): void {
    const { queue, extra } = task.definition
    const counts = extra?.handler ? this.#findCounts(extra.handler, queue) : undefined
    if (counts !== undefined && queue === recentOf) addRecentTask(counts, task)
    const column = columns[task.state]
    if (column === undefined || this.#counted.has(task.number)) return
    this.#counted.add(task.number)
    this.#countsByQueue.set(queue, (this.#countsByQueue.get(queue) ?? 0) + 1)
    if (counts !== undefined) counts[column] += 1
  }

  /** Reads the newest tasks of an index term. Returns false if it stopped at a limit. */
  async readTerm(term: number, scanMax: number, recentOf?: string): Promise<boolean> {
    const budget = new ReadBudget(recentOf === undefined ? 1 : recentSharePerQueue)
    let before = numberCeiling
    for (let left = scanMax; left > 0; left -= readSizeMax) {
      const limit = Math.min(left, readSizeMax)
      const entries = await readEntriesBefore(this.#source, term, { before, limit })
      for (const entry of entries) {
        if (budget.isSpent) return false
        budget.charge(this.visit(entry, recentOf))
      }
      if (entries.length < limit) return true
      before = entries.at(-1)?.number ?? 0
    }
    return false
  }

  /** Reads the tasks that are due first. Returns false if it stopped at a limit. */
  async readTimers(scanMax: number): Promise<boolean> {
    const { store, group } = this.#source
    const range = keys.dueRange(group, { fromMs: 0, untilMs: Number.MAX_SAFE_INTEGER })
    let count = 0
    for await (const rows of scanIndex(store, { ...range, limitRows: scanMax })) {
      count += rows.length
      for (const row of rows.map(decodeDueRow)) if (row.kind === 'FIRE') this.visit(row)
    }
    return count < scanMax && !this.#budget.isSpent
  }

  hasMissed(queue: string): boolean {
    return this.countStored(queue, Object.values(columns)) > (this.#countsByQueue.get(queue) ?? 0)
  }

  /** Sums the queue's exact counters for the states that belong to these columns. */
  countStored(queue: string, wanted: readonly string[]): number {
    const stored = this.#source.machine.countsOf(this.#namespace, queue) ?? []
    return countedStates.reduce(
      (sum, state, at) => sum + (wanted.includes(columns[state] ?? '') ? (stored[at] ?? 0) : 0),
      0,
    )
  }

  #findCounts(handler: string, queue: string): JobCounts {
    const name = `${queue} ${handler}`
    const counts = this.jobs.get(name) ?? emptyJobCounts(handler, queue)
    this.jobs.set(name, counts)
    return counts
  }
}
