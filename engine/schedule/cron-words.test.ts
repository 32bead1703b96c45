// Checks that the English description of a cron expression names the times at which it really runs.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import * as fc from '#fast-check'
import { describeCronExpression } from './cron-words.ts'
import { compileSpec, SpecError } from './index.ts'
import { searchNearestWeekday } from './testing/oracle.ts'

const examples = {
  '0 2 * * *': 'every day at 02:00',
  '30 9,17 * * MON-FRI': 'Monday to Friday at 09:30 and 17:30',
  '@weekends': 'every Saturday and Sunday at 00:00',
  '@yearly': 'on day 1 of January at 00:00',
  '@hourly': 'every hour',
  '*/15 9-17 * * 1-5': 'every 15 minutes from 09:00 to 17:45, Monday to Friday',
  '*/25 * * * *': 'every hour at minutes 0, 25 and 50',
  '5 */2 * * *': 'every 2 hours at minute 5',
  '0 */5 * * *': 'at 00:00, 05:00, 10:00, 15:00 and 20:00',
  '*/10 * * * * *': 'every 10 seconds',
  '0 0 13 * FRI': 'on day 13 of every month and also every Friday at 00:00',
  '0 0 */10 * FRI': 'on days 1, 11, 21 and 31 of every month if that is Friday at 00:00',
  '0 0 1-31 * FRI': 'every day at 00:00',
  '0 18 15,L 3-5 *': 'on day 15 and the last day of March to May at 18:00',
  '0 9 15W,LW * *': 'on the weekday nearest day 15 and the last weekday of every month at 09:00',
  '0 8 * * MON#2': 'on the second Monday of every month at 08:00',
  '30 0 8 ? JAN FRIL 2030-2040': 'on the last Friday of January at 08:00:30, in 2030 to 2040',
}

test('usual and unusual expressions in words', () => {
  for (const [text, words] of Object.entries(examples))
    assert.equal(describeCronExpression(text, 'id'), words)
})

const weekdays = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday'.split(' ')
const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')
const ordinals = ['first', 'second', 'third', 'fourth', 'fifth']
const dayMs = 86_400_000

/** Whether a list such as `1 to 7 and 15` has the value. */
function has(list: string, value: number, valueOf: (item: string) => number = Number): boolean {
  return list.split(/, | and | or /).some((item) => {
    const [first = '', last = first] = item.split(' to ')
    return value >= valueOf(first) && value <= valueOf(last)
  })
}

/** Reads words about days as a person would, without the code under test. */
function isDayOf(words: string, date: Date): boolean {
  const day = date.getUTCDate()
  const isMonthOver = (days: number): boolean =>
    new Date(date.getTime() + days * dayMs).getUTCMonth() !== date.getUTCMonth()
  const weekday = (date.getUTCDay() + 6) % 7
  const isWeekday = (list: string): boolean =>
    list.split(/, | and | or /).some((item) => {
      const [, which, name = ''] = /^(?:the (\w+) )?(.*)$/.exec(item) ?? []
      const isNth = which === 'last' ? isMonthOver(7) : which === ordinals[((day - 1) / 7) | 0]
      return (which === undefined || isNth) && has(name, weekday, (one) => weekdays.indexOf(one))
    })
  return words.split(' and also ').some((clause) => {
    const parts = /^(?:on |every )?(.*?)(?: (?:of|in) (.*?))?(?: if that is (.*))?$/.exec(clause)
    const [, what = '', when = 'every month', condition] = parts ?? []
    const monthOf = (name: string): number => months.indexOf(name.slice(0, 3))
    if (when !== 'every month' && !has(when, date.getUTCMonth(), monthOf)) return false
    if (condition !== undefined && !isWeekday(condition)) return false
    for (const [, near] of what.matchAll(/weekday nearest day (\d+)|last weekday/g)) {
      const named = near === undefined ? 'L' : Number(near)
      if (day === searchNearestWeekday(date.getUTCFullYear(), date.getUTCMonth() + 1, named))
        return true
    }
    if (what === 'day' || (what.endsWith('the last day') && isMonthOver(1))) return true
    return /^days? /.test(what) ? has(what.replace(/^days? /, ''), day) : isWeekday(what)
  })
}

