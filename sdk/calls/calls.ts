// Makes the SDK's unary gRPC calls. Each call is routed to the leader of its shard, and is retried
// with the same request id until its deadline. This file also has helpers for pagination and long
// polling.

import { randomUUID } from 'node:crypto'
import { type Fields, refuseOpaqueObject } from '../base/shape.ts'
import { buildCallFields } from './call-fields.ts'
import type { Schedule } from '../../proto/index.ts'
import { monotonicMs } from '../base/clock.ts'
import type { NamespaceOptions, ReadOptions } from './client-types.ts'
import type { Cluster } from './cluster.ts'
import type { Connection } from './connection.ts'
import { answered, SchedulerError } from '../base/errors.ts'
import { type MethodName, methodOf, type RequestOf, type ResponseOf } from './methods.ts'
import { keepsZone } from './end-dates.ts'
import { adaptToLevel, findNewField } from './new-fields.ts'
import { type CallOptions, checkedDeadlineMs, type ClientSettings } from './options.ts'
import { type Budget, leftMs, pause, Retries } from './call-retry-state.ts'
import { extractWarnings } from '../base/warnings.ts'
import { type Span, wireDuration } from '../base/wire-values.ts'

export class Calls {
  readonly defaults: ClientSettings
  readonly namespace: string
  readonly cluster: Cluster
  /** The checks for the options of calls that cannot choose their namespace. */
  readonly callFields: Fields<CallOptions>

  constructor(cluster: Cluster, defaults: ClientSettings) {
    this.cluster = cluster
    this.defaults = defaults
    this.namespace = defaults.namespace
    this.callFields = buildCallFields(defaults.namespace)
  }

  /** The namespace of a request: the caller's choice, or the client's default. */
  scope(options: NamespaceOptions): { readonly namespace: string } {
    refuseOpaqueObject(options, 'options')
    return { namespace: options.namespace ?? this.namespace }
  }

  /** The namespace and the consistency of a read. */
  readScope(options: ReadOptions) {
    const level = options.stale === true ? 'STALE' : 'LINEARIZABLE'
    return { ...this.scope(options), consistency: `READ_CONSISTENCY_${level}` } as const
  }

  budget(options: CallOptions = {}): Budget {
    refuseOpaqueObject(options, 'options')
    const deadlineMs = checkedDeadlineMs(options.deadlineMs ?? this.defaults.deadlineMs)
    return {
      endsMs: monotonicMs() + deadlineMs,
      signal: options.signal,
      requestId: options.requestId ?? randomUUID(),
    }
  }

  async call<M extends MethodName>(
    name: M,
    request: RequestOf<M>,
    options: CallOptions = {},
  ): Promise<ResponseOf<M>> {
    const isNew = findNewField(request as object) !== undefined
    const sent = isNew ? await this.adaptToCluster(name, request, options) : request
    const response = await this.withRetries(name, sent, options)
    for (const warning of extractWarnings(response)) this.defaults.onWarning(warning)
    return response as ResponseOf<M>
  }

  /** Reads a schedule for an update, which itself reports or creates a missing schedule. */
  async findSchedule(
    name: RequestOf<'GetSchedule'>,
    options: CallOptions,
  ): Promise<Schedule | undefined> {
    try {
      return (await this.call('GetSchedule', name, options)).schedule ?? undefined
    } catch (error) {
      if (error instanceof SchedulerError && error.code === 'SCHEDULE_NOT_FOUND') return undefined
      throw error
    }
  }

  private async adaptToCluster(
    name: MethodName,
    request: object,
    options: CallOptions,
  ): Promise<object> {
    const { featureLevel } = await this.call('GetShardMap', {}, options)
    const isTooNew = featureLevel < (findNewField(request)?.featureLevel ?? 0)
    if (!isTooNew || name !== 'UpdateSchedule' || !keepsZone(request)) {
      return adaptToLevel(request, featureLevel)
    }
    const { namespace = '', scheduleId = '' } =
      (request as RequestOf<'UpdateSchedule'>).schedule ?? {}
    const stored = await this.findSchedule({ namespace, scheduleId }, options)
    return adaptToLevel(request, featureLevel, stored?.spec?.timeZone)
  }

