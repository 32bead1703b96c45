// Retention by count, a shard's part: counts the finished tasks of a queue or schedule and finds
// the oldest, which api/queues/trimmer.ts removes. Queue counts are exact and need no scan.

import { type Clock, nextTurn } from '#base/clock'
import type { RetentionCounts, RetentionScope } from '#engine/catalog/retention-counts'
import { memoized } from '#engine/kernel/caches'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { deadQueueHash } from '#engine/shard/dead-letter-index'
import { type EndedRuns, scheduleKeyOf } from '#engine/shard/ended-runs'
import { indexTermOf, isQueueIndexed } from '#engine/shard/index-terms'
import type { TaskSource } from '#engine/shard/query/task-scan'
import {
  hasEnded,
  joinKey,
  keeperOf,
  keyPrefix,
  type Machine,
  splitKey,
  type TaskRecord,
  type TaskState,
  taskStates,
  terminalStates,
} from '#machine'
import { apiLimits } from '#proto'
import { keys, scanIndex } from '#storage'

export const retainedLimits = {
  /** Queues and schedules that a shard names in one answer. */
  crowdsMax: 200,
  /** Index rows read by one search for the oldest tasks. */
  rowsMax: 5_000,
  /** Queues whose position in the index is cached. */
  rememberedMax: 1_000,
  /** A schedule is recounted, at one row per run, after this percentage of its limit has ended. */
  schedulePercent: 1,
  /** Schedules whose limit is read in one turn of the event loop, and for one answer. */
  schedulesPerTurn: 50,
  schedulesMax: 5_000,
} as const

/** Requests and answers are sent between nodes, so their field names are fixed. */
export type RetainedRequest =
  /** Lists scopes that may exceed their limit. One that does is listed by at least one shard. */
  | { readonly type: 'crowds'; readonly shardCount: number }
  | { readonly type: 'oldest'; readonly place: RetentionScope; readonly limit: number }

export interface RetainedTask {
  readonly key: string
  readonly version: number
  readonly endedMs: number
}

export interface RetainedTasks {
  readonly crowds: readonly RetentionScope[]
  /** Finished tasks in the scope. */
  readonly count: number
  /** The limit over all shards; Infinity: there is none. */
  readonly max: number
  /** Those that may be removed by now, in order of their end times. */
  readonly oldest: readonly RetainedTask[]
}

interface Moment extends TaskSource {
  /** Wall clock: the shard clock stands still while nothing is due. */
  readonly nowMs: number
  readonly clock: Clock
  readonly isPostponed: boolean
  /** Resolves when everything applied is on disk. */
  readonly written: () => Promise<void>
}

const retentionOf = memoized((spec: Uint8Array) => decodeSchedule(spec).message.retention)

export class RetainedScan {
  private readonly bounds: RetentionCounts
  private readonly runs: EndedRuns
  /** By index term: where the next scan starts, so that unfinished tasks are skipped only once. */
  private readonly cursors = new Map<number, number>()

  constructor(bounds: RetentionCounts, runs: EndedRuns) {
    this.bounds = bounds
    this.runs = runs
  }

  /** Only while this replica leads. */
  async answer(source: Moment, request: RetainedRequest): Promise<RetainedTasks> {
    if (request.type === 'oldest') {
      return { crowds: [], ...(await this.oldest(source, request.place, request.limit)) }
    }
    return { crowds: await this.crowds(source, request.shardCount), count: 0, max: 0, oldest: [] }
  }

  private async crowds(source: Moment, shardCount: number): Promise<RetentionScope[]> {
    const { machine, clock, isPostponed } = source
    // Dead letters do not wait for a peak to end, since too many of them may have to stop a queue.
    const types = isPostponed ? (['dead'] as const) : (['dead', 'queue'] as const)
    const found: RetentionScope[] = []
    for (const { namespace, queue: id, counts } of machine.counts()) {
      for (const type of types) {
        const scope = { type, namespace, id }
        const count = countOf(counts, type)
        // A scope cannot be full unless some shard holds at least an equal share of its limit.
        if (count > 0 && count * shardCount >= this.bounds.maxOf(scope)) found.push(scope)
      }
      if (found.length >= retainedLimits.crowdsMax) return found
    }
    if (isPostponed) return found
    const { schedulesMax, schedulesPerTurn, schedulePercent } = retainedLimits
    for (const [at, key] of this.runs.oldest(schedulesMax).entries()) {
      if ((at + 1) % schedulesPerTurn === 0) await nextTurn(clock)
      const scope: RetentionScope = { type: 'schedule', ...splitKey(key) }
      const max = this.maxOf(machine, scope)
      if (max === Number.POSITIVE_INFINITY) this.runs.forget(key)
      else if (this.runs.hasReached(key, (max * schedulePercent) / 100)) found.push(scope)
      if (found.length >= retainedLimits.crowdsMax) return found
    }
    return found
  }

  private maxOf(machine: Machine, scope: RetentionScope): number {
    const schedule = machine.readSchedule(joinKey(scope.namespace, scope.id))
    return schedule === undefined ? Infinity : this.bounds.maxOf(scope, retentionOf(schedule.spec))
  }

