// Checks that the resources which a task refers to exist, and creates its queue if the namespace
// allows that. It also fills the task's unset fields from its queue, and then from its namespace.

import { toBrokerKind } from '#engine/catalog/connection-record'
import type { NamespaceMessage, QueueMessage } from '#engine/catalog/resource-view'
import { clampToMinimumRetention, resolveRetentions } from '#engine/catalog/retention'
import { defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import type { WireRetryPolicy, WireTask } from '#engine/kernel/wire-types'
import { joinKey } from '#machine'
import { apiCodec, apiLimits, namePatterns } from '#proto'
import type { CallContext, ResourceContext } from '#engine/api/request/context'
import { hasBackoff } from '#engine/api/request/policy-input'
import { commitChanges, refresh } from '#engine/api/request/resource-calls'
import type { InputContext } from '#engine/api/request/validate'
import type { JobForm } from './record-forms.ts'
import { checkQueueCount } from '../calls/task-quotas.ts'
import type { SecretReference } from './webhook-references.ts'

export interface TaskReferences {
  readonly namespace: string
  /** The queue's id, where '' means the queue `default`. */
  readonly queue: string
  /** The queue that each callback names, or '' where there is nothing to check. */
  readonly callbackQueues?: readonly string[] | undefined
  /** The broker connections that the task and its callbacks publish through. */
  readonly connections?: readonly string[]
  /** The secrets and credentials that the webhooks of the task and its callbacks use. */
  readonly secrets?: readonly SecretReference[]
  readonly payloadBytes?: number
  readonly input?: JobForm | undefined
}

type At = Pick<InputContext, 'violations' | 'path'>

/**
 * Refreshes this node's view if it lacks a resource that the tasks name, and creates missing queues
 * where the namespace allows it. Makes no call if all are known.
 */
export async function resolveReferences(
  context: ResourceContext,
  tasks: readonly TaskReferences[],
  call: CallContext,
): Promise<void> {
  const unknown = tasks.filter((task) => !isKnown(context, task))
  if (unknown.length === 0) return
  await refresh(context, call)
  for (const task of unknown.flatMap((one) => [one, ...toCallbackReferences(one)])) {
    const createsOnUse = context.view.namespace(task.namespace)?.message.createQueuesOnUse === true
    if (!createsOnUse || hasQueue(context, task)) continue
    const { namespace, queue: queueId } = task
    const value = apiCodec('Queue').encode({ namespace, queueId })
    await commitChanges(context, { call, requestId: '', method: 'CreateQueue' }, () => {
      // Another call may have created it meanwhile.
      if (hasQueue(context, task)) return []
      checkQueueCount(context, namespace)
      return [{ kind: 'queue', key: joinKey(namespace, queueId), expected: 'absent', value }]
    })
  }
}

function isKnown(context: ResourceContext, task: TaskReferences): boolean {
  const { namespace, connections, secrets } = task
  if (secrets?.some((secret) => !hasSecret(context, namespace, secret))) return false
  if (connections?.some((id) => context.view.connection(namespace, id) === undefined)) return false
  if (!hasQueue(context, task)) return false
  return !task.callbackQueues || toCallbackReferences(task).every((one) => hasQueue(context, one))
}

/** Leaves out invalid names, for which no queue may be created. */
function toCallbackReferences({
  namespace,
  callbackQueues = [],
}: TaskReferences): TaskReferences[] {
  return callbackQueues.flatMap((queue) =>
    namePatterns.queueId.test(queue) ? { namespace, queue } : [],
  )
}

type CallbackOwner = Pick<WireTask, 'callbacks'>

/**
 * Lists the queues of callbacks. Those that were named `before` an update are not checked again, so
 * that a queue which was deleted since does not block an unrelated change.
 */
export function listCallbackQueues(
  { callbacks = [] }: CallbackOwner,
  before?: CallbackOwner | null,
): string[] {
  return callbacks.map(({ queue = '' }) =>
    before?.callbacks?.some((one) => one.queue === queue) ? '' : queue,
  )
}

type CallbackQueues = Pick<TaskReferences, 'namespace' | 'callbackQueues'>

/** Checks that the queues of callbacks exist, after creating them if the namespace allows that. */
export async function resolveCallbackQueues(
  context: ResourceContext,
  named: CallbackQueues,
  at: At,
  call: CallContext,
): Promise<void> {
  await resolveReferences(context, [{ ...named, queue: '' }], call)
  checkCallbackQueues(context, named, at)
}

function checkCallbackQueues(
  context: ResourceContext,
  { namespace, callbackQueues = [] }: CallbackQueues,
  { violations, path }: At,
): void {
  for (const [position, queue] of callbackQueues.entries()) {
    if (queue === '' || context.view.namespace(namespace) === undefined) continue
    const at = { violations, path: `${path}callbacks[${position}].` }
    checkReferences(context, { namespace, queue }, at)
  }
}

function hasSecret(
  { store }: ResourceContext,
  namespace: string,
  secret: SecretReference,
): boolean {
  return store.table.get(secret.kind, joinKey(namespace, secret.id)) !== undefined
}

function hasQueue({ view }: ResourceContext, { namespace, queue }: TaskReferences): boolean {
  return view.queue(namespace, queue || defaultQueue) !== undefined
}

/** Checks against this node's view that the namespace, the queue and the secrets exist. */
export function checkReferences(context: ResourceContext, task: TaskReferences, at: At): void {
  const { namespace, queue } = task
  const { violations: v, path } = at
  const found = context.view.queue(namespace, queue || defaultQueue)
  if (context.view.namespace(namespace) === undefined) {
    v.add(`${path}namespace`, `there is no namespace ${namespace}; create it first`)
  } else if (found === undefined) {
    const remedy =
      'if it belongs to an application, declare that before its producers start; otherwise ' +
      'create it first, or let the namespace create queues on use'
    // Clients of 0.12.0 recognize this refusal by its first words, so those must not change.
    const description = `there is no queue ${queue} in namespace ${namespace}: ${remedy}`
    v.addViolation({ field: `${path}queue`, description, missingQueue: queue })
  } else if (found.message.state === 'QUEUE_STATE_DRAINING') {
    v.add(`${path}queue`, `queue ${queue} is being deleted and takes no tasks`)
  }
  checkSecrets(context, task, at)
  if (task.callbackQueues) checkCallbackQueues(context, task, at)
}

type TaskSecrets = Pick<TaskReferences, 'namespace' | 'secrets'>

/** Checks that secrets and credentials exist, after refreshing this node's view if it lacks one. */
export async function resolveSecrets(
  context: ResourceContext,
  task: TaskSecrets,
  at: At,
  call: CallContext,
): Promise<void> {
  if (!task.secrets?.some((secret) => !hasSecret(context, task.namespace, secret))) return
  await refresh(context, call)
  checkSecrets(context, task, at)
}

function checkSecrets(
  context: ResourceContext,
  { namespace, secrets }: TaskSecrets,
  { violations: v, path }: At,
): void {
  for (const secret of secrets ?? []) {
    if (hasSecret(context, namespace, secret)) continue
    const { kind, id, field } = secret
    v.add(path + field, `there is no ${kind} "${id}" in namespace ${namespace}; create it first`)
  }
}

/**
 * Throws if any of the queues is draining (DrainQueue), and so accepts no new tasks. This check is
 * not applied to a queue's existing tasks or to the runs of its schedules.
 */
export function assertNotDraining(
  context: ResourceContext,
  tasks: readonly TaskReferences[],
): void {
  for (const { namespace, queue } of tasks) {
    const id = queue || defaultQueue
    const drain = context.view.queue(namespace, id)?.message.drain ?? null
    if (drain === null) continue
    const why = drain.reason === '' ? '' : ` (${drain.reason})`
    throw new SchedulerError(
      'QUEUE_DRAINING',
      `queue ${id} is draining${why} and takes no new tasks: name another queue, or end it ` +
        `with UndrainQueue`,
      { metadata: { namespace, queue: id } },
    )
  }
}

export type InputRules = Pick<InputContext, 'connections' | 'payloadBytesMax'>

/**
 * Returns this node's settings for validating a task. In an update, `storedBytes` is the size of
 * the current payload, which stays valid even if this node's limit is lower.
 */
export function inputRules(
  context: ResourceContext,
  namespace: string,
  storedBytes = 0,
): InputRules {
  const { view } = context
  const payloadBytesMax = context.payloadBytesMax?.() ?? apiLimits.payloadBytesDefaultMax
  return {
    connections: (id) => toBrokerKind(view.connection(namespace, id)?.message),
    payloadBytesMax: Math.max(payloadBytesMax, storedBytes),
  }
}

export function inherit({ view }: ResourceContext, namespace: string, task: WireTask): WireTask {
  const tenant = view.namespace(namespace)
  const queue = view.queue(namespace, task.queue || defaultQueue)
  if (tenant === undefined || queue === undefined) return task
  const isImplicit = queue.record === undefined && tenant.record === undefined
  return isImplicit ? task : withDefaults(task, queue.message, tenant.message)
}

/** The fields that a task inherits: all that Task and Queue share, except those listed here. */
type Inherited = Exclude<
  keyof WireTask & keyof QueueMessage,
  'namespace' | 'labels' | 'state' | 'etag' | 'version' | 'createTime' | 'updateTime'
>

function withDefaults(task: WireTask, queue: QueueMessage, tenant: NamespaceMessage): WireTask {
  return {
    ...task,
    retryPolicy: mergeRetryPolicies(task.retryPolicy ?? null, queue.retryPolicy),
    attemptTimeout: task.attemptTimeout ?? queue.attemptTimeout,
    startDeadline: task.startDeadline ?? queue.startDeadline,
    jitter: task.jitter ?? queue.jitter,
    retention:
      task.retention ??
      clampToMinimumRetention(queue.retention?.maxAge ?? tenant.retention?.maxAge),
    inheritedRetentions: resolveRetentions(task.inheritedRetentions ?? [], {
      deadLetters: queue.deadLetterPolicy,
      policies: [queue.retention, tenant.retention],
    }),
  } satisfies Record<Inherited | 'inheritedRetentions', unknown>
}

/**
 * Merges retry policies field by field. For example, a task that sets only its number of attempts
 * still gets the queue's backoff.
 */
export function mergeRetryPolicies(
  own: WireRetryPolicy | null,
  queue: QueueMessage['retryPolicy'],
): WireRetryPolicy | null {
  if (own === null || queue === null) return own ?? queue
  const { waits = [] } = own
  // Inherit no timing if the task lists its waits, or sets a backoff where the queue lists waits.
  // The two exclude each other, and a list also determines the number of attempts.
  const isOther = waits.length > 0 || (queue.waits.length > 0 && hasBackoff(own))
  const pace: WireRetryPolicy = isOther ? {} : queue
  const jitter = own.jitter ?? pace.jitter
  const merged: Required<Omit<WireRetryPolicy, 'jitter' | '_jitter'>> = {
    maxAttempts: own.maxAttempts || (pace.maxAttempts ?? 0),
    maxAge: own.maxAge ?? pace.maxAge ?? null,
    minBackoff: own.minBackoff ?? pace.minBackoff ?? null,
    maxBackoff: own.maxBackoff ?? pace.maxBackoff ?? null,
    backoffMultiplier: own.backoffMultiplier || (pace.backoffMultiplier ?? 0),
    waits: pace.waits ?? waits,
    ignoreRetryAfter: own.ignoreRetryAfter === true || queue.ignoreRetryAfter,
    maxRetryAfter: own.maxRetryAfter ?? queue.maxRetryAfter,
    rules: (own.rules?.length ?? 0) > 0 ? (own.rules ?? []) : queue.rules,
  }
  return jitter === undefined ? merged : { ...merged, jitter }
}
