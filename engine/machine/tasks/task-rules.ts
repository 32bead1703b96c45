// Pure functions of a single record: a task's legal transitions, its visible state, and its timer.
// A timer (`DueRow`) says when the record next needs attention, and for what.
//   TASK-1. A task has one terminal result, which never changes. The exceptions are the redrive of
//       a FAILED task, which is counted (`redriveCount`), and the undo of a bulk cancel. Both
//       continue with higher attempt numbers and tokens. A FAILED task can also be cancelled.
//   TASK-2. A record has exactly one timer, a pure function of the record.

import { limits } from '../limits.ts'
import { measureEarlySignals } from '../records/early-signals.ts'
import { awaitsSlot, type Barrier, barrierOf, isBlocked } from '../records/family-records.ts'
import type { DeadRow, DueExtra, DueRow, StoredTaskPart, TimerKind } from '../records/rows.ts'
import { namespaceOf, siblingKey } from '../qualified-name.ts'
import type {
  DefinitionExtra,
  ReservationRecord,
  TaskDefinition,
  TaskExtra,
  TaskRecord,
} from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import { type TaskState, taskStates, type VisibleTaskState } from '../records/states.ts'

export const priorityMax = 9
/**
 * Due tasks are queued in one lane per priority. Jobs, which workers pull, have a second set of
 * lanes that begins at this one. They wait there until the leader has read them into their lines.
 */
export const workLane = 10

/**
 * The states that each state may change to. Any other transition is a bug and fails an assertion.
 */
const transitions: Readonly<Record<TaskState, readonly TaskState[]>> = {
  // A PENDING task completes directly when the children that it started have finished.
  PENDING: ['PENDING', 'CLAIMED', 'RUNNING', 'COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED'],
  // A success that is reported late completes a RETRYING task, or makes it PENDING to wait for the
  // children that it started (LEASE-9). It expires only if no worker could read it (`isUnstarted`).
  RETRYING: [
    'PENDING',
    'RETRYING',
    'CLAIMED',
    'RUNNING',
    'COMPLETED',
    'FAILED',
    'CANCELLED',
    'EXPIRED',
  ],
  CLAIMED: ['PENDING', 'CLAIMED', 'RUNNING', 'RETRYING', 'COMPLETED', 'FAILED', 'CANCELLED'],
  RUNNING: ['PENDING', 'RUNNING', 'RETRYING', 'COMPLETED', 'FAILED', 'CANCELLED'],
  COMPLETED: [],
  FAILED: ['PENDING', 'CANCELLED'],
  CANCELLED: [],
  EXPIRED: [],
  SKIPPED: [],
}

export type InitialFields = Pick<TaskRecord, 'key' | 'definition' | 'requests' | 'origin'>

/** Builds the record of a newly created task. */
export function buildInitialTask(
  { key, definition, requests, origin }: InitialFields,
  { number, atMs }: { readonly number: number; readonly atMs: number },
): TaskRecord {
  return {
    key,
    number,
    state: 'PENDING',
    version: 1,
    definition,
    createdAtMs: atMs,
    updatedAtMs: atMs,
    nextAttemptAtMs: dueAtMs(definition),
    attemptCount: 0,
    lease: undefined,
    attempts: [],
    endedAtMs: 0,
    endReason: 'NONE',
    requests,
    origin,
  }
}

export function isLegalTransition(from: TaskState, to: TaskState): boolean {
  return transitions[from].includes(to)
}

/** Returns whether the transition is the undo of a bulk cancel, which needs a mark (UNDO-1). */
export function isUncancel({ state, extra }: TaskRecord, to: TaskState): boolean {
  const isMarked = state === 'CANCELLED' && extra?.cancelMark !== undefined
  if (extra?.cancelMark?.failure !== undefined) return isMarked && to === 'FAILED'
  return isMarked && (to === 'PENDING' || to === 'RETRYING')
}

export function hasEnded(task: { readonly state: TaskState }): boolean {
  return taskStates[task.state].isTerminal
}

/** The defaults of a task without `extra`. */
export const plainTask: TaskExtra = {
  endNote: '',
  snoozeCount: 0,
  redriveCount: 0,
  attemptsBefore: 0,
  reservation: undefined,
  cause: undefined,
}