  private async oldest(
    source: Moment,
    scope: RetentionScope,
    limit: number,
  ): Promise<Omit<RetainedTasks, 'crowds'>> {
    const { machine } = source
    const { type, namespace, id } = scope
    if (type === 'schedule') {
      this.runs.forget(joinKey(namespace, id))
      const { count, oldest } = await oldestRuns(source, scope, limit)
      const max = this.maxOf(machine, scope)
      // The others of the excess are too young, and no later run may come to remind of them.
      this.runs.add(joinKey(namespace, id), count - max - oldest.length)
      return { count, oldest, max }
    }
    const count = countOf(machine.countsOf(namespace, id) ?? [], type)
    const found = type === 'dead' ? await oldestDead(source, scope, limit) : []
    if (type === 'queue') {
      for (const term of termsOfQueue(scope)) {
        found.push(...(await this.oldestAt(source, { term, scope, limit })))
      }
    }
    found.sort((a, b) => a.endedMs - b.endedMs)
    return { count, oldest: found.slice(0, limit), max: this.bounds.maxOf(scope) }
  }

  private async oldestAt(
    source: Moment,
    query: { readonly term: number; readonly scope: RetentionScope; readonly limit: number },
  ): Promise<RetainedTask[]> {
    const { store, group } = source
    const { term, scope, limit } = query
    const found: RetainedTask[] = []
    const { rowsMax: limitRows, rememberedMax } = retainedLimits
    const range = keys.indexTermRange(group, term, this.cursors.get(term) ?? 0)
    let [first, last, rows] = [undefined as number | undefined, 0, 0]
    for await (const page of scanIndex(store, { ...range, limitRows })) {
      for (const row of page) {
        const key = keys.indexEntryOf(row.key)
        if (key === undefined) continue
        rows += 1
        last = key.number
        const task = finishedOf(source, row.value, scope)
        if (task === undefined || task.number !== key.number) continue
        first ??= key.number
        if (found.length < limit && isRemovable(source, task)) found.push(retainedTask(task))
      }
      if (found.length >= limit) break
    }
    if (this.cursors.size >= rememberedMax) this.cursors.clear()
    // Skipped tasks may have ended since, so the scan wraps around at the end of the index.
    const isOver = first === undefined && rows < limitRows
    this.cursors.set(term, isOver ? 0 : (first ?? last + 1))
    return found
  }
}

/** A term lists tasks in order of creation. The queue `default` has no term of its own. */
function termsOfQueue({ namespace, id }: RetentionScope): number[] {
  if (isQueueIndexed(id)) return [indexTermOf.queue(namespace, id)]
  return terminalStates.map((state) => indexTermOf.state(namespace, state))
}

async function oldestDead(
  source: Moment,
  scope: RetentionScope,
  limit: number,
): Promise<RetainedTask[]> {
  const { store, group } = source
  const range = keys.deadRange(group, deadQueueHash(scope.namespace, scope.id))
  const found: RetainedTask[] = []
  for await (const page of scanIndex(store, { ...range, reverse: true, limitRows: limit })) {
    for (const row of page) {
      const task = finishedOf(source, row.value, scope)
      if (task?.state === 'FAILED' && isRemovable(source, task)) found.push(retainedTask(task))
    }
  }
  return found
}

/** In order of nominal time. The count needs only the keys. */
async function oldestRuns(
  source: Moment,
  { namespace, id }: RetentionScope,
  limit: number,
): Promise<Pick<RetainedTasks, 'count' | 'oldest'>> {
  const { store, group, machine } = source
  // Records that were just removed must not be counted again.
  await source.written()
  const scheduleKey = joinKey(namespace, id)
  const from = keys.taskKey(group, `${scheduleKey}@`)
  // A time begins with a digit. The children of the runs lie beyond, and may be millions.
  const until = keys.taskKey(group, `${scheduleKey}@:`)
  const oldest: RetainedTask[] = []
  let count = -(machine.readSchedule(scheduleKey)?.life?.runningCount ?? 0)
  for await (const page of store.scan({ from, until })) {
    for (const row of page) {
      const key = keys.parseKey(row.key)
      if (key?.type !== 'task' || scheduleKeyOf(key.key) !== scheduleKey) continue
      count += 1
      if (oldest.length >= limit) continue
      const task = machine.readTask(key.key)
      if (task !== undefined && hasEnded(task) && isRemovable(source, task))
        oldest.push(retainedTask(task))
    }
  }
  return { count, oldest }
}

function finishedOf(
  { machine }: TaskSource,
  row: Uint8Array,
  scope: RetentionScope,
): TaskRecord | undefined {
  const key = keys.decodeLeaseValue(row)
  if (!key.startsWith(keyPrefix(scope.namespace))) return undefined
  const task = machine.readTask(key)
  return task?.definition.queue === scope.id && hasEnded(task) ? task : undefined
}

/** A task stays long enough for a retried request to find it (idempotency), and by GROUP-4. */
function isRemovable({ nowMs, machine }: Moment, task: TaskRecord): boolean {
  if (keeperOf({ read: (key) => machine.readTask(key) }, task) !== undefined) return false
  return task.endedAtMs + apiLimits.retentionMsMin <= nowMs
}

function retainedTask({ key, version, endedAtMs: endedMs }: TaskRecord): RetainedTask {
  return { key, version, endedMs }
}

function countOf(counts: readonly number[], type: 'dead' | 'queue'): number {
  const states: readonly TaskState[] = type === 'dead' ? ['FAILED'] : terminalStates
  return states.reduce((sum, state) => sum + (counts[taskStates[state].record] ?? 0), 0)
}
