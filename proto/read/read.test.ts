// Tests the parsers for hand-written times, durations, numbers and names. A failure means that a
// value is misread, or rejected without a helpful message.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from '#fast-check'
import {
  readChoice,
  readDate,
  readDuration,
  type Reading,
  readInteger,
  readJson,
  readMoment,
  readNumber,
  readTime,
} from './index.ts'
import { readIcalText, readText } from './text.ts'

const valueOf = <T>(reading: Reading<T>): T => {
  assert.ok(reading.ok, JSON.stringify(reading))
  return reading.value
}

const refused = (reading: Reading<unknown>, wrong: RegExp, advice: RegExp): void => {
  assert.ok(!reading.ok, JSON.stringify(reading))
  assert.match(reading.wrong, wrong)
  assert.match(reading.howToFix, advice)
}

describe('durations', () => {
  const same: readonly (readonly [string, number])[] = [
    ['90s', 90_000],
    ['1m30s', 90_000],
    ['1m 30s', 90_000],
    [' 1.5 h ', 5_400_000],
    ['1 hour, 30 minutes', 5_400_000],
    ['2w', 1_209_600_000],
    ['500ms', 500],
    ['0s', 0],
    ['PT10M', 600_000],
    ['P1DT0.5S', 86_400_500],
    ['0.0001s', 0],
  ]
  for (const [text, ms] of same) {
    test(`${JSON.stringify(text)} is ${ms} ms`, () => assert.equal(valueOf(readDuration(text)), ms))
  }

  test('a number alone could be anything', () => refused(readDuration('5'), /no unit/, /5s, 5m/))
  // "M" is a month in many formats, and no month has a fixed length.
  for (const text of [
    '',
    's',
    '5x',
    '5M',
    '-5s',
    'P',
    'PT',
    'P1M',
    '1e9h',
    '5s oops',
    '9'.repeat(30) + 'd',
  ]) {
    test(`${JSON.stringify(text)} is refused with an example`, () =>
      refused(readDuration(text), /./, /for example|unit|write/))
  }
})

describe('times', () => {
  const at = Date.parse('2027-03-01T10:00:00Z')
  const same = [
    '2027-03-01T10:00:00Z',
    '2027-03-01T10:00:00.000z',
    '2027-03-01 10:00Z',
    '2027-03-01 10:00 UTC',
    '2027-03-01T11:00:00+0100',
    '2027-03-01T11:00+01',
    '2027-03-01 11:00 +01:00',
    '2027-03-01T04:30:00-05:30',
  ]
  for (const text of same) test(text, () => assert.equal(valueOf(readTime(text)), at))

  test('a day that there is not is refused, never moved', () => {
    refused(readTime('2027-02-30T10:00:00Z'), /does not exist/, /2027-02 has 28 days/)
    refused(readTime('2027-04-31T00:00:00Z'), /does not exist/, /30 days/)
    refused(readTime('2027-13-01T00:00:00Z'), /does not exist/, /month/)
    refused(readTime('2027-01-01T24:00:00Z'), /does not exist/, /hours/)
    assert.equal(valueOf(readTime('2028-02-29T00:00:00Z')), Date.parse('2028-02-29T00:00:00Z'))
  })

  test('without an offset it needs a zone', () => {
    refused(readTime('2027-03-01 10:00'), /time zone/, /2027-03-01T10:00Z/)
    refused(readTime('2027-03-01'), /time zone/, /T00:00:00Z/)
    const timeZone = 'Europe/Berlin'
    assert.equal(valueOf(readTime('2027-03-01 11:00', { timeZone })), at)
    assert.equal(
      valueOf(readTime('2027-07-01 12:00', { timeZone })),
      Date.parse('2027-07-01T10:00:00Z'),
    )
    refused(readTime('2027-03-28 02:30', { timeZone }), /skipped/, /before or after/)
    refused(
      readTime('2027-10-31 02:30', { timeZone }),
      /twice/,
      /02:30:00\+02:00 for the first, .*02:30:00\+01:00 for/,
    )
    refused(readTime('2027-03-01 10:00', { timeZone: 'Mars/Base' }), /Mars/, /IANA/)
  })

  test('what Date prints is read as what it was', async () => {
    const date = fc.date({
      min: new Date(0),
      max: new Date('2999-12-31T23:59:59Z'),
      noInvalidDate: true,
    })
    const isSame = (one: Date): void =>
      assert.equal(valueOf(readTime(one.toISOString())), one.getTime())
    await fc.assert(fc.property(date, isSame), { numRuns: 500 })
  })

  test('a time in a zone is what the zone shows then', async () => {
    const zones = [
      'Europe/Berlin',
      'America/New_York',
      'Australia/Lord_Howe',
      'Pacific/Apia',
      'Asia/Kolkata',
    ]
    const minute = fc.integer({ min: 0, max: 60 * 24 * 365 * 30 })
    const isSame = (timeZone: string, minutes: number): void => {
      const atMs = Date.UTC(2005, 0, 1) + minutes * 60_000
      const text = new Date(atMs).toLocaleString('sv-SE', { timeZone })
      const read = readTime(text, { timeZone })
      if (read.ok) assert.equal(read.value, atMs, text)
      else assert.match(read.wrong, /twice/)
    }
    await fc.assert(fc.property(fc.constantFrom(...zones), minute, isSame), { numRuns: 500 })
  })

  test('moments may be relative, or numbers whose length says their unit', () => {
    const same: readonly (readonly [string, object])[] = [
      ['now', { delayMs: 0 }],
      ['in 5m', { delayMs: 300_000 }],
      ['+90s', { delayMs: 90_000 }],
      ['5m', { delayMs: 300_000 }],
      ['2h ago', { delayMs: -7_200_000 }],
      ['-2h', { delayMs: -7_200_000 }],
      ['1803895200', { atMs: 1_803_895_200_000 }],
      ['1803895200000', { atMs: 1_803_895_200_000 }],
      ['2027-03-01T10:00:00Z', { atMs: at }],
    ]
    for (const [text, moment] of same) assert.deepEqual(valueOf(readMoment(text)), moment, text)
    refused(readMoment('5'), /not a time/, /5m/)
    refused(readMoment('in 5m ago'), /not a time/, /in 5m/)
    refused(readMoment('tomorrow'), /tomorrow/, /in 5m/)
    refused(readMoment('2027-02-30T10:00:00Z'), /does not exist/, /28 days/)
  })
})

