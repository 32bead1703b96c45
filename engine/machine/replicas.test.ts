// Applies the same random entries to a leader that never restarts and to a replica that restarts at
// random, with different flushes, loads and queries in between. A failure means that replicas
// diverge, or that a task is lost, duplicated or started early.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { endEvents } from './tasks/callbacks.ts'
import type { AttemptResult } from './command.ts'
import { noSession } from './attempts/leases.ts'
import { limits } from './limits.ts'
import type { TaskRecord } from './records/records.ts'
import { readTaskOrBufferedRun } from './schedules/buffered-runs.ts'
import { hasEnded, isWaiting, plainTask } from './tasks/task-rules.ts'
import { taskKeys } from './testing/random-commands.ts'
import {
  assertAllEnd,
  assertReplicasAgree,
  type Entry,
  forEachSeed,
  playRandomly,
  type World,
} from './testing/replica-pair.ts'

const seeds = listSeeds(80)

test('replicas agree at every index, whatever their history (WHEEL-4, WHEEL-5, OVERLAY-4)', () => {
  forEachSeed(seeds, (world) => {
    playRandomly(world, () => {})
    assertReplicasAgree(world)
  })
})

// ---- Invariants that must hold after every entry.

test('one terminal result, growing tokens, never early (TASK-1, LEASE-2, ATTEMPT-1, ATTEMPT-2)', () => {
  const met = new Set<string>()
  forEachSeed(seeds, (world) => {
    playRandomly(world, (entry) => {
      checkEntry(world, entry)
      for (const outcome of entry.outcomes) if (!outcome.ok) met.add(outcome.code)
      for (const task of world.seen.values()) met.add(task.endReason)
    })
  })
  // The random commands must reach every rejection and end reason, or the test has gaps.
  assert.deepEqual([...met].sort(), everyEnd)
})

const everyEnd = [
  'CANCELLED_BY_CLIENT',
  'DEDUPE_KEY_HELD',
  'ID_RESERVED',
  'MAX_AGE',
  'MAX_ATTEMPTS',
  'NONE',
  'OUTCOME_UNKNOWN',
  'PERMANENT_ERROR',
  'REPLACED',
  'SCHEDULE_DELETED',
  'SCHEDULE_EXISTS',
  'SCHEDULE_NOT_FOUND',
  'SESSION_NOT_FOUND',
  'SKIPPED',
  'STALE_OCCURRENCE',
  'START_DEADLINE',
  'SUCCEEDED',
  'TARGET_DISABLED',
  'TASK_DELIVERED',
  'TASK_ENDED',
  'TASK_EXISTS',
  'TASK_IN_FLIGHT',
  'TASK_NOT_ENDED',
  'TASK_NOT_FAILED',
  'TASK_NOT_FOUND',
  'VERSION_MISMATCH',
]

function checkEntry(world: World, entry: Entry): void {
  const { machine } = world.leader
  const now = new Map<string, TaskRecord>()
  const keys = new Set([...taskKeys, ...world.seen.keys(), ...machine.dirtyTasks().keys()])
  for (const key of keys) {
    const task = machine.readTask(key)
    const before = world.seen.get(key)
    if (before !== undefined) checkFate(world, entry, { before, task })
    if (task === undefined) continue
    checkAttempts(world, task)
    now.set(key, { ...task })
  }
  checkCallbacks(world, entry, now)
  checkGrants(world, entry)
  checkResults(world, entry)
  for (const id of [1, 2, 3]) {
    if (!machine.sessions.has(id))
      assert.deepEqual(machine.leasesOf(id), [], 'lost leases come back')
  }
  world.seen = now
}

/** Checks that each task that has just ended has triggered its callbacks (CALLBACK-1). */
function checkCallbacks(world: World, entry: Entry, now: ReadonlyMap<string, TaskRecord>): void {
  for (const [key, task] of now) {
    const before = world.seen.get(key)
    const isNewEnd = hasEnded(task) && before?.number === task.number && !hasEnded(before)
    if (!isNewEnd) continue
    // A late success that the same entry notes after a failure raises the version, but is no
    // transition (LEASE-9). The callbacks have the version of the failure.
    const isNoted = task.state === 'FAILED' && task.attempts.some((one) => one.lateSuccessAtMs)
    const last = entry.transitions.findLast((one) => one.task.number === task.number)?.task
    const { version } = isNoted && last !== undefined ? last : task
    const told = [...now.values()].filter(({ extra }) => {
      return extra?.cause?.task.number === task.number && extra.cause.task.version === version
    })
    const expected = (task.definition.extra?.callbacks ?? []).filter((callback) => {
      return callback.events.some((event) => event === endEvents[task.state])
    })
    assert.ok(told.length >= expected.length, `CALLBACK-1: the end of ${key} is told`)
  }
}

