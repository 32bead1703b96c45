// Enforces the quotas of namespaces and queues on new tasks: `max_live_tasks`, `max_tasks` and
// `max_payload_bytes`. The runs of schedules are exempt, so that none is lost to a quota.
// A nearly full disk refuses the same calls as a quota does.
//
// Usage is cached while it is below 90% of a quota. Above that, every call asks the shards again.
// The limits are not exact. Nodes that admit tasks concurrently may exceed a quota together, and
// the payload count misses the last few seconds of writes, which are not on disk yet.

import { defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { joinKey } from '#machine'
import type { CallContext, ResourceContext } from '#engine/api/request/context'
import { assertDiskHasRoom, claimDiskRoom } from '#engine/api/request/disk-admission'
import type { UsageReader } from './usage-reader.ts'
import { type RatedWrites, WriteRates } from './write-rates.ts'

export const quotaLimits = {
  /** A count is cached this long while usage is far from the quota. */
  countAgeMaxMs: 1_000,
  /** Usage counts as far from the quota up to this percentage. */
  farPercent: 90,
  /** The maximum number of cached counts. */
  rememberedMax: 10_000,
  /** A producer is asked to wait this long for each task that it adds to an oversized backlog. */
  backlogWaitMs: 2,
} as const

/** A task's rows and index entries take about this much of a disk, beside its definition. */
const taskOverheadBytes = 256

/** A task to be created. An empty `queue` means the queue `default`. */
interface NewTask {
  readonly namespace: string
  readonly queue: string
  readonly payloadBytes?: number
  /** True if another task has the same dedupe key, so that this one does not add to the count. */
  readonly isDuplicate?: boolean
}

interface Counted {
  readonly atMs: number
  used: number
  readonly deadLetters: number
}

/** A quota that applies to a call, and the amount that the call `adds` to its usage. */
interface Bound {
  readonly limit: 'max_live_tasks' | 'max_tasks' | 'max_payload_bytes'
  readonly namespace: string
  /** The queue that has the quota, or '' for a quota of the namespace. */
  readonly queue: string
  readonly max: number
  readonly adds: number
}

export class TaskQuotas {
  private readonly context: ResourceContext
  private readonly usage: UsageReader
  private readonly counted = new Map<string, Counted>()
  private readonly rates: WriteRates

  constructor(context: ResourceContext, usage: UsageReader, nodeCount: () => number = () => 1) {
    this.context = context
    this.rates = new WriteRates(context.clock, nodeCount)
    this.usage = usage
  }

  /** Returns how long the producer of these tasks should wait for their backlogs (BACKLOG-3). */
  adviseWaitMs(tasks: readonly NewTask[]): number {
    const full = new Set(this.context.listFullQueues?.())
    if (full.size === 0) return 0
    const names = tasks.map(({ namespace, queue }) => joinKey(namespace, queue || defaultQueue))
    return names.filter((name) => full.has(name)).length * quotaLimits.backlogWaitMs
  }

  /**
   * Throws if the tasks would exceed a quota or a disk. The shards are queried only if there is a
   * quota. `bytes` is the size of the tasks' definitions, and defaults to that of their payloads.
   */
  async admit(
    tasks: readonly NewTask[],
    call: CallContext,
    bytes: number = tasks.reduce((sum, { payloadBytes = 0 }) => sum + payloadBytes, 0),
  ): Promise<void> {
    if (tasks.length === 0) return
    assertDiskHasRoom(this.context)
    const bounds = this.collectBounds(tasks)
    await this.check(bounds, call)
    this.rates.take(this.countWritesByNamespace(tasks))
    claimDiskRoom(this.context, bytes + tasks.length * taskOverheadBytes)
    this.addToCachedUsage(bounds)
  }

  /** Throws if growing a payload by `payloadBytes` would exceed the namespace's quota. */
  async admitPayload(namespace: string, payloadBytes: number, call: CallContext): Promise<void> {
    if (payloadBytes <= 0) return
    assertDiskHasRoom(this.context)
    const bounds = this.collectBounds([{ namespace, queue: '', payloadBytes }])
    const own = bounds.filter(({ limit }) => limit === 'max_payload_bytes')
    await this.check(own, call)
    claimDiskRoom(this.context, payloadBytes)
    this.addToCachedUsage(own)
  }

  private async check(bounds: readonly Bound[], call: CallContext): Promise<void> {
    for (const bound of bounds) {
      const counted = await this.readUsage(bound, call)
      if (counted.used + bound.adds > bound.max) throw quotaExceededError(bound, counted)
    }
  }

  private addToCachedUsage(bounds: readonly Bound[]): void {
    for (const bound of bounds) {
      const counted = this.counted.get(toCacheKey(bound))
      if (counted !== undefined) counted.used += bound.adds
    }
  }

  /** Charges changes to existing tasks against the write rate, whether or not they then succeed. */
  admitChanges(namespace: string, count = 1): void {
    this.rates.take([this.toRatedWrites(namespace, count)])
  }

  private collectBounds(tasks: readonly NewTask[]): Bound[] {
    const found = new Map<string, Bound>()
    const add = (bound: Omit<Bound, 'adds'>, adds: number): void => {
      if (bound.max === 0 || adds === 0) return
      const name = toCacheKey(bound)
      found.set(name, { ...bound, adds: (found.get(name)?.adds ?? 0) + adds })
    }
    const { view } = this.context
    for (const { namespace, queue: named, payloadBytes = 0, isDuplicate } of tasks) {
      const count = isDuplicate === true ? 0 : 1
      const queue = named || defaultQueue
      const { quotas } = view.namespace(namespace)?.message ?? {}
      const ofQueue = view.queue(namespace, queue)?.message.maxTasks
      if (!quotas && (ofQueue ?? '0') === '0') continue
      const max = Number(quotas?.maxLiveTasks ?? 0)
      add({ limit: 'max_live_tasks', namespace, queue: '', max }, count)
      add({ limit: 'max_tasks', namespace, queue, max: Number(ofQueue ?? 0) }, count)
      const bytesMax = Number(quotas?.maxPayloadBytes ?? 0)
      add({ limit: 'max_payload_bytes', namespace, queue: '', max: bytesMax }, payloadBytes)
    }
    return [...found.values()]
  }

  private countWritesByNamespace(tasks: readonly NewTask[]): RatedWrites[] {
    const counts = new Map<string, number>()
    for (const { namespace } of tasks) counts.set(namespace, (counts.get(namespace) ?? 0) + 1)
    return [...counts].map(([namespace, count]) => this.toRatedWrites(namespace, count))
  }

  private toRatedWrites(namespace: string, count: number): RatedWrites {
    const { quotas } = this.context.view.namespace(namespace)?.message ?? {}
    return { namespace, count, perSecond: quotas?.maxWritesPerSecond ?? 0 }
  }

  private async readUsage(bound: Bound, call: CallContext): Promise<Counted> {
    const name = toCacheKey(bound)
    const nowMs = this.context.clock.monotonicMs()
    const before = this.counted.get(name)
    if (before !== undefined && nowMs - before.atMs < quotaLimits.countAgeMaxMs) {
      const isFar = (before.used + bound.adds) * 100 <= bound.max * quotaLimits.farPercent
      if (isFar) return { ...before }
    }
    const { namespace, queue, limit } = bound
    const usage = await this.usage({ namespace, queue, countsSchedules: false }, call)
    // Attempts in flight do not count towards a queue's quota.
    const tasks = limit === 'max_tasks' ? usage.waiting : usage.waiting + usage.inFlight
    const used = limit === 'max_payload_bytes' ? usage.payloadBytes : tasks
    if (this.counted.size >= quotaLimits.rememberedMax) this.counted.clear()
    const counted = { atMs: nowMs, used, deadLetters: usage.deadLetters ?? 0 }
    this.counted.set(name, counted)
    return { ...counted }
  }
}

function toCacheKey({ limit, namespace, queue }: Omit<Bound, 'adds' | 'max'>): string {
  return `${limit} ${joinKey(namespace, queue)}`
}

function quotaExceededError(
  { limit, namespace, queue, max, adds }: Bound,
  { used, deadLetters }: Counted,
): SchedulerError {
  const [is, whose] = {
    max_tasks: ['tasks wait in', `queue ${joinKey(namespace, queue)}`],
    max_live_tasks: ['tasks live in', `namespace ${namespace}`],
    max_payload_bytes: ['bytes are kept in', `namespace ${namespace}`],
  }[limit]
  const problem = `${limit} of ${whose} is ${max}: ${used} ${is} it, ${adds} more do not fit`
  // Unlike other finished tasks, dead letters may never make room by themselves.
  const message =
    limit === 'max_payload_bytes' && deadLetters > 0
      ? `${problem}; that includes its dead letters (${deadLetters}): redrive them, or ` +
        'delete them with "schedctl dlq purge"'
      : problem
  const metadata = { limit, used: String(used), max: String(max), namespace, queue }
  return new SchedulerError('OVERLOADED', message, { metadata, retryAfterMs: 1_000 })
}

/** Throws unless the namespace may have one more queue. */
export function checkQueueCount({ view }: Pick<ResourceContext, 'view'>, namespace: string): void {
  const max = view.namespace(namespace)?.message.quotas?.maxQueues ?? 0
  const used = view.queues(namespace).filter(({ record }) => record !== undefined).length
  checkQuota({ limit: 'max_queues', namespace, used, max })
}

/** Throws if the quota of queues or schedules is used up. These counts are never cached. */
export function checkQuota(of: {
  readonly limit: 'max_queues' | 'max_schedules'
  readonly namespace: string
  readonly used: number
  readonly max: number
}): void {
  const { limit, namespace, used, max } = of
  if (max === 0 || used < max) return
  const message = `${limit} of namespace ${namespace} is ${max}, and it has ${used}`
  const metadata = { limit, used: String(used), max: String(max), namespace }
  throw new SchedulerError('OVERLOADED', message, { metadata })
}
