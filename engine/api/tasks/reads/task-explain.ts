// Writes the sentences with which ExplainTask says why a task has or has not run. They describe the
// task's history first, and then what it is waiting for.

import { findNeededClient } from '#engine/api/request/step-clients'
import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import { readKeyRecord, pauseInForce } from '#engine/catalog/key-record'
import { isPaused } from '#engine/catalog/queue-record'
import type { ConnectionUse } from '#engine/delivery/host-connections'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import type { HostDelay } from '#engine/dispatch/admissions/host-delays'
import {
  type BlockReason,
  hostReasons,
  type TaskAhead,
  type WaitReason,
} from '#engine/leader/reports/wait-reason'
import { executorName, visibleState } from '#engine/shard/task-output'
import {
  isContentInDoubt,
  abandonedErrorType,
  findAttemptTimeoutMs,
  latestLevel,
  neverOverlaps,
  ageBeginsMs,
  type AttemptRecord,
  computeEarliestStartMs,
  countedAttempts,
  dueAtMs,
  findUncountedSuccess,
  idOf,
  awaitsSlot,
  isInFuture,
  isKnownDone,
  isBlocked,
  isBufferedRun,
  isSnoozed,
  namespaceOf,
  noSession,
  type TaskRecord,
  timeoutAtMs,
  type VisibleTaskState,
  isSuspended,
  listWaitingSteps,
  type StepRecord,
} from '#machine'
import { findOriginalId } from '../input/rerun-copy.ts'
import { describeSkip } from './skip-words.ts'
import type { MessageOutputs } from '#proto'
import type { ResourceContext } from '#engine/api/request/context'
import { describeDuration } from '#engine/api/service/time-words'

export type Explanation = Output<'Explanation'>

/** A pause that holds a task back. */
interface Paused {
  readonly scope: 'CLUSTER' | 'NAMESPACE' | 'QUEUE' | 'KEY'
  /** The paused thing as it appears in a sentence, such as "queue mail". */
  readonly name: string
  readonly info: MessageOutputs['PauseInfo'] | null
}

/** Finds the broadest pause that applies to the task, according to this node's metadata. */
export function findPause(
  { view, clock, store }: ResourceContext,
  task: TaskRecord,
): Paused | undefined {
  const nowMs = clock.wallMs()
  const ofCluster = clusterPauseInForce(store.table, nowMs)
  if (ofCluster !== null) return { scope: 'CLUSTER', name: 'the cluster', info: ofCluster }
  const namespace = namespaceOf(task.key)
  if (view.namespace(namespace)?.message.paused === true) {
    return { scope: 'NAMESPACE', name: `namespace ${namespace}`, info: null }
  }
  const queueId = task.definition.queue
  const queue = view.queue(namespace, queueId)?.message
  if (queue !== undefined && isPaused(queue, nowMs)) {
    return { scope: 'QUEUE', name: `queue ${queueId}`, info: queue.pause }
  }
  const key = task.definition.extra?.concurrencyKey
  if (key === undefined) return undefined
  const info = pauseInForce(readKeyRecord(store.table, { namespace, queueId, key }).message, nowMs)
  return info === null ? undefined : { scope: 'KEY', name: `key ${key} of queue ${queueId}`, info }
}

/** The queues and handlers that a connected worker serves. */
export interface WorkerInterests {
  readonly namespace: string
  readonly queues: readonly string[]
  readonly adoptedQueues?: readonly string[]
  readonly handlers: readonly string[]
  readonly overdueCount?: number
}

/** The current circumstances of a task, which are not part of its record. */
export interface TaskCircumstances {
  readonly clockMs: number
  /** The present, which is earlier than the shard's clock if that has run ahead. */
  readonly presentMs: number
  readonly pause: Paused | undefined
  /** The reason why the task is held back, according to the shard's leader. */
  readonly hold: WaitReason | undefined
  readonly lacksMemory?: boolean | undefined
  readonly awaitsHandshake?: boolean | undefined
  /** The connected workers, if the task waits for one. */
  readonly workers?: readonly WorkerInterests[]
}