describe('numbers', () => {
  test('are decimal and in their range', () => {
    assert.equal(valueOf(readInteger(' 7 ')), 7)
    assert.equal(valueOf(readNumber('1.5')), 1.5)
    refused(readInteger('3.7', { min: 0, max: 9 }), /not a whole number/, /from 0 to 9/)
    refused(readInteger('12', { min: 0, max: 9 }), /out of range/, /from 0 to 9/)
    for (const text of ['', ' ', '0x10', 'NaN', 'Infinity', '1,5', '1_000']) {
      refused(readNumber(text), /not a number/, /write a number/)
    }
  })
})

test('names are known by any of their spellings, and a slip is told the name it missed', () => {
  const states = ['TASK_STATE_UNSPECIFIED', 'TASK_STATE_DEAD_LETTER', 'TASK_STATE_PENDING'] as const
  for (const text of ['dead-letter', 'DEAD_LETTER', 'deadLetter', 'task_state_dead_letter']) {
    assert.equal(valueOf(readChoice(text, states)), 'TASK_STATE_DEAD_LETTER')
  }
  refused(
    readChoice('pendig', states),
    /pendig/,
    /use DEAD_LETTER, PENDING; did you mean PENDING\?/,
  )
  refused(readChoice('purple', states), /purple/, /PENDING$/)
})

describe('JSON', () => {
  test('keeps every digit, or says that it can not', () => {
    const text = String.raw`{"a": "12345678901234567891 \" 1", "b": [1e300, 9007199254740992]}`
    assert.deepEqual(valueOf(readJson(text)), JSON.parse(text))
    refused(readJson('{"id": -12345678901234567891}'), /-12345678901234567891/, /in quotes/)
    refused(readJson('{"a": "\\\\", "id": 9007199254740993}'), /9007199254740993/, /in quotes/)
    refused(readJson("{'a': 1}"), /not JSON/, /./)
  })
})

test('an empty calendar file is a download that failed, not a calendar without days', () => {
  refused(readIcalText(Buffer.from('\r\n')), /empty/, /fetch the file again/)
})

describe('text', () => {
  const bytes = (text: string, encoding: BufferEncoding): Buffer => Buffer.from(text, encoding)

  test('is read as it was saved, without its byte-order mark', () => {
    assert.equal(valueOf(readText(bytes('\uFEFFZürich', 'utf8'))), 'Zürich')
    assert.equal(valueOf(readText(bytes('\uFEFFZürich', 'utf16le'))), 'Zürich')
    assert.equal(valueOf(readText(bytes('\uFEFFZürich', 'utf16le').swap16())), 'Zürich')
    assert.equal(valueOf(readText(bytes('Zürich', 'utf8'))), 'Zürich')
  })

  test('a calendar is unfolded first, since a fold may split a character', () => {
    assert.equal(valueOf(readIcalText(bytes('Z\xc3\r\n \xbcrich', 'latin1'))), 'Zürich')
  })

  test('what is no UTF-8 is refused with a remedy', () => {
    refused(readText(bytes('a: 1\ncity: Zürich', 'latin1')), /not UTF-8/, /iconv/)
  })
})

test('a date begins with its first instant, also where the clocks change at midnight', () => {
  const cases = [
    ['2025-09-07', 'America/Santiago', '2025-09-07T04:00Z'],
    ['7.9.2025', 'America/Santiago', '2025-09-07T04:00Z'],
    ['2025-11-02', 'America/Havana', '2025-11-02T04:00Z'],
  ] as const
  for (const [text, timeZone, first] of cases) {
    assert.deepEqual(readMoment(text, { timeZone }), {
      ok: true,
      value: { atMs: Date.parse(first) },
    })
  }
  const texts = [
    'Mar 10, 2029',
    '2029-03-10T00:00',
    '2029-03-10Z',
    '2029-02-30',
    '03/04/2029',
    '5m',
  ]
  assert.deepEqual(
    texts.flatMap((text) => readDate(text) ?? []),
    ['2029-03-10'],
  )
})
