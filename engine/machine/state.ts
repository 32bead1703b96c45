// A shard's in-memory state, and the only functions that change its tasks, schedules and sessions.
// Every change marks the record dirty, is mixed into the state hash by which replicas are compared,
// and updates the record's timer and the indexes.

import { assert, AssertionFailure } from '#base/assert'
import { preserveAttemptFacts } from './attempts/attempt-facts.ts'
import type { Outcome } from './command.ts'
import { TaskCounts } from './records/counts.ts'
import { DueCounts } from './records/due-counts.ts'
import { type StateHash, mix } from './state-hash.ts'
import { EntrySuccesses } from './attempts/entry-successes.ts'
import {
  emitChanged,
  emitCreated,
  emitSchedule,
  emitScheduleChanged,
  type MachineEvent,
} from './effects/events.ts'
import { type Family, isBlocked, noFamily, reviseBarrier } from './records/family-records.ts'
import { LeaseIndex } from './attempts/leases.ts'
import { isRuleActive } from './level.ts'
import type { limits } from './limits.ts'
import type {
  DueRow,
  MachineObserver,
  QueueListener,
  RecordLoader,
  RecordReader,
  RevokedLease,
} from './machine.ts'
import { measureChanged, measureCreated, type Measurement } from './effects/measurements.ts'
import { type OrderState, registerOrder } from './ordering/ordering-rules.ts'
import { Order } from './ordering/ordering-keys.ts'
import { createOverlays, type Overlays } from './store/create-overlays.ts'
import type {
  AttemptRecord,
  CancelMark,
  Lease,
  Lineage,
  SessionRecord,
  ShardMeta,
  TaskDefinition,
  TaskExtra,
  TaskRecord,
} from './records/records.ts'
import type { ScheduleRecord } from './records/schedule-records.ts'
import { SessionTable } from './attempts/session-table.ts'
import { type TaskState, taskStates } from './records/states.ts'
import * as tasks from './tasks/task-rules.ts'
import { Timers } from './timers/timers.ts'
import type { TaskTransition } from './effects/transitions.ts'

/** The limits on work per entry and on memory that tests may lower. Production uses `limits`. */
export type Bounds = Record<
  Extract<keyof typeof limits, `${string}PerEntryMax` | `clean${string}` | 'pruneFromTimers'>,
  number
>

export interface State extends OrderState, Overlays {
  appliedIndex: number
  appliedTerm: number
  nextNumber: number
  taskCount: number
  /**
   * The time until which the create request of some removed record may still be remembered, or 0 if
   * none ever was.
   */
  creationsUntilMs: number
  level: number
  stampedFrom: ShardMeta['stampedFrom']
  outcomesSince: ShardMeta['outcomesSince']
  lostPeriod: ShardMeta['lostPeriod']
  readonly stateHash: StateHash
  readonly counts: TaskCounts
  dueCounts: DueCounts
  readonly sessions: SessionTable
  readonly bounds: Bounds
  /** The events of the last entry. They are not part of the stored state. */
  events: MachineEvent[]
  /** The measurements of the last entry. They are not part of the stored state. */
  measurements: Measurement[]
  /** The list that receives the task transitions of the current entry, if the caller wants them. */
  transitions: TaskTransition[] | undefined
  listener: QueueListener | undefined
  observer: MachineObserver | undefined
  loader: RecordLoader | undefined
  /**
   * The proposer's wall clock in the entry being applied. The next two fields are the entry's
   * remaining work budget.
   */
  atMs: number
  expiriesLeft: number
  leasesLostLeft: number
  readonly successes: EntrySuccesses
  /** Tasks that the command being applied has ended (TASK-3). */
  readonly ended: TaskRecord[]
  /** The numbers of those that the command attributes to a pause (CALLBACK-4). */
  readonly endedByPause: Set<number>
  /** Ended tasks whose leases the command being applied has dropped (LEASE-7). */
  readonly stopped: TaskRecord[]
  /** Leases that the entry has taken from their executors. */
  revoked: RevokedLease[]
  /** Keys of tasks that callers on this node watch, and those that changed. Not replicated. */
  readonly watched: Set<string>
  touched: string[]
  /** While timers are being loaded, this includes every task that a flush has written meanwhile. */
  flushedDuringLoad: Set<string> | undefined
}

