// Table columns and detail views of tasks, attempts, nodes and shards, and the cell formatters.

import { styleText } from 'node:util'
import {
  countShownAttempts,
  type DefinedMessage,
  formatDestinationText,
  type Message,
  nameState,
  offeredFields,
} from '#proto/fields'
import {
  type Details,
  type Json,
  type Kind,
  defineKind,
  type MessageKind,
  type CellFormatter,
} from '../output/output.ts'
import { formatDuration } from '../input/times.ts'
import { kebabCase } from '../input/values.ts'

type Task = Message<'Task'>

export const text = (value: unknown): string =>
  value === undefined || value === null ? '' : formatValue(value)

/** Strips escape characters, so that data cannot style the operator's terminal. */
function formatValue(value: unknown): string {
  return typeof value === 'string' ? value.replaceAll('\u001b', '') : JSON.stringify(value)
}

export const object = (value: unknown): Json => (value ?? {}) as Json

export const list = (value: unknown): readonly Json[] => (value ?? []) as readonly Json[]

/** `TASK_STATE_PENDING` → `PENDING`; empty if unset. */
export function enumName(prefix: string, value: unknown): string {
  const name = text(value)
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : name
  return short === 'UNSPECIFIED' ? '' : short
}

/** Formats a ProtoJSON duration, such as `90s` or `1.500s`, for display. */
export function duration(value: unknown): string {
  return value === undefined ? '' : formatDuration(Number.parseFloat(text(value)) * 1_000)
}

export function map(value: unknown): string {
  return Object.entries(object(value))
    .map(([key, one]) => `${key}=${text(one)}`)
    .join(',')
}

/**
 * Returns a detail line, labelled like its option, for each field that has `since` or
 * `isDetail` in proto/fields.ts. Other fields have hand-written lines in the views.
 */
export function listNewerFieldDetails(message: DefinedMessage, item: object): Details {
  const newer = offeredFields(message).filter(({ since, isDetail }) => since || isDetail)
  return newer.map(({ path, option, type, prefix }) => {
    const value = path.split('.').reduce<unknown>((at, name) => object(at)[name], item)
    const shown = (one: unknown): string => {
      if (prefix !== undefined) return kebabCase(enumName(prefix, one))
      return type === 'Duration' ? duration(one) : text(one)
    }
    return [option.replaceAll('-', ' '), [value].flat().map(shown).join(', ')]
  })
}

type Style = Parameters<typeof styleText>[0]

const stateStyles: Readonly<Record<string, Style>> = {
  COMPLETED: 'green',
  FAILED: 'red',
  EXPIRED: 'red',
  RETRYING: 'yellow',
  RUNNING: 'cyan',
  CLAIMED: 'cyan',
  SUCCEEDED: 'green',
  FAILED_PERMANENT: 'red',
  FAILED_RETRYABLE: 'yellow',
  TIMED_OUT: 'yellow',
  OK: 'green',
  DEGRADED: 'yellow',
  UNAVAILABLE: 'red',
}

export function state(prefix: string, value: unknown, show: CellFormatter): string {
  const name = enumName(prefix, value)
  const style = stateStyles[name]
  return style === undefined ? name : show.colour(style, name)
}

export function formatTarget(item: Pick<Task, 'target'>): string {
  const { queue, worker, webhook } = item.target ?? {}
  if (queue !== undefined) return formatDestinationText(queue)
  if (worker === undefined) return text(webhook?.url)
  const handler = text(worker.handler)
  return handler === '' ? 'worker' : `worker ${handler}`
}

export const taskKind: MessageKind = defineKind('Task', {
  name: 'task',
  plural: 'tasks',
  idField: 'taskId',
  columns: [
    { header: 'TASK', isWhole: true, cell: (task) => text(task.taskId) },
    { header: 'STATE', cell: (task, show) => state('', nameState(task), show) },
    {
      header: 'DUE',
      cell: (task, show) => describeWait(task) || show.time(findShownDueTime(task)),
    },
    { header: 'ATTEMPTS', cell: (task) => text(countShownAttempts(task)) },
    { header: 'QUEUE', cell: (task) => text(task.queue) },
    { header: 'TARGET', cell: formatTarget },
    { header: 'NAMESPACE', wide: true, cell: (task) => text(task.namespace) },
    { header: 'PRIORITY', wide: true, cell: (task) => text(task.priority ?? 0) },
    { header: 'SCHEDULE', wide: true, cell: (task) => text(task.scheduleId) },
    { header: 'CREATED', wide: true, cell: (task, show) => show.time(task.createTime) },
    { header: 'ENDED', wide: true, cell: (task, show) => show.time(task.endTime) },
    { header: 'SHARD', wide: true, cell: (task) => text(task.shard) },
    { header: 'LABELS', wide: true, cell: (task) => map(task.labels) },
    { header: 'ERROR', wide: true, cell: (task) => text(task.lastError?.message) },
    { header: 'PARENT', wide: true, cell: (task) => text(task.parent?.taskId) },
    { header: 'EVENTS', wide: true, cell: (task) => text(task.eventCount) },
  ],
  details: taskDetails,
})

