// Tests the numbers behind a job's charts. A failure means that a task is drawn at the wrong time
// or not at all, or that waiting counts as running.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Task } from '#web/messages'
import { sortIntoSteps } from './job-activity.ts'

const at = (second: number): string => new Date(second * 1_000).toISOString()
const completed = (start: number, end: number): Task => ({
  state: 'TASK_STATE_COMPLETED',
  startTime: at(start),
  endTime: at(end),
})

test('a task counts where it ended, with the duration of its last attempt', () => {
  const tasks: Task[] = [
    completed(8, 11),
    { ...completed(0, 12), started: { sealed: true } },
    { ...completed(0, 35), state: 'TASK_STATE_FAILED', lastStartTime: at(34) },
    { ...completed(0, 36), state: 'TASK_STATE_EXPIRED' },
  ]
  // The last two ended after what the browser takes for the present.
  assert.deepEqual(sortIntoSteps(tasks, 25_000).steps, [
    { startMs: 10_000, counts: { TASK_STATE_COMPLETED: 2 }, durationsMs: [3_000] },
    { startMs: 20_000, counts: {}, durationsMs: [] },
    {
      startMs: 30_000,
      counts: { TASK_STATE_FAILED: 1, TASK_STATE_EXPIRED: 1 },
      durationsMs: [1_000],
    },
  ])
})

test('the steps reach the present, and are few however long ago the job ran', () => {
  for (const nowMs of [1_000, 3_600_000, 366 * 86_400_000]) {
    const { steps, stepMs } = sortIntoSteps([completed(0, 1)], nowMs)
    assert.ok(steps.length <= 92 && (steps.at(-1)?.startMs ?? 0) + stepMs > nowMs, `${nowMs}`)
  }
})