/** Returns the code for why a due task is waiting, or undefined if the task is not READY. */
export function blockReason(
  task: TaskRecord,
  moment: TaskCircumstances,
): BlockReason | 'CAPACITY' | undefined {
  const { clockMs, pause, hold } = moment
  if (visibleState(task, clockMs) !== 'READY') return undefined
  if (pause !== undefined)
    return pause.scope === 'NAMESPACE' ? 'NAMESPACE' : `${pause.scope}_PAUSED`
  if (findLaterStartMs(task, moment) !== undefined) return undefined
  return hold === undefined || hold.isUnchecked === true ? 'CAPACITY' : hold.reason
}

/** Returns when a READY task may start, if it is READY only because the shard's clock is ahead. */
function findLaterStartMs(task: TaskRecord, moment: TaskCircumstances): number | undefined {
  const startMs = computeEarliestStartMs(task, moment)
  return isInFuture(moment.clockMs, moment.presentMs) && startMs > moment.presentMs
    ? startMs
    : undefined
}

export function explain(task: TaskRecord, moment: TaskCircumstances): Explanation[] {
  const findings = [
    explainCreation(task),
    ...task.attempts.map(explainAttempt),
    ...explainLateSuccess(task),
  ]
  const redriveCount = task.extra?.redriveCount ?? 0
  if (redriveCount > 0) {
    const times = redriveCount === 1 ? 'once' : `${redriveCount} times`
    const message = `it had failed and was redriven ${times}; the attempt count restarted then`
    findings.push(buildExplanation('REDRIVEN', message, 0))
  }
  if (isContentInDoubt(task)) {
    const message =
      'it was changed after an attempt, and the receiver may have kept the old payload'
    findings.push(buildExplanation('CONTENT_IN_DOUBT', message, 0))
  }
  return [...findings, ...explainCurrentState(task, moment)]
}

export function buildExplanation(code: string, message: string, timeMs: number): Explanation {
  return { code, message, time: toTimestamp(timeMs) }
}

function explainCreation(task: TaskRecord): Explanation {
  const { origin, extra, createdAtMs } = task
  const cause = extra?.cause
  if (cause !== undefined) {
    const message = `it was created as the ${cause.event} callback of task ${cause.task.key}`
    return buildExplanation('CREATED', message, createdAtMs)
  }
  const link = extra?.family?.link
  if (link !== undefined) {
    const message = `it was made as the child ${link.name} of task ${idOf(link.parentKey)}`
    return buildExplanation('CREATED', message, createdAtMs)
  }
  const originalId = findOriginalId(task)
  if (originalId !== idOf(task.key)) {
    const message = `it was made as a copy, to run task ${originalId} again`
    return buildExplanation('CREATED', message, createdAtMs)
  }
  const by = origin === undefined ? 'by a client' : `by schedule ${origin.scheduleKey}`
  return buildExplanation('CREATED', `it was made ${by}`, createdAtMs)
}

function explainAttempt(attempt: AttemptRecord): Explanation {
  const { outcome, error, status } = attempt
  const why = error === '' ? '' : `: ${error}`
  const answer = status > 0 ? ` with status ${status}` : ''
  const message = `attempt ${attempt.attempt} ended ${outcome}${answer}${why}`
  return buildExplanation(`ATTEMPT_${outcome}`, message, attempt.endedAtMs)
}

function explainLateSuccess(task: TaskRecord): Explanation[] {
  const attempt = findUncountedSuccess(task)
  if (attempt === undefined) return []
  const fact = `attempt ${attempt.attempt} did succeed, but that was reported too late to count`
  const isLeftOut = task.state === 'FAILED' && isKnownDone(task)
  const advice = isLeftOut ? '; a redrive needs its id and --force' : ''
  return [buildExplanation('LATE_SUCCESS', fact + advice, attempt.lateSuccessAtMs ?? 0)]
}