type Reads = 'read' | 'readMemory' | 'isChanged' | 'inMemory'

/** What the queues of due tasks see. They change only the timers that no command depends on. */
export interface StateView extends Readonly<OrderState & Pick<State, 'sessions' | 'loader'>> {
  readonly tasks: Pick<State['tasks'], Reads>
  readonly schedules: Pick<State['schedules'], Reads>
  readonly reservations: Pick<State['reservations'], Reads>
}

export function createState(reader: RecordReader, meta: ShardMeta, bounds: Bounds): State {
  const sessions = new SessionTable()
  for (const session of meta.sessions) sessions.put({ ...session })
  const timers = new Timers(bounds.pruneFromTimers)
  return {
    appliedIndex: meta.appliedIndex,
    appliedTerm: meta.appliedTerm,
    clockMs: meta.clockMs,
    nextNumber: meta.nextNumber,
    taskCount: meta.taskCount,
    creationsUntilMs: meta.creationsUntilMs ?? 0,
    level: meta.level ?? 0,
    stampedFrom: meta.stampedFrom,
    outcomesSince: meta.outcomesSince,
    lostPeriod: meta.lostPeriod,
    stateHash: { high: meta.stateHashHigh, low: meta.stateHashLow },
    ...createOverlays(reader, bounds, timers),
    counts: new TaskCounts(meta.counts ?? []),
    dueCounts: new DueCounts(),
    sessions,
    leases: new LeaseIndex(),
    timers,
    order: new Order(),
    bounds,
    events: [],
    measurements: [],
    transitions: undefined,
    listener: undefined,
    observer: undefined,
    loader: undefined,
    atMs: 0,
    expiriesLeft: 0,
    leasesLostLeft: 0,
    successes: new EntrySuccesses(),
    ended: [],
    endedByPause: new Set(),
    stopped: [],
    revoked: [],
    watched: new Set(),
    touched: [],
    flushedDuringLoad: undefined,
  }
}

// ---- tasks

/** Changes a task and moves it to the state `to`. Every state transition goes through here. */
export function changeTask(
  state: State,
  task: TaskRecord,
  to: TaskState,
  change: (task: TaskRecord) => void,
): void {
  const isLegal = tasks.isLegalTransition(task.state, to) || tasks.isUncancel(task, to)
  if (!isLegal) assert(false, 'a legal transition', [task.key, task.state, to])
  const was = state.tasks.beforeChange(task)
  const { lease: wasLease, state: wasState, attempts, nextAttemptAtMs, extra } = task
  const wasDefinition = task.definition
  const wasQueue = wasDefinition.queue
  const wasOrder = tasks.qualifyOrderingKey(task)
  const copy = state.transitions && { ...task }
  state.dueCounts.track(task, -1)
  change(task)
  const isRedefined = task.definition !== wasDefinition || task.extra?.revision !== extra?.revision
  if (isRedefined && isRuleActive(state, 'attemptsKeepFacts')) {
    preserveAttemptFacts(task, { definition: wasDefinition, extra }, state)
  }
  task.state = to
  if (task.extra !== undefined) holdAtBarrier(state, task)
  task.version += 1
  task.updatedAtMs = state.atMs
  const order = tasks.qualifyOrderingKey(task)
  if (wasLease !== task.lease || wasOrder !== order) {
    if (wasLease !== undefined) state.leases.remove(task.number)
    if (task.lease !== undefined) state.leases.add(task)
  }
  if (wasQueue === task.definition.queue && !hasOwnCount(extra) && !hasOwnCount(task.extra)) {
    if (wasState !== to) state.counts.move(task, wasState)
  } else {
    state.counts.remove({ key: task.key, extra }, wasQueue, wasState)
    state.counts.add(task, task.definition.queue, to)
  }
  state.dueCounts.track(task, 1)
  const timer = state.tasks.afterChange(task)
  mixTask(state, task)
  noteWatchedChange(state, task.key)
  const before = { state: wasState, lease: wasLease, attempts, nextAttemptAtMs, extra }
  emitChanged(state, task, before)
  measureChanged(state, task, before)
  state.transitions?.push({ was: copy, task: { ...task } })
  // The cancel of a dead letter, and its undo, turn one end into another (DEAD-2).
  if (tasks.hasEnded(task) && !taskStates[wasState].isTerminal) state.ended.push(task)
  if (timer !== was) {
    state.order.remove(was)
    setTimer(state, task, timer)
  }
  state.listener?.taskChanged(task, timer, was, wasQueue)
  state.listener?.orderChanged(wasOrder)
  if (order !== wasOrder) state.listener?.orderChanged(order)
}

