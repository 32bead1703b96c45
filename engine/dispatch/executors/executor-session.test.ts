// Tests an executor's session with a shard. The executor "trusts" its leases only while it is sure
// that the session has not expired. A failure means that it sends an attempt without a valid lease,
// or loses a result.

import assert from 'node:assert/strict'
import test from 'node:test'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { systemClock } from '#base/clock'
import type { Attempt, AttemptReport, Executor } from '#engine/delivery/attempt'
import { mayBeSent } from '#engine/delivery/lease-deadline'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import type { Outcome, TaskRecord } from '#machine'
import { clockLagMaxMs, ExecutorSession } from './executor-session.ts'

const sessionId = 7
const dueMs = 5_000
const ttlMs = 6_000

/** Creates a session with a manual clock and an executor that records its attempts. */
function makeSession(): {
  session: ExecutorSession
  started: Attempt[]
  clock: { nowMs: number }
  cut: string[]
  end: (report: AttemptReport) => void
  outcomes: () => string[]
  canSend: (position: number) => boolean
} {
  const clock = { nowMs: 0 }
  const started: Attempt[] = []
  const cut: string[] = []
  const ends: ((report: AttemptReport) => void)[] = []
  const executor: Executor = {
    inFlight: 0,
    room: 10,
    start: (attempt, done) => {
      started.push(attempt)
      ends.push(done)
      return {
        cut: (why) => {
          cut.push(why)
        },
      }
    },
    stop: async () => {},
  }
  const session = new ExecutorSession({
    group: 1 as RaftGroupId,
    sessionId,
    nodeId: 1,
    ttlMs,
    clock: { ...systemClock, monotonicMs: () => clock.nowMs, wallMs: () => clock.nowMs },
    executor,
    random: () => 0,
    onResult: () => {},
  })
  session.recordRenewal(0)
  const outcomes = (): string[] =>
    (session.takeReport(false)?.results ?? []).map((result) => result.outcome)
  const end = (report: AttemptReport): void => ends.shift()?.(report)
  const canSend = (position: number): boolean =>
    mayBeSent(defined(started[position], 'it was started'), clock.nowMs)
  return { session, started, clock, cut, end, outcomes, canSend }
}

const report: AttemptReport = {
  outcome: 'SUCCEEDED',
  status: 200,
  error: '',
  response: new Uint8Array(0),
  startedAtMs: 1,
  endedAtMs: 2,
  retryAfterMs: 0,
}
const applied: Outcome = { ok: true, version: 1, repeated: false }

/**
 * Builds a task that is leased to the session, and whose current definition is due at `fireAtMs`.
 */
function grantedTask(fireAtMs: number): TaskRecord {
  const webhook = { url: 'http://127.0.0.1/', method: 1, headers: {} }
  const spec = {
    target: { webhook },
    payload: new Uint8Array(0),
    contentType: '',
    labels: {},
    metadata: {},
  }
  return {
    key: 'n/t1',
    number: 1,
    state: 'RUNNING',
    version: 2,
    definition: {
      fireAtMs,
      queue: 'default',
      priority: 0,
      retry: defaultRetryPolicy,
      attemptTimeoutMs: 30_000,
      startDeadlineMs: 0,
      guarantee: 'AT_LEAST_ONCE',
      retentionMs: 0,
      spec: encodeSpec(spec),
    },
    createdAtMs: 0,
    updatedAtMs: 0,
    nextAttemptAtMs: 0,
    attemptCount: 1,
    lease: { sessionId, nodeId: 1, token: 9, attempt: 1, grantedAtMs: dueMs, deadlineMs: 60_000 },
    attempts: [],
    endedAtMs: 0,
    endReason: 'NONE',
    requests: [],
    origin: undefined,
  }
}

// If this broke, a leader that stalled before its grant was confirmed would deliver a rescheduled
// task early.
test('a task that was moved since its grant is given back, unsent', () => {
  const { session, started, outcomes } = makeSession()
  session.start(grantedTask(dueMs + 1), { clockMs: dueMs })
  assert.equal(started.length, 0)
  assert.deepEqual(outcomes(), ['NOT_SENT'])

  session.start(grantedTask(dueMs), { clockMs: dueMs })
  assert.equal(started.length, 1)
  assert.deepEqual(outcomes(), [])
})

