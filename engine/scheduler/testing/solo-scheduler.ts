// A leading shard with its scheduler, for tests that take each step themselves.

import type { TestContext } from 'node:test'
import type { Attempt, AttemptReport, Executor } from '#engine/delivery/attempt'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { soloGroup, soloNode } from '#engine/testing/solo-group'
import { propose } from '#engine/testing/solo-matcher'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import { waitListKey } from '#machine'
import { ClockQuorum } from '../clock-quorum.ts'
import { ExecutorSession } from '../executor-session.ts'
import type { LeaderSchedulerOptions } from '../leader-options.ts'
import { LeaderScheduler } from '../leader-scheduler.ts'
import { GrantLimits } from '../limits/grant-limits.ts'
import type { LimitView, ScopeLimit } from '../limits/limit-view.ts'
import { RateLimiterHome } from '../limits/rate-limiter.ts'
import { plainSources, ScheduleCache } from '../schedules/schedule-times.ts'

export const ttlMs = 3_000
export const ownSession = 5
export const spec: Uint8Array = encodeSpec({
  target: { webhook: { url: 'http://127.0.0.1/', method: 1, headers: {} } },
  payload: new Uint8Array(0),
  contentType: '',
  labels: {},
  metadata: {},
})

export interface Fixture extends SoloShard {
  readonly scheduler: LeaderScheduler
  readonly session: ExecutorSession
  readonly started: Attempt[]
  /** Ends the attempt at this position of `started` with a 200. */
  readonly succeed: (position: number) => void
  /** Slots that are reserved now. */
  readonly taken: () => number
  /** Slots that steps asked for. */
  readonly asked: number[]
  /** Entries that were proposed by now. */
  readonly proposed: () => number
  /** Which session the node's process has. */
  current: number | undefined
  /** Holds back whatever waits in it. */
  heldQueue: string
  /** Of every queue. */
  limit: ScopeLimit | undefined
}

/** This shard is the home of its own queues. */
function limitsOf({ clock, replica }: SoloShard, limit: () => ScopeLimit | undefined): GrantLimits {
  const limitOf = limit
  const scopesOf = (): string[] => (limit() === undefined ? [] : ['default/default'])
  const limiterHome = new RateLimiterHome({ limitOf }, clock)
  const { machine } = replica
  return new GrantLimits({
    view: {
      limitOf,
      scopesOf,
      weightOf: () => 0,
      limitedHosts: () => new Set(),
    } as unknown as LimitView,
    clock,
    used: (place) => machine.leasesAt(place),
    waiting: (scope) => machine.heldCount(waitListKey({ type: 'limit', scope })),
    homeOf: () => soloGroup,
    request: async (shard, asks) => limiterHome.answer({ shard, asks }),
    onAllowance: () => {},
  })
}

/** A shard that leads, with its scheduler, which the test pumps. */
export async function startScheduler(
  t: TestContext,
  own: Partial<LeaderSchedulerOptions> = {},
): Promise<Fixture> {
  const shard = await startSoloShard(t)
  const { clock, handle, replica, proposer, core } = shard
  const started: Attempt[] = []
  const ends: EndAttempt[] = []
  const session = new ExecutorSession({
    group: soloGroup,
    sessionId: ownSession,
    nodeId: soloNode,
    ttlMs,
    clock,
    executor: executorInto(started, ends),
    random: () => 0,
    onResult: () => {},
  })
  let taken = 0
  const asked: number[] = []
  const reserve = (wanted: number): number => {
    asked.push(wanted)
    taken += wanted
    return wanted
  }
  const release = (count: number): void => {
    taken -= count
  }
  const scheduler = new LeaderScheduler({
    handle,
    replica,
    proposer,
    session,
    clock,
    clocks: new ClockQuorum(soloNode, clock),
    slots: { reserve, release },
    currentSession: () => fixture.current,
    schedules: new ScheduleCache(plainSources),
    warn: () => {},
    holds: {
      pausedScopeOf: (_, queue) => (queue === fixture.heldQueue ? queue : undefined),
      isHeld: (place) => place === fixture.heldQueue,
      nextEndMs: Number.POSITIVE_INFINITY,
    },
    limits: limitsOf(shard, () => fixture.limit),
    agingMsOf: () => 60_000,
    wakeAt: () => {},
    ...own,
  })
  const seen = { taken: () => taken, asked, proposed: () => core.lastIndex as number }
  const fixture: Fixture = {
    ...shard,
    ...seen,
    scheduler,
    session,
    started,
    succeed: (position) => ends[position]?.(success),
    current: ownSession,
    heldQueue: '',
    limit: undefined,
  }
  scheduler.lead(replica.appliedTerm)
  scheduler.pump()
  return fixture
}

/** Writes like a client; throws what the shard says. */
export async function create(fixture: Fixture, key: string): Promise<void> {
  const definition = { ...anyDefinition, fireAtMs: fixture.clock.wallMs(), spec }
  await propose(fixture, { type: 'CreateTask', key, definition, requestHash: 0 })
}

type EndAttempt = (report: AttemptReport) => void

const success: AttemptReport = {
  outcome: 'SUCCEEDED',
  status: 200,
  error: '',
  response: new Uint8Array(0),
  startedAtMs: 0,
  endedAtMs: 0,
  retryAfterMs: 0,
}

/** Takes attempts, and leaves it to the test to end them. */
function executorInto(started: Attempt[], ends: EndAttempt[]): Executor {
  return {
    inFlight: 0,
    room: 10,
    start: (attempt, end) => {
      ends.push(end)
      started.push(attempt)
      return { cut: () => {} }
    },
    stop: async () => {},
  }
}