export const plainDefinition: DefinitionExtra = {
  jitterMs: 0,
  callbacks: [],
  basicSpec: new Uint8Array(0),
}

/** When the first attempt is due, jitter included. */
export function dueAtMs(definition: TaskDefinition): number {
  return definition.fireAtMs + (definition.extra?.jitterMs ?? 0)
}

export function withoutJitter(definition: TaskDefinition): TaskDefinition {
  const { extra } = definition
  return extra === undefined ? definition : { ...definition, extra: { ...extra, jitterMs: 0 } }
}

/** The time from which `maxAgeMs` counts: the due time, a late start or a snooze's end. */
export function ageBeginsMs({ definition, extra }: TaskRecord): number {
  return Math.max(dueAtMs(definition), extra?.agesFromMs ?? 0)
}

/** Whether the task is waiting out a snooze by its worker or receiver. */
export function isSnoozed({ state, nextAttemptAtMs, extra }: TaskRecord): boolean {
  if (state !== 'RETRYING') return false
  // A snooze from before feature level 14 has no kind, but has restarted the task's age.
  return extra?.snoozeKind !== undefined || extra?.agesFromMs === nextAttemptAtMs
}

/** Whether the task is a job that has given up its worker to wait for a sleep or a call. */
export function isSuspended({ state, extra }: Pick<TaskRecord, 'state' | 'extra'>): boolean {
  return state === 'RETRYING' && extra?.snoozeKind === 'STEPS'
}

/** Attempts that count for the retry policy. */
export function countedAttempts(task: TaskRecord): number {
  return task.attemptCount - (task.extra?.attemptsBefore ?? 0)
}

/** Returns whether the task is waiting, either for its next attempt or for other tasks. */
export function isWaiting(task: TaskRecord): boolean {
  return task.state === 'PENDING' || task.state === 'RETRYING'
}

export function isReady(task: TaskRecord, clockMs: number): boolean {
  return isWaiting(task) && task.nextAttemptAtMs <= clockMs && !isBlocked(task)
}

export function waitDeadlineMs(definition: TaskDefinition, barrier: Barrier): number {
  return Math.max(barrier.sinceMs, dueAtMs(definition)) + barrier.timeoutMs
}

/**
 * Returns the size of the JSON array of events that a digest task has collected, including commas
 * and brackets. It is 0 for other tasks.
 */
export function collectedBytes({ extra }: Pick<TaskRecord, 'extra'>): number {
  return extra?.collected?.events.reduce((bytes, event) => bytes + event.length + 1, 1) ?? 0
}

/** Returns the size of the content that is sent to the node or worker which runs the task. */
export function contentBytes(task: TaskRecord): number {
  const event = task.extra?.cause?.task
  const added = collectedBytes(task) + (task.extra?.steps?.bytes ?? 0) + measureEarlySignals(task)
  return task.definition.spec.length + added + (event ? contentBytes(event) : 0)
}

/**
 * Returns whether the task waits for its first start. That includes a task which workers have only
 * given back unread. Such a task is RETRYING, so that it keeps its turn under an ordering key.
 */
export function isUnstarted(task: TaskRecord): boolean {
  const { state, extra } = task
  if (state !== 'RETRYING' || extra?.unread === undefined) return state === 'PENDING'
  return task.attemptCount === 0 && extra.unread.count === extra.snoozeCount
}

/** Returns whether the task's start deadline has passed without a first attempt. */
export function hasMissedStartDeadline(task: TaskRecord, clockMs: number): boolean {
  const { startDeadlineMs } = task.definition
  if (startDeadlineMs === 0 || !isUnstarted(task) || isBlocked(task)) return false
  return clockMs > dueAtMs(task.definition) + startDeadlineMs
}

/** Returns whether a due task has exceeded the maximum age of its retry policy. */
export function isTooOld(task: TaskRecord, clockMs: number): boolean {
  const { maxAgeMs } = task.definition.retry
  if (isSuspended(task)) return false
  return maxAgeMs > 0 && isReady(task, clockMs) && clockMs > ageBeginsMs(task) + maxAgeMs
}

export function stateAt(task: TaskRecord, clockMs: number): VisibleTaskState {
  return isReady(task, clockMs) ? 'READY' : task.state
}

