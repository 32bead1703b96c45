// Tests the configurable payload limit. A failure means that an allowed payload is rejected, or
// that a task cannot be updated through a node with a lower limit than the node that accepted it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { apiLimits } from '#proto'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

const usual = apiLimits.payloadBytesDefaultMax
const most = apiLimits.payloadBytesMax
const target = { webhook: { url: 'https://receiver.example/' } }
const bytes = (length: number): Buffer => Buffer.alloc(length, 'a')
const tooLong = {
  code: 'INVALID_ARGUMENT',
  message: /payload: has \d+ bytes.*tasks\.payloadBytesMax/,
}
const delay = { seconds: '60' }

test('a longer payload is taken where an operator allows it', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const payload = bytes(usual + 1)
  const ways: readonly (readonly [string, (id: string) => object])[] = [
    ['TaskService/CreateTask', (taskId) => ({ task: { taskId, target, payload, delay } })],
    [
      'ScheduleService/CreateSchedule',
      (scheduleId) => ({
        schedule: {
          scheduleId,
          spec: { intervals: [{ every: { seconds: '3600' } }] },
          taskTemplate: { target, payload },
        },
      }),
    ],
    [
      'ScheduleService/TriggerSchedule',
      () => ({ scheduleId: 'plain', overrides: { payload, overridePayload: true } }),
    ],
  ]
  await fixture.schedules('CreateSchedule', {
    schedule: {
      scheduleId: 'plain',
      spec: { intervals: [{ every: { seconds: '3600' } }] },
      taskTemplate: { target },
    },
  })
  for (const [method, request] of ways) {
    fixture.payloadBytesMax = usual
    await assert.rejects(fixture.ask(method, request('a')), tooLong, method)
    fixture.payloadBytesMax = usual + 1
    await fixture.ask(method, request('a'))
  }
  fixture.payloadBytesMax = most
  const beyond = { taskId: 'b', target, payload: bytes(most + 1) }
  const is = `has ${most + 1} bytes, at most ${most}`
  await assert.rejects(fixture.ask('TaskService/CreateTask', { task: beyond }), {
    message: `task.payload: ${is}: store it elsewhere and send a reference`,
  })
})

test('what one node took in can be changed on another that allows less', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  fixture.payloadBytesMax = most
  const payload = bytes(most)
  await fixture.ask('TaskService/CreateTask', { task: { taskId: 'a', target, payload, delay } })
  const schedule = {
    scheduleId: 'a',
    spec: { intervals: [{ every: { seconds: '3600' } }] },
    taskTemplate: { target, payload },
  }
  await fixture.schedules('CreateSchedule', { schedule })
  fixture.payloadBytesMax = usual
  const update = (task: object): Promise<object> =>
    fixture.ask('TaskService/UpdateTask', { task: { taskId: 'a', ...task } })
  await update({ labels: { team: 'billing' } })
  await fixture.schedules('UpdateSchedule', {
    schedule: { scheduleId: 'a', description: 'hourly' },
    updateMask: { paths: ['description'] },
  })
  await update({ payload: bytes(usual) })
  await assert.rejects(update({ payload: bytes(usual + 1) }), tooLong)
})
