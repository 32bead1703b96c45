// A failure means that a job which waits until a date becomes a dead letter in a rolling upgrade.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '../base/errors.ts'
import { convertRefusal } from './step-errors.ts'
import { InvalidStep } from './step-types.ts'

function refuse(field: string): unknown {
  const details = { tryAgain: 'no', violations: [{ field, description: 'is wrong' }] } as const
  return convertRefusal('paid', new SchedulerError('INVALID_ARGUMENT', field, details))
}

test('a wait until a date is retried if a node of 0.11.0 refuses it', () => {
  assert.ok(!(refuse('result') instanceof InvalidStep))
  assert.match(String(refuse('result')), /needs a cluster of 0\.12\.0/)
  assert.ok(refuse('signal_until') instanceof InvalidStep)
})
