// A test fixture: a single-replica shard with its leader scheduler and a fake executor. The test
// runs each pass of the scheduler itself, by calling `runPass`.

import type { TestContext } from 'node:test'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import type { Attempt, AttemptReport, Executor } from '#engine/delivery/attempt'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { soloRaftGroup, soloNode } from '#engine/testing/solo-raft-group'
import { propose } from '#engine/testing/solo-matcher'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import { buildSoloLeader } from '#engine/testing/solo-leader'
import { createSoloLimits } from '#engine/testing/solo-limits'
import { apiCodec, type MessageInputs } from '#proto'
import { ExecutorSession } from '#engine/dispatch/executors/executor-session'
import type { LeaderSchedulerOptions } from '../leader-options.ts'
import type { LeaderScheduler } from '../leader-scheduler.ts'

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
  /** Ends the attempt at this position of `started` with HTTP status 200. */
  readonly succeed: (position: number) => void
  /** Returns the number of executor slots that are reserved now. */
  readonly taken: () => number
  /** The number of slots that each call of `reserve` asked for. */
  readonly asked: number[]
  /** Returns the number of log entries proposed so far. */
  readonly proposed: () => number
  /** The session that the scheduler takes to be the current one of any node's process. */
  current: number | undefined
  /** The name of a queue that counts as paused, or '' for none. */
  pausedQueue: string
  /** Sets the limit of the default queue. */
  readonly setLimit: (limit: MessageInputs['RateLimit']) => void
}

/** Starts a leading shard and its scheduler. `own` overrides the scheduler's options. */
export async function startScheduler(
  t: TestContext,
  own: Partial<LeaderSchedulerOptions> = {},
): Promise<Fixture> {
  const shard = await startSoloShard(t)
  const { clock, handle, replica, proposer, core } = shard
  const started: Attempt[] = []
  const ends: EndAttempt[] = []
  const session = new ExecutorSession({
    group: soloRaftGroup,
    sessionId: ownSession,
    nodeId: soloNode,
    ttlMs,
    clock,
    executor: createRecordingExecutor(started, ends),
    random: () => 0,
    onResult: () => {},
  })
  const catalog = new SoloTable()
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
  const scheduler = buildSoloLeader({
    handle,
    replica,
    proposer,
    session,
    clock,
    slots: { reserve, release },
    currentSession: () => fixture.current,
    pauses: {
      stopsSchedules: false,
      pausedScopeOf: (_, queue) => (queue === fixture.pausedQueue ? queue : undefined),
      isPaused: (place) => place === fixture.pausedQueue,
      isPausedOnPurpose: (_, { queue }) => queue === fixture.pausedQueue,
      nextEndMs: Number.POSITIVE_INFINITY,
    },
    limits: createSoloLimits(shard, catalog),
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
    pausedQueue: '',
    setLimit: (rateLimit) => {
      const [kind, key] = ['queue', 'default/default'] as const
      const value = apiCodec('Queue').encode({ rateLimit, slowStart: { seconds: '0' } })
      const expected = catalog.table.get(kind, key)?.version ?? 'absent'
      catalog.table.apply({ changes: [{ kind, key, expected, value }], requestHash: 0, atMs: 1 })
    },
  }
  t.after(() => scheduler.follow())
  scheduler.lead(replica.appliedTerm)
  scheduler.runPass()
  return fixture
}

/** Creates a task that is due now, as a client would. Throws if the proposal fails. */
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

/** Creates an executor that only records attempts, and leaves it to the test to end them. */
function createRecordingExecutor(started: Attempt[], ends: EndAttempt[]): Executor {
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
