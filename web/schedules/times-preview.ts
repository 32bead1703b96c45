// The next times of a schedule, and beside a form: what its times mean, and how they would change.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '../api.ts'
import { loading, when } from '../controls.ts'
import { errorsOf, type Values } from '../form-fields.ts'
import { skipText } from '../format.ts'
import { useDebounced, useLive } from '../live.ts'
import type { Message, Schedule } from '../messages.ts'
import { capitalized } from '../wording.ts'
import { clockTime, dayOf, zoneName } from '../zone.ts'
import { hasTimes, scheduleFields, specOf, timeValuesOf, valuesOf } from './schedule-values.ts'

type Meaning = Message<'ExplainScheduleResponse'>
type Time = Message<'MatchingTime'>

const shownMax = 6
const againMs = 30_000

export function explain(namespace: string, request: object): Promise<Meaning> {
  return post<'ExplainScheduleResponse'>(
    path`/v1/namespaces/${namespace}/schedules:explain`,
    request,
  )
}

/** Such as `Sun 31 Jan 02:00`; with seconds and the year where they matter. */
export function timeText(time = ''): string {
  const isFar = Math.abs(Date.parse(time) - Date.now()) > 300 * 86_400_000
  const clock = clockTime(time, { hasSeconds: Date.parse(time) % 60_000 !== 0 })
  return `${dayOf(time)}${isFar ? ` ${time.slice(0, 4)}` : ''} ${clock}`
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
      h('span', { class: 'note' }, when(time), notes),
    )
  })
  return h('ol', { class: 'times' }, items)
}

/** Findings that the pages show in other ways. */
const shownElsewhere = new Set(['NEXT', 'PAUSED', 'FAILING'])

export function explanations(all: Meaning['explanations'] = []): ComponentChildren {
  const items = all
    .filter(({ code = '' }) => !shownElsewhere.has(code))
    .map(({ message }) => h('li', null, sentenceOf(message)))
  return h('ul', { class: 'caveats note' }, items)
}

/** The cluster writes clauses, with times in UTC. */
export function sentenceOf(message = ''): string {
  const text = message.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => timeText(time))
  return `${capitalized(text)}.`
}

export function TimesPreview(props: {
  readonly namespace: string
  readonly values: Values
  /** Absent for a new schedule. */
  readonly before?: Schedule
}): ComponentChildren {
  const { namespace, before } = props
  const values = useDebounced(timeValuesOf(props.values))
  // The id decides what H stands for.
  const scheduleId = useDebounced(
    /(?:^|[\s,])H/i.test(values['times'] ?? '')
      ? (before?.scheduleId ?? props.values['id'] ?? '')
      : '',
  )
  const isEmpty = !hasTimes(values)
  const isChanged =
    before && JSON.stringify(values) !== JSON.stringify(timeValuesOf(valuesOf(before)))
  const key = JSON.stringify([
    'preview',
    namespace,
    scheduleId,
    before?.scheduleId,
    before?.etag,
    values,
  ])
  const { value } = useLive(key, againMs, async () => {
    if (isEmpty) return {}
    try {
      const [old, fresh] = await Promise.all([
        before && explain(namespace, { scheduleId: before.scheduleId }),
        isChanged === false
          ? undefined
          : explain(namespace, { schedule: { scheduleId, spec: specOf(values) } }),
      ])
      return { old, fresh }
    } catch (error) {
      return { wrong: Object.values(errorsOf(error, scheduleFields)).join('\n') }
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
        ? differenceOf(old, fresh)
        : [h('h3', null, `Next runs, ${zoneName()}`), nextTimes(meaning.nextTimes)],
      explanations(meaning.explanations),
    ],
  )
}

/** A time counts as dropped or new only where the other list reaches far enough to tell. */
function differenceOf(old: Meaning, fresh: Meaning): ComponentChildren {
  const runsOf = ({ nextTimes: all = [] }: Meaning): number[] =>
    all
      .filter((one) => skipText(one.skipReason) === '')
      .map((one) => Date.parse(one.nominalTime ?? ''))
  const column = (title: string, own: Meaning, other: Meaning, tag: 'del' | 'ins') => {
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
