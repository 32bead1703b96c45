// The list of the jobs that applications have declared, and how each is doing.

import { type ComponentChildren, h } from 'preact'
import { path } from '#web/api/api'
import {
  type Column,
  empty,
  loaded,
  page,
  relativeTime,
  table,
  toolbar,
} from '#web/controls/controls'
import { breakable } from '#web/elements/inline'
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
import { searchField } from '#web/controls/paged'
import { listAll, useFresh, withDescription } from '#web/resources/resource-list'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { WaitingDeploys } from '../workers/waiting-deploys.ts'

export function Jobs({ route }: PageProps): ComponentChildren {
  const at = path`/v1/namespaces/${route.namespace}/jobs`
  const live = useFresh(at, jobPollMs, () => listAll<Job>(at, 'jobs'))
  const wanted = (route.query['name'] ?? '').toLowerCase()
  const isWanted = ({ jobId, application, queue }: Job): boolean =>
    [jobId, application, queue].some((name = '') => name.toLowerCase().includes(wanted))
  const none =
    wanted === ''
      ? empty('No jobs', 'An application declares its jobs when its worker starts.')
      : empty('No matching jobs')
  return page(
    { title: 'Jobs', lead: 'Failure rate and duration are those of the tasks that ended last.' },
    null,
    h(WaitingDeploys, { route }),
    toolbar(searchField(route, 'name', 'Job, application or queue')),
    loaded(live, (jobs) => {
      const byName = Map.groupBy(jobs, ({ jobId }) => jobId)
      const isShared = ({ jobId }: Job): boolean => (byName.get(jobId)?.length ?? 0) > 1
      const keyOf = (job: Job) => (isShared(job) ? `${job.jobId} ${job.application}` : job.jobId)
      const list = table(jobs.filter(isWanted), { keyOf, none }, buildColumns(route, isShared))
      return h('div', { class: 'card' }, list)
    }),
  )
}

/** `isShared` says whether another application has a job of the same name. */
function buildColumns(route: Route, isShared: (job: Job) => boolean): Column<Job>[] {
  const name = (job: Job): ComponentChildren => {
    const { jobId: id = '', application = '', queue } = job
    const query = isShared(job) ? { application } : {}
    const link = h('a', { href: linkTo(route, { id, query }) }, breakable(id))
    return withDescription(link, `${application}, queue ${queue}`)
  }
  const counts = jobCounts.map((one) => {
    const cell = (job: Job): ComponentChildren => {
      const text = formatJobCount(job, one)
      if (text === '0') return h('span', { class: 'figure zero' }, text)
      const href = linkToJobTasks(route, job.jobId, one.states)
      return h('a', { class: `figure ${one.tone}`, href }, text)
    }
    return { title: one.name, isNumber: true, cell }
  })
  const rate = (job: Job): ComponentChildren => {
    const reason = explainFailureRate(job)
    return [formatFailureRate(job), reason && h('div', { class: 'note' }, reason)]
  }
  return [
    { title: 'Job', isLong: true, cell: name },
    { title: 'Workers', cell: renderWorkers },
    ...counts,
    { title: 'Failure rate', isNumber: true, cell: rate },
    { title: 'Duration', isNumber: true, cell: formatDuration },
    { title: 'Next run', cell: ({ nextRunTime }) => relativeTime(nextRunTime) },
  ]
}
