// Keeps the finished tasks of queues and schedules within the counts that they state: on the node
// that leads the directory, a round every few seconds.
// Owns: the sum over the shards, what goes, and when a queue stops.  Does not: know the bounds
// (catalog/retention-counts.ts), find the oldest of a shard (shard/query/retained-tasks.ts).
//   TRIM-1. What goes is more than the bound, older than everything that stays of the same shard,
//       and
//        ended a minute ago or longer: a repeated request has found it by then.
//   TRIM-2. A round may be done twice, by an old and a new leader: a task goes by its version,
//       once.
// It holds nothing: whoever leads next counts anew. A bound is passed by what ends meanwhile.

import type { GroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { isPaused, putOf } from '#engine/catalog/queue-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import { type KeptPlace, RetentionCounts } from '#engine/catalog/retention-counts'
import { metadataEvent } from '#engine/cluster/metadata/journal'
import type { Router } from '#engine/cluster/router'
import { toTimestamp } from '#engine/kernel/wire-time'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { KeptTask, KeptTasks } from '#engine/shard/query/retained-tasks'
import { apiLimits, type MessageOutputs, shardOf } from '#proto'

export const trimLimits = {
  /** Between two rounds. */
  intervalMs: 5_000,
  /** Tasks that one step removes of a shard. */
  stepMax: 500,
  /** Steps for one queue or schedule in a round; the rest goes in the next ones. */
  stepsMax: 20,
  /** A shard answers within this time, or is asked in the next round. */
  timeoutMs: 5_000,
} as const

const commandBytes = 128

type PauseInfo = MessageOutputs['PauseInfo']

export interface TrimmerOptions {
  readonly door: ResourceStore
  readonly view: ResourceView
  readonly router: Pick<Router, 'kept' | 'write'>
  readonly clock: Clock
  readonly shardCount: () => number
  /** Leads the directory now. */
  readonly leads: () => boolean
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly tell: (event: LoggedEvent) => void
}

export class Trimmer {
  private readonly o: TrimmerOptions
  private readonly bounds: RetentionCounts
  private underWay: Promise<void> | undefined
  private nextMs = 0
  private stopped = false

  constructor(options: TrimmerOptions) {
    this.o = options
    this.bounds = new RetentionCounts(options.view)
  }

  /** Called now and then. */
  maintain(): void {
    const { clock, leads, warn } = this.o
    if (this.stopped || this.underWay !== undefined || !leads()) return
    if (clock.monotonicMs() < this.nextMs) return
    this.underWay = this.round()
      .catch((error: unknown) => {
        warn('finished tasks could not be counted; the next round does', { error: String(error) })
      })
      .finally(() => {
        this.nextMs = clock.monotonicMs() + trimLimits.intervalMs
        this.underWay = undefined
      })
  }

  stop(): void {
    this.stopped = true
  }

  async round(): Promise<void> {
    const shardCount = this.o.shardCount()
    const shards = Array.from({ length: shardCount }, (_, i) => i + 1)
    const answers = await Promise.all(
      shards.map((shard) => this.ask(shard, { type: 'crowds', shardCount })),
    )
    const places = new Map<string, KeptPlace>()
    for (const { crowds } of answers) {
      for (const place of crowds) places.set(`${place.type} ${place.namespace}/${place.id}`, place)
    }
    for (const place of places.values()) await this.trim(place)
  }

  private async trim(place: KeptPlace): Promise<void> {
    const { o } = this
    for (let step = 0; step < trimLimits.stepsMax && !this.stopped && o.leads(); step += 1) {
      const shards = shardsOf(place, o.shardCount())
      const request = { type: 'oldest', place, limit: trimLimits.stepMax } as const
      const parts = await Promise.all(shards.map((shard) => this.ask(shard, request)))
      const count = parts.reduce((sum, part) => sum + part.count, 0)
      const max = Math.min(...parts.map((part) => part.max))
      if (count >= max && this.bounds.stopsWhenFull(place)) return await this.stopQueue(place, max)
      const going = oldestOf(parts, count - max)
      if (going.length === 0) return
      if (step === 0 && place.type === 'dead') this.tellFull(place, `the oldest go beyond ${max}`)
      await Promise.all(
        shards.map((shard, i) =>
          this.remove(
            shard,
            going.filter(({ part }) => part === i).map(({ task }) => task),
          ),
        ),
      )
    }
  }

  private async remove(shard: number, tasks: readonly KeptTask[]): Promise<void> {
    if (tasks.length === 0) return
    const commands = tasks.map(deleteCommand)
    const write = { bytes: commands.length * commandBytes, returnTasks: [], returnSchedules: [] }
    await this.o.router.write(shard as GroupId, { ...write, commands }, this.deadlineMs)
  }

  /** Paused as by hand: who resumes it before there is room finds it paused again. */
  private async stopQueue({ namespace, id }: KeptPlace, max: number): Promise<void> {
    const { door, view, clock } = this.o
    const found = view.queue(namespace, id)
    if (found === undefined || isPaused(found.message, clock.wallMs())) return
    if (found.message.state === 'QUEUE_STATE_DRAINING') return
    const pauseTime = toTimestamp(clock.wallMs()) as PauseInfo['pauseTime']
    const reason = `the dead letters are full: there are ${max}; redrive or purge them, then resume`
    const pause: PauseInfo = { reason, pausedBy: 'auto', pauseTime, until: null }
    const name = { namespace, id, key: `${namespace}/${id}` }
    const changes = [putOf(name, found, { ...found.message, state: 'QUEUE_STATE_PAUSED', pause })]
    // Refused: somebody changed the queue meanwhile; the next round looks at it as it is then.
    const set = { changes, requestHash: 0, atMs: clock.wallMs() }
    const outcome = await door.change(set, trimLimits.timeoutMs)
    if (outcome.ok) this.tellFull({ namespace, id }, reason)
  }

  private tellFull({ namespace, id }: Omit<KeptPlace, 'type'>, message: string): void {
    const key = `${namespace}/${id}`
    this.o.tell(metadataEvent('DEAD_LETTERS_FULL', this.o.clock.wallMs(), { key, message }))
  }

  private ask(shard: number, request: Parameters<Router['kept']>[1]): Promise<KeptTasks> {
    return this.o.router.kept(shard as GroupId, request, this.deadlineMs)
  }

  private get deadlineMs(): number {
    return this.o.clock.monotonicMs() + trimLimits.timeoutMs
  }
}

/** All runs of a schedule are where it is. */
function shardsOf({ type, namespace, id }: KeptPlace, shardCount: number): number[] {
  if (type === 'schedule') return [shardOf(namespace, id, shardCount)]
  return Array.from({ length: shardCount }, (_, i) => i + 1)
}

/** TRIM-1. No further than the first shard has named its oldest: behind them may be older ones. */
function oldestOf(
  parts: readonly KeptTasks[],
  excess: number,
): { readonly part: number; readonly task: KeptTask }[] {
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

/** TRIM-2. By its version: one that was redriven meanwhile stays. */
function deleteCommand({ key, version }: KeptTask): CommandFields {
  const { creationMemoryMs } = apiLimits
  const how = { force: false, memoryMs: 0, requestHash: 0, creationMemoryMs } as const
  return commandToFields({ type: 'DeleteTask', key, expectedVersion: version, ...how })
}
