// A shard's part in limiting how many finished tasks are retained. A limit applies to a "scope": a
// queue's finished tasks, its dead letters, or a schedule's runs. This file finds the scopes that
// may be over their limit ("crowds") and their oldest tasks, which background/trimmer.ts then
// removes. The counts of queues are exact and need no scan.
// Parked records are not counted, except dead letters. A failed parent may keep its completed
// children for years, and they would otherwise push out every newer result.

import { type Clock, nextTurn } from '#base/clock'
import type { RetentionCounts, RetentionScope } from '#engine/catalog/retention-counts'
import { memoized } from '#engine/kernel/caches'
import { decodeTask } from '../codec/record-codec.ts'
import { decodeSchedule } from '../codec/schedule-spec.ts'
import { deadQueueHash } from '../dead-letter-index.ts'
import type { EndedRuns } from '../ended-runs.ts'
import { indexTermOf, isQueueIndexed } from '../index-terms.ts'
import type { TaskSource } from '../query/task-scan.ts'
import {
  hasEnded,
  isParked,
  joinKey,
  findRemovalBlocker,
  linksChildrenToCopy,
  keyPrefix,
  type Machine,
  parseOccurrenceKey,
  splitKey,
  type TaskRecord,
  type TaskState,
  taskStates,
  terminalStates,
} from '#machine'
import { apiLimits } from '#proto'
import { keys, scanIndex } from '#storage'
import { decodeTaskKey, withTasksLoaded } from '../loaded-pages.ts'

export const retainedLimits = {
  /** The maximum number of scopes that a shard lists in one response. */
  crowdsMax: 200,
  /** The maximum number of index rows that one search for the oldest tasks reads. */
  rowsMax: 5_000,
  /** The maximum number of cached scan positions in the index. */
  rememberedMax: 1_000,
  /**
   * A schedule is recounted only once its newly ended runs reach this percentage of its limit,
   * because counting reads one row per run.
   */
  schedulePercent: 1,
  /** How many schedules are checked per turn of the event loop. `schedulesMax` is per request. */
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
  /** The number of this shard's finished tasks in the scope. */
  readonly count: number
  /** The limit over all shards, or Infinity if there is none. */
  readonly max: number
  /** The oldest tasks that may be removed by now, in order of their end times. */
  readonly oldest: readonly RetainedTask[]
}

interface RetentionSource extends TaskSource {
  /**
   * The wall-clock time. The shard's own clock would not do, since it stops while nothing is due.
   */
  readonly nowMs: number
  readonly clock: Clock
  readonly isPostponed: boolean
  /** Resolves when everything applied is on disk. */
  readonly written: () => Promise<void>
}

const decodeRetention = memoized((spec: Uint8Array) => decodeSchedule(spec).message.retention)

export class RetainedScan {
  private readonly bounds: RetentionCounts
  private readonly runs: EndedRuns
  /** Where the next scan of each index term starts, so that unfinished tasks are not read again. */
  private readonly cursors = new Map<number, number>()

  constructor(bounds: RetentionCounts, runs: EndedRuns) {
    this.bounds = bounds
    this.runs = runs
  }

  /** Answers a request. It may be called only while this replica is the leader. */
  async answer(source: RetentionSource, request: RetainedRequest): Promise<RetainedTasks> {
    if (request.type === 'oldest') {
      return { crowds: [], ...(await this.findOldest(source, request.place, request.limit)) }
    }
    return {
      crowds: await this.findFullScopes(source, request.shardCount),
      count: 0,
      max: 0,
      oldest: [],
    }
  }

