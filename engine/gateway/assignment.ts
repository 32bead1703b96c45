// Builds the message that hands a leased task to a worker.

import type { Clock } from '#base/clock'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { progressToWire } from '#engine/shard/family-output'
import { leaseToWire, taskToWire } from '#engine/shard/task-output'
import type { TaskTracer } from '#engine/shard/task-tracer'
import {
  computeOverrunMsMax,
  countedAttempts,
  formatIdempotencyKey,
  latestLevel,
  listGrantedSteps,
  namespaceOf,
  type TaskRecord,
} from '#machine'
import { stepToWire } from '#engine/shard/step-output'
import { findReportedWait } from '#engine/api/tasks/groups/awaited-tasks'
import { countLostWorkers } from './lost-workers.ts'
import { listRequiredWaits } from './required-waits.ts'
import { readsUnsetMarker, removeUnsetMarker } from './unset-marker.ts'
import {
  isLastingDifference,
  readFormOfTask,
  type WorkerIdentity,
  replaysSteps,
} from '#engine/api/workers/worker-versions'
import { formatStepScope } from '#engine/api/tasks/step-keys'

export function buildAssignment(
  task: TaskRecord,
  shard: number,
  clockMs: number,
  { tracer, view }: { readonly tracer?: TaskTracer | undefined; readonly view?: ResourceView } = {},
): Output<'WorkerAssignment'> {
  const { lease, definition } = task
  const { maxAttempts } = definition.retry
  const isOnce = definition.guarantee === 'AT_MOST_ONCE'
  const own = taskToWire(task, { shard, clockMs, full: true, isForReceiver: true })
  const reported = findReportedWait(task)
  const wire = reported ? { ...own, awaited: progressToWire(reported.task, reported.stage) } : own
  const steps = task.extra?.steps ? listGrantedSteps(task.extra.steps) : []
  const traceContext = tracer?.headersOf(task)
  return {
    task: traceContext === undefined ? wire : { ...wire, traceContext },
    attempt: lease === undefined ? null : { ...leaseToWire(lease), cancelRequested: false },
    // For a schedule's run, the task id consists of the schedule's id and the scheduled time.
    idempotencyKey: formatIdempotencyKey(task),
    lastAttempt: isOnce || (maxAttempts > 0 && countedAttempts(task) >= maxAttempts),
    lostWorkerCount: countLostWorkers(task),
    steps: steps.map((step) => stepToWire({ ...step, log: [] }, true)),
    requiredWaits: listRequiredWaits(task, steps),
    stepScope: '',
    acceptsRunningSteps: false,
    acceptsStepSequence: false,
    acceptsSignalWaits: false,
    inputForm: '',
    mayIgnoreFields: false,
    mayLeaseNext: !mayHoldBackOthers(task, view),
    overrunLimit:
      lease?.overrun === undefined ? null : toDuration(computeOverrunMsMax(task, latestLevel)),
  }
}

export interface InputOptions {
  readonly clock: Clock
  /** If this is absent, only a shard's leader lets a worker ignore fields. */
  readonly store?: ResourceStore
}

interface Grant {
  readonly task: TaskRecord
  readonly worker: WorkerIdentity
  /** The keys of the tasks that have waited long enough for a fitting worker. */
  readonly waived: readonly string[] | undefined
}

/**
 * Prepares a job's input for one worker, and tells that worker whether it has to give the task back
 * rather than ignore a field (JOB-4).
 */
export function adaptInput(
  assignment: Output<'WorkerAssignment'>,
  { task, worker, waived }: Grant,
  { store, clock }: InputOptions,
): Output<'WorkerAssignment'> {
  const { task: wire } = assignment
  if (wire !== null && !readsUnsetMarker(worker))
    Object.assign(wire, { payload: removeUnsetMarker(wire.payload, wire.contentType) })
  if (wire !== null && replaysSteps(worker))
    Object.assign(assignment, {
      stepScope: formatStepScope(task, wire.metadata),
      acceptsRunningSteps: true,
      acceptsStepSequence: true,
      acceptsSignalWaits: true,
    })
  const inputForm = readFormOfTask(task)
  if (inputForm === '') return assignment
  const mayIgnoreFields =
    waived?.includes(task.key) === true ||
    (store !== undefined && isLastingDifference({ store, clock }, task, inputForm, worker))
  return Object.assign(assignment, { inputForm, mayIgnoreFields })
}

/**
 * Returns whether other tasks may be waiting for this one to end. The offers show them only after
 * its result, so a lease that came with that result could give their turn to a less urgent task.
 */
function mayHoldBackOthers({ key, definition }: TaskRecord, view?: ResourceView): boolean {
  const { queue, extra } = definition
  if (extra?.orderingKey !== undefined || extra?.concurrencyKey !== undefined) return true
  const namespace = namespaceOf(key)
  const ofQueue = view?.queue(namespace, queue)?.message.rateLimit?.maxConcurrentDispatches
  const ofNamespace = view?.namespace(namespace)?.message.quotas?.maxConcurrentDispatches
  return Number(ofQueue ?? 0) > 0 || Number(ofNamespace ?? 0) > 0
}
