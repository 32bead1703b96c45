// Looks up the rate limits, concurrency limits and fairness weights that users have configured on
// namespaces, queues, concurrency keys and hosts. They are decoded once after each change to the
// replicated resource table.

import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ConnectionSetting } from '#engine/delivery/host-connections'
import { durationMs } from '#engine/kernel/wire-time'
import { hostOfTask } from '#engine/shard/task-host'
import {
  childKey,
  joinKey,
  keyPrefix,
  namespaceOf,
  qualifyQueue,
  siblingKey,
  type TaskRecord,
} from '#machine'
import { apiCodec, apiLimits, type MessageOutputs } from '#proto'
import type { TaskLine } from '../lines/waiting-tasks.ts'

/** What a limit applies to: `namespace/`, `namespace/queue[/key]` or `namespace//host`. */
export type LimitScope = string

export type ScopeType = 'NAMESPACE' | 'QUEUE' | 'KEY' | 'HOST'

export type LimitKind = 'rate' | 'concurrency'

/** The limits and the weight of each scope as text, by which a change is recognised. */
export type LimitSummary = ReadonlyMap<LimitScope, string>

export interface ScopeLimit {
  /** The maximum number of starts per second, or Infinity. */
  readonly ratePerSecond: number
  /** The size of the token bucket, at least 1. */
  readonly burst: number
  /** The maximum number of attempts in flight, or Infinity. */
  readonly concurrentMax: number
  /** After an idle period, the rate ramps up from a tenth to its full value over this time. */
  readonly slowStartMs: number
}

const slowStartDefaultMs = 10_000
type RateLimit = MessageOutputs['RateLimit']

interface QueueLimits {
  readonly own: ScopeLimit | undefined
  readonly ofKeys: ScopeLimit | undefined
  readonly slowStartMs: number
}

export class LimitView {
  private readonly table: () => ResourceReader
  private generation = -1
  private changeCount = 0
  private texts: LimitSummary = new Map()
  private limited: ReadonlySet<string> = new Set()
  private queues: ReadonlyMap<string, QueueLimits> = new Map()
  private keys: ReadonlyMap<LimitScope, ScopeLimit | undefined> = new Map()
  private weights: ReadonlyMap<LimitScope, number> = new Map()
  private hosts: ReadonlySet<LimitScope> = new Set()
  private connections: ReadonlyMap<string, ConnectionSetting> = new Map()
  /** Handing out one permit looks up the same scope half a dozen times. */
  private lastScope: LimitScope | undefined
  private lastLimit: ScopeLimit | undefined
  /** Consecutive tasks and keys are mostly of one queue, whose name is then hashed only once. */
  private lastQueue: LimitScope = ''
  private lastShared:
    | { readonly queue: LimitScope; readonly scopes: readonly LimitScope[] }
    | undefined

  constructor(source: { readonly table: () => ResourceReader }) {
    this.table = source.table
  }

  /** This number changes whenever a limit or a weight does. */
  get version(): number {
    this.refresh()
    return this.changeCount
  }

  /** This stays the same object until a limit or a weight changes. */
  get summary(): LimitSummary {
    this.refresh()
    return this.texts
  }

  /** The namespaces in which anything is limited. */
  get namespaces(): ReadonlySet<string> {
    this.refresh()
    return this.limited
  }

  /** Returns the scopes whose limits apply to a task, the narrowest first. */
  scopesOfTask(task: TaskRecord): readonly LimitScope[] {
    if (this.namespaces.size === 0) return none
    const { key, definition } = task
    const scopes = this.scopesOf(key, definition.queue, definition.extra?.concurrencyKey)
    const host = this.hostScopeOf(task)
    return host === undefined ? scopes : [host, ...scopes]
  }

  scopesOfLine({ queue, queueId, concurrencyKey, host }: TaskLine): readonly LimitScope[] {
    const scopes = this.scopesOf(queue, queueId, concurrencyKey)
    if (this.hosts.size === 0) return scopes
    return this.hosts.has(toHostScope(host)) ? [toHostScope(host), ...scopes] : scopes
  }

