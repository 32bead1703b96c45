// Tests how apply treats the states of resources. A failure means that applying an export lifts a
// pause, drain or limit, or that one finished schedule blocks a deployment. The tests use the real
// services, router, state machine and LevelDB, with a manual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { type MessageOutputs, toJson } from '#proto'
import {
  apply,
  exportAllPages,
  summarizeChanges,
  collectInvalidFields,
} from '../testing/config-fixture.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
const schedule = (scheduleId: string, spec: object, more: object = {}) => ({
  schedule: { scheduleId, spec, taskTemplate: { target }, ...more },
})
const daily = { cron: ['0 3 * * *'] }

const stateOf = async (fixture: ScheduleFixture, scheduleId: string): Promise<string> => {
  const request = { scheduleId }
  const answer = await fixture.schedules<{ schedule: MessageOutputs['Schedule'] }>(
    'GetSchedule',
    request,
  )
  return answer.schedule.state.replace('SCHEDULE_STATE_', '')
}

test('a schedule that is over keeps no other from being applied', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const past = schedule('past', { times: [toTimestamp(fixture.nowMs - 1_000)] })
  const changes = await apply(fixture, [past, schedule('daily', daily)])
  assert.deepEqual(summarizeChanges(changes), ['past NONE', 'daily CREATE'])
  assert.match(changes[0]?.warnings[0] ?? '', /no future runs/)
  const soon = schedule('soon', { times: [toTimestamp(fixture.nowMs + 1_000)] })
  assert.deepEqual(summarizeChanges(await apply(fixture, [soon])), ['soon CREATE'])
  await fixture.pass(2_000)
  assert.equal(await stateOf(fixture, 'soon'), 'COMPLETED')
  assert.deepEqual(summarizeChanges(await apply(fixture, [soon])), ['soon NONE'])
  const told2 = { schedule: { ...soon.schedule, description: 'was' } }
  assert.deepEqual(summarizeChanges(await apply(fixture, [told2])), ['soon UPDATE'])
  const ends = { schedule: { ...past.schedule, scheduleId: 'daily' } }
  assert.deepEqual(await collectInvalidFields(apply(fixture, [ends])), [
    'resources[0].schedule.spec',
  ])
  assert.equal(await stateOf(fixture, 'daily'), 'ACTIVE')
})

test('what was held back is so again, also after it was deleted', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const until = toTimestamp(fixture.nowMs + 3_600_000)
  const queue = { queueId: 'mail' }
  await apply(fixture, [
    { queue },
    { queue: { queueId: 'drained' } },
    schedule('paused', daily),
    schedule('until', daily),
    schedule('once', { times: [toTimestamp(fixture.nowMs + 1_000)] }),
    schedule('used-up', { cron: ['* * * * * *'] }, { maxRuns: '1' }),
    schedule('free', daily),
  ])
  await fixture.ask('QueueService/PauseQueue', { ...queue, reason: 'provider gone', until })
  await fixture.ask('QueueService/DrainQueue', { queueId: 'drained', reason: 'moves' })
  const limit = { maxConcurrentDispatches: 2 }
  await fixture.ask('QueueService/SetKeyLimit', { ...queue, key: 'a/b', limit, weight: 3 })
  await fixture.ask('QueueService/PauseKey', { ...queue, key: 'c', reason: 'owes' })
  await fixture.schedules('PauseSchedule', { scheduleId: 'paused' })
  await fixture.schedules('PauseSchedule', { scheduleId: 'until', reason: 'later', until })
  await fixture.pass(2_000)
  const text = await exportAllPages(fixture)
  const json = text.map((each) => toJson('Resource', each) ?? {})
  const held = json.filter((each) => 'state' in (Object.values(each)[0] as object))
  assert.equal(held.length, 6, 'all but the one that is free')
  assert.deepEqual(
    new Set((await apply(fixture, text)).map(({ action }) => action)),
    new Set(['CHANGE_ACTION_NONE']),
  )
  for (const scheduleId of ['paused', 'until', 'once', 'used-up', 'free']) {
    await fixture.schedules('DeleteSchedule', { scheduleId })
  }
  await fixture.ask('QueueService/DeleteQueue', queue)
  await fixture.ask('QueueService/DeleteQueue', { queueId: 'drained' })
  assert.deepEqual(await exportAllPages(fixture), [])
  const changes = await apply(fixture, text)
  assert.deepEqual(
    changes.filter(({ error }) => error !== null),
    [],
  )
  assert.deepEqual(await exportAllPages(fixture), text)
  const elsewhere = await ScheduleFixture.start(t)
  await apply(elsewhere, text)
  assert.deepEqual(await exportAllPages(elsewhere), text)
})

