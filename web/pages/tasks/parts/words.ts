// Formats failure causes and server messages for display.

import { nameState } from '#proto/fields'
import { formatEnum, count } from '#web/text/format'
import { capitalized } from '#web/text/wording'
import type { Message, Task } from '#web/messages'

const causes: Readonly<Record<string, string>> = {
  timeout: 'Timeout',
  connect: 'Connection failed',
  dns: 'Unknown host name',
  tls: 'TLS error',
  blocked: 'Address not allowed',
  broker: 'Broker error',
  worker: 'Worker error',
  'lease lost': 'Outcome lost',
  configuration: 'Invalid request',
  'target disabled': 'URL disabled',
  dependency: 'Awaited tasks failed or late',
}

/** Returns a short name for a failure's cause, such as `HTTP 500` or `Timeout`. */
export function causeText(kind: string | undefined, httpStatus = 0): string {
  return httpStatus > 0
    ? `HTTP ${httpStatus}`
    : (causes[formatEnum(kind, 'FAILURE_KIND')] ?? 'Error')
}

/** Turns a message from the server into a sentence, by capitalizing it and adding a full stop. */
export function sentence(text = ''): string {
  if (text === '') return ''
  return `${capitalized(text)}${/[.!?]$/.test(text) ? '' : '.'}`
}

export function nameTaskState(task: Task): string {
  return nameState(task).toLowerCase()
}

/** Counts the tasks that wait for a retry after a failure, without those that have snoozed. */
export function countFailedRetries({
  retryingCount = '0',
  snoozedCount = '0',
}: Message<'QueueStats'> = {}): string {
  return String(Number(retryingCount) - Number(snoozedCount))
}

interface LetterCounts {
  readonly deadLetterCount?: string | undefined
  readonly settledCount?: string | undefined
}

/** Counts the dead letters whose work no rerun has done. */
export function countOpenLetters({ deadLetterCount, settledCount }: LetterCounts = {}): number {
  return Number(deadLetterCount ?? 0) - Number(settledCount ?? 0)
}

export function describeSettled({ settledCount = '0' }: LetterCounts = {}): string {
  return settledCount === '0' ? '' : `${count(settledCount)} settled by a rerun`
}

export function describeSnoozed(snoozedCount: number): string {
  return snoozedCount > 0 ? `and ${count(snoozedCount)} snoozed or sleeping` : ''
}
