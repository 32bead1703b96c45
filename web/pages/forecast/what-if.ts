// The what-if dialog. It previews how the forecast would change if a set of schedules had a jitter
// or a different cron expression, and can then apply that change to each schedule.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { ApiError, dryRun, failureText, formatWarning, patch, type Query } from '#web/api/api'
import { callout, commandLine, details, errorAlert, loading, meter } from '#web/controls/controls'
import { assignErrorsToFields } from '#web/controls/form-fields'
import { type Field, Form, type Values } from '#web/controls/form'
import { count, formatSpan } from '#web/text/format'
import { useDebounced, useLive } from '#web/api/live'
import { schedulePath } from '#web/api/schedule-path'
import { quoteForShell, schedctl } from '#web/text/schedctl'
import { plural } from '#web/text/wording'
import type { Message } from '#web/messages'
import {
  buildChartColumns,
  countDue,
  type Forecast,
  getForecast,
  longestDelayMs,
  type Source,
} from './forecast-data.ts'
import { comparedQueue } from './forecast-shape.ts'
import { isInRow, type Schedule, fetchSchedulesWithTimes } from './members.ts'
import { timesText } from './source-table.ts'
import { Timeline, computeScaleTop } from './timeline.ts'

export interface WhatIfProps {
  readonly namespace: string
  readonly source: Source
  /**
   * The current forecast, without the change. `query` holds the parameters that it was fetched
   * with.
   */
  readonly forecast: Forecast
  readonly query: Query
  readonly mayApply: boolean
  readonly close: () => void
  readonly after: () => Promise<void>
}

const pollIntervalMs = 60_000
const updatesAtOnceMax = 4
const namedMax = 5
/** The schedules have the same times, so the warnings of a few stand for all. */
const checkedMax = 8
/**
 * With more schedules than this, no schedctl command is shown, because it would be too long to use.
 */
const commandIdsMax = 1_000

export function WhatIf(props: WhatIfProps): ComponentChildren {
  const { namespace, source, mayApply, close, after } = props
  const [doneCount, setDoneCount] = useState<number>()
  const [isWide, setWide] = useState(false)
  const key = JSON.stringify(['members', namespace, source.queue, source.times])
  const { value: alike } = useLive(key, pollIntervalMs, (signal) =>
    fetchSchedulesWithTimes(namespace, source, signal),
  )
  const members = alike?.filter((one) => isWide || isInRow(one, source))
  const ids = members?.map(({ scheduleId = '' }) => scheduleId)
  const fields = buildFields(members ?? [])
  const send = async (values: Values): Promise<string> => {
    if (!mayApply) return ''
    if (!isChange(values)) throw new Error('Give a time to spread over, or another time to run at.')
    if (ids === undefined) throw new Error('The schedules are not read yet. Try again.')
    // Fetch the schedules again to get current etags. Skip any that were added in the meantime,
    // because the user has not agreed to change them.
    const agreed = new Set(ids)
    const current = await fetchSchedulesWithTimes(namespace, source)
    const schedules = current.filter(({ scheduleId = '' }) => agreed.has(scheduleId))
    await updateSchedules(schedules, values, setDoneCount).finally(() => setDoneCount(undefined))
    await after()
    return `${plural(schedules.length, 'schedule')} changed.`
  }
  const all = plural(ids?.length ?? source.scheduleCount, 'schedule')
  const otherCount = alike?.filter((one) => !isInRow(one, source)).length ?? 0
  const widen = h(
    'label',
    { class: 'widen' },
    h('input', { type: 'checkbox', checked: isWide, onChange: () => setWide(!isWide) }),
    `Include ${plural(otherCount, 'schedule')} with these times but another zone or jitter`,
  )
  const isFolded = (ids?.length ?? 0) > namedMax
  const command = (values: Values): string => buildUpdateCommand(namespace, ids ?? [], values)
  return h(Form, {
    title: `What if: ${timesText(source)}`,
    subject: source.queue ?? '',
    intro: [
      h('p', null, `${all} in queue ${source.queue}. Nothing changes until you apply it.`),
      otherCount > 0 && widen,
      inactiveNote(members ?? []),
      doneCount !== undefined && meter(doneCount, ids?.length ?? 0, 'Schedules changed'),
    ],
    button: mayApply ? `Apply to ${all}` : 'Done',
    fields,
    close,
    send,
    initial: { jitter: suggestedJitter(props) },
    preview: (values) => [
      h(Comparison, { ...props, values, fields, isWide, members: members ?? [] }),
      isFolded && renderCollapsedCommand(command(values)),
    ],
    command: (values) => (isFolded ? '' : command(values)),
  })
}