/** Returns whether the task may be counted as snoozed or parked, besides under its state. */
function hasOwnCount(extra: TaskExtra | undefined): boolean {
  return extra?.snoozeKind !== undefined || extra?.family?.keptUntilMs === tasks.neverMs
}

/**
 * Blocks a waiting task while tasks that it depends on are unfinished. Every way back to waiting
 * passes through here: a retry, a snooze, a lost lease and a redrive (GROUP-7).
 */
function holdAtBarrier(state: State, task: TaskRecord): void {
  const before = reviseBarrier(task, nowMs(state))
  if (before !== undefined && isRuleActive(state, 'retriesWaitAgain')) addFamily(task, { before })
  if (task.state === 'PENDING' && isBlocked(task)) task.nextAttemptAtMs = 0
}

/**
 * Ends the lease that a cancelled task kept while its handler was stopping (LEASE-7). The task has
 * already ended, so no event is emitted, and the etag that the cancel returned stays valid.
 */
export function dropLease(state: State, task: TaskRecord): void {
  assert(tasks.hasEnded(task), 'only an ended task gives up a lease in silence', task.key)
  state.tasks.beforeChange(task)
  state.leases.remove(task.number)
  task.lease = undefined
  state.stopped.push(task)
  setTimer(state, task, state.tasks.afterChange(task))
  mixTask(state, task)
  noteWatchedChange(state, task.key)
  state.listener?.orderChanged(tasks.qualifyOrderingKey(task))
}

/** Moves a lease's deadline. The task itself is unchanged, so it keeps its etag. */
export function extendLease(state: State, task: TaskRecord, lease: Lease): void {
  state.tasks.beforeChange(task)
  state.leases.remove(task.number)
  task.lease = lease
  state.leases.add(task)
  setTimer(state, task, state.tasks.afterChange(task))
  mixTask(state, task)
}

/**
 * Records a success that was reported after its attempt had been given up (LEASE-9). The task may
 * have ended, so no event is emitted.
 */
export function recordLateSuccess(state: State, task: TaskRecord, attempt: AttemptRecord): void {
  state.tasks.beforeChange(task)
  const noted = { ...attempt, lateSuccessAtMs: state.atMs }
  task.attempts = task.attempts.map((one) => (one.token === attempt.token ? noted : one))
  // Change a failed task's etag, so that a conditional redrive is refused if the client decided on
  // it without knowing of the success.
  if (task.state === 'FAILED') task.version += 1
  state.tasks.afterChange(task)
  mixTask(state, task)
  noteWatchedChange(state, task.key)
}

/**
 * Updates a task's links to its relatives, or its counts of them. This can happen a million times
 * to one parent, so it emits no event and keeps the task's etag.
 */
export function amendFamily(state: State, task: TaskRecord, change: Partial<Family>): void {
  const was = state.tasks.beforeChange(task)
  state.dueCounts.track(task, -1)
  const mayChangeCount = change.keptUntilMs !== undefined
  if (mayChangeCount) state.counts.remove(task, task.definition.queue, task.state)
  addFamily(task, change)
  if (mayChangeCount) state.counts.add(task, task.definition.queue, task.state)
  state.dueCounts.track(task, 1)
  const timer = state.tasks.afterChange(task)
  mixTask(state, task)
  // A sweep (the gradual cancellation of children) may continue with an unchanged due time. Its
  // timer has already been popped, so it must be set again.
  if (timer !== was || change.sweep !== undefined) setTimer(state, task, timer)
}

