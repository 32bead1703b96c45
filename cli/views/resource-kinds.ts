// Table columns and detail views of queues, namespaces, calendars, connections, targets, operations
// and events.

import type { OperationNote } from '#proto'
import type { Message } from '#proto/fields'
import { describeTransfer } from './cluster-kinds.ts'
import { listClosingDetails, buildViewNames } from './standard-view.ts'
import { enumName, map, object, text } from './task-kinds.ts'
import {
  type Json,
  type Kind,
  defineKind,
  type MessageKind,
  type CellFormatter,
} from '../output/output.ts'

function describePause(item: Pick<Message<'Queue'>, 'pause'>, show: CellFormatter): string {
  const pause = item.pause ?? {}
  if (item.pause === undefined) return ''
  const until = pause.until === undefined ? '' : `until ${show.time(pause.until)}`
  return [text(pause.reason), until].filter(Boolean).join(', ')
}

/** Returns the reason why a queue is draining, or an empty string if it is not. */
function describeDrain(queue: Message<'Queue'>): string {
  if (queue.drain === undefined) return ''
  return text(queue.drain?.reason) || 'no reason given'
}

export function formatRateLimit(value: unknown): string {
  const limit = object(value)
  const parts = [
    limit['maxDispatchesPerSecond'] === undefined
      ? ''
      : `${text(limit['maxDispatchesPerSecond'])}/s`,
    limit['maxConcurrentDispatches'] === undefined
      ? ''
      : `${text(limit['maxConcurrentDispatches'])} at a time`,
  ]
  return parts.filter(Boolean).join(', ')
}

const formatCount = (value: unknown): string => text(value ?? 0)

/** Formats a rate with two significant digits, or as an integer from 100 on. */
function formatPerSecond(value: unknown): string {
  const number = Number(value ?? 0)
  return `${number >= 100 ? Math.round(number) : Number(number.toPrecision(2))}/s`
}

/** Formats a usage count, followed by its quota if one is set. */
function formatQuotaUsage(item: Json, used: string, max: string): string {
  const bound = object(item['quotas'])[max]
  const count = formatCount(object(item['usage'])[used])
  return bound === undefined ? count : `${count} of ${text(bound)}`
}

export const usageKind: Kind = {
  name: 'namespace',
  ofCluster: true,
  plural: 'namespaces',
  idField: 'namespace',
  columns: [
    { header: 'NAMESPACE', cell: (item) => text(item['namespace']) },
    { header: 'TASKS', cell: (item) => formatQuotaUsage(item, 'liveTasks', 'maxLiveTasks') },
    { header: 'SCHEDULES', cell: (item) => formatQuotaUsage(item, 'schedules', 'maxSchedules') },
    { header: 'QUEUES', cell: (item) => formatQuotaUsage(item, 'queues', 'maxQueues') },
    { header: 'WRITES', cell: (item) => formatPerSecond(object(item['usage'])['writesPerSecond']) },
    {
      header: 'STARTS',
      cell: (item) => formatPerSecond(object(item['usage'])['dispatchesPerSecond']),
    },
  ],
  details: (item) => [
    ['namespace', text(item['namespace'])],
    ['tasks', formatQuotaUsage(item, 'liveTasks', 'maxLiveTasks')],
    ['schedules', formatQuotaUsage(item, 'schedules', 'maxSchedules')],
    ['queues', formatQuotaUsage(item, 'queues', 'maxQueues')],
    ['payload bytes', formatQuotaUsage(item, 'payloadBytes', 'maxPayloadBytes')],
    ['in flight', formatCount(object(item['usage'])['concurrentDispatches'])],
    ['writes', formatPerSecond(object(item['usage'])['writesPerSecond'])],
    ['attempts started', formatPerSecond(object(item['usage'])['dispatchesPerSecond'])],
  ],
}

export const keyKind: MessageKind = defineKind('Key', {
  name: 'key',
  plural: 'keys',
  idField: 'key',
  hasFreeIds: true,
  columns: [
    { header: 'KEY', cell: (key) => text(key.key) },
    { header: 'PENDING', cell: (key) => formatCount(key.pendingCount) },
    { header: 'READY', cell: (key) => formatCount(key.readyCount) },
    { header: 'IN FLIGHT', cell: (key) => formatCount(key.inFlightCount) },
    { header: 'PAUSE', cell: describePause },
    { header: 'LIMIT', cell: (key) => formatRateLimit(key.limit) },
    { header: 'WEIGHT', wide: true, cell: (key) => text(key.weight) },
  ],
})

