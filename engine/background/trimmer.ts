// Enforces count-based retention. It deletes the oldest finished tasks of a queue or schedule when
// their number, summed over all shards, exceeds its limit (catalog/retention-counts.ts). It runs in
// periodic rounds on the metadata leader and keeps no state. The limit may be exceeded between two
// rounds.
//   TRIM-1. A task is deleted only if it is beyond the limit, is older than every remaining task of
//       its shard, and ended at least a minute ago. That minute lets a retried request find it.
//   TRIM-2. An old and a new leader may run the same round. That is safe, because each deletion is
//       conditional on the task's version and so happens once.

import type { RaftGroupId } from '#base/brand'
import { isPaused, buildQueuePut } from '#engine/catalog/queue-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { RetentionCounts, type RetentionScope } from '#engine/catalog/retention-counts'
import { createMetadataEvent } from '#engine/cluster/metadata/journal'
import type { Router } from '#engine/cluster/router'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { ShardCalls } from '#engine/leader/shard-calls'
import type { RetainedTask, RetainedTasks } from '#engine/shard/stats/retained-tasks'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import type { LoggedEvent } from '#engine/shard/event-log'
import { joinKey } from '#machine'
import { apiLimits, shardOf } from '#proto'
import { resourceName } from '#engine/api/service/crud'
import { createLeaderJob, type LeaderJobContext, tryChange } from '#engine/api/service/leader-job'

export const trimLimits = {
  /** The time between two rounds. */
  intervalMs: 5_000,
  /** The maximum number of tasks that one step deletes from a shard. */
  stepMax: 500,
  /** The maximum number of steps per queue or schedule in a round. Later rounds delete the rest. */
  stepsMax: 20,
  /** The timeout of a call to a shard. After a timeout, the next round tries again. */
  timeoutMs: 5_000,
} as const

const commandBytes = 128
const failure = 'finished tasks could not be counted; the next round tries again'

export interface TrimmerOptions extends LeaderJobContext {
  readonly store: ResourceStore
  readonly router: Pick<Router, 'call'>
  readonly shardCount: () => number
  readonly emit: (event: LoggedEvent) => void
}

export class Trimmer {
  private readonly options: TrimmerOptions
  private readonly bounds: RetentionCounts