/** Moves the time at which a task has ended. It emits no event and keeps the etag. */
export function amendEnd(state: State, task: TaskRecord, endedAtMs: number): void {
  state.tasks.beforeChange(task)
  task.endedAtMs = endedAtMs
  setTimer(state, task, state.tasks.afterChange(task))
  mixTask(state, task)
}

/** Changes only what an undo knows about the task, so it emits no event and keeps the etag. */
export function amendCancelMark(
  state: State,
  task: TaskRecord,
  mark: CancelMark | undefined,
): void {
  state.tasks.beforeChange(task)
  setCancelMark(task, mark)
  state.tasks.afterChange(task)
  mixTask(state, task)
}

/** Changes only what the task knows about its copies, so it emits no event and keeps the etag. */
export function amendLineage(state: State, task: TaskRecord, lineage: Lineage): void {
  const was = state.tasks.beforeChange(task)
  addExtra(task, { lineage })
  const timer = state.tasks.afterChange(task)
  mixTask(state, task)
  // A dead letter that has been settled no longer stays for ever.
  if (timer !== was) setTimer(state, task, timer)
}

/** Changes only whether a dead letter stays (DEAD-1), so it emits no event and keeps the etag. */
export function amendKept(state: State, task: TaskRecord, isKept: boolean): void {
  const was = state.tasks.beforeChange(task)
  if (isKept) addExtra(task, { isKept })
  else removeExtra(task, 'isKept')
  const timer = state.tasks.afterChange(task)
  mixTask(state, task)
  if (timer !== was) setTimer(state, task, timer)
}

/**
 * Changes a job's steps, and with them what its retry policy counts from. This can happen a
 * thousand times in one attempt, so it emits no event and keeps the etag.
 */
export function amendSteps(
  state: State,
  task: TaskRecord,
  change: Partial<Pick<TaskExtra, 'steps' | 'earlySignals' | 'attemptsBefore' | 'agesFromMs'>>,
): void {
  state.tasks.beforeChange(task)
  addExtra(task, change)
  state.tasks.afterChange(task)
  mixTask(state, task)
}

function setTimer(state: State, task: TaskRecord, timer: DueRow): void {
  state.timers.set(timer, task.definition.queue)
  registerOrder(state, timer)
}

export interface NewTask extends tasks.InitialFields {
  readonly extra?: TaskExtra | undefined
  /** The initial version, which defaults to 1. */
  readonly version?: number
}

export function insertTask(state: State, fresh: NewTask): TaskRecord {
  assertDefinition(fresh.definition)
  const task = tasks.buildInitialTask(fresh, { number: takeNumber(state), atMs: state.atMs })
  if (fresh.extra !== undefined) task.extra = fresh.extra
  if (fresh.version !== undefined) task.version = fresh.version
  if (isBlocked(task)) task.nextAttemptAtMs = 0
  addTask(state, task)
  return task
}

/** Inserts the record of a skipped occurrence, which is terminal from the start. */
export function insertSkipped(
  state: State,
  fresh: Pick<TaskRecord, 'key' | 'definition' | 'origin'>,
): void {
  assertDefinition(fresh.definition)
  const stamp = { number: takeNumber(state), atMs: state.atMs }
  const task = tasks.buildInitialTask({ ...fresh, requests: [] }, stamp)
  task.state = 'SKIPPED'
  markEnded(state, task, 'SKIPPED')
  addTask(state, task)
  state.ended.push(task)
}

function addTask(state: State, task: TaskRecord): void {
  storeTask(state, task)
  emitCreated(state, task)
  measureCreated(state, task)
  state.transitions?.push({ was: undefined, task: { ...task } })
}

/** Stores a record without reporting it as a new task. This is the inverse of `discardTask`. */
export function storeTask(state: State, task: TaskRecord): void {
  const timer = state.tasks.insert(task)
  state.taskCount += 1
  state.counts.add(task, task.definition.queue, task.state)
  state.dueCounts.track(task, 1)
  mixTask(state, task)
  noteWatchedChange(state, task.key)
  setTimer(state, task, timer)
}

