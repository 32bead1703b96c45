// Tracks the workers that poll this node with LeaseTasks, so that worker lists and explanations can
// show them. It also tells whether a task has neighbours (ATTEMPT-8). The data may be incomplete,
// since a worker can send its calls to several nodes.

import type { Clock } from '#base/clock'
import type { HeldTask } from '#engine/dispatch/workers/work-calls'
import { joinKey } from '#machine'

/** A worker is listed this long after its last poll or lease has ended. */
const lingerMs = 30_000
/** When there are more workers or leases than these limits, the oldest are forgotten. */
const workersMax = 10_000
const leasesMax = 100_000

export interface PollingWorker {
  readonly namespace: string
  readonly workerId: string
  readonly queues: readonly string[]
  readonly handlers: readonly string[]
  readonly address: string
  /** The `User-Agent` of its calls. */
  readonly clientVersion?: string
  readonly overdueCount: number
  readonly labels: Readonly<Record<string, string>>
}

export interface SeenPoller extends PollingWorker {
  readonly connectedAtMs: number
  readonly seenAtMs: number
  readonly inFlightCount: number
}

interface Poller {
  worker: PollingWorker
  readonly connectedAtMs: number
  openCount: number
  /** Its leases for which no result has arrived. */
  readonly running: Set<PolledLease>
  /** The monotonic time of the worker's last call. `PolledLease.untilMs` is monotonic too. */
  lastCallAtMs: number
}

interface PolledLease {
  readonly poller: Poller
  readonly token: number
  untilMs: number
}

export class PollingWorkers {
  private readonly clock: Clock
  private readonly pollers = new Map<string, Poller>()
  /** The leases that polls have returned, keyed by task key. */
  private readonly leases = new Map<string, PolledLease>()

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** Runs `poll`, and records the worker as active meanwhile. It then records the new leases. */
  async trackPoll<Leased extends HeldTask>(
    worker: PollingWorker,
    ttlMs: number,
    poll: () => Promise<readonly Leased[]>,
  ): Promise<readonly Leased[]> {
    const name = joinKey(worker.namespace, worker.workerId)
    const poller = this.pollers.get(name) ?? {
      worker,
      connectedAtMs: this.clock.wallMs(),
      openCount: 0,
      running: new Set<PolledLease>(),
      lastCallAtMs: 0,
    }
    putLast(this.pollers, name, poller, workersMax)
    poller.worker = worker
    poller.openCount += 1
    this.recordActivity(poller)
    try {
      const leased = await poll()
      const untilMs = this.clock.monotonicMs() + ttlMs
      for (const { key, token } of leased) {
        const [before, lease] = [this.leases.get(key), { poller, token, untilMs }]
        before?.poller.running.delete(before)
        poller.running.add(lease)
        putLast(this.leases, key, lease, leasesMax)
      }
      return leased
    } finally {
      poller.openCount -= 1
      this.recordActivity(poller)
    }
  }

  recordRenewal({ key, token }: HeldTask, ttlMs: number): void {
    const lease = this.leases.get(key)
    if (lease?.token !== token) return
    lease.untilMs = this.clock.monotonicMs() + ttlMs
    // The lease moves to the end, so that `runsOtherTask` comes to the expired ones first.
    if (lease.poller.running.delete(lease)) lease.poller.running.add(lease)
    this.recordActivity(lease.poller)
  }

  /** Records that a handler has ended, though its result is not committed yet. */
  recordReport({ key, token }: HeldTask): void {
    const lease = this.leases.get(key)
    if (lease?.token === token) lease.poller.running.delete(lease)
  }

  /** Returns whether the worker with this qualified name runs any task but the one with `key`. */
  runsOtherTask(name: string, key = ''): boolean {
    const running = this.pollers.get(name)?.running
    for (const lease of running ?? []) {
      if (lease.untilMs <= this.clock.monotonicMs()) running?.delete(lease)
      else if (lease !== this.leases.get(key)) return true
    }
    return false
  }

  recordLeaseEnd({ key, token }: HeldTask): void {
    const lease = this.leases.get(key)
    if (lease?.token !== token) return
    lease.poller.running.delete(lease)
    this.leases.delete(key)
    this.recordActivity(lease.poller)
  }

  list(): SeenPoller[] {
    const nowMs = this.clock.monotonicMs()
    const counts = new Map<Poller, number>()
    for (const [key, { poller, untilMs }] of this.leases) {
      if (untilMs <= nowMs) this.leases.delete(key)
      else counts.set(poller, (counts.get(poller) ?? 0) + 1)
    }
    for (const [name, poller] of this.pollers) {
      const isBusy = poller.openCount > 0 || counts.has(poller)
      if (!isBusy && nowMs - poller.lastCallAtMs > lingerMs) this.pollers.delete(name)
    }
    const wallMs = this.clock.wallMs()
    return [...this.pollers.values()].map((poller) => {
      const { worker, connectedAtMs, lastCallAtMs } = poller
      const seenAtMs = Math.max(connectedAtMs, wallMs - Math.floor(nowMs - lastCallAtMs))
      return { ...worker, connectedAtMs, seenAtMs, inFlightCount: counts.get(poller) ?? 0 }
    })
  }

  private recordActivity(poller: Poller): void {
    poller.lastCallAtMs = this.clock.monotonicMs()
  }
}

function putLast<Value>(map: Map<string, Value>, key: string, value: Value, max: number): void {
  map.delete(key)
  map.set(key, value)
  if (map.size > max) map.delete(map.keys().next().value ?? '')
}
