// Tests calendars that are downloaded from a URL, with a real HTTP server and a manual clock. A
// failure means that published holidays are ignored, or that an outage of the server erases them.

import assert from 'node:assert/strict'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { test, type TestContext } from 'node:test'
import { nextTurn } from '#base/clock'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { closedPort, httpServer, until } from '#engine/delivery/testing/test-servers'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, apiLimits, type MessageInputs, type MessageOutputs } from '#proto'
import { bindMethods, type BoundMethods } from '#engine/api/testing/bound-methods'
import { CalendarRefresher, calendarRefreshLimits } from './calendar-follower.ts'
import { calendarMethods } from '#engine/api/calendars/calendar-service'
import { IcalDownloads } from './ical-download.ts'

const call = { timeoutMs: 5_000 }
const { intervalMs, retryMsMin } = calendarRefreshLimits

/** An all-day event for each date, `YYYYMMDD`. */
function file(...dates: readonly string[]): string {
  const events = dates.map((date, at) => `UID:${at}@a\nDTSTART;VALUE=DATE:${date}\nSUMMARY:${date}`)
  const body = events.map((event) => `BEGIN:VEVENT\n${event}\nEND:VEVENT\n`).join('')
  return `BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:-//Example//EN\n${body}END:VCALENDAR\n`
}

type Serve = (request: IncomingMessage, response: ServerResponse) => unknown

class Fixture {
  readonly clock = new FrozenClock()
  readonly store = new SoloTable()
  readonly view = new ResourceView(this.store)
  readonly warnings: string[] = []
  /** The cache validator that each request sent. */
  readonly asked: string[] = []
  readonly url: string
  serve: Serve = (_, response) => response.end(file('20270101'))
  private readonly t: TestContext
  private leader: CalendarRefresher
  private readonly service: BoundMethods

  static async start(t: TestContext): Promise<Fixture> {
    const fixtures: Fixture[] = []
    const server = await httpServer(t, (request, response) => {
      const [fixture] = fixtures
      fixture?.asked.push(request.headers['if-none-match'] ?? '')
      fixture?.serve(request, response)
    })
    fixtures.push(new Fixture(t, `${server.url}days.ics`))
    return fixtures[0] ?? assert.fail()
  }

  private constructor(t: TestContext, url: string) {
    this.t = t
    this.url = url
    const { clock, store, view } = this
    const users = async (): Promise<string[]> => []
    const context = { clock, store, view, random: () => 0, users }
    this.service = bindMethods(calendarMethods, { ...context, awaitsFiles: true })
    this.leader = this.newLeader()
  }

  /** Simulates a failover. The new leader knows only the stored calendars. */
  changeLeader(): void {
    this.leader = this.newLeader()
  }

  private newLeader(): CalendarRefresher {
    const { clock, store, view, warnings } = this
    const downloads = new IcalDownloads({ view, allowNetworks: () => ['127.0.0.1/32'] })
    const warn = (_: string, { error }: { readonly error?: unknown }): void => {
      warnings.push(String(error))
    }
    const leader = new CalendarRefresher({ clock, store, view, downloads, warn, leads: () => true })
    this.t.after(() => downloads.stop())
    return leader
  }

  /** Creates a calendar. The call returns once the leader has read the file. */
  create(calendar: MessageInputs['Calendar'] = {}): Promise<MessageOutputs['Calendar']> {
    const codec = apiCodec('CreateCalendarRequest')
    const request = { calendar: { calendarId: 'ch', icsUrl: this.url, ...calendar } }
    return this.answered(this.service.create(codec.decode(codec.encode(request)), call))
  }

  update(
    calendar: MessageInputs['Calendar'],
    ...paths: string[]
  ): Promise<MessageOutputs['Calendar']> {
    const codec = apiCodec('UpdateCalendarRequest')
    const request = { calendar: { calendarId: 'ch', ...calendar }, updateMask: { paths } }
    return this.answered(this.service.update(codec.decode(codec.encode(request)), call))
  }

