// Backfills a year of a monthly charge through the Node client. A failure means that a month is
// charged twice after its record has expired, or that a missed month cannot be charged.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, job } from '#sdk'
import { testCluster } from './index.ts'

test('a backfill charges the skipped months and no paid one, and refuses a new billing day', async (t) => {
  const kit = await testCluster({ startTime: '2030-01-01T00:00:00Z' })
  t.after(() => kit.close())
  const { client, clock } = kit
  const charged: string[] = []
  const charge = job('charge', {
    run: (_, { task }) => void charged.push(task.nominalTime?.toISOString().slice(5, 10) ?? ''),
  })
  await kit.work(application({ name: 'shop', jobs: [charge] }))
  await charge.schedule('ada', { monthly: { day: 1, at: '09:00' } })
  await clock.advanceTo('2030-03-25T00:00:00Z')
  await client.schedules.pause('ada')
  await clock.advanceTo('2030-06-03T00:00:00Z')
  await client.schedules.resume('ada')
  await clock.advanceTo('2030-06-12T00:00:00Z')
  const year = { from: '2030-01-01T00:00:00Z', until: '2030-06-12T00:00:00Z' }
  for (const _ of ['first', 'again']) {
    await client.schedules.backfill('ada', year)
    await clock.advance('8d')
    assert.deepEqual(charged, ['01-01', '02-01', '03-01', '04-01', '05-01', '06-01'])
  }

  await charge.schedule('ada', { monthly: { day: 15, at: '09:00' } })
  await assert.rejects(client.schedules.backfill('ada', year), { code: 'BACKFILL_REFUSED' })
  await client.schedules.backfill('ada', { ...year, from: '2030-05-02T00:00:00Z', force: true })
  await clock.advance('1h')
  assert.deepEqual(charged.slice(6), ['05-15'])
})

test('a billing day that moves to before the creation does not charge the first month again', async (t) => {
  const kit = await testCluster({ startTime: '2030-04-10T00:00:00Z' })
  t.after(() => kit.close())
  const { client, clock } = kit
  const charged: string[] = []
  const charge = job('charge', {
    run: (_, { task }) => void charged.push(task.nominalTime?.toISOString().slice(5, 10) ?? ''),
  })
  await kit.work(application({ name: 'shop', jobs: [charge] }))
  await charge.schedule('ada', { monthly: { day: 15, at: '09:00' } })
  await clock.advanceTo('2030-04-20T00:00:00Z')
  await charge.schedule('ada', { monthly: { day: 1, at: '09:00' } })
  const period = { from: '2030-03-01T00:00:00Z', until: '2030-04-20T00:00:00Z' }
  await assert.rejects(client.schedules.backfill('ada', period), { code: 'BACKFILL_REFUSED' })
  await client.schedules.backfill('ada', { ...period, until: '2030-04-01T00:00:00Z' })
  await clock.advance('1h')
  assert.deepEqual(charged, ['04-15', '03-01'])
})
