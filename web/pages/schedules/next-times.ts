// Shows a schedule's upcoming runs, and the server's explanations of them.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { plainMessage } from '#web/api/plain-message'
import { relativeTime } from '#web/controls/controls'
import { skipText } from '#web/text/format'
import type { Message } from '#web/messages'
import { capitalized } from '#web/text/wording'
import { clockTime, formatDay, isoDate } from '#web/text/zone'

export type ScheduleExplanation = Message<'ExplainScheduleResponse'>
type Time = Message<'MatchingTime'>

export const shownMax = 6

export function explain(namespace: string, request: object): Promise<ScheduleExplanation> {
  return post<'ExplainScheduleResponse'>(
    path`/v1/namespaces/${namespace}/schedules:explain`,
    request,
  )
}

/**
 * Formats a time like `Sun 31 Jan 02:00`. Seconds are added if they are not zero, and the year if
 * the time is far away.
 */
export function timeText(time = ''): string {
  const isFar = Math.abs(Date.parse(time) - Date.now()) > 300 * 86_400_000
  const clock = clockTime(time, { hasSeconds: Date.parse(time) % 60_000 !== 0 })
  return `${formatDay(time)}${isFar ? ` ${isoDate(time).slice(0, 4)}` : ''} ${clock}`
}

export function nextTimes(times: readonly Time[] = []): ComponentChildren {
  if (times.length === 0) return h('p', { class: 'note' }, 'No coming run is known.')
  const items = times.slice(0, shownMax).map(({ nominalTime, runTime, skipReason, note = '' }) => {
    const why = skipText(skipReason)
    const notes = [why && `skipped: ${why}`, note].filter(Boolean).map((text) => `, ${text}`)
    const time = runTime ?? nominalTime
    return h(
      'li',
      { key: nominalTime },
      h(why === '' ? 'span' : 's', null, timeText(time)),
      h('span', { class: 'note' }, relativeTime(time), notes),
    )
  })
  return h('ol', { class: 'times' }, items)
}

/**
 * The codes of explanations that are omitted, because the pages already show the same information.
 */
const shownElsewhere = new Set(['NEXT', 'PAUSED', 'FAILING'])

export function explanations(all: ScheduleExplanation['explanations'] = []): ComponentChildren {
  const items = all
    .filter(({ code = '' }) => !shownElsewhere.has(code))
    .map(({ message }) => h('li', null, formatExplanation(message)))
  return h('ul', { class: 'caveats note' }, items)
}

/**
 * Turns a message from the server into a sentence, and converts its times to the display zone.
 */
export function formatExplanation(message = ''): string {
  const text = message.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)/g, (time) =>
    timeText(time),
  )
  return `${capitalized(plainMessage(text))}.`
}
