// Tests the retry policy that a redrive, a rerun or a bulk update gives a task. A failure means that
// a default which nobody has set cuts the new attempts short.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Violations } from '#engine/kernel/violations'
import { toDuration } from '#engine/kernel/wire-time'
import { apiCodec } from '#proto'
import { withPolicy } from './policy-change.ts'
import { parseTaskDefinition } from './task-input.ts'

const codec = apiCodec('Task')
const received = (task: object) => codec.decode(codec.encode(task))

test('a number of attempts removes the default age limit, and no other', () => {
  const findMaxAgeMs = (own: object): number => {
    const task = received({ target: { worker: { handler: 'w' } }, ...own })
    const before = parseTaskDefinition(task, { violations: new Violations(), path: '', nowMs: 0 })
    return withPolicy(before, received({ retryPolicy: { maxAttempts: 500 } })).retry.maxAgeMs
  }
  assert.equal(findMaxAgeMs({}), 0)
  assert.equal(findMaxAgeMs({ retryPolicy: { maxAge: toDuration(60_000) } }), 60_000)
})
