// Defines the API's TaskFilter as plain data that is sent to shard leaders, and matches tasks
// against it.

import { labelsMatch, type Selector } from '#engine/kernel/label-selector'
import { redactText } from '#engine/kernel/redaction'
import {
  ancestorsOf,
  hasEnded,
  idOf,
  isBlocked,
  isSnoozed,
  listWaitingSteps,
  type Machine,
  type Stage,
  type TaskRecord,
  type VisibleTaskState,
} from '#machine'
import { decodeSpec } from '../codec/task-spec.ts'
import { resolvePayload } from '../task-output.ts'
import { lastFailure, triggerSourceOf } from '../task-view.ts'
import { usesConnection } from './connection-use.ts'
import {
  findErrorText,
  type FailureKind,
  failureKindOf,
  hasCause,
  lastStatusOf,
  formatResponseText,
  targetKindOf,
  targetOf,
} from './failure-cause.ts'
import { matchesPayload, type PayloadFilter } from './payload-filter.ts'

/** A half-open interval in milliseconds. An absent end is unbounded. */
export interface TimeBounds {
  readonly fromMs?: number
  readonly untilMs?: number
}

/**
 * An absent field matches everything. The values of a list are joined by OR, and the fields by AND.
 */
export interface TaskFilter {
  readonly states?: readonly VisibleTaskState[]
  /** Narrows the state RETRYING, and no other. */
  readonly retryingKinds?: readonly string[]
  readonly awaitedSignal?: string
  readonly queues?: readonly string[]
  readonly labels?: Selector
  readonly scheduleId?: string
  readonly idPrefix?: string
  readonly parentId?: string
  /**
   * The number of the task `parentId`. It excludes the children of an earlier task with that id.
   */
  readonly parentNumber?: number
  readonly stage?: Stage
  readonly includesDescendants?: boolean
  readonly triggerSources?: readonly string[]
  readonly scheduleTime?: TimeBounds
  readonly createTime?: TimeBounds
  readonly endTime?: TimeBounds
  readonly nominalTime?: TimeBounds
  readonly nextAttemptTime?: TimeBounds
  readonly target?: string
  /**
   * If true, `target` is also looked for among worker handlers although it looks like a host name.
   * This is set when no task has it as its host (INDEX-3).
   */
  readonly seeksHandler?: boolean
  /** Tasks that have not ended and go through this connection. */
  readonly connectionInUse?: string
  readonly concurrencyKey?: string
  readonly orderingKey?: string
  readonly errorContains?: string
  /**
   * If true, `errorContains` also searches the response. It is set if the caller may read
   * responses.
   */
  readonly searchesResponse?: boolean
  /** If true, `errorContains` searches the error as viewers see it. */
  readonly searchesRedacted?: boolean
  readonly causeId?: string
  readonly failureKinds?: readonly FailureKind[]
  readonly statuses?: readonly (readonly [first: number, last: number])[]
  readonly endReasons?: readonly string[]
  readonly targetKinds?: readonly string[]
  readonly skipReasons?: readonly string[]
  readonly attemptCountMin?: number
  readonly overdueByMs?: number
  /** The request's time, for `overdueByMs`. A shard's clock stands still while nothing fires. */
  readonly askedAtMs?: number
  /** Tasks that have the cancel mark of the operation with this id (UNDO-1). */
  readonly markedBy?: string
  readonly payload?: PayloadFilter
  /** If true, the tasks of each ordering key are listed in the order of their creation. */
  readonly keepsKeyOrder?: boolean
}

/** The visible state of a task, and the shard time at which it holds. */
export interface Moment {
  readonly state: VisibleTaskState
  readonly nowMs: number
}

/**
 * Creates the predicate for a filter. Cheap checks come first, and a task's spec is decoded only if
 * needed. `machine` is required to match descendants.
 */
export function createTaskMatcher(
  filter: TaskFilter,
  machine?: Pick<Machine, 'readTask'>,
): (task: TaskRecord, moment: Moment) => boolean {
  const tasks = { read: (key: string) => machine?.readTask(key) }
  const isBelow = (task: TaskRecord): boolean =>
    filter.includesDescendants === true &&
    ancestorsOf(tasks, task).some((one) => matchesParent(filter, one))
  return (task, moment) =>
    matchesRecord(filter, task, moment) &&
    (matchesParent(filter, task) || isBelow(task)) &&
    matchesAttempts(filter, task) &&
    matchesSpec(filter, task)
}