/** The view of a group's children. It adds their names, because their ids are hashes. */
export const childKind: MessageKind = {
  ...taskKind,
  columns: [
    { header: 'NAME', cell: (task) => text(object(task['parent'])['name']) },
    ...taskKind.columns,
  ],
}

export const groupKind: MessageKind = {
  ...taskKind,
  details: (task: Task, show) => [
    ['task', text(task.taskId)],
    ['job', text(task.target?.worker?.handler)],
    ['state', state('', nameState(task), show)],
    ['reason', enumName('END_REASON_', task.endReason)],
    ...familyDetails(task, show),
  ],
}

/** A sleeping job is due when it wakes. Its first due time has passed, and would look overdue. */
const findShownDueTime = (task: Task) =>
  (nameState(task) === 'SLEEPING' && task.steps?.sleepEndTime) || task.scheduleTime

const findActiveWait = ({ awaited, started }: Task) =>
  [awaited, started].find((one) => one?.deadlineTime)

/**
 * Describes what a task is waiting for, or returns an empty string if it does not wait for other
 * tasks. Callers show this instead of the due time, which a waiting task may pass without running.
 */
export function describeWait(task: Task): string {
  const wait = findActiveWait(task)
  if (wait === undefined) return ''
  const { unfinishedCount, totalCount } = wait
  return `waits for ${unfinishedCount ? `${unfinishedCount} of ${totalCount}` : 'its seal'}`
}

function familyDetails(task: Task, show: CellFormatter): Details {
  const { taskId, name, after = [] } = task.parent ?? {}
  return [
    ['parent', text(taskId)],
    ['name', text(name)],
    ['after', after.map(text).join(', ')],
    [after.length > 0 ? 'predecessors' : 'children', formatGroupProgress(task.awaited)],
    ['has started', formatGroupProgress(task.started)],
    ['wait deadline', show.time(findActiveWait(task)?.deadlineTime)],
  ]
}

/** Formats a group's progress, such as `48 of 50 completed, 2 failed; 5 may fail`. */
function formatGroupProgress(group: Message<'GroupProgress'> | undefined): string {
  if (group === undefined) return ''
  const { completedCount = 0, totalCount = 0, toleratedFailures = 0, sealed } = group
  const counts = [
    `${completedCount} of ${totalCount} completed`,
    group.failedCount && `${group.failedCount} failed`,
    group.cancelledCount && `${group.cancelledCount} cancelled or expired`,
    group.unfinishedCount && `${group.unfinishedCount} unfinished`,
  ].filter(Boolean)
  const tolerated = toleratedFailures < 0 ? 'all' : toleratedFailures || 'none'
  return `${counts.join(', ')}; ${tolerated} may fail${sealed ? '' : '; not sealed'}`
}

