// Table columns for failures grouped by cause, and for receivers, the hosts that tasks are sent to.

import { enumName, text } from './task-kinds.ts'
import type { Json, MessageKind } from '../output/output.ts'
import { formatConnectionLimit, formatRateLimit } from './resource-kinds.ts'

const count = (value: unknown): string => text(value ?? 0)

export const failureGroupKind: MessageKind = {
  message: 'FailureGroup',
  name: 'failure',
  plural: 'failures',
  idField: 'target',
  columns: [
    { header: 'TARGET', cell: (group) => text(group['target']) },
    { header: 'PATH', cell: (group) => text(group['path']) },
    { header: 'FAILURE', cell: (group) => enumName('FAILURE_KIND_', group['kind'] ?? 'EXPIRED') },
    { header: 'STATUS', cell: (group) => text(group['httpStatus']) },
    { header: 'FAILED', cell: (group) => count(group['deadLetterCount'] ?? group['expiredCount']) },
    { header: 'RETRYING', cell: (group) => count(group['retryingCount']) },
    { header: 'SINCE', cell: (group, show) => show.time(group['firstTime']) },
    { header: 'CAUSE', isWhole: true, cell: (group) => text(group['causeId']) },
    { header: 'LAST ERROR', cell: formatLastError },
  ],
}

/**
 * Formats the last error. It prefers the response body, which says more than "the receiver answered
 * 500".
 */
function formatLastError({ lastResponse, lastError, errorType, queue, otherCauses }: Json): string {
  const words = Buffer.from(text(lastResponse), 'base64').toString() || text(lastError)
  const prefixes = [otherCauses && 'various', queue && `in queue ${text(queue)}`, errorType]
  return [...prefixes, words].filter(Boolean).map(text).join(': ')
}

export const receiverKind: MessageKind = {
  message: 'Receiver',
  name: 'receiver',
  plural: 'receivers',
  idField: 'host',
  columns: [
    { header: 'HOST', cell: (one) => text(one['host']) },
    { header: 'STATE', cell: (one) => enumName('RECEIVER_STATE_', one['state']) },
    { header: 'ATTEMPTS', cell: (one) => count(one['attemptCount']) },
    { header: 'FAILED', cell: formatFailureRate },
    { header: 'WAITING', cell: (one) => count(one['waitingCount']) },
    { header: 'LIMIT', cell: (one) => formatRateLimit(one['limit']) },
    { header: 'CONNECTIONS', cell: formatAllowedConnections },
    { header: 'LAST ERROR', cell: (one) => text(one['lastError']) },
  ],
}

/**
 * Formats the number of connections allowed now, followed by the configured limit if that differs.
 */
function formatAllowedConnections({ connections, allowedConnections }: Json): string {
  const [set, now] = [formatConnectionLimit(connections), text(allowedConnections)]
  return set !== '' && now !== '' && set !== now ? `${now} (${set})` : now || set
}

function formatFailureRate({ attemptCount, failureCount = 0 }: Json): string {
  if (attemptCount === undefined) return ''
  return `${Math.round((100 * Number(failureCount)) / Number(attemptCount))}%`
}
