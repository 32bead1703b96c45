// If this breaks: schedules run on holidays, or rest on days that are none.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { StandingClock } from '#engine/testing/solo-group'
import { apiCodec, type MessageInputs, type MessageOutputs } from '#proto'
import { bindMethods } from '../testing/bound-methods.ts'
import { calendarMethods } from './calendar-service.ts'
import { daysOfIcal, IcalError } from './ical-days.ts'

const nowMs = Date.UTC(2026, 11, 23)

function file(...events: readonly string[]): string {
  const head = 'BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Example//EN\r\n'
  const body = events.map((event, at) => `BEGIN:VEVENT\nUID:${at}@a\n${event}\nEND:VEVENT\n`)
  return `${head}${body.join('').replaceAll('\n', '\r\n')}END:VCALENDAR\r\n`
}

const datesOf = (...events: readonly string[]): readonly string[] =>
  daysOfIcal(file(...events), nowMs).days.map(({ date }) => date)

describe('days of an iCalendar file', () => {
  test('one day, several days, a duration, midnight to midnight', () => {
    assert.deepEqual(datesOf('DTSTART;VALUE=DATE:20270101\nSUMMARY:New Year'), ['2027-01-01'])
    const easter = 'DTSTART;VALUE=DATE:20270326\nDTEND;VALUE=DATE:20270330'
    const days = ['2027-03-26', '2027-03-27', '2027-03-28', '2027-03-29']
    assert.deepEqual(datesOf(easter), days)
    assert.deepEqual(datesOf('DTSTART;VALUE=DATE:20270326\nDURATION:P4D'), days)
    const outlook = 'DTSTART;TZID=Europe/Berlin:20270101T000000\nDTEND;TZID=Europe/Berlin:'
    assert.deepEqual(datesOf(`${outlook}20270102T000000`), ['2027-01-01'])
  })

  test('CR line endings and trailing spaces change nothing; a space before a fold stays', () => {
    const clean = file('DTSTART;VALUE=DATE:20270101\nSUMMARY:New \n Year')
    for (const text of [clean.replaceAll('\n', ''), clean.replaceAll(/\r\n(?! )/g, ' \t\r\n')]) {
      assert.partialDeepStrictEqual(daysOfIcal(text, nowMs).days, [
        { date: '2027-01-01', name: 'New Year' },
      ])
    }
  })

  test('yearly days need no end; movable ones are computed ahead', () => {
    const christmas = 'DTSTART;VALUE=DATE:20201225\nDTEND;VALUE=DATE:20201227\nRRULE:FREQ=YEARLY'
    const { days, annualDays } = daysOfIcal(file(christmas), nowMs)
    assert.deepEqual([days, annualDays], [[], ['12-25', '12-26']])
    const thanksgiving = 'DTSTART;VALUE=DATE:20261126\nRRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH'
    const found = datesOf(thanksgiving)
    assert.deepEqual(found.slice(0, 3), ['2026-11-26', '2027-11-25', '2028-11-23'])
    assert.equal(found.length, 11)
    const twice =
      'DTSTART;VALUE=DATE:20270104\nRRULE:FREQ=WEEKLY;COUNT=3\nEXDATE;VALUE=DATE:20270111'
    assert.deepEqual(datesOf(twice), ['2027-01-04', '2027-01-18'])
  })

  test('a changed instance takes the place of its own', () => {
    const master = 'DTSTART;VALUE=DATE:20270104\nRRULE:FREQ=WEEKLY;COUNT=2'
    const moved = 'RECURRENCE-ID;VALUE=DATE:20270111\nDTSTART;VALUE=DATE:20270112'
    const text = file(master, moved).replace('UID:1@a', 'UID:0@a')
    const dates = daysOfIcal(text, nowMs).days.map(({ date }) => date)
    assert.deepEqual(dates, ['2027-01-04', '2027-01-12'])
  })

  test('folded lines and other ends of lines are one text', () => {
    const long = `DTSTART;VALUE=DATE:20270101\nSUMMARY:Neu\n jahr\\, Z\u00fcrich`
    for (const text of [file(long), file(long).replaceAll('\r\n', '\n'), `\uFEFF${file(long)}`]) {
      assert.deepEqual(daysOfIcal(text, nowMs).days, [
        { date: '2027-01-01', name: 'Neujahr, Z\u00fcrich' },
      ])
    }
  })

  test('days that events share are counted each time: a small file is no long work', () => {
    const year = 'DTSTART;VALUE=DATE:20270101\nDURATION:P366D\nRRULE:FREQ=WEEKLY'
    assert.throws(() => daysOfIcal(file(year), nowMs), /has more than 3660 days/)
  })

  test('what has no days is refused with the reason', () => {
    const refused = (text: string, message: RegExp): void => {
      assert.throws(
        () => daysOfIcal(text, nowMs),
        (error) => {
          assert.ok(error instanceof IcalError)
          return message.test(error.message)
        },
      )
    }
    refused('hello', /no iCalendar text|no events/)
    refused(file(), /has no events/)
    refused(
      file('DTSTART:20270101T090000Z\nDTEND:20270101T100000Z'),
      /1 events, none of whole days/,
    )
    refused(file('DTSTART;VALUE=DATE:20270101\nSUMMARY:x\nRRULE:FREQ=HOURLY'), /"x" has a rule/)
  })
})

test('a calendar is made and replaced from a file', async () => {
  const store = new SoloTable()
  const clock = new StandingClock()
  const random = (): number => 1
  const context = { store, view: new ResourceView(store), clock, random, users: async () => [] }
  const calendars = bindMethods(calendarMethods, context)
  const call = { timeoutMs: 1_000 }
  const codec = apiCodec('CreateCalendarRequest')
  const wire = (request: MessageInputs['CreateCalendarRequest']) =>
    codec.decode(codec.encode(request))
  const dates = (answer: object): readonly string[] =>
    (answer as { calendar: MessageOutputs['Calendar'] }).calendar.days.map(({ date }) => date)
  const [first, second] = ['20270101', '20270102'].map((day) => file(`DTSTART;VALUE=DATE:${day}`))
  const calendar = { calendarId: 'ch', days: [{ date: '2027-05-01' }] }
  const made = await calendars.create(wire({ calendar, ics: first ?? '' }), call)
  assert.deepEqual(dates(made), ['2027-05-01', '2027-01-01'])
  const update = apiCodec('UpdateCalendarRequest')
  const asked = {
    calendar: { calendarId: 'ch', ics: second ?? '' },
    updateMask: { paths: ['ics'] },
  }
  const changed = await calendars.update(update.decode(update.encode(asked)), call)
  assert.deepEqual(dates(changed), ['2027-01-02'])
})
