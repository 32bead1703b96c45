// Formats a job's statistics and links for the list of jobs and for the job's own page.

import type { ComponentChildren } from 'preact'
import { pill } from '#web/controls/controls'
import { count, durationMs, formatSpan, shortCount } from '#web/text/format'
import type { Message } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'
import { plural } from '#web/text/wording'

export type Job = Message<'DeclaredJob'>

/** Reading jobs makes the server count tasks in every shard, so their pages poll rarely. */
export const jobPollMs = 5_000

/** The three counts of a job, with the task states that each includes. */
export const jobCounts = [
  {
    name: 'Waiting',
    field: 'waitingCount',
    states: 'PENDING,READY,RETRYING,SNOOZED,SLEEPING,WAITING',
    tone: '',
  },
  { name: 'Running', field: 'runningCount', states: 'CLAIMED,RUNNING', tone: '' },
  { name: 'Failed', field: 'failedCount', states: 'FAILED', tone: 'bad' },
] as const

type JobCount = (typeof jobCounts)[number]

export function formatJobCount({ stats }: Job, { field }: JobCount): string {
  return stats === undefined ? '?' : shortCount(stats[field]) + (stats.lowerBound ? '+' : '')
}

/** Returns the URL of a job's tasks. Failed ones are shown by cause, where they can be retried. */
export function linkToJobTasks(route: Route, jobId = '', states = ''): string {
  const filter = { target: jobId, kind: 'worker' }
  return states === 'FAILED'
    ? linkTo(route, { page: 'failures', query: { ...filter, range: 'all' } })
    : linkTo(route, { page: 'tasks', query: { ...filter, states } })
}

/** Never rounds to 0% or 100%, which would say that all tasks had the same outcome. */
export function formatFailureRate({ stats }: Job): string {
  if (!stats?.recentCount) return '–'
  const percent = 100 * (stats.failureRate ?? 0)
  return percent > 0 && percent < 1 ? '<1%' : `${Math.floor(percent + 1e-9)}%`
}

/** Explains a rate of 0% beside dead letters, which are counted whatever their age. */
export function explainFailureRate({ stats }: Job): string | undefined {
  const isOdd = stats?.failedCount && stats.recentCount && !stats.failureRate
  return isOdd ? `of the last ${count(stats.recentCount)}; not of older failures` : undefined
}

export function formatDuration({ stats }: Job): string {
  return stats?.meanDuration === undefined ? '–' : formatSpan(durationMs(stats.meanDuration))
}

/** Says whether anybody can run the job. It is an error only if tasks are waiting for that. */
export function renderWorkers({ removed, workerCount = 0, stats }: Job): ComponentChildren {
  if (workerCount > 0) return pill(plural(workerCount, 'worker'), 'good')
  return pill(removed ? 'removed' : 'no worker', stats?.waitingCount ? 'bad' : 'warn')
}
