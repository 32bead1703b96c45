// Texts that describe a failure group, which is a set of tasks that failed for the same cause.

import { count, payload } from '#web/text/format'
import type { Message } from '#web/messages'
import { causeText } from '../tasks/parts/words.ts'

export type Group = Message<'FailureGroup'>

/** Returns a title such as `HTTP 500 from billing.example.com/invoices/*`. */
export function groupTitle(group: Group): string {
  const { kind, httpStatus = 0, url, target = '', path = '', targetKind = '', errorType } = group
  const prefix = { worker: 'handler ', queue: 'connection ' }[targetKind] ?? ''
  const place = (url ?? prefix + target + path).replace(/^https?:\/\/|\/$/g, '')
  if (group.expiredCount !== undefined) return `Expired in queue ${group.queue}, for ${place}`
  if (kind === 'FAILURE_KIND_DEPENDENCY') return `${causeText(kind)}, for ${place}`
  const what = errorType ?? causeText(kind, httpStatus)
  const title = `${what} ${httpStatus > 0 ? 'from' : 'at'} ${place}`
  return group.otherCauses === true ? `${title}, other causes` : title
}

/**
 * Returns the body of the receiver's last response on one line. It is empty for users with the
 * viewer role, who may not read responses.
 */
export function formatLastResponse({ lastResponse }: Group): string {
  return payload(lastResponse).replaceAll(/\s+/g, ' ')
}

const subjectWordsMax = 80

/**
 * Returns the title followed by the start of the response or error, to distinguish failure groups
 * that have the same title.
 */
export function groupSubject(group: Group): string {
  const words = formatLastResponse(group) || (group.httpStatus === undefined ? group.lastError : '')
  if (!words || group.otherCauses === true) return groupTitle(group)
  const cut = words.length > subjectWordsMax ? `${words.slice(0, subjectWordsMax)} …` : words
  return `${groupTitle(group)}: ${cut}`
}

/**
 * Counts the retrying tasks that "Run now" would start. That excludes tasks that are already due,
 * and all tasks while the receiver's circuit breaker is open.
 */
export function runnableCount(group: Group, isReceiverDown: boolean): number {
  return isReceiverDown ? 0 : Number(group.retryingCount ?? 0) - Number(group.readyCount ?? 0)
}

export function waitText(group: Group, isReceiverDown: boolean): string {
  const amount = isReceiverDown ? group.retryingCount : group.readyCount
  if (amount === undefined) return ''
  const [waits, is] = amount === '1' ? ['waits', 'is'] : ['wait', 'are']
  const what = isReceiverDown ? `${waits} for the receiver` : `${is} ready, but held back`
  return `${count(amount)} ${what}`
}
