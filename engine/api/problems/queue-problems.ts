// Finds the entries of the problem list that concern a queue: dead letters, failing attempts,
// missing or stuck workers, and late tasks.

import { durationMs } from '#engine/kernel/wire-time'
import type { BlockReason } from '#engine/leader/reports/wait-reason'
import { joinKey } from '#machine'
import { lateDefaultMs } from '../forecast/prediction.ts'
import type { ListedWorker } from '../workers/list-workers.ts'
import { takesFrom } from '../workers/worker-versions.ts'
import {
  formatCount,
  formatNames,
  type Problem,
  formatRoughDuration,
  joinSentences,
} from './problem.ts'
import type { ProblemInputs } from './scene.ts'
import { type QueueTotals, targetOfHost } from './survey.ts'
import { describeDuration } from '../service/time-words.ts'

/** A missing worker is reported only after this time, which allows for a restart or a new poll. */
const workerGraceMs = 5_000
/** A queue without any worker gets longer, because an autoscaler may be starting the first one. */
const firstWorkerGraceMs = lateDefaultMs

const stuckRemedy =
  'Restart the worker if the handler hangs. If it only needs longer than its timeout, let it ' +
  'finish and raise that timeout, because a restart begins the work again.'

export const queueSubject = (
  { namespace, id }: Pick<QueueTotals, 'namespace' | 'id'>,
  name: string,
) => ({ namespace, id: `${name}/${id}`, subjectKind: 'queue', subject: id, queue: id }) as const

export function findDeadLetters(queue: QueueTotals, { criteria }: ProblemInputs): Problem[] {
  const { id, dead, settled, deadSample: sample } = queue
  if (dead < criteria.deadLettersMin) return []
  const how = sample?.isOfWait ? 'because of tasks that it waited for' : `at ${sample?.target}`
  const words = () => ({
    title: `${formatCount(dead, 'dead letter')} in queue ${id}`,
    detail: joinSentences(
      sample && `${dead === 1 ? 'It' : 'The latest'} failed ${how}.`,
      settled > 0 && `Reruns have done the work of ${settled.toLocaleString('en')} more.`,
    ),
    remedy: sample?.isOfWait
      ? 'Fix and retry those tasks; "schedctl task explain" names them.'
      : 'Fix the cause, then retry or delete them.',
    command: `dlq list --queue ${id}`,
    brief: `${dead} dead letter${dead === 1 ? '' : 's'}`,
  })
  const sinceMs = queue.firstDeadMs
  const named = queueSubject(queue, 'dead-letters')
  return [
    { ...named, kind: 'DEAD_LETTERS', severity: 'ERROR', count: dead, sinceMs, sample, words },
  ]
}

export function findFailingAttempts(queue: QueueTotals, { criteria }: ProblemInputs): Problem[] {
  const { namespace, id, started, failed, retrying, blockedHost } = queue
  const latest = retrying > 0 ? queue.retryingSample : queue.deadSample
  const sample = latest?.isOfWait ? undefined : latest
  // Failures can outnumber starts, since an attempt may have started before the last minute.
  const attempts = Math.max(started, failed)
  const isMostlyFailing = failed * 100 >= attempts * criteria.failurePercentMin
  const isFailing = failed >= criteria.failuresMin && isMostlyFailing
  // Retry backoff makes failures rare long before the receiver recovers. So a queue that was
  // failing keeps its problem while tasks wait for a retry and too few attempts succeed.
  const isUnproven =
    retrying > 0 && isMostlyFailing && (criteria.wasFailing?.(id) ?? sample !== undefined)
  if (!isFailing && !isUnproven && blockedHost === '') return []
  const words = () => {
    const lately =
      failed > 0 &&
      `${failed} of ${attempts} attempt${attempts === 1 ? '' : 's'} failed in the last minute`
    return {
      title:
        retrying > 0
          ? `${formatCount(retrying, 'task')} of queue ${id} failed and will be retried`
          : `the attempts of queue ${id} fail`,
      detail: joinSentences(
        lately && `${lately}.`,
        sample && `The latest failed at ${sample.target}.`,
      ),
      remedy: joinSentences(
        'Fix the receiver or the handler before the tasks run out of attempts.',
        retrying === 0 &&
          blockedHost === '' &&
          'No task waits for a retry now. This covers the last minute, and clears by itself ' +
            'once attempts stop failing.',
      ),
      command: `task list --queue ${id} --state retrying`,
      brief: [
        blockedHost !== '' && `${blockedHost} does not answer`,
        lately,
        retrying > 0 && `${retrying} task${retrying === 1 ? '' : 's'} waiting for a retry`,
      ]
        .filter(Boolean)
        .join('; '),
    }
  }
  const target = blockedHost === '' ? sample?.target : targetOfHost(blockedHost)
  const causes = [joinKey(namespace, `receiver-down/${target}`)]
  if (retrying === 0) causes.push(joinKey(namespace, `dead-letters/${id}`))
  return [
    {
      ...queueSubject(queue, 'attempts-failing'),
      kind: 'ATTEMPTS_FAILING',
      severity: Math.max(failed, retrying) >= criteria.failuresMin ? 'ERROR' : 'WARNING',
      count: retrying || failed,
      weight: failed,
      sinceMs: queue.firstRetryMs,
      sample,
      causes,
      words,
    },
  ]
}

