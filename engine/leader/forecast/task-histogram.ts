// Counts a shard's waiting tasks by queue and due time, for the load forecast. Each part of the due
// index (the stored timers) is scanned once, when a forecast first needs it. From then on, the
// counts are corrected whenever the replica flushes changes to its store. Where it is too costly to
// find the queue of every task, queues are estimated from a sample.
//   FORECAST-1. Before `countedUntilMs`, the histogram equals the waiting tasks in the store: by
//       queue in `counts`, and by namespace for those in `sampled`.
//   FORECAST-4. A scan reads no timer beyond its span. Apart from timers, it reads one record for
//       every `sampleEvery` tasks and a bounded number of other rows.

import type { ShardReplica } from '#engine/shard/replica'
import {
  isBlocked,
  type Machine,
  QueueNamer,
  type RecordChange,
  type ShardMeta,
  siblingKey,
} from '#machine'
import type { ReadView, StateStore } from '#storage'
import {
  type DueTask,
  hasAtMostTimers,
  readQueueMembers,
  type ScanContext,
  visitDueTasks,
  visitTaskQueues,
} from './due-rows.ts'
import type { Pacer } from './pacer.ts'
import {
  findBusyQueues,
  type CountLimits,
  countLimits,
  findAmbiguousQueues,
  planQueues,
  type QueuePlan,
  waitingStates,
} from './queue-plan.ts'
import { SampledCounts } from './sampled-counts.ts'
import type { Span } from '#engine/kernel/time-span'
import { pageMs, SlotCounts } from './slot-counts.ts'

/**
 * A histogram with more sampled spans than this is replaced. With one scan per hour, that happens
 * after two days.
 */
export const sampledSpansMax = 48

interface Sources {
  readonly replica: ShardReplica
  readonly store: StateStore
  readonly pacer: Pacer
  readonly limits?: CountLimits
}

/**
 * A span in which a scan only sampled the tasks of `queues`. Tasks created after the scan, whose
 * numbers start at `untilNumber`, are counted exactly.
 */
interface SampledSpan extends Span {
  readonly queues: ReadonlySet<string>
  readonly untilNumber: number
}

export class TaskHistogram {
  readonly #options: Sources
  readonly #limits: CountLimits
  readonly #machine: Machine
  readonly #namer = new QueueNamer()
  readonly #sampledSpans: SampledSpan[] = []
  readonly counts: SlotCounts = new SlotCounts()
  readonly sampled: SampledCounts
  /** Flushes correct the counts before this time, even if the running scan has not reached it. */
  #boundMs = 0
  #scannedUntilMs = 0
  #wantedUntilMs = 0
  #counting: Promise<void> | undefined
  #hasFailed = false

