// Tests how the SDK converts schedules. A failure means that a schedule is returned with a value
// that its type does not allow, or that an option is silently dropped.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { scheduleOf, wireScheduleOf } from './schedule-codec.ts'
import type { TaskTemplate } from './schedule-types.ts'
import { unset } from '../base/wire-values.ts'

test('policies that a response omits are the defaults', () => {
  const { catchup, overlap, timeZone } = scheduleOf(unset('Schedule'))
  assert.deepEqual([catchup.mode, overlap, timeZone], ['ONCE', 'SKIP', 'UTC'])
})

test('a template that was read can be written back, but not with options of single tasks', () => {
  const target = { ...unset('Target'), worker: { ...unset('WorkerTarget'), handler: 'bill' } }
  const taskTemplate = { ...unset('TaskTemplate'), target }
  const { task } = scheduleOf({ ...unset('Schedule'), taskTemplate })
  const write = (more: object) =>
    wireScheduleOf({ cron: '@daily', task: { ...task, ...more } as TaskTemplate })
  assert.equal(write({ dedupe: undefined }).taskTemplate?.target?.worker?.handler, 'bill')
  assert.throws(() => write({ orderingKey: 'a' }), /task\.orderingKey: applies only to a single/)
  assert.throws(() => write({ jitter: { maxMs: 1_000 } }), /task\.jitter: applies only to a single/)
})
