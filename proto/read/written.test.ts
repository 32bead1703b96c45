// Tests dates and numbers as spreadsheets save them. A failure means that a task runs on another
// day, or charges another amount, than its row says.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { type DateOrder, readMoment, spellOutNumber, spellOutTime } from './index.ts'

function spell(text: string, order?: DateOrder): string | undefined {
  const read = spellOutTime(text, order)
  return read?.ok ? read.value : read?.wrong
}

test('a date with one meaning is read', () => {
  for (const text of [
    '2035-01-31 9:00',
    '2035/1/31 9:00:00',
    '2035. 1. 31. 9:00',
    '2035年1月31日 9:00',
    '31.01.2035 09:00',
    '31.1.35, 9:00',
    '31/01/2035 09:00',
    '31-01-2035 09:00:00.000',
    '1/31/2035 9:00',
    '1/31/35 9:00\u202fAM',
    '31-Jan-35 9 a.m.',
    'Wednesday, January 31, 2035 at 9:00 AM',
  ]) {
    assert.equal(spell(text), '2035-01-31T09:00:00', text)
  }
  assert.equal(spell('2/2/2035 12:05 am +01:00'), '2035-02-02T00:05:00+01:00')
  assert.equal(spell('01.02.2035 12:05:10,50 PM'), '2035-02-01T12:05:10.5')
  assert.deepEqual(readMoment('31.01.2035 9:00', { timeZone: 'Europe/Berlin' }), {
    ok: true,
    value: { atMs: Date.UTC(2035, 0, 31, 8) },
  })
})

test('a date with two meanings, or none, is not guessed at', () => {
  assert.match(spell('01/02/2035') ?? '', /may be 2035-02-01 or 2035-01-02$/)
  assert.match(spell('31/01/27') ?? '', /may be 2027-01-31 or 2031-01-27$/)
  assert.equal(spell('31/01/27', 'ymd'), '2031-01-27T00:00:00')
  for (const [text, order] of [['01.31.2035'], ['1/31/2035', 'dmy'], ['1/31/99']] as const) {
    assert.match(spell(text, order) ?? '', /is not a date/)
  }
  assert.match(spell('Tue, 31 Jan 2035') ?? '', /wrong weekday/)
  for (const text of ['31.01.2035 13:00 PM', '31.01.2035 9', '31.01.2035 9:00 CET', 'in 5m']) {
    assert.equal(spell(text), undefined, text)
  }
  assert.equal(readMoment('31.02.2035', { timeZone: 'UTC' }).ok, false)
})

test('a date as a country writes it is read as itself or refused, and its order decides', async () => {
  const orders = { 'en-US': 'mdy', 'en-GB': 'dmy', de: 'dmy', nl: 'dmy', ja: 'ymd' } as const
  const style = { dateStyle: 'short', timeStyle: 'medium', timeZone: 'UTC' } as const
  const second = fc.integer({ min: 1e9, max: 3e9 })
  for (const [locale, order] of Object.entries(orders)) {
    const format = new Intl.DateTimeFormat(locale, style)
    const isRead = (seconds: number): void => {
      const date = new Date(seconds * 1_000)
      const [text, right] = [format.format(date), date.toISOString().slice(0, 19)]
      assert.equal(spell(text, order), right)
      if (spell(text) !== right) assert.match(spell(text) ?? '', /may be/)
    }
    await fc.assert(fc.property(second, isRead), { numRuns: 100 })
  }
})

test('a number keeps its digits, whichever marks it has', () => {
  for (const [text, point, comma] of [
    ['19,90', undefined, '19.90'],
    ['1.250', '1.250', '1250'],
    ['0.250', '0.250', undefined],
    ['1,234.56', '1234.56', undefined],
    ['−1.234.567,5', undefined, '-1234567.5'],
    ['1\u202f234,56', undefined, '1234.56'],
    ["1'234.56", '1234.56', undefined],
    ['12,34,567', '1234567', undefined],
    ['.5', '0.5', undefined],
    ['9007199254740993', '9007199254740993', '9007199254740993'],
    ['1.5E-7', '1.5E-7', undefined],
    ...['007', '5%', '$5', '1.2.3', '1,23,4', '-', '.', ''].map((one) => [one]),
  ] as const) {
    const read = [spellOutNumber(text ?? '', 'point'), spellOutNumber(text ?? '', 'comma')]
    assert.deepEqual(read, [point, comma], text)
  }
})
