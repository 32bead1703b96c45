// Tests reading tasks and planning schedules ahead of their due time. A failure means that they run
// early or ignore a late change, that a peak still reads from disk, or that memory grows without
// bound.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { MemoryRecords } from '#engine/machine/testing/memory-records'
import { anyDefinition } from '#engine/machine/testing/plain-definition'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { commandFromFields } from '#engine/shard/codec/command-codec'
import { encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { type Command, createMachine, emptyShardMeta, occurrenceKey } from '#machine'
import { apiCodec } from '#proto'
import { Prefetcher, prefetchLimits } from './prefetcher.ts'
import { preparedStepsOf } from './schedules/prepared-steps.ts'
import { ScheduleDriver } from './schedules/schedule-driver.ts'
import { plainSources, ScheduleCache } from './schedules/schedule-times.ts'

const dueMs = Date.UTC(2030, 0, 2)
const template = { ...anyDefinition, fireAtMs: dueMs }
const unguarded = { expectedVersion: 0, requestHash: 0 }
const changedSpec = Uint8Array.of(7)

const task = (key: string): Command => ({
  type: 'CreateTask',
  key,
  definition: template,
  requestHash: 0,
})

function schedule(key: string, cron = '0 0 * * *') {
  const codec = apiCodec('Schedule')
  const message = codec.decode(codec.encode({ spec: { cron: [cron] } }))
  const spec = encodeSchedule({ message, anchorMs: 0, jitter: { maxMs: 0, isRandom: false } })
  const fields = {
    key,
    spec: Uint8Array.from(spec),
    template,
    nextNominalMs: dueMs,
    requestHash: 0,
  }
  return { ...createPlainSchedule(fields), settledMs: dueMs - 60_000 }
}

class CountingClock extends FrozenClock {
  turnCount = 0

  override soon(act: () => void): void {
    this.turnCount += 1
    super.soon(act)
  }
}

/** A leader half a minute before midnight, with all records on disk, after its first round. */
async function beforeMidnight(stored: readonly Command[], bytesMax = Infinity, isLeader = true) {
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: emptyShardMeta })
  const due = new DueTasks(machine)
  const clock = new CountingClock()
  clock.wall = dueMs - 30_000
  const apply = (...commands: Command[]): void => {
    machine.apply({ index: machine.appliedIndex + 1, term: 1 }, { atMs: clock.wall, commands })
    due.checkInvariants()
  }
  const flush = (): void => {
    records.write(machine.takeChanges())
    machine.changesWritten()
  }
  apply(...stored)
  flush()
  machine.beginLoad(dueMs + 60_000)
  machine.addLoaded(records.dueRows(0, Infinity))
  machine.endLoad()
  const cache = new ScheduleCache(plainSources)
  const background = new BackgroundScheduler(clock, assert.ifError)
  const collections: number[] = []
  const prefetcher = new Prefetcher({
    clock,
    bytesMax,
    steps: preparedStepsOf(cache),
    shards: () => [{ machine, due, isLeader }],
    background,
    collectGarbage: () => collections.push(clock.wall),
  })
  const round = async (): Promise<void> => {
    clock.pass(prefetchLimits.roundMs)
    await prefetcher.run()
  }
  await round()
  const parts = { clock, cache, warn: () => {} }
  const driver = new ScheduleDriver({ due: () => due, ...parts })
  const dueAt = (clockMs: number) => {
    apply({ type: 'AdvanceClock', clockMs, sparesSessions: false })
    due.collectDue(Infinity)
    apply(...driver.plan(clockMs).commands.map(commandFromFields))
    flush()
    due.collectDue(Infinity)
    return due.takeReady(Infinity)
  }
  return {
    records,
    machine,
    cache,
    prefetcher,
    apply,
    flush,
    round,
    dueAt,
    clock,
    background,
    collections,
  }
}

test('AHEAD-1: nothing is due early, and the peak neither reads nor evaluates', async (t) => {
  const broken = schedule('n/broken', 'never')
  const { records, cache, dueAt } = await beforeMidnight([task('n/t'), broken, schedule('n/s')])
  const reads = [t.mock.method(records, 'readTask'), t.mock.method(records, 'readSchedule')]
  const evaluations = t.mock.method(cache, 'timesOf')
  assert.deepEqual(dueAt(dueMs - 1), [])
  assert.deepEqual(
    dueAt(dueMs).map(({ key }) => key),
    ['n/t', occurrenceKey('n/s', dueMs)],
  )
  assert.deepEqual(
    reads.map(({ mock }) => mock.callCount()),
    [0, 0],
  )
  assert.deepEqual(
    evaluations.mock.calls.map((call) => call.arguments[0].key),
    ['n/broken'],
  )
})