// Apply changes a pause only if the file mentions it (RESOURCE-7).
test('what a file does not say of a pause stays; what it says is brought about', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const queue = { queueId: 'mail' }
  const both = [{ queue }, schedule('daily', daily)]
  await apply(fixture, both)
  await fixture.ask('QueueService/PauseQueue', { ...queue, reason: 'incident' })
  await fixture.ask('QueueService/DrainQueue', { ...queue, reason: 'incident' })
  await fixture.schedules('PauseSchedule', { scheduleId: 'daily', reason: 'incident' })
  assert.deepEqual(summarizeChanges(await apply(fixture, both)), ['mail NONE', 'daily NONE'])
  assert.equal(await stateOf(fixture, 'daily'), 'PAUSED')
  const working = [
    { queue: { ...queue, state: 'QUEUE_STATE_RUNNING' } },
    schedule('daily', daily, { state: 'SCHEDULE_STATE_ACTIVE' }),
  ]
  const changes = await apply(fixture, working)
  const paths = changes.map(({ fields }) => fields.map(({ path }) => path))
  assert.deepEqual(paths, [['pause', 'drain'], ['pause']])
  assert.equal(await stateOf(fixture, 'daily'), 'ACTIVE')
  assert.deepEqual(summarizeChanges(await apply(fixture, working)), ['mail NONE', 'daily NONE'])
  const paused = schedule('daily', daily, { pause: { reason: 'by file' } })
  assert.deepEqual(summarizeChanges(await apply(fixture, [paused])), ['daily UPDATE'])
  assert.equal(await stateOf(fixture, 'daily'), 'PAUSED')
})

test('references to missing secrets and credentials cause warnings', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const webhook = { ...target.webhook, credential: 'shop', signingSecret: 'sign' }
  const taskTemplate = { target: { webhook } }
  const [change] = await apply(fixture, [
    { schedule: { scheduleId: 's', spec: daily, taskTemplate } },
  ])
  assert.equal(change?.error, null)
  assert.match(change?.warnings.join() ?? '', /secret "sign".*credential "shop"/)
})

test('no export or diff has the secret of a query, and applying one changes nothing', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const url = 'http://127.0.0.1:9/hook?n=1&code=s3cret'
  const webhook = { url, headers: { 'x-functions-key': 's3cret' } }
  const callbacks = [{ events: ['CALLBACK_EVENT_SUCCESS'], target: { webhook: { url } } }]
  const given = [
    { calendar: { calendarId: 'c', icsUrl: url } },
    schedule('s', daily, { taskTemplate: { target: { webhook }, callbacks } }),
  ]
  const created = await apply(fixture, given)
  const exported = await exportAllPages(fixture)
  assert.doesNotMatch(JSON.stringify([created, exported]), /s3cret/)
  assert.deepEqual(summarizeChanges(await apply(fixture, exported)).sort(), ['c NONE', 's NONE'])
  assert.deepEqual(summarizeChanges(await apply(fixture, given)), ['c NONE', 's NONE'])
  const elsewhere = await ScheduleFixture.start(t)
  assert.equal((await collectInvalidFields(apply(elsewhere, exported))).length, 4)
})

test('secret headers are not exported, and stay where they are', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const of = (authorization: string) => {
    const webhook = { ...target.webhook, headers: { authorization, 'x-team': 'a' } }
    const callbacks = [{ events: ['CALLBACK_EVENT_SUCCESS'], target: { webhook } }]
    return {
      schedule: { scheduleId: 's', spec: daily, taskTemplate: { target: { webhook }, callbacks } },
    }
  }
  await apply(fixture, [of('Bearer abc')])
  const text = await exportAllPages(fixture)
  assert.doesNotMatch(JSON.stringify(text), /abc/)
  assert.match(JSON.stringify(text), /x-team/)
  assert.deepEqual(summarizeChanges(await apply(fixture, text)), ['s NONE'])
  const [change] = await apply(fixture, [of('Bearer def')])
  assert.equal(change?.action, 'CHANGE_ACTION_UPDATE')
  assert.doesNotMatch(JSON.stringify(change), /abc|def/)
  const elsewhere = await ScheduleFixture.start(t)
  assert.deepEqual(await collectInvalidFields(apply(elsewhere, text)), [
    'resources[0].schedule.task_template.target.webhook.headers.authorization',
    'resources[0].schedule.task_template.callbacks[0].target.webhook.headers.authorization',
  ])
})
