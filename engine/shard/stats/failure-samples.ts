// Finds example errors for the list of problems: for each queue, the latest failure among its dead
// letters and among its retrying tasks. Samples are read from the store's indexes, and cached until
// the queue changes.

import { decodeSpec } from '../codec/task-spec.ts'
import { deadQueueHash } from '../dead-letter-index.ts'
import { indexTermOf } from '../index-terms.ts'
import { findErrorText, formatResponseText, targetOf } from '../query/failure-cause.ts'
import type { TaskSource } from '../query/task-scan.ts'
import { readEntriesBefore, numberCeiling } from '../query/term-entries.ts'
import { lastFailure } from '../task-view.ts'
import { hasFailedWaiting, namespaceOf, siblingKey, splitKey, type TaskRecord } from '#machine'
import { keys, scanIndex } from '#storage'
import { decodeTaskKey, loadEntries, withTasksLoaded } from '../loaded-pages.ts'

export const sampleLimits = {
  /** The maximum number of queues that one refresh reads. The oldest samples are renewed first. */
  queuesMax: 50,
  /** The maximum number of a namespace's retrying tasks that are searched for samples. */
  retryingMax: 100,
  /** The maximum length, in characters, of a sample's error and of its response. */
  wordsMax: 300,
} as const

/** One task's failure. It is sent between nodes, and so is `QueueSamples`. */
export interface FailureSample {
  /** The webhook host, broker connection or worker handler that the task goes to. */
  readonly target: string
  /** True if the task failed because of tasks that it waited for, and not because of its target. */
  readonly isOfWait?: true
  readonly error: string
  /** The start of the receiver's response. Users with only the viewer role must not see it. */
  readonly response: string
  readonly atMs: number
}

export interface QueueSamples {
  readonly dead?: FailureSample | undefined
  /** When the oldest dead letter ended. */
  readonly firstDeadMs?: number | undefined
  readonly retrying?: FailureSample | undefined
  /** The earliest failure among the retrying tasks that were read. */
  readonly firstRetryMs?: number | undefined
}

interface Counted {
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  readonly dead: number
  readonly retrying: number
}

interface CachedSamples extends Counted {
  readonly samples: QueueSamples
  isStale: boolean
}

export class FailureSamples {
  /** The cached samples by queue, in the order in which they were read. */
  private readonly reads = new Map<string, CachedSamples>()

  /** Marks a queue's samples as stale after a failure, which does not always change its counts. */
  invalidate(queue: string): void {
    const read = this.reads.get(queue)
    if (read !== undefined) read.isStale = true
  }

  get(queue: string): QueueSamples | undefined {
    return this.reads.get(queue)?.samples
  }

  async refresh(
    source: TaskSource & { readonly written: () => Promise<void> },
    counted: readonly Counted[],
  ): Promise<void> {
    for (const { queue } of this.reads.values()) {
      const { namespace, id } = splitKey(queue)
      if (source.machine.countsOf(namespace, id) === undefined) this.reads.delete(queue)
    }
    const ranks = new Map([...this.reads.keys()].map((queue, rank) => [queue, rank]))
    const changed = counted
      .filter(({ queue, dead, retrying }) => {
        const read = this.reads.get(queue)
        if (read === undefined) return dead + retrying > 0
        return read.isStale || read.dead !== dead || read.retrying !== retrying
      })
      .sort((a, b) => (ranks.get(a.queue) ?? -1) - (ranks.get(b.queue) ?? -1))
      .slice(0, sampleLimits.queuesMax)
    if (changed.length > 0) await source.written()
    for (const [namespace, queues] of Map.groupBy(changed, ({ queue }) => namespaceOf(queue))) {
      const isRetrying = queues.some(({ retrying }) => retrying > 0)
      const latest = isRetrying ? await readRetryingSamples(source, namespace) : undefined
      for (const one of queues) {
        const ofDead = one.dead > 0 ? await readDeadLetterSamples(source, one.queue) : {}
        const samples = { ...ofDead, ...latest?.get(one.queue) }
        this.reads.delete(one.queue)
        this.reads.set(one.queue, { ...one, samples, isStale: false })
      }
    }
  }
}

/** Builds a sample from a task's last failure, or returns undefined if it has not failed. */
export function buildFailureSample(task: TaskRecord): FailureSample | undefined {
  const last = lastFailure(task)
  const error = findErrorText(task)
  if (task.state !== 'FAILED' && error === '') return undefined
  const { wordsMax } = sampleLimits
  return {
    target: targetOf(decodeSpec(task.definition.spec)),
    ...(hasFailedWaiting(task) && { isOfWait: true }),
    error: error.slice(0, wordsMax),
    response: formatResponseText(last).slice(0, wordsMax),
    atMs: findFailureMs(task),
  }
}

async function readDeadLetterSamples(source: TaskSource, queue: string): Promise<QueueSamples> {
  const { namespace, id } = splitKey(queue)
  const range = keys.deadRange(source.group, deadQueueHash(namespace, id))
  const findFirstDeadLetter = async (reverse: boolean): Promise<TaskRecord | undefined> => {
    // Read several rows, since a row may be out of date or belong to a queue with the same hash.
    const pages = scanIndex(source.store, { ...range, reverse, limitRows: 10 })
    for await (const rows of withTasksLoaded(source, pages, decodeTaskKey)) {
      for (const row of rows) {
        const task = source.machine.peekTask(keys.decodeLeaseValue(row.value))
        const isOwn = task !== undefined && siblingKey(task.key, task.definition.queue) === queue
        if (isOwn && task.state === 'FAILED') return task
      }
    }
    return undefined
  }
  const [newest, oldest] = [await findFirstDeadLetter(false), await findFirstDeadLetter(true)]
  return { dead: newest && buildFailureSample(newest), firstDeadMs: oldest?.endedAtMs }
}

/** Returns samples of a namespace's newest retrying tasks, keyed by `namespace/queue`. */
async function readRetryingSamples(
  source: TaskSource,
  namespace: string,
): Promise<Map<string, QueueSamples>> {
  const term = indexTermOf.state(namespace, 'RETRYING')
  const bounds = { before: numberCeiling, limit: sampleLimits.retryingMax }
  const entries = await readEntriesBefore(source, term, bounds)
  await loadEntries(source, entries)
  const failed = entries
    .flatMap(({ key }) => source.machine.peekTask(key) ?? [])
    .filter((task) => task.state === 'RETRYING' && !task.extra?.snoozeKind && findErrorText(task))
  const samples = new Map<string, QueueSamples>()
  const byQueue = Map.groupBy(failed, ({ key, definition }) => siblingKey(key, definition.queue))
  for (const [queue, tasks] of byQueue) {
    const latest = tasks.reduce((a, b) => (findFailureMs(b) > findFailureMs(a) ? b : a))
    const firstTimes = tasks.map((task) => task.attempts[0]?.endedAtMs ?? findFailureMs(task))
    samples.set(queue, {
      retrying: buildFailureSample(latest),
      firstRetryMs: Math.min(...firstTimes),
    })
  }
  return samples
}

function findFailureMs(task: TaskRecord): number {
  return task.endedAtMs || (lastFailure(task)?.endedAtMs ?? 0)
}
