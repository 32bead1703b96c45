// The page of one job: how it is doing, its newest tasks and failures, its policy, and a way to
// run it.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import {
  absoluteTime,
  callout,
  card,
  codeBlock,
  details,
  errorAlert,
  loaded,
  longText,
  mainAndAside,
  page,
  pendingPage,
  relativeTime,
  resourceLink,
  table,
  tile,
  tiles,
} from '#web/controls/controls'
import { pairLines } from '#web/controls/form-input'
import { durationMs, formatSpan, payload, toBase64 } from '#web/text/format'
import { JobCharts } from './job-charts.ts'
import {
  formatDuration,
  explainFailureRate,
  formatFailureRate,
  formatJobCount,
  type Job,
  jobCounts,
  jobPollMs,
  linkToJobTasks,
  renderWorkers,
} from './job-figures.ts'
import { listNewestTasks } from './job-tasks.ts'
import { runJobButton } from './run-job.ts'
import type { Task } from '#web/messages'
import { useFresh } from '#web/resources/resource-list'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import {
  dueCell,
  idOf,
  inputLine,
  nameCell,
  noteLine,
  stateCell,
  timeCell,
} from '../tasks/parts/cells.ts'
import { useInputs } from '../tasks/parts/inputs.ts'
import { plural } from '#web/text/wording'
import { WaitingDeploys } from '../workers/waiting-deploys.ts'

const newestCountMax = 10

