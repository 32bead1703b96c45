// Runs the commands that change times and days against a test cluster. A failure means that a
// schedule runs beside its old timing or loses its last day, or that a list loses entries.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { testCluster } from '../../../testkit/index.ts'
import { exitCodes } from '../../../cli/process/exit-codes.ts'
import { omitDefaults, setUpSchedctl } from '../../../cli/testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()
const schedd = await testCluster({ startTime: '2027-01-01T00:00:00Z' })
after(() => schedd.close())
const { schedules, calendars } = schedd.client

/** Runs a command on the test cluster, and returns what it printed. `_` stands for a space. */
async function schedctl(line: string, code: number = exitCodes.ok): Promise<string> {
  const words = line.split(' ').map((word) => word.replaceAll('_', ' '))
  const ran = await run(['--endpoint', schedd.endpoint, ...words])
  assert.equal(ran.code, code, `${line}\n${ran.stderr}`)
  return ran.stdout + ran.stderr
}

/** The days and hours of the next runs, in UTC. */
async function listRuns(id: string, count = 10): Promise<string> {
  const times = (await schedules.get(id)).nextTimes.slice(0, count)
  return times.map((time) => time.toJSON().slice(8, 13)).join()
}

test('TIMING-1: a new timing replaces the only kind, and is refused beside several', async () => {
  await schedctl('schedule create --id a --every 6h --worker w')
  await schedctl('schedule update a --cron 30_7_*_*_*')
  assert.equal(await listRuns('a', 3), '01T07,02T07,03T07')
  const extra = '2027-01-01T20:00Z'
  assert.match(await schedctl(`schedule update a --time ${extra}`, exitCodes.usage), /--add-time/)
  await schedctl(`schedule update a --add-time ${extra}`)
  assert.equal(await listRuns('a', 3), '01T07,01T20,02T07')
  const refusal = await schedctl('schedule update a --cron 0_9_*_*_*', exitCodes.usage)
  assert.match(refusal, /several kinds of timing[^]*give --time again, or add --clear time/)
  await schedctl(`schedule update a --cron 0_9_*_*_* --remove-time ${extra}`)
  assert.equal(await listRuns('a', 3), '01T09,02T09,03T09')
})