export function explainCurrentState(task: TaskRecord, moment: TaskCircumstances): Explanation[] {
  if (awaitsSlot(task) || isBufferedRun(task)) {
    const message = 'it waits for its turn among the runs of its schedule, by the overlap policy'
    return [buildExplanation('AWAITS_RUNS', message, 0), ...explainPause(moment.pause)]
  }
  // The task waits for other tasks, which group-explain.ts lists.
  if (isBlocked(task)) return explainPause(moment.pause)
  const state = visibleState(task, moment.clockMs)
  switch (state) {
    case 'PENDING':
      return [explainPending(task), ...explainPause(moment.pause), ...explainLimits(task)]
    case 'RETRYING':
      return [
        explainRetrying(task),
        ...explainSignalsInBackoff(task),
        ...explainPause(moment.pause),
        ...explainLimits(task),
      ]
    case 'READY':
      return [explainReady(task, moment), ...explainLimits(task)]
    case 'CLAIMED':
    case 'RUNNING':
      return [explainRunning(task, state)]
    default:
      return [explainEnded(task, state)]
  }
}

function explainPending(task: TaskRecord): Explanation {
  const { definition, nextAttemptAtMs } = task
  const collected = task.extra?.collected
  if (collected !== undefined) {
    const full = collected.countMax === 0 ? '' : `, or until it has ${collected.countMax}`
    const message = `it collects events until then${full}; so far ${collected.events.length}`
    return buildExplanation('NOT_DUE', message, nextAttemptAtMs)
  }
  const spread = nextAttemptAtMs - definition.fireAtMs
  const jitter = spread > 0 ? `, ${spread} ms after its scheduled time because of jitter` : ''
  return buildExplanation('NOT_DUE', `it waits for its time${jitter}`, nextAttemptAtMs)
}

function explainRetrying(task: TaskRecord): Explanation {
  const { nextAttemptAtMs, attemptCount } = task
  const waits = isSuspended(task) ? listWaitingSteps(task) : []
  if (waits.length > 0) return explainSuspension(waits)
  if (isSnoozed(task)) {
    const { unread, released } = task.extra ?? {}
    const cause =
      unread !== undefined && unread.token === released?.token
        ? `it waits for a worker of another version: ${unread.error}`
        : 'its worker or receiver has put it off until then'
    return buildExplanation('PUT_OFF', `${cause}; no attempt was counted`, nextAttemptAtMs)
  }
  const why = describeRequestedWait(task) ?? 'the backoff of its retry policy'
  const message = `it waits for attempt ${attemptCount + 1}, after ${why}`
  return explainStepBackoff(task) ?? buildExplanation('RETRY_BACKOFF', message, nextAttemptAtMs)
}

/** Explains the next retry of a step, if the job wakes before it for another branch (STEP-15). */
function explainStepBackoff({ extra, nextAttemptAtMs }: TaskRecord): Explanation | undefined {
  const [first] = (extra?.steps?.list ?? [])
    .flatMap(({ name, backoff }) => (backoff === undefined ? [] : [{ name, ...backoff }]))
    .sort((a, b) => a.untilMs - b.untilMs)
  if (first === undefined || first.untilMs <= nextAttemptAtMs) return undefined
  const retry = `its step ${JSON.stringify(first.name)} waits for its retry until then`
  const message = `${retry}; another branch continues at ${iso(nextAttemptAtMs)}`
  return buildExplanation('RETRY_BACKOFF', message, first.untilMs)
}

/** The maximum number of steps that an explanation names. */
const stepsNamedMax = 3

function explainSuspension(waits: readonly StepRecord[]): Explanation {
  const parts = waits.slice(0, stepsNamedMax).map(({ name, kind, task, endedAtMs }) => {
    if (kind === 'SIGNAL') return describeSignalWait(name, endedAtMs)
    const what =
      kind === 'SLEEP' ? `sleeps until ${iso(endedAtMs)}` : `waits for task ${idOf(task)}`
    return `its step ${JSON.stringify(name)} ${what}`
  })
  if (waits.length > stepsNamedMax) parts.push(`${waits.length} of its steps wait in all`)
  return buildExplanation('AWAITS_STEPS', parts.join('; '), 0)
}

