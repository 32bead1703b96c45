// Tests an apply that the client splits into several calls, against the real services, router,
// state machine and LevelDB. A failure means that a large apply is rejected, proceeds despite an
// invalid resource, or prunes resources that are in another call.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applyResources, SchedulerError as ClientError } from '#sdk'
import { createSdkCaller, exportAllPages, summarizeChanges } from '../testing/config-fixture.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { configKinds, extractDefinition } from './config-kinds.ts'

type Asked = Parameters<typeof applyResources>[0]
type Request = Parameters<typeof applyResources>[1]

const nothing = { namespace: '', dryRun: false, prune: '', maxDeletions: 0 }

const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
const labels = { from: 'git' }
/**
 * Builds resources that come before their dependencies, so that most calls contain none of the
 * queues.
 */
const many = (count: number): Request['resources'][number][] => [
  ...Array.from({ length: count }, (_, i) => ({
    schedule: {
      scheduleId: `s${i}`,
      labels,
      spec: { cron: ['0 3 * * *'], calendars: [{ calendarId: 'holidays' }] },
      taskTemplate: { queue: `q${i % 7}`, target },
    },
  })),
  ...Array.from({ length: 7 }, (_, i) => ({ queue: { queueId: `q${i}`, labels } })),
  { calendar: { calendarId: 'holidays', weekdays: [7] } },
]

test('a large apply is checked, then made in parts, and reported in order', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const sizes: number[] = []
  const ask = createSdkCaller(fixture, (request) => {
    sizes.push((request as { resources: readonly object[] }).resources.length)
  })
  const resources = many(450)
  const made = summarizeChanges(await applyResources(ask, { ...nothing, resources }))
  assert.equal(made.length, resources.length)
  assert.deepEqual(new Set(made.map((each) => each.split(' ')[1])), new Set(['CREATE']))
  assert.deepEqual([made[0], made.at(-1)], ['s0 CREATE', 'holidays CREATE'])
  assert.ok(Math.max(...sizes) < 500, sizes.join())
  const again = summarizeChanges(
    await applyResources(ask, { ...nothing, resources: await exportAllPages(fixture) }),
  )
  assert.deepEqual(new Set(again.map((each) => each.split(' ')[1])), new Set(['NONE']))
})

test('nothing is made if one of any part is wrong; its place is that among all', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const wrong = [
    { queue: { queueId: 'bad', rateLimit: { maxBurstSize: -1 } } },
    { schedule: { scheduleId: 'bad', taskTemplate: { target } } },
  ]
  const resources = [...many(250), ...wrong]
  await assert.rejects(
    applyResources(createSdkCaller(fixture), { ...nothing, resources }),
    (error: ClientError) => {
      const fields = error.violations.map(({ field }) => field)
      assert.deepEqual(fields, [
        'resources[258].queue.rate_limit.max_burst_size',
        'resources[259].schedule.spec',
      ])
      return true
    },
  )
  assert.deepEqual(await exportAllPages(fixture), [])
  const twice = { ...nothing, resources: [...many(1), ...many(1)] }
  await assert.rejects(
    applyResources(createSdkCaller(fixture), twice),
    /resources\[9\]\.schedule.*twice/,
  )
})

test('what another part holds is not deleted; what none holds is, in bounds', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const ask = createSdkCaller(fixture)
  const old = [
    { queue: { queueId: 'old', labels } },
    { schedule: { ...many(1)[0]?.schedule, scheduleId: 'old' } },
  ]
  await applyResources(ask, { ...nothing, resources: [...many(1), ...old] })
  const given = { ...nothing, resources: many(250), prune: 'from=git' }
  await assert.rejects(
    applyResources(ask, { ...given, maxDeletions: 1 }),
    /2 resources would be deleted/,
  )
  const deleted = summarizeChanges(await applyResources(ask, given)).slice(given.resources.length)
  assert.deepEqual(deleted, ['old DELETE', 'old DELETE'])
  assert.equal((await exportAllPages(fixture)).length, given.resources.length)
})

test('a part that fails later is reported by resource; nothing is deleted', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const old = { queue: { queueId: 'old', labels } }
  await applyResources(createSdkCaller(fixture), { ...nothing, resources: [old] })
  let calls = 0
  const ask = createSdkCaller(fixture, (request) => {
    calls += (request as { dryRun?: boolean }).dryRun === true ? 0 : 1
    // One call lists the queues, and one lists the schedules.
    if (calls === 4) throw new ClientError('UNAVAILABLE', 'the node is gone', { tryAgain: 'yes' })
  })
  const changes = await applyResources(ask, { ...nothing, resources: many(500), prune: 'from=git' })
  const failed = changes.filter(({ error }) => error !== null)
  assert.ok(failed.length > 100, `${failed.length}`)
  assert.match(failed[0]?.error?.message ?? '', /the node is gone/)
  const left = await exportAllPages(fixture, { kinds: ['RESOURCE_KIND_QUEUE'] })
  assert.ok(JSON.stringify(left).includes('"old"'))
})

test('a retried call reports the changes of its first try', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const ask = createSdkCaller(fixture)
  const repeating: Asked = async (method, request, options) => {
    await ask(method, request, options)
    return await ask(method, request, options)
  }
  const made = summarizeChanges(await applyResources(repeating, { ...nothing, resources: many(2) }))
  assert.deepEqual(new Set(made.map((each) => each.split(' ')[1])), new Set(['CREATE']))
})

test('downloaded days are not exported as user-defined days', () => {
  const kind = configKinds.find(({ field }) => field === 'calendar') ?? assert.fail()
  const own = { date: '2027-05-01', name: 'ours', fromIcsUrl: false }
  const read = { date: '2027-01-01', name: 'New Year', fromIcsUrl: true }
  const icsUrl = 'https://example.com/days.ics'
  const definition = extractDefinition(kind, { calendarId: 'ch', days: [own, read], icsUrl })
  assert.deepEqual([definition['days'], definition['icsUrl']], [[own], icsUrl])
})

test('a declared kind is pruned to its last resource, in one call and in parts', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const queues = Array.from({ length: 101 }, (_, at) => ({ queue: { queueId: `q${at}` } }))
  const last = {
    schedule: {
      scheduleId: 'last',
      labels: { from: 'git' },
      spec: { cron: ['0 3 31 * *'] },
      taskTemplate: { target: { worker: {} } },
    },
  }
  const [made] = await applyResources(createSdkCaller(fixture), { ...nothing, resources: [last] })
  assert.match(made?.warnings.join() ?? '', /^spec\.cron\[0\]: has no run in months/)
  const deleted = async (request: Pick<Request, 'resources' | 'declaredKinds'>) => {
    const all = { ...nothing, ...request, prune: 'from=git', dryRun: true }
    return summarizeChanges(await applyResources(createSdkCaller(fixture), all)).filter((one) =>
      one.endsWith('DELETE'),
    )
  }
  const declaredKinds = ['RESOURCE_KIND_SCHEDULE'] as const
  assert.deepEqual(await deleted({ resources: queues.slice(0, 1) }), [])
  assert.deepEqual(await deleted({ resources: [], declaredKinds }), ['last DELETE'])
  assert.deepEqual(await deleted({ resources: queues, declaredKinds }), ['last DELETE'])
})