export function JobPage({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  const { application = '' } = route.query
  const at = path`/v1/namespaces/${namespace}/jobs/${id}`
  const { value, error } = useFresh(`${at} ${application}`, jobPollMs, () =>
    get<'GetJobResponse'>(at, { application }),
  )
  const back = { href: linkTo(route, {}), label: 'Jobs' }
  const allTasks = h('a', { class: 'button', href: linkToJobTasks(route, id) }, 'All tasks')
  if (error?.status === 'NOT_FOUND') {
    const text = 'No application declares this job. A plain worker may still run its tasks.'
    return page({ title: id, back }, allTasks, callout('', text))
  }
  if (value?.job === undefined) return pendingPage(error)
  const { job, recentFailures = [] } = value
  const schema = job.declaration?.inputSchema
  const mayRun = !job.removed && session.mayCall('TaskService/CreateTask', namespace)
  const byCause = h('a', { class: 'button', href: linkToJobTasks(route, id, 'FAILED') }, 'By cause')
  return page(
    { title: [id, ' ', renderWorkers(job)], back, copy: id },
    [allTasks, mayRun && runJobButton(route, job)],
    errorAlert(error),
    warnIfUnserved(route, job),
    h(WaitingDeploys, { route, application: job.application }),
    renderFigures(route, job),
    h(JobCharts, { route, job }),
    mainAndAside(
      [
        card(
          { title: 'Recent failures', actions: recentFailures.length > 0 && byCause },
          h(Failures, { route, session, tasks: recentFailures }),
        ),
        card('Newest tasks', h(NewestTasks, { route, session, job })),
        schema && card('Input', codeBlock(payload(toBase64(schema)), 'JSON Schema')),
      ],
      card('Policy', renderPolicy(route, job)),
    ),
  )
}

function warnIfUnserved(route: Route, job: Job): ComponentChildren {
  const { removed, workerCount = 0, application, queue, stats } = job
  if (!removed && workerCount > 0) return null
  const text = removed
    ? `${application} has removed this job. It is listed until its last task has ended.`
    : `No worker takes this job from the queue ${queue}, so its tasks cannot start.`
  const href = linkTo(route, { page: 'workers' })
  const tone = workerCount === 0 && stats?.waitingCount ? 'bad' : 'warn'
  return callout(tone, text, h('a', { class: 'button', href }, 'See the workers'))
}

function renderFigures(route: Route, job: Job): ComponentChildren {
  const { stats, scheduleId: id, nextRunTime } = job
  const counts = jobCounts.map((one) => {
    const href = linkToJobTasks(route, job.jobId, one.states)
    return tile(href, one.name, formatJobCount(job, one), stats?.[one.field] && one.tone)
  })
  const sample = stats?.recentCount ? `of the last ${plural(stats.recentCount, 'task')}` : ''
  const declared = id ? linkTo(route, { page: 'schedules', id }) : ''
  return tiles(
    ...counts,
    tile('', 'Failure rate', formatFailureRate(job), '', explainFailureRate(job) ?? sample),
    tile('', 'Mean duration', formatDuration(job), '', sample),
    (id || nextRunTime) && tile(declared, 'Next run', relativeTime(nextRunTime)),
  )
}

function NewestTasks({ job, ...props }: PageProps & { readonly job: Job }): ComponentChildren {
  const { route } = props
  const live = useFresh(`newest ${route.namespace} ${job.jobId} ${job.queue}`, 2 * jobPollMs, () =>
    listNewestTasks(job, { states: [], countMax: newestCountMax }),
  )
  const inputOf = useInputs(props, live.value?.tasks ?? [])
  return loaded(live, ({ tasks, isCut }) => {
    const none = `It has none ${isCut ? 'among the newest tasks of' : 'in'} queue ${job.queue}.`
    return table(tasks, { keyOf: idOf, none }, [
      {
        title: 'Task',
        isLong: true,
        cell: (task) => [nameCell(route, task), inputLine(inputOf(task))],
      },
      { title: 'State', cell: stateCell },
      { title: 'Due or ended', cell: dueCell },
    ])
  })
}

function Failures({
  tasks,
  ...props
}: PageProps & { readonly tasks: readonly Task[] }): ComponentChildren {
  const { route } = props
  const inputOf = useInputs(props, tasks)
  return table(tasks, { keyOf: idOf, none: 'None of its stored tasks has failed.' }, [
    {
      title: 'Task',
      isLong: true,
      cell: (task) => [nameCell(route, task), inputLine(inputOf(task))],
    },
    {
      title: 'Failed',
      cell: (task) => [timeCell(task.endTime), noteLine(plural(task.attemptCount, 'attempt'))],
    },
    { title: 'Last error', isLong: true, cell: ({ lastError }) => longText(lastError?.message) },
  ])
}

function renderPolicy(route: Route, job: Job): ComponentChildren {
  const { taskTemplate: template = {}, hasFailureHandler } = job.declaration ?? {}
  const { maxAttempts = 0, maxAge, minBackoff, maxBackoff, waits = [] } = template.retryPolicy ?? {}
  const length = (text: string | undefined): string =>
    durationMs(text) > 0 ? formatSpan(durationMs(text)) : ''
  const attemptCount = maxAttempts || (waits.length > 0 ? waits.length + 1 : undefined)
  const isOnce = template.deliveryGuarantee === 'DELIVERY_GUARANTEE_AT_MOST_ONCE'
  const rows = details([
    ['Application', job.application],
    ['Queue', resourceLink(route, 'queues', job.queue)],
    ['Schedule', job.scheduleId && resourceLink(route, 'schedules', job.scheduleId)],
    ['Attempts', maxAttempts < 0 ? 'no limit' : (attemptCount ?? 'not set')],
    ['Waits', waits.map(length).join(', ')],
    ['First backoff', length(minBackoff)],
    ['Longest backoff', length(maxBackoff)],
    ['Retries for', length(maxAge)],
    ['Timeout', length(template.attemptTimeout) || 'not set'],
    ['Expires if late by', length(template.startDeadline)],
    ['Delivery', isOnce ? 'at most once' : 'at least once'],
    ['Priority', template.priority],
    ['Concurrency key', template.concurrencyKey],
    ['Labels', pairLines(template.labels).join(', ')],
    ['Failure handler', hasFailureHandler ? 'yes' : 'none'],
    ['Changed', absoluteTime(job.updateTime)],
  ])
  const note = 'What the job does not set comes from its queue. A producer can override both.'
  return h('div', { class: 'stack' }, rows, h('p', { class: 'note' }, note))
}
