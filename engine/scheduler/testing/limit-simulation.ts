// Simulates the distributed rate limiter for tests, on a manual clock. Several shards start as many
// tasks as a shared limit allows, and request their allowances from the limit's "home" shard.
// Responses are delayed or lost, leaders change, and attempts end at random times. The simulation
// only records what happened; the tests check it.

import type { RaftGroupId } from '#base/brand'
import { createPrng } from '#base/prng'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { TaskRecord } from '#machine'
import { GrantLimits, type GrantLimitsOptions } from '../limits/grant-limits.ts'
import type { ScopeLimit } from '../limits/limit-view.ts'
import {
  type Allowance,
  type AllowanceDemand,
  allowanceLimits,
  RateLimiterHome,
} from '../limits/rate-limiter.ts'

const home = 1 as RaftGroupId
/** The index of the simulated shard that is the home of every limit. */
const homeShard = 0
const stepMs = 5
const queue = 'mail'
const simulatedKey = 'k'
const targetUrl = 'https://api.example/hook'

/** The limit scopes that every simulated task belongs to. */
export const simulatedScopes = {
  queue: `default/${queue}`,
  key: `default/${queue}/${simulatedKey}`,
  host: `default//${new URL(targetUrl).origin}`,
} as const

/** The parts of a task that the limits read. */
type SimulatedTask = Pick<TaskRecord, 'key' | 'definition'>

const spec = encodeSpec({
  target: { webhook: { url: targetUrl, method: 1, headers: {} } },
  payload: new Uint8Array(0),
  contentType: '',
  labels: {},
  metadata: {},
})

export function createTaskWithKey(concurrencyKey: string): SimulatedTask {
  const extra = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), concurrencyKey }
  return { key: 'default/a', definition: { ...anyDefinition, queue, extra, spec } }
}

const simulatedTask = createTaskWithKey(simulatedKey)

export interface LimitWorld {
  readonly view: GrantLimitsOptions['view']
  readonly shards: number
  readonly tasks: number
  readonly seed: number
  /** How many of every thousand responses are lost. */
  readonly lost: number
  /** The time in ms at which the home gets a new leader, or 0 for never. */
  readonly homeChangesAt: number
  readonly runMs: number
  /** Each shard changes its leader at this interval, one after the other. By default none does. */
  readonly movesEveryMs?: number
  /** How long a shard has no leader at each such change. */
  readonly unledMs?: number
}

/** Returns a configuration in which this one limit applies to every task. */
export function createSingleLimitView(limit: ScopeLimit): LimitWorld['view'] {
  return {
    scopesOf: () => [simulatedScopes.queue],
    limitOf: () => limit,
    limitedHosts: () => new Set(),
    weightOf: () => 0,
  }
}

interface Call {
  readonly atMs: number
  readonly resolve: (answers: readonly Allowance[]) => void
  readonly reject: (error: Error) => void
  readonly answers: readonly Allowance[] | undefined
}

/** Starts a task as the scheduler does: it takes tokens only if none of its limits blocks it. */
export function tryStart(limits: GrantLimits, task: SimulatedTask): boolean {
  const { key, definition } = task
  const host = limits.hostScopeOf(task)
  const scopes = [
    ...(host === undefined ? [] : [host]),
    ...limits.scopesOf(key, definition.queue, definition.extra?.concurrencyKey),
  ]
  if (scopes.some((at) => limits.findBlockingLimit(at) !== undefined)) return false
  limits.take(scopes)
  return true
}

export class LimitSimulation {
  readonly clock = new FrozenClock()
  readonly startedMs: number[] = []
  readonly used: number[]
  /** The number of tasks that each shard has started. */
  readonly startedOf: number[]
  peak = 0
  private readonly w: LimitWorld
  private readonly random: (from: number, until: number) => number
  private readonly waiting: number[]
  private readonly ends: { readonly shard: number; readonly atMs: number }[] = []
  private readonly limits: readonly GrantLimits[]
  /** The time until which each shard has no leader. */
  private readonly unledUntilMs: number[]
  private calls: Call[] = []
  private readonly limiterHome: RateLimiterHome