/** Checks that a final state never changes and stays readable for its retention (TASK-1). */
function checkFate(
  world: World,
  entry: Entry,
  fate: { readonly before: TaskRecord; readonly task: TaskRecord | undefined },
): void {
  const { machine } = world.leader
  const { before, task } = fate
  const isSame = task?.number === before.number
  if (!isSame) {
    const deleted = entry.batch.commands.some((command, position) => {
      const removes =
        command.type === 'DeleteTask' ||
        (command.type === 'CreateTask' && command.replaces === true)
      return removes && command.key === before.key && isOk(entry, position)
    })
    // One entry can both end and remove a task, so its last record may be only in a transition.
    const last =
      entry.transitions.findLast((one) => one.task.number === before.number)?.task ?? before
    // A backfill may replace an occurrence that never ran.
    const neverRan =
      last.state === 'SKIPPED' ||
      ((last.state === 'EXPIRED' || last.endReason === 'REPLACED') && last.attemptCount === 0)
    const isBackfill = neverRan && task?.origin?.run?.source === 'BACKFILL'
    // A run that waited for its jitter may be taken back. Its id must then name a buffered run, a
    // skip or the same run again (SCHEDULE-19).
    const wasJittered =
      last.state === 'PENDING' &&
      last.attemptCount === 0 &&
      last.nextAttemptAtMs > (last.origin?.nominalMs ?? Infinity)
    const isTakenBack = wasJittered && readTaskOrBufferedRun(machine, last.key) !== undefined
    if (deleted || isBackfill || isTakenBack) return
    // The same entry may advance the clock beyond that skip's retention. The skip is a new record,
    // and is then the one that must have been kept for long enough.
    const skip = entry.transitions.findLast(
      (one) => one.task.key === last.key && one.task.state === 'SKIPPED',
    )?.task
    const removed = wasJittered && skip !== undefined ? skip : last
    assert.ok(hasEnded(removed), `TASK-1: ${last.key} has vanished while it was ${last.state}`)
    const { retentionMs, extra } = removed.definition
    const byState = extra?.retentions?.find(({ state }) => state === removed.state)
    assert.ok(removed.endedAtMs + (byState?.ms ?? retentionMs) <= machine.clockMs)
    return
  }
  const redriven = (task.extra?.redriveCount ?? 0) > (before.extra?.redriveCount ?? 0)
  if (redriven) {
    const asked = entry.batch.commands.some((command, position) => {
      return command.type === 'RetryTask' && command.key === before.key && isOk(entry, position)
    })
    assert.ok(asked, 'TASK-1: only a client starts a task anew')
  } else if (before.state === 'FAILED' && task.state === 'CANCELLED') {
    const keys = [before.key, ...(task.extra?.lineage?.keys ?? [])]
    const asked = entry.batch.commands.some(
      (command, position) =>
        command.type === 'CancelTask' &&
        command.endsDeadLetter === true &&
        keys.includes(command.key) &&
        isOk(entry, position),
    )
    assert.ok(asked, 'DEAD-2: only a cancel that asks for it ends a dead letter')
  } else if (hasEnded(before)) {
    const same = applyAllowedChanges(before, task)
    // It also learns of its copies, which changes neither its result nor its etag (RERUN-4).
    const lineage = task.extra?.lineage
    if (lineage !== undefined) same.extra = { ...(same.extra ?? plainTask), lineage }
    assert.deepEqual(task, same, 'TASK-1: a terminal result is immutable')
  }
  assert.ok(task.version >= before.version)
  // An attempt is counted when it is granted, and uncounted if it turns out that nothing was sent.
  assert.ok(task.attemptCount >= before.attemptCount - (before.lease === undefined ? 0 : 1))
  assert.ok(task.attemptCount >= before.attempts.length)
  if (task.attempts.length >= limits.attemptsKeptMax) return
  const underWay = task.lease === undefined || hasEnded(task) ? 0 : 1
  assert.equal(task.attemptCount, task.attempts.length + underWay, 'what counts is on record')
}