test('a task whose payload was replaced since its grant is given back, unsent', () => {
  const { session, started, outcomes } = makeSession()
  const task = grantedTask(dueMs)
  task.lease = task.lease && { ...task.lease, payloadReplacedAtMs: dueMs }
  session.start(task, { clockMs: dueMs })
  assert.deepEqual([started.length, outcomes()], [0, ['NOT_SENT']])
})

// If this broke, an executor would act on a lease that the shard may have given to another
// (LEADER-3).
test('trust ends before the session does: at the start, and before the first byte', () => {
  const { session, started, clock, outcomes, canSend } = makeSession()
  session.start(grantedTask(dueMs), { clockMs: dueMs })
  assert.equal(canSend(0), true)
  clock.nowMs = ttlMs
  assert.equal(canSend(0), false)

  session.start({ ...grantedTask(dueMs), number: 2 }, { clockMs: dueMs })
  assert.equal(started.length, 1)
  assert.deepEqual(outcomes(), ['NOT_SENT'])

  // A renewal restores trust, but not in the earlier leases, because the session may have expired
  // in between.
  session.recordRenewal(ttlMs)
  assert.equal(canSend(0), false)
  session.start({ ...grantedTask(dueMs), number: 3 }, { clockMs: dueMs })
  assert.equal(canSend(1), true)
  session.recordRenewal(ttlMs + 1)
  assert.equal(canSend(1), true)
})

// If this broke, a cancelled task would run until its receiver answers, or its end would be
// reported twice.
test('what was cancelled is cut off and has nothing to report', () => {
  const { session, started, cut, end, outcomes } = makeSession()
  session.start(grantedTask(dueMs), { clockMs: dueMs })
  assert.equal(started.length, 1)
  session.revoke(1, 8)
  assert.deepEqual(cut, [], 'another token is another run')
  session.revoke(1, 9)
  assert.deepEqual(cut, ['the task was cancelled'])
  end({ ...report, outcome: 'BROKEN_OFF' })
  assert.deepEqual(outcomes(), [])
  assert.equal(session.hasWork, false)
  session.start(grantedTask(dueMs), { clockMs: dueMs })
  end(report)
  assert.deepEqual(outcomes(), ['SUCCEEDED'], 'the next run is told of')
})

// If this broke, the result of a task that was sent would be dropped since another one of the same
// grant was cancelled: it would be taken for one that was never sent, and sent again.
test('a cancellation touches no other task of the same grant, whichever ends first', () => {
  const { session, end } = makeSession()
  for (const number of [1, 2, 3])
    session.start({ ...grantedTask(dueMs), number }, { clockMs: dueMs })
  session.revoke(2, 9)
  end(report)
  assert.equal(session.isRunning(1, 9), true, 'its result waits to be told')
  end({ ...report, outcome: 'BROKEN_OFF' })
  end(report)
  const results = session.takeReport(false)?.results ?? []
  assert.deepEqual(
    results.map(({ task }) => task),
    [1, 3],
  )
})

// If this broke, a schedule's next occurrence would have to wait for the running attempt's timeout.
test('what is asked to end is cut off, and tells how it ended', () => {
  const { session, cut, end, outcomes } = makeSession()
  session.start(grantedTask(dueMs), { clockMs: dueMs })
  session.abortReplaced(1, 8)
  assert.deepEqual(cut, [], 'another token is another run')
  session.abortReplaced(1, 9)
  assert.deepEqual(cut, ['a later occurrence takes its place'])
  end({ ...report, outcome: 'BROKEN_OFF' })
  assert.deepEqual(outcomes(), ['BROKEN_OFF'])
})

// The shard counts from when it applied the renewal. Counting from a delayed answer would let the
// executor send under a lease that has passed to another (LEADER-3).
test('trust counts from when a renewal was proposed, not from its answer', () => {
  const { session, clock, canSend } = makeSession()
  session.start(grantedTask(dueMs), { clockMs: dueMs })
  clock.nowMs = ttlMs / 3
  const renewal = defined(session.takeReport(true), 'a renewal is due')
  assert.equal(renewal.renews, true)
  clock.nowMs = ttlMs / 2
  session.settleReport(renewal, [applied])
  clock.nowMs = ttlMs
  assert.equal(canSend(0), true, 'it was renewed')
  clock.nowMs = ttlMs / 3 + ttlMs - clockLagMaxMs
  assert.equal(canSend(0), false, 'but no longer than the renewal is good for')
})

