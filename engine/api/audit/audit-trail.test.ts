// Tests the audit log. A failure means that a change is not recorded, or that a secret is.

import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { encodeOperation } from '#engine/catalog/operation-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { journalLimits, JournalWriter } from '#engine/cluster/metadata/journal-writer'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageName } from '#proto'
import { encodeKey } from '../access/access-records.ts'
import type { Handler } from '../request/methods.ts'
import { credentialKinds } from '../secrets/credential-input.ts'
import { withAudit } from './audit-trail.ts'

const protoFile = '../../../proto/sched/v1/secret_service.proto'

const call = { timeoutMs: 1_000, peer: '10.0.0.9:4000' }

async function recordsOf(
  path: string,
  request: object,
  handler: Handler,
  table: ResourceReader = new SoloTable().table,
): Promise<AuditRecord[]> {
  const records: AuditRecord[] = []
  const write = (record: AuditRecord): void => {
    records.push(record)
  }
  const warn = (message: string): void => assert.fail(message)
  // Use the same random function as a node, which throws if the range is too large.
  const context = {
    clock: new FrozenClock(),
    random: randomInt,
    write,
    warn,
    table: () => table,
    keepsOperations: () => true,
  }
  const codec = apiCodec(`${path.split('/')[1]}Request` as MessageName)
  const [audited] = Object.values(withAudit({ [path]: handler }, context)) as [Handler]
  const decoded = codec.decode(codec.encode(request))
  await audited(decoded as never, call).catch(() => {})
  return records
}

const done: Handler = () => Promise.resolve({})

test('an audit record has the actor, source, change and status', async () => {
  const pause = { queueId: 'mail', reason: 'maintenance', requestId: 'r1' }
  const [record] = await recordsOf('QueueService/PauseQueue', pause, done)
  const { actor, source, method, namespace, resource, status, requestId, change } =
    record as AuditRecord
  assert.deepEqual([actor, source, status, requestId], ['anonymous', '10.0.0.9:4000', 0, 'r1'])
  assert.deepEqual([method, namespace], ['sched.v1.QueueService/PauseQueue', 'default'])
  assert.equal(resource, 'queues/mail')
  assert.deepEqual(JSON.parse(change), { queueId: 'mail', reason: 'maintenance' })
  const refuse: Handler = () => Promise.reject(new SchedulerError('RESOURCE_NOT_FOUND', 'no'))
  assert.equal((await recordsOf('QueueService/PauseQueue', pause, refuse))[0]?.status, 5)
})

test('a failed apply is recorded as failed, and a backup names its operation', async () => {
  const changes = [{ error: null }, { error: { code: 9 } }]
  const [apply] = await recordsOf('ConfigService/ApplyResources', {}, async () => ({ changes }))
  assert.equal(apply?.status, 9)
  const start: Handler = async () => ({ operation: { operationId: 'op-1' } })
  const [backup] = await recordsOf('ClusterService/CreateBackup', {}, start)
  const [stop] = await recordsOf('OperationService/CancelOperation', {}, start)
  assert.deepEqual([backup?.operation, stop?.status, stop?.operation], ['op-1', 0, undefined])
})

test('reads, dry runs and task changes are not audited', async () => {
  assert.deepEqual(await recordsOf('QueueService/GetQueue', { queueId: 'mail' }, done), [])
  assert.deepEqual(await recordsOf('TaskService/CancelTask', { taskId: 'a' }, done), [])
  const tried = { queue: { queueId: 'mail' }, validateOnly: true }
  assert.deepEqual(await recordsOf('QueueService/CreateQueue', tried, done), [])
})

