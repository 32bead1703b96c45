// Tests the previous values in audit records. A failure means that they reveal a secret or another
// namespace's roles, or are stored while a node can still be rolled back.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageName } from '#proto'
import { accessHandlers } from '../access/access-service.ts'
import { Callers } from '../access/callers.ts'
import type { Handlers } from '../request/methods.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { withAudit } from './audit-trail.ts'

const clock = new FrozenClock()
const { range: random } = createPrng(1)

/** Makes a call, and returns its record. */
async function recordOf(
  handlers: Handlers,
  path: string,
  request: object,
  keepsFields = true,
): Promise<AuditRecord> {
  const records: AuditRecord[] = []
  const audited = withAudit(handlers, {
    clock,
    random,
    keepsFields: () => keepsFields,
    write: (record) => void records.push(record),
    warn: (message) => assert.fail(message),
  })
  const codec = apiCodec(`${path.split('/')[1]}Request` as MessageName)
  const caller = { actor: 'root', grants: [{ namespace: '', role: 'ROLE_OPERATOR' }] } as const
  await audited[path]?.(codec.decode(codec.encode(request)) as never, { timeoutMs: 5_000, caller })
  return records[0] as AuditRecord
}

const [update, apply] = ['ScheduleService/UpdateSchedule', 'ConfigService/ApplyResources']

function handlersOf(fixture: ScheduleFixture): Handlers {
  const paths = ['ScheduleService/GetSchedule', update, apply]
  return Object.fromEntries(paths.map((path) => [path, (sent: object) => fixture.ask(path, sent)]))
}

function scheduleOf(version: string): object {
  const secret = `hush-${version}`
  const target = { webhook: { url: `http://127.0.0.1:9/${version}`, headers: { 'x-own': secret } } }
  const callbacks = [{ target, events: ['CALLBACK_EVENT_ATTEMPT_FAILURE'] }]
  const taskTemplate = { target, callbacks, payload: Buffer.from(secret), metadata: { a: secret } }
  return { scheduleId: 'nightly', spec: { cron: ['0 3 * * *'] }, taskTemplate }
}

test('of headers, payloads and metadata only the paths are recorded', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const handlers = handlersOf(fixture)
  await fixture.schedules('CreateSchedule', { schedule: scheduleOf('1') })
  const records = [
    await recordOf(handlers, update, { schedule: scheduleOf('2') }),
    await recordOf(handlers, apply, { resources: [{ schedule: scheduleOf('3') }] }),
  ]
  for (const [at, { fields = [] }] of records.entries()) {
    const before = (end: string): string | undefined =>
      fields.find(([path]) => path.endsWith(`task_template.${end}`))?.[1]
    assert.equal(before('target.webhook.url'), `"http://127.0.0.1:9/${at + 1}"`)
    for (const end of ['target.webhook.headers.x-own', 'payload', 'metadata.a']) {
      assert.equal(before(end), '"not recorded"', end)
    }
    assert.match(before('callbacks') ?? '', /127\.0\.0\.1/)
  }
  // The second is the same word in base64.
  assert.doesNotMatch(JSON.stringify(records), /hush|aHVzaC/)
})

test('headers in another order are no change, also inside a list', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const build = (headers: object): object => {
    const target = { webhook: { url: 'http://127.0.0.1:9/', headers } }
    const callbacks = [{ target, events: ['CALLBACK_EVENT_ATTEMPT_FAILURE'] }]
    return { schedule: { ...scheduleOf('1'), taskTemplate: { target, callbacks } } }
  }
  await fixture.schedules('CreateSchedule', build({ a: '1', b: '2' }))
  const { fields = [] } = await recordOf(handlersOf(fixture), update, build({ b: '2', a: '1' }))
  assert.deepEqual(fields, [])
})

test('TOPOLOGY-18: until the upgrade is finalized, a record has no earlier values', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  await fixture.schedules('CreateSchedule', { schedule: scheduleOf('1') })
  const record = await recordOf(handlersOf(fixture), update, { schedule: scheduleOf('2') }, false)
  assert.equal(record.status, 0)
  assert.equal('fields' in record, false)
})

test('a record of one namespace tells nothing of roles in another', async () => {
  const store = new SoloTable()
  const callers = new Callers('r'.repeat(32), { store, clock })
  const context = { store, view: new ResourceView(store), clock, random, callers }
  const handlers = accessHandlers(context, callers)
  const set = (...grants: object[]): Promise<AuditRecord> =>
    recordOf(handlers, 'AccessService/SetSubjectGrants', { subject: 'ann', grants })
  await set({ namespace: 'default', role: 'ROLE_VIEWER' }, { namespace: '', role: 'ROLE_WORKER' })
  const { namespace, fields } = await set({ namespace: 'default', role: 'ROLE_EDITOR' })
  assert.equal(namespace, 'default')
  assert.match(fields?.[0]?.[1] ?? '', /ROLE_VIEWER/)
  assert.doesNotMatch(JSON.stringify(fields), /ROLE_WORKER/)
})