const workersOf = ({ namespace, id }: QueueTotals, { survey }: ProblemInputs): ListedWorker[] =>
  survey.workersOf(namespace).filter((one) => !one.draining && takesFrom(one, id))

export function findMissingWorkers(queue: QueueTotals, scene: ProblemInputs): Problem[] {
  const { id, lateMs } = queue
  if (queue.handlers.size === 0 || lateMs < workerGraceMs) return []
  const workers = workersOf(queue, scene)
  if (workers.length === 0 && lateMs < firstWorkerGraceMs) return []
  const missing = [...queue.handlers].filter(
    ([name]) =>
      !workers.some(({ handlers }) => !name || handlers.length === 0 || handlers.includes(name)),
  )
  if (missing.length === 0) return []
  const count = missing.reduce((sum, [, waiting]) => sum + waiting, 0)
  const words = () => {
    const names = missing.map(([name]) => name).filter(Boolean)
    const needed = `${names.length === 1 ? 'handler' : 'handlers'} ${formatNames(names.sort())}`
    const offered = [...new Set(workers.flatMap(({ handlers }) => handlers))].sort()
    const waiting = formatCount(count, 'due task waits', 'due tasks wait')
    const isAbsent = workers.length === 0
    return {
      title: isAbsent ? `queue ${id} has no worker` : `no worker of queue ${id} has the ${needed}`,
      detail: isAbsent
        ? `${waiting}${names.length === 0 ? '' : ` for the ${needed}`}.`
        : `${waiting}. Its workers have ${formatNames(offered)}.`,
      remedy: isAbsent
        ? 'Start a worker.'
        : 'Start a worker that has it, or correct the name, also in the tasks that wait.',
      command: 'worker list',
    }
  }
  const sinceMs = scene.nowMs - lateMs
  const causes = pauseProblemKeys(queue)
  return [
    {
      ...queueSubject(queue, 'no-worker'),
      kind: 'NO_WORKER',
      severity: 'ERROR',
      count,
      sinceMs,
      causes,
      words,
    },
  ]
}

const holdWords: Readonly<Partial<Record<BlockReason, string>>> = {
  QUEUE_RATE: "the queue's rate limit",
  QUEUE_CONCURRENCY: "the queue's concurrency limit",
  KEY_RATE: "a key's rate limit",
  KEY_CONCURRENCY: "a key's concurrency limit",
  KEY_PAUSED: 'a paused key',
  KEY_THROTTLED: 'a throttled key',
  HOST_RATE: "a host's rate limit",
  ARCHIVE: 'the continuous backup',
  HOST_CONCURRENCY: "a host's concurrency limit",
  HOST_BUSY: 'a slow receiver',
  HOST_THROTTLED: 'a receiver that asked to slow down',
  CIRCUIT_OPEN: 'a receiver that does not answer',
  NAMESPACE: "the namespace's quota",
  ORDERING: 'earlier tasks with their ordering key',
}

