// Table columns and the detail view of declared jobs.

import type { Message } from '#proto/fields'
import { type CellFormatter, defineKind, type Details, type MessageKind } from '../output/output.ts'
import { duration, enumName, formatCallback, map, text } from './task-kinds.ts'

type Job = Message<'DeclaredJob'>
type Counted = 'waitingCount' | 'runningCount' | 'failedCount'

export const jobKind: MessageKind = defineKind('DeclaredJob', {
  name: 'job',
  plural: 'jobs',
  idField: 'jobId',
  columns: [
    { header: 'JOB', cell: (job) => text(job.jobId) },
    { header: 'QUEUE', cell: (job) => text(job.queue) },
    { header: 'WAITING', cell: (job) => formatCount(job, 'waitingCount') },
    { header: 'RUNNING', cell: (job) => formatCount(job, 'runningCount') },
    { header: 'FAILED', cell: (job) => formatCount(job, 'failedCount') },
    { header: 'FAILURE RATE', cell: formatFailureRate },
    { header: 'DURATION', cell: (job) => duration(job.stats?.meanDuration) },
    { header: 'NEXT RUN', cell: (job, show) => show.time(job.nextRunTime) },
    { header: 'WORKERS', cell: formatWorkers },
    { header: 'APPLICATION', wide: true, cell: (job) => text(job.application) },
    { header: 'SCHEDULE', wide: true, cell: (job) => text(job.scheduleId) },
    { header: 'CHANGED', wide: true, cell: (job, show) => show.time(job.updateTime) },
  ],
  details: jobDetails,
})

function formatCount({ stats }: Job, field: Counted): string {
  return `${text(stats?.[field] ?? 0)}${stats?.lowerBound === true ? '+' : ''}`
}

function formatFailureRate({ stats }: Job): string {
  if (!stats?.recentCount) return ''
  const percent = 100 * (stats.failureRate ?? 0)
  return `${percent > 0 && percent < 1 ? '<1' : Math.round(percent)}% of ${stats.recentCount}`
}

function formatWorkers({ workerCount, removed }: Job, show: CellFormatter): string {
  const count = workerCount ? text(workerCount) : show.colour('red', 'none')
  return removed === true ? `${count} (job removed)` : count
}

function describeRetryPolicy(policy: Message<'RetryPolicy'>): string {
  const parts = {
    attempts: text(policy.maxAttempts),
    waits: (policy.waits ?? []).map(duration).join(', '),
    'max age': duration(policy.maxAge),
    'min backoff': duration(policy.minBackoff),
    'max backoff': duration(policy.maxBackoff),
    multiplier: text(policy.backoffMultiplier),
    jitter: text(policy.jitter),
    'ignore Retry-After': text(policy.ignoreRetryAfter),
    'max Retry-After': duration(policy.maxRetryAfter),
    rules: text(policy.rules),
  }
  const given = Object.entries(parts).filter(([, value]) => value !== '')
  return given.map(([name, value]) => `${name} ${value}`).join('; ')
}

function jobDetails(job: Job, show: CellFormatter): Details {
  const { taskTemplate: policy = {}, hasFailureHandler, inputSchema } = job.declaration ?? {}
  const ofQueue = "the queue's"
  return [
    ['job', text(job.jobId)],
    ['namespace', text(job.namespace)],
    ['application', text(job.application)],
    ['queue', text(job.queue)],
    ['workers', formatWorkers(job, show)],
    ['waiting', formatCount(job, 'waitingCount')],
    ['running', formatCount(job, 'runningCount')],
    ['failed', formatCount(job, 'failedCount')],
    ['failure rate', formatFailureRate(job)],
    ['mean duration', duration(job.stats?.meanDuration)],
    ['schedule', text(job.scheduleId)],
    ['next run', show.time(job.nextRunTime)],
    ['retries', describeRetryPolicy(policy.retryPolicy ?? {}) || ofQueue],
    ['attempt timeout', duration(policy.attemptTimeout) || ofQueue],
    ['start deadline', duration(policy.startDeadline)],
    ['guarantee', enumName('DELIVERY_GUARANTEE_', policy.deliveryGuarantee)],
    ['priority', text(policy.priority)],
    ['concurrency key', text(policy.concurrencyKey)],
    ['labels', map(policy.labels)],
    ['callbacks', (policy.callbacks ?? []).map(formatCallback).join(', ')],
    ['failure handler', hasFailureHandler === true ? `${text(job.jobId)}:failure` : ''],
    ['input schema', text(inputSchema)],
    ['changed', show.time(job.updateTime)],
  ]
}
