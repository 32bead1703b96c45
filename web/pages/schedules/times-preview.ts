// Shows a schedule's upcoming runs. Next to a form, it also describes the entered times in words
// and shows how saving would change the upcoming runs.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { loading, relativeTime } from '#web/controls/controls'
import { assignErrorsToFields, type Values } from '#web/controls/form-fields'
import { skipText } from '#web/text/format'
import { useDebounced, useLive } from '#web/api/live'
import type { Message, Schedule } from '#web/messages'
import { capitalized } from '#web/text/wording'
import { clockTime, formatDay, zoneName } from '#web/text/zone'
import {
  hasTimes,
  scheduleFields,
  buildSpec,
  pickTimeValues,
  scheduleToFormValues,
} from './schedule-values.ts'

type ScheduleExplanation = Message<'ExplainScheduleResponse'>
type Time = Message<'MatchingTime'>

const shownMax = 6
const pollIntervalMs = 30_000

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
  return `${formatDay(time)}${isFar ? ` ${time.slice(0, 4)}` : ''} ${clock}`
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
  return `${capitalized(text)}.`
}

export function TimesPreview(props: {
  readonly namespace: string
  readonly values: Values
  /** The schedule that is being edited. It is absent for a new schedule. */
  readonly before?: Schedule
}): ComponentChildren {
  const { namespace, before } = props
  const values = useDebounced(pickTimeValues(props.values))
  // `H` in a cron expression is derived from a hash of the schedule's id, so the preview needs the
  // id.
  const scheduleId = useDebounced(
    /(?:^|[\s,])H/i.test(values['times'] ?? '')
      ? (before?.scheduleId ?? props.values['id'] ?? '')
      : '',
  )
  const isEmpty = !hasTimes(values)
  const isChanged =
    before &&
    JSON.stringify(values) !== JSON.stringify(pickTimeValues(scheduleToFormValues(before)))
  const key = JSON.stringify([
    'preview',
    namespace,
    scheduleId,
    before?.scheduleId,
    before?.etag,
    values,
  ])
  const { value } = useLive(key, pollIntervalMs, async () => {
    if (isEmpty) return {}
    try {
      const [old, fresh] = await Promise.all([
        before && explain(namespace, { scheduleId: before.scheduleId }),
        isChanged === false
          ? undefined
          : explain(namespace, { schedule: { scheduleId, spec: buildSpec(values) } }),
      ])
      return { old, fresh }
    } catch (error) {
      return { wrong: Object.values(assignErrorsToFields(error, scheduleFields)).join('\n') }
    }
  })
  const { old, fresh, wrong } = value ?? {}
  const meaning = fresh ?? old
  return h(
    'div',
    { class: 'preview', 'aria-live': 'polite' },
    isEmpty
      ? h('p', { class: 'note' }, 'The next runs appear here.')
      : value === undefined && loading(),
    wrong && h('p', { class: 'trouble' }, wrong),
    meaning && [
      h('p', { class: 'meaning' }, meaning.summary),
      old && fresh
        ? renderTimesDiff(old, fresh)
        : [h('h3', null, `Next runs, ${zoneName()}`), nextTimes(meaning.nextTimes)],
      explanations(meaning.explanations),
    ],
  )
}

/**
 * Renders the upcoming runs before and after the change side by side. Both lists are truncated, so
 * a run is marked as removed or added only within the period that the other list covers.
 */
function renderTimesDiff(old: ScheduleExplanation, fresh: ScheduleExplanation): ComponentChildren {
  const runsOf = ({ nextTimes: all = [] }: ScheduleExplanation): number[] =>
    all
      .filter((one) => skipText(one.skipReason) === '')
      .map((one) => Date.parse(one.nominalTime ?? ''))
  const column = (
    title: string,
    own: ScheduleExplanation,
    other: ScheduleExplanation,
    tag: 'del' | 'ins',
  ) => {
    const others = runsOf(other)
    const knownMs =
      (other.nextTimes?.length ?? 0) < (own.nextTimes?.length ?? 0) ? Infinity : Math.max(...others)
    const items = runsOf(own)
      .slice(0, shownMax)
      .map((ms) => {
        const text = timeText(new Date(ms).toISOString())
        const differs = ms <= knownMs && !others.includes(ms)
        const sign = tag === 'del' ? '−' : '+'
        return h('li', null, differs ? h(tag, null, `${sign} ${text}`) : text)
      })
    return h('div', null, h('h3', null, title), h('ol', { class: 'times' }, items))
  }
  return h(
    'div',
    { class: 'times-diff' },
    column(`Now, ${zoneName()}`, old, fresh, 'del'),
    column('After saving', fresh, old, 'ins'),
  )
}
