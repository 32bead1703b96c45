// What one shard knows of the conditions that notification rules watch. One answer covers all
// rules, so a round of the evaluator costs one call per shard however many queues there are.

import type { Clock } from '#base/clock'
import { scanSchedules } from '#engine/shard/query/schedule-scan'
import type { TaskSource } from '#engine/shard/query/task-scan'
import type { QueueRateTracker } from '#engine/shard/queue-rates'
import {
  countedStates,
  idOf,
  lifeOf,
  type Machine,
  namespaceOf,
  type ScheduleRecord,
  siblingKey,
} from '#machine'
import type { WaitReasons } from './task-hold.ts'

export const conditionLimits = {
  /** Due tasks that one answer reads; a shard with more queues that have due tasks is partial. */
  dueReadsMax: 2_000,
  /** Schedules that one answer reads; the next answer continues after them. */
  schedulesPerCallMax: 500,
  /** A scan of the schedules that was not continued for this long starts again. */
  scanGapMsMax: 60_000,
  /** Paused schedules that an answer names per queue and cause; the others are counted. */
  pausedNamedMax: 10,
  /** Queues whose open circuit breakers one answer lists. */
  blockedQueuesMax: 200,
} as const

/** Sent between nodes, like the answer. */
export interface ConditionsQuery {
  /** `namespace/` or `namespace/queue`. */
  readonly scopes: readonly string[]
  readonly readsDue: boolean
  readonly readsSchedules: boolean
}

export interface ShardConditions {
  /** Only queues that have something to report. */
  readonly queues: readonly QueueRow[]
  readonly paused: readonly PausedGroup[]
  /** No task that was overlooked has been due for longer than this. */
  readonly unseenLateMs: number
  /** False: the scan of the schedules has not come round yet. */
  readonly hasAllPaused: boolean
}

/** A tuple, because an answer may have thousands. Attempts are those of the last minute. */
export type QueueRow = readonly [
  queue: string,
  dead: number,
  retrying: number,
  started: number,
  failed: number,
  lateMs: number,
  /** A host with an open circuit breaker that tasks wait for, or ''. */
  blockedHost: string,
]

export interface PausedGroup {
  /** `namespace/queue`. */
  readonly queue: string
  readonly isAutomatic: boolean
  count: number
  readonly named: { readonly id: string; readonly reason: string }[]
}

interface Paused extends Pick<PausedGroup, 'queue' | 'isAutomatic'> {
  readonly reason: string
  /** The pass of the scan that saw it last. */
  readonly pass: number
}

interface ConditionSource extends TaskSource {
  readonly rates: QueueRateTracker
  readonly reasons: WaitReasons
  readonly written: () => Promise<void>
}

const deadAt = countedStates.indexOf('FAILED')
const retryingAt = countedStates.indexOf('RETRYING')

export class ConditionReader {
  private readonly clock: Clock
  private scan: PausedScan | undefined

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** What was scanned under an earlier leadership may be out of date. */
  reset(): void {
    this.scan = undefined
  }

  async answer(source: ConditionSource, query: ConditionsQuery): Promise<ShardConditions> {
    const scopes = new Set(query.scopes)
    const isWatched = (queue: string): boolean =>
      scopes.has(queue) || scopes.has(`${namespaceOf(queue)}/`)
    const scan = query.readsSchedules ? await this.continueScan(source) : undefined
    if (scan === undefined) this.scan = undefined
    const nowMs = this.clock.wallMs()
    const due = query.readsDue ? oldestDue(source.machine, isWatched) : undefined
    const blocked = blockedHosts(source, isWatched)
    const queues: QueueRow[] = []
    const stored = source.machine.counts().map(({ namespace, queue }) => `${namespace}/${queue}`)
    // A queue that retains no finished tasks has attempts, but may have no task.
    for (const queue of new Set([...stored, ...source.rates.trackedQueues()])) {
      if (!isWatched(queue)) continue
      const [namespace, id] = [namespaceOf(queue), idOf(queue)]
      const counts = source.machine.countsOf(namespace, id) ?? []
      const { started, failed } = source.rates.of(namespace, id, nowMs)
      const lateMs = Math.max(0, nowMs - (due?.byQueue.get(queue) ?? nowMs))
      const [dead, retrying] = [counts[deadAt] ?? 0, counts[retryingAt] ?? 0]
      const host = blocked.get(queue) ?? ''
      if (dead + retrying + started + failed + lateMs === 0 && host === '') continue
      queues.push([queue, dead, retrying, started, failed, lateMs, host])
    }
    const unseenLateMs = Math.max(0, nowMs - (due?.unseenFromMs ?? 0))
    const paused = scan?.groups(isWatched) ?? []
    return { queues, paused, unseenLateMs, hasAllPaused: scan?.isWhole ?? false }
  }

