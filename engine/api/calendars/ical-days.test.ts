// Tests reading days from iCalendar files. A failure means that schedules run on holidays or skip
// ordinary days.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageInputs, type MessageOutputs } from '#proto'
import { bindMethods } from '../testing/bound-methods.ts'
import { calendarMethods } from './calendar-service.ts'
import { parseIcalDays, icalLimits } from './ical-days.ts'
import { IcalError } from './ical-events.ts'

const nowMs = Date.UTC(2026, 11, 23)

function file(...events: readonly string[]): string {
  const head = 'BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Example//EN\r\n'
  const body = events.map((event, at) => `BEGIN:VEVENT\nUID:${at}@a\n${event}\nEND:VEVENT\n`)
  return `${head}${body.join('').replaceAll('\n', '\r\n')}END:VCALENDAR\r\n`
}

const datesOf = (...events: readonly string[]): readonly string[] =>
  parseIcalDays(file(...events), nowMs).days.map(({ date }) => date)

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
      assert.partialDeepStrictEqual(parseIcalDays(text, nowMs).days, [
        { date: '2027-01-01', name: 'New Year' },
      ])
    }
  })

  test('yearly days need no end; movable ones are computed ahead', () => {
    const christmas = 'DTSTART;VALUE=DATE:20201225\nDTEND;VALUE=DATE:20201227\nRRULE:FREQ=YEARLY'
    const { days, annualDays } = parseIcalDays(file(christmas), nowMs)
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
    const dates = parseIcalDays(text, nowMs).days.map(({ date }) => date)
    assert.deepEqual(dates, ['2027-01-04', '2027-01-12'])
  })

  test('folded lines and other ends of lines are one text', () => {
    const long = `DTSTART;VALUE=DATE:20270101\nSUMMARY:Neu\n jahr\\, Z\u00fcrich`
    for (const text of [file(long), file(long).replaceAll('\r\n', '\n'), `\uFEFF${file(long)}`]) {
      assert.deepEqual(parseIcalDays(text, nowMs).days, [
        { date: '2027-01-01', name: 'Neujahr, Z\u00fcrich' },
      ])
    }
  })

  test('days that events share are counted each time: a small file is no long work', () => {
    const year = 'DTSTART;VALUE=DATE:20270101\nDURATION:P366D\nRRULE:FREQ=WEEKLY'
    assert.throws(() => parseIcalDays(file(year), nowMs), /has more than 3660 days/)
  })

  test('what has no days is refused with the reason', () => {
    const refused = (text: string, message: RegExp): void => {
      assert.throws(
        () => parseIcalDays(text, nowMs),
        (error) => {
          assert.ok(error instanceof IcalError)
          return message.test(error.message)
        },
      )
    }
    refused('hello', /not valid iCalendar text|no events/)
    refused(file(), /has no events/)
    refused(
      file('DTSTART:20270101T090000Z\nDTEND:20270101T100000Z'),
      /1 events, none of whole days/,
    )
    refused(file('DTSTART;VALUE=DATE:20270101\nSUMMARY:x\nRRULE:FREQ=HOURLY'), /"x" has a rule/)
  })
})