  private async answered(answer: Promise<object>): Promise<MessageOutputs['Calendar']> {
    const request = { isOpen: true }
    const settled = answer.finally(() => (request.isOpen = false))
    while (request.isOpen) {
      await this.pass(0)
      await nextTurn(this.clock)
    }
    return ((await settled) as { readonly calendar: MessageOutputs['Calendar'] }).calendar
  }

  /** Advances the clock and lets the leader start the downloads that are due. */
  async pass(ms: number): Promise<void> {
    this.clock.pass(ms)
    this.leader.startDownloads()
    await this.leader.settled()
  }

  get calendar(): MessageOutputs['Calendar'] {
    return this.view.calendar('default', 'ch')?.message ?? assert.fail('there is no calendar')
  }

  get dates(): readonly string[] {
    return this.calendar.days.map(({ date }) => date)
  }

  get readMs(): number {
    return Number(this.calendar.lastReadTime?.seconds ?? 0) * 1_000
  }
}

test('ICAL-4: what a download leaves out is named until a later one leaves out nothing', async (t) => {
  const follower = await Fixture.start(t)
  const timed = 'BEGIN:VEVENT\nDTSTART:20330103T090000\nSUMMARY:Party\nEND:VEVENT\n'
  follower.serve = (_, response) => response.end(file('20330101') + timed)
  const { readWarnings } = await follower.create()
  assert.match(readWarnings.map(({ message }) => message).join(), /time of day: "Party"/)
  follower.serve = (_, response) => response.end(file('20330101'))
  await follower.pass(intervalMs)
  assert.deepEqual(follower.calendar.readWarnings, [])
})

test('every read takes the selected events, until the selection or the URL goes', async (t) => {
  const follower = await Fixture.start(t)
  follower.serve = (_, response) => response.end(file('20330101', '20330102', '20340101'))
  await follower.create({ icsOnly: ['2033'], icsExcept: ['0102'] })
  assert.deepEqual(follower.dates, ['2033-01-01'])
  follower.changeLeader()
  follower.serve = (_, response) => response.end(file('20330102', '20330505', '20340101'))
  await follower.pass(intervalMs)
  assert.deepEqual(follower.dates, ['2033-05-05'])
  await follower.update({ ics: file('20350101'), icsOnly: ['2035'] }, 'ics', 'ics_only')
  assert.deepEqual(follower.dates, ['2035-01-01', '2033-05-05'], 'an upload has its own selection')
  await follower.update({}, 'ics_only')
  assert.deepEqual(follower.dates, ['2035-01-01', '2033-05-05', '2034-01-01'])
  assert.deepEqual((await follower.update({}, 'ics_url')).icsExcept, [])
})

test('a file is read at once and every day; its days go with it, those by hand stay', async (t) => {
  const follower = await Fixture.start(t)
  const { days } = await follower.create({ days: [{ date: '2027-05-05' }] })
  const dates = days.map(({ date }) => date)
  assert.deepEqual(dates, ['2027-05-05', '2027-01-01'], 'the answer has them')
  follower.serve = (_, response) => response.end(file('20270102', '20270103'))
  await follower.pass(intervalMs - 1)
  assert.equal(follower.asked.length, 1)
  await follower.pass(1)
  assert.deepEqual(follower.dates, ['2027-05-05', '2027-01-02', '2027-01-03'])
  await follower.update({ days: [{ date: '2027-06-06' }] }, 'days')
  assert.deepEqual(follower.dates, ['2027-06-06', '2027-01-02', '2027-01-03'])
  await follower.update({ icsUrl: '' }, 'ics_url')
  assert.deepEqual(follower.dates, ['2027-06-06'])
  const count = follower.asked.length
  await follower.pass(2 * intervalMs)
  assert.equal(follower.asked.length, count, 'a calendar without a URL follows nothing')
})

test('an unchanged file is not sent again, and was read all the same', async (t) => {
  const follower = await Fixture.start(t)
  follower.serve = ({ headers }, response) => {
    response.setHeader('etag', '"one"')
    if (headers['if-none-match'] === '"one"') response.writeHead(304).end()
    else response.end(file('20270101'))
  }
  await follower.create()
  const { readMs } = follower
  await follower.pass(intervalMs)
  assert.deepEqual(follower.asked, ['', '"one"'])
  assert.deepEqual([follower.dates, follower.readMs - readMs], [['2027-01-01'], intervalMs])
  await follower.update({ description: 'changed' }, 'description')
  assert.equal(follower.asked.at(-1), '', 'whoever changes a calendar has its file read anew')
})

