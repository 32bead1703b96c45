// Compares translated expressions with independent libraries. If a test in here breaks, an imported
// schedule runs at other times than its original.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CronExpressionParser } from 'cron-parser'
import { Cron } from 'croner'
import * as fc from '#fast-check'
import { type Dialect, dialects, translateCron } from './foreign-cron.ts'
import { nextTimes } from './report.ts'

const fromMs = Date.UTC(2027, 0, 1, 0, 0, 0, 500)
const timesCount = 8
const translated = (text: string, dialect: Dialect) => translateCron(text.split(' '), dialect, [])
const ours = (text: string, dialect: Dialect): number[] =>
  nextTimes({ ...translated(text, dialect), timeZone: 'UTC' }, fromMs, timesCount)

function field(min: number, max: number): fc.Arbitrary<string> {
  const value = fc.integer({ min, max })
  const step = fc.integer({ min: 2, max: Math.min(max, 20) })
  const range = fc.tuple(value, value).map(([a, b]) => `${Math.min(a, b)}-${Math.max(a, b)}`)
  return fc.oneof(
    fc.constant('*'),
    fc.uniqueArray(value, { minLength: 1, maxLength: 3 }).map((values) => values.join()),
    range,
    fc.tuple(fc.oneof(fc.constant('*'), range), step).map((parts) => parts.join('/')),
  )
}

const time = [field(0, 59), field(0, 23)] as const
const fiveFields = fc.tuple(...time, field(1, 28), field(1, 12), field(0, 6))
const runs = { numRuns: 150 }

const ofCroner = (text: string, options: object): number[] =>
  new Cron(text, { utcOffset: 0, ...options }).nextRuns(timesCount, new Date(fromMs)).map(Number)

test('IMPORT-1: a crontab has the times that croner finds', async () => {
  const property = fc.property(fiveFields, (fields) => {
    const domAndDow = [fields[2], fields[4]].some((one) => one.startsWith('*'))
    const text = fields.join(' ')
    assert.deepEqual(ours(text, dialects.vixie), ofCroner(text, { domAndDow }))
  })
  await fc.assert(property, runs)
})

test('a pattern of BullMQ has the times that its own parser finds', async () => {
  const property = fc.property(fiveFields, (fields) => {
    const text = fields.join(' ')
    const parsed = CronExpressionParser.parse(text, { tz: 'UTC', currentDate: new Date(fromMs) })
    assert.deepEqual(
      ours(text, dialects.bullmq),
      parsed.take(timesCount).map((at) => at.getTime()),
    )
  })
  await fc.assert(property, runs)
})

test('a step in the hours of BullMQ meets a change of clocks as in its own parser', () => {
  const timeZone = 'Europe/Berlin'
  for (const text of ['30 */2 * * *', '30 * * * *', '30 2 * * *']) {
    for (const day of ['2027-03-27T20:00Z', '2027-10-30T20:00Z']) {
      const currentDate = new Date(day)
      const parsed = CronExpressionParser.parse(text, { tz: timeZone, currentDate })
      assert.deepEqual(
        nextTimes({ ...translated(text, dialects.bullmq), timeZone }, +currentDate, timesCount),
        parsed.take(timesCount).map((at) => at.getTime()),
        `${text} from ${day}`,
      )
    }
  }
})

test('the forms in which dialects differ', () => {
  const cases = [
    ['vixie', '*/90 0 * * fri-sun', '0 0 * * SUN,FRI-SAT'],
    ['vixie', '0 2-6/2 * * *', '0 2,4,6 * * *'],
    ['vixie', '0 0 1-31 * 1', '0 0 * * *'],
    ['kubernetes', '0 0 */10 * 1', '0 0 1,11,21,31 * MON'],
    ['kubernetes', '0 0 ? * 1/2', '0 0 * * MON,WED,FRI'],
    ['quartz', '0 0 22-2 ? NOV-FEB 6-2', '0 0-2,22-23 * 1-2,11-12 SUN-MON,FRI-SAT'],
    ['quartz', '0 0 0 ? * 1/2', '0 0 * * SUN,TUE,THU,SAT'],
    ['quartz', '5 /20 0 ? * 2#1 2031', '5 0,20,40 0 * * MON#1 2031'],
    ['quartz', '0 0 0 15W * ?', '0 0 15W * *'],
    ['eventbridge', '0 9 LW * ?', '0 9 LW * *'],
    ['quartz', '0 0 0 L * ?', '0 0 L * *'],
    ['quartz', '0 0 0 ? * L', '0 0 * * SAT'],
  ] as const
  for (const [name, text, cron] of cases)
    assert.deepEqual(translated(text, dialects[name]), { cron })
  const refused = [
    ['vixie', '0 22-2 * * *', /backwards/],
    ['vixie', '0~30 0 * * *', /random/],
    ['vixie', '0 0 L * *', /not a valid/],
    ['bullmq', '0 0 */1 * 1', /BullMQ 5/],
    ['bullmq', '0 0 1 * */1', /BullMQ 5/],
    ['posix', '0 0 */2 * 1', /AND or OR/],
    ['quartz', '0 0 0 L-2W * ?', /L-2W/],
    ['bullmq', '0 0 15W * *', /15W/],
    ['quartz', '0 0 0 ? * 0', /not a valid/],
    ['quartz', '0 0 0 1 * 2', /both/],
  ] as const
  for (const [name, text, why] of refused)
    assert.throws(() => translated(text, dialects[name]), why)
})
