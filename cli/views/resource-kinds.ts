// Table columns and detail views of queues, namespaces, calendars, connections, targets, operations
// and events.

import type { Message } from '#proto/fields'
import { listClosingDetails, nameView } from './standard-view.ts'
import { enumName, map, object, text } from './task-kinds.ts'
import { type Json, type Kind, kindOf, type MessageKind, type Show } from '../output/output.ts'

function pauseOf(item: Pick<Message<'Queue'>, 'pause'>, show: Show): string {
  const pause = item.pause ?? {}
  if (item.pause === undefined) return ''
  const until = pause.until === undefined ? '' : `until ${show.time(pause.until)}`
  return [text(pause.reason), until].filter(Boolean).join(', ')
}

/** Returns the reason why a queue is draining, or an empty string if it is not. */
function drainOf(queue: Message<'Queue'>): string {
  if (queue.drain === undefined) return ''
  return text(queue.drain?.reason) || 'no reason given'
}

export function rateOf(value: unknown): string {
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

const numberOf = (value: unknown): string => text(value ?? 0)

/** Formats a rate with two significant digits, or as an integer from 100 on. */
function perSecond(value: unknown): string {
  const number = Number(value ?? 0)
  return `${number >= 100 ? Math.round(number) : Number(number.toPrecision(2))}/s`
}

/** Formats a usage count, followed by its quota if one is set. */
function ofQuota(item: Json, used: string, max: string): string {
  const bound = object(item['quotas'])[max]
  const count = numberOf(object(item['usage'])[used])
  return bound === undefined ? count : `${count} of ${text(bound)}`
}

export const usageKind: Kind = {
  name: 'namespace',
  ofCluster: true,
  plural: 'namespaces',
  idField: 'namespace',
  columns: [
    { header: 'NAMESPACE', cell: (item) => text(item['namespace']) },
    { header: 'TASKS', cell: (item) => ofQuota(item, 'liveTasks', 'maxLiveTasks') },
    { header: 'SCHEDULES', cell: (item) => ofQuota(item, 'schedules', 'maxSchedules') },
    { header: 'QUEUES', cell: (item) => ofQuota(item, 'queues', 'maxQueues') },
    { header: 'WRITES', cell: (item) => perSecond(object(item['usage'])['writesPerSecond']) },
    { header: 'STARTS', cell: (item) => perSecond(object(item['usage'])['dispatchesPerSecond']) },
  ],
  details: (item) => [
    ['namespace', text(item['namespace'])],
    ['tasks', ofQuota(item, 'liveTasks', 'maxLiveTasks')],
    ['schedules', ofQuota(item, 'schedules', 'maxSchedules')],
    ['queues', ofQuota(item, 'queues', 'maxQueues')],
    ['payload bytes', ofQuota(item, 'payloadBytes', 'maxPayloadBytes')],
    ['in flight', numberOf(object(item['usage'])['concurrentDispatches'])],
    ['writes', perSecond(object(item['usage'])['writesPerSecond'])],
    ['attempts started', perSecond(object(item['usage'])['dispatchesPerSecond'])],
  ],
}

export const keyKind: MessageKind = kindOf('Key', {
  name: 'key',
  plural: 'keys',
  idField: 'key',
  hasFreeIds: true,
  columns: [
    { header: 'KEY', cell: (key) => text(key.key) },
    { header: 'PENDING', cell: (key) => numberOf(key.pendingCount) },
    { header: 'READY', cell: (key) => numberOf(key.readyCount) },
    { header: 'IN FLIGHT', cell: (key) => numberOf(key.inFlightCount) },
    { header: 'PAUSE', cell: pauseOf },
    { header: 'LIMIT', cell: (key) => rateOf(key.limit) },
    { header: 'WEIGHT', wide: true, cell: (key) => text(key.weight) },
  ],
})

export const queueStatsKind: Kind = {
  name: 'queue',
  plural: 'queues',
  idField: 'queueId',
  columns: [
    { header: 'QUEUE', cell: (stats) => text(stats['queueId']) },
    { header: 'PENDING', cell: (stats) => numberOf(stats['pendingCount']) },
    { header: 'READY', cell: (stats) => numberOf(stats['readyCount']) },
    { header: 'IN FLIGHT', cell: (stats) => numberOf(stats['inFlightCount']) },
    { header: 'RETRYING', cell: (stats) => numberOf(stats['retryingCount']) },
    { header: 'DEAD', cell: (stats) => numberOf(stats['deadLetterCount']) },
    { header: 'OLDEST', cell: (stats, show) => show.time(stats['oldestReadyTime']) },
    { header: 'STARTS', cell: (stats) => perSecond(stats['dispatchRate']) },
    { header: 'FAILURES', cell: (stats) => perSecond(stats['failureRate']) },
    { header: 'P50', cell: (stats) => text(stats['latencyP50']) },
    { header: 'P99', cell: (stats) => text(stats['latencyP99']) },
    { header: 'BLOCKED BY', cell: blockedBy },
  ],
  details: (stats, show) => [
    ['queue', text(stats['queueId'])],
    ['pending', numberOf(stats['pendingCount'])],
    ['ready', numberOf(stats['readyCount'])],
    ['in flight', numberOf(stats['inFlightCount'])],
    ['retrying', numberOf(stats['retryingCount'])],
    ['dead letters', numberOf(stats['deadLetterCount'])],
    ['oldest due since', show.time(stats['oldestReadyTime'])],
    ['attempts started', perSecond(stats['dispatchRate'])],
    ['attempts failed', perSecond(stats['failureRate'])],
    ['delay p50', text(stats['latencyP50'])],
    ['delay p99', text(stats['latencyP99'])],
    ['blocked by', blockedBy(stats)],
    ...((stats['hostDelays'] ?? []) as readonly Json[]).map((delay): [string, string] => [
      'waits for',
      hostDelay(delay, show),
    ]),
  ],
}

function blockedBy(stats: Json): string {
  const reasons = (stats['blockedBy'] ?? []) as readonly unknown[]
  return reasons.map((reason) => enumName('BLOCK_REASON_', reason)).join(', ')
}

function hostDelay(delay: Json, show: Show): string {
  const reason = enumName('BLOCK_REASON_', delay['reason'])
  const next = delay['nextTryTime'] === undefined ? '' : ` until ${show.time(delay['nextTryTime'])}`
  const since = delay['sinceTime'] === undefined ? '' : ` since ${show.time(delay['sinceTime'])}`
  const count = numberOf(delay['readyCount'])
  return `${text(delay['host'])}: ${reason}${since}${next} (${count} tasks)`
}

export const queueKind: MessageKind = kindOf('Queue', {
  ...nameView('Queue'),
  columns: [
    { header: 'QUEUE', cell: (queue) => text(queue.queueId) },
    { header: 'NAMESPACE', wide: true, cell: (queue) => text(queue.namespace) },
    { header: 'STATE', cell: (queue) => enumName('QUEUE_STATE_', queue.state) },
    { header: 'PAUSE', cell: pauseOf },
    { header: 'DRAINED FOR', wide: true, cell: drainOf },
    { header: 'LIMIT', cell: (queue) => rateOf(queue.rateLimit) },
    { header: 'DESCRIPTION', cell: (queue) => text(queue.description) },
    { header: 'LABELS', wide: true, cell: (queue) => map(queue.labels) },
    { header: 'CHANGED', wide: true, cell: (queue, show) => show.time(queue.updateTime) },
  ],
  details: (queue, show) => [
    ['queue', text(queue.queueId)],
    ['namespace', text(queue.namespace)],
    ['state', enumName('QUEUE_STATE_', queue.state)],
    ['pause', pauseOf(queue, show)],
    ['drained for', drainOf(queue)],
    ['description', text(queue.description)],
    ['labels', map(queue.labels)],
    ['limit', rateOf(queue.rateLimit)],
    ['limit per key', rateOf(queue.defaultKeyLimit)],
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
  ...nameView('Namespace'),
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

function daysOf(calendar: Json): string {
  const days = ((calendar['days'] ?? []) as Json[]).map(({ date }) => text(date))
  const annual = (calendar['annualDays'] ?? []) as string[]
  const names = ['', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']
  const weekdays = ((calendar['weekdays'] ?? []) as number[]).map((day) => names[day] ?? '')
  return [...weekdays, ...annual, ...days].join(' ')
}

export const calendarKind: MessageKind = {
  ...nameView('Calendar'),
  columns: [
    { header: 'CALENDAR', cell: (item) => text(item['calendarId']) },
    { header: 'DAYS', cell: daysOf },
    { header: 'DESCRIPTION', cell: (item) => text(item['description']) },
  ],
  details: (item, show) => [
    ['calendar', text(item['calendarId'])],
    ['namespace', text(item['namespace'])],
    ['description', text(item['description'])],
    ['days', daysOf(item)],
    ['file', text(item['icsUrl'])],
    ['file read', show.time(item['lastReadTime'])],
    ['file error', text(item['lastError'])],
    ...listClosingDetails('Calendar', item, show),
  ],
}

export const connectionKind: MessageKind = {
  ...nameView('Connection'),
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
export function connectionsOf(value: unknown): string {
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
    { header: 'LIMIT', cell: (item) => rateOf(item['limit']) },
    { header: 'CONNECTIONS', cell: (item) => connectionsOf(item['connections']) },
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

function progressOf(operation: Json): string {
  const total = operation['totalCount'] === undefined ? '' : ` of ${text(operation['totalCount'])}`
  const failed =
    operation['failedCount'] === undefined ? '' : `, ${text(operation['failedCount'])} failed`
  return `${text(operation['succeededCount'] ?? 0)}${total}${failed}`
}

function operationStateOf({ state, stopping, dryRun }: Json): string {
  const name = stopping === true ? 'STOPPING' : enumName('OPERATION_STATE_', state)
  return dryRun === true ? `${name} (dry run)` : name
}

export const operationKind: MessageKind = {
  message: 'Operation',
  name: 'operation',
  plural: 'operations',
  idField: 'operationId',
  columns: [
    { header: 'OPERATION', cell: (item) => text(item['operationId']) },
    { header: 'KIND', cell: (item) => enumName('OPERATION_KIND_', item['kind']) },
    { header: 'STATE', cell: operationStateOf },
    { header: 'DONE', cell: progressOf },
    { header: 'WHAT', cell: (item) => text(item['detail']) },
    { header: 'FILTER', wide: true, cell: (item) => text(item['selection']) },
    { header: 'STARTED', wide: true, cell: (item, show) => show.time(item['createTime']) },
    { header: 'ENDED', wide: true, cell: (item, show) => show.time(item['endTime']) },
  ],
  details: (item, show) => [
    ['operation', text(item['operationId'])],
    ['namespace', text(item['namespace'])],
    ['kind', enumName('OPERATION_KIND_', item['kind'])],
    ['state', operationStateOf(item)],
    ['what', `${text(item['detail'])}${item['dryRun'] === true ? ' (dry run: counts only)' : ''}`],
    ['filter', text(item['selection'])],
    ['by', text(item['createdBy'])],
    ['done', progressOf(item)],
    ['unchanged', text(item['unchangedCount'])],
    ['error', text(object(item['error'])['message'])],
    ['failures', text(item['failures'])],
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
    { header: 'FROM', wide: true, cell: (event) => text(event['sourceAddress']) },
    { header: 'CHANGE', wide: true, cell: (event) => text(event['change']) },
  ],
}