export function findLateTasks(queue: QueueTotals, scene: ProblemInputs): Problem[] {
  const { namespace, id, lateMs, dueCount: count } = queue
  if (lateMs === 0) return []
  const lateAfterMs =
    scene.criteria.lateAfterMs ??
    (durationMs(scene.view.queue(namespace, id)?.message.overdueAfter) || lateDefaultMs)
  if (lateMs <= lateAfterMs) return []
  const words = () => {
    const holds = [...queue.limitedBy].flatMap((reason) => holdWords[reason] ?? [])
    if (queue.handlers.size > 0) holds.push('a lack of free workers')
    const stuck = workersOf(queue, scene).find(({ overdueCount = 0 }) => overdueCount > 0)
    const ahead = scene.forecast
      .get(joinKey(namespace, id))
      ?.find((period) => hasBegun(period, scene))
    return {
      title: `queue ${id} is ${formatRoughDuration(lateMs)} behind`,
      detail: joinSentences(
        count > 0 && `${formatCount(count, 'due task waits', 'due tasks wait')}.`,
        holds.length > 0 && `Held back by ${formatNames(holds)}.`,
        ahead &&
          `By the forecast, tasks will start up to ${formatRoughDuration(ahead.delayMs)} late.`,
      ),
      remedy: stuck
        ? `Worker ${stuck.workerId} has a handler that ignores its abort. ${stuckRemedy}`
        : chooseRemedyForHolds(queue),
      command: `queue stats ${id}`,
      brief: `a task has been due for ${describeDuration(lateMs - (lateMs % 1_000))}`,
    }
  }
  return [
    {
      ...queueSubject(queue, 'late'),
      kind: 'LATE',
      severity: 'WARNING',
      count,
      weight: lateMs,
      sinceMs: scene.nowMs - lateMs,
      causes: [...pauseProblemKeys(queue), ...blockingProblemKeys(queue, scene)],
      words,
    },
  ]
}

function chooseRemedyForHolds({ limitedBy, handlers }: QueueTotals): string {
  const isReceiver = (reason: BlockReason): boolean =>
    reason === 'CIRCUIT_OPEN' || reason === 'HOST_THROTTLED'
  return limitedBy.size > 0 && handlers.size === 0 && [...limitedBy].every(isReceiver)
    ? 'Fix the receiver, or give it more capacity.'
    : 'Raise the limit that holds it back, or add capacity.'
}

export const hasBegun = (
  period: { readonly fromMs: number; readonly isPaused: boolean },
  { nowMs }: ProblemInputs,
): boolean => !period.isPaused && period.fromMs <= nowMs

const pauseProblemKeys = ({ namespace, id }: QueueTotals): string[] => [
  '/cluster-paused',
  joinKey(namespace, 'namespace-paused'),
  joinKey(namespace, `queue-paused/${id}`),
]

/**
 * Lists the keys of problems that could fully explain why the queue is late. The list is empty if a
 * limit also holds tasks back, because those tasks would be late anyway.
 */
function blockingProblemKeys(queue: QueueTotals, scene: ProblemInputs): string[] {
  const { namespace, id, blockedHost, limitedBy } = queue
  if ([...limitedBy].some((reason) => reason !== 'CIRCUIT_OPEN')) return []
  const stoppers = [joinKey(namespace, `no-worker/${id}`)]
  if (blockedHost !== '')
    stoppers.push(joinKey(namespace, `receiver-down/${targetOfHost(blockedHost)}`))
  const stuck = queue.handlers.size === 0 ? [] : workersOf(queue, scene).filter(isFullyStuck)
  return [
    ...stoppers,
    ...stuck.map(({ workerId }) => joinKey(namespace, `worker-stuck/${workerId}`)),
  ]
}

/**
 * Returns whether stuck handlers occupy all of a worker's slots. That is never true of a polling
 * worker, which does not report its capacity.
 */
const isFullyStuck = ({ overdueCount = 0, capacity }: ListedWorker): boolean =>
  capacity > 0 && overdueCount >= capacity

export function findStuckWorkers(namespace: string, { survey }: ProblemInputs): Problem[] {
  return survey.workersOf(namespace).flatMap((worker): Problem[] => {
    const { workerId, queues, overdueCount: count = 0 } = worker
    if (count === 0) return []
    const words = () => ({
      title: `worker ${workerId} has ${formatCount(count, 'stuck handler')}`,
      detail: joinSentences(
        count === 1
          ? 'It is still running although its attempt is over.'
          : 'They are still running although their attempts are over.',
        isFullyStuck(worker) && `No slot is left for ${formatNames(queues)}.`,
      ),
      remedy: `${stuckRemedy} Let handlers stop when they are aborted.`,
      command: 'worker list',
    })
    return [
      {
        namespace,
        id: `worker-stuck/${workerId}`,
        kind: 'WORKER_STUCK',
        severity: isFullyStuck(worker) ? 'ERROR' : 'WARNING',
        subjectKind: 'worker',
        subject: workerId,
        count,
        words,
      },
    ]
  })
}