test('an added time that would never run is refused', async () => {
  const limits = '--exclude-time 2029-03-08 --end 2030-01-01'
  await schedctl(`schedule create --id n --every 6h ${limits} --worker w`)
  const add = (time: string) => schedctl(`schedule update n --add-time ${time}`, exitCodes.usage)
  assert.match(await add('2026-01-01T05:00Z'), /has passed, so it would never run/)
  assert.match(await add('2029-03-08T05:00Z'), /is excluded/)
  assert.match(await add('2031-01-01T05:00Z'), /outside the schedule's start and end/)
  await schedctl('schedule update n --add-time 2029-03-08T05:00Z --remove-exclude-time 2029-03-08')
})

test('TIMING-1: a single time that has passed does not stand in the way', async () => {
  await schedctl('schedule create --id p --every 6h --time 2020-01-01T05:00Z --worker w')
  await schedctl('schedule update p --cron 30_7_*_*_*')
  assert.equal(await listRuns('p', 2), '01T07,02T07')
  assert.equal((await schedules.get('p')).times.length, 1)
})

test("a date is a whole day of the schedule's zone, and exclusions add up", async () => {
  const times = '--cron 0_12_*_*_* --time-zone Europe/Berlin --start 2029-03-08T00:00'
  await schedctl(`schedule create --id b --worker w ${times} --end 2029-03-10`)
  assert.equal(await listRuns('b'), '08T11,09T11,10T11')
  await schedctl('schedule update b --start 2029-03-07 --end 11.03.2029 --exclude-time 2029-03-08')
  assert.equal((await schedules.get('b')).startTime?.toJSON(), '2029-03-06T23:00:00.000Z')
  for (const _ of ['first', 'repeat']) {
    await schedctl('schedule update b --add-exclude-time 2029-03-09T12:00 --request-id r')
  }
  assert.equal(await listRuns('b'), '07T11,10T11,11T11')
  await schedctl('schedule update b --remove-exclude-time 2029-03-08')
  assert.equal(await listRuns('b'), '07T11,08T11,10T11,11T11')
  const mistyped = 'schedule update b --remove-exclude-time 2029-03-09T12:00Z'
  assert.match(await schedctl(mistyped, exitCodes.usage), /is not in the list/)
  await schedctl('schedule update b --exclude-time 2029-03-07')
  assert.equal(await listRuns('b'), '08T11,09T11,10T11,11T11')
  assert.match(await schedctl('schedule get b'), /excluded:? +2029-03-07[^]*end:? +2029-03-11/)
  await schedctl('schedule update b --clear exclude-time,end')
  assert.equal(await listRuns('b', 6), '07T11,08T11,09T11,10T11,11T11,12T11')
})

test('a resource file takes dates too, and applying it again changes nothing', async () => {
  const file = join(home, 'dates.yaml')
  const lines = [
    'schedule:',
    '  scheduleId: c',
    '  taskTemplate: { target: { worker: { handler: w } } }',
    '  spec:',
    '    cron: "0 12 * * *"',
    '    endTime: 2027-01-03',
    '    excludeTimes: [2027-01-02]',
  ]
  writeFileSync(file, lines.join('\n'))
  await run(['--endpoint', schedd.endpoint, 'apply', '-f', file])
  assert.equal(await listRuns('c'), '01T12,03T12')
  const again = await run(['--endpoint', schedd.endpoint, 'apply', '-f', file])
  assert.match(again.stderr, /^0 of 1 resources changed/)
})

test("a calendar's days are added and removed one by one, or replaced as a whole", async () => {
  const show = async (): Promise<unknown[]> => {
    const { days, annualDays, weekdays } = await calendars.get('h')
    return [days.map(({ date, name }) => `${date} ${name}`), annualDays, weekdays]
  }
  await schedctl('calendar create h --day 2026-04-03=Friday --every-year 12-25 --weekday sun')
  const days = '--add-day 2028-04-14=Easter --add-day 2026-04-03'
  const said = await schedctl(
    `calendar update h ${days} --add-every-year 01-01 --add-weekday sat,sun`,
  )
  assert.doesNotMatch(said, /warning/)
  const both = ['2026-04-03 Friday', '2028-04-14 Easter']
  assert.deepEqual(await show(), [both, ['12-25', '01-01'], [7, 6]])
  const removals = '--remove-day 2026-04-03 --remove-every-year 12-25'
  await schedctl(`calendar update h ${removals} --weekday fri`)
  assert.deepEqual(await show(), [['2028-04-14 Easter'], ['01-01'], [5]])
  await schedctl('calendar update h --day 2029-01-02=New --every-year 05-01')
  assert.deepEqual(await show(), [['2029-01-02 New'], ['05-01'], [5]])
  await schedctl('calendar update h --day 2029-01-03 --add-day 2029-01-04', exitCodes.usage)
  await schedctl('calendar update h --clear day --remove-day 2028-04-14', exitCodes.usage)
})

test('LIST-1: an edit that loses a race is made again on the new list', async () => {
  const lost = { refuse: 'VERSION_MISMATCH', grpc: 'ABORTED', tryAgain: 'no', message: 'changed' }
  const dates = ['2030-01-01', '2030-01-02', '2030-01-03']
  const versions = [1, 2].map((count) => ({ etag: `v${count}`, known: dates.slice(0, count) }))
  node.answers = {
    GetShardMap: { featureLevel: 17 },
    GetCalendar: versions.map(({ etag, known }) => ({
      calendar: { etag, days: known.map((date) => ({ date })) },
    })),
    GetSchedule: versions.map(({ etag, known }) => ({
      schedule: { etag, spec: { excludeDates: known } },
    })),
    UpdateCalendar: [lost, {}],
    UpdateSchedule: [lost, {}],
  }
  const lastSent = (): unknown => omitDefaults(node.calls.at(-1)?.request)
  await run(['calendar', 'update', 'c', '--add-day', '2030-01-03'])
  const days = dates.map((date) => ({ date }))
  assert.partialDeepStrictEqual(lastSent(), { calendar: { etag: 'v2', days } })
  await run(['schedule', 'update', 's', '--add-exclude-time', '2030-01-03'])
  const spec = { excludeDates: dates }
  assert.partialDeepStrictEqual(lastSent(), { schedule: { etag: 'v2', spec } })

  node.calls.length = 0
  const guarded = await run(['calendar', 'update', 'c', '--add-day', '2030-01-03', '--etag', 'v0'])
  assert.notEqual(guarded.code, exitCodes.ok)
  assert.equal(node.calls.length, 2)
})

test('a cluster that would drop a date gets the end of that day, or nothing', async () => {
  const GetSchedule = { schedule: { spec: { timeZone: 'Asia/Tokyo' } } }
  node.answers = { GetShardMap: { featureLevel: 16 }, GetSchedule, UpdateSchedule: {} }
  await run(['schedule', 'update', 's', '--end', '2030-01-03'])
  const seconds = String(Date.parse('2030-01-03T23:59:59+09:00') / 1_000)
  const sent = node.calls.at(-1)?.request as { schedule: { spec: object } }
  assert.deepEqual(omitDefaults(sent.schedule.spec), {
    endTime: { seconds, nanos: 999_000_000 },
  })
  node.calls.length = 0
  const { stderr } = await run(['schedule', 'update', 's', '--exclude-time', '2030-01-03'])
  assert.match(stderr, /spec\.exclude_dates needs schedd 0\.13\.0[^]*use a calendar/)
  assert.ok(node.calls.every(({ method }) => method !== 'UpdateSchedule'))
})

test("a range of dates begins and ends with the days of the schedule's zone", async () => {
  await schedctl('schedule create --id d --worker w --cron 0_1_*_*_* --time-zone Asia/Tokyo')
  const listed = await schedctl('schedule times d --from 2029-03-08 --until 2029-03-10 -o json')
  const nominal = listed.match(/(?<="nominalTime": ?")[^"]+/g)
  assert.deepEqual(nominal, ['2029-03-07T16:00:00Z', '2029-03-08T16:00:00Z'])
  node.answers = { GetSchedule: { schedule: { spec: { timeZone: 'Asia/Tokyo' } } } }
  const from = String(Date.parse('2026-03-07T15:00Z') / 1_000)
  for (const verb of ['backfill', 'occurrences']) {
    await run(['schedule', verb, 'd', '--from', '2026-03-08', '--until', '2026-03-10'])
    assert.match(JSON.stringify(node.calls.at(-1)?.request), new RegExp(from), verb)
  }
})
