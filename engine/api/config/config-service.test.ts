// Tests exporting and applying resources. A failure means that the cluster differs from the applied
// files, or that a deployment is half applied, overwrites a concurrent change, or deletes too much.
// The tests use the real services, router, state machine and LevelDB, with a manual clock.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { type MessageOutputs, toJson } from '#proto'
import {
  apply,
  exportAllPages,
  summarizeChanges,
  collectInvalidFields,
} from '../testing/config-fixture.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { configLimits } from './config-service.ts'

const url = 'http://127.0.0.1:9/hook'
const mail = { queue: { queueId: 'mail', labels: { from: 'git' }, maxTasks: '100' } }
const holidays = { calendar: { calendarId: 'holidays', weekdays: [6, 7] } }
const nightly = {
  schedule: {
    scheduleId: 'nightly',
    labels: { from: 'git' },
    spec: {
      cron: ['0 3 * * *'],
      timeZone: 'Europe/Vienna',
      calendars: [{ calendarId: 'holidays' }],
    },
    taskTemplate: { queue: 'mail', target: { webhook: { url } }, payload: Buffer.from('{}') },
  },
}
/** Resources come before their dependencies here, because the server must sort them. */
const all = [nightly, mail, holidays]

const start = (t: TestContext): Promise<ScheduleFixture> => ScheduleFixture.start(t)

test('apply creates the resources, and is idempotent', async (t) => {
  const fixture = await start(t)
  const dry = await apply(fixture, all, { dryRun: true })
  assert.deepEqual(summarizeChanges(dry), ['nightly CREATE', 'mail CREATE', 'holidays CREATE'])
  assert.deepEqual(await exportAllPages(fixture), [], 'a dry run makes nothing')
  assert.deepEqual(summarizeChanges(await apply(fixture, all)), summarizeChanges(dry))
  assert.deepEqual(summarizeChanges(await apply(fixture, all)), [
    'nightly NONE',
    'mail NONE',
    'holidays NONE',
  ])
  const { schedule } = await fixture.schedules<{ schedule: MessageOutputs['Schedule'] }>(
    'GetSchedule',
    { scheduleId: 'nightly' },
  )
  assert.equal(schedule.taskTemplate?.queue, 'mail')
})

test('what is exported is what has to be applied elsewhere', async (t) => {
  const fixture = await start(t)
  await fixture.ask('NamespaceService/CreateNamespace', { namespace: { namespace: 'copy' } })
  await apply(fixture, all)
  const text = await exportAllPages(fixture, { pageSize: 1 })
  assert.deepEqual(
    text.map((resource) => Object.keys(toJson('Resource', resource) ?? {})[0]),
    ['queue', 'schedule', 'calendar'],
  )
  assert.deepEqual(summarizeChanges(await apply(fixture, text)), [
    'mail NONE',
    'nightly NONE',
    'holidays NONE',
  ])
  await apply(fixture, text, { namespace: 'copy' })
  assert.deepEqual(await exportAllPages(fixture, { namespace: 'copy' }), text)
  const labelled = await exportAllPages(fixture, { labelSelector: 'from=git' })
  assert.equal(labelled.length, 2, 'a calendar has no labels')
})

test('a change names its fields with both values; what is left out is cleared', async (t) => {
  const fixture = await start(t)
  await apply(fixture, all)
  const changed = { queue: { queueId: 'mail', rateLimit: { maxConcurrentDispatches: 3 } } }
  const [change] = await apply(fixture, [changed], { dryRun: true })
  assert.deepEqual(change?.fields, [
    { path: 'labels', oldValue: '{"from":"git"}', newValue: '' },
    { path: 'max_tasks', oldValue: '"100"', newValue: '' },
    { path: 'rate_limit', oldValue: '', newValue: '{"maxConcurrentDispatches":3}' },
  ])
  assert.deepEqual(summarizeChanges(await apply(fixture, [changed])), ['mail UPDATE'])
  const { queue } = await fixture.ask<{ queue: MessageOutputs['Queue'] }>('QueueService/GetQueue', {
    queueId: 'mail',
    view: 'VIEW_BASIC',
  })
  assert.deepEqual([queue.labels, queue.maxTasks], [{}, '0'])
})

