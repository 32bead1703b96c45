// Tests the API of a cluster with a nearly full disk. A failure means that some call can still fill
// the disk, or that a call which adds nothing is refused.

import assert from 'node:assert/strict'
import test from 'node:test'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
const schedule = { scheduleId: 's', spec: { cron: ['0 * * * *'] }, taskTemplate: { target } }

test('a full disk refuses what adds work, and nothing else', async (t) => {
  const f = await ScheduleFixture.start(t)
  const accepted = Object.entries({
    'TaskService/CreateTask': { task: { taskId: 'a', target }, requestId: 'a' },
    'TaskService/BatchCreateTasks': { tasks: [{ taskId: 'b', target }], requestId: 'b' },
    'TaskService/CreateGroup': { task: { taskId: 'g', target }, leaveOpen: true, requestId: 'g' },
    'ScheduleService/CreateSchedule': { schedule, requestId: 's' },
  })
  for (const [path, request] of accepted) await f.ask(path, request)
  f.fullNode = 2
  const seconds = Math.floor(f.nowMs / 1_000)
  const range = { startTime: { seconds: seconds - 7_200 }, endTime: { seconds } }
  const refused = Object.entries({
    'TaskService/CreateTask': { task: { target } },
    'TaskService/BatchCreateTasks': { tasks: [{ target }] },
    'TaskService/CreateGroup': { task: { target }, leaveOpen: true },
    'TaskService/AddChildren': { taskId: 'g', children: [{ name: 'c', task: { target } }] },
    'TaskService/UpdateTask': { task: { taskId: 'a', payload: Buffer.alloc(9) } },
    'ScheduleService/CreateSchedule': { schedule: { ...schedule, scheduleId: 'new' } },
    'OperationService/UndeleteTasks': { records: [Buffer.alloc(1)] },
    'ScheduleService/TriggerSchedule': { scheduleId: 's' },
    'ScheduleService/BackfillSchedule': { scheduleId: 's', ...range },
  })
  const error = { code: 'OVERLOADED', metadata: { limit: 'disk_space', node: '2' } }
  for (const [path, request] of refused) await assert.rejects(f.ask(path, request), error)
  // A client that has lost its answer must still learn that its request succeeded.
  for (const [path, request] of accepted) await f.ask(path, request)
  await f.run('b', 'SUCCEEDED')
  await f.ask('TaskService/AddChildren', { taskId: 'g', seal: true })
  await f.ask('TaskService/CancelTask', { taskId: 'a' })
  await f.ask('TaskService/DeleteTask', { taskId: 'a' })
  f.fullNode = undefined
  await f.ask('TaskService/CreateTask', { task: { target } })
})
