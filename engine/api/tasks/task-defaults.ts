// What a task leaves unset comes from its queue, then its namespace, field by field; and a task
// goes only where there is a queue for it.
// Owns: inheritance, and making queues on use.  Does not: check the task itself, nor hold tasks
// back.

import type { BrokerKind } from '#engine/catalog/broker-kinds'
import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import { kindOf } from '#engine/catalog/connection-record'
import { keyRecordOf, pauseInForce } from '#engine/catalog/key-record'
import { isPaused } from '#engine/catalog/queue-record'
import type { NamespaceMessage, QueueMessage } from '#engine/catalog/resource-view'
import { raised, retentionsOf } from '#engine/catalog/retention'
import { defaultQueue } from '#engine/kernel/default-names'
import { type FieldViolation, SchedulerError } from '#engine/kernel/errors'
import type { Violations } from '#engine/kernel/violations'
import { timestampMs } from '#engine/kernel/wire-time'
import type { WireRetryPolicy, WireTarget, WireTask } from '#engine/kernel/wire-types'
import { apiCodec, apiLimits, type MessageOutputs } from '#proto'
import { change, refresh, type ResourceContext } from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import { checkQueueCount } from './task-quotas.ts'
import type { Proof } from './webhook-references.ts'

export interface LocatedTask {
  readonly namespace: string
  /** '' : the queue `default`. */
  readonly queue: string
  /** That its messages go through. Absent: it has none. */
  readonly connections?: readonly string[]
  /** Secrets and credentials that its webhooks name. Absent: none. */
  readonly proofs?: readonly Proof[]
}

/** What holds tasks back until somebody resumes it. */
export interface Paused {
  readonly what: 'CLUSTER' | 'NAMESPACE' | 'QUEUE' | 'KEY'
  /** '' of the cluster. */
  readonly name: string
  readonly reason: string
  /** 0: not known. */
  readonly sinceMs: number
  /** 0: not by itself. */
  readonly untilMs: number
}

export class TaskDefaults {
  private readonly context: ResourceContext

  constructor(context: ResourceContext) {
    this.context = context
  }

  /** Of a payload that this node takes in. */
  get payloadBytesMax(): number {
    return this.context.payloadBytesMax ?? apiLimits.payloadBytesDefaultMax
  }

  /**
   * Before tasks are made: what this node does not know yet is looked up, and queues are made
   * where the namespace says so. Costs nothing for queues that are known.
   */
  async prepare(places: readonly LocatedTask[], call: CallContext): Promise<void> {
    const unknown = places.filter((place) => !this.isKnown(place))
    if (unknown.length === 0) return
    await refresh(this.context, call)
    const { view } = this.context
    const missing = new Map<string, LocatedTask>()
    for (const place of unknown.filter((each) => !this.hasQueue(each))) {
      const createsOnUse = view.namespace(place.namespace)?.message.createQueuesOnUse === true
      if (createsOnUse) missing.set(`${place.namespace}/${place.queue}`, place)
    }
    for (const { namespace, queue } of missing.values()) await this.make(namespace, queue, call)
  }

  /** The names of all that there are, in order. */
  async namespaces(call: CallContext): Promise<readonly string[]> {
    await refresh(this.context, call)
    return this.context.view.namespaces().map(({ message }) => message.namespace)
  }

  /** The task with what it inherits. Violations say which queue or namespace there is not. */
  inherit(task: WireTask, place: LocatedTask, at: { v: Violations; path: string }): WireTask {
    const { namespace, queue } = place
    const tenant = this.context.view.namespace(namespace)
    const found = this.context.view.queue(namespace, queue || defaultQueue)
    const refusal = this.refusal(place)
    if (refusal !== undefined) at.v.add(`${at.path}${refusal.field}`, refusal.description)
    if (tenant === undefined || found === undefined) return task
    const isPlain = found.record === undefined && tenant.record === undefined
    return isPlain ? task : withDefaults(task, found.message, tenant.message)
  }

  /** What its webhooks are to prove themselves with is there, as far as this node knows. */
  checkProofs(
    proofs: readonly Proof[],
    namespace: string,
    at: { v: Violations; path: string },
  ): void {
    for (const proof of proofs) {
      if (this.hasProof(namespace, proof)) continue
      const { kind, id, field } = proof
      const description = `there is no ${kind} "${id}" in namespace ${namespace}; create it first`
      at.v.add(`${at.path}${field}`, description)
    }
  }

  /** Why a task can not go there; undefined: it can, as far as this node knows. */
  refusal({ namespace, queue }: LocatedTask): FieldViolation | undefined {
    const { view } = this.context
    if (view.namespace(namespace) === undefined) {
      const description = `there is no namespace ${namespace}; create it first`
      return { field: 'namespace', description }
    }
    const field = 'queue'
    const found = view.queue(namespace, queue || defaultQueue)
    if (found === undefined) {
      const description =
        `there is no queue ${queue} in namespace ${namespace}: create it first, or let the ` +
        'namespace create queues on use'
      return { field, description }
    }
    if (found.message.state !== 'QUEUE_STATE_DRAINING') return undefined
    return { field, description: `queue ${queue} is being deleted and takes no tasks` }
  }

