// Tests backfills under BUFFER_ALL that exceed their schedule's buffer. A failure means that a
// backfill drops its own runs, costs the schedule a regular occurrence, or never ends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reorderAfterBackfilledRun } from '#engine/machine/schedules/backfill-room'
import { latestLevel, limits } from '#machine'
import { scheduleId, setUp } from './testing/backfill-fixture.ts'

for (const newestFirst of [false, true]) {
  test(`a backfill waits for room and drops no run, newest first: ${newestFirst} (SCHEDULE-23)`, async (t) => {
    const { backfill, complete, awaitEnd, listSkipped } = await setUp(t)
    const id = await backfill(-7, -1, { newestFirst })
    assert.equal(await complete(7), newestFirst ? '-1 -2 -3 -4 -5 -6 -7' : '-7 -6 -5 -4 -3 -2 -1')
    assert.deepEqual([await awaitEnd(id), await listSkipped()], ['SUCCEEDED 7 0 0', []])
  })
}

test('below level 16, a backfill and the regular occurrences share one limit', async (t) => {
  const { backfill, awaitEnd, pass, listSkipped } = await setUp(t, 15)
  assert.equal(await awaitEnd(await backfill(-4, -1)), 'SUCCEEDED 3 0 1')
  await pass(1)
  assert.deepEqual(await listSkipped(), ['1: SKIPPED BUFFER_FULL', '-1: SKIPPED BUFFER_FULL'])
})

test('regular occurrences take turns with slow backfilled runs, and none is skipped (SCHEDULE-24)', async (t) => {
  const { backfill, awaitBuffer, pass, complete, listSkipped } = await setUp(t)
  await backfill(-3, -1)
  await awaitBuffer('-2 -1')
  await pass(4)
  assert.equal(await complete(2), '-3 1')
  await pass(1)
  assert.equal(await complete(6), '2 3 4 -2 -1 5')
  assert.deepEqual(await listSkipped(), [])
})

test('the limit is lifted until the last backfilled run has ended, and no longer (SCHEDULE-24)', async (t) => {
  const { backfill, awaitEnd, pass, complete, listSkipped, listBuffer } = await setUp(t)
  await awaitEnd(await backfill(-1, -1))
  await pass(4)
  assert.equal(await complete(1), '-1')
  await pass(1)
  assert.deepEqual([listBuffer(), await listSkipped()], ['2 3 4', ['5: SKIPPED BUFFER_FULL']])
})

test('regular runs that cannot keep up do not hold a backfill up for ever (SCHEDULE-24)', async (t) => {
  const { backfill, awaitBuffer, pass, readLife } = await setUp(t)
  await backfill(-2, -1)
  await awaitBuffer('-1')
  await pass(1)
  const life = readLife()
  const [backfilled = assert.fail(), regular = assert.fail()] = life.buffer
  const findFirst = (length: number) => {
    const buffer = [backfilled, ...Array.from({ length }, () => regular)]
    return reorderAfterBackfilledRun({ ...life, buffer })[0]?.source
  }
  const counts = [1, 2, limits.bufferedRunsMax - 1, limits.bufferedRunsMax]
  assert.deepEqual(counts.map(findFirst), ['BACKFILL', 'SCHEDULE', 'SCHEDULE', 'BACKFILL'])
})

test('two waiting backfills outlast a restart and a pause, and run each time once', async (t) => {
  const { backfill, awaitBuffer, restart, call, complete, awaitEnd } = await setUp(t)
  const first = await backfill(-7, -3)
  await awaitBuffer('-6 -5')
  const second = await backfill(-4, -1)
  await restart()
  await call('ScheduleService/PauseSchedule', { scheduleId })
  assert.equal((await complete(7)).split(' ').sort().join(' '), '-1 -2 -3 -4 -5 -6 -7')
  for (const id of [first, second]) assert.match(await awaitEnd(id), /^SUCCEEDED \d \d 0$/)
})

for (const newestFirst of [false, true]) {
  test(`a backfill repeats no run whose record is removed while it waits, newest first: ${newestFirst} (SCHEDULE-25)`, async (t) => {
    const { backfill, complete, awaitEnd, awaitBuffer, awaitSavedWait, remove, restart } =
      await setUp(t)
    const [from, last] = newestFirst ? [-8, -7] : [-3, -2]
    const earlier = await backfill(from, last)
    await complete(2)
    await awaitEnd(earlier)
    const id = await backfill(-9, -1, { newestFirst })
    await awaitBuffer(newestFirst ? '-2 -3' : '-8 -7')
    await awaitSavedWait(id)
    for (const minute of [from, last]) await remove(minute)
    await restart()
    assert.equal(await complete(7), newestFirst ? '-1 -2 -3 -4 -5 -6 -9' : '-9 -8 -7 -6 -5 -4 -1')
    assert.equal(await awaitEnd(id), 'SUCCEEDED 7 2 0')
  })
}

