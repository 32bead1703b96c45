// Collects, on a shard's leader, the facts from which the list of problems and the notifications
// are derived: late and failing queues, paused schedules, missed runs and unhealthy receivers. One
// response covers all namespaces and notification rules, so checking the cluster costs one call per
// shard however many queues there are.
//   PROBLEM-2. A response is built from counters, from state that the leader tracks in memory, and
//       from a bounded number of reads. It says where it is incomplete.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { Overrun } from '#engine/dispatch/workers/overrun-tally'
import type { UnreadableCount } from '#engine/dispatch/workers/unreadable-tasks'
import { type Clock, nextTurn } from '#base/clock'
import type { DueCounter } from '#engine/shard/query/due-counter'
import type { TaskSource } from '#engine/shard/query/task-scan'
import type { QueueRateTracker } from '#engine/shard/queue-rates'
import { parseWaitList, parseWorkerWaitLists } from '#engine/dispatch/lanes/wait-list'
import {
  countedStates,
  type DueOfQueue,
  idOf,
  joinKey,
  keyPrefix,
  type Machine,
  type MachineEvent,
  namespaceOf,
  parseOccurrenceKey,
  siblingKey,
} from '#machine'
import type { ReceiverStats } from '#engine/dispatch/admissions/receiver-stats'
import { FailureSamples, type QueueSamples } from '#engine/shard/stats/failure-samples'
import { type Missed, MissedTally } from '#engine/shard/stats/missed-tally'
import { RerunChildren } from '#engine/shard/stats/rerun-children'
import { SettledLetters, type SettledReport } from '#engine/shard/stats/settled-letters'
import { limitedBy } from './queue-stats.ts'
import {
  type FailingSchedule,
  type PausedGroup,
  type ScheduleGroup,
  ScheduleTroubles,
} from '#engine/shard/stats/schedule-troubles'
import type { BlockReason, WaitSources } from './wait-reason.ts'

export const conditionLimits = {
  /** How long each request waits for a new leader's first scan of its schedules and missed runs. */
  catchUpMsMax: 1_000,
  /** How long each request waits for a large backlog to be counted. */
  countMsMax: 1_000,
  /** The maximum number of queues for which a response lists open circuit breakers, or limits. */
  blockedQueuesMax: 200,
} as const

/** The request. Both it and the response are sent between nodes. */
export interface ConditionsQuery {
  /** The namespaces (`namespace/`) and queues (`namespace/queue`) to report on. */
  readonly scopes: readonly string[]
  readonly readsDue: boolean
  /** Whether to report paused and failing schedules, and missed runs. */
  readonly readsSchedules: boolean
  readonly readsDetails?: boolean
  /**
   * If this names receivers (`namespace/host`), the details cover only them, and no queues. If it is
   * empty, they cover the receivers that are in trouble on this shard, and if it is absent, all.
   */
  readonly receivers?: readonly string[]
}

export interface ShardConditions {
  /** One row for each queue that has something to report. */
  readonly queues: readonly QueueRow[]
  readonly paused: readonly PausedGroup[]
  /** An upper bound on the lateness of the due tasks that have not been counted yet. */
  readonly unseenLateMs: number
  /** True while a backlog is being counted. */
  readonly isCounting?: boolean
  /** False while the first scan is running, so `paused`, `failing` and `missed` are incomplete. */
  readonly hasAllPaused: boolean
  readonly failing?: readonly ScheduleGroup<FailingSchedule>[]
  readonly missed?: readonly Missed[]
  readonly details?: readonly QueueDetails[]
  readonly receivers?: readonly (readonly [namespace: string, stats: readonly ReceiverStats[]])[]
  /** This covers all queues, whatever the scopes. */
  readonly unreadable?: readonly UnreadableCount[]
  /** This covers all queues too. */
  readonly overruns?: readonly Overrun[]
  /** The rows' `dead` includes these. */
  readonly settled?: readonly SettledReport[]
}

/**
 * A queue's counts. It is a tuple, because a response may have thousands. `started` and `failed`
 * count the attempts of the last minute.
 */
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

/** Further facts about a queue that has due, retrying or dead tasks. */
export interface QueueDetails extends QueueSamples {
  readonly queue: string
  readonly dueCount: number
  readonly limitedBy: readonly BlockReason[]
  /** The number of due tasks that wait for a worker, for each handler. */
  readonly handlers: readonly (readonly [handler: string, count: number])[]
}

interface ConditionSource extends TaskSource {
  readonly due: DueTasks
  readonly rates: QueueRateTracker
  readonly reasons: WaitSources
  readonly written: () => Promise<void>
}

/**
 * The state that a leader updates from events. The first request creates it, so that other replicas
 * do not pay for it.
 */
