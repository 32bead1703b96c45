// Tests how schedctl prints a task. A failure means that a job which has run steps seems never to
// have started.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CellFormatter, Json } from '../output/output.ts'
import { occurrenceKind } from './schedule-kinds.ts'
import { taskKind } from './task-kinds.ts'

const show = new Proxy({}, { get: () => () => '' }) as CellFormatter

function showAttempts(task: Json): unknown[] {
  const cells = [taskKind, occurrenceKind].map(({ columns }) =>
    columns.find(({ header }) => header === 'ATTEMPTS')?.cell(task, show),
  )
  const detail = taskKind.details?.(task, show).find(([name]) => name === 'attempts')?.[1]
  return [...cells, detail?.split(' ')[0]]
}

test('the attempt of a sleeping job is shown, and a snooze still uses none', () => {
  const [state, steps] = ['TASK_STATE_RETRYING', { totalCount: 2, sleepingCount: 1 }]
  assert.deepEqual(showAttempts({ state, snoozed: true, steps }), ['1', '1', '1'])
  assert.deepEqual(showAttempts({ state, snoozed: true, steps, attemptCount: 1 }), ['2', '2', '2'])
  assert.deepEqual(showAttempts({ state, steps, attemptCount: 1 }), ['1', '1', '1'])
  assert.deepEqual(showAttempts({ state: 'TASK_STATE_CANCELLED', steps }), ['1', '1', '1'])
  assert.deepEqual(showAttempts({ state, snoozed: true }), ['0', '0', '0'])
})
