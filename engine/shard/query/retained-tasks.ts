// Finished tasks that a shard keeps of a queue or schedule: how many, and which are the oldest.
// Owns: the counts, and the walk to the oldest.  Does not: know the bound of the cluster
// (api/queues/trimmer.ts), remove anything.
// Of a queue the counts are exact and cost nothing. Its oldest are found by the index of its tasks;
// what stands in front of them and is none of them is passed over once, not each time.

import type { KeptPlace, RetentionCounts } from '#engine/catalog/retention-counts'
import { countedStates, hasEnded, type Machine, type TaskRecord, type TaskState } from '#machine'
import { apiLimits } from '#proto'
import { keys } from '#storage'
import { decodeSchedule } from '../codec/schedule-spec.ts'
import { type EndedRuns, scheduleKeyOf } from '../ended-runs.ts'
import { deadQueueHash } from '../state-rows.ts'
import { indexTermOf, isQueueIndexed } from './index-terms.ts'
import type { TaskSource } from './task-scan.ts'

export const keptLimits = {
  /** Places that a shard names in one answer. */
  crowdsMax: 200,
  /** Rows of an index that one look at the oldest reads. */
  rowsMax: 5_000,
  /** Queues whose place in the index is remembered. */
  rememberedMax: 1_000,
  /**
   * A schedule is counted when so many hundredths of its bound have ended since the last time: a
   * count reads a row for each.
   */
  schedulePercent: 1,
} as const

export type KeptRequest =
  /** Which places may have more than they may: one that has is named by some shard. */
  | { readonly type: 'crowds'; readonly shardCount: number }
  | { readonly type: 'oldest'; readonly place: KeptPlace; readonly limit: number }

export interface KeptTask {
  readonly key: string
  readonly version: number
  readonly endedMs: number
}

export interface KeptTasks {
  readonly crowds: readonly KeptPlace[]
  /** Finished tasks of the place. */
  readonly count: number
  /** How many there may be on all shards; Infinity: there is no bound. */
  readonly max: number
  /** Ascending by their ends; only those that may go by now. */
  readonly oldest: readonly KeptTask[]
}

interface Moment extends TaskSource {
  /** Of a wall clock: the shard's own stands while nothing is due. */
  readonly nowMs: number
  /** Resolves when everything applied is on disk. */
  readonly written: () => Promise<void>
}

const endStates = countedStates.filter((state) => hasEnded({ state }))

export class KeptScan {
  private readonly bounds: RetentionCounts
  private readonly runs: EndedRuns
  /** By facet: no finished task of the queue stands before this number. */
  private readonly passed = new Map<number, number>()
  private readonly scheduleBounds = new WeakMap<Uint8Array, { readonly maxCount: string } | null>()

  constructor(bounds: RetentionCounts, runs: EndedRuns) {
    this.bounds = bounds
    this.runs = runs
  }

  /** Only while this replica leads. */
  async answer(source: Moment, request: KeptRequest): Promise<KeptTasks> {
    const { machine } = source
    const none = { count: 0, max: 0, oldest: [] }
    if (request.type === 'crowds') {
      return { ...none, crowds: this.crowds(machine, request.shardCount) }
    }
    return { crowds: [], ...(await this.oldest(source, request)) }
  }

  private crowds(machine: Machine, shardCount: number): KeptPlace[] {
    const found: KeptPlace[] = []
    for (const { namespace, queue: id, counts } of machine.counts()) {
      const failed = countOf(counts, ['FAILED'])
      const ended = countOf(counts, endStates)
      // Where all have less than an equal part, nothing is full.
      const note = (place: KeptPlace, count: number): void => {
        if (count > 0 && count * shardCount >= this.bounds.maxOf(place)) found.push(place)
      }
      note({ type: 'dead', namespace, id }, failed)
      note({ type: 'queue', namespace, id }, ended)
      if (found.length >= keptLimits.crowdsMax) return found
    }
    for (const [key, count] of this.runs.entries()) {
      const place = placeOfSchedule(key)
      const max = this.maxOf(machine, place)
      if (max === Number.POSITIVE_INFINITY) this.runs.forget(key)
      else if (count * 100 >= max * keptLimits.schedulePercent) found.push(place)
      if (found.length >= keptLimits.crowdsMax) return found
    }
    return found
  }

  private maxOf(machine: Machine, place: KeptPlace): number {
    const schedule = machine.readSchedule(`${place.namespace}/${place.id}`)
    if (schedule === undefined) return Number.POSITIVE_INFINITY
    let own = this.scheduleBounds.get(schedule.spec)
    if (own === undefined) {
      own = decodeSchedule(schedule.spec).message.retention
      this.scheduleBounds.set(schedule.spec, own)
    }
    return this.bounds.maxOf(place, own)
  }