function matchesRecord(filter: TaskFilter, task: TaskRecord, { state, nowMs }: Moment): boolean {
  const { definition, origin, endedAtMs } = task
  const { idPrefix, scheduleId, overdueByMs, askedAtMs = 0 } = filter
  return (
    isAmong(filter.states, state) &&
    (state !== 'RETRYING' || isAmong(filter.retryingKinds, findRetryingKind(task))) &&
    (filter.awaitedSignal === undefined || awaitsSignal(task, filter.awaitedSignal)) &&
    isAmong(filter.queues, definition.queue) &&
    isEqual(filter.concurrencyKey, definition.extra?.concurrencyKey) &&
    isEqual(filter.orderingKey, definition.extra?.orderingKey) &&
    isEqual(filter.markedBy, task.extra?.cancelMark?.operation) &&
    (idPrefix === undefined || idOf(task.key).startsWith(idPrefix)) &&
    (scheduleId === undefined || scheduleId === (origin && idOf(origin.scheduleKey))) &&
    isAmong(filter.triggerSources, triggerSourceOf(task)) &&
    isAmong(filter.skipReasons, origin?.run?.skipReason ?? 'NONE') &&
    isAmong(filter.endReasons, task.state === 'FAILED' ? task.endReason : undefined) &&
    isWithin(filter.scheduleTime, definition.fireAtMs) &&
    isWithin(filter.createTime, task.createdAtMs) &&
    isWithin(filter.endTime, endedAtMs) &&
    isWithin(filter.nominalTime, origin?.nominalMs ?? 0) &&
    isWithin(filter.nextAttemptTime, task.nextAttemptAtMs) &&
    (overdueByMs === undefined ||
      (endedAtMs === 0 &&
        !isBlocked(task) &&
        Math.max(nowMs, askedAtMs) - findDueSinceMs(task) > overdueByMs))
  )
}

function awaitsSignal(task: TaskRecord, wanted: string): boolean {
  if (task.endedAtMs !== 0) return false
  return listWaitingSteps(task).some(({ kind, name }) => kind === 'SIGNAL' && name === wanted)
}

/** It must agree with `nameState` in proto/state-words.ts, which sees the task's API message. */
function findRetryingKind(task: TaskRecord): string {
  if (task.extra?.snoozeKind === undefined) return 'BACKOFF'
  const waiting = listWaitingSteps(task)
  if (waiting.some(({ kind }) => kind === 'CALL' || kind === 'SIGNAL')) return 'WAITING'
  return waiting.length > 0 ? 'SLEEPING' : 'SNOOZED'
}

/**
 * A task that has asked to wait is due again at the end of that wait, which has restarted its age.
 * A failure does not move the time, because nobody has planned that delay.
 */
function findDueSinceMs(task: TaskRecord): number {
  if (isSnoozed(task)) return task.nextAttemptAtMs
  const { snoozeCount = 0, agesFromMs = 0 } = task.extra ?? {}
  return Math.max(task.definition.fireAtMs, snoozeCount > 0 ? agesFromMs : 0)
}

function matchesParent({ parentId, parentNumber, stage }: TaskFilter, task: TaskRecord): boolean {
  if (parentId === undefined) return true
  const link = task.extra?.family?.link
  if (link === undefined || idOf(link.parentKey) !== parentId) return false
  return (parentNumber ?? link.parentNumber) === link.parentNumber && isEqual(stage, link.stage)
}

function matchesAttempts(filter: TaskFilter, task: TaskRecord): boolean {
  const { attemptCountMin = 0, failureKinds, statuses } = filter
  const status = lastStatusOf(task)
  return (
    task.attemptCount >= attemptCountMin &&
    isAmong(failureKinds, failureKindOf(task)) &&
    (statuses?.some(([first, last]) => status >= first && status <= last) ?? true) &&
    matchesError(filter, task)
  )
}

function matchesError(filter: TaskFilter, task: TaskRecord): boolean {
  const { errorContains, searchesResponse, searchesRedacted } = filter
  if (errorContains === undefined) return true
  const wanted = errorContains.toLowerCase()
  const has = (text = ''): boolean =>
    (searchesRedacted === true ? redactText(text) : text).toLowerCase().includes(wanted)
  const last = lastFailure(task)
  if (has(last?.error) || has(findErrorText(task)) || has(last?.details?.errorType)) return true
  if (searchesResponse !== true || last === undefined) return false
  // Also search the one-line form that failure summaries show, since users search for what they
  // see.
  return has(Buffer.from(last.response).toString()) || has(formatResponseText(last))
}

function matchesSpec(filter: TaskFilter, task: TaskRecord): boolean {
  const { labels, target, targetKinds, causeId, payload, connectionInUse: id } = filter
  if (id !== undefined && (hasEnded(task) || !usesConnection(task.definition, id))) return false
  if ((labels ?? target ?? targetKinds ?? causeId ?? payload) === undefined) return true
  const spec = decodeSpec(task.definition.spec)
  return (
    (labels === undefined || labelsMatch(labels, spec.labels)) &&
    (target === undefined || target === targetOf(spec)) &&
    isAmong(targetKinds, targetKindOf(spec)) &&
    (causeId === undefined || hasCause(task, spec, causeId)) &&
    (payload === undefined || matchesPayload(payload, resolvePayload(task, spec.payload, 0)))
  )
}

function isAmong(wanted: readonly string[] | undefined, value: string | undefined): boolean {
  return wanted === undefined || (value !== undefined && wanted.includes(value))
}

function isEqual(wanted: string | undefined, value: string | undefined): boolean {
  return wanted === undefined || wanted === value
}

/** A time of 0 means "not set", and never matches bounds. */
function isWithin(bounds: TimeBounds | undefined, timeMs: number): boolean {
  if (bounds === undefined) return true
  const { fromMs = -Infinity, untilMs = Infinity } = bounds
  return timeMs !== 0 && timeMs >= fromMs && timeMs < untilMs
}
