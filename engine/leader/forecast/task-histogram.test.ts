// Tests the histogram of tasks' due times. A failure means that the forecast shows tasks that do
// not exist, misses some, or reads the whole store for each request.
// Run: slow

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import * as fc from '#fast-check'
import type { Command } from '#machine'
import { keys, type ReadView } from '#storage'
import { paceLimits, Pacer, pacerOf } from './pacer.ts'
import { type CountLimits, countLimits } from './queue-plan.ts'
import { pageMs, pagesMax, type QueueSlots, SlotCounts, slotMs } from './slot-counts.ts'
import { sampledSpansMax, TaskHistogram } from './task-histogram.ts'

const dayMs = 24 * pageMs
const guards = { expectedVersion: 0, requestHash: 0 }

async function apply({ local }: SoloShard, commands: readonly Command[]): Promise<void> {
  const write = { commands: commands.map(commandToFields), bytes: 100 }
  await local.write({ ...write, returnTasks: [], returnSchedules: [] }, 60_000)
}

const change = fc.record({
  type: fc.constantFrom('CreateTask', 'CreateTask', 'UpdateTask', 'CancelTask'),
  key: fc.constantFrom('a/1', 'a/2', 'a/3', 'b/1', 'b/2'),
  queue: fc.constantFrom('default', 'mail', 'sms'),
  afterMs: fc.constantFrom(-pageMs, 5_000, 3 * pageMs, 20 * pageMs, 2 * dayMs),
  next: fc.constantFrom('nothing', 'flush', 'scan', 'settle'),
})

/**
 * These limits force counting from records, from the queue index, and from a full or half sample.
 */
const limitsToTry: readonly CountLimits[] = [
  countLimits,
  { recordsMax: 0, listedMax: 100, sampleEvery: 2 },
  { recordsMax: 0, listedMax: 1, sampleEvery: 1 },
  { recordsMax: 1, listedMax: 0, sampleEvery: 2 },
]

test('FORECAST-1: the histogram equals the waiting tasks, however scans and flushes interleave', async (t) => {
  const property = fc.property(
    fc.array(change, { minLength: 15, maxLength: 30 }),
    fc.constantFrom(...limitsToTry),
    async (all, limits) => {
      const shard = await startSoloShard(t)
      const { replica, store, clock } = shard
      const fromMs = clock.wallMs()
      const histogram = new TaskHistogram({
        replica,
        store,
        pacer: new Pacer(replica.background),
        limits,
      })
      replica.listen({ flushed: (changes) => histogram.flushed(changes) })
      const pending: Promise<void>[] = []
      for (const [at, { type, key, queue, afterMs, next }] of all.entries()) {
        const definition = { ...anyDefinition, queue, fireAtMs: fromMs + afterMs }
        await apply(shard, [{ type, key, definition, ...guards }])
        if (next === 'settle') await Promise.all([...pending, replica.waitUntilFlushed()])
        if (next === 'flush') pending.push(replica.flush())
        if (next === 'scan')
          pending.push(histogram.extend({ fromMs, untilMs: fromMs + at * pageMs }))
      }
      const span = { fromMs, untilMs: fromMs + 3 * dayMs }
      await Promise.all([...pending, histogram.extend(span), replica.waitUntilFlushed()])
      const { counts: exact, sampled } = histogram
      const isGuess = limits.sampleEvery > 1 && sampled.namespaces().length > 0
      const nameOf = (queue: string): string => (isGuess ? queue.charAt(0) : queue)
      const counted = [
        ...exact.queues().map((queue) => exact.read(queue, span)),
        ...sampled.namespaces().flatMap((namespace) => sampled.read(namespace, span)),
      ].flatMap(({ queue, slots, counts }) =>
        slots.flatMap((slot, at) =>
          Array<string>(counts[at] ?? 0).fill(`${nameOf(queue)} ${slot}`),
        ),
      )
      const waiting = [...new Set(all.map(({ key }) => key))].flatMap((key) => {
        const task = replica.machine.readTask(key)
        if (task?.state !== 'PENDING') return []
        const slot = Math.floor((task.nextAttemptAtMs - fromMs) / slotMs)
        return `${nameOf(`${key[0]}/${task.definition.queue}`)} ${slot}`
      })
      assert.deepEqual(counted.sort(), waiting.sort())
    },
  )
  const task = { type: 'CreateTask', key: 'a/1', queue: 'default', afterMs: 5_000 } as const
  const movesToAnotherQueue = [
    { ...task, next: 'flush' },
    { ...task, key: 'a/2', next: 'scan' },
    { ...task, key: 'a/3', next: 'settle' },
    { ...task, type: 'UpdateTask', queue: 'mail', next: 'settle' },
  ] as const
  const examples = limitsToTry.map((limits) => [[...movesToAnotherQueue], limits])
  await fc.assert(property, { numRuns: 30, examples: examples as never })
})