  /**
   * Throws if a queue runs empty (DrainQueue), for tasks that come to it from outside. What is
   * there already, and the runs of schedules, are not asked for.
   */
  checkOpen(places: Iterable<LocatedTask>): void {
    for (const { namespace, queue } of places) {
      const id = queue || defaultQueue
      const drain = this.context.view.queue(namespace, id)?.message.drain ?? null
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

  /** What holds tasks of the queue, or with the key, back, as far as this node knows. */
  pauseOf({ namespace, queue }: LocatedTask, key?: string): Paused | undefined {
    const { view, clock, door } = this.context
    const nowMs = clock.wallMs()
    const ofCluster = clusterPauseInForce(door.table, nowMs)
    if (ofCluster !== null) return { what: 'CLUSTER', name: '', ...pauseWords(ofCluster) }
    if (view.namespace(namespace)?.message.paused === true) {
      return { what: 'NAMESPACE', name: namespace, reason: '', sinceMs: 0, untilMs: 0 }
    }
    const queueId = queue || defaultQueue
    const ofQueue = view.queue(namespace, queueId)?.message
    if (ofQueue !== undefined && isPaused(ofQueue, nowMs)) {
      return { what: 'QUEUE', name: queueId, ...pauseWords(ofQueue.pause) }
    }
    if (key === undefined) return undefined
    const pause = pauseInForce(keyRecordOf(door.table, { namespace, queueId, key }).message, nowMs)
    return pause === null
      ? undefined
      : { what: 'KEY', name: `${key} of queue ${queueId}`, ...pauseWords(pause) }
  }

  /** The kind of a connection of the namespace, as far as this node knows. */
  connectionsOf(namespace: string): (id: string) => BrokerKind | undefined {
    return (id) => kindOf(this.context.view.connection(namespace, id)?.message)
  }

  /** The same, once this node knows the connection that a target names. */
  async connectionsFor(
    namespace: string,
    target: WireTarget | null | undefined,
    call: CallContext,
  ): Promise<(id: string) => BrokerKind | undefined> {
    const connection = target?.queue?.connection
    const place = { namespace, queue: '', connections: [connection ?? ''] }
    if (connection) await this.prepare([place], call)
    return this.connectionsOf(namespace)
  }

  private isKnown({ namespace, queue, connections = [], proofs = [] }: LocatedTask): boolean {
    const { view } = this.context
    if (proofs.some((proof) => !this.hasProof(namespace, proof))) return false
    if (connections.some((id) => view.connection(namespace, id) === undefined)) return false
    return this.hasQueue({ namespace, queue })
  }

  private hasProof(namespace: string, { kind, id }: Proof): boolean {
    return this.context.door.table.get(kind, `${namespace}/${id}`) !== undefined
  }

  private hasQueue({ namespace, queue }: LocatedTask): boolean {
    return this.context.view.queue(namespace, queue || defaultQueue) !== undefined
  }

  private async make(namespace: string, queueId: string, call: CallContext): Promise<void> {
    const key = `${namespace}/${queueId}`
    const value = apiCodec('Queue').encode({ namespace, queueId })
    await change(this.context, { call, requestId: '', method: 'CreateQueue' }, () => {
      // Another call may have made it meanwhile.
      if (this.context.view.queue(namespace, queueId) !== undefined) return []
      checkQueueCount(this.context, namespace)
      return [{ kind: 'queue', key, expected: 'absent', value }]
    })
  }
}

function withDefaults(task: WireTask, queue: QueueMessage, tenant: NamespaceMessage): WireTask {
  return {
    ...task,
    retryPolicy: mergedPolicy(task.retryPolicy ?? null, queue.retryPolicy),
    attemptTimeout: task.attemptTimeout ?? queue.attemptTimeout,
    startDeadline: task.startDeadline ?? queue.startDeadline,
    jitter: task.jitter ?? queue.jitter,
    retention: task.retention ?? raised(queue.retention?.maxAge ?? tenant.retention?.maxAge),
    inheritedRetentions: retentionsOf(task.inheritedRetentions ?? [], {
      deadLetters: queue.deadLetterPolicy,
      policies: [queue.retention, tenant.retention],
    }),
  }
}

/** Field by field: a task that names its own attempts still has the queue's backoff. */
function mergedPolicy(
  own: WireRetryPolicy | null,
  queue: QueueMessage['retryPolicy'],
): WireRetryPolicy | null {
  if (queue === null) return own
  const { jitter: queueJitter, ...ofQueue } = queue
  const inherited: WireRetryPolicy =
    queueJitter === undefined ? ofQueue : { ...ofQueue, jitter: queueJitter }
  if (own === null) return inherited
  const jitter = own.jitter ?? queueJitter
  const merged: WireRetryPolicy = {
    maxAttempts: own.maxAttempts || queue.maxAttempts,
    maxAge: own.maxAge ?? queue.maxAge,
    minBackoff: own.minBackoff ?? queue.minBackoff,
    maxBackoff: own.maxBackoff ?? queue.maxBackoff,
    backoffMultiplier: own.backoffMultiplier || queue.backoffMultiplier,
    ignoreRetryAfter: own.ignoreRetryAfter === true || queue.ignoreRetryAfter,
    maxRetryAfter: own.maxRetryAfter ?? queue.maxRetryAfter,
    rules: (own.rules?.length ?? 0) > 0 ? (own.rules ?? []) : queue.rules,
  }
  return jitter === undefined ? merged : { ...merged, jitter }
}

function pauseWords(
  pause: MessageOutputs['PauseInfo'] | null,
): Pick<Paused, 'reason' | 'sinceMs' | 'untilMs'> {
  return {
    reason: pause?.reason ?? '',
    sinceMs: timestampMs(pause?.pauseTime) ?? 0,
    untilMs: timestampMs(pause?.until) ?? 0,
  }
}
