// Tests the size limit of list pages, using real services with fabricated events and audit records.
// A failure means that a page is too large for a gRPC client, or that a shortened page loses or
// repeats an item.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { AuditLog, type AuditRecord } from '#engine/cluster/metadata/audit-log'
import { apiCodec, apiLimits, type MessageName, type MessageOutputs } from '#proto'
import { AuditService } from '../audit/audit-service.ts'
import { type EventReader, listEvents } from '../events/event-list.ts'
import { type Positions, compileEventFilter } from '../events/event-wire.ts'
import {
  createTestSchedule,
  minuteMs,
  type Page,
  start,
  template,
} from '../testing/schedule-requests.ts'
import { paginateMessages } from './resource-calls.ts'

const idsOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${1_000 + i}`)

/** Reads every page, and checks the size of each. */
async function pagesOf<Name extends MessageName>(
  name: Name,
  read: (paging: { pageSize: number; pageToken: string }) => Promise<object>,
): Promise<MessageOutputs[Name][]> {
  const pages: MessageOutputs[Name][] = []
  let pageToken = ''
  do {
    const page = await read({ pageSize: apiLimits.pageSizeMax, pageToken })
    const bytes = apiCodec(name).encode(page as never).length
    assert.ok(bytes <= apiLimits.pageBytesMax, `a page has ${bytes} bytes`)
    assert.ok(pages.push(page as MessageOutputs[Name]) < 10, 'the list ends')
    pageToken = (page as Page).nextPageToken
  } while (pageToken !== '')
  return pages
}

test('pages of occurrences end by size, in the full view only', async (t) => {
  const { fixture } = await start(t)
  const taskTemplate = { ...template, payload: Buffer.alloc(256 * 1024) }
  await createTestSchedule(fixture, { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL', taskTemplate })
  for (let run = 0; run < 17; run += 1) await fixture.pass(minuteMs)
  const basic = await fixture.schedules<Page>('ListOccurrences', { scheduleId: 's' })
  assert.equal(basic.tasks.length, 17)
  const pages = await pagesOf('ListOccurrencesResponse', (paging) =>
    fixture.schedules('ListOccurrences', { scheduleId: 's', view: 'VIEW_FULL', ...paging }),
  )
  const ids = pages.flatMap(({ tasks }) => tasks.map(({ taskId }) => taskId))
  assert.deepEqual(
    ids,
    basic.tasks.map(({ taskId }) => taskId),
  )
})

test('pages of calendars end by size, listed or exported', async (t) => {
  const { fixture } = await start(t)
  const days = Array.from({ length: 1_500 }, (_, i) => ({
    date: new Date(Date.UTC(2030, 0, 1 + i)).toISOString().slice(0, 10),
    name: 'x'.repeat(128),
  }))
  for (const calendarId of idsOf(20)) {
    await fixture.ask('CalendarService/CreateCalendar', { calendar: { calendarId, days } })
  }
  const exported = await pagesOf('ExportResourcesResponse', (paging) =>
    fixture.ask('ConfigService/ExportResources', paging),
  )
  const resources = exported.flatMap((page) => page.resources)
  assert.deepEqual(
    resources.map(({ calendar }) => calendar?.calendarId),
    idsOf(20),
  )
  const listed = await pagesOf('ListCalendarsResponse', (paging) =>
    fixture.ask('CalendarService/ListCalendars', paging),
  )
  const ids = listed.flatMap(({ calendars }) => calendars.map(({ calendarId }) => calendarId))
  assert.deepEqual(ids, idsOf(20))
})

test('pages of messages end by size, in either order', async () => {
  const ids = idsOf(600)
  const toWire = (queueId: string) => ({ queueId, description: 'x'.repeat(8_192) })
  const wire = { message: 'Queue', toWire } as const
  for (const descending of [false, true]) {
    const pages = await pagesOf('ListQueuesResponse', (paging) => {
      const { items, nextPageToken } = paginateMessages(
        ids,
        { ...paging, descending },
        String,
        wire,
      )
      return Promise.resolve({ queues: items, nextPageToken })
    })
    const listed = pages.flatMap(({ queues }) => queues.map(({ queueId }) => queueId))
    assert.deepEqual(listed, descending ? ids.toReversed() : ids)
  }
})

test('EVENTLIST-1: pages of events end by size', async () => {
  // As large as the result of an attempt, which an event carries in full.
  const message = 'x'.repeat(apiLimits.resultBytesMax)
  const common = { type: 'TASK_CREATED', state: 'READY', queue: 'q', place: 0, message }
  const all = idsOf(40).map((id, index) => ({
    ...common,
    key: `default/${id}`,
    index,
    atMs: index,
  }))
  const read: EventReader = (_, { after = { index: all.length, place: 0 } }) => {
    const events = all.slice(0, after.index + after.place).toReversed()
    return Promise.resolve({ events, tasks: [], next: { index: 0, place: 0 } } as never)
  }
  const wanted = compileEventFilter({ namespace: 'default', types: [], filter: {} })
  let from: Positions = new Map()
  const pages = await pagesOf('ListEventsResponse', async ({ pageSize }) => {
    const { events, next } = await listEvents(read, { shards: [1, 2], from, wanted, pageSize })
    from = next ?? from
    return { events, nextPageToken: next === undefined ? '' : 'more' }
  })
  const ids = pages.flatMap(({ events }) => events.map(({ shard, taskId }) => `${shard} ${taskId}`))
  assert.deepEqual(
    ids,
    idsOf(40)
      .toReversed()
      .flatMap((id) => [`1 ${id}`, `2 ${id}`]),
  )
})

async function auditedIds(ids: string[], fields: Partial<AuditRecord>): Promise<string[]> {
  const store = { scan: () => [] } as never
  const log = new AuditLog({ store, group: 0 as RaftGroupId, totals: undefined, keptDays: 1 })
  const texts = { actor: '', source: '', method: '', namespace: '', resource: '', change: '' }
  log.append(
    1,
    ids.map((id) => ({ id, atMs: 1, status: 0, requestId: '', ...texts, ...fields })),
  )
  const service = new AuditService({ audits: (query) => log.list(query) }, () =>
    assert.fail('no operation'),
  )
  const codec = apiCodec('ListAuditEventsRequest')
  const pages = await pagesOf('ListAuditEventsResponse', (paging) =>
    service.list(codec.decode(codec.encode(paging)), { timeoutMs: 1_000 }),
  )
  return pages.flatMap(({ auditEvents }) => auditEvents.map(({ auditEventId }) => auditEventId))
}

test('pages of audit records end by size', async () => {
  const ids = idsOf(600)
  assert.deepEqual(await auditedIds(ids, { change: 'x'.repeat(8_192) }), ids.toReversed())
})

test('the record of a call that was refused for a huge name fits into a page', async () => {
  const name = 'x'.repeat(apiLimits.pageBytesMax)
  const fields = { namespace: name, resource: name, requestId: name }
  assert.deepEqual(await auditedIds(['a'], fields), ['a'])
})

test('the keys of exported queues count towards the size of a page', async (t) => {
  const { fixture } = await start(t)
  const reason = '€'.repeat(apiLimits.reasonCharsMax)
  const keys = idsOf(100).map((id) => id.padEnd(apiLimits.keyBytesMax, 'x'))
  for (const queueId of idsOf(32)) {
    await fixture.ask('QueueService/CreateQueue', { queue: { queueId } })
    for (const key of keys) await fixture.ask('QueueService/PauseKey', { queueId, key, reason })
  }
  const pages = await pagesOf('ExportResourcesResponse', (paging) =>
    fixture.ask('ConfigService/ExportResources', paging),
  )
  const whole = pages.flatMap((page) => page.resources).filter((r) => r.keys.length === keys.length)
  assert.deepEqual(
    whole.map(({ queue }) => queue?.queueId),
    idsOf(32),
  )
})
