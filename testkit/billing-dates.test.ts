// Tests holidays and leap days from a client's side. A failure means that a payout falls on a day
// on which the bank is closed, or that nobody learns of a calendar that is mistyped or outdated.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, job } from '#sdk'
import { testCluster } from './index.ts'

test('a payout runs on the last working day, and its calendar does not end unnoticed', async (t) => {
  await using schedd = await testCluster({ startTime: '2027-05-20T00:00:00Z' })
  const { client, clock } = schedd
  const toDays = (...dates: string[]) => dates.map((date) => ({ date }))
  const bank = { calendarId: 'bank', weekdays: [6, 7], days: toDays('2027-05-31', '2027-07-05') }
  for (const calendarId of ['bank', 'unused']) {
    await client.call('CreateCalendar', { calendar: { ...bank, calendarId } })
  }
  const paid: string[] = []
  const payout = job('payout', {
    run: () => void paid.push(clock.now().toISOString().slice(0, 13)),
  })
  await schedd.work(application({ name: 'shop', jobs: [payout], client }), { log() {} })
  const calendars = [{ calendarId: 'bank', mode: 'previous-day' }] as const
  await payout.schedule('payout', { cron: '0 9 L * *', timeZone: 'Europe/London', calendars })
  const listNotices = async (): Promise<string[]> => {
    const { problems } = await client.call('ListProblems', {})
    const { explanations } = await client.call('ExplainSchedule', { scheduleId: 'payout' })
    const codes = explanations.map(({ code }) => code).filter((code) => code === 'CALENDAR_ENDING')
    return [...problems.map(({ problemId }) => problemId), ...codes]
  }
  assert.deepEqual(await listNotices(), [])
  await clock.advance('9d')
  assert.deepEqual(await listNotices(), ['calendar-ending/bank', 'CALENDAR_ENDING'])

  await t.test('a creation and a preview warn of what cannot work', async () => {
    const mode = 'CALENDAR_MODE_PREVIOUS_DAY' as const
    const using = (calendarId: string) => ({
      cron: ['0 9 L * *'],
      calendars: [{ calendarId, mode }],
    })
    const schedule = { spec: using('bank'), taskTemplate: { target: { worker: { handler: 'w' } } } }
    const created = await client.call('CreateSchedule', { schedule, validateOnly: true })
    assert.match(created.warnings.at(-1)?.message ?? '', /^2027-05-31T09.* has no run/)
    const spec = using('bnak')
    const { warnings } = await client.call('ListScheduleMatchingTimes', { spec })
    const { explanations } = await client.call('ExplainSchedule', { schedule: { spec } })
    for (const said of [warnings, explanations]) assert.equal(said.at(-1)?.code, 'CALENDAR_MISSING')
  })

  await t.test('a job takes short months beside any kind of rule', async () => {
    const start = { startTime: new Date('2028-02-29T00:00Z'), shortMonths: 'last-day' } as const
    await payout.schedule('renew', { ...start, monthly: { day: 31 } })
    await payout.schedule('renew', { ...start, rrule: 'FREQ=YEARLY' })
    assert.deepEqual((await client.schedules.get('renew')).nextTimes[1], new Date('2029-02-28'))
  })

  const calendar = { ...bank, days: toDays('2027-12-31') }
  await client.call('UpdateCalendar', { calendar, updateMask: { paths: ['days'] } })
  assert.deepEqual(await listNotices(), [])
  // The holiday of 31 May is gone now. Not even new times may pay that month again.
  await payout.schedule('payout', { cron: '0 10 L * *', timeZone: 'Europe/London', calendars })
  await clock.advance('35d')
  assert.deepEqual(paid, ['2027-05-28T08', '2027-06-30T09'])
})
