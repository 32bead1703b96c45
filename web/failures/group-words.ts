// A group of failures in words. Pure.

import { count, payload } from '../format.ts'
import type { Message } from '../messages.ts'
import { causeText } from '../tasks/words.ts'

export type Group = Message<'FailureGroup'>

/** Such as `HTTP 500 from billing.example.com/invoices/*`. */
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

/** The receiver's own words, which say more than its status; '' for viewers. */
export function responseOf({ lastResponse }: Group): string {
  return payload(lastResponse).replaceAll(/\s+/g, ' ')
}

const subjectWordsMax = 80

/** Tells the group from others of the same title. */
export function groupSubject(group: Group): string {
  const words = responseOf(group) || (group.httpStatus === undefined ? group.lastError : '')
  if (!words || group.otherCauses === true) return groupTitle(group)
  const cut = words.length > subjectWordsMax ? `${words.slice(0, subjectWordsMax)} …` : words
  return `${groupTitle(group)}: ${cut}`
}

/** The retrying tasks that running now would start: not those that are due or wait for a probe. */
export function runnableCount(group: Group, isReceiverDown: boolean): number {
  return isReceiverDown ? 0 : Number(group.retryingCount ?? 0) - Number(group.readyCount ?? 0)
}

export function waitText(group: Group, isReceiverDown: boolean): string {
  const amount = isReceiverDown ? group.retryingCount : group.readyCount
  if (amount === undefined) return ''
  const [waits, is] = amount === '1' ? ['waits', 'is'] : ['wait', 'are']
  const what = isReceiverDown ? `${waits} for the receiver` : `${is} due, and held back`
  return `${count(amount)} ${what}`
}
