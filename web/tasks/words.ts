// Formats failure causes and server messages for display.

import { formatEnum, count } from '../format.ts'
import { capitalized } from '../wording.ts'
import type { Message, Task } from '../messages.ts'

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

/** The API calls a task RETRYING whenever it is between attempts, even if none has failed. */
export function nameTaskState({ state, snoozed, steps }: Task): string {
  if (!snoozed || state !== 'TASK_STATE_RETRYING') return formatEnum(state, 'TASK_STATE')
  if (steps?.callingCount) return 'waiting'
  return steps?.sleepingCount ? 'sleeping' : 'snoozed'
}

/** Counts the tasks that wait for a retry after a failure, without those that have snoozed. */
export function countFailedRetries({
  retryingCount = '0',
  snoozedCount = '0',
}: Message<'QueueStats'> = {}): string {
  return String(Number(retryingCount) - Number(snoozedCount))
}

export function describeSnoozed(snoozedCount: number): string {
  return snoozedCount > 0 ? `and ${count(snoozedCount)} snoozed or sleeping` : ''
}