  private async withRetries(
    name: MethodName,
    request: object,
    options: CallOptions,
  ): Promise<object> {
    const method = methodOf(name)
    const { namespace, id } = findRoutingKey(request, this.namespace)
    const budget = this.budget(options)
    const requestId = method.isWrite ? requestIdOf(request) || budget.requestId : undefined
    const named: object = method.hasRequestId ? { ...request, requestId } : request
    const isRepeatable = !method.isWrite || method.hasRequestId
    const retries = new Retries(this.defaults.retry, isRepeatable)
    for (;;) {
      const connection = this.nodeFor({ namespace, id }, retries)
      // A call that cannot be retried may use its whole deadline for its only attempt.
      const timeoutMs = Math.min(
        leftMs(budget),
        isRepeatable ? retries.attemptTimeoutMs(this.defaults.attemptTimeoutMs) : Infinity,
      )
      try {
        const { signal } = budget
        const answer = await connection.unary(method, named, { timeoutMs, signal, requestId })
        connection.markResponsive()
        return answer
      } catch (error) {
        const shard = id === '' ? 0 : this.cluster.shardOf(namespace, id)
        const isNew =
          error instanceof SchedulerError && this.cluster.learnFromFailure(error, connection, shard)
        const after = retries.recordFailure(error, budget, isNew)
        if (typeof after !== 'number') throw after
        await pause(after, budget, method.isWrite)
      }
    }
  }

  /** Calls a method and returns one required field of its response. */
  async fetch<M extends MethodName, Field extends keyof ResponseOf<M>>(
    name: M,
    field: Field,
    request: RequestOf<M>,
    options: CallOptions,
  ): Promise<NonNullable<ResponseOf<M>[Field]>> {
    return await this.call(name, request, options).then((reply) => answered(reply[field], name))
  }

  /** Iterates over the items of a list method, fetching pages on demand. */
  async *list<M extends MethodName, Item>(
    name: M,
    request: RequestOf<M>,
    options: CallOptions,
    itemsOf: (page: ResponseOf<M>) => readonly Item[],
  ): AsyncGenerator<Item, void, undefined> {
    // The compiler cannot follow the message types of a generic method through a spread.
    const all = pages<object>((next) => this.call(name, { ...request, ...next } as never, options))
    for await (const page of all) yield* itemsOf(page as never)
  }

  private nodeFor({ namespace, id }: Route, retries: Retries): Connection {
    try {
      return id === '' ? this.cluster.anyNode() : this.cluster.nodeFor(namespace, id)
    } catch (error) {
      // The client was closed, possibly after an attempt that may have been applied.
      throw retries.toFinalError(error)
    }
  }
}

/** Yields every page. `next` is empty for the first page, and holds the token for later ones. */
export async function* pages<Page>(fetch: (next: { pageToken?: string }) => Promise<Page>) {
  let pageToken = ''
  do {
    const page = await fetch(pageToken === '' ? {} : { pageToken })
    yield page
    pageToken = (page as { nextPageToken: string }).nextPageToken
  } while (pageToken !== '')
}

/** The maximum length of one long poll, which stays below the default timeout of an attempt. */
const pollMsMax = 3_000

const refusedPauseMsMin = 1_000

/**
 * Polls until the resource is ready, or rejects with DEADLINE_EXCEEDED after `timeoutMs`. If no
 * node has room for a poll, it keeps asking for that long too.
 */
export async function longPoll<T extends { readonly state: string }>(
  name: string,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  poll: (timeout: Span | null) => Promise<[resource: T, isReady: boolean]>,
): Promise<T> {
  const untilMs = monotonicMs() + timeoutMs
  const waitOutRefusal = async (error: unknown): Promise<undefined> => {
    if (!(error instanceof SchedulerError) || error.code !== 'OVERLOADED') throw error
    const pauseMs = Math.max(error.retryAfterMs, refusedPauseMsMin)
    if (monotonicMs() + pauseMs >= untilMs) throw error
    await pause(pauseMs, { endsMs: untilMs, signal, requestId: '' }, false)
  }
  for (;;) {
    const waitMs = Math.min(Math.max(0, untilMs - monotonicMs()), pollMsMax)
    const answer = await poll(wireDuration(waitMs, 'timeoutMs')).catch(waitOutRefusal)
    if (answer === undefined) continue
    const [resource, isReady] = answer
    if (isReady) return resource
    if (monotonicMs() < untilMs) continue
    const message = `${name} is still ${resource.state}`
    throw new SchedulerError('DEADLINE_EXCEEDED', message, { tryAgain: 'yes', answered: true })
  }
}

interface Route {
  readonly namespace: string
  /** The id of the task or schedule that determines the shard, or '' if any node can be used. */
  readonly id: string
}

interface Routable {
  readonly namespace?: string | object
  readonly taskId?: string
  readonly scheduleId?: string
  readonly requestId?: string
  readonly task?: Routable | null
  readonly schedule?: Routable | null
}

const requestIdOf = (request: object): string => (request as Routable).requestId ?? ''

/** The task or schedule that a request addresses, if it addresses exactly one. */
function findRoutingKey(request: object, namespace: string): Route {
  const routable = request as Routable
  const about = routable.task ?? routable.schedule ?? routable
  const id = about.taskId || about.scheduleId || ''
  // In CreateNamespace and UpdateNamespace the field holds a message instead of a name.
  const named = [about.namespace, routable.namespace].find(
    (name) => typeof name === 'string' && name,
  )
  return { namespace: typeof named === 'string' ? named : namespace, id }
}
