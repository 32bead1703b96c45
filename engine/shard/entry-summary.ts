// Sums what one log entry did to tasks, by queue, host and outcome. Metrics, history, rates,
// receiver statistics and the forecast all read this sum, so a replica visits each task only once.
//   SUMMARY-1. A summary depends on its entry alone and carries that entry's time. A follower that
//       applies the entry a minute late therefore counts the same as the leader did.
//   SUMMARY-2. If one entry releases an unsent attempt and starts it again, neither counts. The
//       attempt has only moved to another node, which must not lower the share of failures.

import {
  type AttemptOutcome,
  type MachineEvent,
  type Measurement,
  type RepeatCause,
  siblingKey,
  type SkipReason,
  type TaskState,
} from '#machine'
import { hostOfTask } from './task-host.ts'

/** The attempts of one queue that went to the same host and ended in the same way. */
export interface AttemptGroup {
  /** The name that `hostOfTask` gives, which is '' for a worker's attempts. */
  readonly host: string
  readonly outcome: AttemptOutcome
  count: number
  durationSumMs: number
  durationMaxMs: number
  lastEndedAtMs: number
  lastError: string
}

/** The tasks of one queue and one worker's handler that completed or failed. */
export interface JobEnds {
  readonly handler: string
  completedCount: number
  failedCount: number
  /** How many of the tasks had an attempt, and how long their last attempts took in all. */
  timedCount: number
  durationSumMs: number
}

export interface QueueSummary {
  /** The queue's key, `namespace/queue`. */
  readonly name: string
  /** The namespace's key prefix, `namespace/`. */
  readonly prefix: string
  createdCount: number
  retriedCount: number
  /** Consecutive attempts that started with the same delay share an item. */
  readonly starts: { readonly delayMs: number; count: number }[]
  readonly attempts: AttemptGroup[]
  /** How long each attempt took, for the leader's histogram. */
  readonly durationsMs: number[]
  /** The outcome of the last attempt that was not cancelled. */
  lastOutcome: AttemptOutcome | undefined
  /** The attempts that were snoozed or never sent, and so left no attempt record. */
  readonly released: Counted<AttemptOutcome>[]
  /** Attempts that were granted after one with an unknown outcome. */
  readonly repeated: Counted<RepeatCause>[]
  readonly finished: Counted<TaskState>[]
  /** Consecutive tasks with the same handler share an item. */
  readonly jobs: JobEnds[]
  readonly skipped: Counted<SkipReason>[]
}

export interface Counted<Kind> {
  readonly kind: Kind
  count: number
}

export class EntrySummary {
  /** When the entry was proposed. An entry without commands has the time 0. */
  readonly atMs: number
  readonly queues: Map<string, QueueSummary> = new Map()
  /** Changes of the kinds that clients make to tasks and schedules, by `namespace/`. */
  readonly writes: Counted<string>[] = []
  #last: QueueSummary | undefined
  #lastQueue = ''
  #unsentKeys: Set<string> | undefined