interface TrackedState {
  readonly schedules: ScheduleTroubles
  readonly missed: MissedTally
  readonly reading: AsyncGenerator<void>
}

const deadAt = countedStates.indexOf('FAILED')
const retryingAt = countedStates.indexOf('RETRYING')

export class ConditionReader {
  private readonly clock: Clock
  private readonly dueCounter: DueCounter
  private followed: TrackedState | undefined
  private samples: FailureSamples | undefined
  private settled: SettledLetters | undefined
  rerunChildren: RerunChildren = new RerunChildren()

  constructor(clock: Clock, dueCounter: DueCounter) {
    this.clock = clock
    this.dueCounter = dueCounter
  }

  /**
   * Drops the tracked state when leadership changes. A follower that installs a snapshot misses
   * events, so each new leadership must scan again.
   */
  reset(): void {
    this.followed = undefined
    this.samples = undefined
    this.settled = undefined
    this.rerunChildren = new RerunChildren()
  }

  note(machine: Machine, events: readonly MachineEvent[]): void {
    this.rerunChildren.note(machine, events)
    const { followed, samples, settled } = this
    if (followed === undefined && samples === undefined && settled === undefined) return
    for (const event of events) {
      const { type, key, queue } = event
      const hasFailed = type === 'TASK_FAILED' || type === 'TASK_RETRYING'
      // An update may give a retrying task another target, and its sample names the target.
      const mayHaveMoved = type === 'TASK_UPDATED' && event.state === 'RETRYING'
      if (hasFailed || mayHaveMoved) samples?.invalidate(siblingKey(key, queue))
      if (followed !== undefined) trackEvent(followed, machine, event)
      settled?.note(machine, event)
    }
  }

  async reportSettled(
    source: TaskSource & Pick<ConditionSource, 'written'>,
    queues: readonly string[],
  ): Promise<SettledReport[]> {
    if (queues.length === 0) return []
    return await (this.settled ??= new SettledLetters(this.clock)).report(source, queues)
  }

  async answer(source: ConditionSource, query: ConditionsQuery): Promise<ShardConditions> {
    const scopes = new Set(query.scopes)
    const isWatched = (queue: string): boolean =>
      scopes.has(queue) || scopes.has(keyPrefix(namespaceOf(queue)))
    const followed = query.readsSchedules
      ? (this.followed ??= startTracking(source, this.clock))
      : undefined
    const hasAllPaused = followed !== undefined && (await this.catchUp(followed))
    const hasAllDue =
      query.readsDue && (await this.dueCounter.catchUpWithin(source, conditionLimits.countMsMax))
    const withDead = source.machine
      .counts()
      .flatMap(({ namespace, queue, counts }) => (counts[deadAt] ? joinKey(namespace, queue) : []))
    const settled = await this.reportSettled(source, withDead.filter(isWatched))
    const nowMs = this.clock.wallMs()
    const due = query.readsDue ? source.machine.dueCounts.readAll() : undefined
    const stored = source.machine.counts().map(({ namespace, queue }) => joinKey(namespace, queue))
    // A queue that retains no finished tasks may have recent attempts but no stored task.
    const names = [...new Set([...stored, ...source.rates.trackedQueues()])].filter(isWatched)
    const blocked = findBlockedHosts(source, isWatched)
    const queues = names.flatMap((queue): QueueRow[] => {
      const [namespace, id] = [namespaceOf(queue), idOf(queue)]
      const counts = source.machine.countsOf(namespace, id) ?? []
      const { started, failed } = source.rates.readRates(namespace, id, nowMs)
      const lateMs = Math.max(0, nowMs - (due?.get(queue)?.oldestMs ?? nowMs))
      const dead = counts[deadAt] ?? 0
      const retrying = (counts[retryingAt] ?? 0) - source.machine.countSnoozed(namespace, id)
      const host = blocked.get(queue) ?? ''
      if (dead + retrying + started + failed + lateMs === 0 && host === '') return []
      return [[queue, dead, retrying, started, failed, lateMs, host]]
    })
    const namespaces = query.readsDetails === true ? [...new Set(names.map(namespaceOf))] : []
    const wanted = query.receivers && new Set(query.receivers)
    // The queues' details would flush the shard a second time in one survey.
    const readsQueues = query.readsDetails === true && !wanted?.size
    return {
      queues,
      settled,
      unseenLateMs: hasAllDue ? 0 : nowMs,
      isCounting: query.readsDue && !hasAllDue,
      hasAllPaused,
      ...(followed?.schedules.groupByQueue(isWatched) ?? { paused: [] }),
      missed: followed?.missed.listMisses(source.machine, isWatched, nowMs) ?? [],
      receivers: namespaces.map((name) => [name, source.reasons.receiversOf(name, wanted)]),
      details: readsQueues ? await this.collectDetails(source, queues, due) : [],
    }
  }

