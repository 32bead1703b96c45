// Decides how one finished task runs again, whether a client has named its id or a filter.
//   RERUN-5. A failed member of a group or chain is redriven in its place, so that the others go on
//       and none of them is repeated. A task that failed only because of others is never copied.
//       A failed run is redriven too, so that its schedule learns of its result.

import type { ErrorCode } from '#engine/kernel/errors'
import { readPayloadLength } from '#engine/shard/codec/spec-parts'
import {
  type CreateTask,
  hasBarrier,
  hasCancelledAncestor,
  idOf,
  namespaceOf,
  type RetryTask,
  type TaskRecord,
} from '#machine'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import {
  changesPolicy,
  findTimeoutProblem,
  type PolicyChange,
  withPolicy,
} from '#engine/api/tasks/input/policy-change'
import type { RelatedTasks } from '#engine/api/tasks/reads/related-tasks'
import {
  buildCopy,
  buildCopyLabels,
  deriveCopyKey,
  findOriginalId,
} from '#engine/api/tasks/input/rerun-copy'
import type { TaskQuotas } from '#engine/api/tasks/calls/task-quotas'
import { deriveUnlinkedKey } from '#engine/api/tasks/reads/unlinked-copies'

export type RerunCommand = CreateTask | RetryTask

/** A request to run tasks again, and what has been read for it from one shard. */
export interface Rerun {
  readonly context: ServiceContext
  readonly related: RelatedTasks
  readonly policy: PolicyChange
  readonly requestHash: number
  /** The id of the bulk operation, or undefined if a client has named the task. */
  readonly operationId: string | undefined
  /** This is false for an operation that began before feature level 14. */
  readonly linksCopies: boolean
  /** `runAgain` sets this, because it has always returned a new task for a schedule's run. */
  readonly copiesFailedRuns?: boolean
}

/** Builds the command, or returns a message that says why the task cannot run again. */
export function buildRerunCommand(rerun: Rerun, task: TaskRecord): RerunCommand | string {
  if (task.endReason === 'DEPENDENCY_FAILED') return describeFailedDependency(task)
  const problem =
    findQueueProblem(rerun.context, task)?.why ?? findTimeoutProblem(task.definition, rerun.policy)
  if (problem !== undefined) return problem
  return isRedrivenInPlace(rerun, task) ? buildRedrive(rerun, task) : buildCreation(rerun, task)
}

export function isRedrivenInPlace(rerun: Rerun, task: TaskRecord): boolean {
  const isMember = hasBarrier(task) || task.extra?.family?.link !== undefined
  const isRun = task.origin?.run !== undefined && rerun.copiesFailedRuns !== true
  // A copy would repeat the steps that have completed, and would lack the signals.
  const hasSteps = (task.extra?.steps ?? task.extra?.earlySignals) !== undefined
  // A cancelled group takes no member back, so there a failed member gets a copy like any task.
  const hasPlace = (isMember || isRun || hasSteps) && !isCancelledFamily(rerun.related, task)
  return task.state === 'FAILED' && hasPlace
}

export function chooseCopyKey(rerun: Rerun, key: string): string {
  const { context, linksCopies, requestHash, operationId = '' } = rerun
  if (linksCopies) return deriveCopyKey(key, requestHash)
  return deriveUnlinkedKey(key, operationId, context.shardCount())
}

/** Returns whether this very request has redriven the task already. */
export function wasRedrivenBy({ requestHash }: Rerun, { requests }: TaskRecord): boolean {
  return requests.some(({ hash }) => hash === requestHash)
}

export function isCancelledFamily(related: RelatedTasks, task: TaskRecord): boolean {
  return task.extra?.family?.sweep !== undefined || hasCancelledAncestor(related, task)
}

/** Throws OVERLOADED if the copies among the commands would exceed a quota. */
export async function admitCopies(
  quotas: TaskQuotas,
  commands: readonly RerunCommand[],
  call: CallContext,
): Promise<void> {
  const copies = commands.filter((command) => command.type === 'CreateTask')
  const tasks = copies.map(({ key, definition }) => ({
    namespace: namespaceOf(key),
    queue: definition.queue,
    payloadBytes: readPayloadLength(definition.spec),
  }))
  await quotas.admit(tasks, call)
}

function buildRedrive(rerun: Rerun, { key, version, definition }: TaskRecord): RetryTask {
  const { context, policy, requestHash, operationId } = rerun
  return {
    type: 'RetryTask',
    key,
    expectedVersion: version,
    requestHash,
    fireAtMs: context.clock.wallMs(),
    definition: changesPolicy(policy) ? withPolicy(definition, policy) : undefined,
    isBulk: operationId === undefined ? undefined : true,
  }
}

function buildCreation(rerun: Rerun, task: TaskRecord): CreateTask | string {
  const { context, related, policy, requestHash, operationId, linksCopies } = rerun
  if (task.extra?.family?.before !== undefined) {
    return (
      'a copy would lack the results of the tasks that it waited for; create it as a new task ' +
      'with the input that it needs, or create the group again, which repeats all its members'
    )
  }
  const originalId = linksCopies ? findOriginalId(task) : idOf(task.key)
  const labels = buildCopyLabels(task, originalId, operationId)
  const creation = {
    type: 'CreateTask',
    key: chooseCopyKey(rerun, task.key),
    definition: withPolicy(buildCopy(task, labels, context.clock.wallMs()), policy),
    requestHash,
    memoryMs: operationLimits.keptMs,
  } as const
  if (linksCopies) {
    const { key, number, version } = task
    const otherKeys = related.listOthers(task).map((other) => other.key)
    const unlinkedKeys = otherKeys.filter((other) => !task.extra?.lineage?.keys.includes(other))
    const isBulk = operationId !== undefined
    return { ...creation, source: { key, number, version, isBulk, unlinkedKeys } }
  }
  const remedy = 'upgrade all nodes, run "schedctl cluster finalize", and rerun it then'
  if (task.origin !== undefined) return `a copy of a run would lose its scheduled time; ${remedy}`
  if (labels === undefined) return `it has too many labels, or too long an id; ${remedy}`
  // A replacing creation is remembered apart from its task, which RERUN-1 needs. It finds nothing
  // to replace, because nobody else uses the id.
  return { ...creation, replaces: true }
}

function describeFailedDependency({ key, extra }: TaskRecord): string {
  const { link, started } = extra?.family ?? {}
  const waitsForSiblings = link !== undefined && link.after.length > 0 && started === undefined
  const parentId = idOf(waitsForSiblings ? link.parentKey : key)
  return (
    'it failed only because of other tasks; rerun those with ' +
    `"schedctl task rerun --parent ${parentId} --state failed", and it resumes. ` +
    'If they were cancelled or have expired, select that state to get copies of them'
  )
}

export function findQueueProblem(
  { view }: ServiceContext,
  task: TaskRecord,
): { readonly code: ErrorCode; readonly why: string } | undefined {
  const id = task.definition.queue
  const queue = view.queue(namespaceOf(task.key), id)?.message
  if (queue === undefined) {
    const why = `its queue ${id} no longer exists; run "schedctl queue create ${id}" first`
    return { code: 'RESOURCE_NOT_FOUND', why }
  }
  if (queue.drain === null && queue.state !== 'QUEUE_STATE_DRAINING') return undefined
  const remedy = `run "schedctl queue undrain ${id}" first`
  return {
    code: 'QUEUE_DRAINING',
    why: `its queue ${id} is draining and takes no new tasks; ${remedy}`,
  }
}