function timerKind(task: TaskRecord): TimerKind {
  if (isWaiting(task)) return isBlocked(task) ? 'WAIT' : 'FIRE'
  if (task.lease !== undefined) return 'LEASE'
  return task.extra?.family?.sweep === undefined ? 'RETENTION' : 'SWEEP'
}

/**
 * The due time of a wait without a deadline, or of a record that stays. It lies in the year 6429.
 * Every task needs a timer (TASK-2), but this one never leaves the disk.
 */
export const neverMs = 2 ** 47

export function timerDueMs(task: TaskRecord): number {
  if (isWaiting(task)) {
    if (awaitsSlot(task)) return neverMs
    const barrier = barrierOf(task)
    return barrier === undefined ? task.nextAttemptAtMs : waitDeadlineMs(task.definition, barrier)
  }
  if (task.lease !== undefined) return task.lease.deadlineMs
  const sweep = task.extra?.family?.sweep
  return sweep === undefined ? retainedUntilMs(task) : sweep.dueMs
}

/** Returns when an ended task is removed, unless a related task still needs its record then. */
export function retainedUntilMs(task: TaskRecord): number {
  if (isKeptDeadLetter(task)) return neverMs
  return Math.max(task.endedAtMs + retentionMsOf(task), task.extra?.family?.keptUntilMs ?? 0)
}

/** Returns whether the task is a dead letter that stays until somebody deals with it (DEAD-1). */
export function isKeptDeadLetter({ state, extra }: TaskRecord): boolean {
  return state === 'FAILED' && extra?.isKept === true && extra.lineage?.settledBy === undefined
}

/** Returns whether the record waits for the removal of a relative (groups/parked-records.ts). */
export function isParked({ extra }: Pick<TaskRecord, 'extra'>): boolean {
  return extra?.family?.keptUntilMs === neverMs
}

/** Returns whether `retentionMs` is our default, and not the choice of a user. */
export function hasDefaultRetention({ retentionMs, extra }: TaskDefinition): boolean {
  return retentionMs === limits.retentionMsDefault && extra?.isRetentionSet !== true
}

/** Returns the definition with a user's retention, or with the default if that is undefined. */
export function withRetention(definition: TaskDefinition, ms: number | undefined): TaskDefinition {
  const changed = { ...definition, retentionMs: ms ?? limits.retentionMsDefault }
  const { isRetentionSet: wasSet, ...extra } = definition.extra ?? plainDefinition
  if (ms === limits.retentionMsDefault)
    return { ...changed, extra: { ...extra, isRetentionSet: true } }
  return wasSet === true ? { ...changed, extra } : changed
}

/** How long the task stays readable in its terminal state. */
export function retentionMsOf({ definition, state }: TaskRecord): number {
  const own = definition.extra?.retentions?.find((retention) => retention.state === state)
  return own?.ms ?? definition.retentionMs
}

/**
 * Returns the task's lane. Tasks for workers have their own, so that they never wait behind tasks
 * that a node delivers.
 */
export function laneOf({ priority, extra }: TaskDefinition): number {
  return extra?.handler === undefined ? priority : workLane + priority
}

/**
 * This object makes V8 represent the numeric fields of timers as doubles before the first real
 * timer is created. Without it, the profile of `bench burst` shows `TryMigrateInstance` under each
 * grant. It is exported only to keep it from being garbage collected.
 */
export const timerShape: DueRow = { dueMs: 0.5, number: 0.5, kind: 'FIRE', priority: 0, key: '' }

export function timerOfTask(task: TaskRecord): DueRow {
  const kind = timerKind(task)
  const isFire = kind === 'FIRE'
  const { number, key } = task
  const dueMs = timerDueMs(task)
  const priority = isFire ? laneOf(task.definition) : 0
  const extra = isFire ? buildDueExtra(task) : undefined
  return extra === undefined
    ? { dueMs, number, kind, priority, key }
    : { dueMs, number, kind, priority, key, extra }
}