  /** Returns the scope of the task's host, or undefined if the host has no limit. */
  hostScopeOf(task: TaskRecord): LimitScope | undefined {
    if (this.limitedHosts().size === 0) return undefined
    const scope = toHostScope(hostOfTask(task))
    return this.hosts.has(scope) ? scope : undefined
  }

  /** Returns the limited scopes of a task, except for that of its host. */
  scopesOf(taskKey: string, queue: string, concurrencyKey?: string): readonly LimitScope[] {
    this.refresh()
    if (this.queues.size === 0 && this.keys.size === 0) return none
    const ofQueue = qualifyQueue(taskKey, queue)
    const shared = this.findSharedScopes(ofQueue)
    if (concurrencyKey === undefined) return shared
    const ofKey = childKey(ofQueue, concurrencyKey)
    return this.findKeyLimit(ofKey, ofQueue) === undefined ? shared : shared.toSpliced(0, 0, ofKey)
  }

  /** Returns the limited scopes that all tasks of a `namespace/queue` have. */
  private findSharedScopes(queue: LimitScope): readonly LimitScope[] {
    if (this.lastShared?.queue !== queue) {
      const scopes = [queue, siblingKey(queue, '')]
      this.lastShared = {
        queue,
        scopes: scopes.filter((one) => this.queues.get(one)?.own !== undefined),
      }
    }
    return this.lastShared.scopes
  }

  /** Returns the scopes of the hosts that have a limit. */
  limitedHosts(): ReadonlySet<LimitScope> {
    this.refresh()
    return this.hosts
  }

  /** Returns the per-node connection limit for `namespace/host`, or undefined for the default. */
  connectionsOf(host: string): ConnectionSetting | undefined {
    this.refresh()
    return this.connections.get(host)
  }

  limitOf(scope: LimitScope): ScopeLimit | undefined {
    this.refresh()
    if (scope !== this.lastScope) this.lastLimit = this.findLimit(scope)
    this.lastScope = scope
    return this.lastLimit
  }

  private findLimit(scope: LimitScope): ScopeLimit | undefined {
    // The key begins after the second slash. It may contain slashes, but namespace and queue
    // cannot.
    const keyAt = scope.indexOf('/', scope.indexOf('/') + 1)
    if (keyAt === -1) return this.queues.get(scope)?.own
    if (keyAt !== this.lastQueue.length || !scope.startsWith(this.lastQueue))
      this.lastQueue = scope.slice(0, keyAt)
    return this.findKeyLimit(scope, this.lastQueue)
  }

  private findKeyLimit(scope: LimitScope, queue: LimitScope): ScopeLimit | undefined {
    if (this.keys.size > 0 && this.keys.has(scope)) return this.keys.get(scope)
    return this.queues.get(queue)?.ofKeys
  }

  /**
   * Returns the weight that an operator gave to a key in `namespace/queue`, or 0 if none is set.
   */
  weightOf(queue: LimitScope, key: string): number {
    this.refresh()
    return this.weights.size === 0 ? 0 : (this.weights.get(childKey(queue, key)) ?? 0)
  }