  /**
   * Lists the scopes that may have reached their limit. A shard knows only its own tasks, so these
   * are candidates, which the trimmer checks against the counts of all shards.
   */
  private async findFullScopes(
    source: RetentionSource,
    shardCount: number,
  ): Promise<RetentionScope[]> {
    const { machine, clock, isPostponed } = source
    // While many due tasks are starting late, the node postpones the removal of finished tasks.
    // Dead letters are checked anyway, because a queue can be configured to stop when it has too
    // many of them.
    const types = isPostponed ? (['dead'] as const) : (['dead', 'queue'] as const)
    const found: RetentionScope[] = []
    for (const { namespace, queue: id } of machine.counts()) {
      for (const type of types) {
        const scope = { type, namespace, id }
        const count = countInQueue(machine, scope)
        // A scope cannot be full unless some shard holds at least an equal share of its limit.
        if (count > 0 && count * shardCount >= this.bounds.getLimit(scope)) found.push(scope)
      }
      if (found.length >= retainedLimits.crowdsMax) return found
    }
    if (isPostponed) return found
    const { schedulesMax, schedulesPerTurn, schedulePercent } = retainedLimits
    for (const [at, key] of this.runs.oldest(schedulesMax).entries()) {
      if ((at + 1) % schedulesPerTurn === 0) await nextTurn(clock)
      const scope: RetentionScope = { type: 'schedule', ...splitKey(key) }
      const max = this.readScheduleLimit(machine, scope)
      if (max === Number.POSITIVE_INFINITY) this.runs.forget(key)
      else if (this.runs.hasReached(key, (max * schedulePercent) / 100)) found.push(scope)
      if (found.length >= retainedLimits.crowdsMax) return found
    }
    return found
  }

  private readScheduleLimit(machine: Machine, scope: RetentionScope): number {
    const schedule = machine.readSchedule(joinKey(scope.namespace, scope.id))
    return schedule === undefined
      ? Infinity
      : this.bounds.getLimit(scope, decodeRetention(schedule.spec))
  }

  private async findOldest(
    source: RetentionSource,
    scope: RetentionScope,
    limit: number,
  ): Promise<Omit<RetainedTasks, 'crowds'>> {
    const { machine } = source
    const { type, namespace, id } = scope
    if (type === 'schedule') {
      this.runs.forget(joinKey(namespace, id))
      const { failed, others } = await findOldestRuns(source, scope, limit)
      const max = this.readScheduleLimit(machine, scope)
      // Each kind has the whole limit. The trimmer asks again until neither has an excess.
      const isOfFailed = failed.count > max && failed.oldest.length > 0
      const { count, oldest } = isOfFailed ? failed : others
      // A schedule is checked only when `this.runs` has counted enough newly ended runs for it. Put
      // back the excess runs that are not removed this time, such as those that are too recent.
      // Otherwise they would stay if the schedule never ran again.
      for (const runs of [failed, others])
        this.runs.add(joinKey(namespace, id), runs.count - max - runs.oldest.length)
      return { count, oldest, max }
    }
    const count = countInQueue(machine, scope)
    const found = type === 'dead' ? await findOldestDeadLetters(source, scope, limit) : []
    if (type === 'queue') {
      for (const term of termsOfQueue(scope)) {
        found.push(...(await this.findOldestInTerm(source, { term, scope, limit })))
      }
    }
    found.sort((a, b) => a.endedMs - b.endedMs)
    return { count, oldest: found.slice(0, limit), max: this.bounds.getLimit(scope) }
  }

