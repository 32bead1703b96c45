// Checks that a schedule is treated the same in a batch as in a single call.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ScheduleBatchResult, SchedulerClient, wireScheduleOf } from '#sdk'
import { app, dayMs, startRecordingCluster } from './testing/recorded-cluster.ts'

const yearly = (scheduleId: string, more: object = {}) => ({
  scheduleId,
  cron: '0 0 1 6 *',
  task: { webhook: app },
  ...more,
})

const outcomes = (results: readonly ScheduleBatchResult[]) =>
  results.map(({ error, existing }) => error?.code ?? (existing ? 'existing' : 'created'))

test('schedules in a batch', async (t) => {
  const { schedd, clock, calls } = await startRecordingCluster(t)
  const warned: string[] = []
  const client = new SchedulerClient({
    endpoints: [schedd.endpoint],
    onWarning: ({ field }) => warned.push(field),
  })
  t.after(() => client.close())
  const { schedules } = client

  await t.test('succeed or fail one by one, can be repeated, and run', async () => {
    const daily = yearly('a', { cron: '0 12 * * *' })
    const inputs = [daily, yearly('b', { cron: 'never' }), yearly('a'), yearly('')]
    const first = await schedules.batchCreate(inputs, { requestId: 'r' })
    assert.deepEqual(outcomes(first), ['created', 'INVALID_ARGUMENT', 'SCHEDULE_EXISTS', 'created'])
    assert.equal(first[1]?.error?.violations[0]?.field, 'schedules[1].spec.cron[0]')
    const again = await schedules.batchCreate(inputs, { requestId: 'r' })
    assert.deepEqual(again[3], { ...first[3], existing: true })
    await schedules.create(daily, { requestId: 'r/0' })
    const equal = await schedules.batchCreate([daily, yearly('a')], { allowExisting: true })
    assert.deepEqual(outcomes(equal), ['existing', 'SCHEDULE_EXISTS'])
    await clock.advance(dayMs)
    assert.equal(calls.length, 1)
  })

  await t.test('that were single calls get their own answers, warnings and records', async () => {
    const short = { cron: '0 0 31 * *' }
    const [c, d, refusal] = await Promise.all([
      schedules.create(yearly('c', short)),
      schedules.create(yearly('d', short)),
      schedules.create(yearly('e', { timeZone: 'Mars' })).catch((error) => error),
    ])
    assert.deepEqual([c, d], [await schedules.get('c'), await schedules.get('d')])
    assert.match(refusal.message, /^schedule\.spec\.time_zone: /)
    assert.deepEqual(warned, ['schedule.spec.cron[0]', 'schedule.spec.cron[0]'])
    await clock.advance(1_000)
    const { auditEvents } = await client.call('ListAuditEvents', { pageSize: 3 })
    const resources = auditEvents.map(({ resource }) => resource)
    assert.deepEqual(resources, ['schedules/e', 'schedules/d', 'schedules/c'])
  })

  await t.test('stay within their namespace and its quota', async () => {
    await client.namespaces.create({ namespace: 'small', quotas: { maxSchedules: 2 } })
    const inputs = ['a', 'b', 'c'].map((id) => yearly(id, { namespace: 'small' }))
    for (const as of ['created', 'existing']) {
      const results = await schedules.batchCreate(inputs, { requestId: 'quota' })
      assert.deepEqual(outcomes(results), [as, as, 'OVERLOADED'])
    }
    const request = { schedules: inputs.map((input) => wireScheduleOf(input)) }
    const { results } = await client.call('BatchCreateSchedules', request)
    assert.match(results[2]?.error?.message ?? '', /^schedules\[2\]\.namespace: is not the batch's/)
  })

  await t.test(
    'are named by their place under one request id, also if they are large',
    async () => {
      const task = { webhook: app, payload: Buffer.alloc(200_000) }
      const one = wireScheduleOf(yearly('', { task }), 'large')
      const request = { schedules: Array.from({ length: 15 }, () => one), requestId: 'large' }
      const ids = new Set<string>()
      for (const existing of [false, true]) {
        const { results } = await client.call('BatchCreateSchedules', request)
        for (const result of results)
          assert.deepEqual([result.error, result.existing], [null, existing])
        for (const { scheduleId } of results) ids.add(scheduleId)
      }
      assert.equal(ids.size, 15)
    },
  )
})
