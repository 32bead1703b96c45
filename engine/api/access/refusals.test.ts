// Tests how rejected callers are counted and logged. A failure means that guessed or revoked keys
// go unnoticed, flood the log, or appear in it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { Refusals } from './refusals.ts'

test('refused callers are counted, and logged throttled and without their key', () => {
  const clock = new FrozenClock()
  const lines: Readonly<Record<string, unknown>>[] = []
  const refusals = new Refusals({ clock, warn: (_, fields) => lines.push(fields) })
  const authorization = `Bearer schedd_${'a'.repeat(16)}_${'b'.repeat(43)}`
  const call = { path: 'TaskService/GetTask', peer: '10.0.0.9:4000', proof: { authorization } }
  const unknown = new SchedulerError('UNAUTHENTICATED', 'this API key is not known')
  for (let i = 0; i < 3; i += 1) refusals.record(unknown, call)
  refusals.record(new SchedulerError('PERMISSION_DENIED', 'no'), call)
  refusals.record(new SchedulerError('RESOURCE_NOT_FOUND', 'no'), call)
  assert.deepEqual(refusals.counts, { unknown: 3, forbidden: 1 })
  const { path, peer } = call
  const first = { path, peer, key: 'a'.repeat(16), why: unknown.message }
  assert.deepEqual(lines, [first])
  clock.pass(10_000)
  refusals.record(unknown, call)
  assert.deepEqual(lines[1], { ...first, othersSince: 3 })
})
