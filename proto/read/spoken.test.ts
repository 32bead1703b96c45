// Tests times as people say them. A failure means that a task runs on another day or in another
// zone than the user named.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readMoment } from './index.ts'

// It is already Sunday in Tokyo. Berlin puts its clocks forward in the coming night.
const nowMs = Date.parse('2027-03-27T22:30:00Z')
const timeZone = 'Europe/Berlin'

test('a day counts in the zone of the time, which the text may name', () => {
  const meanings = {
    'tomorrow 09:00': '2027-03-28T07:00Z',
    '3pm tomorrow': '2027-03-28T13:00Z',
    'Tomorrow at 9:30 a.m.': '2027-03-28T07:30Z',
    'today, noon': '2027-03-27T11:00Z',
    'yesterday 12am': '2027-03-25T23:00Z',
    'tomorrow 09:00 UTC': '2027-03-28T09:00Z',
    'tomorrow 09:00 +09:00': '2027-03-29T00:00Z',
    'tomorrow 09:00 Asia/Tokyo': '2027-03-29T00:00Z',
    '3pm tomorrow in New York': '2027-03-28T19:00Z',
    '2027-07-01 09:00 kolkata time': '2027-07-01T03:30Z',
    '1 July 2027 9am America/Argentina/Salta': '2027-07-01T12:00Z',
  }
  for (const [text, time] of Object.entries(meanings)) {
    const expected = { ok: true, value: { atMs: Date.parse(time) } }
    assert.deepEqual(readMoment(text, { nowMs, timeZone }), expected, text)
  }
})

test('what has two meanings, or none, is refused', () => {
  const reasons = {
    tomorrow: /no time of day/,
    '09:00': /no day/,
    '9am Tokyo': /no day/,
    'tomorrow 9': /not a time/,
    'tomorrow 13pm': /not a time/,
    'today tomorrow 09:00': /not a time/,
    'monday 09:00': /not a time/,
    'tomorrow 09:00 EST': /not a time/,
    'tomorrow 09:00 Mars/Base': /not a time/,
    'tomorrow 02:30': /skipped/,
    'tomorrow 25:00': /does not exist/,
    '2027-07-01T09:00Z Tokyo': /every zone/,
  }
  for (const [text, reason] of Object.entries(reasons)) {
    const read = readMoment(text, { nowMs, timeZone })
    assert.match(read.ok ? 'accepted' : read.wrong, reason, text)
  }
  assert.equal(readMoment('tomorrow 09:00', { nowMs }).ok, false)
})
