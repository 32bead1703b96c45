// The past runs of a schedule: as dots, as bars of their durations, and as a table.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { get } from '#web/api/api'
import { longText, pill, table } from '#web/controls/controls'
import { count, skipText, formatSpan, formatEnum } from '#web/text/format'
import { useLive } from '#web/api/live'
import { schedulePath } from '#web/api/schedule-path'
import type { Schedule, Task } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'
import { waitText } from '../tasks/parts/family.ts'
import { isOfPredecessor, runDurationMs } from './run-figures.ts'
import { timeText } from './next-times.ts'

const dotCount = 20
const barsMax = 50
const dotsEveryMs = 60_000

const stateOf = ({ state }: Task): string => formatEnum(state, 'TASK_STATE')

const tones: Readonly<Record<string, string>> = {
  completed: 'good',
  failed: 'bad',
  expired: 'bad',
  retrying: 'warn',
  skipped: '',
  cancelled: '',
}
const toneOf = (run: Task): string => tones[stateOf(run)] ?? 'busy'

/**
 * Shows the recent runs as coloured dots. It fetches them only while it is on screen, and only when
 * the schedule's last run or statistics have changed.
 */
export function RunDots({ schedule }: { readonly schedule: Schedule }): ComponentChildren {
  const element = useRef<HTMLElement>(null)
  const [isSeen, setSeen] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver((all) => setSeen(all.at(-1)?.isIntersecting === true))
    if (element.current !== null) observer.observe(element.current)
    return () => observer.disconnect()
  }, [])
  const at = `${schedulePath(schedule)}/occurrences`
  const news = JSON.stringify([schedule.lastTaskId, schedule.lastTaskState, schedule.stats])
  const last = useRef<{ news: string; runs?: readonly Task[] }>({ news: '' })
  useLive(`dots ${at} ${isSeen} ${news}`, dotsEveryMs, async (signal) => {
    if (!isSeen || last.current.news === news) return
    const isNew = !schedule.lastTaskId && (schedule.stats?.skipped ?? []).length === 0
    const query = { pageSize: String(dotCount) }
    const { tasks = [] } = isNew ? {} : await get<'ListOccurrencesResponse'>(at, query, signal)
    last.current = {
      news,
      runs: tasks.filter((run) => !isOfPredecessor(run, schedule)).toReversed(),
    }
  })
  const { runs } = last.current
  const unused = Array.from({ length: dotCount - (runs?.length ?? 0) }, () =>
    h('i', { class: 'unused' }),
  )
  const dots = runs?.map((run) => h('i', { class: toneOf(run), title: runText(run) }))
  const look = {
    ref: element,
    class: 'run-dots',
    role: 'img',
    'aria-label': tallyText(runs),
  } as const
  return h('span', look, unused, dots)
}

function tallyText(runs: readonly Task[] | undefined): string {
  if (runs === undefined) return 'Not loaded yet'
  const tally = [...Map.groupBy(runs, stateOf)].map(([state, some]) => `${some.length} ${state}`)
  return runs.length === 0 ? 'No runs yet' : `Last runs: ${tally.join(', ')}`
}

function runText(run: Task): string {
  const ms = runDurationMs(run)
  const took = ms === undefined ? '' : ` in ${formatSpan(ms)}`
  return `${timeText(run.nominalTime)}: ${stateOf(run)}${took}`
}

export function durationBars(newestFirst: readonly Task[]): ComponentChildren {
  const runs = newestFirst.slice(0, barsMax).toReversed()
  const durations = runs.flatMap((run) => runDurationMs(run) ?? [])
  if (durations.length < 2) return null
  const longestMs = Math.max(1, ...durations)
  const bars = runs.map((run) => {
    const height = `${(100 * (runDurationMs(run) ?? 0)) / longestMs}%`
    return h('i', { class: toneOf(run), title: runText(run), style: { height } })
  })
  const label = `Durations of the last ${runs.length} runs, up to ${formatSpan(longestMs)}`
  return [
    h('p', { class: 'note', 'aria-hidden': true }, label),
    h('div', { class: 'run-bars', role: 'img', 'aria-label': label }, bars),
  ]
}

export function runTable(runs: readonly Task[], route: Route, none: string): ComponentChildren {
  const durationText = (run: Task): string => {
    const ms = runDurationMs(run)
    return ms === undefined ? '–' : formatSpan(ms)
  }
  return table(runs, { keyOf: (run) => `${run.taskId} ${run.nominalTime}`, none }, [
    { title: 'Run', cell: (run) => runLink(run, route) },
    { title: 'State', cell: (run) => pill(stateOf(run)) },
    { title: 'Duration', isNumber: true, cell: durationText },
    { title: 'Details', isLong: true, cell: (run) => longText(detailsText(run)) },
  ])
}

/** Links to a run's task. Most skipped runs have no stored record, and a remembered one is no task. */
function runLink(run: Task, route: Route): ComponentChildren {
  const { taskId = '', nominalTime, state, remembered } = run
  const text = timeText(nominalTime)
  if (state === 'TASK_STATE_SKIPPED' || remembered) return text
  const href = linkTo(route, { page: 'tasks', id: taskId })
  return h('a', { href, 'aria-label': `${taskId}, ${text}` }, text)
}

function detailsText(run: Task): string {
  const { skipReason, missedCount = 0, firstMissedTime, attemptCount = 0, pauseReason } = run
  const source = formatEnum(run.triggerSource, 'TRIGGER_SOURCE')
  const since = firstMissedTime === undefined ? '' : ` since ${timeText(firstMissedTime)}`
  return [
    pauseReason ? `the schedule was paused: ${pauseReason}` : skipText(skipReason),
    waitText(run),
    missedCount > 0 && `stands for ${count(missedCount)} more${since}`,
    run.state !== 'TASK_STATE_COMPLETED' && errorText(run),
    attemptCount > 1 && `${attemptCount} attempts`,
    !source.startsWith('schedule') && source,
    run.remembered && !skipReason && 'remembered outcome',
  ]
    .filter(Boolean)
    .join('; ')
}

/** A remembered run has lost its error's message, so the error's status, type or kind is shown. */
function errorText({ lastError }: Task): string | undefined {
  if (lastError === undefined) return undefined
  const { message, httpStatus, errorType, kind } = lastError
  if (message ?? errorType) return message ?? errorType
  return httpStatus ? `HTTP ${httpStatus}` : `${formatEnum(kind, 'FAILURE_KIND')} error`
}