function taskDetails(task: Task, show: CellFormatter): Details {
  const error = task.lastError ?? {}
  const flight = task.inFlightAttempt ?? {}
  return [
    ['task', text(task.taskId)],
    ['job', text(task.target?.worker?.handler)],
    ['namespace', text(task.namespace)],
    ['state', state('', nameState(task), show)],
    ['reason', enumName('END_REASON_', task.endReason)],
    ...familyDetails(task, show),
    [findActiveWait(task) ? 'not before' : 'due', show.time(task.scheduleTime)],
    ['steps', task.steps ? `${task.steps.totalCount}, up to ${text(task.steps.lastName)}` : ''],
    ['sleeps until', task.snoozed ? show.time(task.steps?.sleepEndTime) : ''],
    ['waits for signal', task.endTime ? '' : text(task.steps?.awaitedSignal)],
    ['signal timeout', task.endTime ? '' : show.time(task.steps?.signalTimeoutTime)],
    [
      'next attempt',
      task.snoozed && (task.steps?.callingCount || task.steps?.signalCount)
        ? ''
        : show.time(task.nextAttemptTime),
    ],
    ['ended', show.time(task.endTime)],
    ['schedule', text(task.scheduleId)],
    ['nominal time', text(task.nominalTime)],
    ['target', formatTarget(task)],
    ['queue', text(task.queue)],
    ['priority', text(task.priority)],
    ['concurrency key', text(task.concurrencyKey)],
    ['ordering key', text(task.orderingKey)],
    ['dedupe key', text(task.dedupe?.key)],
    ['jitter', duration(task.jitter?.max)],
    ['callbacks', (task.callbacks ?? []).map(formatCallback).join(', ')],
    ['events', text(task.eventCount)],
    ['payload', formatPayload(task)],
    ['in doubt', task.contentInDoubt ? 'the receiver may have kept an earlier payload' : ''],
    ['idempotency key', text(task.renewedIdempotencyKey)],
    ['labels', map(task.labels)],
    ['metadata', map(task.metadata)],
    ['attempts', formatAttemptCount(task)],
    ['in flight', flight.executor === undefined ? '' : describeInFlight(flight, show)],
    ['progress', formatAttemptProgress(flight)],
    ['last error', formatAttemptError(error)],
    ['guarantee', enumName('DELIVERY_GUARANTEE_', task.deliveryGuarantee)],
    ['attempt timeout', duration(task.attemptTimeout)],
    ['start deadline', duration(task.startDeadline)],
    ...listNewerFieldDetails('Task', task),
    ['created', show.time(task.createTime)],
    ['changed', show.time(task.updateTime)],
    ['kept until', show.time(task.expireTime)],
    ['etag', text(task.etag)],
    ['shard', text(task.shard)],
  ]
}

function formatAttemptCount(task: Task): string {
  const [count, max] = [countShownAttempts(task), Number(task.retryPolicy?.maxAttempts)]
  if (task.deliveryGuarantee === 'DELIVERY_GUARANTEE_AT_MOST_ONCE') return `${count} (at most once)`
  if (!(max > 0)) return `${count} of any number`
  if (task.steps !== undefined) return `${count}, and at most ${max} for each step`
  const uncounted = 'interrupted ones and those before a redrive do not count'
  return count <= max ? `${count} of ${max}` : `${count}; the limit is ${max}, but ${uncounted}`
}

/** Formats an attempt's progress, such as `12 of 50, reading orders`, if any was reported. */
export function formatAttemptProgress(
  attempt: Partial<Record<'progress' | 'done' | 'total', unknown>>,
): string {
  const [done, total] = [Number(attempt.done ?? 0), Number(attempt.total ?? 0)]
  const counts = total > 0 ? `${done} of ${total}` : done > 0 ? `${done}` : ''
  return [counts, text(attempt.progress)].filter(Boolean).join(', ')
}

function describeInFlight(flight: Message<'InFlightAttempt'>, show: CellFormatter): string {
  const since = show.time(flight.startTime)
  return `attempt ${text(flight.attemptNumber)} on ${text(flight.executor)}, sent ${since}`
}

export function formatAttemptError(error: Message<'AttemptError'>): string {
  const status = Number(error.httpStatus ?? 0)
  const kind = enumName('FAILURE_KIND_', error.kind)
  const name = status > 0 ? `HTTP ${status}` : kind
  return [name, text(error.message)].filter(Boolean).join(': ')
}

/** Short text is shown in full; anything else only by its size. */
function formatPayload(task: Task): string {
  const bytes = Buffer.from(text(task.payload), 'base64')
  const type = text(task.contentType)
  if (bytes.length === 0) return ''
  const shown = bytes.toString()
  const isText = shown.length <= 200 && !/[^\P{C}\n\r\t]/u.test(shown)
  const size = `${bytes.length} bytes${type === '' ? '' : ` of ${type}`}`
  return isText ? `${shown}  (${size})` : size
}

export const attemptKind: MessageKind = defineKind('Attempt', {
  name: 'attempt',
  plural: 'attempts',
  idField: 'attemptNumber',
  columns: [
    { header: 'ATTEMPT', cell: (one) => text(one.attemptNumber) },
    { header: 'OUTCOME', cell: (one, show) => state('ATTEMPT_OUTCOME_', one.outcome, show) },
    { header: 'STATUS', cell: formatHttpStatus },
    { header: 'DUE', wide: true, cell: (one, show) => show.time(one.dueTime) },
    { header: 'STARTED', cell: (one, show) => show.time(one.startTime) },
    { header: 'TOOK', cell: formatElapsed },
    { header: 'EXECUTOR', cell: (one) => text(one.executor) },
    { header: 'TOKEN', wide: true, cell: (one) => text(one.leaseToken) },
    { header: 'TARGET', cell: formatTarget },
    { header: 'PAYLOAD', cell: formatAttemptPayload },
    { header: 'KEY', wide: true, cell: (one) => text(one.idempotencyKey) },
    { header: 'ERROR', cell: (one) => text(one.error?.message) },
    { header: 'PROGRESS', wide: true, cell: formatAttemptProgress },
  ],
})

