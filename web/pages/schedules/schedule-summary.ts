// The top of a schedule's page, with warnings about pauses and failures, and the schedule's
// statistics.

import { type ComponentChildren, h } from 'preact'
import { apiEvents, get, path } from '#web/api/api'
import { callout, pauseText, resourceLink, tile, tiles, relativeTime } from '#web/controls/controls'
import { count, formatSpan, formatEnum } from '#web/text/format'
import { useEvent, useLive } from '#web/api/live'
import type { Schedule, Task } from '#web/messages'
import { pauseQueueButton } from '../queues/queue-actions.ts'
import { linkTo } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { plural } from '#web/text/wording'
import { failuresText, runDurationMs, skippedText } from './run-figures.ts'

interface SummaryProps extends PageProps {
  readonly schedule: Schedule
  /** The recent runs, newest first. */
  readonly runs: readonly Task[]
  /** Whether there may be older runs than those in `runs`. */
  readonly isCut: boolean
}

export function ScheduleSummary(props: SummaryProps): ComponentChildren {
  const { route, schedule, runs } = props
  const { pause } = schedule
  const failures = failuresText(schedule, runs)
  const failed = runs.find(({ state }) => state === 'TASK_STATE_FAILED')
  const href = linkTo(route, { page: 'tasks', id: failed?.taskId ?? '' })
  const why = failed?.lastError?.message ?? schedule.stats?.lastFailure?.errorMessage
  return [
    pause && callout('warn', ['Its runs are skipped while it is paused: ', pauseText(pause)]),
    h(PausedQueue, props),
    failures &&
      callout(
        'bad',
        `${failures}${why ? `: ${why}` : '.'}`,
        failed && !failed.remembered && h('a', { class: 'button', href }, 'Open the run'),
      ),
    h(Figures, props),
  ]
}

function PausedQueue({ route, session, schedule }: SummaryProps): ComponentChildren {
  const id = schedule.taskTemplate?.queue || 'default'
  const at = path`/v1/namespaces/${route.namespace}/queues/${id}`
  const { value, reload } = useLive(`pause of ${at}`, 5_000, (signal) =>
    get<'GetQueueResponse'>(at, {}, signal),
  )
  useEvent(apiEvents, 'changed', reload)
  const { queue } = value ?? {}
  const hasEnded = schedule.state === 'SCHEDULE_STATE_COMPLETED'
  if (queue?.state !== 'QUEUE_STATE_PAUSED' || hasEnded) return null
  return callout(
    'warn',
    [
      'Its queue ',
      resourceLink(route, 'queues', id),
      ' is paused, so no run starts: ',
      pauseText(queue.pause),
    ],
    session.mayCall('QueueService/ResumeQueue', route.namespace) && pauseQueueButton(queue),
  )
}

function Figures({ route, schedule, runs, isCut }: SummaryProps): ComponentChildren {
  const { stats = {}, nextRunTime } = schedule
  const only = (states: string): string => linkTo(route, { id: route.id, query: { states } })
  const recovered = Math.min(useRecoveredCount(schedule, runs), Number(stats.failedCount ?? 0))
  const completed = Number(stats.completedCount ?? 0) + recovered
  const failed = Number(stats.failedCount ?? 0) - recovered
  const [most] = (stats.skipped ?? []).toSorted((a, b) => Number(b.count) - Number(a.count))
  const mostly = most && `mostly: ${formatEnum(most.reason, 'SKIP_REASON')}`
  const durations = runs.flatMap((run) => runDurationMs(run) ?? []).sort((a, b) => a - b)
  const median = durations[Math.floor(durations.length / 2)]
  const retried = recovered > 0 && `${count(recovered)} more succeeded when retried`
  return tiles(
    tile('', 'Next run', relativeTime(nextRunTime)),
    tile(
      only('COMPLETED'),
      'Completed',
      count(completed),
      '',
      `of ${plural(stats.runCount, 'run')}`,
    ),
    tile(only('FAILED'), 'Failed', count(failed), failed > 0 ? 'bad' : '', retried),
    stats.expiredCount && tile(only('EXPIRED'), 'Expired', count(stats.expiredCount), 'bad'),
    tile(only('SKIPPED'), 'Skipped', skippedText(schedule, runs, isCut), '', mostly),
    tile('', 'Last success', relativeTime(stats.lastSuccess?.endTime)),
    tile('', 'Last failure', relativeTime(stats.lastFailure?.endTime)),
    tile('', 'Usual duration', median === undefined ? '–' : formatSpan(median)),
  )
}

/**
 * Counts the failed runs that succeeded after a manual retry. The schedule's own count lacks those
 * below feature level 13, so the stored tasks are counted too. That is a scan, and is done rarely.
 */
function useRecoveredCount(
  { namespace = '', scheduleId = '', stats }: Schedule,
  runs: readonly Task[],
): number {
  const retried = runs.flatMap(({ redriveCount, state }) => (redriveCount ? [state] : []))
  const at = path`/v1/namespaces/${namespace}/tasks:count`
  const query = {
    'filter.scheduleId': scheduleId,
    'filter.states': 'TASK_STATE_COMPLETED',
    'filter.triggerSources': 'TRIGGER_SOURCE_REDRIVE',
  }
  const hasFailed = stats?.failedCount !== undefined
  const key = JSON.stringify([at, query, hasFailed, retried])
  const { value = 0 } = useLive(key, 30_000, async (signal) =>
    hasFailed ? Number((await get<'CountTasksResponse'>(at, query, signal)).count ?? 0) : 0,
  )
  return Math.max(value, Number(stats?.recoveredCount ?? 0))
}
