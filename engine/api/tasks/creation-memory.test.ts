// Checks that a late retry of a create request does not recreate a deleted task or schedule.
// Otherwise even an at-most-once task could run twice.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const minuteMs = 60_000
const task = { queue: '', target: { webhook: { url: 'https://example.com/hook' } } }

interface Created {
  readonly task: { readonly taskId: string }
  readonly existing: boolean
}

const create = (fixture: ScheduleFixture, requestId: string): Promise<Created> =>
  fixture.ask<Created>('TaskService/CreateTask', { task: { ...task, taskId: 'a' }, requestId })

async function taskCount(fixture: ScheduleFixture): Promise<number> {
  const { tasks } = await fixture.ask<{ tasks: object[] }>('TaskService/ListTasks', {})
  return tasks.length
}

test('TASK-4: a late try of a creation does not bring back a deleted task', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  assert.ok(!(await create(fixture, 'r1')).existing)
  await fixture.run('a', 'SUCCEEDED')
  await fixture.ask('TaskService/DeleteTask', { taskId: 'a' })
  const late = await create(fixture, 'r1')
  assert.deepEqual([late.task.taskId, late.existing], ['a', true])
  assert.equal(await taskCount(fixture), 0)
  // This also holds after a restart, and for a task that was deleted before it ran.
  const later = await fixture.restart({ flush: true })
  assert.ok((await create(later, 'r1')).existing)
  assert.ok(!(await create(later, 'r2')).existing, 'another request makes another task')
  await later.ask('TaskService/DeleteTask', { taskId: 'a', force: true })
  for (const requestId of ['r1', 'r2']) assert.ok((await create(later, requestId)).existing)
  assert.equal(await taskCount(later), 0)
  await later.pass(11 * minuteMs)
  assert.ok(!(await create(later, 'r2')).existing, 'no call lasts so long')
})

test('TASK-4: nor a deleted schedule', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const schedule = { scheduleId: 's', spec: { cron: ['* * * * *'] }, taskTemplate: task }
  type Made = { readonly schedule: { readonly scheduleId: string }; readonly existing: boolean }
  const make = (requestId: string): Promise<Made> =>
    fixture.ask('ScheduleService/CreateSchedule', { schedule, requestId })
  assert.ok(!(await make('r1')).existing)
  await fixture.ask('ScheduleService/DeleteSchedule', { scheduleId: 's' })
  const late = await make('r1')
  assert.deepEqual([late.schedule.scheduleId, late.existing], ['s', true])
  // An update with allowMissing could recreate the schedule in the same way.
  const update = { schedule, allowMissing: true, requestId: 'r3' }
  assert.ok(!(await make('r2')).existing)
  await fixture.pass(11 * minuteMs)
  await fixture.ask('ScheduleService/UpdateSchedule', update)
  await fixture.ask('ScheduleService/DeleteSchedule', { scheduleId: 's' })
  await fixture.ask('ScheduleService/UpdateSchedule', update)
  const read = fixture.ask('ScheduleService/GetSchedule', { scheduleId: 's' })
  await assert.rejects(read, { code: 'SCHEDULE_NOT_FOUND' })
  assert.ok(!(await make('r4')).existing)
})
