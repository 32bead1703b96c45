// The preview beside a schedule's form. It describes the entered times in words, and shows how
// saving would change the upcoming runs.

import { type ComponentChildren, h } from 'preact'
import { ApiError, dryRun, formatWarning, path } from '#web/api/api'
import { callout, loading } from '#web/controls/controls'
import { assignErrorsToFields, type Values } from '#web/controls/form-fields'
import { skipText } from '#web/text/format'
import { useDebounced, useLive } from '#web/api/live'
import { schedulePath } from '#web/api/schedule-path'
import type { Message, Schedule } from '#web/messages'
import { zoneName } from '#web/text/zone'
import {
  explain,
  explanations,
  nextTimes,
  type ScheduleExplanation,
  shownMax,
  timeText,
} from './next-times.ts'
import { countRunsLeft } from './run-figures.ts'
import {
  buildScheduleChange,
  hasTimes,
  scheduleFields,
  buildSpec,
  pickTimeValues,
  scheduleToFormValues,
} from './schedule-values.ts'

const pollIntervalMs = 30_000

interface PreviewProps {
  readonly namespace: string
  readonly values: Values
  /** The schedule that is being edited. It is absent for a new schedule. */
  readonly before?: Schedule
}

/** Returns the warnings that saving would give, or undefined while the form cannot be saved. */
function useWarnings({
  namespace,
  before,
  values: typed,
}: PreviewProps): readonly Message<'Warning'>[] | undefined {
  const values = useDebounced(typed)
  const check = async (): Promise<readonly Message<'Warning'>[] | undefined> => {
    const { schedule, updateMask } = buildScheduleChange(before ?? {}, values)
    if (!hasTimes(values) || updateMask === '') return undefined
    if (before) return await dryRun('PATCH', schedulePath(before), { schedule, updateMask })
    const request = { schedule: { ...schedule, scheduleId: values['id']?.trim() } }
    return await dryRun('POST', path`/v1/namespaces/${namespace}/schedules`, request)
  }
  const key = JSON.stringify(['warnings', namespace, before?.scheduleId, before?.etag, values])
  return useLive(key, pollIntervalMs, () => check().catch(findLostRuns)).value
}

/**
 * Picks the refusals of settings that would lose runs. Any other error waits until the form is
 * submitted, because a form is incomplete while it is being filled in.
 */
function findLostRuns(error: unknown): Message<'Warning'>[] | undefined {
  const found = (error instanceof ApiError ? error.violations : [])
    .filter(({ field }) => /^schedule\.(?:jitter|catchup\.mode)$/.test(field))
    .map(({ field, description }) => ({ field, message: description }))
  return found.length > 0 ? found : undefined
}

export function TimesPreview(props: PreviewProps): ComponentChildren {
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
  const runsLeft = countRunsLeft(useDebounced(props.values['maxRuns']), before)
  const isChanged =
    before &&
    (runsLeft !== countRunsLeft(before.maxRuns, before) ||
      JSON.stringify(values) !== JSON.stringify(pickTimeValues(scheduleToFormValues(before))))
  const key = JSON.stringify([
    'preview',
    namespace,
    scheduleId,
    before?.scheduleId,
    before?.etag,
    values,
    runsLeft,
  ])
  const { value } = useLive(key, pollIntervalMs, async () => {
    if (isEmpty) return {}
    try {
      const [old, fresh] = await Promise.all([
        before && explain(namespace, { scheduleId: before.scheduleId }),
        isChanged === false
          ? undefined
          : explain(namespace, {
              schedule: { scheduleId, spec: buildSpec(values), maxRuns: runsLeft },
            }),
      ])
      // To the API, a maximum of 0 means that there is none.
      return { old, fresh: fresh && runsLeft === 0 ? { ...fresh, nextTimes: [] } : fresh }
    } catch (error) {
      return { wrong: Object.values(assignErrorsToFields(error, scheduleFields)).join('\n') }
    }
  })
  const warnings = useWarnings(props)
  const { old, fresh, wrong } = value ?? {}
  const meaning = fresh ?? old
  // The stored schedule's explanation may warn of a jitter that the user has just removed.
  const isWarnedOf = (code?: string): boolean =>
    warnings !== undefined && (code === 'RUNS_LOST' || warnings.some((one) => one.code === code))
  return h(
    'div',
    { class: 'preview', 'aria-live': 'polite' },
    isEmpty
      ? h('p', { class: 'note' }, 'The next runs appear here.')
      : value === undefined && loading(),
    wrong && h('p', { class: 'trouble' }, wrong),
    warnings?.map((one) => callout('warn', formatWarning(one))),
    meaning && [
      h('p', { class: 'meaning' }, meaning.summary),
      old && fresh
        ? renderTimesDiff(old, fresh)
        : [h('h3', null, `Next runs, ${zoneName()}`), nextTimes(meaning.nextTimes)],
      explanations(meaning.explanations?.filter(({ code }) => !isWarnedOf(code))),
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
