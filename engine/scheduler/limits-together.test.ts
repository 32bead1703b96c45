// Checks that a queue under several limits reaches the tightest one and exceeds none.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import type { AttemptReport, Executor } from '#engine/delivery/attempt'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { nextTurn, soloRaftGroup, soloNode } from '#engine/testing/solo-raft-group'
import { type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import { waitListKey } from '#machine'
import { apiCodec } from '#proto'
import { ClockQuorum } from './clock-quorum.ts'
import { ExecutorSession } from './executor-session.ts'
import { LeaderScheduler } from './leader-scheduler.ts'
import { GrantLimits } from './limits/grant-limits.ts'
import { LimitView } from './limits/limit-view.ts'
import { RateLimiterHome } from './limits/rate-limiter.ts'
import { plainSources, ScheduleCache } from './schedules/schedule-times.ts'
import { simulatedScopes, createTaskWithKey } from './testing/limit-simulation.ts'

const taskCount = 3_000
const attemptMs = 100
const stepMs = 10
/** The time after which a limit's new coordinator has begun to hand out shares (LIMIT-3). */
const settledMs = 3_000
const measuredMs = 6_000

interface Limit {
  readonly maxDispatchesPerSecond?: number
  readonly maxBurstSize?: number
  readonly maxConcurrentDispatches?: number
}

interface Limits {
  readonly queue?: Limit
  readonly key?: Limit
  readonly host?: Limit
}

function viewOf({ queue, key, host }: Limits): LimitView {
  const { table } = new SoloTable()
  const put = (kind: 'queue' | 'key' | 'hostLimit', place: string, value: Uint8Array): void => {
    const changes = [{ kind, key: place, expected: 'absent', value } as const]
    assert.ok(table.apply({ changes, requestHash: 0, atMs: 1 }).ok)
  }
  const slowStart = { seconds: '0' }
  const { queue: queuePlace, key: keyPlace, host: hostPlace } = simulatedScopes
  put('queue', queuePlace, apiCodec('Queue').encode({ rateLimit: queue ?? null, slowStart }))
  if (key !== undefined) put('key', keyPlace, apiCodec('Key').encode({ limit: key }))
  if (host !== undefined) put('hostLimit', hostPlace, apiCodec('HostLimit').encode({ limit: host }))
  return new LimitView({ table: () => table })
}

/** An executor whose attempts take time on the shard's test clock. */
class SlowExecutor implements Executor {
  started = 0
  peak = 0
  private readonly running: { readonly endMs: number; readonly end: () => void }[] = []
  private readonly nowMs: () => number

  constructor(nowMs: () => number) {
    this.nowMs = nowMs
  }

  get inFlight(): number {
    return this.running.length
  }

  get room(): number {
    return 512 - this.running.length
  }

  start(_: unknown, done: (report: AttemptReport) => void): { cut: () => void } {
    const atMs = this.nowMs()
    const report = { outcome: 'SUCCEEDED', status: 200, error: '', retryAfterMs: 0 } as const
    const times = { startedAtMs: atMs, endedAtMs: atMs + attemptMs }
    const end = (): void => done({ ...report, ...times, response: new Uint8Array(0) })
    this.running.push({ endMs: atMs + attemptMs, end })
    this.started += 1
    this.peak = Math.max(this.peak, this.running.length)
    return { cut: () => {} }
  }

  endDue(): void {
    while ((this.running[0]?.endMs ?? Infinity) <= this.nowMs()) this.running.shift()?.end()
  }

  async stop(): Promise<void> {}
}

function schedulerOf(shard: SoloShard, limits: Limits, executor: Executor): LeaderScheduler {
  const { clock, handle, replica, proposer } = shard
  const view = viewOf(limits)
  const limiterHome = new RateLimiterHome(view, clock)
  const { machine } = replica
  const session = { group: soloRaftGroup, sessionId: 5, nodeId: soloNode, ttlMs: 60_000 }
  return new LeaderScheduler({
    handle,
    replica,
    proposer,
    clock,
    session: new ExecutorSession({
      ...session,
      clock,
      executor,
      random: () => 0,
      onResult: () => {},
    }),
    clocks: new ClockQuorum(soloNode, clock),
    slots: { reserve: (wanted) => Math.min(wanted, executor.room), release: () => {} },
    currentSession: () => session.sessionId,
    schedules: new ScheduleCache(plainSources),
    warn: () => {},
    holds: {
      pausedScopeOf: () => undefined,
      isHeld: () => false,
      nextEndMs: Number.POSITIVE_INFINITY,
    },
    limits: new GrantLimits({
      view,
      clock,
      used: (place) => machine.leasesAt(place),
      waiting: (scope) => machine.heldCount(waitListKey({ type: 'limit', scope })),
      setLeaseScope: (pausedScopeOf) => machine.setLeaseScope(pausedScopeOf),
      homeOf: () => soloRaftGroup,
      request: async (raftGroup, asks) => limiterHome.answer({ shard: raftGroup, asks }),
      onAllowance: () => {},
    }),
    agingMsOf: () => 60_000,
    wakeAt: () => {},
  })
}

async function createAll({ clock, proposer }: SoloShard): Promise<void> {
  const { definition } = createTaskWithKey('k')
  const commands = Array.from({ length: taskCount }, (_, i) =>
    commandToFields({
      type: 'CreateTask',
      key: `default/${i}`,
      requestHash: 0,
      definition: { ...definition, fireAtMs: clock.wallMs() },
    }),
  )
  const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
  await new Promise<void>((resolve, reject) => {
    proposer.propose(commands, options, (error) => (error ? reject(error) : resolve()))
  })
}

/** Returns the starts per second and the peak concurrency. */
async function measure(t: TestContext, limits: Limits): Promise<readonly [number, number]> {
  const shard = await startSoloShard(t)
  const { clock, replica } = shard
  const executor = new SlowExecutor(() => clock.monotonicMs())
  const scheduler = schedulerOf(shard, limits, executor)
  scheduler.lead(replica.appliedTerm)
  await createAll(shard)
  let before = 0
  for (let ms = 0; ms < settledMs + measuredMs; ms += stepMs) {
    if (ms === settledMs) before = executor.started
    clock.pass(stepMs)
    executor.endDue()
    scheduler.pump()
    for (let turn = 0; turn < 3; turn += 1) await nextTurn()
  }
  return [((executor.started - before) * 1_000) / measuredMs, executor.peak]
}

const starts = (perSecond: number): Limit => {
  return { maxDispatchesPerSecond: perSecond, maxBurstSize: 5 }
}
const atOnce = (count: number): Limit => ({ maxConcurrentDispatches: count })

const cases: readonly (readonly [name: string, limits: Limits, most: number])[] = [
  ['rate and concurrency of a queue', { queue: { ...starts(100), ...atOnce(50) } }, 50],
  ['a queue, and its host that takes less', { queue: starts(200), host: starts(100) }, 50],
  ['a host, and a queue that takes less', { queue: starts(100), host: starts(200) }, 50],
  ['a queue, and its host that takes few', { queue: starts(100), host: atOnce(20) }, 20],
  ['queue, key and host', { queue: starts(100), key: atOnce(20), host: atOnce(30) }, 20],
]

for (const [name, limits, most] of cases) {
  test(`the narrowest limit is reached, and none is passed: ${name}`, async (t) => {
    const [perSecond, peak] = await measure(t, limits)
    assert.ok(perSecond >= 95 && perSecond <= 105, `${perSecond} a second of 100`)
    assert.ok(peak <= most, `${peak} at a time of ${most}`)
  })
}
