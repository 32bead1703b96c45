// One schedule: what it means, when it runs next, what became of its times.

import { h } from 'preact'
import { get, newRequestId, path, post, remove } from '../api.ts'
import {
  Action,
  card,
  exactly,
  facts,
  pauseText,
  pill,
  trouble,
  waiting,
  when,
} from '../controls.ts'
import type { Drawn } from '../drawn.ts'
import { count, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { go, linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { skipText } from '../skip-text.ts'
import { specText } from '../spec-text.ts'
import { targetText } from '../target-text.ts'
import { explained, labelText } from './task.ts'
import { taskTable } from './tasks.ts'

type Schedule = Message<'Schedule'>

export function SchedulePage({ route, session }: PageProps): Drawn {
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
  if (value === undefined) return h('div', { class: 'page' }, trouble(error) ?? waiting())
  const { schedule, tasks, meaning } = value
  const actions = session.may('EDITOR', namespace)
    ? actionsOf({ at, schedule, after: reload, gone: () => go(route, { page: 'schedules' }) })
    : null
  return h(
    'div',
    { class: 'page' },
    h(
      'header',
      null,
      h('h1', null, id, ' ', pill(word(schedule.state, 'SCHEDULE_STATE'))),
      actions,
    ),
    trouble(error),
    h('p', { class: 'summary' }, meaning.summary),
    h(
      'div',
      { class: 'columns' },
      card('What it is', whatItIs(schedule, route)),
      card('Next times', nextTimes(meaning.nextTimes ?? []), explained(meaning.explanations ?? [])),
    ),
    card('Its runs, the newest first', taskTable(tasks, route, true)),
  )
}

function whatItIs(schedule: Schedule, route: Route): Drawn {
  const { stats = {}, taskTemplate, pause } = schedule
  const query = { schedule: schedule.scheduleId ?? '', states: 'FAILED' }
  const failed = h('a', { href: linkTo(route, { page: 'tasks', query }) }, count(stats.failedCount))
  return facts([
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
    ['Made', exactly(schedule.createTime)],
  ])
}

export function nextTimes(times: readonly Message<'MatchingTime'>[]): Drawn {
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
        h('span', { class: 'note' }, when(nominalTime), why === '' ? '' : `, not: ${why} `, note),
      )
    }),
  )
}

async function trigger(at: string): Promise<string> {
  const request = { requestId: newRequestId() }
  const { task } = await post<'TriggerScheduleResponse'>(`${at}:trigger`, request)
  if (task?.state !== 'TASK_STATE_SKIPPED') return 'A run is made, beside its times.'
  throw new Error(`No run is made: ${skipText(task.skipReason)}.`)
}

function actionsOf(of: {
  readonly at: string
  readonly schedule: Schedule
  readonly after: () => Promise<void>
  readonly gone: () => void
}): Drawn {
  const { at, schedule, after, gone } = of
  const say = (verb: string, done: string) => async (): Promise<string> => {
    await post<'PauseScheduleResponse'>(`${at}:${verb}`, { requestId: newRequestId() })
    return done
  }
  const isPaused = schedule.state === 'SCHEDULE_STATE_PAUSED'
  return h(
    'span',
    { class: 'actions' },
    h(Action, { label: 'Run now', after, act: () => trigger(at) }),
    isPaused
      ? h(Action, { label: 'Resume', after, act: say('resume', 'It goes on.') })
      : h(Action, { label: 'Pause', after, act: say('pause', 'It makes no runs until resumed.') }),
    h(Action, {
      label: 'Delete',
      isDangerous: true,
      question: 'It will make no more runs. Those that are made already still run.',
      act: async () => {
        await remove(at, { requestId: newRequestId() })
        gone()
        return 'It is deleted.'
      },
    }),
  )
}