test('ICAL-1: whatever is wrong with the file, its days stay; it is tried again', async (t) => {
  const follower = await Fixture.start(t)
  await follower.create()
  const wrong: readonly (readonly [Serve, RegExp])[] = [
    [(_, response) => response.end('<html>'), /not valid iCalendar text/],
    [(_, response) => response.writeHead(500).end(), /answered 500/],
    [(_, response) => response.destroy(), /127\.0\.0\.1/],
    [(_, r) => r.end(' '.repeat(apiLimits.calendarIcsBytesMax + 1)), /more than \d+ bytes/],
    [(_, r) => r.writeHead(302, { location: 'http://127.0.0.2/' }).end(), /not a public address/],
    [(_, r) => r.writeHead(302, { location: 'file:///etc/hosts' }).end(), /not an http: or/],
    [(_, r) => r.writeHead(302, { location: '/again' }).end(), /redirected more than/],
  ]
  for (const [serve, why] of wrong) {
    follower.serve = serve
    await follower.update({}, 'description')
    assert.match(follower.calendar.lastError, why)
    assert.deepEqual(follower.dates, ['2027-01-01'])
  }
  assert.equal(follower.warnings.length, wrong.length)
  const count = follower.asked.length
  await follower.pass(retryMsMin - 1)
  assert.equal(follower.asked.length, count)
  await follower.pass(1)
  assert.ok(follower.asked.length > count)
  await follower.pass(2 * retryMsMin - 1)
  follower.serve = (_, response) => response.end(file('20270107'))
  await follower.pass(1)
  assert.deepEqual([follower.dates, follower.calendar.lastError], [['2027-01-07'], ''])
  assert.equal(follower.warnings.length, wrong.length, 'what stays wrong is told once')
})

test('a server that is down, and a host that the namespace does not allow', async (t) => {
  const follower = await Fixture.start(t)
  await follower.create({ icsUrl: `http://127.0.0.1:${await closedPort()}/` })
  assert.match(follower.calendar.lastError, /refused the connection/)
  const value = apiCodec('Namespace').encode({ namespace: 'default', allowedHosts: ['a.example'] })
  const change = { kind: 'namespace', key: 'default', expected: 'absent', value } as const
  await follower.store.change({ changes: [change], requestHash: 0, atMs: 1 })
  await follower.update({ icsUrl: follower.url }, 'ics_url')
  assert.match(follower.calendar.lastError, /127\.0\.0\.1 is not allowed/)
  assert.equal(follower.asked.length, 0)
})

test('a new leader reads what changed since the file was read, and nothing else', async (t) => {
  const follower = await Fixture.start(t)
  await follower.create()
  follower.changeLeader()
  await follower.pass(intervalMs / 2)
  assert.equal(follower.asked.length, 1)
  follower.changeLeader()
  await follower.update({ description: 'changed' }, 'description')
  assert.equal(follower.asked.length, 2)
  follower.changeLeader()
  await follower.pass(intervalMs)
  assert.equal(follower.asked.length, 3)
})

test('ICAL-2: what was read for a calendar as it was before counts for nothing', async (t) => {
  const follower = await Fixture.start(t)
  const changed = Promise.withResolvers<void>()
  follower.serve = async ({ url }, response) => {
    if (url !== '/days.ics') return void response.end(file('20270202'))
    // This response arrives after the calendar's URL has changed.
    await changed.promise
    response.end(file('20270101'))
  }
  const created = follower.create()
  await until(() => follower.asked.length === 1)
  const updated = follower.update({ icsUrl: `${follower.url}?2` }, 'ics_url')
  await until(() => follower.calendar.icsUrl.endsWith('?2'))
  changed.resolve()
  await Promise.all([created, updated])
  assert.deepEqual(follower.dates, ['2027-02-02'])
})
