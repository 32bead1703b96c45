// Tests which refusals of a step are final. A failure means that a job is retried in vain, or becomes
// a dead letter although an operator could have repaired the cause.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '../base/errors.ts'
import { convertRefusal } from './step-errors.ts'
import { InvalidStep } from './step-types.ts'

function refuse(field: string): unknown {
  const details = { tryAgain: 'no', violations: [{ field, description: 'is wrong' }] } as const
  return convertRefusal('paid', new SchedulerError('INVALID_ARGUMENT', field, details))
}

test('a refused step is retried only if an operator can repair its field', () => {
  assert.ok(!(refuse('task.queue') instanceof InvalidStep))
  assert.ok(refuse('signal_until') instanceof InvalidStep)
})
