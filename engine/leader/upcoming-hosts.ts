// Saves TLS handshakes in a peak, by using what the prefetcher has read. If the node can keep a
// connection to every host, it opens them before the tasks are due. Otherwise it starts each host's
// tasks together, so that they share a connection before that is closed to make room.
//   REUSE-6. A node connects ahead only for a task that still waits and may be sent, and writes
//       nothing before the task's attempt starts.
//   REUSE-7. To join others of its host, a task passes only tasks with its own due time, priority
//       and fairness key.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import type { ExpectedWebhook } from '#engine/delivery/attempt'
import type { HostConnections } from '#engine/delivery/host-connections'
import { reuseLimits } from '#engine/delivery/webhook/reuse-policy'
import { readWebhookTarget, splitSpec } from '#engine/shard/codec/spec-parts'
import { hostOfTask } from '#engine/shard/task-host'
import {
  type DueRow,
  isWaiting,
  type Machine,
  namespaceOf,
  occurrenceKey,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'
import type { TargetGuard } from '#engine/dispatch/executors/executor-session'
import type { EarlyConnections } from './early-connections.ts'
import { prefetchLimits } from './prefetcher.ts'

/** A node can open about so many connections between two rounds of the prefetcher. */
const hostsPerRound = 700
/** A host with more tasks is busy enough to keep its connection. */
const tasksPerHostMax = 64

interface Options {
  readonly idleConnectionsMax: number
  readonly pauses: Pick<ActivePauses, 'pausedScopeOf'>
  readonly targets: Pick<TargetGuard, 'refusalOf'>
  readonly connections: Pick<HostConnections, 'poolOf'>
  readonly connectAhead: (webhooks: readonly ExpectedWebhook[]) => void
  readonly early: Pick<EarlyConnections, 'add'>
}

interface UpcomingTask {
  readonly due: DueTasks
  readonly timer: DueRow
  /** This is the key of the task, or of the run that the timer's schedule will create. */
  readonly key: string
}

interface Host {
  readonly name: string
  tasks: UpcomingTask[]
  /** The second of the last peak for which the host was considered. */
  preparedSecond: number
}

export class UpcomingHosts {
  readonly #options: Options
  readonly #hosts = new Map<string, Host>()

  constructor(options: Options) {
    this.#options = options
  }

  /** Records a timer whose record has just been pinned. */
  add(due: DueTasks, timer: DueRow): void {
    const definition = readDefinition(due.machine, timer)
    // Other tasks neither take an aged connection nor wait for a busy one (REUSE-1).
    if (definition?.guarantee !== 'AT_LEAST_ONCE' || definition.retry.maxAttempts === 1) return
    const name = hostOfTask({ key: timer.key, definition })
    if (!name.includes('/https://')) return
    const host = this.#hosts.get(name) ?? { name, tasks: [], preparedSecond: 0 }
    this.#hosts.set(name, host)
    if (host.tasks.length >= tasksPerHostMax) return
    const key = timer.kind === 'FIRE' ? timer.key : occurrenceKey(timer.key, timer.dueMs)
    host.tasks.push({ due, timer, key })
  }

  /** Runs after each round of the prefetcher. `led` holds the shards that this node leads. */
  endRound(led: ReadonlySet<Machine>, nowMs: number): void {
    const fromMs = nowMs - prefetchLimits.pinnedRoundsMax * prefetchLimits.roundMs
    for (const host of this.#hosts.values()) {
      host.tasks = host.tasks.filter(
        ({ due, timer }) => led.has(due.machine) && timer.dueMs > fromMs,
      )
      if (host.tasks.length === 0) this.#hosts.delete(host.name)
    }
    if (!this.#isOverBudget) this.#connectAhead(nowMs)
  }

  /** Lets the other due tasks of a host follow one that is starting. */
  noteStart(task: TaskRecord): void {
    const host = this.#hosts.size === 0 ? undefined : this.#hosts.get(hostOfTask(task))
    if (!host?.tasks.some(({ key }) => key === task.key)) return
    // If more attempts waited for the connection, the pool would open another.
    let room = this.#isOverBudget ? reuseLimits.waitsMax - 1 : 0
    host.tasks = host.tasks.filter(({ due, key }) => {
      const hasMoved = room > 0 && due.moveReadyToFront(key)
      if (hasMoved) room -= 1
      return !hasMoved && key !== task.key
    })
  }

  get #isOverBudget(): boolean {
    return this.#hosts.size > this.#options.idleConnectionsMax
  }

  /** Connects as late as possible, because receivers close connections that stay unused. */
  #connectAhead(nowMs: number): void {
    const pending = this.#listPeaks(nowMs).flatMap(([second, hosts]) =>
      hosts.filter((host) => host.preparedSecond !== second).map((host) => ({ host, second })),
    )
    const urgentCount =
      1 +
      pending.findLastIndex(({ second }, at) => {
        const roundsLeft = (second * 1_000 - nowMs) / prefetchLimits.roundMs
        return roundsLeft <= 2 + at / hostsPerRound
      })
    const webhooks: ExpectedWebhook[] = []
    for (const { host, second } of pending.slice(0, Math.min(urgentCount, hostsPerRound))) {
      host.preparedSecond = second
      const webhook = this.#findWebhook(host, second)
      if (webhook === undefined) continue
      const peakMs = second * 1_000
      webhooks.push({ ...webhook, dueInMs: peakMs - nowMs })
      this.#options.early.add(host.name, { webhook, peakMs, tasks: [...host.tasks] })
    }
    if (webhooks.length > 0) this.#options.connectAhead(webhooks)
  }

  /** Lists the seconds in which many hosts have their next task, earliest first. */
  #listPeaks(nowMs: number): [second: number, hosts: Host[]][] {
    const bySecond = Map.groupBy(this.#hosts.values(), ({ tasks }) =>
      Math.min(...tasks.map(({ timer }) => (timer.dueMs > nowMs ? toSecond(timer) : Infinity))),
    )
    return [...bySecond]
      .filter(([second, hosts]) => second < Infinity && hosts.length >= reuseLimits.crowdHostsMin)
      .sort(([a], [b]) => a - b)
  }

  /** Reads the records again, since they may have been cancelled or changed (REUSE-6). */
  #findWebhook({ name, tasks }: Host, second: number): ExpectedWebhook | undefined {
    const { pauses, targets, connections } = this.#options
    for (const { due, timer, key } of tasks) {
      const definition = toSecond(timer) === second ? readDefinition(due.machine, timer) : undefined
      if (definition === undefined || hostOfTask({ key, definition }) !== name) continue
      const { queue, extra, spec, attemptTimeoutMs: timeoutMs } = definition
      if (pauses.pausedScopeOf(key, queue, extra?.concurrencyKey) !== undefined) continue
      const namespace = namespaceOf(key)
      const webhook = readTarget(spec)
      if (!webhook || targets.refusalOf({ namespace, ...webhook }) !== undefined) continue
      const connectionsMax = connections.poolOf(name).ownLimit
      return { namespace, webhook, timeoutMs, connectionsMax, isRepeatable: true }
    }
    return undefined
  }
}

const toSecond = ({ dueMs }: DueRow): number => Math.floor(dueMs / 1_000)

/** Returns undefined if the timer is stale. It never reads from disk. */
function readDefinition(machine: Machine, timer: DueRow): TaskDefinition | undefined {
  const { kind, key, dueMs } = timer
  if (!machine.ahead.isInMemory(kind === 'FIRE' ? 'task' : 'schedule', key)) return undefined
  if (kind === 'FIRE') {
    const task = machine.readTask(key)
    return task?.nextAttemptAtMs === dueMs && isWaiting(task) ? task.definition : undefined
  }
  const schedule = machine.readSchedule(key)
  return schedule?.nextNominalMs === dueMs && !schedule.paused ? schedule.template : undefined
}

function readTarget(spec: Uint8Array): { url: string; credential: string } | undefined {
  try {
    const { webhook } = splitSpec(spec)
    const target = webhook && readWebhookTarget(webhook)
    return target && { url: target.url, credential: target.credential }
  } catch {
    // The task's attempt will report that its spec is malformed.
    return undefined
  }
}