// All resources are validated before any is changed (RESOURCE-5).
test('nothing happens if one is wrong; all that is wrong is named by its place', async (t) => {
  const fixture = await start(t)
  const wrong = [
    mail,
    { queue: { queueId: 'q', rateLimit: { maxBurstSize: -1 } } },
    {
      ...nightly,
      schedule: { ...nightly.schedule, taskTemplate: { queue: 'nowhere', target: null } },
    },
    { calendar: { calendarId: 'c', weekdays: [8] } },
  ]
  const fields = await collectInvalidFields(apply(fixture, wrong))
  assert.ok(fields.includes('resources[1].queue.rate_limit.max_burst_size'), fields.join())
  assert.ok(fields.some((field) => field.startsWith('resources[2].schedule.task_template')))
  assert.ok(fields.includes('resources[3].calendar.weekdays[0]'))
  assert.deepEqual(await exportAllPages(fixture), [])
  assert.deepEqual(await collectInvalidFields(apply(fixture, [mail, mail])), ['resources[1].queue'])
  const elsewhere = { queue: { queueId: 'q', namespace: 'other' } }
  assert.deepEqual(await collectInvalidFields(apply(fixture, [elsewhere])), [
    'resources[0].queue.namespace',
  ])
  assert.deepEqual(await collectInvalidFields(apply(fixture, [{}])), ['resources[0]'])
  const many = Array.from({ length: configLimits.resourcesMax + 1 }, () => mail)
  assert.deepEqual(await collectInvalidFields(apply(fixture, many)), ['resources'])
})

// An etag protects against overwriting a concurrent change (RESOURCE-5).
test('what is given with an etag is changed only if it is as it was then', async (t) => {
  const fixture = await start(t)
  await apply(fixture, [mail, nightly, holidays])
  const read = async (): Promise<string> => {
    const request = { queueId: 'mail', view: 'VIEW_BASIC' }
    const { queue } = await fixture.ask<{ queue: MessageOutputs['Queue'] }>(
      'QueueService/GetQueue',
      request,
    )
    return queue.etag
  }
  const etag = await read()
  const changed = { queue: { ...mail.queue, description: 'new', etag } }
  assert.deepEqual(summarizeChanges(await apply(fixture, [changed])), ['mail UPDATE'])
  const late = { queue: { ...mail.queue, description: 'newer', etag } }
  await assert.rejects(apply(fixture, [late]), { code: 'VERSION_MISMATCH' })
})

test('each of several concurrent deployments gets its own outcome', async (t) => {
  const fixture = await start(t)
  const both = await Promise.all([apply(fixture, all), apply(fixture, all)])
  for (const changes of both)
    assert.deepEqual(
      changes.filter(({ error }) => error !== null),
      [],
    )
  const to = (maxTasks: string) => [{ queue: { ...mail.queue, maxTasks } }]
  const same = await Promise.all([apply(fixture, to('5')), apply(fixture, to('5'))])
  assert.deepEqual(same.map(summarizeChanges), [['mail UPDATE'], ['mail UPDATE']])
  const prune = { pruneLabelSelector: 'from=git' }
  const other = [{ schedule: { ...nightly.schedule, scheduleId: 'other' } }]
  const gone = await Promise.all([apply(fixture, other, prune), apply(fixture, other, prune)])
  for (const changes of gone)
    assert.deepEqual(
      changes.filter(({ error }) => error !== null),
      [],
    )
  // The second of two concurrent applies must not overwrite the first (RESOURCE-5).
  const unlike = await Promise.all([apply(fixture, to('6')), apply(fixture, to('7'))])
  const failed = unlike.flat().filter(({ error }) => error !== null)
  assert.equal(failed.length, 1)
})

test('pruning deletes only unlisted matches of the selector, up to a limit', async (t) => {
  const fixture = await start(t)
  const old = Array.from({ length: 3 }, (_, i) => ({
    queue: { queueId: `old-${i}`, labels: { from: 'git' } },
  }))
  await apply(fixture, [...all, ...old, { queue: { queueId: 'by-hand' } }])
  const prune = { pruneLabelSelector: 'from=git' }
  // A blank selector is rejected, because it would prune everything.
  await assert.rejects(apply(fixture, [mail], { pruneLabelSelector: ' ' }), /is blank/)
  const dry = await apply(fixture, [mail], { ...prune, dryRun: true })
  assert.deepEqual(summarizeChanges(dry), [
    'mail NONE',
    'old-0 DELETE',
    'old-1 DELETE',
    'old-2 DELETE',
  ])
  await assert.rejects(apply(fixture, [mail], { ...prune, maxDeletions: 2 }), /more than max_del/)
  const task = { taskId: 't', queue: 'old-1', target: { webhook: { url } } }
  await fixture.ask('TaskService/CreateTask', { task })
  const done = summarizeChanges(await apply(fixture, [mail], prune))
  assert.match(done[2] ?? '', /^old-1 DELETE .* holds 1 task /, 'each tells of its own')
  const left = await exportAllPages(fixture, { kinds: ['RESOURCE_KIND_QUEUE'] })
  const ids = left.map((resource) => (resource as typeof mail).queue.queueId)
  assert.deepEqual(ids, ['by-hand', 'mail', 'old-1'])
})