function describeRequestedWait({ attempts }: TaskRecord): string | undefined {
  const askedMs = attempts.at(-1)?.details?.retryAfterMs ?? 0
  return askedMs === 0
    ? undefined
    : `the wait of ${describeDuration(askedMs)} that its target asked for`
}

function describeSignalWait(name: string, untilMs: number): string {
  return `it waits for the signal ${JSON.stringify(name)} until ${iso(untilMs)}`
}

/** A job that waits for the retry of one branch may wait for a signal in another. */
function explainSignalsInBackoff(task: TaskRecord): Explanation[] {
  const waits = listWaitingSteps(task).filter(({ kind }) => kind === 'SIGNAL')
  return isSuspended(task) || waits.length === 0 ? [] : [explainSuspension(waits)]
}

function describeNeededClient(task: TaskRecord): string {
  const needed = findNeededClient(task)
  return needed ? `; its ${needed.what} need a client of ${needed.release} or later` : ''
}

function explainReady(task: TaskRecord, moment: TaskCircumstances): Explanation {
  const { pause, hold, workers = [] } = moment
  const [byPause] = explainPause(pause)
  if (byPause !== undefined) return byPause
  const laterMs = findLaterStartMs(task, moment)
  if (laterMs !== undefined) {
    const why = `it is READY only because its shard's clock has run ahead; see "schedctl problems"`
    return buildExplanation('NOT_DUE', `it waits for its time; ${why}`, laterMs)
  }
  const { queue, extra } = task.definition
  const key = extra?.concurrencyKey ?? ''
  const since = (message: string): Explanation =>
    buildExplanation(hold?.reason ?? 'CAPACITY', message, task.nextAttemptAtMs)
  if (moment.lacksMemory === true) {
    const message =
      `it waits until earlier tasks of queue ${queue} have started, because they have used up ` +
      `their share of a node's memory; see "schedctl problems"`
    return buildExplanation('MEMORY', message, task.nextAttemptAtMs)
  }
  if (hold === undefined && moment.awaitsHandshake === true) {
    const message =
      'it needs a new connection to its host, and waits for the TLS handshakes or name lookups ' +
      'of other hosts'
    return buildExplanation('HANDSHAKE', message, task.nextAttemptAtMs)
  }
  if (hold === undefined) {
    return since(`it is due and waits for room among the executors of queue ${queue}`)
  }
  if (hold.isUnchecked === true) {
    const message =
      'it is due and waits for its limits to be checked; if that takes seconds, the node that ' +
      'checks them is overloaded or unreachable'
    return buildExplanation('CAPACITY', message, task.nextAttemptAtMs)
  }
  const isShared = extra?.handler !== undefined && hold.reason.endsWith('_CONCURRENCY')
  const stopping = isShared ? '; a cancelled task counts until its handler has stopped' : ''
  switch (hold.reason) {
    case 'ORDERING':
      return since(
        `it waits for its turn${hold.ahead === undefined ? '' : describeTaskAhead(hold.ahead)}`,
      )
    case 'NO_WORKER':
      return since(describeWorkerWait(task, workers) + describeNeededClient(task))
    case 'ARCHIVE':
      return since(
        'it runs at most once and was just changed, so it waits until the continuous backup has ' +
          'the change; if that takes seconds, see "schedctl backup list"',
      )
    case 'QUEUE_RATE':
    case 'QUEUE_CONCURRENCY':
      return since(`it waits for the ${describeLimit(hold.reason)} of queue ${queue}${stopping}`)
    case 'KEY_RATE':
    case 'KEY_CONCURRENCY':
      return since(
        `it waits for the ${describeLimit(hold.reason)} of key ${key} of queue ${queue}${stopping}`,
      )
    case 'HOST_RATE':
    case 'HOST_CONCURRENCY':
      return since(`it waits for the ${describeLimit(hold.reason)} of its target's host`)
    case 'KEY_THROTTLED':
      return since(`it waits for key ${key} of queue ${queue}, whose targets asked to slow down`)
    case 'NAMESPACE':
      return since('it waits until its namespace may start more tasks: a quota is used up')
    case 'CLUSTER_PAUSED':
      return since('the cluster was paused, or its leader has just started; tasks are resuming')
    case 'QUEUE_PAUSED':
    case 'KEY_PAUSED':
      return since(`queue ${queue} was paused, and is resuming`)
    default:
      if (hold.connections !== undefined) return since(describeConnectionWait(hold.connections))
      return hold.host === undefined ? since('it waits for its host') : explainHostDelay(hold.host)
  }
}