/** An ended task's lease may end or be spared (LEASE-7), and a late success is noted (LEASE-9). */
function applyAllowedChanges(before: TaskRecord, task: TaskRecord): TaskRecord {
  const lease = before.lease && task.lease && { ...before.lease, deadlineMs: task.lease.deadlineMs }
  const attempts = before.attempts.map((attempt, at) => {
    const lateSuccessAtMs = task.attempts[at]?.lateSuccessAtMs
    const isNew = lateSuccessAtMs !== undefined && attempt.lateSuccessAtMs === undefined
    return isNew ? { ...attempt, lateSuccessAtMs } : attempt
  })
  const notes = attempts.filter((attempt, at) => attempt !== before.attempts[at])
  const version = before.version + (before.state === 'FAILED' ? notes.length : 0)
  return { ...before, lease, attempts, version }
}

function isOk(entry: Entry, position: number): boolean {
  return entry.outcomes[position]?.ok === true
}

function checkAttempts(world: World, task: TaskRecord): void {
  const token = task.lease?.token ?? task.attempts.at(-1)?.token ?? 0
  const last = world.lastTokens.get(task.number) ?? 0
  // If the task has no lease, its last one may have been released unused, which leaves no record.
  assert.ok(token >= last || task.lease === undefined, 'LEASE-2: tokens grow')
  world.lastTokens.set(task.number, Math.max(token, last))
  const before = world.seen.get(task.key)
  if (before === undefined || before.number !== task.number) return
  if (task.version !== before.version + 1 || before.lease === undefined) return
  const isOnce = before.definition.guarantee === 'AT_MOST_ONCE'
  const again = task.state === 'RETRYING' && task.attempts.length > before.attempts.length
  assert.ok(!isOnce || !again, 'ATTEMPT-2: not attempted twice')
}

function checkResults(world: World, entry: Entry): void {
  for (const [position, command] of entry.batch.commands.entries()) {
    const outcome = entry.outcomes[position]
    if (command.type !== 'CompleteAttempts' || outcome?.ok !== true) continue
    for (const at of outcome.granted ?? []) {
      const result = command.results[at]
      if (result !== undefined) checkResult(world, command.sessionId, result)
    }
  }
}

/** Checks that an accepted result is recorded under the lease that it named (LEASE-4). */
function checkResult(world: World, sessionId: number, result: AttemptResult): void {
  const before = [...world.seen.values()].find((task) => task.number === result.task)
  const task = before === undefined ? undefined : world.leader.machine.readTask(before.key)
  if (task === undefined || task.number !== result.task) return
  const recorded = task.attempts.find((attempt) => attempt.token === result.token)
  if (result.outcome === 'ACCEPTED') {
    const isOver = recorded !== undefined || task.lease?.token !== result.token
    assert.ok(isOver || task.lease?.sessionId === noSession, 'LEASE-6: its receiver has it')
    return
  }
  if (result.outcome === 'NOT_SENT' || result.outcome === 'SNOOZED') {
    // An unsent attempt is recorded only if the policy allows no further one.
    assert.ok(recorded === undefined || hasEnded(task), 'what was not sent is no attempt')
    return
  }
  assert.equal(recorded?.outcome, result.outcome, 'LEASE-4: only the lease in force counts')
  assert.equal(recorded?.sessionId, sessionId, 'LEASE-4: only its session reports')
}

/** Checks that every granted task was due by the shard's clock at the grant (ATTEMPT-1). */
function checkGrants(world: World, entry: Entry): void {
  const { machine } = world.leader
  const index = machine.appliedIndex
  for (const [position, command] of entry.batch.commands.entries()) {
    const outcome = entry.outcomes[position]
    if (command.type !== 'GrantLeases' || outcome?.ok !== true) continue
    for (const at of outcome.granted ?? []) {
      const key = command.keys[at] as string
      const before = world.seen.get(key)
      const task = machine.readTask(key)
      if (before === undefined || task?.lease?.token !== index) continue
      if (task.version !== before.version + 1) continue
      assert.ok(isWaiting(before))
      assert.ok(before.nextAttemptAtMs <= machine.clockMs, 'ATTEMPT-1: never early')
      assert.ok(before.definition.fireAtMs <= machine.clockMs, 'ATTEMPT-1: never early')
      assert.equal(task.attemptCount, before.attemptCount + 1)
    }
  }
}

// ---- liveness

// If this breaks, some task waits forever once the cluster has healed.
test('after the trouble every task comes to an end, on a restarted replica as well', () => {
  forEachSeed(seeds, (world) => {
    playRandomly(world, () => {})
    assertAllEnd(world)
  })
})
