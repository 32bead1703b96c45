// Counts a shard's tasks by job, that is, by worker's handler and queue. Handlers have no index,
// and adding one would slow down every worker's task. So one bounded pass serves all jobs. It reads
// the tasks that the other indexes list, and the queues' counters show whether it has seen all.

import { countedStates, keyPrefix, noSession, type TaskRecord } from '#machine'
import { keys, scanIndex } from '#storage'
import { decodeDueRow } from '../codec/due-codec.ts'
import { indexTermOf, isQueueIndexed } from '../index-terms.ts'
import type { NextRun } from './next-runs.ts'
import type { TaskSource } from './task-scan.ts'
import { type IndexEntry, numberCeiling, readEntriesBefore } from './term-entries.ts'
import { ReadBudget } from '../read-budget.ts'
import { withTasksLoaded } from '../loaded-pages.ts'

/** The number of records that are read in one turn of the event loop. */
const readSizeMax = 250
/** The fewest tasks that are read of a queue, however many queues share the budget. */
const tasksPerQueueMin = 20
/** One queue may use this share of the bytes for queues, which leaves some for the others. */
const sharePerQueue = 1 / 4

/** This query and its answer are sent between nodes. */
export interface JobCountQuery {
  readonly namespace: string
  /** The queues of the jobs that are asked for. */
  readonly queues: readonly string[]
  /** The maximum number of entries to read from each index. */
  readonly scanMax: number
  /** The handlers whose next runs are wanted too. */
  readonly nextRunsOf?: readonly string[]
}

export interface JobCounts {
  readonly handler: string
  readonly queue: string
  waiting: number
  running: number
  failed: number
}

export interface CountedJobs {
  readonly jobs: readonly JobCounts[]
  /** The queues with unfinished or failed tasks that the pass has not seen. */
  readonly cutQueues: readonly string[]
  /** It is absent unless it was asked for, and in the answer of a leader that runs 0.12.0. */
  readonly nextRuns?: readonly NextRun[]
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
  const missed = areWhole.includes(false) ? queues.filter((queue) => pass.hasMissed(queue)) : []
  await pass.readQueues(missed, scanMax)
  const jobs = [...pass.jobs.values()]
  return { jobs, cutQueues: missed.filter((queue) => pass.hasMissed(queue)) }
}

class CountingPass {
  readonly jobs = new Map<string, JobCounts>()
  /** The numbers of the tasks that were counted, since a task can be in several indexes. */
  readonly #counted = new Set<number>()
  readonly #countsByQueue = new Map<string, number>()
  #budget = new ReadBudget()
  readonly #source: TaskSource
  readonly #namespace: string

  constructor(source: TaskSource, namespace: string) {
    this.#source = source
    this.#namespace = namespace
  }

  /** Counts a task, and returns the record that was read. */
  visit({ key, number }: IndexEntry): TaskRecord | undefined {
    if (this.#budget.isSpent || !key.startsWith(keyPrefix(this.#namespace))) return undefined
    const task = this.#budget.charge(this.#source.machine.peekTask(key))
    if (task?.number === number) this.#count(task)
    return task
  }

  /** Reads the newest tasks of each queue, so that one queue's backlog does not hide the others. */
  async readQueues(queues: readonly string[], scanMax: number): Promise<void> {
    const limit = Math.max(tasksPerQueueMin, Math.floor(scanMax / queues.length))
    this.#budget = new ReadBudget()
    for (const queue of queues) {
      const term = isQueueIndexed(queue)
        ? indexTermOf.queue(this.#namespace, queue)
        : indexTermOf.created(this.#namespace)
      await this.readTerm(term, limit, sharePerQueue)
    }
  }

  readonly #findKeyToRead = ({ key }: { readonly key: string }): string | undefined =>
    !this.#budget.isSpent && key.startsWith(keyPrefix(this.#namespace)) ? key : undefined

  #count(task: TaskRecord): void {
    const { queue, extra } = task.definition
    const counts = extra?.handler ? this.#findCounts(extra.handler, queue) : undefined
    const column = columns[task.state]
    if (column === undefined || this.#counted.has(task.number)) return
    this.#counted.add(task.number)
    this.#countsByQueue.set(queue, (this.#countsByQueue.get(queue) ?? 0) + 1)
    if (counts !== undefined) counts[column] += 1
  }

  /** Reads the newest tasks of an index term. Returns false if it stopped at a limit. */
  async readTerm(term: number, scanMax: number, share: number = 1): Promise<boolean> {
    const budget = new ReadBudget(share)
    const visitWithinBudget = (entry: { key: string; number: number }): boolean => {
      if (budget.isSpent) return false
      budget.charge(this.visit(entry))
      return true
    }
    let before = numberCeiling
    for (let left = scanMax; left > 0; left -= readSizeMax) {
      const limit = Math.min(left, readSizeMax)
      const entries = await readEntriesBefore(this.#source, term, { before, limit })
      for await (const some of withTasksLoaded(this.#source, [entries], this.#findKeyToRead)) {
        if (!some.every(visitWithinBudget)) return false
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
      const timers = rows.map(decodeDueRow).filter(({ kind }) => kind === 'FIRE')
      for await (const some of withTasksLoaded(this.#source, [timers], this.#findKeyToRead)) {
        for (const timer of some) this.visit(timer)
      }
    }
    return count < scanMax && !this.#budget.isSpent
  }

  hasMissed(queue: string): boolean {
    const stored = this.#source.machine.countsOf(this.#namespace, queue) ?? []
    const storedCount = countedStates.reduce(
      (sum, state, at) => sum + (state in columns ? (stored[at] ?? 0) : 0),
      0,
    )
    return storedCount > (this.#countsByQueue.get(queue) ?? 0)
  }

  #findCounts(handler: string, queue: string): JobCounts {
    const name = `${queue} ${handler}`
    const counts = this.jobs.get(name) ?? { handler, queue, waiting: 0, running: 0, failed: 0 }
    this.jobs.set(name, counts)
    return counts
  }
}