  private async oldest(
    source: Moment,
    { place, limit }: Extract<KeptRequest, { type: 'oldest' }>,
  ): Promise<Omit<KeptTasks, 'crowds'>> {
    const { machine } = source
    const { type, namespace, id } = place
    if (type === 'schedule') {
      this.runs.forget(`${namespace}/${id}`)
      return { ...(await oldestRuns(source, place, limit)), max: this.maxOf(machine, place) }
    }
    const counts = machine.countsOf(namespace, id) ?? []
    const count = countOf(counts, type === 'dead' ? ['FAILED'] : endStates)
    const found = type === 'dead' ? await oldestDead(source, place, limit) : []
    if (type === 'queue') {
      for (const facet of facetsOfQueue(place)) {
        found.push(...(await this.oldestAt(source, { facet, place, limit })))
      }
    }
    found.sort((a, b) => a.endedMs - b.endedMs)
    return { count, oldest: found.slice(0, limit), max: this.bounds.maxOf(place) }
  }

  private async oldestAt(
    source: Moment,
    asked: { readonly facet: number; readonly place: KeptPlace; readonly limit: number },
  ): Promise<KeptTask[]> {
    const { store, group } = source
    const { facet, place, limit } = asked
    const found: KeptTask[] = []
    const { rowsMax: limitRows, rememberedMax } = keptLimits
    const range = keys.indexTermRange(group, facet, this.passed.get(facet) ?? 0)
    let [first, last, rows] = [undefined as number | undefined, 0, 0]
    for await (const page of store.scan({ ...range, limitRows })) {
      for (const row of page) {
        const key = keys.parseKey(row.key)
        if (key?.type !== 'facet') continue
        rows += 1
        last = key.number
        const task = finishedOf(source, { key: keys.decodeLeaseValue(row.value), place })
        if (task === undefined || task.number !== key.number) continue
        first ??= key.number
        if (found.length < limit && mayGo(source, task)) found.push(keptTask(task))
      }
      if (found.length >= limit) break
    }
    if (this.passed.size >= rememberedMax) this.passed.clear()
    // What was passed over may have ended since: at the end of the index it begins anew.
    const isOver = first === undefined && rows < limitRows
    this.passed.set(facet, isOver ? 0 : (first ?? last + 1))
    return found
  }
}

/** In the order of their creation. Most tasks are in the queue `default`, which has no index. */
function facetsOfQueue({ namespace, id }: KeptPlace): number[] {
  if (isQueueIndexed(id)) return [indexTermOf.queue(namespace, id)]
  return endStates.map((state) => indexTermOf.state(namespace, state))
}

async function oldestDead(source: Moment, place: KeptPlace, limit: number): Promise<KeptTask[]> {
  const { store, group } = source
  const range = keys.deadRange(group, deadQueueHash(place.namespace, place.id))
  const found: KeptTask[] = []
  for await (const page of store.scan({ ...range, reverse: true, limitRows: limit })) {
    for (const row of page) {
      const task = finishedOf(source, { key: keys.decodeLeaseValue(row.value), place })
      if (task?.state === 'FAILED' && mayGo(source, task)) found.push(keptTask(task))
    }
  }
  return found
}

/** By their nominal times; counted by the names of their records. */
async function oldestRuns(
  source: Moment,
  { namespace, id }: KeptPlace,
  limit: number,
): Promise<Pick<KeptTasks, 'count' | 'oldest'>> {
  const { store, group, machine } = source
  // What was removed a moment ago must not be counted again.
  await source.written()
  const scheduleKey = `${namespace}/${id}`
  const from = keys.taskKey(group, `${scheduleKey}@`)
  const until = keys.taskKey(group, `${scheduleKey}A`)
  const oldest: KeptTask[] = []
  let count = -(machine.readSchedule(scheduleKey)?.life?.runningCount ?? 0)
  for await (const page of store.scan({ from, until })) {
    for (const row of page) {
      const key = keys.parseKey(row.key)
      if (key?.type !== 'task' || scheduleKeyOf(key.key) !== scheduleKey) continue
      count += 1
      if (oldest.length >= limit) continue
      const task = machine.readTask(key.key)
      if (task !== undefined && hasEnded(task) && mayGo(source, task)) oldest.push(keptTask(task))
    }
  }
  return { count, oldest }
}

function finishedOf(
  { machine }: TaskSource,
  { key, place }: { readonly key: string; readonly place: KeptPlace },
): TaskRecord | undefined {
  if (!key.startsWith(`${place.namespace}/`)) return undefined
  const task = machine.readTask(key)
  return task?.definition.queue === place.id && hasEnded(task) ? task : undefined
}

/** Nothing goes before a repeated request had its time to find it. */
function mayGo({ nowMs }: Moment, task: TaskRecord): boolean {
  return task.endedAtMs + apiLimits.retentionMsMin <= nowMs
}

function keptTask({ key, version, endedAtMs: endedMs }: TaskRecord): KeptTask {
  return { key, version, endedMs }
}

function countOf(counts: readonly number[], states: readonly TaskState[]): number {
  return states.reduce((sum, state) => sum + (counts[countedStates.indexOf(state)] ?? 0), 0)
}

function placeOfSchedule(key: string): KeptPlace {
  const slash = key.indexOf('/')
  return { type: 'schedule', namespace: key.slice(0, slash), id: key.slice(slash + 1) }
}