function formatAttemptPayload({ target, payloadReplaceTime }: Message<'Attempt'>): string {
  // A server that names no target does not know about the payload either.
  if (target === undefined) return ''
  return payloadReplaceTime === undefined ? 'present' : 'earlier'
}

function formatHttpStatus(attempt: Message<'Attempt'>): string {
  const status = attempt.result?.httpStatus ?? attempt.error?.httpStatus
  return Number(status ?? 0) === 0 ? '' : text(status)
}

export function formatElapsed({
  startTime,
  endTime,
}: Pick<Message<'Attempt'>, 'startTime' | 'endTime'>): string {
  if (startTime === undefined || endTime === undefined) return ''
  return formatDuration(Math.max(0, Date.parse(text(endTime)) - Date.parse(text(startTime))))
}

export const nodeColumns: Kind['columns'] = [
  { header: 'NODE', cell: (node) => text(node['nodeId']) },
  {
    header: 'ALIVE',
    cell: (node, show) =>
      node['alive'] === true ? show.colour('green', 'yes') : show.colour('red', 'no'),
  },
  { header: 'ZONE', cell: (node) => text(node['zone']) },
  { header: 'ADDRESS', cell: (node) => text(node['clientAddress']) },
  { header: 'LEADS', cell: (node) => text(node['leaderCount'] ?? 0) },
  { header: 'REPLICAS', cell: (node) => text(node['replicaCount'] ?? 0) },
  { header: 'ATTEMPTS', cell: (node) => text(node['attemptCount'] ?? 0) },
  { header: 'CLOCK', cell: (node) => formatClockOffset(node['clockOffset']) },
  { header: 'VERSION', cell: (node) => text(node['version']) },
  { header: 'ADMIN', wide: true, cell: (node) => text(node['adminAddress']) },
  { header: 'PEER', wide: true, cell: (node) => text(node['peerAddress']) },
  { header: 'STARTED', wide: true, cell: (node, show) => show.time(node['startTime']) },
  { header: 'SEEN', wide: true, cell: (node, show) => show.time(node['lastSeenTime']) },
]

function formatClockOffset(offset: unknown): string {
  if (offset === undefined) return ''
  const ms = Number.parseFloat(text(offset)) * 1_000
  return `${ms < 0 ? '-' : '+'}${Math.abs(Math.round(ms))}ms`
}

export const shardColumns: Kind['columns'] = [
  { header: 'SHARD', cell: (shard) => text(shard['shardId'] ?? 0) },
  { header: 'LEADER', cell: (shard) => text(shard['leaderNodeId'] ?? '-') },
  {
    header: 'REPLICAS',
    cell: (shard) =>
      list(shard['replicas'])
        .map((one) => text(one['nodeId']))
        .join(','),
  },
  { header: 'TASKS', cell: (shard) => text(shard['liveTaskCount'] ?? 0) },
  { header: 'READY', cell: (shard) => text(shard['readyCount'] ?? 0) },
  { header: 'LEASES', cell: (shard) => text(shard['leaseCount'] ?? 0) },
  { header: 'TERM', cell: (shard) => text(shard['term']) },
  { header: 'COMMIT', cell: (shard) => text(shard['commitIndex']) },
  { header: 'CLOCK', cell: (shard, show) => show.time(shard['clockTime']) },
]

