// Checks that a time that the user types is read in the time zone that the page displays.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'

process.env['TZ'] = 'Europe/Zurich'
const { editableTime, parseInstant, showUtc } = await import('./zone.ts')

test('a time is read in the display zone, unless it has an offset', () => {
  showUtc(false)
  assert.equal(parseInstant('2027-01-31 15:00'), '2027-01-31T14:00:00.000Z')
  assert.equal(parseInstant('2027-07-01'), '2027-06-30T22:00:00.000Z')
  assert.equal(parseInstant('2027-01-31T15:00+05:30'), '2027-01-31T09:30:00.000Z')
  showUtc(true)
  assert.equal(parseInstant('2027-01-31 5:00'), '2027-01-31T05:00:00.000Z')
  for (const text of ['2027-02-30', '2027-13-01', '2027-01-31 25:00', 'tomorrow', '5', '1h', '']) {
    assert.equal(parseInstant(text), undefined, text)
  }
})

test('a time in the hour that comes twice is read back as the same time', () => {
  showUtc(false)
  for (const time of ['2027-10-31T00:30:00.000Z', '2027-10-31T01:30:00.000Z'])
    assert.equal(parseInstant(editableTime(time)), time)
})

test('what a field shows is read back as the same time, and no text throws', async () => {
  showUtc(true)
  const property = fc.property(
    fc.integer({ min: 0, max: 2 ** 32 }),
    fc.string(),
    (seconds, text) => {
      const ms = seconds * 1_000
      parseInstant(editableTime(ms) + text)
      return parseInstant(editableTime(ms)) === new Date(ms).toISOString()
    },
  )
  await fc.assert(property)
})