test('neither payloads nor secrets are written down, whatever carries them', async () => {
  const hush = 'hush-hush'
  const headers = { authorization: hush }
  const target = { webhook: { url: `https://me:${hush}@example.com/x`, headers } }
  const taskTemplate = { target, payload: Buffer.from(hush), metadata: { a: hush } }
  const schedule = { scheduleId: 's', spec: { cron: ['* * * * *'] }, taskTemplate }
  const requests: Readonly<Record<string, object>> = {
    'ScheduleService/CreateSchedule': { schedule },
    'ConfigService/ApplyResources': { resources: [{ schedule }] },
    'SecretService/CreateWebhookSecret': { secretId: 'x', secret: hush },
    'SecretService/RotateWebhookSecret': { secretId: 'x', secret: hush },
  }
  for (const [path, request] of Object.entries(requests)) {
    const [record] = await recordsOf(path, request, done)
    const text = JSON.stringify(record)
    assert.ok(!text.includes(hush), text)
    assert.ok(!text.includes(Buffer.from(hush).toString('base64')), text)
  }
  const [record] = await recordsOf('ScheduleService/CreateSchedule', { schedule }, done)
  assert.equal(record?.resource, 'schedules/s')
  assert.match(record?.change ?? '', /https:\/\/example.com\/x/)
})

test('a key in a location is not written down, even with a slash in it', async () => {
  const keys = ['id:hush/hush', 'id:/hush', 'id:12/hush', 'id:hush@hush']
  const recorded = async (location: string): Promise<unknown> => {
    const [record] = await recordsOf('ClusterService/CreateBackup', { location }, done)
    return JSON.parse(record?.change ?? '').location
  }
  for (const key of keys) {
    for (const scheme of ['s3://', 's3:/', '']) {
      assert.equal(await recorded(`${scheme}${key}@backups/prod`), 'not recorded')
    }
  }
  assert.equal(await recorded('s3://backups/prod'), 's3://backups/prod')
  const addresses = ['amqp://me:hush/hush@mq:5672', 'https://mq:8443/@me', 'https://[::1]/a@b']
  const connection = { connectionId: 'mq', addresses }
  const [record] = await recordsOf('ConnectionService/CreateConnection', { connection }, done)
  assert.deepEqual(JSON.parse(record?.change ?? ''), {
    connection: { ...connection, addresses: addresses.with(0, 'amqp://mq:5672') },
  })
})

test('what is secret of a credential is not written down, whatever its kind', async () => {
  const schema = readFileSync(join(import.meta.dirname, protoFile), 'utf8')
  const kinds = [...schema.matchAll(/^ {4}(\w+)Credential (\w+) = \d+;$/gm)]
  assert.equal(kinds.length, credentialKinds.length)
  for (const [, name = '', kind = ''] of kinds) {
    const [body = ''] = schema.split(`message ${name}Credential {`).slice(1)
    const [fields = ''] = body.split('\n}')
    const secrets = [...fields.matchAll(/string (\w+) = \d+ \[.*INPUT_ONLY/g)].map(
      ([, field = '']) => field.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase()),
    )
    assert.notEqual(secrets.length, 0, kind)
    const material = Object.fromEntries(secrets.map((field) => [field, 'hush-hush']))
    const credential = { credentialId: 'x', [kind]: material }
    for (const method of ['CreateCredential', 'UpdateCredential']) {
      const [record] = await recordsOf(`SecretService/${method}`, { credential }, done)
      const { resource, change } = record as AuditRecord
      assert.equal(resource, 'credentials/x')
      assert.ok(change.includes(`"${kind}"`) && !change.includes('hush'), change)
    }
  }
})

