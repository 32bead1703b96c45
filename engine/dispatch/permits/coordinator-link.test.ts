// Checks when a shard reports, and what a report contains. A failure means that a coordinator
// believes something wrong, or that a blocked backlog causes endless messages.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Blocker, permitLimits } from '../coordinator/permit-calls.ts'
import { idleMs } from '../scopes/token-bucket.ts'
import { nameTasksOfKeys, PermitRig, queueScope, rate, slots } from './testing/permit-rig.ts'

const { askMs, heartbeatMs, linesPerReportMax, retryMs, timeoutMs, unspentMax } = permitLimits

async function startWithLines(ids: string): Promise<PermitRig> {
  const rig = await PermitRig.start({ queue: slots })
  rig.create(ids)
  await rig.runPass()
  return rig
}

/** Returns the keys of the lines in each report since the last call. */
function takeReportedKeys({ coordinator }: PermitRig): string[][] {
  return coordinator.takeReports().map(({ lines }) => lines.map(({ key }) => key))
}

test('one report is in flight at a time, and the next has all changes since', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.coordinator.delayMs = 100
  for (const id of ['a1', 'b1', 'c1']) {
    rig.create(id)
    await rig.runPass()
  }
  await rig.pass(300)
  const numbers = rig.coordinator.reports.map(({ sequence, isFull }) => [sequence, isFull])
  assert.deepEqual(numbers.flat(), [2, false, 3, false])
  assert.deepEqual(takeReportedKeys(rig), [['a'], ['b', 'c']])
})

test('a line whose change is undone before the report is not reported', async () => {
  const rig = await startWithLines('a1')
  rig.coordinator.takeReports()
  rig.create('a2 b1')
  rig.plan()
  rig.remove('a2 b1')
  await rig.pass()
  assert.deepEqual(rig.coordinator.reports, [])
})

test('a shard sends heartbeats while tasks wait or run, and is silent otherwise', async () => {
  const rig = await startWithLines('a1')
  const countHeartbeats = async (): Promise<number> => {
    await rig.pass(heartbeatMs)
    rig.coordinator.takeReports()
    await rig.pass(3 * heartbeatMs)
    return rig.coordinator.takeReports().length
  }
  await rig.callShard()
  assert.equal(await countHeartbeats(), 3)
  await rig.grant(1)
  await rig.runPass()
  assert.equal(await countHeartbeats(), 3)
  rig.remove('a1')
  await rig.runPass()
  assert.equal(await countHeartbeats(), 0)
})

for (const failure of ['refuses', 'unreachable'] as const) {
  test(`a shard repeats everything, ten times a second, while its coordinator ${failure === 'refuses' ? failure : 'is down'}`, async () => {
    const rig = await startWithLines('a1 a2 b1')
    await rig.grant(1)
    await rig.runPass()
    const { coordinator } = rig
    coordinator.takeReports()
    coordinator.failure = failure
    await rig.callShard()
    assert.deepEqual(
      coordinator.takeReports().map(({ isFull }) => isFull),
      [false, true],
    )
    await rig.pass(3 * retryMs)
    assert.equal(coordinator.takeReports().length, 3)
    coordinator.failure = undefined
    await rig.pass(retryMs)
    assert.deepEqual(
      coordinator.takeReports().map(({ isFull }) => isFull),
      [true],
    )
    assert.deepEqual([coordinator.wanted, coordinator.uses[queueScope]?.used], [{ a: 1, b: 1 }, 1])
  })
}

for (const [name, answer, started] of [
  ['from a new coordinator counts', { term: 6 }, 'a1'],
  ['just in time counts', { delayMs: timeoutMs }, 'a1'],
  ['from a deposed coordinator is ignored', { term: 4 }, ''],
  ['that comes too late is ignored', { delayMs: timeoutMs + 1 }, ''],
] as const) {
  test(`a permit ${name} (LIMIT-5)`, async () => {
    const rig = await startWithLines('a1')
    rig.coordinator.term = 5
    await rig.callShard()
    Object.assign(rig.coordinator, answer)
    await rig.grant(1)
    await rig.pass(rig.coordinator.delayMs)
    assert.equal(await rig.runPass(), started)
  })
}

test('a deposed leader sends nothing more, and ignores the answer in flight (LIMIT-5)', async () => {
  const rig = await startWithLines('a1 b1')
  rig.coordinator.delayMs = 100
  await rig.grant(1)
  rig.coordinator.takeReports()
  rig.limits.follow()
  await rig.pass(100)
  assert.deepEqual([rig.due.readyCount, rig.clock.timerCount, rig.coordinator.reports], [0, 0, []])
  rig.term += 1
  rig.limits.begin(rig.term)
  rig.limits.follow()
  await rig.pass()
  assert.deepEqual(rig.coordinator.reports, [])
})

