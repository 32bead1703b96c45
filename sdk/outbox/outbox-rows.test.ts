// Checks that a payload passes through an outbox row unchanged.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import test from 'node:test'
import * as fc from '../../scripts/testing/fast-check.ts'
import { payloadOf } from '../base/field-codecs.ts'
import type { TaskInput } from '../generated/types.ts'
import { checkLimits, serializeOutboxTask, parseOutboxTask, raiseDueTime } from './outbox-rows.ts'

function sent(task: TaskInput): [hex: string, contentType: string] {
  const { payload, contentType } = payloadOf(task)
  return [Buffer.from(payload).toString('hex'), contentType]
}

const textIn = (row: string): string =>
  Buffer.from(payloadOf(parseOutboxTask(row)).payload).toString()

test('a payload keeps the text of its row (OUTBOX-4)', () => {
  const payloads = [
    '{"account" : 1234567890123456789, "price": 1.10}',
    '1e400',
    'null',
    String.raw`[{"payload": "}],\":\\"}, "\u0000", {"2": 0, "1": 0}]`,
  ]
  for (const payload of payloads) {
    assert.equal(textIn(`{"labels": {"payload": "a"}, "payload" : ${payload} }`), payload)
    assert.equal(textIn(`{"payload":0,"p\\u0061yload":${payload},"queue":"payload"}`), payload)
  }
  assert.equal(parseOutboxTask('{"payload": 1}').contentType, 'application/json')
  assert.equal(parseOutboxTask('{"payload": 1, "contentType": "a/b"}').contentType, 'a/b')
  assert.equal(textIn('{"payloadBase64": "YWJj\\nZA=="}'), 'abcd')
})

test('a payload from the outbox equals the one that createTask would send', async () => {
  const payloads = fc.oneof(
    fc.jsonValue(),
    fc.record({ id: fc.bigInt() }),
    fc.uint8Array(),
    fc.uint8Array().map(({ buffer }) => buffer),
    fc.date({ noInvalidDate: true }),
  )
  const property = fc.property(payloads, (payload) => {
    assert.deepEqual(sent(parseOutboxTask(serializeOutboxTask({ payload }))), sent({ payload }))
  })
  await fc.assert(property)
})

test('a row whose payload is unclear is refused with the field', () => {
  const rows = {
    null: /task: is no JSON object/,
    '[]': /task: is no JSON object/,
    '{"payloadBase64": null}': /payloadBase64: is null/,
    '{"payloadBase64": "\\\\x00ff"}': /payloadBase64: is not base64/,
    '{"payloadBase64": "", "payload": 1}': /two payloads/,
  }
  for (const [row, message] of Object.entries(rows))
    assert.throws(() => parseOutboxTask(row), message)
})

test('the outbox takes the ids that a node takes, as do those of Python and Go', () => {
  const file = new URL(
    '../../test-cluster/interfaces/conformance/vectors/task-ids.json',
    import.meta.url,
  )
  const ids = JSON.parse(readFileSync(file, 'utf8')) as Record<'valid' | 'invalid', string[]>
  for (const taskId of ids.valid) checkLimits({ taskId })
  for (const taskId of ids.invalid) assert.throws(() => checkLimits({ taskId }), /taskId/, taskId)
})

test("a row holds Temporal's times and durations as milliseconds", () => {
  const at = Temporal.ZonedDateTime.from('2030-01-01T01:00[Europe/Berlin]')
  const retry = { waitsMs: [Temporal.Duration.from('PT1S') as never] }
  const row = parseOutboxTask(serializeOutboxTask({ at, retry }))
  assert.deepEqual(row, { at: Date.UTC(2030, 0), retry: { waitsMs: [1_000] } })
})

test('a due time before 2000 is refused before the commit, but a committed row still runs', () => {
  assert.throws(() => checkLimits({ at: new Date(0) }), /at: is before the year 2000/)
  assert.deepEqual(raiseDueTime({ at: 0 }), { at: Date.UTC(2000, 0) })
})

test('a row that is already queued with zero attempts inherits them, and is not stranded', () => {
  const { retry } = parseOutboxTask('{"retry": {"maxAttempts": 0, "maxAgeMs": 5000}}')
  assert.deepEqual(retry, { maxAgeMs: 5_000 })
})
