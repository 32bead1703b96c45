// A simulation workload for fairness keys. One tenant creates many tasks in a queue, and two others
// then add a few with the same due time. The small tenants must not wait behind the large one.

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
/** The lead time lets all tasks be created before they fall due. */
const aheadMs = 12_000

export class Tenants implements ExtraWorkload {
  private readonly sim: WorkloadContext
  readonly tasks: ExtraTasks
  private readonly atOnce: number
  private readonly shardOf: (key: string) => number
  private readonly byTenant = new Map<string, ExtraTask[]>()

  /** `atOnce` is the number of attempts that all nodes together can run. */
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

  /**
   * Checks that, on each shard, a small tenant's nth task starts after at most n tasks of the large
   * tenant, plus a margin for attempts that are granted together.
   */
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

  /**
   * Returns the first token of each of a tenant's tasks, by shard and in the order of the grants.
   */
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
