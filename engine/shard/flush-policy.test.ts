// Tests postponing flushes during a peak of late tasks. A failure means that flushes delay those
// tasks, that they are postponed until memory or the log grows too large, or that a crash loses
// unflushed changes.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { nextTurn, FrozenClock, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { MachineEvent } from '#machine'
import type { Entry } from '#raft/core'
import { eventsPerRow } from './event-log.ts'
import {
  flushAgeMaxMs,
  FlushPolicy,
  flushRecordsMax,
  smallFlush,
  wideChangesMax,
} from './flush-policy.ts'
import { deferralLimits, FlushScheduler } from './flush-scheduler.ts'

const many = { dirtyCount: 4 * flushRecordsMax, dirtyBytes: 0 }
const task = { key: 'default/a', queue: 'default' }

function nodeOf({ shards = 1, heapBytes = 2 ** 32 } = {}) {
  const clock = new FrozenClock()
  const node = new FlushScheduler(heapBytes)
  const others = Array.from({ length: shards - 1 }, () => new FlushPolicy(clock, node))
  for (const other of others) other.recordApplied(many, 0, [])
  return { clock, others, policy: new FlushPolicy(clock, node) }
}

test('FLUSH-2: no flush waits beyond the bounds of memory, log and batch', () => {
  const { shardBytesMax } = deferralLimits
  const event: MachineEvent = {
    ...task,
    type: 'TASK_STARTED',
    atMs: 1,
    state: 'RUNNING',
    attempt: 1,
  }
  const eventsOf = (own: Partial<MachineEvent>, count = wideChangesMax) =>
    Array.from({ length: count }, () => ({ ...event, ...own }))
  const waits = ({ node = {}, dirty = many, logBytes = 0, events = eventsOf({}) }): boolean => {
    const { policy } = nodeOf(node)
    policy.recordApplied(many, 0, [])
    policy.recordApplied(dirty, logBytes, events)
    return !policy.isUrgent(dirty)
  }
  assert.equal(waits({}), true)
  const beyond = {
    records: { dirty: { ...many, dirtyCount: 50_000 } },
    payloads: { dirty: { ...many, dirtyBytes: shardBytesMax } },
    log: { logBytes: shardBytesMax / 2 },
    events: { events: eventsOf({}, 700_000) },
    creations: { events: eventsOf({ type: 'TASK_CREATED' }) },
    retries: { events: eventsOf({ attempt: 2 }) },
    shards: { node: { shards: 256 } },
    heap: { node: { shards: 16, heapBytes: 128 << 20 } },
  }
  for (const [name, load] of Object.entries(beyond)) assert.equal(waits(load), false, name)
})

test('a shard that flushes makes room for the others to wait', () => {
  const { policy, others } = nodeOf({ shards: 2, heapBytes: 40 << 20 })
  policy.recordApplied(many, 0, [])
  assert.equal(policy.isUrgent(many), true)
  others[0]?.reset()
  assert.equal(policy.isUrgent(many), false)
})

test('a state that a quota is counted from stays recent in a peak', () => {
  const { clock, policy } = nodeOf()
  const one = { dirtyCount: 1, dirtyBytes: 0 }
  policy.recordApplied(one, 0, [])
  assert.equal(policy.isWanted(one), false)
  clock.pass(flushAgeMaxMs)
  assert.deepEqual([policy.isWanted(one), policy.isUrgent(one)], [true, false])
  policy.keepRecent()
  assert.equal(policy.isUrgent(one), true)
})

test('a small flush waits while changes keep coming, unless a quota is counted from them', () => {
  const { clock, policy } = nodeOf()
  const few = { dirtyCount: 1, dirtyBytes: 0 }
  const created = [{ type: 'TASK_CREATED', attempt: 0 } as MachineEvent]
  /** Makes a change each second for `changesMs`, and returns the age at which a flush is wanted. */
  const measureWaitMs = (dirty: typeof few, changesMs = Infinity): number => {
    policy.reset()
    let ageMs = 0
    for (; !policy.isWanted(dirty); ageMs += 1_000) {
      if (ageMs <= changesMs) policy.recordApplied(dirty, 0, created)
      clock.pass(1_000)
    }
    return ageMs
  }
  assert.equal(measureWaitMs(few), smallFlush.ageMaxMs)
  assert.equal(measureWaitMs(few, 4_000), 4_000 + flushAgeMaxMs)
  assert.equal(measureWaitMs({ ...few, dirtyCount: smallFlush.recordsMax }), flushAgeMaxMs)
  assert.equal(measureWaitMs({ ...few, dirtyBytes: smallFlush.bytesMax }), flushAgeMaxMs)
  // A quota's count is cached, so writes may follow a flush without reading the state again.
  policy.keepRecent()
  assert.equal(measureWaitMs(few), flushAgeMaxMs)
})

const taskCount = eventsPerRow + 500

/** The clock stands still, so a flush that rested would never end. This wait has a time limit. */
async function flush({ replica }: DrivenReplica): Promise<void> {
  let isFlushed = false
  void replica.waitUntilFlushed().then(() => (isFlushed = true))
  await until(() => isFlushed)
}

/** A replica whose stored tasks have all just started, a second late. */
async function inPeak(t: TestContext) {
  const clock = new FrozenClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  driven.replica.background.load.utilization = 1
  const log: Entry[] = []
  const keys = Array.from({ length: taskCount }, (_, i) => `default/${i}`)
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs() }
  append(
    log,
    keys.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })),
  )
  await driven.follow(log)
  await flush(driven)
  clock.pass(1_000)
  append(log, [
    { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
    { type: 'OpenSession', sessionId: 5, nodeId: 1, ttlMs: 60_000 },
  ])
  while (keys.length > 0) {
    append(
      log,
      [{ type: 'GrantLeases', sessionId: 5, start: true, keys: keys.splice(0, 250) }],
      clock.wallMs(),
    )
  }
  await driven.follow(log)
  await nextTurn()
  return { clock, driven, log }
}

test('a replica survives a crash in a peak, and catches up in slices', async (t) => {
  const { clock, driven, log } = await inPeak(t)
  assert.equal(driven.replica.machine.dirtyCount, taskCount)
  const seen = async () => {
    const events = await driven.replica.events.after({ index: 0, place: 0 }, Infinity)
    return driven.stateHash + events.map((one) => [one.index, one.place, one.type, one.key]).join()
  }
  const before = await seen()
  await driven.restart()
  assert.equal(driven.replica.appliedIndex, 1)
  await driven.follow(log)

  const turns = t.mock.method(clock, 'soon')
  driven.startBackgroundWork()
  assert.equal(driven.replica.machine.dirtyCount, 0)
  assert.ok((await seen()) === before, 'during the flush')
  await driven.replica.waitUntilFlushed()
  assert.ok(turns.mock.callCount() >= taskCount / 125, `${turns.mock.callCount()} turns`)
  await driven.restart()
  assert.ok((await seen()) === before, 'from the store alone')
  assert.deepEqual(driven.fatal, [])
})

test('a background flush rests between its slices, until a caller waits for it', async (t) => {
  const { clock, driven } = await inPeak(t)
  const rests = t.mock.method(clock, 'after').mock
  driven.startBackgroundWork()
  await until(() => rests.callCount() >= 2)
  const restCount = rests.callCount()
  await flush(driven)
  assert.ok(
    rests.callCount() <= restCount + 2 && restCount < taskCount / 200,
    `${rests.callCount()}`,
  )
})