describe('ICAL-4: files as they are published', () => {
  const newYear = 'DTSTART;VALUE=DATE:20270101\nSUMMARY:New Year'
  const warningsOf = (text: string, options = {}): string[] =>
    parseIcalDays(text, nowMs, options).warnings.map(({ code, message }) => `${code} ${message}`)
  const series = (...events: readonly string[]): string =>
    file(...events).replaceAll(/UID:\d+@a/g, 'UID:same')

  test('eight digits are a date, and so is one with dashes', () => {
    assert.deepEqual(datesOf('DTSTART:20330103\nDTEND:20330103'), ['2033-01-03'])
    assert.deepEqual(datesOf('DTSTART;VALUE=DATE:2033-01-03'), ['2033-01-03'])
    const weekly = 'DTSTART:20330103\nRRULE:FREQ=WEEKLY;COUNT=4\nEXDATE:20330110,20330117'
    assert.deepEqual(datesOf(weekly), ['2033-01-03', '2033-01-24'])
  })

  test('what cannot be read is refused, with the name of its event', () => {
    for (const [lines, why] of [
      ['DTSTART;VALUE=DATE:20330230', 'DTSTART "20330230"'],
      ['DTSTART:20330103\nEXDATE:soon', 'EXDATE "soon"'],
      ['DTSTART:20330103\nDURATION:long', 'DURATION "long"'],
      ['DTSTART:20330103\nRRULE:RSCALE=CHINESE;FREQ=YEARLY', 'RSCALE=CHINESE'],
      ['DTSTART:19000103\nRRULE:FREQ=YEARLY;COUNT=200', 'before 1970'],
      ['DTSTART:20330103\nRECURRENCE-ID;RANGE=THISANDFUTURE:20330102', 'THISANDFUTURE'],
    ]) {
      const message = new RegExp(`^"Odd" .*${why}`)
      assert.throws(() => datesOf(`${lines}\nSUMMARY:Odd`), { name: 'IcalError', message })
    }
  })

  test('days that end at 23:59, that Outlook writes in UTC, or that stand below the end', () => {
    const closure = 'DTSTART:20330415T000000\nDTEND:20330416T235900'
    assert.deepEqual(datesOf(closure), ['2033-04-15', '2033-04-16'])
    const marked = (from: string, until: string): string =>
      `DTSTART:${from}0000Z\nDTEND:${until}0000Z\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE\nSUMMARY:Yule`
    const berlin = marked('20331225T23', '20331226T23')
    const [newYork, auckland] = [
      marked('20331226T05', '20331227T05'),
      marked('20331225T11', '20331226T11'),
    ]
    for (const event of [berlin, newYork, auckland])
      assert.deepEqual(datesOf(event), ['2033-12-26'])
    assert.match(warningsOf(file(berlin)).join(), /^EVENTS_REINTERPRETED .*"Yule" \(2033-12-26\)$/)
    const added = `${file(newYear)}BEGIN:VEVENT\nDTSTART:20330502\nEND:VEVENT\n`
    assert.equal(parseIcalDays(added, nowMs).days.at(-1)?.date, '2033-05-02')
  })

  test('events that give no day are named, by reason', () => {
    const text = file(
      newYear,
      'DTSTART:20270102T000000\nDTEND:20270103T120000\nSUMMARY:Party',
      'DTSTART:20270109\nX-APPLE-SPECIAL-DAY:ALTERNATE-WORKDAY\nSUMMARY:Make-up',
      'SUMMARY:Some day',
    )
    assert.deepEqual(parseIcalDays(text, nowMs).days, [{ date: '2027-01-01', name: 'New Year' }])
    assert.deepEqual(warningsOf(text), [
      'EVENTS_LEFT_OUT leaves out events that have no start: "Some day"',
      'EVENTS_LEFT_OUT leaves out events that have a time of day: "Party" (2027-01-02)',
      'EVENTS_LEFT_OUT leaves out events that are marked as working days: "Make-up" (2027-01-09)',
    ])
    assert.deepEqual(warningsOf(file(newYear)), [])
  })

  test('events are selected by name, description or category', () => {
    const text = file(
      `${newYear}\nCATEGORIES:Federal,Legal`,
      'DTSTART:20270214\nSUMMARY:Flowers\nDESCRIPTION:Observance',
    )
    assert.match(warningsOf(text).join(), /^OBSERVANCES .*"Flowers"/)
    for (const options of [
      { only: ['legal'] },
      { only: ['NEW year'] },
      { except: ['observance'] },
    ]) {
      const { days, warnings } = parseIcalDays(text, nowMs, options)
      assert.deepEqual([days.map(({ name }) => name), warnings], [['New Year'], []])
    }
    const misspelt = { only: ['legal', 'fedral'] }
    assert.deepEqual(warningsOf(text, misspelt), ['FILTER_UNUSED has no event with "fedral"'])
    assert.throws(() => parseIcalDays(text, nowMs, { only: ['fedral'] }), /leave none: "New Year"/)
  })

  test('an instance is moved or cancelled, also of a yearly day', () => {
    const text = series(
      'DTSTART:20260615\nRRULE:FREQ=YEARLY',
      'RECURRENCE-ID:20270615\nDTSTART:20270617',
      'RECURRENCE-ID:20280615\nDTSTART:20280615\nSTATUS:CANCELLED',
    )
    const { days, annualDays } = parseIcalDays(text, nowMs)
    const first = days.slice(0, 3).map(({ date }) => date)
    assert.deepEqual([first, annualDays], [['2026-06-15', '2027-06-17', '2029-06-15'], []])
  })

  test('a rule from before 1970 keeps its days and its rhythm', () => {
    const firstFrom2027 = (start: string, rule: string): string | undefined =>
      datesOf(`DTSTART:${start}\nRRULE:${rule}`).find((date) => date >= '2027')
    assert.equal(firstFrom2027('19000903', 'FREQ=YEARLY;BYMONTH=9;BYDAY=1MO'), '2027-09-06')
    assert.equal(firstFrom2027('19370120', 'FREQ=YEARLY;INTERVAL=4'), '2029-01-20')
    assert.equal(firstFrom2027('19600229', 'FREQ=YEARLY;UNTIL=20400101'), '2028-02-29')
    // 2,976 weeks later.
    assert.equal(firstFrom2027('19691222', 'FREQ=WEEKLY;INTERVAL=3'), '2027-01-04')
  })

  test('past days give way to coming ones, and having only past days is said', () => {
    const weekends = file('DTSTART:20000101\nRRULE:FREQ=WEEKLY;BYDAY=SA,SU')
    const { days, warnings } = parseIcalDays(weekends, nowMs)
    assert.deepEqual([days[0]?.date, days.at(-1)?.date], ['2025-01-04', '2036-12-21'])
    assert.deepEqual(warnings, [])
    assert.deepEqual(warningsOf(file('DTSTART:20191225')), [
      'NO_FUTURE_DAYS has no date in the future: the last is 2019-12-25',
    ])
  })

  test('rules are counted before any is searched, and share a budget', () => {
    const never = 'DTSTART:20270101\nRRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30'
    const events = Array.from({ length: icalLimits.rulesMax + 1 }, () => never)
    assert.throws(() => datesOf(...events), /has 501 recurrence rules, at most 500/)
    const counted = 'DTSTART:19700101\nRRULE:FREQ=WEEKLY;INTERVAL=1000;COUNT=100'
    assert.throws(() => datesOf(...events.slice(0, 40).fill(counted)), /take too long to search/)
  })
})

test('a calendar is made and replaced from a file', async () => {
  const store = new SoloTable()
  const clock = new FrozenClock()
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
  const long = `DTSTART:19691225\nDESCRIPTION:${'About this day. '.repeat(25_000)}`
  const ics = file(long, 'DTSTART:20330101\nSUMMARY:Party')
  const past = await calendars.create(
    wire({ calendar: { calendarId: 'past', icsExcept: ['party'] }, ics }),
    call,
  )
  const warned = (field: string) => ({ warnings: [{ code: 'NO_FUTURE_DAYS', field }] })
  assert.partialDeepStrictEqual(past, warned('calendar.ics'))
  const read = await calendars.get({ namespace: '', calendarId: 'past' }, call)
  assert.partialDeepStrictEqual(read, warned('calendar.days'))
  const misspelt = { calendar: { calendarId: 'misspelt', icsOnly: ['party', 'fedral'] }, ics }
  await assert.rejects(calendars.create(wire(misspelt), call), /no event with "fedral".*ics_only/)
  const plain = { calendarId: 'plain', icsOnly: ['legal'] }
  await assert.rejects(calendars.create(wire({ calendar: plain }), call), /ics_only.*there is none/)
})