  /**
   * Continues the first scan for a limited time, and returns whether it is complete. Concurrent
   * calls advance the same scan.
   */
  private async catchUp(followed: TrackedState): Promise<boolean> {
    const untilMs = this.clock.monotonicMs() + conditionLimits.catchUpMsMax
    try {
      while ((await followed.reading.next()).done !== true) {
        if (this.clock.monotonicMs() >= untilMs) return false
        await nextTurn(this.clock)
      }
    } catch (error) {
      // A generator that has thrown reports `done`, so drop it and let the next call start over.
      if (this.followed === followed) this.followed = undefined
      throw error
    }
    return this.followed === followed
  }

  private async collectDetails(
    source: ConditionSource,
    rows: readonly QueueRow[],
    due: ReadonlyMap<string, DueOfQueue> | undefined,
  ): Promise<QueueDetails[]> {
    const samples = (this.samples ??= new FailureSamples())
    const handlers = countWaitingByHandler(source.due)
    const late = rows.filter((row) => row[5] > 0).sort((a, b) => b[5] - a[5])
    const limits = new Map(
      late
        .slice(0, conditionLimits.blockedQueuesMax)
        .map(([queue]) => [queue, limitedBy(source.due, queue, source.reasons)]),
    )
    await samples.refresh(
      source,
      rows.map(([queue, dead, retrying]) => ({ queue, dead, retrying })),
    )
    return rows.flatMap(([queue, dead, retrying, , , lateMs]) => {
      if (dead + retrying + lateMs === 0) return []
      const { pending = 0, retrying: again = 0 } = due?.get(queue) ?? {}
      return {
        queue,
        dueCount: lateMs === 0 ? 0 : Math.max(1, pending + again),
        limitedBy: limits.get(queue) ?? [],
        handlers: handlers.get(queue) ?? [],
        ...samples.get(queue),
        ...this.settled?.findOpenSamples(source.machine, queue),
      }
    })
  }
}

function startTracking(source: ConditionSource, clock: Clock): TrackedState {
  const [schedules, missed] = [new ScheduleTroubles(), new MissedTally()]
  async function* read(): AsyncGenerator<void> {
    await source.written()
    yield* missed.readStored(source, clock.wallMs())
    yield* schedules.readStored(source)
  }
  return { schedules, missed, reading: read() }
}

function trackEvent(
  { schedules, missed }: TrackedState,
  machine: Machine,
  event: MachineEvent,
): void {
  const { type, key } = event
  if (type === 'TASK_EXPIRED' || type === 'TASK_SKIPPED') {
    const task = machine.readTask(key)
    if (task?.state === event.state && task !== undefined) missed.note(task)
  } else if (type === 'TASK_FAILED' || type === 'TASK_COMPLETED') {
    const schedule = parseOccurrenceKey(key)
    if (schedule === undefined) return
    const isFailedRun = type === 'TASK_FAILED' && machine.readTask(key)?.origin !== undefined
    if (isFailedRun) schedules.note(machine, schedule, key)
    else if (type === 'TASK_FAILED' || schedules.has(schedule)) schedules.note(machine, schedule)
  } else if (event.state === undefined && type.startsWith('SCHEDULE_')) schedules.note(machine, key)
}

/** Counts the tasks that wait for a worker, by `namespace/queue` and handler. */
function countWaitingByHandler(due: DueTasks): Map<string, [string, number][]> {
  const found = new Map<string, [string, number][]>()
  for (const { key, queue, handler } of parseWorkerWaitLists(due.lanes.waitLists())) {
    const handlers = found.get(queue) ?? []
    found.set(queue, handlers)
    handlers.push([handler, due.lanes.parkedCount(key)])
  }
  return found
}

/**
 * Finds, for each `namespace/queue`, a host with an open circuit breaker that its tasks wait for.
 */
function findBlockedHosts(
  { due, reasons }: ConditionSource,
  isWatched: (queue: string) => boolean,
) {
  const found = new Map<string, string>()
  for (const waitList of due.lanes.waitLists()) {
    if (found.size >= conditionLimits.blockedQueuesMax) break
    const list = parseWaitList(waitList)
    if (list.type !== 'host' || reasons.hostReasonAt(list.breaker, list.route) !== 'SILENT')
      continue
    const { queue } = list
    if (found.has(queue) || !isWatched(queue)) continue
    const delay = reasons.hostDelaysOf(queue).find(({ reason }) => reason === 'SILENT')
    if (delay !== undefined) found.set(queue, idOf(delay.host))
  }
  return found
}