const describeLimit = (reason: string): string =>
  reason.endsWith('_RATE') ? 'rate limit' : 'concurrency limit'

function describeTaskAhead({ key, state, atMs }: TaskAhead): string {
  const id = idOf(key)
  const when = `${state === 'RETRYING' ? 'until' : 'since'} ${iso(atMs)}`
  return `: task ${id}, which has the same ordering key and comes first, is ${state} ${when}`
}

export const iso = (ms: number): string => new Date(ms).toISOString()

function explainHostDelay({
  host,
  reason,
  nextTryMs,
  waiting,
  sinceMs = 0,
}: HostDelay): Explanation {
  const name = idOf(host)
  const since = sinceMs === 0 ? '' : ` since ${iso(sinceMs)}`
  const why = {
    SILENT: `does not answer${since}: the circuit is open, and one task at a time tries it`,
    THROTTLED: `asked to slow down${since}`,
    BUSY: 'has as many attempts under way as it keeps up with',
  }[reason]
  const others = waiting === 1 ? '1 task of its queue waits' : `${waiting} tasks of its queue wait`
  const message = `it waits for ${name}, which ${why}; ${others} for it`
  return buildExplanation(hostReasons[reason], message, nextTryMs)
}

function describeConnectionWait({ host, limit, source, latencyMs }: ConnectionUse): string {
  const raise = 'raise it with "schedctl target limit --connections", to a number or auto'
  const why = {
    DEFAULT: `that is webhook.connectionsPerOrigin: ${raise}`,
    FIXED: `that is the host's own limit: ${raise}`,
    ADAPTIVE: 'the limit is auto, and grows up to its ceiling while answers stay fast',
    SLOTS: "the host's limit is higher, but the node is short of slots: raise webhook.concurrency",
  }[source]
  const rate = Number(((limit * 1_000) / latencyMs).toPrecision(2))
  const pace =
    latencyMs < 1 ? '' : `, good for ${rate} a second at ${Math.round(latencyMs)} ms an answer`
  return `it waits for a connection to ${idOf(host)}: its node allows ${limit}${pace}; ${why}`
}

/** The maximum number of handlers that an explanation lists. */
const handlersNamedMax = 20

function describeWorkerWait(
  { key, definition }: TaskRecord,
  all: readonly WorkerInterests[],
): string {
  const { queue, extra } = definition
  const handler = extra?.handler ?? ''
  const which = handler === '' ? '' : ` with the handler ${handler}`
  const waits = `it waits until a worker of queue ${queue}${which} asks for it`
  const workers = all.filter(
    (one) =>
      one.namespace === namespaceOf(key) && [one.queues, one.adoptedQueues].flat().includes(queue),
  )
  // A worker that lists no handlers accepts tasks for any handler.
  const isKnown = workers.some(
    ({ handlers }) => handlers.length === 0 || handlers.includes(handler),
  )
  const overdueCount = workers.reduce((sum, one) => sum + (one.overdueCount ?? 0), 0)
  if (overdueCount > 0 && (handler === '' || isKnown)) {
    const stuck = `${overdueCount} slots of its workers are taken by handlers that do not stop`
    return `${waits}; ${stuck}, although they timed out or were cancelled: restart those workers`
  }
  if (handler === '' || workers.length === 0 || isKnown) return waits
  const names = [...new Set(workers.flatMap(({ handlers }) => handlers))].sort()
  const more = names.length > handlersNamedMax ? ' and others' : ''
  const have = `${names.slice(0, handlersNamedMax).join(', ')}${more}`
  return `${waits}; no connected worker has it, they have: ${have}`
}

