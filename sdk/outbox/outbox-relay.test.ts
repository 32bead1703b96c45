// Tests which errors the outbox relay treats as permanent. A failure means that an expired API key
// could make it discard an application's tasks.

import assert from 'node:assert/strict'
import test from 'node:test'
import { SchedulerError } from '../base/errors.ts'
import { createOutboxRelay } from './outbox-relay.ts'

test('the relay rejects a row permanently only if the task itself is at fault (OUTBOX-3)', async () => {
  const codes = [
    'UNAUTHENTICATED',
    'PERMISSION_DENIED',
    'INVALID_ARGUMENT',
    'INTERNAL',
    'NO_LEADER',
  ]
  const refused: string[] = []
  const rows = codes.map((code, id) => ({ id: `${id}`, request_id: code, task: '{"worker":{}}' }))
  const postgres = {
    query: async (text: string, values: readonly unknown[] = []) => {
      if (text.startsWith('update')) refused.push(String(values[0]))
      return { rows: text.startsWith('select') ? rows : [] }
    },
    release: () => {},
  }
  const errors = codes.map((code) => {
    const tryAgain = code === 'NO_LEADER' ? 'yes' : 'no'
    return { error: new SchedulerError(code, 'no', { tryAgain }) }
  })
  const client = { batchCreateTasks: async () => errors }
  const connect = async () => postgres
  const relay = createOutboxRelay({ connect, client, onRefused: () => {} } as never)
  const { left } = await relay.forward()
  assert.deepEqual(refused, ['2'])
  assert.equal(left.length, 4)
})
