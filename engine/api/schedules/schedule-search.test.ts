// Tests searching and counting schedules. A failure means that the results are incomplete, stale,
// or different from a full scan.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { comparePositions } from '#engine/shard/query/schedule-index'
import { buildScheduleRow, computeRank } from '#engine/shard/query/schedule-rows'
import { idOf } from '#machine'
import type { MessageOutputs } from '#proto'
import { firstSeed } from '#seeds'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { createTestSchedule, minuteMs, start, template } from '../testing/schedule-requests.ts'

type Listed = MessageOutputs['ListSchedulesResponse']

/** `between` is called after each page. */
async function idsOf(fixture: ScheduleFixture, request: object, between = (): unknown => null) {
  const ids: string[] = []
  let pageToken = ''
  do {
    const page = await fixture.schedules<Listed>('ListSchedules', { ...request, pageToken })
    ids.push(...page.schedules.map(({ scheduleId }) => scheduleId))
    pageToken = page.nextPageToken
    between()
  } while (pageToken !== '')
  return ids
}

async function failLastRun(fixture: ScheduleFixture, scheduleId: string): Promise<void> {
  type Got = MessageOutputs['GetScheduleResponse']
  const { schedule } = await fixture.schedules<Got>('GetSchedule', { scheduleId })
  await fixture.run(schedule?.lastTaskId ?? '', 'FAILED_PERMANENT')
}

test('any part of an id is found, failing schedules come first, and counts follow changes', async (t) => {
  const { fixture } = await start(t)
  for (const scheduleId of ['audit', 'backup-db', 'nightly-Backup', 'report']) {
    await createTestSchedule(fixture, { scheduleId })
  }
  const filter = { scheduleIdContains: 'BACKUP' }
  assert.deepEqual(await idsOf(fixture, { filter }), ['backup-db', 'nightly-Backup'])
  await fixture.pass(minuteMs)
  await failLastRun(fixture, 'report')
  await fixture.schedules('PauseSchedule', { scheduleId: 'audit' })
  await fixture.schedules('DeleteSchedule', { scheduleId: 'backup-db' })
  const failingFirst = ['report', 'audit', 'nightly-Backup']
  assert.deepEqual(await idsOf(fixture, { orderBy: 'failing_first', pageSize: 2 }), failingFirst)
  const counts = { count: '3', activeCount: '2', pausedCount: '1', failingCount: '1' }
  assert.deepEqual(await fixture.schedules('CountSchedules', {}), counts)
})

test('a list by next run has every schedule once, though payloads cut its pages short', async (t) => {
  const { fixture } = await start(t)
  const taskTemplate = { ...template, payload: Buffer.alloc(250_000) }
  const months = Array.from({ length: 25 }, (_, at) => (at * 7) % 25)
  const nameOf = (month: number): string => `s-${(month * 11) % 25}`
  for (const month of months) {
    const seconds = String(Math.floor(fixture.nowMs / 1_000) + (month + 1) * 2_600_000)
    const spec = { times: [{ seconds }] }
    await createTestSchedule(fixture, { scheduleId: nameOf(month), spec, taskTemplate })
  }
  const expected = months.toSorted((a, b) => a - b).map(nameOf)
  let pageCount = 0
  assert.deepEqual(
    await idsOf(fixture, { orderBy: 'next_run_time' }, () => (pageCount += 1)),
    expected,
  )
  assert.equal(pageCount, 3)
  assert.deepEqual(await idsOf(fixture, { orderBy: 'next_run_time desc' }), expected.toReversed())
})

test('the shards find what reading all schedules finds', async (t) => {
  const prng = createPrng(firstSeed)
  const { fixture } = await start(t)
  await fixture.ask('QueueService/CreateQueue', { queue: { queueId: 'mail' } })
  const define = (scheduleId: string) => ({
    scheduleId,
    labels: { team: prng.pick(['a', 'b']) },
    taskTemplate: { ...template, queue: prng.pick(['default', 'mail']) },
  })
  for (let at = 0; at < 40; at += 1) {
    await createTestSchedule(fixture, define(`s-${(at * 7) % 40}`))
    await fixture.pass(prng.pick([0, 5_000]))
  }
  await fixture.pass(minuteMs)
  for (let round = 0; round < 20; round += 1) {
    const scheduleId = `s-${round}`
    await prng.pick([
      () => failLastRun(fixture, scheduleId),
      () => fixture.schedules('PauseSchedule', { scheduleId }),
      () => fixture.schedules('DeleteSchedule', { scheduleId }),
      () => fixture.schedules('UpdateSchedule', { schedule: define(scheduleId) }),
    ])()
    const filter = prng.pick([
      {},
      { scheduleIdContains: '1' },
      { labelSelector: 'team=a' },
      { queues: ['mail'], states: ['SCHEDULE_STATE_ACTIVE'] },
      { minConsecutiveFailures: 1 },
    ])
    const by = prng.pick(['schedule_id', 'create_time', 'update_time', 'failing_first'] as const)
    const direction = prng.pick(['', ' desc'])
    const request = { filter, orderBy: by + direction, pageSize: prng.pick([2, 7]) }
    // The search index lacks the next run times, so a list in that order reads all schedules.
    const rows = (await idsOf(fixture, { filter, orderBy: 'next_run_time' })).map((id) =>
      buildScheduleRow(
        fixture.shard.replica.machine.readSchedule(`default/${id}`) ?? assert.fail(),
      ),
    )
    const expected = rows
      .map((row) => ({ key: row.key, rank: computeRank(by, row) }))
      .sort(comparePositions(direction !== ''))
      .map(({ key }) => idOf(key))
    assert.deepEqual(await idsOf(fixture, request), expected, JSON.stringify(request))
    const count = (matches: (row: (typeof rows)[number]) => boolean): string =>
      String(rows.filter(matches).length)
    assert.deepEqual(await fixture.schedules('CountSchedules', { filter }), {
      count: count(() => true),
      activeCount: count(({ state }) => state === 'ACTIVE'),
      pausedCount: count(({ state }) => state === 'PAUSED'),
      failingCount: count(({ failuresInRow }) => failuresInRow > 0),
    })
  }
})
