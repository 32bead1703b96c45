// Tests the validation of broker targets. A failure means that a task is accepted whose message can
// never be published, or would act as a command to the broker itself.

import assert from 'node:assert/strict'
import test from 'node:test'
import { Violations } from '#engine/kernel/violations'
import type { WireMessage } from '#engine/kernel/wire-types'
import { checkMessage } from './message-input.ts'

function fieldsOf(message: WireMessage, kinds: Record<string, 'NATS' | 'SQS'> = {}): string[] {
  const violations = new Violations()
  const connections = (id: string) => kinds[id]
  checkMessage(message, { violations, path: '', nowMs: 0, connections })
  return violations.any
    ? violations.toError().violations.map(({ field }) => field.replace('target.queue', ''))
    : []
}

test('a destination fits its connection, and is complete', () => {
  const kinds = { n: 'NATS', s: 'SQS' } as const
  const nats = { subject: 'a.b' }
  assert.deepEqual(fieldsOf({ connection: 'n', nats }, kinds), [])
  assert.deepEqual(fieldsOf({ connection: 's', nats }, kinds), ['.connection'])
  assert.deepEqual(fieldsOf({ connection: 'x', nats }, kinds), ['.connection'])
  assert.deepEqual(fieldsOf({ connection: '', nats }, kinds), ['.connection'])
  assert.deepEqual(fieldsOf({ connection: 'n' }, kinds), [''])
})

test('subjects of the server itself and wildcards are refused', () => {
  const kinds = { n: 'NATS' } as const
  const bad = ['', 'a..b', 'a.*', 'a.>', 'a b', '$JS.API.STREAM.DELETE.orders', '_INBOX.x', '.a']
  for (const subject of bad) {
    const fields = fieldsOf({ connection: 'n', nats: { subject } }, kinds)
    assert.ok(fields.includes('.nats.subject'), subject)
  }
})

test('SQS takes few headers, of its own names, and none that is empty', () => {
  const kinds = { s: 'SQS' } as const
  const sqs = { queueUrl: 'https://sqs.example/1/q' }
  const withHeaders = (headers: Record<string, string>) =>
    fieldsOf({ connection: 's', sqs, headers }, kinds)
  assert.deepEqual(withHeaders({ a: '1', b: '2', c: '3' }), [])
  assert.deepEqual(withHeaders({ a: '1', b: '2', c: '3', d: '4' }), ['.headers'])
  assert.deepEqual(withHeaders({ 'aws.x': '1', b: '' }), ['.headers["aws.x"]', '.headers["b"]'])
})
