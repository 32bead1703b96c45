// The charts on a job's page. The cluster's history counts by queue and not by job, so these charts
// are drawn from the job's newest stored tasks, and they say how many tasks that is.

import { type ComponentChildren, h } from 'preact'
import { Chart, type Line } from '#web/charts/chart'
import { errorAlert, loading } from '#web/controls/controls'
import { formatEnum, formatSpan } from '#web/text/format'
import { useLive } from '#web/api/live'
import { linkTo, type Route } from '#web/browser/route'
import { plural } from '#web/text/wording'
import { sortIntoSteps } from './job-activity.ts'
import type { Job } from './job-figures.ts'
import { listNewestTasks } from './job-tasks.ts'

const tasksMax = 1_000
const everyMs = 30_000

const outcomes = [
  { state: 'TASK_STATE_COMPLETED', tone: 'good-hue' },
  { state: 'TASK_STATE_EXPIRED', tone: 'warn' },
  { state: 'TASK_STATE_FAILED', tone: 'bad' },
] as const

export function JobCharts(props: { readonly route: Route; readonly job: Job }): ComponentChildren {
  const { route, job } = props
  const { jobId, queue = '' } = job
  const key = `job charts ${route.namespace} ${jobId} ${queue}`
  const { value, error } = useLive(key, everyMs, async (signal) => {
    const states = outcomes.map(({ state }) => state)
    const { tasks, isCut } = await listNewestTasks(job, { states, countMax: tasksMax }, signal)
    return { ...sortIntoSteps(tasks, Date.now()), taskCount: tasks.length, isCut }
  })
  if (value === undefined) return errorAlert(error) ?? loading()
  const { steps, stepMs, taskCount, isCut } = value
  const href = linkTo(route, { page: 'history', query: { queue } })
  const note = h('p', { class: 'note' }, describeSample(taskCount, isCut), ' ', [
    h('a', { href }, `The history of queue ${queue}`),
    ' counts all its jobs together, and includes deleted tasks.',
  ])
  if (taskCount === 0) return [errorAlert(error), note]
  const times = steps.map(({ startMs }) => startMs / 1_000)
  const period = { times, stepSeconds: stepMs / 1_000 }
  const counts = outcomes.map(({ state, tone }): Line => {
    const values = steps.map((step) => step.counts[state] ?? 0)
    return { name: formatEnum(state, 'TASK_STATE'), tone, values }
  })
  // A duration is at least 1 ms, because the chart's scale is logarithmic.
  const summarize = (reduce: (all: number[]) => number): Line['values'] =>
    steps.map(({ durationsMs: all }) => (all.length === 0 ? null : Math.max(1, reduce(all))))
  const mean = (all: number[]): number => all.reduce((sum, ms) => sum + ms) / all.length
  const durations = [
    { name: 'longest', tone: 'muted', values: summarize((all) => Math.max(...all)) },
    { name: 'mean', tone: 'accent', values: summarize(mean) },
  ]
  return [
    errorAlert(error),
    h(
      'div',
      { class: 'charts' },
      h(Chart, {
        ...period,
        title: 'Ended tasks',
        note: `per ${formatSpan(stepMs)}`,
        unit: 'count',
        lines: counts,
        // The tasks that were left out mostly ended in the first step, or before it.
        hatched: isCut ? times.slice(0, 1) : [],
      }),
      h(Chart, { ...period, title: 'Duration', unit: 'duration', lines: durations }),
    ),
    note,
  ]
}

function describeSample(taskCount: number, isCut: boolean): string {
  const tasks = plural(taskCount, 'ended task')
  if (taskCount > 0)
    return `The charts show ${isCut ? 'only the newest' : 'the'} ${tasks} of this job in its queue.`
  return isCut
    ? "There is no chart, because none of the queue's newest tasks is an ended one of this job."
    : 'There is no chart, because none of the stored tasks of this job has ended.'
}
