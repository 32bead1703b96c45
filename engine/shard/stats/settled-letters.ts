// Counts, on a shard's leader, the dead letters whose work a rerun has done. They are settled, and
// are no longer a problem. No counter or index tells them apart, so a queue's dead letters are
// read, and the result is kept until a rerun ends.
//   PROBLEM-6. A dead letter counts as open until it has been read and found settled. A count that
//       is out of date therefore hides no new failure, and an undeleted one only for minutes.

import { type Clock, nextTurn, waitAtMost } from '#base/clock'
import {
  countedStates,
  findSuperseder,
  keyPrefix,
  listLineage,
  listStarters,
  type Machine,
  type MachineEvent,
  namespaceOf,
  siblingKey,
  splitKey,
  type TaskRecord,
} from '#machine'
import {
  type DeadCursor,
  findDeadLetters,
  isSettled,
  readRelatives,
} from '../query/dead-letters.ts'
import type { TaskSource } from '../query/task-scan.ts'
import { buildFailureSample, type QueueSamples } from './failure-samples.ts'

export const settledLimits = {
  /**
   * A scan ends once it has found this many open dead letters. Their queue has a problem in any
   * case, and the older ones all count as open.
   */
  openMax: 100,
  /** All shards may read a page in the same turn of the event loop, at 0.15 ms for each letter. */
  pageSize: 32,
  /**
   * A scan is not repeated for this long for each settled dead letter that it has read, beyond the
   * first `settledUnpacedMax`. Otherwise a trickle of reruns would have thousands read without end.
   * A higher value keeps an alert open for longer after a large repair, up to `renewAfterMs`.
   */
  restMsPerLetter: 50,
  settledUnpacedMax: 100,
  /** How long one request waits for scans. The next one continues them. */
  waitMsMax: 500,
  /**
   * Dead letters are read again after this time. A late success has no event, and neither has an
   * undeleted dead letter that takes the place of a settled one.
   */
  renewAfterMs: 300_000,
} as const

/** One shard's settled dead letters of a queue. This is sent between nodes. */
export interface SettledReport {
  readonly queue: string
  readonly count: number
  /**
   * The keys of open dead letters whose parents were run again. The parent's copy may have done
   * their work, which only the API can tell.
   */
  readonly undecided: readonly string[]
}

interface Source extends TaskSource {
  readonly written: () => Promise<void>
}

/** What one pass over a queue's dead letters, from the newest to the oldest, has found so far. */
class Scan {
  next: DeadCursor | undefined
  settled = 0
  open = 0
  hasReadAll = false
  isStale = false
  readonly undecided: string[] = []
  samples: QueueSamples = {}
  /** The number of tasks that have failed since the scan began, and when the first one did. */
  failedSince = 0
  firstFailedSinceMs: number | undefined
  readonly deadAtStart: number
  readonly startedMs: number

  constructor(deadAtStart: number, startedMs: number) {
    this.deadAtStart = deadAtStart
    this.startedMs = startedMs
  }

  get hasEnded(): boolean {
    return this.hasReadAll || this.open >= settledLimits.openMax
  }

  /** The dead letters that have gone since the scan are taken for settled ones (PROBLEM-6). */
  countSettled(dead: number): number {
    const open = this.hasReadAll ? this.open : this.deadAtStart - this.settled
    return Math.max(0, Math.min(this.settled, dead - open - this.failedSince))
  }
}

const deadAt = countedStates.indexOf('FAILED')

function countDead(machine: Machine, queue: string): number {
  const { namespace, id } = splitKey(queue)
  return machine.countsOf(namespace, id)?.[deadAt] ?? 0
}