test('AHEAD-1: a change in the last moment wins, flushed or not', async () => {
  for (const isFlushed of [false, true]) {
    const tasks = ['n/updated', 'n/moved', 'n/cancelled'].map(task)
    const schedules = ['n/redefined', 'n/paused', 'n/removed'].map((key) => schedule(key))
    const { machine, apply, flush, dueAt } = await beforeMidnight([...tasks, ...schedules])
    const changed = { ...template, spec: changedSpec }
    const later = { ...template, fireAtMs: dueMs + 1 }
    apply(
      { type: 'UpdateTask', key: 'n/updated', definition: changed, ...unguarded },
      { type: 'UpdateTask', key: 'n/moved', definition: later, ...unguarded },
      { type: 'CancelTask', key: 'n/cancelled', ...unguarded },
      { ...schedule('n/redefined', '0 * * * *'), template: changed, expectedVersion: 1 },
      { type: 'PauseSchedule', key: 'n/paused', reason: '', by: '', untilMs: 0, ...unguarded },
      { type: 'RemoveSchedule', key: 'n/removed', cancelsRuns: false, memoryMs: 0, ...unguarded },
    )
    // A round may also come between a change and its flush.
    for (const timer of machine.ahead.timers(0, Infinity)) machine.ahead.pin(timer, 2)
    if (isFlushed) flush()
    const due = dueAt(dueMs).map(({ key, definition }) => [key, definition.spec])
    const run = occurrenceKey('n/redefined', dueMs)
    assert.deepEqual(due, [
      ['n/updated', changedSpec],
      [run, changedSpec],
    ])
    assert.equal(machine.readSchedule('n/redefined')?.nextNominalMs, dueMs + 3_600_000)
  }
})

test('SCHEDULE-1: a run that was triggered for its time before the round is not made again', async () => {
  const runs = [{ nominalMs: dueMs, fireAtMs: dueMs + 600_000 }]
  const trigger = { key: 'n/s', runs, isExact: true, source: 'MANUAL', ...unguarded } as const
  const { dueAt } = await beforeMidnight([schedule('n/s'), { type: 'TriggerSchedule', ...trigger }])
  assert.deepEqual(dueAt(dueMs), [])
})

test('AHEAD-3: it reads in slices up to its budget, and the rest is due all the same', async () => {
  const bytesMax = 1 << 20
  const tasks = Array.from({ length: 2_000 }, (_, i) => task(`n/t${i}`))
  const { prefetcher, clock, dueAt } = await beforeMidnight(tasks, bytesMax)
  assert.ok(Math.abs(prefetcher.pinnedBytes - bytesMax) < 2_000, `${prefetcher.pinnedBytes} bytes`)
  assert.ok(clock.turnCount > 0)
  assert.equal(dueAt(dueMs).length, tasks.length)
})

test('AHEAD-3: a record gives up its room when it ends, outgrows it or waits too long', async () => {
  const tasks = ['n/ends', 'n/grows', 'n/waits'].map(task)
  const { prefetcher, apply, flush, round } = await beforeMidnight(tasks)
  const eachBytes = prefetcher.pinnedBytes / 3
  assert.ok(eachBytes > 0)
  const definition = { ...template, spec: new Uint8Array(100_000) }
  apply({ type: 'CancelTask', key: 'n/ends', ...unguarded })
  apply({ type: 'UpdateTask', key: 'n/grows', definition, ...unguarded })
  flush()
  assert.equal(prefetcher.pinnedBytes, eachBytes)
  for (let i = 0; i <= prefetchLimits.pinnedRoundsMax; i += 1) await round()
  assert.equal(prefetcher.pinnedBytes, 0)
})

test('a run shares the bytes of its template, and an idle schedule leaves the memory', async (t) => {
  const { records, machine, apply, flush, dueAt } = await beforeMidnight([schedule('n/s')])
  const [run] = dueAt(dueMs)
  assert.equal(run?.definition.spec, machine.readSchedule('n/s')?.template.spec)
  apply({ type: 'CancelTask', key: occurrenceKey('n/s', dueMs), ...unguarded })
  flush()
  const reads = t.mock.method(records, 'readSchedule')
  machine.readSchedule('n/s')
  assert.equal(reads.mock.callCount(), 1)
})

test('garbage is collected once after a peak was read, but not during another peak', async () => {
  const spec = new Uint8Array(prefetchLimits.collectAfterBytes / 100)
  const createPeak = (name: string, fireAtMs: number) =>
    Array.from({ length: 100 }, (_, i) => ({
      ...task(`n/${name}${i}`),
      definition: { ...template, spec, fireAtMs },
    }))
  const stored = [...createPeak('first', dueMs), ...createPeak('second', dueMs + 22_000)]
  const { round, clock, background, collections } = await beforeMidnight(stored)
  await round()
  assert.deepEqual(collections, [dueMs - 25_000])
  background.load.isPeak = true
  await round()
  assert.equal(collections.length, 1)
  background.load.isPeak = false
  await round()
  assert.deepEqual(collections.slice(1), [clock.wall])
  assert.deepEqual((await beforeMidnight([task('n/t')])).collections, [])
})

test('a follower reads nothing ahead', async () => {
  const { prefetcher } = await beforeMidnight([task('n/t')], Infinity, false)
  assert.equal(prefetcher.pinnedBytes, 0)
})