function buildFields(members: readonly Schedule[]): Field[] {
  return [
    {
      name: 'jitter',
      label: 'Spread over',
      hint: '15m',
      help: 'A jitter: each schedule starts later by its own fixed share of this time.',
    },
    {
      name: 'cron',
      label: 'Run at another time',
      hint: '20 3 * * *',
      help: 'A cron expression. With H as the minute, each schedule gets a minute of its own.',
      isFor: () => members.every(({ spec }) => (spec?.cron ?? []).length > 0),
    },
  ]
}

function renderCollapsedCommand(command: string): ComponentChildren {
  const summary = h('summary', null, 'As a schedctl command')
  return command !== '' && h('details', { class: 'folded' }, summary, commandLine(command))
}

/**
 * Warns that inactive schedules will be changed too. They do not appear in the forecast, but would
 * bring the peak back when they are resumed.
 */
function inactiveNote(members: readonly Schedule[]): ComponentChildren {
  const ids = members
    .filter(({ state }) => state !== 'SCHEDULE_STATE_ACTIVE')
    .map(({ scheduleId }) => scheduleId)
  if (ids.length === 0) return null
  const rest = ids.length > namedMax ? ` and ${count(ids.length - namedMax)} more` : ''
  const named = `${ids.slice(0, namedMax).join(', ')}${rest}`
  return callout('warn', `This includes schedules that are not active: ${named}.`)
}

const isChange = ({ jitter = '', cron = '' }: Values): boolean => `${jitter}${cron}`.trim() !== ''

/**
 * Suggests a jitter of 1.5 times the time that the late tasks need at the limiting rate. The margin
 * is there because jitter does not spread tasks perfectly evenly.
 */
function suggestedJitter({ forecast, source }: WhatIfProps): string {
  const compared = comparedQueue(forecast, source)
  const late = forecast.latePeriods?.find(({ queue = '' }) => queue === compared)
  if (!late?.rate || Number(source.scheduleCount) < 2) return ''
  return `${Math.min(1_440, Math.ceil((1.5 * Number(late.taskCount)) / late.rate / 60))}m`
}

interface ComparisonProps extends WhatIfProps {
  readonly values: Values
  readonly fields: readonly Field[]
  readonly members: readonly Schedule[]
  /**
   * Whether the change also covers schedules with the same times but another time zone or jitter.
   */
  readonly isWide: boolean
}

function Comparison(props: ComparisonProps): ComponentChildren {
  const { namespace, source, isWide } = props
  const values = useDebounced(props.values)
  const queue = comparedQueue(props.forecast, source) || String(props.query['queue'] ?? '')
  const plain = { ...props.query, queue }
  const query = {
    ...plain,
    'whatIf.queue': source.queue ?? '',
    'whatIf.times': source.times ?? '',
    'whatIf.timeZone': isWide ? '' : (source.timeZone ?? 'UTC'),
    'whatIf.currentJitter': isWide ? '' : (source.jitter ?? '0s'),
    'whatIf.jitter.max': values['jitter']?.trim() ?? '',
    'whatIf.cron': values['cron']?.trim() ?? '',
  }
  const { value: before } = useLive(JSON.stringify([namespace, plain]), 10_000, (signal) =>
    getForecast(namespace, plain, signal),
  )
  const { value: after, error } = useLive(
    JSON.stringify([namespace, query]),
    10_000,
    async (signal) => (isChange(values) ? await getForecast(namespace, query, signal) : undefined),
  )
  const checked = props.mayApply && isChange(values) ? props.members.slice(0, checkedMax) : []
  const ids = checked.map(({ scheduleId }) => scheduleId)
  const { value: warnings } = useLive(
    JSON.stringify(['warnings', namespace, ids, values]),
    pollIntervalMs,
    () => listWarnings(checked, values),
  )
  const wrong = error && Object.values(assignErrorsToFields(error, props.fields)).join('\n')
  const scope = queue === '' ? 'All queues' : `Queue ${queue}`
  const top = Math.max(computeScaleTop(before ?? {}), computeScaleTop(after ?? {}))
  const chart = (title: string, forecast: Forecast): ComponentChildren => [
    h('h3', null, title),
    h(Timeline, { forecast, top, isSmall: true }),
  ]
  return h(
    'div',
    { class: 'preview', 'aria-live': 'polite' },
    before && chart(`${scope} now`, before),
    wrong && errorAlert(new ApiError('INVALID_ARGUMENT', wrong)),
    before &&
      after && [chart('With the change', after), renderOutcome(before, after, queue, warnings)],
    (!before || (isChange(values) && !after)) && !wrong && loading(),
  )
}