type Placed = (at: number) => { readonly queue: string; readonly afterMs: number }

async function filledShard(t: TestContext, taskCount: number, place: Placed) {
  const shard = await startSoloShard(t)
  const fromMs = shard.clock.wallMs()
  const create = (at: number): Command => {
    const { queue, afterMs } = place(at)
    const definition = { ...anyDefinition, queue, fireAtMs: fromMs + afterMs }
    return { type: 'CreateTask', key: `default/${at}`, definition, requestHash: 0 }
  }
  for (let first = 0; first < taskCount; first += 500) {
    await apply(
      shard,
      Array.from({ length: 500 }, (_, at) => create(first + at)),
    )
  }
  await shard.replica.waitUntilFlushed()
  const all = { namespace: '', queue: '', whatIf: undefined, focus: undefined }
  const span = { fromMs, untilMs: fromMs + dayMs }
  const forecast = async () => {
    for (;;) {
      const answer = await shard.local.queries.forecast({ ...all, ...span })
      if (answer.countedUntilMs >= span.untilMs) return answer
    }
  }
  const count = async (): Promise<number> => sumOf((await forecast()).taskSlots)
  return { shard, create, forecast, count, read: countReads(t, shard) }
}

function sumOf(all: readonly QueueSlots[], isWanted = (_slot: number): boolean => true): number {
  const counts = all.flatMap((one) => one.counts.filter((_, at) => isWanted(one.slots[at] ?? 0)))
  return counts.reduce((sum, one) => sum + one, 0)
}

/** The rows that are read from the store and its views from now on. */
function countReads(t: TestContext, { store }: SoloShard) {
  const read = { records: 0, rows: 0 }
  const counted = (scan: ReadView['scan']): ReadView['scan'] =>
    async function* (range) {
      for await (const rows of scan(range)) {
        read.rows += rows.length
        yield rows
      }
    }
  const openView = store.view.bind(store)
  t.mock.method(store, 'scan', counted(store.scan.bind(store)))
  t.mock.method(store, 'view', (): ReadView => {
    const view = openView()
    const get = (key: Uint8Array) => {
      read.records += Number(keys.parseKey(key)?.type === 'task')
      return view.get(key)
    }
    return { ...view, get, scan: counted(view.scan.bind(view)) }
  })
  return read
}

test('tasks are read once: a further forecast reads none, and still sees a new one', async (t) => {
  const place: Placed = (at) => ({ queue: 'default', afterMs: pageMs + at * 1_000 })
  const { shard, create, count, read } = await filledShard(t, 6_000, place)
  assert.equal(await count(), 6_000)
  // With a single queue, even the first forecast reads no record.
  assert.deepEqual(read, { records: 0, rows: 6_000 })
  await apply(shard, [create(6_000)])
  assert.equal(await count(), 6_001)
  assert.deepEqual(read, { records: 0, rows: 6_000 })
})

test('FORECAST-2: the first count gives up the event loop after every slice', async (t) => {
  const place: Placed = (at) => ({ queue: at % 2 ? 'mail' : 'default', afterMs: pageMs + at })
  const { shard, count } = await filledShard(t, countLimits.recordsMax, place)
  const pacer = pacerOf(shard.replica.background)
  let [seen, mostInTurn, isDone] = [0, 0, false]
  const look = (): void => {
    mostInTurn = Math.max(mostInTurn, pacer.workCount - seen)
    seen = pacer.workCount
    if (!isDone) setImmediate(look)
  }
  look()
  assert.equal(await count().finally(() => (isDone = true)), countLimits.recordsMax)
  assert.ok(pacer.workCount > 10 * paceLimits.sliceMax)
  assert.ok(mostInTurn <= 2 * paceLimits.sliceMax, `${mostInTurn} in one turn`)
})