/** Builds the fairness and ordering data for a task's timer. Most tasks have none. */
export function buildDueExtra(task: TaskRecord): DueExtra | undefined {
  const { queue, extra, fireAtMs: atMs } = task.definition
  if (extra === undefined) return undefined
  const { fairness, concurrencyKey = '' } = extra
  const fairnessKey = fairness?.key ?? concurrencyKey
  const weight = fairness?.weight ?? 1
  const orderingKey = qualifyOrderingKey(task)
  if (orderingKey === undefined)
    return fairnessKey === '' ? undefined : { queue, fairnessKey, weight }
  const turn = { orderingKey, atMs, isBetween: task.state === 'RETRYING' }
  return { queue, fairnessKey, weight, turn }
}

/** The ordering key, qualified by namespace and queue. */
export function qualifyOrderingKey({
  key,
  definition,
}: Pick<TaskRecord, 'key' | 'definition'>): string | undefined {
  const orderingKey = definition.extra?.orderingKey
  if (orderingKey === undefined) return undefined
  return `${siblingKey(key, definition.queue)}\n${orderingKey}`
}

/** Whether the row's task holds a lease, or blocks its ordering key between attempts. */
export function holdsLeaseOrOrderingKey({ kind, extra }: DueRow): boolean {
  return kind === 'LEASE' || extra?.turn?.isBetween === true
}

/** Returns when the leader next has to evaluate a schedule, or 0 for never. */
export function scheduleDueMs({ paused, life, nextNominalMs }: ScheduleRecord): number {
  if (paused) return life?.pause?.untilMs ?? 0
  if (life === undefined) return nextNominalMs
  if (life.endedAtMs > 0) {
    const { deleteAfterMs } = life.policy
    return deleteAfterMs === undefined ? 0 : life.endedAtMs + deleteAfterMs
  }
  if (life.lookAtMs === 0) return nextNominalMs
  return nextNominalMs === 0 ? life.lookAtMs : Math.min(nextNominalMs, life.lookAtMs)
}

/** A schedule that waits for nothing has no timer. */
export function timerOfSchedule(schedule: ScheduleRecord): DueRow | undefined {
  const dueMs = scheduleDueMs(schedule)
  if (dueMs === 0) return undefined
  const { number, key } = schedule
  return { dueMs, number, kind: 'SCHEDULE', priority: 0, key }
}

/** A reservation that lasts until its task ends has no timer. */
export function timerOfReservation(reservation: ReservationRecord): DueRow | undefined {
  const { untilMs: dueMs, number, key } = reservation
  return dueMs === 0 ? undefined : { dueMs, number, kind: 'RESERVATION', priority: 0, key }
}

export function pickIndexedFields(task: TaskRecord): StoredTaskPart {
  const { number, state, endedAtMs, definition, extra } = task
  return { number, state, endedAtMs, definition, extra }
}

/** Builds a task's row in the dead-letter index, or returns undefined if the task is not FAILED. */
export function buildDeadLetterRow(
  key: string,
  task: StoredTaskPart | undefined,
): DeadRow | undefined {
  if (task?.state !== 'FAILED') return undefined
  const { number, endedAtMs, definition } = task
  return { namespace: namespaceOf(key), queue: definition.queue, endedAtMs, number }
}

export function isSameRow(a: DueRow | undefined, b: DueRow | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return isSameTime(a, b) && isSameExtra(a.extra, b.extra)
}

function isSameTime(a: DueRow, b: DueRow): boolean {
  if (a.dueMs !== b.dueMs || a.number !== b.number) return false
  return a.kind === b.kind && a.priority === b.priority && a.key === b.key
}

/** Whether the row is the task's timer. Rows of older builds lack a job's lane and `extra`. */
export function isTimerOf(task: TaskRecord, row: DueRow): boolean {
  const own = timerOfTask(task)
  const found = own.priority >= workLane ? { ...row, priority: own.priority } : row
  return isSameTime(own, found) && (row.extra === undefined || isSameExtra(own.extra, row.extra))
}

function isSameExtra(a: DueExtra | undefined, b: DueExtra | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  if (a.queue !== b.queue || a.fairnessKey !== b.fairnessKey || a.weight !== b.weight) return false
  const { turn: own } = a
  const { turn: other } = b
  if (own === undefined || other === undefined) return own === other
  if (own.orderingKey !== other.orderingKey || own.atMs !== other.atMs) return false
  return own.isBetween === other.isBetween
}