// If this broke, a result whose entry was lost would be lost too, and the task sent again (S-17).
test('results are resent, in their order, until they are recorded', () => {
  const { session, end } = makeSession()
  for (const number of [1, 2, 3])
    session.start({ ...grantedTask(dueMs), number }, { clockMs: dueMs })
  end(report)
  end(report)
  const first = defined(session.takeReport(false), 'two results wait')
  end(report)
  session.settleReport(first, undefined)
  assert.equal(session.hasWork, true)
  const second = defined(session.takeReport(false), 'three results wait')
  assert.deepEqual(
    second.results.map(({ task }) => task),
    [1, 2, 3],
  )
  session.settleReport(second, [applied])
  assert.equal(session.takeReport(false), undefined)
  assert.equal(session.hasWork, false)
})

// If this broke, the end of a run whose lease was lost would hide the one that runs now: its lease
// would be given back, and the task sent a second time while it runs (S-07).
test('the end of a run whose lease was lost ends no other run', () => {
  const { session, end, outcomes } = makeSession()
  const task = grantedTask(dueMs)
  session.start(task, { clockMs: dueMs })
  const lease = { ...defined(task.lease, 'it was granted'), token: 12 }
  session.start({ ...task, lease }, { clockMs: dueMs })
  end({ ...report, outcome: 'BROKEN_OFF' })
  assert.deepEqual(outcomes(), ['BROKEN_OFF'])
  assert.equal(session.isRunning(1, 12), true)
  end(report)
  assert.deepEqual(outcomes(), ['SUCCEEDED'])
})

// If this broke, two executors would send the same attempt (S-06, S-07).
test('nothing is started under the lease of another session, or under none', () => {
  const { session, started, outcomes } = makeSession()
  const task = grantedTask(dueMs)
  const lease = { ...defined(task.lease, 'it was granted'), sessionId: sessionId + 1 }
  session.start({ ...task, lease }, { clockMs: dueMs })
  session.start({ ...task, lease: undefined }, { clockMs: dueMs })
  assert.equal(started.length, 0)
  assert.deepEqual(outcomes(), [])
})

// If this broke, an AT_MOST_ONCE task would be given up though nobody can have seen it, or be
// repeated though its receiver may have.
test('an AT_MOST_ONCE task that was never sent is put off; any other failure ends it', () => {
  const { session, end } = makeSession()
  const details = { kind: 'CONNECT', errorType: '', contentType: '', truncated: false } as const
  const failed: AttemptReport = { ...report, outcome: 'FAILED_RETRYABLE', status: 0, details }
  const once = grantedTask(dueMs)
  const definition = { ...once.definition, guarantee: 'AT_MOST_ONCE' } as const
  const reports: readonly AttemptReport[] = [
    failed,
    { ...failed, outcome: 'BROKEN_OFF' },
    { ...failed, details: { ...details, kind: 'BROKER' } },
    { ...failed, details: { ...details, kind: 'BLOCKED' } },
  ]
  for (const [i, each] of reports.entries()) {
    session.start({ ...once, number: i + 1, definition }, { clockMs: dueMs })
    end(each)
  }
  session.start({ ...once, number: 9 }, { clockMs: dueMs })
  end(failed)
  const results = session.takeReport(false)?.results ?? []
  assert.deepEqual(
    results.map(({ outcome }) => outcome),
    ['SNOOZED', 'BROKEN_OFF', 'FAILED_RETRYABLE', 'SNOOZED', 'FAILED_RETRYABLE'],
  )
  assert.equal(results[0]?.backoffMs, defaultRetryPolicy.minBackoffMs)
})

// If this broke, a task could also be sent under an older lease that is still queued or that
// arrived late.
test('the newest lease of a task is the only one that runs', () => {
  const { session, started, cut } = makeSession()
  const task = grantedTask(dueMs)
  const under = (token: number): TaskRecord => {
    return { ...task, lease: { ...defined(task.lease, 'it was granted'), token } }
  }
  session.start(under(9), { clockMs: dueMs })
  session.start(under(12), { clockMs: dueMs })
  assert.deepEqual(cut, ['it was granted again'])
  session.start(under(10), { clockMs: dueMs })
  assert.equal(started.length, 2)
  assert.equal(cut.length, 1)
  assert.equal(session.isRunning(task.number, 12), true)
})
