// Decides when a node's leader schedulers run a pass, and how much each may start in it. Events
// such as an applied entry or a free slot arrive here, and wakeup-scheduler.ts then calls
// `runPass`. This file also connects the load control (kernel/load/) to the shards.

import type { Clock } from '#base/clock'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { NodeConfig } from '#engine/kernel/config'
import { DispatchWindow } from '#engine/kernel/load/dispatch-window'
import type { LoadMeter } from '#engine/kernel/load/load-meter'
import { ProducerWait } from '#engine/kernel/load/producer-wait'
import type { LeaderScheduler } from '#engine/leader/leader-scheduler'
import type { LocalShard } from '#engine/leader/local-shard'
import type { EntrySummary } from '#engine/shard/entry-summary'
import type { NodeEnvironment } from '../process/environment.ts'
import type { SlowStart } from '#engine/dispatch/slots/slow-start'
import type { WakeupScheduler } from '#engine/dispatch/pass/wakeup-scheduler'

interface Node {
  readonly clock: Clock
  readonly config: NodeConfig
  readonly environment: NodeEnvironment
  readonly wakeups: WakeupScheduler
  readonly background: { readonly load: LoadMeter }
}

type Shards = ReadonlyMap<
  unknown,
  { readonly scheduler: LeaderScheduler; readonly local: LocalShard }
>

export class DispatchLoop {
  readonly leaseWindow: DispatchWindow
  /** Runs of schedules have a window of their own, or a backlog of tasks would hold them up. */
  readonly scheduleWindow: DispatchWindow
  readonly producerWait: ProducerWait
  /** How often an audit has made one of this node's leaders rebuild its state. */
  rebuildCount = 0
  readonly #node: Node
  readonly #shards: Shards
  #isWakeScheduled = false
  #createdCount = 0

  constructor(node: Node, shards: Shards, slowStart: SlowStart) {
    const { clock, wakeups } = node
    const { load } = node.background
    this.#node = node
    this.#shards = shards
    this.leaseWindow = new DispatchWindow({
      clock,
      batchSize: () => node.config.webhook.batchSize,
      onRoom: () => this.onSlotFree(),
    })
    this.scheduleWindow = new DispatchWindow({
      clock,
      // A run changes two records, and so costs twice as much as a lease.
      batchSize: () => Math.ceil(node.config.webhook.batchSize / 2),
      onRoom: () => this.#wakeWhere(({ active }) => active),
    })
    this.producerWait = new ProducerWait(load)
    wakeups.paceBy({
      endPass: () => {
        const waitMs = slowStart.endPass()
        if (waitMs > 0) this.onSlotFree()
        return Math.max(waitMs, load.passIntervalMs)
      },
      batchMs: () => load.batchMs,
    })
  }

  /** Called when a shard has applied an entry or received a call of a worker. */
  wake(scheduler: LeaderScheduler): void {
    if (scheduler.hasWorkers) this.#node.wakeups.hurry(scheduler)
    this.#node.wakeups.soon(scheduler)
  }

  /** Wakes the shards with waiting tasks, once for all slots that come free in this turn. */
  onSlotFree(): void {
    if (this.#isWakeScheduled) return
    this.#isWakeScheduled = true
    this.#node.clock.soon(() => {
      this.#isWakeScheduled = false
      for (const { scheduler, local } of this.#shards.values()) {
        const isWaiting = local.replica.due.readyCount > 0 || scheduler.waitsForBreakers
        if (isWaiting) this.#node.wakeups.soon(scheduler)
      }
    })
  }

  /** Called when a host or a concurrency key has capacity again. Any shard may wait for it. */
  onRoom(): void {
    this.#wakeWhere(({ waitsForBreakers }) => waitsForBreakers)
  }

  #wakeWhere(isWaiting: (scheduler: LeaderScheduler) => boolean): void {
    for (const { scheduler } of this.#shards.values()) {
      if (isWaiting(scheduler)) this.#node.wakeups.soon(scheduler)
    }
  }

  /** Counts the tasks that clients have created in a shard led by this node. */
  noteCreations(count: number): void {
    this.#createdCount += count
    this.producerWait.noteCreations(count)
  }

  /** Counts the attempts of every kind that an entry has started in a shard led by this node. */
  noteStarts({ queues }: EntrySummary): void {
    for (const { starts } of queues.values()) {
      for (const { count, delayMs } of starts) {
        this.#node.background.load.noteStarts(count, delayMs)
        this.producerWait.noteStarts(count)
      }
    }
  }

  backgroundJobs(): BackgroundJob[] {
    const readUtilization = this.#node.environment.watchEventLoop?.()
    const adjust = (): void => this.producerWait.adjust(this.#node.config.tasks.throttleProducers)
    return [
      { name: 'measure the load', run: () => this.#measure(readUtilization?.() ?? 0) },
      { name: 'slow producers', everyMs: 1_000, run: adjust },
    ]
  }

  #measure(utilization: number): void {
    const createdBatches = this.#createdCount / this.#node.config.webhook.batchSize
    const cpuMs = this.#node.environment.readThreadCpuMs?.() ?? 0
    const sample = { utilization, cpuMs, createdBatches, flushes: 0, entries: 0 }
    for (const { local } of this.#shards.values()) {
      sample.flushes = Math.max(sample.flushes, local.replica.flusher.policy.debt)
      sample.entries = Math.max(sample.entries, local.handle.backlogShare)
    }
    this.#node.background.load.sample(sample)
    this.leaseWindow.resize(utilization, this.#createdCount)
    this.#createdCount = 0
    this.scheduleWindow.resize(utilization)
  }
}