  private async findOldestInTerm(
    source: RetentionSource,
    query: { readonly term: number; readonly scope: RetentionScope; readonly limit: number },
  ): Promise<RetainedTask[]> {
    const { store, group } = source
    const { term, scope, limit } = query
    const states = statesOf(scope)
    const found: RetainedTask[] = []
    const { rowsMax: limitRows, rememberedMax } = retainedLimits
    const range = keys.indexTermRange(group, term, this.cursors.get(term) ?? 0)
    let [first, last, rows] = [undefined as number | undefined, 0, 0]
    const pages = scanIndex(store, { ...range, limitRows })
    for await (const page of withTasksLoaded(source, pages, decodeTaskKey)) {
      for (const row of page) {
        const key = keys.tryParseIndexEntry(row.key)
        if (key === undefined) continue
        rows += 1
        last = key.number
        const task = readFinishedTask(source, row.value, scope)
        if (task?.number !== key.number || !states.includes(task.state) || isParked(task)) continue
        first ??= key.number
        if (found.length < limit && isRemovable(source, task)) found.push(toRetainedTask(task))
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

const statesOfOthers = terminalStates.filter((state) => state !== 'FAILED')

/** Returns the states of the tasks that count towards the limit of a queue's scope. */
function statesOf({ type }: RetentionScope): readonly TaskState[] {
  return type === 'dead' ? ['FAILED'] : statesOfOthers
}

/**
 * Returns the index terms that cover a queue's finished tasks. Each term lists its tasks in order
 * of creation. The queue `default` has no term, so those of the final states are used.
 */
function termsOfQueue({ namespace, id }: RetentionScope): number[] {
  if (isQueueIndexed(id)) return [indexTermOf.queue(namespace, id)]
  return statesOfOthers.map((state) => indexTermOf.state(namespace, state))
}

async function findOldestDeadLetters(
  source: RetentionSource,
  scope: RetentionScope,
  limit: number,
): Promise<RetainedTask[]> {
  const { store, group } = source
  const range = keys.deadRange(group, deadQueueHash(scope.namespace, scope.id))
  const found: RetainedTask[] = []
  const pages = scanIndex(store, { ...range, reverse: true, limitRows: limit })
  for await (const page of withTasksLoaded(source, pages, decodeTaskKey)) {
    for (const row of page) {
      const task = readFinishedTask(source, row.value, scope)
      if (task?.state === 'FAILED' && isRemovable(source, task)) found.push(toRetainedTask(task))
    }
  }
  return found
}

interface CountedRuns {
  count: number
  readonly oldest: RetainedTask[]
}

/** Counts a schedule's failed and other finished runs, and finds the oldest by nominal time. */
async function findOldestRuns(
  source: RetentionSource,
  { namespace, id }: RetentionScope,
  limit: number,
): Promise<Record<'failed' | 'others', CountedRuns>> {
  const { store, group, machine } = source
  // Records that were just removed must not be counted again.
  await source.written()
  const scheduleKey = joinKey(namespace, id)
  const from = keys.taskKey(group, `${scheduleKey}@`)
  // A run's key continues with its time, and ':' sorts after all digits. This excludes the runs'
  // children, which sort later and may number millions.
  const until = keys.taskKey(group, `${scheduleKey}@:`)
  const failed: CountedRuns = { count: 0, oldest: [] }
  const others: CountedRuns = { count: 0, oldest: [] }
  for await (const page of store.scan({ from, until, priority: 'scan' })) {
    for (const row of page) {
      const key = keys.parseKey(row.key)
      if (key?.type !== 'task' || parseOccurrenceKey(key.key) !== scheduleKey) continue
      const stored = decodeTask(row.value, key.key)
      // A caller's task can have a run's id if it is older than the schedule (ID-1).
      if (stored.origin === undefined || !hasEnded(stored)) continue
      if (isParked(stored) && stored.state !== 'FAILED') continue
      const runs = stored.state === 'FAILED' ? failed : others
      runs.count += 1
      const task = runs.oldest.length < limit ? machine.readTask(key.key) : undefined
      if (task?.state === stored.state && isRemovable(source, task))
        runs.oldest.push(toRetainedTask(task))
    }
  }
  return { failed, others }
}

function readFinishedTask(
  { machine }: TaskSource,
  row: Uint8Array,
  scope: RetentionScope,
): TaskRecord | undefined {
  const key = keys.decodeLeaseValue(row)
  if (!key.startsWith(keyPrefix(scope.namespace))) return undefined
  const task = machine.readTask(key)
  return task?.definition.queue === scope.id && hasEnded(task) ? task : undefined
}

/**
 * Returns whether a finished task may be removed. In a group (a parent task and its children), it
 * must stay while another task still needs it (GROUP-4). Every task also stays for a minimum time,
 * so that a client that retries its create call finds the task instead of creating it again.
 */
function isRemovable({ nowMs, machine }: RetentionSource, task: TaskRecord): boolean {
  const tasks = { read: (key: string) => machine.readTask(key) }
  if (findRemovalBlocker(tasks, task) || linksChildrenToCopy(tasks, task)) return false
  return task.endedAtMs + apiLimits.retentionMsMin <= nowMs
}

function toRetainedTask({ key, version, endedAtMs: endedMs }: TaskRecord): RetainedTask {
  return { key, version, endedMs }
}

function countInQueue(machine: Machine, scope: RetentionScope): number {
  const { type, namespace, id } = scope
  const counts = machine.countsOf(namespace, id) ?? []
  const all = statesOf(scope).reduce(
    (sum, state) => sum + (counts[taskStates[state].record] ?? 0),
    0,
  )
  return type === 'dead' ? all : all - machine.countParked(namespace, id)
}
