// The page of one schedule. It shows past and upcoming runs and the definition, and can explain why
// a run did not happen.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get } from '#web/api/api'
import {
  card,
  chips,
  details,
  errorAlert,
  absoluteTime,
  loaded,
  mainAndAside,
  Menu,
  page,
  pendingPage,
  pill,
  resourceLink,
} from '#web/controls/controls'
import { count, specText, targetText, formatEnum } from '#web/text/format'
import { JsonButton } from '#web/controls/json-view'
import { useLive } from '#web/api/live'
import { schedulePath } from '#web/api/schedule-path'
import type { Message, Schedule } from '#web/messages'
import { choiceLabel, describeNewerFields, settingAt } from '#web/resources/table-settings'
import { go, linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import { EditSchedule, NewSchedule } from './forms-on-demand.ts'
import { durationBars, runTable } from './runs.ts'
import {
  backfill,
  deleteScheduleButton,
  pauseOrResume,
  pauseUntil,
  runNow,
} from './schedule-actions.ts'
import { isOfPredecessor } from './run-figures.ts'
import { ScheduleSummary } from './schedule-summary.ts'
import { settings, scheduleToFormValues } from './schedule-values.ts'
import { explain, explanations, nextTimes, timeText } from './next-times.ts'
import { WhyNot } from './why-not.ts'
import type { PageProps } from '#web/api/session'
import { renderRequest } from '../tasks/parts/timeline.ts'
import { zoneName } from '#web/text/zone'

const everyMs = 3_000
const runsShown = { first: 25, most: 1_000 } as const

export function SchedulePage({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  const [form, setForm] = useState<'edit' | 'copy'>()
  const at = schedulePath({ namespace, scheduleId: id })
  const { value, error, reload } = useLive(at, everyMs, async (signal) => {
    const pageSize = String(runsShown.first)
    const [{ schedule = {} }, newest, meaning] = await Promise.all([
      get<'GetScheduleResponse'>(at, {}, signal),
      get<'ListOccurrencesResponse'>(`${at}/occurrences`, { pageSize }, signal),
      explain(namespace, { scheduleId: id }),
    ])
    return { schedule, newest, meaning }
  })
  if (value === undefined) return pendingPage(error)
  const { schedule, newest, meaning } = value
  const runs = (newest.tasks ?? []).filter((run) => !isOfPredecessor(run, schedule))
  const subject = { schedule, after: reload }
  const close = (): void => setForm(undefined)
  const mayChange = session.mayCall('ScheduleService/UpdateSchedule', namespace)
  const command = schedctl('schedule get', [id], { namespace, output: 'json' })
  const actions = mayChange && [
    runNow(subject),
    pauseOrResume(subject),
    h('button', { type: 'button', class: 'main', onClick: () => setForm('edit') }, 'Edit'),
    h(
      Menu,
      { label: 'More' },
      pauseUntil(subject),
      backfill(subject),
      h('button', { type: 'button', onClick: () => setForm('copy') }, 'Duplicate …'),
      deleteScheduleButton(subject, () => go(route, { page: 'schedules' })),
    ),
  ]
  const title = [id, ' ', pill(formatEnum(schedule.state, 'SCHEDULE_STATE'))]
  const back = { href: linkTo(route, {}), label: 'Schedules' }
  return page(
    { title, lead: meaning.summary, back, copy: id },
    [h(JsonButton, { title: `Schedule ${id}`, message: schedule, command }), actions],
    errorAlert(error),
    h(ScheduleSummary, { route, session, schedule, runs, isCut: runs.length === runsShown.first }),
    mainAndAside(h(Runs, { route, schedule, newest }), [
      card(
        { title: 'Next runs', note: zoneName() },
        nextTimes(meaning.nextTimes),
        explanations(meaning.explanations),
      ),
      card('Request', renderRequest(schedule.taskTemplate ?? {}, mayChange)),
      h(WhyNot, { key: id, schedule }),
      card('Details', renderDetails(schedule, route)),
    ]),
    form === 'edit' && h(EditSchedule, { ...subject, close }),
    form === 'copy' && h(NewSchedule, { route, like: schedule, close }),
  )
}

const stateChips = [
  { value: 'COMPLETED', label: 'Completed' },
  { value: 'FAILED', label: 'Failed' },
  { value: 'SKIPPED', label: 'Skipped' },
]

function Runs(props: {
  readonly route: Route
  readonly schedule: Schedule
  readonly newest: Message<'ListOccurrencesResponse'>
}): ComponentChildren {
  const { route, schedule, newest } = props
  const states = (route.query['states'] ?? '').split(',').filter(Boolean)
  const [shownMax, setShownMax] = useState<number>(runsShown.first)
  const at = `${schedulePath(schedule)}/occurrences`
  const query = { states: states.map((one) => `TASK_STATE_${one}`), pageSize: String(shownMax) }
  const isNewest = states.length === 0 && shownMax === runsShown.first
  const chosen = useLive(JSON.stringify([at, query]), everyMs, async (signal) =>
    isNewest ? {} : await get<'ListOccurrencesResponse'>(at, query, signal),
  )
  const onChange = (all: readonly string[]): void =>
    go(route, { id: route.id, query: { states: all.join() } })
  const onClick = (): void => setShownMax(Math.min(runsShown.most, shownMax * 4))
  return card(
    { title: 'Runs', actions: chips('States', stateChips, states, onChange) },
    loaded(isNewest ? { value: newest, error: undefined } : chosen, (listed) => {
      const { tasks = [], nextPageToken, incompleteBeforeTime } = listed
      const { runs = [], earlier } = Object.groupBy(tasks, (run) =>
        isOfPredecessor(run, schedule) ? 'earlier' : 'runs',
      )
      const isNew = states.length === 0 && !schedule.lastTaskId
      const none = isNew ? 'No runs yet.' : `No ${states.length === 0 ? 'known' : 'matching'} runs.`
      return [
        durationBars(runs),
        runTable(runs, route, none),
        earlier && [
          h('p', { class: 'note' }, 'These runs belong to a deleted schedule with the same id.'),
          runTable(earlier, route, ''),
        ],
        nextPageToken &&
          shownMax < runsShown.most &&
          h('div', { class: 'pager' }, h('button', { type: 'button', onClick }, 'Show older runs')),
        !nextPageToken &&
          incompleteBeforeTime &&
          !isNew &&
          h(
            'p',
            { class: 'note' },
            `Nothing is known of any other runs before ${timeText(incompleteBeforeTime)}.`,
          ),
      ]
    }),
  )
}

function renderDetails(schedule: Schedule, route: Route): ComponentChildren {
  const { taskTemplate, spec, remainingRuns, maxRuns } = schedule
  const values = scheduleToFormValues(schedule)
  const chosen = (name: string): string => choiceLabel(settingAt(settings, name), values[name])
  return details([
    ['Description', schedule.description],
    ['Times', h('code', null, specText(spec))],
    ['Jitter', values['jitter.max']],
    ['Target', targetText(taskTemplate?.target)],
    ['Queue', resourceLink(route, 'queues', taskTemplate?.queue || 'default')],
    ['If runs overlap', chosen('overlapPolicy')],
    ['Missed runs', chosen('catchup.mode')],
    ...describeNewerFields('Schedule', schedule),
    ['Runs left', Number(maxRuns ?? 0) > 0 ? count(remainingRuns) : ''],
    ['Labels', values['labels']?.replaceAll('\n', ', ')],
    ['Changed', absoluteTime(schedule.updateTime)],
    ['Created', absoluteTime(schedule.createTime)],
  ])
}