  private async continueScan(source: ConditionSource): Promise<PausedScan> {
    const nowMs = this.clock.monotonicMs()
    if (this.scan === undefined || nowMs - this.scan.continuedMs > conditionLimits.scanGapMsMax) {
      this.scan = new PausedScan()
    }
    const { scan } = this
    scan.continuedMs = nowMs
    await scan.step(source)
    return scan
  }
}

/** No index has the paused schedules, so they are found by an endless scan, a page at a time. */
class PausedScan {
  continuedMs = 0
  private readonly paused = new Map<string, Paused>()
  private pass = 0
  private afterId = ''
  private stepping: Promise<void> | undefined

  get isWhole(): boolean {
    return this.pass > 0
  }

  /** A retried call shares the page of the call before it. */
  step(source: ConditionSource): Promise<void> {
    this.stepping ??= this.readPage(source).finally(() => (this.stepping = undefined))
    return this.stepping
  }

  groups(isWatched: (queue: string) => boolean): PausedGroup[] {
    const groups = new Map<string, PausedGroup>()
    for (const [key, { queue, isAutomatic, reason }] of this.paused) {
      if (!isWatched(queue)) continue
      const name = `${queue} ${isAutomatic}`
      const group = groups.get(name) ?? { queue, isAutomatic, count: 0, named: [] }
      groups.set(name, group)
      group.count += 1
      if (group.count <= conditionLimits.pausedNamedMax) group.named.push({ id: idOf(key), reason })
    }
    return [...groups.values()]
  }

  private async readPage(source: ConditionSource): Promise<void> {
    const { afterId, pass } = this
    // The scan sees only stored keys. Later passes rely on the shard's own flushes.
    if (pass === 0 && afterId === '') await source.written()
    const limit = conditionLimits.schedulesPerCallMax
    const page = await scanSchedules(source, { namespace: '', afterId, limit })
    for (const schedule of page.schedules) {
      if (schedule.paused) this.paused.set(schedule.key, pausedOf(schedule, pass))
      else this.paused.delete(schedule.key)
    }
    this.afterId = page.nextAfterId ?? ''
    if (page.nextAfterId !== undefined) return
    // Whatever this pass did not meet has been deleted.
    for (const [key, seen] of this.paused) if (seen.pass < pass) this.paused.delete(key)
    this.pass += 1
  }
}

function pausedOf(schedule: ScheduleRecord, pass: number): Paused {
  const { by = '', reason = '' } = lifeOf(schedule).pause ?? {}
  const queue = siblingKey(schedule.key, schedule.template.queue)
  return { queue, isAutomatic: by === 'auto', reason, pass }
}

/** A sample of all due tasks would not do: one queue's backlog would hide the other queues. */
function oldestDue(machine: Machine, isWatched: (queue: string) => boolean) {
  const { dueReadsMax } = conditionLimits
  const { keys, cutAt } = machine.longestWaiting(isWatched, dueReadsMax)
  const byQueue = new Map<string, number>()
  for (const key of keys) {
    const task = machine.readTask(key)
    if (task === undefined || machine.stateOf(task) !== 'READY') continue
    const queue = siblingKey(key, task.definition.queue)
    byQueue.set(queue, Math.min(byQueue.get(queue) ?? Infinity, task.nextAttemptAtMs))
  }
  if (keys.length >= dueReadsMax || machine.uncollectedCount() > 0)
    return { byQueue, unseenFromMs: 0 }
  const cutsMs = cutAt.map((key) => machine.readTask(key)?.nextAttemptAtMs ?? 0)
  return { byQueue, unseenFromMs: Math.min(...cutsMs) }
}

/** By `namespace/queue`. The wait list of a host is named `kind|namespace/queue/host`. */
function blockedHosts(
  { machine, reasons }: ConditionSource,
  isWatched: (queue: string) => boolean,
) {
  const found = new Map<string, string>()
  for (const waitList of machine.waitLists()) {
    if (found.size >= conditionLimits.blockedQueuesMax) break
    if (reasons.hostReasonAt(waitList) !== 'SILENT') continue
    const queue = waitList
      .slice(waitList.indexOf('|') + 1)
      .split('/', 2)
      .join('/')
    if (found.has(queue) || !isWatched(queue)) continue
    const delay = reasons.hostDelaysOf(queue).find(({ reason }) => reason === 'SILENT')
    if (delay !== undefined) found.set(queue, idOf(delay.host))
  }
  return found
}