/** Removes an ended task without a trace. Commands use `removeTask`, which keeps a run's outcome. */
export function discardTask(state: State, task: TaskRecord): void {
  assert(tasks.hasEnded(task), 'only an ended task is removed', task.key)
  if (task.lease !== undefined) dropLease(state, task)
  state.observer?.beforeTaskRemoval(task)
  eraseTask(state, task)
}

/** Removes a task that is not due yet, without an end, because it may be created again. */
export function withdrawTask(state: State, task: TaskRecord): void {
  state.dueCounts.track(task, -1)
  state.order.remove(tasks.timerOfTask(task))
  eraseTask(state, task)
}

function eraseTask(state: State, task: TaskRecord): void {
  state.listener?.taskRemoved(task.key)
  state.timers.forgetRemoval(task.number)
  state.tasks.remove(task)
  state.taskCount -= 1
  state.counts.remove(task, task.definition.queue, task.state)
  noteWatchedChange(state, task.key)
  mix(state.stateHash, task.number)
  mix(state.stateHash, 0)
}

function noteWatchedChange(state: State, key: string): void {
  if (state.watched.size > 0 && state.watched.has(key)) state.touched.push(key)
}

/** Sets some of the task's rarely used fields. Call it inside `changeTask`. */
export function addExtra(task: TaskRecord, more: Partial<TaskExtra>): void {
  task.extra = { ...(task.extra ?? tasks.plainTask), ...more }
}

/** Removes one of the task's rarely used fields. Call it inside `changeTask`. */
export function removeExtra(
  task: TaskRecord,
  name: 'cancelMark' | 'isKept' | 'snoozeKind' | 'steps' | 'earlySignals',
): void {
  if (task.extra?.[name] === undefined) return
  const { [name]: _, ...extra } = task.extra
  task.extra = extra
}

/** Sets some fields of the task's `family`. Call it inside `changeTask`. */
export function addFamily(task: TaskRecord, more: Partial<Family>): void {
  addExtra(task, { family: { ...(task.extra?.family ?? noFamily), ...more } })
}

/** Records when and why a task ended (TASK-1). Call it inside `changeTask`. */
export function markEnded(state: State, task: TaskRecord, reason: TaskRecord['endReason']): void {
  task.nextAttemptAtMs = 0
  task.endedAtMs = nowMs(state)
  task.endReason = reason
  // A task can end while it still has the mark of an earlier cancel (UNDO-2).
  setCancelMark(task, undefined)
}

/** Sets or removes the task's mark. Call it inside `changeTask`. */
export function setCancelMark(task: TaskRecord, cancelMark: CancelMark | undefined): void {
  if (cancelMark !== undefined) addExtra(task, { cancelMark })
  else removeExtra(task, 'cancelMark')
}

/**
 * Asserts that a definition's numbers are non-negative integers, since a fraction would break the
 * order of timers. The API has already validated them, so a failure here is a bug.
 */
export function assertDefinition(definition: TaskDefinition): void {
  const { fireAtMs, priority, attemptTimeoutMs, startDeadlineMs, retentionMs, retry } = definition
  assertCount(fireAtMs)
  assertCount(priority)
  assertCount(attemptTimeoutMs)
  assertCount(startDeadlineMs)
  assertCount(retentionMs)
  assertCount(retry.maxAttempts)
  assertCount(retry.minBackoffMs)
  assertCount(retry.maxBackoffMs)
  assertCount(retry.multiplierPercent)
  assertCount(retry.jitterPercent)
  assertCount(retry.maxAgeMs)
  if (retry.waitsMs !== undefined) for (const waitMs of retry.waitsMs) assertCount(waitMs)
  if (definition.extra !== undefined) assertCount(definition.extra.jitterMs)
  for (const { ms } of definition.extra?.retentions ?? []) assertCount(ms)
  assert(priority <= tasks.priorityMax, 'a priority is at most 9', () => priority)
}