  constructor(sources: Sources) {
    this.#options = sources
    this.#limits = sources.limits ?? countLimits
    this.#machine = sources.replica.machine
    this.sampled = new SampledCounts(this.#limits.sampleEvery)
  }

  /** The time from which counts are missing because they did not fit into memory. */
  get limitMs(): number {
    return Math.min(this.counts.limitMs, this.sampled.limitMs)
  }

  get countedUntilMs(): number {
    return Math.min(this.#scannedUntilMs, this.limitMs)
  }

  /**
   * False if the histogram must be replaced: a snapshot has replaced the shard's state, a scan has
   * failed, or there are too many sampled spans.
   */
  get isValid(): boolean {
    const isWorn = this.#sampledSpans.length > sampledSpansMax
    return !this.#hasFailed && !isWorn && this.#machine === this.#options.replica.machine
  }

  /** Counts up to the end of the span. The scan continues even if the caller stops waiting. */
  async extend({ untilMs }: Span): Promise<void> {
    this.#wantedUntilMs = Math.max(this.#wantedUntilMs, startOfNextHour(untilMs))
    if (this.#scannedUntilMs >= untilMs) return
    this.#counting ??= this.#count().finally(() => (this.#counting = undefined))
    await this.#counting
  }

  /** Corrects the counts for the changes of a flush. Called after they have been written. */
  flushed(changes: readonly RecordChange[]): void {
    changes.forEach((change) => {
      if (change.type !== 'task') return
      const { key, stored, record, removeDue, putDue } = change
      const before = stored?.definition.queue ?? ''
      const after = record?.definition.queue ?? ''
      if (removeDue?.kind === 'FIRE') this.#correct(removeDue, before, -1)
      if (putDue?.kind === 'FIRE') this.#correct(putDue, after, 1)
      // A task that only moves to another queue keeps its row in the due index, so the lines above
      // miss it.
      if (putDue !== undefined || before === after || record === undefined) return
      if (!waitingStates.includes(record.state) || isBlocked(record)) return
      const task = { key, number: record.number, dueMs: record.nextAttemptAtMs }
      this.#correct(task, before, -1)
      this.#correct(task, after, 1)
    })
  }

  #correct({ key, number, dueMs }: DueTask, queueId: string, by: number): void {
    if (dueMs >= this.#boundMs) return
    const { 0: namespace, 1: queue } = this.#namer.buildNames(key, queueId)
    if (!this.#isInSampledSpan(number, dueMs, queue)) this.counts.add(queue, dueMs, by)
    else this.sampled.add(namespace, this.sampled.isSampled(number) ? queue : undefined, dueMs, by)
  }

  #isInSampledSpan(number: number, dueMs: number, queue: string): boolean {
    for (const { fromMs, untilMs, untilNumber, queues } of this.#sampledSpans) {
      if (dueMs < untilMs) return dueMs >= fromMs && number < untilNumber && queues.has(queue)
    }
    return false
  }

  async #count(): Promise<void> {
    try {
      while (this.isValid && this.#scannedUntilMs < this.#wantedUntilMs) {
        const span = { fromMs: this.#scannedUntilMs, untilMs: this.#wantedUntilMs }
        await this.#options.pacer.runExclusively(() => this.#countSpan(span))
      }
    } catch (error) {
      this.#hasFailed = true
      throw error
    }
  }

  async #countSpan(span: Span): Promise<void> {
    const { replica, store, pacer } = this.#options
    const { group } = replica
    const isFew = await this.#canReadAllRecords(span)
    let cut: { view: ReadView; plan: QueuePlan } | undefined
    // Open the view and move the bound while no flush is in progress. Each change is then either in
    // the view or corrected by `flushed`, never both.
    await replica.flusher.betweenFlushes(() => {
      cut = { view: store.view(), plan: this.#plan(span, replica.durable.shard, isFew) }
      this.#boundMs = span.untilMs
    })
    this.#hasFailed ||= cut === undefined
    if (cut === undefined) return
    const { view, plan } = cut
    try {
      if (plan.others.size > 0) await this.#scan({ view, group, pacer }, span, plan)
      // If the histogram became invalid, the scan stopped early and the span is incomplete.
      if (this.isValid) this.#scannedUntilMs = span.untilMs
    } finally {
      await view.close()
    }
  }

  /** Whether reading the record of every task in the span is cheap. */
  async #canReadAllRecords(span: Span): Promise<boolean> {
    const { replica, store, pacer } = this.#options
    const { recordsMax } = this.#limits
    const busy = findBusyQueues(replica.durable.shard.counts ?? [])
    if (busy.reduce((sum, queue) => sum + queue.waitingCount, 0) <= recordsMax) return true
    if (findAmbiguousQueues(planQueues(busy, 0)).length === 0) return false
    return await hasAtMostTimers({ view: store, group: replica.group, pacer }, span, recordsMax)
  }

  #plan(span: Span, { counts = [], nextNumber }: ShardMeta, isFew: boolean): QueuePlan {
    const plan = planQueues(findBusyQueues(counts), isFew ? 0 : this.#limits.listedMax)
    const mixed = isFew ? [] : findAmbiguousQueues(plan)
    if (mixed.length === 0) return plan
    this.sampled.registerQueues(mixed)
    this.#sampledSpans.push({ ...span, queues: new Set(mixed), untilNumber: nextNumber })
    return plan
  }

  async #scan(reading: ScanContext, span: Span, { listed, others }: QueuePlan): Promise<void> {
    const members = await readQueueMembers(reading, listed)
    const isSampling = this.#sampledSpans.at(-1)?.fromMs === span.fromMs
    let namespace = '/'
    let candidates: readonly string[] = []
    const unknown: DueTask[] = []
    const count = ({ key, number, dueMs }: DueTask): void => {
      if (!key.startsWith(namespace)) {
        namespace = siblingKey(key, '')
        candidates = others.get(namespace.slice(0, -1)) ?? []
      }
      const known = members.get(number) ?? (candidates.length === 1 ? candidates[0] : undefined)
      if (known !== undefined) this.counts.add(known, dueMs, 1)
      else if (!isSampling || this.sampled.isSampled(number)) unknown.push({ key, number, dueMs })
      else this.sampled.add(namespace, undefined, dueMs, 1)
    }
    await visitDueTasks(reading, span, count, async () => {
      await visitTaskQueues(reading, unknown.splice(0), ({ key, dueMs }, queue) => {
        if (isSampling) this.sampled.add(siblingKey(key, ''), queue, dueMs, 1)
        else this.counts.add(queue, dueMs, 1)
      })
      return this.isValid
    })
  }
}

function startOfNextHour(atMs: number): number {
  return (Math.floor(atMs / pageMs) + 1) * pageMs
}