test('the explanation of a schedule names the webhook that holds a backfill up', async (t) => {
  const taskTemplate = { target: { webhook: { url: 'https://example.com/' } } }
  const { backfill, awaitBuffer, call } = await setUp(t, latestLevel, { taskTemplate })
  await backfill(-7, -1)
  await awaitBuffer('-6 -5')
  type Answer = { readonly explanations: readonly { readonly message: string }[] }
  const { explanations } = await call<Answer>('ScheduleService/ExplainSchedule', { scheduleId })
  const text = explanations.map(({ message }) => message).join('\n')
  assert.match(text, /is due, but has not started; .* "schedctl task explain s@\S+" says why/)
})

test('a cancel, an update or a deletion ends the wait of a backfill', async (t) => {
  const update = {
    schedule: { scheduleId, overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' },
    updateMask: { paths: ['overlap_policy'] },
  }
  for (const [method, request, expected] of [
    ['OperationService/CancelOperation', undefined, 'CANCELLED 3 0 0'],
    ['ScheduleService/UpdateSchedule', update, 'SUCCEEDED 7 0 0'],
    ['ScheduleService/DeleteSchedule', { scheduleId }, 'FAILED 3 0 0'],
  ] as const) {
    const { backfill, awaitBuffer, call, awaitEnd } = await setUp(t)
    const operationId = await backfill(-7, -1)
    await awaitBuffer('-6 -5')
    await call(method, request ?? { operationId })
    assert.equal(await awaitEnd(operationId), expected)
  }
})

test('a backfill with large overrides waits for bytes too (SCHEDULE-23)', async (t) => {
  const { backfill, awaitBuffer, complete, awaitEnd } = await setUp(t, latestLevel, {
    bufferLimit: 100,
  })
  const overrides = { overridePayload: true, payload: Buffer.alloc(limits.bufferedBytesMax / 5) }
  const id = await backfill(-7, -1, { overrides })
  await awaitBuffer('-6 -5 -4 -3')
  await complete(3)
  assert.equal(await awaitEnd(id), 'SUCCEEDED 7 0 0')
})

for (const overlap of ['SKIP', 'BUFFER_ONE', 'CANCEL_OTHER', 'TERMINATE_OTHER']) {
  test(`by default a backfill loses no run to the policy ${overlap} (SCHEDULE-40)`, async (t) => {
    const more = { overlapPolicy: `OVERLAP_POLICY_${overlap}`, bufferLimit: 0 }
    const { backfill, awaitEnd, pass, complete, listSkipped } = await setUp(t, latestLevel, more)
    assert.equal(await awaitEnd(await backfill(-3, -1)), 'SUCCEEDED 3 0 0')
    await pass(1)
    assert.equal(await complete(4), '-3 1 -2 -1')
    assert.deepEqual(await listSkipped(), [])
  })
}

for (const overlap of ['SKIP', 'BUFFER_ONE']) {
  const more = { overlapPolicy: `OVERLAP_POLICY_${overlap}`, bufferLimit: 0 }

  test(`backfilled runs that last a period each cost no occurrence under ${overlap} (SCHEDULE-45)`, async (t) => {
    const { backfill, awaitEnd, pass, complete, listSkipped } = await setUp(t, latestLevel, more)
    await awaitEnd(await backfill(-3, -1))
    await pass(1)
    assert.equal(await complete(1), '-3')
    // The next occurrence meets the late run, and not a backfilled one.
    await pass(1)
    assert.equal(await complete(2), '1 2')
    await pass(1)
    assert.equal(await complete(3), '-2 3 -1')
    assert.deepEqual(await listSkipped(), [])
  })

  test(`regular runs that are too slow for ${overlap} let a backfill go on (SCHEDULE-45)`, async (t) => {
    const { backfill, awaitEnd, pass, complete } = await setUp(t, latestLevel, more)
    await awaitEnd(await backfill(-2, -1))
    await pass(1)
    await complete(1)
    await pass(2)
    assert.equal(await complete(3), '1 -1 3')
  })

  test(`below level 17, an occurrence under ${overlap} waits for all backfilled runs`, async (t) => {
    const { backfill, awaitEnd, pass, complete } = await setUp(t, 16, more)
    await awaitEnd(await backfill(-2, -1))
    await pass(1)
    assert.equal(await complete(3), '-2 -1 1')
  })
}

test('below level 17, an occurrence replaces a backfilled run', async (t) => {
  const more = { overlapPolicy: 'OVERLAP_POLICY_TERMINATE_OTHER', bufferLimit: 0 }
  const { backfill, awaitEnd, pass, complete } = await setUp(t, 16, more)
  await awaitEnd(await backfill(-2, -1))
  await pass(1)
  assert.equal(await complete(2), '1 -1')
})

for (const [level, dueMinute] of [
  [16, 0],
  [17, 3],
] as const) {
  test(`at level ${level}, a buffered run's start deadline counts from minute ${dueMinute} (SCHEDULE-40)`, async (t) => {
    const taskTemplate = { target: { worker: {} }, startDeadline: { seconds: 600 } }
    const { backfill, awaitEnd, pass, complete, readDueMinute } = await setUp(t, level, {
      taskTemplate,
      bufferLimit: 10,
    })
    await awaitEnd(await backfill(-2, -1))
    await pass(3)
    await complete(1)
    assert.equal(readDueMinute(-1), dueMinute)
  })
}
