// Tests backfills under BUFFER_ALL that exceed their schedule's buffer. A failure means that a
// backfill drops its own runs, costs the schedule a regular occurrence, or never ends.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { OperationMessage } from '#engine/catalog/operation-record'
import { toDuration } from '#engine/kernel/wire-time'
import { reorderAfterBackfilledRun } from '#engine/machine/schedules/backfill-room'
import { until } from '#engine/testing/solo-raft-group'
import { latestLevel, lifeOf, limits } from '#machine'
import { runId, startAtLevel } from '#engine/api/testing/run-actions'
import {
  at,
  createTestSchedule,
  minuteMs,
  occurrences,
} from '#engine/api/testing/schedule-requests'

const scheduleId = 's'

/** The schedule runs every minute and buffers two runs. Runs are numbered by their minute. */
async function setUp(t: TestContext, level: number = latestLevel, more: object = {}) {
  const started = await startAtLevel(t, level)
  const { startMs } = started
  let { fixture } = started
  await createTestSchedule(fixture, {
    overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL',
    bufferLimit: 2,
    taskTemplate: { target: { worker: {} }, attemptTimeout: toDuration(3_600_000) },
    ...more,
  })
  const readLife = () =>
    lifeOf(fixture.shard.replica.machine.readSchedule('default/s') ?? assert.fail('no schedule'))
  const toMinute = (nominalMs: number): number => (nominalMs - startMs) / minuteMs
  const runUntil = (holds: () => boolean): Promise<void> =>
    until(() => {
      fixture.operate()
      return holds()
    })
  const listBuffer = (): string =>
    readLife()
      .buffer.map(({ nominalMs }) => toMinute(nominalMs))
      .join(' ')
  return {
    readLife,
    listBuffer,
    call: <Answer>(method: string, request: object) => fixture.ask<Answer>(method, request),
    restart: async () => void (fixture = await fixture.restart({ flush: false })),
    awaitBuffer: (expected: string) => runUntil(() => listBuffer() === expected),
    pass: async (minutes: number): Promise<void> => {
      for (let minute = 0; minute < minutes; minute += 1) await fixture.pass(minuteMs)
    },
    /** Completes so many runs, one after the other, and returns their minutes. */
    complete: async (count: number): Promise<string> => {
      const minutes: number[] = []
      while (minutes.length < count) {
        await runUntil(() => readLife().runs.length > 0)
        const [nominalMs = 0] = readLife().runs
        await fixture.run(runId(nominalMs), 'SUCCEEDED')
        minutes.push(toMinute(nominalMs))
      }
      return minutes.join(' ')
    },
    listSkipped: async (): Promise<string[]> =>
      (await occurrences(fixture, startMs)).filter((line) => line.includes('SKIPPED')),
    /** Starts a backfill of the minutes from `from` to `last`, and returns its id. */
    backfill: async (from: number, last: number, options: object = {}): Promise<string> => {
      const { operation } = await fixture.schedules<{ operation: OperationMessage }>(
        'BackfillSchedule',
        {
          scheduleId,
          startTime: at(startMs + from * minuteMs),
          endTime: at(startMs + last * minuteMs + 1),
          maxPerSecond: 1_000,
          ...options,
        },
      )
      return operation.operationId
    },
    /** Lets the time between two checkpoints pass, until the operation has saved that it waits. */
    awaitSavedWait: async (id: string): Promise<void> => {
      await fixture.pass(1_000)
      await runUntil(() => fixture.operation(id)?.detail.includes('it waits') === true)
    },
    remove: (minute: number) =>
      fixture.ask('TaskService/DeleteTask', { taskId: runId(startMs + minute * minuteMs) }),
    /** Returns the final state, and the counts of succeeded, unchanged and failed runs. */
    awaitEnd: async (id: string): Promise<string> => {
      await runUntil(() => Boolean(fixture.operation(id)?.endTime))
      const { state, succeededCount, unchangedCount, failedCount } =
        fixture.operation(id) ?? assert.fail('no operation')
      return [state.slice(16), succeededCount, unchangedCount, failedCount].join(' ')
    },
  }
}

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