test('all shards of a node stop asking in place once one has found the coordinator silent', async () => {
  const first = await PermitRig.start({ key: slots })
  const second = await PermitRig.start({ key: slots }, first)
  const canAsk = (): boolean[] => [first, second].map((one) => one.permits.canAsk(one.read('a1')))
  for (const rig of [first, second]) rig.create('a1')
  first.coordinator.failure = 'unreachable'
  await first.callShard()
  await first.pass(askMs)
  assert.deepEqual(canAsk(), [false, false])
  // An answer to the second shard does not show that the reports of the first arrive.
  first.coordinator.failure = undefined
  first.coordinator.delayMs = 2_000
  await first.pass(retryMs)
  await second.callShard()
  assert.deepEqual(canAsk(), [false, true])
})

test('a shard reports that it has spent many permits, so that it gets more', async () => {
  const ids = Array.from({ length: unspentMax / 2 }, (_, at) => `a${at}`)
  const rig = await startWithLines(ids.join(' '))
  await rig.grant(ids.length)
  rig.coordinator.takeReports()
  const spend = async (count: number): Promise<number[]> => {
    await rig.runPass(count)
    return rig.coordinator.takeReports().map(({ unspentCount }) => unspentCount)
  }
  assert.deepEqual(await spend(unspentMax / 4), [])
  assert.deepEqual(await spend(1), [unspentMax / 4 - 1])
  assert.deepEqual(await spend(1), [])
})

test('a new line is reported before those that are only repeated, in reports of bounded size', async () => {
  const rig = await startWithLines(nameTasksOfKeys(linesPerReportMax + 10))
  assert.deepEqual(
    takeReportedKeys(rig).map(({ length }) => length),
    [linesPerReportMax, 10],
  )
  rig.setLimits({ queue: rate })
  rig.create('new1')
  await rig.runPass()
  const reported = takeReportedKeys(rig)
  assert.deepEqual([reported[0]?.[0], reported[0]?.length], ['new', linesPerReportMax])
  assert.equal(new Set(reported.flat()).size, linesPerReportMax + 11)
})

test('heartbeats check fifty lines each, and come round to all of them', async () => {
  const rig = await startWithLines(nameTasksOfKeys(120))
  rig.coordinator.takeReports()
  await rig.pass(3 * heartbeatMs)
  const reported = takeReportedKeys(rig)
  assert.deepEqual(
    reported.map(({ length }) => length),
    [50, 50, 50],
  )
  assert.equal(new Set(reported.flat()).size, 120)
})

const full: Blocker = { scope: queueScope, kind: 'concurrency' }

for (const [name, limits, blocker, repeatedCount] of [
  ['their only limit is full', { queue: slots }, full, 1],
  ['the next token is far off', { queue: rate }, { ...full, kind: 'rate', waitMs: 60_000 }, 1],
  ['the next token was due', { queue: rate }, { ...full, kind: 'rate', waitMs: 500 }, 3],
  ['the full limit also has a rate', { queue: { ...slots, ...rate } }, full, 3],
  ['they have a second limit', { queue: slots, key: slots }, full, 3],
] as const) {
  test(`a heartbeat repeats ${repeatedCount} of 3 blocked lines if ${name} (LIMIT-40)`, async () => {
    const rig = await PermitRig.start(limits)
    rig.coordinator.blocker = blocker
    rig.create('a1 b1 c1')
    await rig.runPass()
    rig.coordinator.takeReports()
    await rig.pass(heartbeatMs)
    assert.equal(takeReportedKeys(rig).flat().length, repeatedCount)
  })
}

test('a new coordinator hears how far a slow start has come, unless that is old news (LIMIT-14)', async () => {
  const rig = await PermitRig.start({ queue: rate })
  const { coordinator } = rig
  const failOver = async (): Promise<unknown> => {
    coordinator.failure = 'unreachable'
    await rig.callShard()
    coordinator.failure = undefined
    await rig.pass(retryMs)
    const [partial, first] = coordinator.takeReports().slice(-3)
    assert.deepEqual(partial?.ramps, [])
    return first?.ramps
  }
  coordinator.ramps = [[queueScope, 4_000]]
  await rig.callShard()
  coordinator.ramps = []
  await rig.pass(991)
  assert.deepEqual(await failOver(), [[queueScope, 5_000]])
  await rig.pass(idleMs)
  assert.deepEqual(await failOver(), [])
})

test('an answer may speak of lines that have ended meanwhile', async () => {
  const rig = await startWithLines('a1')
  Object.assign(rig.coordinator, { delayMs: 100, blocker: full })
  rig.coordinator.dismissed.push(...rig.coordinator.lines.keys())
  rig.create('b1 c1')
  await rig.runPass()
  rig.remove('a1 b1')
  await rig.pass(300)
  assert.deepEqual(rig.coordinator.wanted, { c: 1 })
})
