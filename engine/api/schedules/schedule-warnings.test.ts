// Tests the warnings about schedules that skip months. A failure means that a monthly bill could
// silently go out only seven times a year, or that valid schedules cause needless warnings.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { zoneOf } from '#engine/schedule/index'
import { parseRrule } from '#engine/schedule/rrule-syntax'
import { checkZoneAbbreviation, apiCodec, readTime } from '#proto'
import { scheduleWarnings } from './schedule-warnings.ts'

function doubtOf(spec: object, anchor = '2027-01-15T09:00Z'): string {
  const codec = apiCodec('Schedule')
  const message = codec.decode(codec.encode({ spec }))
  return scheduleWarnings('s', { message, anchorMs: Date.parse(anchor) })[0]?.message ?? ''
}

test('months without a run are named, with the remedy', () => {
  const five = /day 31 \(February, April, June, September, November\)/
  assert.match(doubtOf({ cron: ['0 9 31 * *'] }), five)
  assert.match(doubtOf({ cron: ['0 9 30,31 * *'] }), /\(February\).*short_months to LAST_DAY/)
  assert.equal(doubtOf({ cron: ['0 9 31 * *'], shortMonths: 'SHORT_MONTHS_SKIP' }), '')
  assert.match(doubtOf({ rrules: ['FREQ=MONTHLY;BYMONTHDAY=29'] }), /except in leap years/)
  const inTokyo = { rrules: ['FREQ=MONTHLY'], timeZone: 'Asia/Tokyo' }
  assert.match(doubtOf(inTokyo, '2027-01-30T20:00Z'), five)
  assert.match(doubtOf({ rrules: ['FREQ=MONTHLY;INTERVAL=3'] }, '2027-01-31T09:00Z'), /\(April\)/)
  assert.throws(() => parseRrule('RSCALE=GREGORIAN;FREQ=MONTHLY;SKIP=BACKWARD'), /short_months/)
})

test('definitions that miss no month give no warning', () => {
  for (const cron of ['30 9 * * *', '0 9 28-31 * *', '0 9 31 1,7 *', '0 9 29 2 *', '30 9 L * *']) {
    assert.equal(doubtOf({ cron: [cron] }), '', cron)
  }
  for (const rule of ['BYMONTHDAY=31,-1;BYSETPOS=1', 'INTERVAL=6', 'BYDAY=-1FR']) {
    assert.equal(doubtOf({ rrules: [`FREQ=MONTHLY;${rule}`] }, '2027-01-31T09:00Z'), '', rule)
  }
})

test('a rule that takes its minute or second from the creation says at which time it runs', () => {
  const doubt = (parts: string, anchor = '2027-01-15T14:45:28Z', timeZone = ''): string =>
    doubtOf({ rrules: [`FREQ=DAILY${parts}`], timeZone }, anchor)
  assert.match(doubt(';BYHOUR=9'), /at 09:45:28.*add ;BYMINUTE=0;BYSECOND=0$/)
  assert.match(doubt(';BYHOUR=9;BYMINUTE=30'), /at 09:30:28.*add ;BYSECOND=0$/)
  assert.match(doubt(';BYHOUR=9', '2027-01-15T09:00Z', 'Asia/Kolkata'), /09:30:00.* ;BYMINUTE=0$/)
  assert.equal(doubt(';BYHOUR=9;BYMINUTE=0;BYSECOND=0'), '')
  assert.equal(doubt(';BYHOUR=9', '2027-01-15T00:00Z'), '')
  assert.equal(doubt(''), '')
})

test('a rule that counts from within a second says that it loses its first run', () => {
  const doubt = (rule: string, start: string): string =>
    doubtOf({ rrules: [rule], startTime: toTimestamp(Date.parse(start)) }, start)
  const within = '2027-01-15T14:45:28.123Z'
  assert.match(doubt('FREQ=MONTHLY', within), /just before start_time.*whole second$/)
  assert.match(doubt('FREQ=MONTHLY;BYMONTHDAY=15', within), /just before start_time/)
  assert.equal(doubt('FREQ=MONTHLY', '2027-01-15T14:45:28Z'), '')
  assert.equal(doubt('FREQ=MONTHLY;BYMONTHDAY=20', within), '')
  assert.equal(doubt('FREQ=DAILY;BYHOUR=9;BYMINUTE=0;BYSECOND=0', within), '')
  // Without a start, the rule counts from its creation, at which nobody expects a run.
  assert.equal(doubtOf({ rrules: ['FREQ=MONTHLY'] }, within), '')
})

test('an abbreviation is said to stand for the zone that it is evaluated in', () => {
  for (const name of ['bst', 'AST', 'CST', 'IST', 'NST', 'SST']) {
    const meant = checkZoneAbbreviation(name)?.wrong.split(' ').at(-1) ?? ''
    assert.equal(zoneOf(name), zoneOf(meant), name)
  }
  assert.equal(readTime('2027-07-01 09:00', { timeZone: 'BST' }).ok, false)
  assert.match(doubtOf({ timeZone: 'EST' }), /no daylight saving time.*New_York/)
  for (const timeZone of ['UTC', 'CET', 'Europe/London']) assert.equal(doubtOf({ timeZone }), '')
})