export const deadLetterKind: MessageKind = defineKind('DeadLetter', {
  name: 'task',
  plural: 'dead letters',
  idField: 'taskId',
  idIn: 'task',
  columns: [
    { header: 'TASK', cell: (letter) => text(letter.task?.taskId) },
    { header: 'QUEUE', cell: (letter) => text(letter.task?.queue) },
    { header: 'REASON', cell: (letter) => enumName('DEAD_LETTER_REASON_', letter.reason) },
    { header: 'SINCE', cell: (letter, show) => show.time(letter.deadLetterTime) },
    { header: 'ATTEMPTS', cell: (letter) => text(letter.task?.attemptCount ?? 0) },
    {
      header: 'ERROR',
      // Add the job, and the name of a group's child, because the id is often only a hash.
      cell: ({
        task,
        lateSuccessTime,
        supersededBy,
        settled,
        callerMovedOn,
        mayHaveCompensated,
        hazard,
      }) =>
        [
          lateSuccessTime && 'SUCCEEDED LATE',
          supersededBy && (settled ? 'SETTLED' : 'SUPERSEDED'),
          callerMovedOn && 'CALLER MOVED ON',
          mayHaveCompensated && 'MAY HAVE COMPENSATED',
          hazard?.code === 'OUTCOME_FORGOTTEN' && 'MAY HAVE SUCCEEDED',
          text(task?.target?.worker?.handler),
          text(task?.parent?.name),
          formatAttemptError(task?.lastError ?? {}),
        ]
          .filter(Boolean)
          .join(': '),
    },
    { header: 'KEPT UNTIL', wide: true, cell: (letter, show) => show.time(letter.expireTime) },
    { header: 'TARGET', wide: true, cell: (letter) => formatTarget(letter.task ?? {}) },
  ],
  details: (letter, show) => [
    [
      'reason',
      enumName('DEAD_LETTER_REASON_', letter.reason) ||
        enumName('END_REASON_', letter.task?.endReason),
    ],
    ['since', show.time(letter.deadLetterTime)],
    [
      'late success',
      letter.lateSuccessTime
        ? `${show.time(letter.lateSuccessTime)}; a redrive would repeat the work`
        : '',
    ],
    [letter.settled ? 'settled by' : 'superseded by', text(letter.supersededBy)],
    ['caller', letter.callerMovedOn ? 'has moved on, and will not get the result' : ''],
    ['compensation', letter.mayHaveCompensated ? 'possible; --new-key starts the job afresh' : ''],
    ['redrive', text(letter.hazard?.message)],
    ...(letter.copies ?? []).map(({ taskId, state }): [string, string] => [
      'copy',
      `${text(taskId)} ${enumName('TASK_STATE_', state)}`,
    ]),
    // The task's own reason would repeat the one above.
    ...taskDetails(letter.task ?? {}, show).filter(([name]) => name !== 'reason'),
    ...(letter.attempts ?? []).map((attempt): [string, string] => [
      `attempt ${text(attempt.attemptNumber)}`,
      [
        enumName('ATTEMPT_OUTCOME_', attempt.outcome),
        attempt.lateSuccessTime && '(succeeded late)',
        attempt.payloadReplaceTime && '(earlier payload)',
        formatAttemptError(attempt.error ?? {}),
      ]
        .filter(Boolean)
        .join(' '),
    ]),
    ...stackDetails(letter.attempts ?? []),
  ],
})

/** The stack of the last attempt that has one, a row for each line. */
function stackDetails(attempts: readonly Message<'Attempt'>[]): Details {
  const stack = attempts
    .toSorted((a, b) => Number(b.attemptNumber) - Number(a.attemptNumber))
    .map((attempt) => attempt.error?.stack)
    .find(Boolean)
  const lines = typeof stack === 'string' ? stack.trimEnd().split('\n') : []
  return lines.map((line, at) => [at === 0 ? 'stack' : '', line])
}

export const explanationKind: Kind = {
  name: 'explanation',
  plural: 'explanations',
  idField: 'code',
  columns: [
    { header: 'TIME', cell: (one, show) => show.time(one['time']) },
    { header: 'CODE', cell: (one) => text(one['code']) },
    { header: 'WHY', cell: (one) => text(one['message']) },
  ],
}

export const countKind: Kind = {
  name: 'count',
  plural: 'counts',
  idField: 'state',
  columns: [
    { header: 'STATE', cell: (one, show) => state('TASK_STATE_', one['state'], show) },
    { header: 'TASKS', cell: (one) => text(one['count'] ?? 0) },
  ],
}

export const resultKind: MessageKind = defineKind('TaskResult', {
  name: 'result',
  plural: 'results',
  idField: 'attemptNumber',
  columns: [
    { header: 'ATTEMPT', cell: (one) => text(one.attemptNumber) },
    { header: 'STATUS', cell: (one) => text(one.httpStatus ?? 0) },
  ],
  details: (one, show) => [
    ['attempt', text(one.attemptNumber)],
    ['time', show.time(one.time)],
    ['status', text(one.httpStatus ?? 0)],
    ['content type', text(one.contentType)],
    ['truncated', one.truncated === true ? 'yes' : ''],
    ['data', Buffer.from(text(one.data), 'base64').toString()],
  ],
})

export function formatCallback(callback: Message<'Callback'>): string {
  return formatTarget(callback) + (callback.queue ? ` in queue ${callback.queue}` : '')
}
