// Tests the dashboard's formatting of times and payloads. A failure means that the dashboard shows
// a wrong time, or sends another one than was written.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mergeSteps } from '../charts/activity-steps.ts'
import * as format from './format.ts'
import { specText, targetText } from './format.ts'
import { linkTo, parseRoute } from '../browser/route.ts'

test('spans have at most two units and are never longer than they are', () => {
  const told = [0, 999, 1_500, 10_999, 61_000, 3_600_000, 3_661_000, 90_061_000].map(
    format.formatSpan,
  )
  const expected = ['0 ms', '999 ms', '1.5 s', '10 s', '1 min 1 s', '1 h', '1 h 1 min', '1 d 1 h']
  assert.deepEqual(told, expected)
  const now = Date.parse('2027-01-01T00:00:00Z')
  assert.equal(format.fromNow('2027-01-01T00:00:12Z', now), 'in 12 s')
  assert.equal(format.fromNow('2026-12-31T23:57:00Z', now), '3 min ago')
  assert.equal(format.fromNow('2027-01-01T00:25:43Z', now), 'in 25 min')
  assert.equal(format.fromNow('2026-12-31T23:59:53.900Z', now), '6 s ago')
})

test('payloads come back as they were written, whatever they are', () => {
  assert.equal(format.payload(format.toBase64('{"name":"Zoë"}')), '{\n  "name": "Zoë"\n}')
  for (const number of ['9007199254740993', '10.50', '1e400', '-0']) {
    assert.equal(format.payload(format.toBase64(`{"n":${number}}`)), `{\n  "n": ${number}\n}`)
  }
  const nested = { a: [1, {}, [], { 'b:"': '{, }\\' }], c: null }
  const spaced = JSON.stringify(nested, null, '\t')
  assert.equal(format.payload(format.toBase64(spaced)), JSON.stringify(nested, null, 2))
  assert.equal(format.payload(format.toBase64('no json')), 'no json')
  assert.equal(format.payload(btoa('\u00ff\u00fe\u0000')), '3 B of binary data')
  assert.equal(format.payload(undefined), '')
})

test('words, counts and sizes', () => {
  assert.equal(format.formatEnum('END_REASON_MAX_ATTEMPTS', 'END_REASON'), 'max attempts')
  assert.equal(format.formatEnum('END_REASON_UNSPECIFIED', 'END_REASON'), '')
  assert.deepEqual(['9999', '12345', '2500000'].map(format.shortCount), ['9,999', '12.3K', '2.5M'])
  assert.deepEqual([512, 1_536, 20 << 20].map(format.bytes), ['512 B', '1.5 KiB', '20 MiB'])
})

test('an address leads back to where it was taken', () => {
  const route = parseRoute('#/shop/tasks/a%2Fb%40c?states=FAILED')
  const { namespace, page, id, query } = route
  assert.deepEqual(
    [namespace, page, id, { ...query }],
    ['shop', 'tasks', 'a/b@c', { states: 'FAILED' }],
  )
  assert.equal(linkTo(route, route), '#/shop/tasks/a%2Fb%40c?states=FAILED')
  assert.equal(linkTo(route, { page: 'queues' }), '#/shop/queues')
  assert.equal(parseRoute('').page, 'overview')
})

test('times of schedules are what was written', () => {
  const zone = 'Europe/Zurich'
  assert.equal(specText({ cron: ['0 2 * * *'], timeZone: zone }), `0 2 * * * (${zone})`)
  assert.equal(specText({ intervals: [{ every: '300s' }] }), 'every 5 min')
})

test('where a task goes', () => {
  assert.equal(targetText({ webhook: { url: 'https://a.example/b' } }), 'a.example/b')
  assert.equal(targetText({ worker: {} }), 'worker')
  assert.equal(targetText({ queue: { connection: 'main', kafka: { topic: 'jobs' } } }), 'main jobs')
})

test('steps that were counted further take the place of what was known of them', () => {
  const step = (second: number, startedCount: string) => {
    return { startTime: `2027-01-01T00:00:${second}Z`, startedCount }
  }
  const known = [step(10, '1'), step(20, '1'), step(30, '1')]
  const merged = mergeSteps(known, [step(20, '5'), step(30, '6'), step(40, '7')])
  assert.deepEqual(
    merged.map(({ startedCount }) => startedCount),
    ['1', '5', '6', '7'],
  )
})

test('a payload of 256 KiB is encoded whole', () => {
  const text = 'é'.repeat(128 * 1024)
  assert.equal(format.toBase64(text), Buffer.from(text).toString('base64'))
})

test('a small rate is not shown as 0', () => {
  assert.deepEqual([0.0003, 0, 1_250.5].map(format.formatRate), ['0.0003', '0', '1,250.5'])
})
