// One tenant with many due tasks, and others with a few that came later, in one queue.
// Owns: the tasks, and how long the few may wait.  Does not: know shards' lanes.

import type { Arrival } from '../receivers.ts'
import {
  type ExtraTask,
  ExtraTasks,
  type ExtraWorkload,
  type WorkloadContext,
} from './extra-workload.ts'

const manyCount = 90
const fewCount = 5
const few = ['b', 'c'] as const
/** Until all of them are there: they are due at one moment. */
const aheadMs = 12_000

export class Tenants implements ExtraWorkload {
  private readonly sim: WorkloadContext
  readonly tasks: ExtraTasks
  private readonly atOnce: number
  private readonly shardOf: (key: string) => number
  private readonly byTenant = new Map<string, ExtraTask[]>()

  /** `atOnce`: attempts that all nodes together have under way. */
  constructor(
    sim: WorkloadContext,
    of: { readonly atOnce: number; readonly shardOf: (key: string) => number },
  ) {
    this.sim = sim
    this.atOnce = of.atOnce
    this.shardOf = of.shardOf
    this.tasks = new ExtraTasks(sim)
  }

  async run(): Promise<void> {
    const dueMs = Math.ceil(this.sim.api.nowMs) + aheadMs
    await this.fill('a', manyCount, dueMs)
    for (const tenant of few) await this.fill(tenant, fewCount, dueMs)
  }

  private async fill(tenant: string, count: number, dueMs: number): Promise<void> {
    const all = Array.from({ length: count }, (_, i) =>
      this.tasks.make(`${tenant} ${i}`, dueMs, { fairness: { key: tenant } }),
    )
    const made = await Promise.all(all)
    // A tenant that comes late has missed the first turns.
    const isInTime = this.sim.api.nowMs < dueMs
    this.byTenant.set(tenant, isInTime ? made.filter((task) => task !== undefined) : [])
  }

  arrived(arrival: Arrival): void {
    this.tasks.arrived(arrival)
  }

  /** In a shard the n-th of the few has n of the many before it, and what a step takes. */
  judge(): void {
    if (!this.sim.isCalm) return
    const many = this.firstTokens('a')
    for (const tenant of few) {
      for (const [shard, tokens] of this.firstTokens(tenant)) {
        this.judgeShard(tenant, shard, tokens, many.get(shard) ?? [])
      }
    }
  }

  private judgeShard(tenant: string, shard: number, tokens: number[], ofMany: number[]): void {
    for (const [n, token] of tokens.entries()) {
      const before = ofMany.filter((other) => other < token).length
      this.sim.api.sim.history.saw('fair share')
      if (before <= n + 1 + 2 * this.atOnce) continue
      this.sim.violated(`${tenant}'s task ${n + 1} of shard ${shard} came after ${before} of a's`)
    }
  }

  /** By shard, ascending: tokens of a shard grow. */
  private firstTokens(tenant: string): Map<number, number[]> {
    const found = new Map<number, number[]>()
    for (const { key, arrivals } of this.byTenant.get(tenant) ?? []) {
      const first = arrivals[0]
      if (first === undefined) continue
      const shard = this.shardOf(key)
      // A task has had its turn even if that attempt never reached the receiver.
      const token = this.sim.recordOf(key)?.attempts[0]?.token ?? first.token
      found.set(shard, [...(found.get(shard) ?? []), Math.min(token, first.token)])
    }
    for (const tokens of found.values()) tokens.sort((a, b) => a - b)
    return found
  }
}