  constructor(
    atMs: number,
    measurements: readonly Measurement[],
    events: readonly MachineEvent[] = [],
  ) {
    this.atMs = atMs
    measurements.forEach((measurement) => this.#add(measurement))
    events.forEach((event) => this.#addIfWrite(event))
  }

  #addIfWrite(event: MachineEvent): void {
    if (!isWrite(event)) return
    const { key } = event
    const last = this.writes.at(-1)
    if (last !== undefined && key.startsWith(last.kind)) last.count += 1
    else this.writes.push({ kind: siblingKey(key, ''), count: 1 })
  }

  #add(measurement: Measurement): void {
    const queue = this.#findQueue(measurement.key, measurement.queue)
    switch (measurement.type) {
      case 'created':
        queue.createdCount += 1
        return
      case 'started':
        if (this.#unsentKeys?.delete(measurement.key))
          return increase(queue.released, 'NOT_SENT', -1)
        return addStart(queue, measurement.delayMs)
      case 'attempted':
        return addAttempt(queue, measurement)
      case 'released':
        if (measurement.outcome === 'NOT_SENT')
          (this.#unsentKeys ??= new Set()).add(measurement.key)
        return increase(queue.released, measurement.outcome, 1)
      case 'repeated':
        return increase(queue.repeated, measurement.cause, 1)
      case 'finished':
        addJobEnd(queue, measurement)
        return increase(queue.finished, measurement.state, 1)
      case 'skipped':
        increase(queue.skipped, measurement.reason, measurement.count)
    }
  }

  /**
   * Finds or creates a queue's summary. Consecutive tasks mostly share their queue, so the last one
   * is tried first, without building its name.
   */
  #findQueue(key: string, queue: string): QueueSummary {
    const last = this.#last
    if (last !== undefined && queue === this.#lastQueue && key.startsWith(last.prefix)) return last
    const name = siblingKey(key, queue)
    this.#lastQueue = queue
    this.#last = this.queues.get(name) ?? emptyQueueSummary(name)
    this.queues.set(name, this.#last)
    return this.#last
  }
}

/**
 * Returns whether the attempts show how healthy their host is. Cancelled, unsent and lost ones do
 * not.
 */
export function reflectsOnHost({ host, outcome }: AttemptGroup): boolean {
  return host !== '' && !['CANCELLED', 'NOT_SENT', 'LEASE_EXPIRED'].includes(outcome)
}

export function isFailure(outcome: AttemptOutcome): boolean {
  return !['SUCCEEDED', 'CANCELLED', 'NOT_SENT', 'SNOOZED'].includes(outcome)
}

function isWrite({ type, state }: MachineEvent): boolean {
  if (state === undefined) return type !== 'SCHEDULE_COMPLETED'
  return (
    type === 'TASK_CREATED' ||
    type === 'TASK_UPDATED' ||
    type === 'TASK_CANCELLED' ||
    type === 'TASK_REDRIVEN'
  )
}

function addStart({ starts }: QueueSummary, delayMs: number): void {
  const last = starts.at(-1)
  if (last?.delayMs === delayMs) last.count += 1
  else starts.push({ delayMs, count: 1 })
}

function addAttempt(queue: QueueSummary, attempt: Measurement & { type: 'attempted' }): void {
  const { outcome, durationMs } = attempt
  const group = findGroup(queue.attempts, hostOfTask(attempt), outcome)
  group.count += 1
  group.durationSumMs += durationMs
  group.durationMaxMs = Math.max(group.durationMaxMs, durationMs)
  group.lastEndedAtMs = attempt.endedAtMs
  group.lastError = attempt.error
  queue.durationsMs.push(durationMs)
  if (attempt.isRetried) queue.retriedCount += 1
  if (outcome !== 'CANCELLED') queue.lastOutcome = outcome
}

function addJobEnd({ jobs }: QueueSummary, end: Measurement & { type: 'finished' }): void {
  const { handler, state, durationMs } = end
  if (!handler || (state !== 'COMPLETED' && state !== 'FAILED')) return
  let ends = jobs.at(-1)
  if (ends?.handler !== handler) {
    ends = { handler, completedCount: 0, failedCount: 0, timedCount: 0, durationSumMs: 0 }
    jobs.push(ends)
  }
  if (state === 'COMPLETED') ends.completedCount += 1
  else ends.failedCount += 1
  if (durationMs === undefined) return
  ends.timedCount += 1
  ends.durationSumMs += durationMs
}

/** This bounds the search when every task has its own host. A group may then be listed twice. */
const groupsSearchedMax = 32

function findGroup(groups: AttemptGroup[], host: string, outcome: AttemptOutcome): AttemptGroup {
  for (let at = Math.max(0, groups.length - groupsSearchedMax); at < groups.length; at += 1) {
    const group = groups[at]
    if (group?.host === host && group.outcome === outcome) return group
  }
  const group = {
    host,
    outcome,
    count: 0,
    durationSumMs: 0,
    durationMaxMs: 0,
    lastEndedAtMs: 0,
    lastError: '',
  }
  groups.push(group)
  return group
}

function increase<Kind>(counts: Counted<Kind>[], kind: Kind, count: number): void {
  const last = counts.at(-1)
  const found = last?.kind === kind ? last : findCount(counts, kind)
  if (found === undefined) counts.push({ kind, count })
  else found.count += count
}

function findCount<Kind>(counts: readonly Counted<Kind>[], kind: Kind): Counted<Kind> | undefined {
  return counts.find((counted) => counted.kind === kind)
}

function emptyQueueSummary(name: string): QueueSummary {
  return {
    name,
    prefix: siblingKey(name, ''),
    createdCount: 0,
    retriedCount: 0,
    starts: [],
    attempts: [],
    durationsMs: [],
    lastOutcome: undefined,
    released: [],
    repeated: [],
    finished: [],
    jobs: [],
    skipped: [],
  }
}
