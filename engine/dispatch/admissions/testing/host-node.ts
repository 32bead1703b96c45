// A test fixture: the shards of one node, which share its circuit breakers. Their passes check
// only whether a task's host has room.

import { CircuitBreakers, type HostPool } from '#engine/delivery/circuit-breaker'
import { MemoryShard, TestTime } from '#engine/testing/memory-shard'
import type { HostTurns } from '../host-lanes.ts'
import { BreakerQueues } from '../breaker-queues.ts'

export const connectionCount = 4

export class HostNode extends TestTime {
  /** Without a latency, a host would get more attempts than it has connections. */
  pool: HostPool = { latencyMs: Infinity }
  readonly breakers: CircuitBreakers = new CircuitBreakers({
    concurrency: 1_000,
    perHostMax: connectionCount,
    poolOf: () => this.pool,
  })
  readonly turns: HostTurns = new Map()
  readonly shards: HostShard[] = []

  addShard(): HostShard {
    const shard = new HostShard(this)
    this.shards.push(shard)
    return shard
  }

  /** Lets time pass, runs only the passes that the shards ask for, and returns their number. */
  run(ms: number): number {
    const untilMs = this.nowMs + ms
    for (let passCount = 0; ; passCount += 1) {
      const [next] = this.shards.toSorted((a, b) => a.wakeAtMs - b.wakeAtMs)
      this.nowMs = Math.max(this.nowMs, Math.min(next?.wakeAtMs ?? Infinity, untilMs))
      if (next === undefined || next.wakeAtMs > untilMs) return passCount
      next.runPass()
    }
  }
}

export class HostShard extends MemoryShard {
  readonly hosts: BreakerQueues
  wakeAtMs = Infinity
  readonly #node: HostNode

  constructor(node: HostNode) {
    super(node)
    this.#node = node
    const onRoom = (): void => {
      for (const shard of node.shards) if (shard.hosts.mayRelease) shard.wakeAtMs = node.nowMs + 1
    }
    const { breakers, turns } = node
    this.hosts = new BreakerQueues({ breakers, turns, monotonicMs: () => node.nowMs, onRoom })
    this.hosts.lead(this)
  }

  /** `sortedMax` is set for a new leader that sorts its backlog. */
  runPass({ slots = Infinity, sortedMax }: { slots?: number; sortedMax?: number } = {}): {
    started: string[]
    parkedCount: number
  } {
    const { hosts } = this
    hosts.begin(this.due(), sortedMax)
    this.wakeAtMs = this.#node.nowMs + hosts.release(this.due(), Infinity)
    const hasRoom = (count: number): boolean => count < slots && !hosts.isOverBudget
    const { passed, parkedCount } = this.sort(hosts.condition(this.due), hasRoom)
    const started = this.lease(passed)
    hosts.admissions.settleGrants(this.due())
    hosts.audit(this.due(), true)
    return { started, parkedCount }
  }

  /** Runs passes until no task is ready, and returns the ids of those that have started. */
  settle(): string[] {
    const started: string[] = []
    for (let isLast = false; !isLast;) {
      const pass = this.runPass()
      started.push(...pass.started)
      isLast = pass.started.length + pass.parkedCount === 0
    }
    return started
  }

  /** Ends the oldest attempt, and returns the tasks that then start. */
  endOldest(outcome?: Parameters<MemoryShard['end']>[1]): string[] {
    this.end(this.listRunning().slice(0, 1), outcome)
    return this.settle()
  }

  /** Fails attempts until a circuit breaker is open, and none is running. */
  openBreaker(): void {
    while (this.settle().length > 0) this.end(this.listRunning(), 'BROKEN_OFF')
  }
}