function renderOutcome(
  before: Forecast,
  after: Forecast,
  queue: string,
  warnings: readonly string[] | undefined,
): ComponentChildren {
  const both = (of: (forecast: Forecast) => string): string => `${of(before)} → ${of(after)}`
  const lateCount = after.latePeriods?.length ?? 0
  const where = queue === '' ? '' : ` in queue ${queue}`
  const verdict =
    lateCount === 0 ? `Nothing would be late${where}.` : `Some tasks${where} would still be late.`
  return [
    details([
      [
        'Longest delay',
        both((one) => (longestDelayMs(one) === 0 ? 'none' : formatSpan(longestDelayMs(one)))),
      ],
      [
        'Busiest minute',
        both((one) => count(Math.max(0, ...buildChartColumns(one, 1).map(countDue)))),
      ],
    ]),
    warnings?.map((warning) => callout('warn', warning)),
    after.lowerBound === true || warnings === undefined
      ? callout('busy', 'Still counting …')
      : callout(lateCount === 0 && warnings.length === 0 ? 'good' : 'warn', verdict),
  ]
}

function buildUpdate(values: Values, etag?: string): object {
  const [max, cron] = [values['jitter']?.trim() ?? '', values['cron']?.trim() ?? '']
  const updateMask = [max && 'jitter.max', cron && 'spec.cron'].filter(Boolean).join()
  const change = { ...(max && { jitter: { max } }), ...(cron && { spec: { cron: [cron] } }) }
  return { schedule: { ...change, etag }, updateMask }
}

/** Returns one warning of each kind that the change would get, such as that of lost runs. */
async function listWarnings(schedules: readonly Schedule[], values: Values): Promise<string[]> {
  const found = new Map<string | undefined, string>()
  for (const one of schedules) {
    const warnings = await dryRun('PATCH', schedulePath(one), buildUpdate(values)).catch(
      (error: unknown): Message<'Warning'>[] => [{ message: failureText(error) }],
    )
    for (const warning of warnings)
      found.set(warning.code, `Schedule ${one.scheduleId}. ${formatWarning(warning)}`)
  }
  return [...found.values()]
}

/**
 * Updates the schedules a few at a time, and stops at the first failure. It is safe to call again
 * in order to update the remaining schedules.
 */
async function updateSchedules(
  schedules: readonly Schedule[],
  values: Values,
  onProgress: (doneCount: number) => void,
): Promise<void> {
  for (let done = 0; done < schedules.length; done += updatesAtOnceMax) {
    onProgress(done)
    const updates = schedules
      .slice(done, done + updatesAtOnceMax)
      .map((one) => patch(schedulePath(one), buildUpdate(values, one.etag)))
    await Promise.all(updates).catch((error: unknown) => {
      if (done === 0) throw error
      throw new Error(`Stopped after ${plural(done, 'schedule')}. ${failureText(error)}`)
    })
  }
}

function buildUpdateCommand(namespace: string, ids: readonly string[], values: Values): string {
  if (!isChange(values) || ids.length === 0 || ids.length > commandIdsMax) return ''
  const options = { namespace, jitter: values['jitter']?.trim(), cron: values['cron']?.trim() }
  if (ids.length === 1) return schedctl('schedule update', ids, options)
  const update = schedctl('schedule update', [], options)
  return `for id in ${ids.map(quoteForShell).join(' ')}; do ${update} -- "$id"; done`
}
