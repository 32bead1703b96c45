// Exports and applies random resources of every kind and state, through the real services, state
// machine and LevelDB. A failure means that an export does not reproduce the resources in another
// cluster, or changes them in the same one.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { apply, exportAllPages, summarizeChanges } from '../testing/config-fixture.ts'
import { resourcesArbitrary } from '../testing/random-resources.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

/** The fields that each cluster assigns itself. */
const own = new Set(['etag', 'version', 'createTime', 'updateTime', 'pauseTime', 'shard'])

const lists = {
  QueueService: ['ListQueues', 'queues'],
  ScheduleService: ['ListSchedules', 'schedules'],
  CalendarService: ['ListCalendars', 'calendars'],
  ConnectionService: ['ListConnections', 'connections'],
} as const

/** Reads the resources through the list calls, independently of the export. */
async function contentsOf(fixture: ScheduleFixture, namespace: string): Promise<unknown> {
  const found: Record<string, unknown>[] = []
  for (const [service, [method, field]] of Object.entries(lists)) {
    const request = { namespace, view: 'VIEW_FULL' }
    const answer = await fixture.ask<Record<string, never[]>>(`${service}/${method}`, request)
    found.push(...(answer[field] ?? []))
  }
  for (const queueId of found.map((each) => each['queueId']).filter(Boolean)) {
    const { keys } = await fixture.ask<{ keys: never[] }>('QueueService/ListKeys', {
      namespace,
      queueId,
    })
    found.push(...keys)
  }
  const text = JSON.stringify(found, (name, value: unknown) => (own.has(name) ? undefined : value))
  return JSON.parse(text)
}

test('an export round-trips, in the same cluster and in another', async (t) => {
  const [here, elsewhere] = [await ScheduleFixture.start(t), await ScheduleFixture.start(t)]
  let runs = 0
  const property = async (resources: object[]): Promise<void> => {
    if (resources.length === 0) return
    runs += 1
    const namespace = `run-${runs}`
    for (const fixture of [here, elsewhere]) {
      await fixture.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
    }
    const made = await apply(here, resources, { namespace })
    assert.deepEqual(
      made.filter(({ error }) => error !== null),
      [],
    )
    const text = await exportAllPages(here, { namespace })
    assert.equal(text.length, resources.length)
    const again = summarizeChanges(await apply(here, text, { namespace }))
    assert.deepEqual(
      again.filter((each) => !each.endsWith(' NONE')),
      [],
    )
    await apply(elsewhere, text, { namespace })
    assert.deepEqual(await exportAllPages(elsewhere, { namespace }), text)
    assert.deepEqual(await contentsOf(elsewhere, namespace), await contentsOf(here, namespace))
  }
  const resources = resourcesArbitrary(fc, here.nowMs)
  await fc.assert(fc.property(resources, property), { numRuns: 25 })
})