  private refresh(): void {
    const table = this.table()
    if (table.generation === this.generation) return
    this.generation = table.generation
    this.lastScope = undefined
    this.lastShared = undefined
    const queues = new Map<string, QueueLimits>()
    for (const { key, value } of table.list('queue')) {
      const { rateLimit, defaultKeyLimit, slowStart } = apiCodec('Queue').decode(value)
      const slowStartMs = durationMs(slowStart) ?? slowStartDefaultMs
      const own = toScopeLimit(rateLimit, slowStartMs)
      const ofKeys = toScopeLimit(defaultKeyLimit, slowStartMs)
      if (own !== undefined || ofKeys !== undefined) queues.set(key, { own, ofKeys, slowStartMs })
    }
    // A namespace's limit is kept as that of a queue with an empty name, which no real queue has.
    for (const { key, value } of table.list('namespace')) {
      const { quotas } = apiCodec('Namespace').decode(value)
      const own = quotas === null ? undefined : toScopeLimit({ ...quotas, maxBurstSize: 0 }, 0)
      if (own !== undefined) queues.set(keyPrefix(key), { own, ofKeys: undefined, slowStartMs: 0 })
    }
    const keys = new Map<LimitScope, ScopeLimit | undefined>()
    const weights = new Map<LimitScope, number>()
    for (const { key, value } of table.list('key')) {
      const { limit, weight } = apiCodec('Key').decode(value)
      if (weight > 0) weights.set(key, weight)
      if (limit === null) continue
      const queue = queues.get(key.slice(0, key.indexOf('/', key.indexOf('/') + 1)))
      keys.set(key, toScopeLimit(limit, queue?.slowStartMs ?? slowStartDefaultMs))
    }
    const hosts: LimitScope[] = []
    const settings = new Map<string, ConnectionSetting>()
    for (const { key, value } of table.list('hostLimit')) {
      const { namespace, host, limit, connections } = apiCodec('HostLimit').decode(value)
      if (connections !== null) {
        const max = connections.maxPerNode || apiLimits.hostConnectionsMax
        settings.set(joinKey(namespace, host), { max, isAdaptive: connections.adaptive })
      }
      const own = toScopeLimit(limit, 0)
      if (own === undefined) continue
      keys.set(key, own)
      hosts.push(key)
    }
    this.connections = settings
    const texts = new Map<LimitScope, string>()
    for (const [scope, setting] of [...queues, ...keys, ...weights])
      texts.set(scope, `${texts.get(scope) ?? ''}${JSON.stringify(setting)}`)
    if (findChangedScopes(this.texts, texts).size > 0) {
      this.changeCount += 1
      this.texts = texts
    }
    this.limited = new Set([...queues.keys(), ...keys.keys()].map(namespaceOf))
    this.hosts = new Set(hosts)
    this.queues = queues
    this.keys = keys
    this.weights = weights
  }
}

const none: readonly LimitScope[] = []

function toScopeLimit(limit: RateLimit | null, slowStartMs: number): ScopeLimit | undefined {
  if (limit === null) return undefined
  const { maxDispatchesPerSecond: rate, maxBurstSize, maxConcurrentDispatches } = limit
  if (rate <= 0 && maxConcurrentDispatches <= 0) return undefined
  return {
    ratePerSecond: rate > 0 ? rate : Number.POSITIVE_INFINITY,
    burst: maxBurstSize > 0 ? maxBurstSize : Math.max(1, Math.floor(rate)),
    concurrentMax: maxConcurrentDispatches > 0 ? maxConcurrentDispatches : Number.POSITIVE_INFINITY,
    slowStartMs,
  }
}

export function findChangedScopes(before: LimitSummary, after: LimitSummary): Set<LimitScope> {
  const scopes = [...before.keys(), ...after.keys()]
  return new Set(scopes.filter((scope) => before.get(scope) !== after.get(scope)))
}

/** Returns whether the line gets a limit or its weight from one of these scopes, or could. */
export function concernsLine(scopes: ReadonlySet<LimitScope>, line: TaskLine): boolean {
  const { namespace, queue, host, key, concurrencyKey = key } = line
  const own = [childKey(queue, key), childKey(queue, concurrencyKey)]
  return [queue, keyPrefix(namespace), toHostScope(host), ...own].some((one) => scopes.has(one))
}

export function classifyScope(scope: string): ScopeType {
  const queueAt = scope.indexOf('/') + 1
  if (queueAt === scope.length) return 'NAMESPACE'
  if (scope[queueAt] === '/') return 'HOST'
  return scope.includes('/', queueAt) ? 'KEY' : 'QUEUE'
}

/** Converts a circuit breaker's name, `namespace/host`, to the host's limit scope. */
export function toHostScope(host: string): LimitScope {
  return host.replace('/', '//')
}
