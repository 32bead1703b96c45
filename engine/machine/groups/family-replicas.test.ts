// Applies random commands for task families and digests to several replicas. A failure means that
// replicas diverge, a parent's counts are wrong, a digest loses or duplicates an event, or a member
// runs early, never, or under a cancelled ancestor.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { listSeeds } from '#seeds'
import { TallyRecount } from './recount.ts'
import type { TaskRecord } from '../records/records.ts'
import { hasEnded } from '../tasks/task-rules.ts'
import { randomGroupBatch } from '../testing/random-groups.ts'
import {
  assertAllEnd,
  assertReplicasAgree,
  type Entry,
  forEachSeed,
  playRandomly,
  type World,
} from '../testing/replica-pair.ts'
import { readTaskOrBufferedRun } from '../schedules/buffered-runs.ts'

const seeds = listSeeds(80)

type Tasks = ReadonlyMap<string, TaskRecord>

test('families and digests keep their rules on all replicas, and every wait ends', () => {
  const met = new Set<string>()
  forEachSeed(seeds, (world) => {
    const digests = new Map<string, number[]>()
    const afterEntry = (entry: Entry): void => {
      const tasks = tasksOf(world)
      const recount = new TallyRecount()
      for (const task of tasks.values()) {
        recount.add(task)
        if (task.extra?.family !== undefined) checkMember(world, tasks, task)
        met.add(task.extra?.family?.sweep ? 'sweep' : task.endReason)
      }
      assert.equal(recount.describeMismatch(), undefined)
      checkRemovals(world, tasks, entry)
      checkEvents(world.seen, tasks, entry, digests)
      for (const outcome of entry.outcomes) if (!outcome.ok) met.add(outcome.fault ?? outcome.code)
      world.seen = tasks
    }
    playRandomly(world, afterEntry, (prng, leader) =>
      randomGroupBatch(prng, leader, [...world.seen.values()]),
    )
    assertReplicasAgree(world)
    assertAllEnd(world)
  })
  const wanted = `sweep DEPENDENCY_FAILED WAIT_TIMEOUT PARENT_CANCELLED STALE_LEASE NO_GROUP SEALED
    ORDERED CANCELLED_ABOVE NAME_TAKEN LEFTOVER NO_PREDECESSOR AFTER_DEADLINE STILL_FAILING
    STILL_NEEDED`
  assert.deepEqual(
    wanted.split(/\s+/).filter((name) => !met.has(name)),
    [],
  )
})

function tasksOf({ leader: { machine }, seen }: World): Map<string, TaskRecord> {
  const tasks = new Map(seen)
  for (const [key, task] of machine.dirtyTasks()) {
    if (task === undefined) tasks.delete(key)
    else tasks.set(key, { ...task })
  }
  return tasks
}

function checkMember({ seen, log }: World, tasks: Tasks, task: TaskRecord): void {
  const { key, state, lease, number } = task
  const { before, started, sweep } = defined(task.extra?.family, 'it is a member')
  const was = seen.get(key)?.number === number ? seen.get(key) : undefined
  const isCancelled = (one: TaskRecord): boolean => one.state === 'CANCELLED'
  if (lease?.token === log.length) {
    assert.ok(!was || !lineOf(seen, was).some(isCancelled), `GROUP-3: ${key} began`)
    assert.match(before?.state ?? 'PASSED', /PASSED|FORCED/, `GROUP-2: ${key} began`)
    assert.equal(started?.state ?? 'OPEN', 'OPEN', `${key} began again after its success`)
  }
  if (state === 'COMPLETED') assert.match(started?.state ?? 'PASSED', /PASSED|FORCED/, key)
  if (hasEnded(task)) return
  assert.equal(sweep, undefined, `${key} has no timer for its sweep`)
  const line = lineOf(tasks, task)
  const isSwept = line.some(({ extra }) => extra?.family?.sweep)
  assert.ok(isSwept || !line.some(isCancelled), `GROUP-3: the cancel has missed ${key}`)
  for (const barrier of [before, started]) {
    assert.ok(barrier?.state !== 'SEALED' || barrier.unfinished > 0, `${key} waits for nothing`)
  }
  if (before?.state !== 'PASSED' || was?.extra?.family?.before?.state === 'PASSED') return
  if (task.attemptCount > 0) return
  const { unfinished, failed, cancelled, toleratedFailures } = before
  const isTolerated = toleratedFailures === -1 || failed + cancelled <= toleratedFailures
  assert.ok(unfinished === 0 && isTolerated, `GROUP-2: ${key} passed`)
}

/** Checks that a task disappears only if it was deleted, or if its retention has ended. */
function checkRemovals({ seen, leader }: World, tasks: Tasks, entry: Entry): void {
  for (const [key, was] of seen) {
    if (tasks.has(key)) continue
    // A pause moves a run that waits for its jitter into its schedule's buffer (SCHEDULE-19).
    const isUntriedRun = was.origin !== undefined && was.attemptCount === 0
    if (isUntriedRun && readTaskOrBufferedRun(leader.machine, key)?.state === 'PENDING') continue
    const isDeleted = entry.batch.commands.some(
      (command, at) =>
        command.type === 'DeleteTask' && command.key === key && entry.outcomes[at]?.ok,
    )
    const last = entry.transitions.findLast(({ task }) => task.key === key)?.task ?? was
    const { retentionMs, extra } = last.definition
    const keptMs = extra?.retentions?.find(({ state }) => state === last.state)?.ms ?? retentionMs
    const hasExpired = hasEnded(last) && last.endedAtMs + keptMs <= leader.machine.clockMs
    assert.ok(isDeleted || hasExpired, `TASK-1: ${key} has vanished while it was ${last.state}`)
  }
}

/** The task and its ancestors. */
function lineOf(tasks: Tasks, task: TaskRecord): TaskRecord[] {
  const link = task.extra?.family?.link
  const parent = link && tasks.get(link.parentKey)
  return parent && parent.number === link?.parentNumber ? [task, ...lineOf(tasks, parent)] : [task]
}

/** Checks each digest against `digests`, which lists the events that were acknowledged for it. */
function checkEvents(
  before: Tasks,
  tasks: Tasks,
  entry: Entry,
  digests: Map<string, number[]>,
): void {
  for (const [at, command] of entry.batch.commands.entries()) {
    if (command.type !== 'CollectEvent') continue
    const outcome = entry.outcomes[at]
    assert.ok(outcome?.ok)
    const [key, event] = [outcome.existingTask ?? command.key, command.requestHash]
    const [first] = [...digests].find(([, events]) => events.includes(event)) ?? []
    assert.equal(first ?? key, key, 'COLLECT-1: a repetition gets the first answer')
    if (first !== undefined) continue
    assert.equal(before.get(key)?.attempts.length ?? 0, 0, `COLLECT-2: ${key} was tried`)
    digests.set(key, [...(digests.get(key) ?? []), event])
  }
  for (const [key, events] of digests) {
    const stored = tasks.get(key)?.extra?.collected?.events.map(([byte]) => byte)
    if (tasks.has(key)) assert.deepEqual(stored, events, `COLLECT-1: ${key}`)
  }
}