export const queueStatsKind: Kind = {
  name: 'queue',
  plural: 'queues',
  idField: 'queueId',
  columns: [
    { header: 'QUEUE', cell: (stats) => text(stats['queueId']) },
    { header: 'PENDING', cell: (stats) => formatCount(stats['pendingCount']) },
    { header: 'READY', cell: (stats) => formatCount(stats['readyCount']) },
    { header: 'IN FLIGHT', cell: (stats) => formatCount(stats['inFlightCount']) },
    { header: 'RETRYING', cell: (stats) => formatCount(stats['retryingCount']) },
    { header: 'DEAD', cell: (stats) => formatCount(stats['deadLetterCount']) },
    { header: 'OLDEST', cell: (stats, show) => show.time(stats['oldestReadyTime']) },
    { header: 'STARTS', cell: (stats) => formatPerSecond(stats['dispatchRate']) },
    { header: 'FAILURES', cell: (stats) => formatPerSecond(stats['failureRate']) },
    { header: 'P50', cell: (stats) => text(stats['latencyP50']) },
    { header: 'P99', cell: (stats) => text(stats['latencyP99']) },
    { header: 'BLOCKED BY', cell: blockedBy },
    { header: 'SNOOZED', wide: true, cell: (stats) => formatCount(stats['snoozedCount']) },
  ],
  details: (stats, show) => [
    ['queue', text(stats['queueId'])],
    ['pending', formatCount(stats['pendingCount'])],
    ['ready', formatCount(stats['readyCount'])],
    ['in flight', formatCount(stats['inFlightCount'])],
    ['retrying', formatCount(stats['retryingCount'])],
    ['of them snoozed', text(stats['snoozedCount'])],
    ['dead letters', formatCount(stats['deadLetterCount'])],
    ['of them settled', text(stats['settledCount'])],
    ['oldest due since', show.time(stats['oldestReadyTime'])],
    ['attempts started', formatPerSecond(stats['dispatchRate'])],
    ['attempts failed', formatPerSecond(stats['failureRate'])],
    ['delay p50', text(stats['latencyP50'])],
    ['delay p99', text(stats['latencyP99'])],
    ['blocked by', blockedBy(stats)],
    ...((stats['hostDelays'] ?? []) as readonly Json[]).map((delay): [string, string] => [
      'waits for',
      describeHostDelay(delay, show),
    ]),
  ],
}

function blockedBy(stats: Json): string {
  const reasons = (stats['blockedBy'] ?? []) as readonly unknown[]
  return reasons.map((reason) => enumName('BLOCK_REASON_', reason)).join(', ')
}

function describeHostDelay(delay: Json, show: CellFormatter): string {
  const reason = enumName('BLOCK_REASON_', delay['reason'])
  const next = delay['nextTryTime'] === undefined ? '' : ` until ${show.time(delay['nextTryTime'])}`
  const since = delay['sinceTime'] === undefined ? '' : ` since ${show.time(delay['sinceTime'])}`
  const count = formatCount(delay['readyCount'])
  return `${text(delay['host'])}: ${reason}${since}${next} (${count} tasks)`
}

export const queueKind: MessageKind = defineKind('Queue', {
  ...buildViewNames('Queue'),
  columns: [
    { header: 'QUEUE', cell: (queue) => text(queue.queueId) },
    { header: 'NAMESPACE', wide: true, cell: (queue) => text(queue.namespace) },
    { header: 'STATE', cell: (queue) => enumName('QUEUE_STATE_', queue.state) },
    { header: 'PAUSE', cell: describePause },
    { header: 'DRAINED FOR', wide: true, cell: describeDrain },
    { header: 'LIMIT', cell: (queue) => formatRateLimit(queue.rateLimit) },
    { header: 'DESCRIPTION', cell: (queue) => text(queue.description) },
    { header: 'LABELS', wide: true, cell: (queue) => map(queue.labels) },
    { header: 'CHANGED', wide: true, cell: (queue, show) => show.time(queue.updateTime) },
  ],
  details: (queue, show) => [
    ['queue', text(queue.queueId)],
    ['namespace', text(queue.namespace)],
    ['state', enumName('QUEUE_STATE_', queue.state)],
    ['pause', describePause(queue, show)],
    ['drained for', describeDrain(queue)],
    ['description', text(queue.description)],
    ['labels', map(queue.labels)],
    ['limit', formatRateLimit(queue.rateLimit)],
    ['limit per key', formatRateLimit(queue.defaultKeyLimit)],
    ['retries', text(queue.retryPolicy)],
    ['attempt timeout', text(queue.attemptTimeout)],
    ['start deadline', text(queue.startDeadline)],
    ['overdue after', text(queue.overdueAfter)],
    ['retention', text(queue.retention)],
    ['dead letters', text(queue.deadLetterPolicy)],
    ...listClosingDetails('Queue', queue, show),
  ],
})