function explainPause(pause: Paused | undefined): Explanation[] {
  if (pause === undefined) return []
  const { scope, name, info } = pause
  const sinceMs = timestampMs(info?.pauseTime) ?? 0
  const untilMs = timestampMs(info?.until) ?? 0
  const since = sinceMs === 0 ? '' : ` since ${iso(sinceMs)}`
  const why = info?.reason ? `: ${info.reason}` : ''
  const until = untilMs > 0 ? '' : '; it has to be resumed'
  return [buildExplanation(`${scope}_PAUSED`, `${name} is paused${since}${why}${until}`, untilMs)]
}

/** Explains the limits that could end the task without another attempt. */
function explainLimits(task: TaskRecord): Explanation[] {
  const { retry, startDeadlineMs } = task.definition
  const dueMs = dueAtMs(task.definition)
  const findings: Explanation[] = []
  if (startDeadlineMs > 0 && task.state === 'PENDING') {
    const message = 'it ends EXPIRED if it has not started by then'
    findings.push(buildExplanation('START_DEADLINE', message, dueMs + startDeadlineMs))
  }
  if (retry.maxAttempts > 0) {
    const left = retry.maxAttempts - countedAttempts(task)
    const message = `${left} of ${retry.maxAttempts} attempts are left`
    findings.push(buildExplanation('ATTEMPTS_LEFT', message, 0))
  }
  if (retry.maxAgeMs > 0) {
    const endMs = ageBeginsMs(task) + retry.maxAgeMs
    findings.push(buildExplanation('MAX_AGE', 'a failed attempt is not retried after this', endMs))
  }
  return findings
}

function explainRunning(task: TaskRecord, state: VisibleTaskState): Explanation {
  const { lease } = task
  if (lease?.sessionId === noSession) {
    const message = `the receiver of attempt ${lease.attempt} works on it, and must report by then`
    return buildExplanation('IN_FLIGHT', message, lease.deadlineMs)
  }
  const executor = lease && executorName(lease.nodeId, lease.worker)
  const who = lease === undefined ? '' : ` on ${executor} under token ${lease.token}`
  if (lease?.overrun === 'BEGUN') {
    const fact = `attempt ${lease.attempt} has timed out, but its handler is still running${who}`
    const advice = `raise its timeout of ${describeDuration(findAttemptTimeoutMs(task))}`
    const wasAbandoned = task.attempts.at(-1)?.details?.errorType === abandonedErrorType
    const until = `${wasAbandoned || neverOverlaps(task, latestLevel) ? 'at least ' : ''}until this time`
    return buildExplanation(
      'OVERRUN',
      `${fact}; if it needs longer, ${advice}; the task waits for it ${until}`,
      timeoutAtMs(lease),
    )
  }
  const verb = state === 'CLAIMED' ? 'is granted' : 'is under way'
  const message = `attempt ${lease?.attempt ?? 0} ${verb}${who}; it is given up at this time`
  return buildExplanation('IN_FLIGHT', message, lease === undefined ? 0 : timeoutAtMs(lease))
}

function explainEnded(task: TaskRecord, state: VisibleTaskState): Explanation {
  const run = task.origin?.run
  if (state === 'SKIPPED' && run !== undefined) {
    const why = describeSkip(run.skipReason, run.pauseReason)
    return buildExplanation(state, `it did not run: ${why}`, task.endedAtMs)
  }
  const asked = task.endReason === 'MAX_AGE' ? describeRequestedWait(task) : undefined
  const age = describeDuration(task.definition.retry.maxAgeMs)
  const reason = task.extra?.endNote || (asked ? `${asked} would end after its age of ${age}` : '')
  const why = reason === '' ? '' : `: ${reason}`
  const advice = isKnownDone(task)
    ? ', but a redrive would repeat its work'
    : ' and can be redriven'
  const kept =
    state === 'FAILED' && task.endReason !== 'DEPENDENCY_FAILED'
      ? `; it is a dead letter${advice}`
      : ''
  const stops = task.lease ? '; its handler is still stopping, and keeps its slot until then' : ''
  return buildExplanation(
    state,
    `it ended ${state}, ${task.endReason}${why}${kept}${stops}`,
    task.endedAtMs,
  )
}