  constructor(world: LimitWorld) {
    this.w = world
    this.random = createPrng(world.seed).range
    this.used = Array.from({ length: world.shards }, () => 0)
    this.waiting = [...this.used]
    this.startedOf = [...this.used]
    this.unledUntilMs = [...this.used]
    for (let i = 0; i < world.tasks; i += 1) {
      const shard = this.random(0, world.shards)
      this.waiting[shard] = (this.waiting[shard] ?? 0) + 1
    }
    this.limiterHome = new RateLimiterHome(world.view, this.clock)
    this.limits = this.used.map((_, shard) => this.createShardLimits(shard))
  }

  private createShardLimits(shard: number): GrantLimits {
    return new GrantLimits({
      view: this.w.view,
      clock: this.clock,
      used: () => this.used[shard] ?? 0,
      waiting: () => this.waiting[shard] ?? 0,
      homeOf: () => home,
      request: (_, asks) => this.ask(shard, asks),
      onAllowance: () => {},
    })
  }

  private ask(shard: number, asks: readonly AllowanceDemand[]): Promise<readonly Allowance[]> {
    const isLost = this.random(0, 1_000) < this.w.lost || !this.hasLeader(homeShard)
    const arrives = this.hasLeader(homeShard) && (!isLost || this.random(0, 2) === 0)
    const answers = arrives ? this.limiterHome.answer({ shard, asks }) : undefined
    // While the home has no leader, the request fails only when a new one would be elected.
    const lateMs = this.hasLeader(homeShard) ? allowanceLimits.timeoutMs : (this.w.unledMs ?? 0)
    const atMs = this.clock.monotonicMs() + (isLost ? lateMs : this.random(0, 20))
    return new Promise((resolve, reject) => {
      this.calls.push({ atMs, resolve, reject, answers: isLost ? undefined : answers })
    })
  }

  private hasLeader(shard: number): boolean {
    return this.clock.monotonicMs() >= (this.unledUntilMs[shard] ?? 0)
  }

  async run(): Promise<void> {
    for (let ms = 0; ms < this.w.runMs; ms += stepMs) {
      if (ms === this.w.homeChangesAt && ms > 0) this.limiterHome.reset()
      this.moveLeaders(ms)
      await this.step()
      this.clock.pass(stepMs)
    }
  }

  /** Changes the shards' leaders in turn, spread evenly over `movesEveryMs`. */
  private moveLeaders(ms: number): void {
    const { movesEveryMs = 0, unledMs = 0, shards } = this.w
    if (movesEveryMs === 0 || ms === 0) return
    const apartMs = Math.floor(movesEveryMs / shards / stepMs) * stepMs
    if (ms % apartMs !== 0) return
    const shard = (ms / apartMs) % shards
    this.unledUntilMs[shard] = this.clock.monotonicMs() + unledMs
    this.limits[shard]?.reset()
    if (shard === homeShard) this.limiterHome.reset()
  }

  private async step(): Promise<void> {
    const nowMs = this.clock.monotonicMs()
    const due = this.calls.filter(({ atMs }) => atMs <= nowMs)
    this.calls = this.calls.filter(({ atMs }) => atMs > nowMs)
    for (const { answers, resolve, reject } of due) {
      if (answers === undefined) reject(new Error('lost'))
      else resolve(answers)
    }
    await Promise.resolve().then(() => {})
    for (const end of this.ends.splice(0)) {
      if (end.atMs > nowMs) this.ends.push(end)
      else this.used[end.shard] = (this.used[end.shard] ?? 0) - 1
    }
    for (const [shard, limits] of this.limits.entries()) {
      if (!this.hasLeader(shard)) continue
      limits.begin()
      this.startTasks(shard, limits, nowMs)
      limits.requestAllowances()
    }
    this.peak = Math.max(this.peak, sum(this.used))
  }

  private startTasks(shard: number, limits: GrantLimits, nowMs: number): void {
    let started = 0
    while (started < (this.waiting[shard] ?? 0)) {
      if (!tryStart(limits, simulatedTask)) break
      started += 1
      this.startedMs.push(nowMs)
      this.ends.push({ shard, atMs: nowMs + this.random(0, 400) })
    }
    this.waiting[shard] = (this.waiting[shard] ?? 0) - started
    this.used[shard] = (this.used[shard] ?? 0) + started
    this.startedOf[shard] = (this.startedOf[shard] ?? 0) + started
    // The new attempts now count in `used`, so begin a new plan to avoid counting them twice.
    if (started > 0) limits.begin()
  }

  countWaiting(): number {
    return sum(this.waiting)
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)