export const namespaceKind: MessageKind = {
  ...buildViewNames('Namespace'),
  columns: [
    { header: 'NAMESPACE', cell: (item) => text(item['namespace']) },
    { header: 'PAUSED', cell: (item) => (item['paused'] === true ? 'yes' : '') },
    { header: 'DESCRIPTION', cell: (item) => text(item['description']) },
    { header: 'LABELS', wide: true, cell: (item) => map(item['labels']) },
    { header: 'CREATED', wide: true, cell: (item, show) => show.time(item['createTime']) },
  ],
  details: (item, show) => [
    ['namespace', text(item['namespace'])],
    ['description', text(item['description'])],
    ['labels', map(item['labels'])],
    ['paused', item['paused'] === true ? 'yes' : ''],
    ['queues on use', item['createQueuesOnUse'] === true ? 'are created' : 'are refused'],
    ['quotas', text(item['quotas'])],
    ['retention', text(item['retention'])],
    ['allowed hosts', ((item['allowedHosts'] ?? []) as string[]).join(', ')],
    ...listClosingDetails('Namespace', item, show),
  ],
}

function formatDays(calendar: Json): string {
  const days = ((calendar['days'] ?? []) as Json[]).map(({ date }) => text(date))
  const annual = (calendar['annualDays'] ?? []) as string[]
  const names = ['', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']
  const weekdays = ((calendar['weekdays'] ?? []) as number[]).map((day) => names[day] ?? '')
  return [...weekdays, ...annual, ...days].join(' ')
}

export const calendarKind: MessageKind = {
  ...buildViewNames('Calendar'),
  columns: [
    { header: 'CALENDAR', cell: (item) => text(item['calendarId']) },
    { header: 'DAYS', cell: formatDays },
    { header: 'DESCRIPTION', cell: (item) => text(item['description']) },
  ],
  details: (item, show) => [
    ['calendar', text(item['calendarId'])],
    ['namespace', text(item['namespace'])],
    ['description', text(item['description'])],
    ['days', formatDays(item)],
    ['file', text(item['icsUrl'])],
    ['file read', show.time(item['lastReadTime'])],
    ['file error', text(item['lastError'])],
    ...listClosingDetails('Calendar', item, show),
  ],
}

export const connectionKind: MessageKind = {
  ...buildViewNames('Connection'),
  columns: [
    { header: 'CONNECTION', cell: (item) => text(item['connectionId']) },
    { header: 'KIND', cell: (item) => enumName('CONNECTION_KIND_', item['kind']) },
    { header: 'ADDRESSES', cell: (item) => ((item['addresses'] ?? []) as string[]).join(' ') },
    { header: 'TLS', cell: (item) => (item['tls'] === true ? 'yes' : '') },
    { header: 'CREDENTIAL', cell: (item) => text(item['credential']) },
  ],
  details: (item, show) => [
    ['connection', text(item['connectionId'])],
    ['namespace', text(item['namespace'])],
    ['description', text(item['description'])],
    ['kind', enumName('CONNECTION_KIND_', item['kind'])],
    ['addresses', ((item['addresses'] ?? []) as string[]).join(', ')],
    ['tls', item['tls'] === true ? 'yes' : 'no'],
    ['credential', text(item['credential'])],
    ['options', map(item['options'])],
    ...listClosingDetails('Connection', item, show),
  ],
}

/** Formats a connection limit in the syntax of `--connections`. */
export function formatConnectionLimit(value: unknown): string {
  const { adaptive, maxPerNode } = object(value)
  return [adaptive === true && 'auto', text(maxPerNode)].filter(Boolean).join(':')
}

export const hostLimitKind: MessageKind = {
  message: 'HostLimit',
  name: 'host',
  plural: 'host limits',
  idField: 'host',
  columns: [
    { header: 'HOST', cell: (item) => text(item['host']) },
    { header: 'LIMIT', cell: (item) => formatRateLimit(item['limit']) },
    { header: 'CONNECTIONS', cell: (item) => formatConnectionLimit(item['connections']) },
  ],
}

export const targetKind: MessageKind = {
  message: 'DisabledTarget',
  name: 'target',
  plural: 'disabled targets',
  idField: 'url',
  columns: [
    { header: 'URL', cell: (item) => text(item['url']) },
    { header: 'CREDENTIAL', cell: (item) => text(item['credential']) },
    { header: 'SINCE', cell: (item, show) => show.time(item['disableTime']) },
    { header: 'BY', cell: (item) => text(item['taskId']) || 'hand' },
    { header: 'REASON', cell: (item) => text(item['reason']) },
  ],
}

function formatProgress(operation: Json): string {
  const total = operation['totalCount'] === undefined ? '' : ` of ${text(operation['totalCount'])}`
  const failed =
    operation['failedCount'] === undefined ? '' : `, ${text(operation['failedCount'])} failed`
  const counts = `${text(operation['succeededCount'] ?? 0)}${total}${failed}`
  return [counts, ...describeTransfer(operation['transfer'])].join(', ')
}

function formatOperationState({ state, stopping, dryRun }: Json): string {
  const name = stopping === true ? 'STOPPING' : enumName('OPERATION_STATE_', state)
  return dryRun === true ? `${name} (dry run)` : name
}

export function formatNote({ count, message, exampleId, taskIds = [] }: OperationNote): string {
  const ids = taskIds.length > 0 ? taskIds.join(', ') : text(exampleId)
  const isWhole = taskIds.length === Number(count)
  return `${text(count)} ${text(message)} (${isWhole ? '' : 'for example '}${ids})`
}

export const operationKind: MessageKind = {
  message: 'Operation',
  name: 'operation',
  plural: 'operations',
  idField: 'operationId',
  columns: [
    { header: 'OPERATION', cell: (item) => text(item['operationId']) },
    { header: 'KIND', cell: (item) => enumName('OPERATION_KIND_', item['kind']) },
    { header: 'STATE', cell: formatOperationState },
    { header: 'DONE', cell: formatProgress },
    { header: 'WHAT', cell: (item) => text(item['detail']) },
    { header: 'FILTER', wide: true, cell: (item) => text(item['selection']) },
    { header: 'STARTED', wide: true, cell: (item, show) => show.time(item['createTime']) },
    { header: 'ENDED', wide: true, cell: (item, show) => show.time(item['endTime']) },
  ],
  details: (item, show) => [
    ['operation', text(item['operationId'])],
    ['namespace', text(item['namespace'])],
    ['kind', enumName('OPERATION_KIND_', item['kind'])],
    ['state', formatOperationState(item)],
    ['what', `${text(item['detail'])}${item['dryRun'] === true ? ' (dry run: counts only)' : ''}`],
    ['filter', text(item['selection'])],
    ['by', text(item['createdBy'])],
    ['done', formatProgress(item)],
    ['unchanged', text(item['unchangedCount'])],
    ['error', text(object(item['error'])['message'])],
    ['failures', text(item['failures'])],
    ...((item['notes'] ?? []) as object[]).map((note): [string, string] => [
      'note',
      formatNote(note),
    ]),
    ['started', show.time(item['createTime'])],
    ['ended', show.time(item['endTime'])],
    ['kept until', show.time(item['expireTime'])],
  ],
}

export const eventKind: MessageKind = {
  message: 'Event',
  name: 'event',
  plural: 'events',
  idField: 'eventId',
  columns: [
    { header: 'TIME', cell: (event, show) => show.time(event['time']) },
    // Pad the type, because a watch prints its first rows before it has seen the longer types.
    { header: 'EVENT', cell: (event) => enumName('EVENT_TYPE_', event['type']).padEnd(16) },
    {
      header: 'ABOUT',
      isWhole: true,
      cell: (event) => text(event['taskId']) || text(event['scheduleId']) || text(event['message']),
    },
    { header: 'ATTEMPT', cell: (event) => text(object(event['attempt'])['attemptNumber']) },
    { header: 'QUEUE', cell: (event) => text(event['queueId']) },
    { header: 'SHARD', wide: true, cell: (event) => text(event['shard']) },
    { header: 'ID', wide: true, cell: (event) => text(event['eventId']) },
  ],
}

/** A call that starts an operation has the code 0 even if that operation fails later. */
function describeAuditedOperation(event: Json): string {
  const operation = object(event['operation'])
  const state = text(operation['state']).replace('OPERATION_STATE_', '')
  const mark = operation['dryRun'] === true ? ' (dry run)' : ''
  return `${text(event['operationId'])} ${state}${mark}`.trim()
}

export const auditKind: MessageKind = {
  message: 'AuditEvent',
  name: 'audit event',
  plural: 'audit events',
  idField: 'auditEventId',
  columns: [
    { header: 'TIME', cell: (event, show) => show.time(event['time']) },
    { header: 'WHO', cell: (event) => text(event['actor']) },
    { header: 'DID', cell: (event) => text(event['method']).replace('sched.v1.', '') },
    { header: 'TO', cell: (event) => text(event['resource']) },
    { header: 'CODE', cell: (event) => text(event['statusCode']) || '0' },
    { header: 'OPERATION', cell: describeAuditedOperation },
    { header: 'FROM', wide: true, cell: (event) => text(event['sourceAddress']) },
    { header: 'CHANGE', wide: true, cell: (event) => text(event['change']) },
  ],
}