/** Interprets a description of times of day, without the code under test. */
function timesOf(words: string): (second: number) => boolean {
  const secondOf = (clock: string): number =>
    clock.split(':').reduce((sum, part, at) => sum + Number(part) * 60 ** (2 - at), 0)
  const windows = [...words.matchAll(/(\d\d:[\d:]+)(?: to (\d\d:[\d:]+))?/g)].map(
    ([, from = '', to = from]) => [secondOf(from), secondOf(to)] as const,
  )
  const isInWindow = (at: number): boolean =>
    windows.length === 0 || windows.some(([from, to]) => at >= from && at <= to)
  if (/^at \d\d:/.test(words)) return isInWindow
  const rule = (unit: string) => ({
    listed: new RegExp(`(?:at|in) ${unit}s? (\\d+(?:(?:, | and | to )\\d+)*)`).exec(words)?.[1],
    step: new RegExp(`every (\\d+ )?${unit}`).exec(words)?.[0].replace(/\D/g, ''),
  })
  const [second, minute, hour] = [rule('second'), rule('minute'), rule('hour')]
  const matches = ({ listed, step }: typeof second, value: number, otherwise: boolean): boolean => {
    if (listed !== undefined) return has(listed, value)
    return step === undefined ? otherwise : value % Number(step || 1) === 0
  }
  return (at) =>
    isInWindow(at) &&
    matches(hour, Math.floor(at / 3_600), true) &&
    matches(minute, Math.floor(at / 60) % 60, second.step !== undefined || at % 3_600 < 60) &&
    matches(second, at % 60, at % 60 === 0)
}

/** The first time that the words name after `afterMs`, if it comes by `untilMs`. */
function nextByWords(words: string, afterMs: number, untilMs: number): number | undefined {
  const [, rest = '', years] = /^(.*?)(?:, in (\d{4}.*))?$/.exec(words) ?? []
  const isRepeated = /^(at |every (\d|second|minute|hour))/.test(rest)
  const [, repeat = '', after = 'every day'] =
    /^(.*?)(?:, ([A-Z].*|on .*|every .*))?$/.exec(rest) ?? []
  const [, before = '', listed = ''] = /^(.*) (at .*)$/.exec(rest) ?? []
  const isTime = timesOf(isRepeated ? repeat : listed)
  for (let atMs = afterMs - (afterMs % dayMs); atMs <= untilMs; atMs += dayMs) {
    const date = new Date(atMs)
    if (years !== undefined && !has(years, date.getUTCFullYear())) continue
    if (!isDayOf(isRepeated ? after : before, date)) continue
    for (let second = Math.max(0, (afterMs - atMs) / 1_000 + 1); second < 86_400; second += 1) {
      if (isTime(second)) return atMs + second * 1_000
    }
  }
  return undefined
}

function field(min: number, max: number, ...special: string[]): fc.Arbitrary<string> {
  const value = fc.integer({ min, max })
  const range = fc.tuple(value, value).map((ends) => ends.sort((a, b) => a - b).join('-'))
  const step = fc.tuple(fc.oneof(fc.constant('*'), range, value), fc.integer({ min: 2, max: 6 }))
  const item = fc.oneof(
    value,
    range,
    step.map((parts) => parts.join('/')),
  )
  const items = fc.array(item, { minLength: 1, maxLength: 3 }).map((all) => all.join())
  return fc.oneof(fc.constantFrom('*', '*', String(min), 'H', 'H/3', ...special), items)
}

const expression = fc
  .tuple(
    fc.oneof(fc.constant('0'), field(0, 59)),
    field(0, 59),
    field(0, 23),
    field(1, 31, '?', 'L', '10,L', '*/2,L', '1-31', '1W', 'LW', '5,31W,L', '*/9,15W,LW'),
    fc.oneof(fc.constant('*'), field(1, 12)),
    field(0, 7, '?', '5L', '1L,3L', '2,6L', '*/2,1L', 'MON#2', '0#5', '0-6', 'FRI-SUN'),
    fc.constantFrom('', '', '', '2031', '2030-2033,2036'),
  )
  .map((fields) => fields.join(' '))

function evaluatorOf(text: string) {
  const none = { intervals: [], times: [], excludeCron: [], excludeTimes: [] }
  const always = { startMs: undefined, endMs: undefined, timeZone: 'UTC' }
  try {
    return compileSpec({ ...none, ...always, cron: [text], gap: 'SKIP', overlap: 'FIRST' }, 'id')
  } catch (error) {
    if (error instanceof SpecError) return undefined
    throw error
  }
}

test('CRON-2: whoever follows the words arrives at the times of the evaluator', async () => {
  const fromMs = Date.UTC(2030, 0)
  const offsets = fc.array(fc.nat(2 * 365 * 86_400), { minLength: 3, maxLength: 3 })
  const property = fc.property(expression, fc.noBias(offsets), (text, seconds) => {
    const evaluator = evaluatorOf(text)
    fc.pre(evaluator !== undefined)
    const words = describeCronExpression(text, 'id')
    for (const second of seconds) {
      let afterMs: number | undefined = fromMs + second * 1_000
      for (let run = 0; run < 3 && afterMs !== undefined; run += 1) {
        const nextMs: number | undefined = evaluator.next(afterMs)
        assert.equal(nextByWords(words, afterMs, nextMs ?? afterMs + 400 * dayMs), nextMs, words)
        afterMs = nextMs
      }
    }
  })
  await fc.assert(property, { numRuns: 150 })
})