test('an audit record belongs to the namespace that the change concerns', async () => {
  const store = new SoloTable()
  const grants = [{ namespace: 'shop', role: 'ROLE_EDITOR' as const }]
  const shown = apiCodec('ApiKey').decode(apiCodec('ApiKey').encode({ apiKeyId: 'k', grants }))
  const nothing = new Uint8Array(0)
  const asked = { dryRun: false, maxAffected: 0, maxPerSecond: 0, details: {} }
  const operation = apiCodec('Operation').decode(nothing)
  const request = { ...asked, kind: 'OPERATION_KIND_REDRIVE', namespace: 'shop' } as const
  const values = {
    apiKey: encodeKey({ shown, hash: nothing, nonce: nothing }),
    operation: encodeOperation({ operation, request, phase: 'change', cursor: '' }),
  }
  const changes = (['apiKey', 'operation'] as const).map(
    (kind) => ({ kind, key: 'k', expected: 'absent', value: values[kind] }) as const,
  )
  await store.change({ changes, requestHash: 0, atMs: 0 })
  const remove: Handler = async () => {
    const gone = { kind: 'apiKey', key: 'k', expected: 'any', value: undefined } as const
    return store.change({ changes: [gone], requestHash: 0, atMs: 0 })
  }
  const both = [...grants, { namespace: 'other', role: 'ROLE_EDITOR' as const }]
  const places: readonly (readonly [path: string, request: object, namespace: string])[] = [
    ['OperationService/CancelOperation', { operationId: 'k' }, 'shop'],
    ['AccessService/CreateApiKey', { apiKey: { grants } }, 'shop'],
    ['AccessService/CreateApiKey', { apiKey: { grants: both } }, ''],
    ['AccessService/SetSubjectGrants', { subject: 'alice', grants }, 'shop'],
    ['AccessService/DeleteApiKey', { apiKeyId: 'k' }, 'shop'],
    ['ConfigService/ApplyResources', { namespace: 'shop', resources: [{ queue: {} }] }, 'shop'],
    ['SecretService/ResealSecrets', {}, ''], // released name
    ['ClusterService/DrainNode', { nodeId: 1 }, ''],
    ['NamespaceService/UpdateNamespace', { namespace: { namespace: 'shop' } }, 'shop'],
    ['QueueService/PauseQueue', { queueId: 'mail' }, 'default'],
  ]
  for (const [path, request, namespace] of places) {
    const handler = path.endsWith('/DeleteApiKey') ? remove : done
    const [record] = await recordsOf(path, request, handler, store.table)
    assert.equal(record?.namespace, namespace, path)
  }
})

test('a change that says too much is on record without its words', async () => {
  const labels = Object.fromEntries(
    Array.from({ length: 60 }, (_, i) => [`l${i}`, 'x'.repeat(200)]),
  )
  const request = { queue: { queueId: 'mail', labels } }
  const [record] = await recordsOf('QueueService/CreateQueue', request, done)
  assert.deepEqual(JSON.parse(record?.change ?? ''), { truncated: true, fields: ['queue'] })
})

test("the values in a URL's query are not recorded", async () => {
  const request = {
    schedule: { taskTemplate: { target: { webhook: { url: 'https://a.test/b?token=s3cret' } } } },
  }
  const [record] = await recordsOf('ScheduleService/CreateSchedule', request, done)
  assert.match(record?.change ?? '', /"https:..a.test.b\?token=\(hidden\)"/)
})

test('concurrent batches leave a record for each schedule, beyond what the journal queues', async () => {
  const [clock, warn] = [new FrozenClock(), (): void => {}]
  const resources = new Set<string>()
  const propose = (note: object): Promise<never> => {
    for (const { resource } of (note as { audits: AuditRecord[] }).audits) resources.add(resource)
    return Promise.resolve(undefined as never)
  }
  const journal = new JournalWriter({ client: { propose }, clock, warn })
  const codec = apiCodec('BatchCreateSchedulesRequest')
  const request = codec.decode(
    codec.encode({ schedules: Array.from({ length: 1_000 }, () => ({})) }),
  )
  let count = 0
  const create: Handler = () =>
    Promise.resolve({ results: request.schedules.map(() => ({ scheduleId: `s${count++}` })) })
  const queue = { write: journal.audit.bind(journal), backlog: () => journal.backlog() }
  const handlers = { 'ScheduleService/BatchCreateSchedules': create }
  const [audited] = Object.values(
    withAudit(handlers, { ...queue, clock, random: randomInt, warn }),
  ) as [Handler]
  const length = journalLimits.waitingMax / 1_000 + 1
  await Promise.all(Array.from({ length }, () => audited(request as never, call)))
  await journal.stop()
  assert.equal(resources.size, length * 1_000)
})