test('FORECAST-4: large queues are sampled, a small one is exact, and next week is not read', async (t) => {
  const [spread, burst, later] = [20_000, 16_000, 10_000]
  const place: Placed = (at) => {
    if (at >= spread + burst) return { queue: 'mail', afterMs: 7 * dayMs + at }
    if (at >= spread) return { queue: 'mail', afterMs: 3 * pageMs }
    const queue = at % 200 === 0 ? 'rare' : at % 2 === 0 ? 'default' : 'mail'
    return { queue, afterMs: 4 * pageMs + at * 1_000 }
  }
  const { shard, create, forecast, read } = await filledShard(t, spread + burst + later, place)
  const { taskSlots, sampledQueues } = await forecast()
  assert.deepEqual(sampledQueues?.toSorted(), ['default/default', 'default/mail'])
  // The burst is stored in pages of 32. The other reads are the look-ahead and the small queue's
  // index.
  assert.ok(read.rows < spread + burst / 16 + countLimits.recordsMax, `${read.rows} rows`)
  assert.ok(read.records < (spread + burst) / 50, `${read.records} records`)

  const of = (queue: string, all = taskSlots) => all.filter((one) => one.queue.endsWith(queue))
  const burstSlot = (3 * pageMs) / slotMs
  const isBurst = (slot: number): boolean => slot === burstSlot
  assert.equal(sumOf(taskSlots), spread + burst)
  assert.equal(sumOf(of('/rare')), spread / 200)
  assert.equal(sumOf(of('/mail'), isBurst), burst)
  const mailCount = sumOf(of('/mail'), (slot) => !isBurst(slot))
  assert.ok(Math.abs(mailCount / (spread / 2) - 1) < 0.16, `${mailCount} in mail`)
  // Sampling must not create spikes, which would look like delays behind a rate limit.
  assert.ok(of('/default').every(({ counts }) => Math.max(...counts) <= 10))

  // A task that is created after the scan is counted by its queue.
  await apply(shard, [{ ...create(spread + 1), key: 'default/new' } as Command])
  await apply(shard, [{ type: 'CancelTask', key: 'default/0', ...guards }])
  const after = (await forecast()).taskSlots
  assert.equal(sumOf(of('/mail', after), isBurst), burst + 1)
  assert.equal(sumOf(of('/rare', after)), spread / 200 - 1)
})

test('FORECAST-1: a scan that ends early, to begin anew, does not claim its span', async (t) => {
  const taskCount = 2_000
  const place: Placed = (at) => ({ queue: at % 2 ? 'mail' : 'default', afterMs: at * 600_000 })
  const { shard } = await filledShard(t, taskCount, place)
  const { replica, store, clock } = shard
  const fromMs = clock.wallMs()
  const limits = { recordsMax: 0, listedMax: 0, sampleEvery: 1 }
  const histogram = new TaskHistogram({
    replica,
    store,
    pacer: new Pacer(replica.background),
    limits,
  })
  for (let hour = 0; hour < sampledSpansMax; hour += 1) {
    await histogram.extend({ fromMs, untilMs: fromMs + hour * pageMs + 1 })
  }
  assert.ok(histogram.isValid)
  const span = { fromMs, untilMs: fromMs + 31 * dayMs }
  await histogram.extend(span)
  assert.ok(!histogram.isValid)
  const isWhole = sumOf(histogram.sampled.read('default/', span)) === taskCount
  assert.equal(histogram.countedUntilMs >= span.untilMs, isWhole)
})

test('a histogram that runs out of pages gives up its last hours, and says so', () => {
  const counts = new SlotCounts()
  const queueCount = pagesMax / 4
  for (let hour = 0; hour < 6; hour += 1) {
    for (let queue = 0; queue < queueCount; queue += 1) counts.add(`a/${queue}`, hour * pageMs, 1)
  }
  assert.equal(counts.limitMs, 4 * pageMs)
  assert.deepEqual(counts.read('a/7', { fromMs: 0, untilMs: dayMs }).counts, [1, 1, 1, 1])
})