export class SettledLetters {
  readonly #clock: Clock
  /** The latest scan that has ended, and the one that is under way, by `namespace/queue`. */
  readonly #ended = new Map<string, Scan>()
  readonly #running = new Map<string, Scan>()
  /** The namespaces in which a rerun has ended since the last request. */
  readonly #rerunNamespaces = new Set<string>()
  /** Concurrent requests take turns, so that no page is counted twice. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  note(machine: Machine, { type, key, queue }: MachineEvent): void {
    if (type !== 'TASK_FAILED' && type !== 'TASK_COMPLETED') return
    if (this.#ended.size + this.#running.size === 0) return
    // A copy that is not retained has already gone, and only its id shows what it was.
    const task = machine.peekTask(key)
    const isRerun = task === undefined ? key.includes('@rerun-') : task.extra?.lineage !== undefined
    // The copy of a parent may also settle children in other queues.
    if (isRerun) this.#rerunNamespaces.add(namespaceOf(key))
    if (type !== 'TASK_FAILED') return
    for (const scans of [this.#ended, this.#running]) {
      const scan = scans.get(siblingKey(key, queue))
      if (scan === undefined) continue
      scan.failedSince += 1
      scan.firstFailedSinceMs ??= machine.clockMs
    }
  }

  /** Reports on those of the queues that have settled or undecided dead letters. */
  async report(source: Source, queues: readonly string[]): Promise<SettledReport[]> {
    const untilMs = this.#clock.monotonicMs() + settledLimits.waitMsMax
    const refreshed = this.#turn.then(() => this.#refresh(source, queues, untilMs))
    this.#turn = refreshed.catch(() => {})
    // A scan begins with a flush, which takes seconds on a saturated node.
    await waitAtMost(this.#clock, settledLimits.waitMsMax, refreshed)
    return queues.flatMap((queue) => {
      const scan = this.#ended.get(queue)
      const count = scan?.countSettled(countDead(source.machine, queue)) ?? 0
      const undecided = scan?.undecided ?? []
      return count + undecided.length === 0 ? [] : [{ queue, count, undecided }]
    })
  }

  /** Returns the samples of the open dead letters, where those of all would be misleading. */
  findOpenSamples(machine: Machine, queue: string): QueueSamples {
    const scan = this.#ended.get(queue)
    if (scan === undefined || scan.settled === 0) return {}
    const { samples, hasReadAll, failedSince, firstFailedSinceMs } = scan
    const hasOpen = scan.countSettled(countDead(machine, queue)) < countDead(machine, queue)
    return {
      ...((failedSince === 0 || !hasOpen) && { dead: samples.dead }),
      ...(hasReadAll && { firstDeadMs: samples.firstDeadMs ?? firstFailedSinceMs }),
    }
  }

  async #refresh(source: Source, queues: readonly string[], untilMs: number): Promise<void> {
    const { machine } = source
    const rerun = [...this.#rerunNamespaces].map(keyPrefix)
    this.#rerunNamespaces.clear()
    for (const scans of [this.#ended, this.#running]) {
      for (const [queue, scan] of scans) {
        if (countDead(machine, queue) === 0) scans.delete(queue)
        scan.isStale ||= rerun.some((prefix) => queue.startsWith(prefix))
      }
    }
    // Each round reads one page of each queue. Those that have waited longest come first.
    const startOf = (queue: string): number => this.#ended.get(queue)?.startedMs ?? 0
    let left = queues.filter((queue) => this.#needsScan(machine, queue))
    left.sort((a, b) => startOf(a) - startOf(b))
    while (left.length > 0) {
      for (const queue of left) {
        await this.#readPage(source, queue)
        if (this.#clock.monotonicMs() >= untilMs) return
      }
      left = left.filter((queue) => this.#running.has(queue))
      if (left.length > 0) await nextTurn(this.#clock)
    }
  }

  #needsScan(machine: Machine, queue: string): boolean {
    const [scan, dead] = [this.#ended.get(queue), countDead(machine, queue)]
    if (dead === 0) return false
    if (scan === undefined || this.#running.has(queue)) return true
    const { renewAfterMs, restMsPerLetter, settledUnpacedMax } = settledLimits
    const ageMs = this.#clock.monotonicMs() - scan.startedMs
    if (ageMs > renewAfterMs) return true
    if (ageMs < (scan.settled - settledUnpacedMax) * restMsPerLetter) return false
    const expected = scan.deadAtStart + scan.failedSince
    // Undeleted dead letters come back without an event.
    if (dead > expected) return true
    if (scan.countSettled(dead) === dead) return false
    return scan.isStale || (dead < expected && scan.settled > 0)
  }

  async #readPage(source: Source, queue: string): Promise<void> {
    const { machine } = source
    const scan =
      this.#running.get(queue) ?? new Scan(countDead(machine, queue), this.#clock.monotonicMs())
    this.#running.set(queue, scan)
    const { namespace, id } = splitKey(queue)
    const { pageSize } = settledLimits
    const bounds = { scanMax: pageSize, limit: pageSize, bytesMax: Infinity }
    const query = { namespace, queue: id, filter: {}, from: scan.next, ...bounds }
    const flush = async (isFirst: boolean): Promise<void> => {
      if (isFirst) await source.written()
    }
    const { tasks, next } = await findDeadLetters(source, query, flush)
    for (const task of tasks) {
      if (isSettled(machine, task)) {
        scan.settled += 1
        continue
      }
      scan.open += 1
      const dead = scan.samples.dead ?? buildFailureSample(task)
      scan.samples = { dead, firstDeadMs: task.endedAtMs }
      if (hasRerunStarter(machine, task)) scan.undecided.push(task.key)
    }
    scan.next = next
    scan.hasReadAll = next === undefined
    if (!scan.hasEnded) return
    this.#running.delete(queue)
    this.#ended.set(queue, scan)
  }
}

export function hasRerunStarter(machine: Machine, task: TaskRecord): boolean {
  const tasks = readRelatives(machine)
  const hasEndedCopy = (starter: TaskRecord): boolean => {
    const outcome = findSuperseder(starter, listLineage(tasks, starter))?.outcome
    return outcome === 'SUCCEEDED' || outcome === 'PARTLY_DONE'
  }
  return listStarters(tasks, task).some(hasEndedCopy)
}
