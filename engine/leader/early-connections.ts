// Remembers the hosts to which this node has connected ahead of a peak (upcoming-hosts.ts), and
// gives up a connection whose tasks will not come. They may have been cancelled, paused or moved,
// or another node may have sent them. Until its first request, a connection can hold one of the
// receiver's workers, and a small server has only four.
//
// A fixed time after the peak would not do. In a long peak, a host's first task may wait for half a
// minute, and would then need a second handshake just when the node is short of CPU.
//   REUSE-13. An unused early connection is given up when, and only when, the second of its peak
//       has passed and none of the tasks that were read ahead for its host waits on this node.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import type { ExpectedWebhook } from '#engine/delivery/attempt'
import { reuseLimits } from '#engine/delivery/webhook/reuse-policy'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { hostOfTask } from '#engine/shard/task-host'
import { type DueRow, hasEnded, type Machine, type TaskDefinition } from '#machine'

export interface EarlyConnectionsOptions {
  readonly self: NodeId
  readonly clock: Pick<Clock, 'wallMs'>
  readonly pauses: Pick<ActivePauses, 'pausedScopeOf'>
  /** Returns the state machines of the shards that this node leads. */
  readonly listLed: () => ReadonlySet<Machine>
  readonly closeUnused: (webhooks: readonly ExpectedWebhook[]) => void
}

interface ExpectedTask {
  readonly due: { readonly machine: Machine }
  readonly timer: DueRow
  /** This is the key of the task, or of the run that the timer's schedule will create. */
  readonly key: string
}

interface EarlyConnection {
  readonly webhook: ExpectedWebhook
  /** The start of the peak's second. */
  readonly peakMs: number
  readonly tasks: ExpectedTask[]
}

export class EarlyConnections implements BackgroundJob {
  readonly name = 'close unused early connections'
  readonly everyMs = 1_000
  readonly #options: EarlyConnectionsOptions
  readonly #byHost = new Map<string, EarlyConnection>()

  constructor(options: EarlyConnectionsOptions) {
    this.#options = options
  }

  /** Takes the place of the host's earlier peak, since both share the connection. */
  add(host: string, connection: EarlyConnection): void {
    this.#byHost.set(host, connection)
  }

  isEnabled(): boolean {
    return this.#byHost.size > 0
  }

  /** Only the pool knows which connections were used, so it is told of every host that is done. */
  run(): void {
    const nowMs = this.#options.clock.wallMs()
    const led = this.#options.listLed()
    const done: ExpectedWebhook[] = []
    for (const [host, { webhook, peakMs, tasks }] of this.#byHost) {
      if (nowMs < peakMs + 1_000) continue
      // By this time the pool has closed an unused connection anyway.
      const untilMs = peakMs + reuseLimits.agedIdleMsMax
      const waitingAt = tasks.findIndex(
        (task) => led.has(task.due.machine) && this.#waits(task, host, untilMs),
      )
      if (waitingAt >= 0 && nowMs < untilMs) tasks.splice(0, waitingAt)
      else {
        this.#byHost.delete(host)
        done.push(webhook)
      }
    }
    if (done.length > 0) this.#options.closeUnused(done)
  }

  /** Returns whether this node may still send the task to the host before `untilMs`. */
  #waits(task: ExpectedTask, host: string, untilMs: number): boolean {
    const { key } = task
    const definition = this.#readIfWaiting(task, untilMs)
    if (definition === undefined || hostOfTask({ key, definition }) !== host) return false
    const { queue, extra } = definition
    return this.#options.pauses.pausedScopeOf(key, queue, extra?.concurrencyKey) === undefined
  }

  /** It never reads from disk, since the prefetcher has pinned the records that still wait. */
  #readIfWaiting(expected: ExpectedTask, untilMs: number): TaskDefinition | undefined {
    const { due, timer, key } = expected
    const { machine } = due
    const task = machine.ahead.isInMemory('task', key) ? machine.readTask(key) : undefined
    if (task !== undefined) {
      if (hasEnded(task)) return undefined
      // An attempt that is leased to this node may not have reached the pool yet.
      const { lease, nextAttemptAtMs } = task
      const isHere = lease ? lease.nodeId === this.#options.self : nextAttemptAtMs < untilMs
      return isHere ? task.definition : undefined
    }
    // In a peak of schedules, the leader may not have created the run yet.
    if (timer.kind === 'FIRE' || !machine.ahead.isInMemory('schedule', timer.key)) return undefined
    const schedule = machine.readSchedule(timer.key)
    return schedule?.nextNominalMs === timer.dueMs && !schedule.paused
      ? schedule.template
      : undefined
  }
}
