// Finds two kinds of entries for the problem list: pauses that delay tasks now or will do so, and
// delays that the forecast predicts.

import { clusterPauseInForce, type PauseInfo, refusesWrites } from '#engine/catalog/cluster-pause'
import { isPaused } from '#engine/catalog/queue-record'
import { timestampMs } from '#engine/kernel/wire-time'
import { joinKey, splitKey } from '#machine'
import { formatCount, type Problem, formatRoughDuration, joinSentences } from './problem.ts'
import { hasBegun, queueSubject } from './queue-problems.ts'
import type { ProblemInputs } from './scene.ts'

const formatPauseReason = (pause: PauseInfo | null): string | false =>
  pause !== null && pause.reason !== '' && `Reason: ${pause.reason}`

export function findPausedCluster({ table, nowMs }: ProblemInputs): Problem[] {
  const pause = clusterPauseInForce(table, nowMs)
  if (pause === null) return []
  const words = () => ({
    title: 'the cluster is paused',
    detail: joinSentences(
      'No task starts.',
      refusesWrites(table) && 'Writes are refused.',
      formatPauseReason(pause),
    ),
    remedy: 'Resume it.',
    command: 'cluster resume',
  })
  return [
    {
      namespace: '',
      id: 'cluster-paused',
      kind: 'CLUSTER_PAUSED',
      severity: 'CRITICAL',
      subjectKind: 'cluster',
      subject: '',
      count: 0,
      sinceMs: timestampMs(pause.pauseTime),
      words,
    },
  ]
}

export function findPausedNamespace(namespace: string, { view, survey }: ProblemInputs): Problem[] {
  if (view.namespace(namespace)?.message.paused !== true) return []
  const queues = [...survey.queuesOf(namespace).values()]
  const count = queues.reduce((sum, { dueCount }) => sum + dueCount, 0)
  const words = () => ({
    title: `namespace ${namespace} is paused`,
    detail: joinSentences(
      'None of its tasks start.',
      count > 0 && `${formatCount(count, 'is', 'are')} due.`,
    ),
    remedy: 'Resume it.',
    command: `ns update ${namespace} --no-paused`,
  })
  return [
    {
      namespace,
      id: 'namespace-paused',
      kind: 'NAMESPACE_PAUSED',
      severity: 'CRITICAL',
      subjectKind: 'namespace',
      subject: namespace,
      count,
      words,
    },
  ]
}

/**
 * Finds paused queues in all namespaces. A pause is a problem only if tasks are waiting for it or
 * are predicted to.
 */
export function findPausedQueues({ view, survey, forecast, nowMs }: ProblemInputs): Problem[] {
  return view.storedQueues().flatMap(({ message }): Problem[] => {
    if (!isPaused(message, nowMs)) return []
    const { namespace, queueId: id, pause } = message
    const { lateMs = 0, dueCount = 0 } = survey.queuesOf(namespace).get(id) ?? {}
    const ahead = forecast.get(joinKey(namespace, id))?.find((period) => period.isPaused)
    if (lateMs === 0 && ahead === undefined) return []
    const count = lateMs > 0 ? dueCount : Math.round(ahead?.taskCount ?? 0)
    const words = () => {
      const inMs = Math.max(0, (ahead?.fromMs ?? 0) - nowMs)
      const when = inMs < 60_000 ? '' : `, starting in ${formatRoughDuration(inMs)}`
      const waiting =
        lateMs > 0
          ? `${formatCount(count, 'due task waits', 'due tasks wait')}.`
          : `${formatCount(count, 'task')} will wait for it${when}.`
      return {
        title: `queue ${id} is paused`,
        detail: joinSentences(waiting, formatPauseReason(pause)),
        remedy: 'Resume it, or acknowledge the pause if it is planned.',
        command: `queue resume ${id}`,
      }
    }
    return [
      {
        ...queueSubject({ namespace, id }, 'queue-paused'),
        kind: 'QUEUE_PAUSED',
        severity: lateMs > 0 ? 'ERROR' : 'WARNING',
        count,
        sinceMs: timestampMs(pause?.pauseTime),
        words,
      },
    ]
  })
}

/**
 * Reports the worst predicted delay of each queue, each namespace and the cluster. Delays that are
 * caused by a pause are left out.
 */
export function findPredictedDelays(scene: ProblemInputs): Problem[] {
  return [...scene.forecast].flatMap(([scope, periods]): Problem[] => {
    const worst = periods.find((period) => !period.isPaused && period.untilMs > scene.nowMs)
    if (worst === undefined) return []
    const { namespace, id } = scope === '' ? { namespace: '', id: '' } : splitKey(scope)
    const subjectKind = id !== '' ? 'queue' : namespace !== '' ? 'namespace' : 'cluster'
    const subject = id || namespace
    // Every tenant can see cluster-wide problems, so these must not reveal others' task counts.
    const count = scope === '' ? 0 : Math.round(worst.taskCount)
    const isNow = hasBegun(worst, scene)
    const words = () => {
      const tasks =
        scope === '' ? 'tasks' : `${formatCount(count, 'task')} of ${subjectKind} ${subject}`
      const rate = Number(worst.capacity.rate.toPrecision(3))
      const when = isNow
        ? 'More is due'
        : `In ${formatRoughDuration(worst.fromMs - scene.nowMs)}, more falls due`
      return {
        title: `${tasks} will start up to ${formatRoughDuration(worst.delayMs)} late`,
        detail: `${when} than can start on time, at ${rate} a second.`,
        remedy: 'Raise the limit, or spread the work with jitter.',
        command: id === '' ? 'forecast' : `forecast --queue ${id}`,
      }
    }
    return [
      {
        namespace,
        id: id === '' ? 'forecast-late' : `forecast-late/${id}`,
        kind: 'FORECAST_LATE',
        severity: 'WARNING',
        subjectKind,
        subject,
        queue: id,
        count,
        sinceMs: worst.fromMs,
        causes: isNow ? [joinKey(namespace, `late/${id}`)] : [],
        words,
      },
    ]
  })
}
