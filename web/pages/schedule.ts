// The page of one schedule: its definition, next times and recent runs.

import { type ComponentChildren, h } from 'preact'
import { get, invoke, newRequestId, path, post, remove } from '../api.ts'
import {
  Action,
  card,
  details,
  errorAlert,
  exactly,
  page,
  pauseText,
  pendingPage,
  pill,
  sideBySide,
  when,
} from '../controls.ts'
import { count, skipText, specText, targetText, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { go, linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { explained, labelText } from './task.ts'
import { taskTable } from './tasks.ts'

type Schedule = Message<'Schedule'>

export function SchedulePage({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  const at = path`/v1/namespaces/${namespace}/schedules/${id}`
  const { value, error, reload } = useLive(at, 3_000, async (signal) => {
    const explain = path`/v1/namespaces/${namespace}/schedules:explain`
    const [{ schedule = {} }, { tasks = [] }, meaning] = await Promise.all([
      get<'GetScheduleResponse'>(at, {}, signal),
      get<'ListOccurrencesResponse'>(`${at}/occurrences`, { pageSize: '25' }, signal),
      post<'ExplainScheduleResponse'>(explain, { scheduleId: id }),
    ])
    return { schedule, tasks, meaning }
  })
  if (value === undefined) return pendingPage(error)
  const { schedule, tasks, meaning } = value
  const actions = session.may('EDITOR', namespace)
    ? actionsOf({ at, schedule, after: reload, gone: () => go(route, { page: 'schedules' }) })
    : null
  return page(
    [id, ' ', pill(word(schedule.state, 'SCHEDULE_STATE'))],
    actions,
    errorAlert(error),
    h('p', { class: 'summary' }, meaning.summary),
    sideBySide(
      card('Details', detailsOf(schedule, route)),
      card('Next times', nextTimes(meaning.nextTimes ?? []), explained(meaning.explanations ?? [])),
    ),
    card('Recent runs', taskTable(tasks, route, true)),
  )
}

function detailsOf(schedule: Schedule, route: Route): ComponentChildren {
  const { stats = {}, taskTemplate, pause } = schedule
  const query = { schedule: schedule.scheduleId ?? '', states: 'FAILED' }
  const failed = h('a', { href: linkTo(route, { page: 'tasks', query }) }, count(stats.failedCount))
  return details([
    ['When', specText(schedule.spec)],
    ['Target', targetText(taskTemplate?.target)],
    ['Queue', taskTemplate?.queue],
    ['Paused', pauseText(pause)],
    ['Next run', when(schedule.nextRunTime)],
    ['Runs', count(stats.runCount)],
    ['Completed', count(stats.completedCount)],
    ['Failed', failed],
    ['Missed', count(stats.missedCount)],
    ['Overlap', word(schedule.overlapPolicy, 'OVERLAP_POLICY') || 'skip'],
    ['Labels', labelText(schedule.labels ?? {})],
    ['Description', schedule.description],
    ['Created', exactly(schedule.createTime)],
  ])
}

export function nextTimes(times: readonly Message<'MatchingTime'>[]): ComponentChildren {
  return h(
    'ol',
    { class: 'times' },
    times.slice(0, 8).map(({ localTime = '', nominalTime, skipReason, note = '' }) => {
      const why = skipText(skipReason)
      const text = localTime.replace('T', ' ').replace(/[+Z].*\[/, ' [')
      return h(
        'li',
        { key: nominalTime, class: why === '' ? '' : 'skipped' },
        h('span', null, text),
        h(
          'span',
          { class: 'note' },
          when(nominalTime),
          why === '' ? '' : `, skipped: ${why} `,
          note,
        ),
      )
    }),
  )
}

async function trigger(at: string): Promise<string> {
  const request = { requestId: newRequestId() }
  const { task } = await post<'TriggerScheduleResponse'>(`${at}:trigger`, request)
  if (task?.state !== 'TASK_STATE_SKIPPED') return 'Extra run started.'
  throw new Error(`Run skipped: ${skipText(task.skipReason)}.`)
}

function actionsOf(of: {
  readonly at: string
  readonly schedule: Schedule
  readonly after: () => Promise<void>
  readonly gone: () => void
}): ComponentChildren {
  const { at, schedule, after, gone } = of
  const isPaused = schedule.state === 'SCHEDULE_STATE_PAUSED'
  return h(
    'span',
    { class: 'actions' },
    h(Action, { label: 'Run now', after, act: () => trigger(at) }),
    isPaused
      ? h(Action, { label: 'Resume', after, act: invoke(`${at}:resume`, 'Schedule resumed.') })
      : h(Action, { label: 'Pause', after, act: invoke(`${at}:pause`, 'Schedule paused.') }),
    h(Action, {
      label: 'Delete',
      isDangerous: true,
      question: 'The schedule will create no more runs. Its existing tasks will still run.',
      act: async () => {
        await remove(at, { requestId: newRequestId() })
        gone()
        return 'Schedule deleted.'
      },
    }),
  )
}
