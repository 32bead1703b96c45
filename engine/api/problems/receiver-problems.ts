// Finds the entries of the problem list that concern receivers: webhook hosts and brokers that are
// unreachable, failing, partly slow or throttling requests, and URLs that have been disabled.

import { targetCodec } from '#engine/catalog/disabled-targets'
import { timestampMs } from '#engine/kernel/wire-time'
import { receiverLimits, type ReceiverStats } from '#engine/dispatch/admissions/receiver-stats'
import { joinKey, namespaceOf } from '#machine'
import { classifyReceiver } from '../tasks/reads/receiver-list.ts'
import { formatCount, type Problem, formatRoughDuration, joinSentences } from './problem.ts'
import type { ProblemInputs } from './scene.ts'
import { earliest, laterSample, targetOfHost } from './survey.ts'

const window = formatRoughDuration(receiverLimits.windowMs)
/** How long a failing receiver stays a problem if no task waits for it. */
const unusedAfterMs = 60_000

export function findFailingReceivers(
  namespace: string,
  { survey, nowMs }: ProblemInputs,
): Problem[] {
  return survey.receiversOf(namespace).flatMap((stats): Problem[] => {
    const { host, attemptCount, failureCount, lastError, lastFailureMs } = stats
    const trouble = describeTrouble(stats)
    if (trouble === undefined) return []
    const queues = [...survey.queuesOf(namespace).values()]
    const retrying = queues.filter(({ retryingSample }) => retryingSample?.target === host)
    const count = Math.max(
      stats.waitingCount,
      retrying.reduce((sum, queue) => sum + queue.retrying, 0),
    )
    // The statistics remember failures for much longer than they matter, for example after the
    // tasks have moved to another host. A queue has only one sample, so `count` can miss retries.
    const isUnused = count === 0 && queues.every((queue) => queue.retrying === 0)
    if (isUnused && trouble.stopsWork && nowMs - lastFailureMs > unusedAfterMs) return []
    // Prefer a sample from a stored attempt, because it includes the response body.
    const stored = retrying
      .map(({ retryingSample }) => retryingSample)
      .reduce(laterSample, undefined)
    const seen = { target: host, error: lastError, response: '', atMs: lastFailureMs }
    const words = () => ({
      title: `${host} ${trouble.text}`,
      detail: joinSentences(
        count > 0 && `${formatCount(count, 'task waits', 'tasks wait')}.`,
        failureCount > 0 &&
          `${failureCount} of ${formatCount(attemptCount, 'attempt')} failed ` +
            `in the last ${window}.`,
      ),
      remedy:
        count > 0
          ? 'Fix the receiver. Waiting tasks resume automatically, but dead letters need a retry.'
          : 'Fix the receiver, and then retry the tasks that have failed.',
      command: 'target receivers',
    })
    // If no task waits for the receiver, show only the dead letters that it caused.
    const dead = count > 0 ? [] : queues.filter(({ deadSample }) => deadSample?.target === host)
    return [
      {
        namespace,
        id: `receiver-down/${host}`,
        kind: 'RECEIVER_DOWN',
        severity: count > 0 && trouble.stopsWork ? 'ERROR' : 'WARNING',
        subjectKind: 'receiver',
        subject: host,
        count,
        sinceMs:
          stats.openSinceMs ||
          retrying.map(({ firstRetryMs }) => firstRetryMs).reduce(earliest, undefined),
        sample:
          stored !== undefined && (stored.error === lastError || lastError === '') ? stored : seen,
        causes: dead.map(({ id }) => joinKey(namespace, `dead-letters/${id}`)),
        words,
      },
    ]
  })
}

function describeTrouble(stats: ReceiverStats): { text: string; stopsWork: boolean } | undefined {
  const { failingRoutes = [], errorRoutes = [], slowRoutes = [] } = stats
  const state = classifyReceiver(stats, 0)
  if (state === 'RECEIVER_STATE_CIRCUIT_OPEN')
    return { text: `does not answer${formatRoutes(failingRoutes)}`, stopsWork: true }
  if (state === 'RECEIVER_STATE_THROTTLED')
    return { text: `is overloaded${formatRoutes(failingRoutes)}`, stopsWork: false }
  if (state === 'RECEIVER_STATE_FAILING' || errorRoutes.length > 0)
    return {
      text: `is failing${formatRoutes([...failingRoutes, ...errorRoutes])}`,
      stopsWork: true,
    }
  if (slowRoutes.length === 0) return undefined
  return { text: `is slow${formatRoutes(slowRoutes)}`, stopsWork: false }
}

const routesShownMax = 3

function formatRoutes(routes: readonly string[]): string {
  const names = [...new Set(routes)].sort()
  if (names.every((name) => name === '/')) return ''
  const more = names.length > routesShownMax ? ` and ${names.length - routesShownMax} more` : ''
  return ` at ${names.slice(0, routesShownMax).join(', ')}${more}`
}

/** Finds disabled URLs in all namespaces, and reports one problem per namespace and host. */
export function findDisabledTargets({ table }: ProblemInputs): Problem[] {
  if (table.countOf('disabledTarget') === 0) return []
  const targets = table.list('disabledTarget').map(({ key, value }) => {
    const target = targetCodec.decode(value)
    return { ...target, namespace: namespaceOf(key), host: targetOfHost(target.url) }
  })
  const groups = Map.groupBy(targets, ({ namespace, host }) => joinKey(namespace, host))
  return [...groups.values()].map((all): Problem => {
    const { namespace = '', host = '', reason = '' } = all[0] ?? {}
    const words = () => ({
      title: `${host} has ${formatCount(all.length, 'disabled URL')}`,
      detail: joinSentences(
        'Their tasks fail without an attempt.',
        reason !== '' && `Reason: ${reason}`,
      ),
      remedy: 'Enable them, or stop creating tasks for them.',
      command: 'target list',
    })
    return {
      namespace,
      id: `target-disabled/${host}`,
      kind: 'TARGET_DISABLED',
      severity: 'WARNING',
      subjectKind: 'receiver',
      subject: host,
      count: all.length,
      sinceMs: Math.min(...all.map(({ disableTime }) => timestampMs(disableTime) ?? 0)),
      words,
    }
  })
}
