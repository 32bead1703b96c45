// If this breaks: flushes take the time that late tasks need; or they wait without a bound, and a
// node runs out of memory or replays its log for minutes; or a crash loses what had waited.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { nextTurn, StandingClock } from '#engine/testing/solo-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { MachineEvent, Measurement } from '#machine'
import type { Entry } from '#raft/core'
import { EntrySummary, lateStartMs as lateMs } from './entry-summary.ts'
import { eventsPerRow } from './event-log.ts'
import { flushAgeMaxMs, FlushPolicy, flushRecordsMax, wideChangesMax } from './flush-policy.ts'
import { deferralLimits, FlushScheduler } from './flush-scheduler.ts'
import { peakLimits } from './peak.ts'

const { lateCount, windowMs, lengthMsMax, calmMs } = peakLimits
const many = { dirtyCount: 2 * flushRecordsMax, dirtyBytes: 0 }
const task = { key: 'default/a', queue: 'default' }

function nodeOf({ shards = 1, heapBytes = 2 ** 32 } = {}) {
  const clock = new StandingClock()
  const node = new FlushScheduler(heapBytes)
  for (let i = 0; i < shards; i += 1) node.replicas.add({})
  /** Attempts start every second. */
  const run = (forMs: number, count: number = lateCount, delayMs: number = lateMs): boolean => {
    const starts = Array.from(
      { length: count },
      (): Measurement => ({ ...task, type: 'started', delayMs }),
    )
    for (let ms = 0; ms < forMs; ms += 1_000) {
      clock.pass(1_000)
      node.peak.note(new EntrySummary(0, starts).lateStartCount, clock.monotonicMs())
    }
    return node.peak.isOn(clock.monotonicMs())
  }
  return { run, policy: new FlushPolicy(clock, node) }
}

test('neither many punctual attempts nor a trickle of late ones are a peak', () => {
  assert.equal(nodeOf().run(1_000), true)
  assert.equal(nodeOf().run(5_000, 10 * lateCount, lateMs - 1), false)
  assert.equal(nodeOf().run(10_000, lateCount / 10), false)
})

test('PEAK-1: a lasting overload is no peak, and a short lull does not make it one', () => {
  const { run } = nodeOf()
  assert.equal(run(lengthMsMax), true)
  assert.equal(run(1_000), false)
  run(calmMs / 2, 0)
  assert.equal(run(1_000), false)
  run(windowMs + calmMs, 0)
  assert.equal(run(1_000), true)
})

test('a flush waits for the end of the peak, and then for its turn', () => {
  const { run, policy } = nodeOf()
  const verdict = (): boolean[] => [policy.isFull(many), policy.isWanted(many)]
  run(1_000)
  policy.applied(many, 0, [])
  run(2 * flushAgeMaxMs)
  assert.deepEqual(verdict(), [false, false])
  run(windowMs, 0)
  assert.deepEqual(verdict(), [false, true])
  policy.reset()
  policy.applied(many, 0, [])
  assert.deepEqual(verdict(), [true, true])
})

test('PEAK-2: no flush waits beyond the bounds of memory, log and batch', () => {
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
    const { run, policy } = nodeOf(node)
    run(1_000)
    policy.applied(many, 0, [])
    policy.applied(dirty, logBytes, events)
    return !policy.isFull(dirty) || !policy.isWanted(dirty)
  }
  assert.equal(waits({}), true)
  const beyond = {
    records: { dirty: { ...many, dirtyCount: 50_000 } },
    payloads: { dirty: { ...many, dirtyBytes: shardBytesMax } },
    log: { logBytes: shardBytesMax / 2 },
    events: { events: eventsOf({}, 400_000) },
    creations: { events: eventsOf({ type: 'TASK_CREATED' }) },
    retries: { events: eventsOf({ attempt: 2 }) },
    shards: { node: { shards: 256 } },
    heap: { node: { shards: 16, heapBytes: 128 << 20 } },
  }
  for (const [name, load] of Object.entries(beyond)) assert.equal(waits(load), false, name)
})

test('a state that a quota is counted from stays recent in a peak', () => {
  const { run, policy } = nodeOf()
  run(1_000)
  policy.applied(many, 0, [])
  policy.keepRecent()
  assert.equal(policy.isWanted(many), false)
  run(flushAgeMaxMs)
  assert.equal(policy.isWanted(many), true)
})

const taskCount = eventsPerRow + 500

/** A replica whose stored tasks have all just started, a second late. */
async function inPeak(t: TestContext) {
  const clock = new StandingClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  const log: Entry[] = []
  const keys = Array.from({ length: taskCount }, (_, i) => `default/${i}`)
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs() }
  append(
    log,
    keys.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })),
  )
  await driven.follow(log)
  await driven.replica.written()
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

test('a replica writes nothing in a peak, survives a crash in it, and catches up in slices', async (t) => {
  const { clock, driven, log } = await inPeak(t)
  driven.replica.maintain(true)
  assert.equal(driven.replica.machine.dirtyCount, taskCount)
  assert.equal(driven.replica.callCount, 1, 'it tells the entries of clients from the leader’s')
  const seen = async () => {
    const events = await driven.replica.events.after({ index: 0, place: 0 }, Infinity)
    return driven.digest + events.map((one) => [one.index, one.place, one.type, one.key]).join()
  }
  const before = await seen()
  await driven.restart()
  assert.equal(driven.replica.appliedIndex, 1)
  await driven.follow(log)

  const turns = t.mock.method(clock, 'soon')
  clock.pass(windowMs)
  driven.replica.maintain(true)
  assert.equal(driven.replica.machine.dirtyCount, 0)
  assert.ok((await seen()) === before, 'during the flush')
  await driven.replica.written()
  assert.ok(turns.mock.callCount() >= taskCount / 125, `${turns.mock.callCount()} turns`)
  await driven.restart()
  assert.ok((await seen()) === before, 'from the store alone')
  assert.deepEqual(driven.fatal, [])
})