function assertCount(value: number): void {
  // This avoids `assert`, whose closure would be allocated eleven times for each task.
  if (Number.isSafeInteger(value) && value >= 0) return
  throw new AssertionFailure(`a definition holds whole numbers from 0 on: ${value}`)
}

// ---- schedules

export function changeSchedule(
  state: State,
  schedule: ScheduleRecord,
  change: (schedule: ScheduleRecord) => void,
): void {
  const was = state.schedules.beforeChange(schedule)
  const { version, paused } = schedule
  const isExhausted = schedule.life?.isExhausted === true
  change(schedule)
  const timer = state.schedules.afterChange(schedule)
  mixSchedule(state, schedule)
  emitScheduleChanged(state, schedule, { version, paused, isExhausted })
  // If the timer is unchanged, a due schedule must stay queued. Its timer has already
  // fired, so nothing would queue it again.
  if (timer === was) return
  state.listener?.scheduleMoved(schedule.key)
  if (timer !== undefined) state.timers.set(timer)
}

export function insertSchedule(state: State, schedule: ScheduleRecord): void {
  assertDefinition(schedule.template)
  const timer = state.schedules.insert(schedule)
  mixSchedule(state, schedule)
  emitSchedule(state, schedule, 'SCHEDULE_CREATED')
  if (timer !== undefined) state.timers.set(timer)
}

export function removeSchedule(state: State, schedule: ScheduleRecord): void {
  state.observer?.beforeScheduleRemoval(schedule)
  emitSchedule(state, schedule, 'SCHEDULE_DELETED')
  state.schedules.remove(schedule)
  state.listener?.scheduleMoved(schedule.key)
  mix(state.stateHash, schedule.number)
  mix(state.stateHash, 0)
}

// ---- sessions

export function putSession(state: State, session: SessionRecord): void {
  state.sessions.put(session)
  mix(state.stateHash, session.id)
  mix(state.stateHash, session.expiresAtMs)
}

export function removeSession(state: State, session: SessionRecord): void {
  assert(state.leases.countOf(session.id) === 0, 'a session goes after its leases')
  state.sessions.remove(session)
  mix(state.stateHash, session.id)
  mix(state.stateHash, 0)
}

// ---- helpers

export function takeNumber(state: State): number {
  const number = state.nextNumber
  state.nextNumber += 1
  return number
}

export type Done = Extract<Outcome, { readonly ok: true }>

export function ok(version: number, repeated = false): Done {
  return { ok: true, version, repeated }
}

/**
 * Returns the current time, from which retentions and windows count. It includes the proposer's
 * clock, because the shard clock lags while nothing is due. A due time counts from `presentMs`.
 */
export function nowMs({ clockMs, atMs }: State): number {
  return Math.max(clockMs, atMs)
}

function mixTask(state: State, task: TaskRecord): void {
  const { stateHash } = state
  mix(stateHash, task.number)
  mix(stateHash, taskStates[task.state].stateHash)
  mix(stateHash, task.version)
  mix(stateHash, task.attemptCount)
  mix(stateHash, task.nextAttemptAtMs)
  mix(stateHash, task.definition.fireAtMs)
  mix(stateHash, tasks.timerDueMs(task))
  const family = task.extra?.family
  if (family?.before !== undefined) mix(stateHash, family.before.unfinished)
  if (family?.started !== undefined) mix(stateHash, family.started.unfinished)
  if (task.extra?.steps !== undefined) mix(stateHash, task.extra.steps.bytes)
  if (task.extra?.earlySignals !== undefined) mix(stateHash, task.extra.earlySignals.length)
}

function mixSchedule(state: State, schedule: ScheduleRecord): void {
  const { stateHash } = state
  mix(stateHash, schedule.number)
  mix(stateHash, schedule.version)
  mix(stateHash, schedule.nextNominalMs)
  mix(stateHash, schedule.firedCount)
  const { life } = schedule
  if (life === undefined) return
  mix(stateHash, life.settledMs)
  mix(stateHash, life.runningCount)
  mix(stateHash, life.buffer.length)
  mix(stateHash, life.counts.runs)
  mix(stateHash, tasks.scheduleDueMs(schedule))
}