  constructor(options: TrimmerOptions) {
    this.options = options
    this.bounds = new RetentionCounts(options.view)
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.options, {
        name: 'trim finished tasks',
        everyMs: trimLimits.intervalMs,
        failure,
        run: () => this.round(),
      }),
    ]
  }

  async round(): Promise<void> {
    const shardCount = this.options.shardCount()
    const shards = Array.from({ length: shardCount }, (_, i) => i + 1)
    const answers = await Promise.all(
      shards.map((shard) => this.query(shard, { type: 'crowds', shardCount })),
    )
    const scopes = new Map<string, RetentionScope>()
    for (const { crowds } of answers) {
      for (const scope of crowds) {
        scopes.set(`${scope.type} ${joinKey(scope.namespace, scope.id)}`, scope)
      }
    }
    for (const scope of scopes.values()) await this.trim(scope)
  }

  private async trim(scope: RetentionScope): Promise<void> {
    const { options } = this
    for (let step = 0; step < trimLimits.stepsMax && this.options.leads(); step += 1) {
      const shards = shardsOf(scope, options.shardCount())
      const request = { type: 'oldest', place: scope, limit: trimLimits.stepMax } as const
      const parts = await Promise.all(shards.map((shard) => this.query(shard, request)))
      const count = parts.reduce((sum, part) => sum + part.count, 0)
      const max = Math.min(...parts.map((part) => part.max))
      if (count >= max && this.bounds.stopsWhenFull(scope)) return await this.stopQueue(scope, max)
      const excess = selectOldest(parts, count - max)
      if (excess.length === 0) return
      if (step === 0 && scope.type === 'dead')
        this.emitFull(scope, `the oldest dead letters are deleted, to keep at most ${max}`)
      const tasksOf = (i: number) => excess.filter(({ part }) => part === i).map(({ task }) => task)
      await Promise.all(shards.map((shard, i) => this.remove(shard, tasksOf(i))))
    }
  }

  private async remove(shard: number, tasks: readonly RetainedTask[]): Promise<void> {
    if (tasks.length === 0) return
    const commands = tasks.map(deleteCommand)
    const write = { bytes: commands.length * commandBytes, returnTasks: [], returnSchedules: [] }
    await this.options.router.call(
      shard as RaftGroupId,
      'write',
      { ...write, commands },
      this.deadlineMs,
    )
  }

  /**
   * Pauses a queue that has reached its dead-letter limit. Users can resume it like any paused
   * queue, but it is paused again if it is still at the limit.
   */
  private async stopQueue({ namespace, id }: RetentionScope, max: number): Promise<void> {
    const { view, clock } = this.options
    const found = view.queue(namespace, id)
    if (found === undefined || isPaused(found.message, clock.wallMs())) return
    if (found.message.state === 'QUEUE_STATE_DRAINING') return
    const pauseTime = toTimestamp(clock.wallMs())
    const reason = `the dead letters are full: there are ${max}; redrive or purge them, then resume`
    const pause = { reason, pausedBy: 'auto', pauseTime, until: null }
    const name = resourceName(namespace, id)
    const changes = [
      buildQueuePut(name, found, { ...found.message, state: 'QUEUE_STATE_PAUSED', pause }),
    ]
    // The write fails if the queue has changed meanwhile. The next round then checks it again.
    const outcome = await tryChange(this.options, changes, trimLimits.timeoutMs)
    if (outcome.ok) this.emitFull({ namespace, id }, reason)
  }

  private emitFull({ namespace, id }: Omit<RetentionScope, 'type'>, message: string): void {
    const key = joinKey(namespace, id)
    this.options.emit(
      createMetadataEvent('DEAD_LETTERS_FULL', this.options.clock.wallMs(), { key, message }),
    )
  }

  private query(shard: number, request: ShardCalls['retained']['request']): Promise<RetainedTasks> {
    return this.options.router.call(shard as RaftGroupId, 'retained', request, this.deadlineMs)
  }

  private get deadlineMs(): number {
    return this.options.clock.monotonicMs() + trimLimits.timeoutMs
  }
}

/** Lists the shards to query. All runs of a schedule are in the schedule's own shard. */
function shardsOf({ type, namespace, id }: RetentionScope, shardCount: number): number[] {
  if (type === 'schedule') return [shardOf(namespace, id, shardCount)]
  return Array.from({ length: shardCount }, (_, i) => i + 1)
}

/**
 * Selects up to `excess` of the oldest tasks across the shards. If a shard's list is truncated,
 * nothing newer than its last entry is selected, since its unlisted tasks may be older (TRIM-1).
 */
function selectOldest(
  parts: readonly RetainedTasks[],
  excess: number,
): { readonly part: number; readonly task: RetainedTask }[] {
  if (excess <= 0) return []
  let horizonMs = Number.POSITIVE_INFINITY
  for (const { oldest } of parts) {
    if (oldest.length < trimLimits.stepMax) continue
    horizonMs = Math.min(horizonMs, oldest.at(-1)?.endedMs ?? 0)
  }
  const all = parts.flatMap(({ oldest }, part) => oldest.map((task) => ({ part, task })))
  const known = all.filter(({ task }) => task.endedMs <= horizonMs)
  known.sort((a, b) => a.task.endedMs - b.task.endedMs || a.part - b.part)
  return known.slice(0, excess)
}

/** Builds a deletion that checks the version, so a task redriven meanwhile is kept (TRIM-2). */
function deleteCommand({ key, version }: RetainedTask): CommandFields {
  const { creationMemoryMs } = apiLimits
  const how = { force: false, memoryMs: 0, requestHash: 0, creationMemoryMs } as const
  return commandToFields({ type: 'DeleteTask', key, expectedVersion: version, ...how })
}
