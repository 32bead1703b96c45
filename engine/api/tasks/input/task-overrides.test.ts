// Tests overriding a task's target. A failure means that a dead letter that is redriven to another
// URL loses its method, headers or credential, and fails there too. The tests use the real
// services, router, state machine and LevelDB, with a manual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

const webhook = {
  url: 'http://127.0.0.1:9/a',
  method: 'HTTP_METHOD_PUT',
  headers: { 'X-Key': '1', kept: '2' },
  responseBytesMax: 9,
  templatePayload: true,
}

async function triggered(fixture: ScheduleFixture, target: object): Promise<unknown> {
  const overrides = { target }
  const how = { scheduleId: 's', overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL', overrides }
  type Reply = { task: { target: Record<string, Record<string, unknown> | null> } }
  const { task } = await fixture.schedules<Reply>('TriggerSchedule', how)
  return task.target['webhook'] ?? task.target
}

test('a secret or a credential that is not there is told when a task is made', async (t) => {
  // The task would fail when it is due, and that may be in a month.
  const fixture = await ScheduleFixture.start(t)
  const refused = (more: object, field: RegExp): Promise<void> => {
    const target = { webhook: { ...webhook, ...more } }
    const made = fixture.ask('TaskService/CreateTask', { task: { taskId: 'a', target } })
    return assert.rejects(made, field)
  }
  await refused({ credential: 'typo' }, /webhook\.credential: there is no credential "typo"/)
  await refused({ signingSecret: 'typo' }, /webhook\.signing_secret: there is no secret "typo"/)
  const callback = { events: ['CALLBACK_EVENT_SUCCESS'], target: { webhook: { url: webhook.url } } }
  const proven = { ...callback, target: { webhook: { url: webhook.url, credential: 'typo' } } }
  const task = { taskId: 'a', target: { webhook }, callbacks: [callback, proven] }
  const made = fixture.ask('TaskService/CreateTask', { task })
  await assert.rejects(made, /callbacks\[1\]\.target\.webhook\.credential: there is no/)
})

test("a missing secret is refused in an update, an override and a schedule's callback", async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const target = { webhook: { url: webhook.url, signingSecret: 'typo' } }
  const refused = (call: Promise<unknown>, path: string): Promise<void> =>
    assert.rejects(call, new RegExp(`${path}.target.webhook.signing_secret: there is no secret`))

  await fixture.ask('TaskService/CreateTask', { task: { taskId: 'a', target: { webhook } } })
  const update = (...paths: string[]) =>
    fixture.ask('TaskService/UpdateTask', { task: { taskId: 'a', target }, updateMask: { paths } })
  await refused(update(), 'task')
  await refused(update('target.webhook.signing_secret'), 'task')
  await update('target.webhook.url')

  await fixture.run('a', 'FAILED_PERMANENT')
  const redrive = { taskId: 'a', overrides: { target } }
  await refused(fixture.ask('QueueService/RedriveDeadLetter', redrive), 'overrides')

  const callbacks = [{ events: ['CALLBACK_EVENT_CONSECUTIVE_FAILURES'], target }]
  const spec = { cron: ['0 3 * * *'] }
  const schedule = { scheduleId: 's', spec, taskTemplate: { target: { webhook } }, callbacks }
  await refused(fixture.schedules('CreateSchedule', { schedule }), 'schedule.callbacks.0.')
})

test('what an override leaves unset of a target is as it was', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const spec = { cron: ['0 3 * * *'] }
  const schedule = { scheduleId: 's', spec, taskTemplate: { target: { webhook } } }
  await fixture.schedules('CreateSchedule', { schedule })
  const url = 'http://127.0.0.1:9/b'
  assert.partialDeepStrictEqual(await triggered(fixture, { webhook: { url } }), { ...webhook, url })
  const more = { url, method: 'HTTP_METHOD_PATCH', headers: { 'x-key': '3' }, unsigned: true }
  const changed = (await triggered(fixture, { webhook: more })) as { headers: object }
  assert.partialDeepStrictEqual(changed, {
    ...more,
    responseBytesMax: 9,
    templatePayload: true,
    headers: {},
  })
  assert.deepEqual(changed.headers, { kept: '2', 'x-key': '3' })
  const worker = { handler: 'send' }
  assert.partialDeepStrictEqual(await triggered(fixture, { worker }), { worker })
})
