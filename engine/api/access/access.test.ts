// Tests authentication and roles. A failure means that a caller can read, change or grant something
// without permission, or that a revoked or expired key still works.

import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { encodeOperation, type OperationKind } from '#engine/catalog/operation-record'
import { resourceLimits } from '#engine/catalog/resource-table'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import {
  apiCodec,
  type MessageInputs,
  type MessageName,
  type MessageOutputs,
  serviceDefinition,
  withCommandOutput,
} from '#proto'
import type { Proof } from '../request/context.ts'
import type { Handler } from '../request/methods.ts'
import { serviceNames } from '#engine/server/server'
import { decodeKey, planGrantRemovals } from './access-records.ts'
import { accessHandlers } from './access-service.ts'
import { Callers } from './callers.ts'
import { Guard } from './guard.ts'
import { Refusals } from './refusals.ts'
import { findRequestNamespaces, redactContents } from './request-scope.ts'
import { propertiesOf } from '../request/method-table.ts'

const root = 'r'.repeat(32)
const bearer = (key: string): Proof => ({ authorization: `Bearer ${key}` })

/** Puts a real access guard in front of stub methods that only report being called. */
function open() {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const { range: random } = createPrng(7)
  const callers = new Callers(root, { store, clock })
  const refusals = new Refusals({ clock, warn: () => {} })
  const guard = new Guard(callers, { store, clock, refusals })
  const context = { store, view: new ResourceView(store), clock, random, callers }
  const task = { taskId: 'a', payload: Buffer.from('secret'), result: { data: Buffer.from('x') } }
  const done: Handler = () => Promise.resolve({ task, tasks: [task] })
  const others = [
    ...['TaskService/GetTask', 'TaskService/ListTasks', 'TaskService/GetTaskResult'],
    ...['TaskService/CreateTask', 'TaskService/BatchCreateTasks', 'QueueService/PauseQueue'],
    ...['ClusterService/DrainNode', 'ClusterService/GetShardMap', 'WorkerService/LeaseTasks'],
    ...['WorkerService/CompleteTask', 'EventService/ListAuditEvents'],
    ...['ConfigService/ApplyResources', 'OperationService/CancelOperation'],
    ...['OperationService/GetOperation'],
  ]
  const handlers = {
    ...Object.fromEntries(others.map((path) => [path, done])),
    ...accessHandlers(context, callers),
  }
  const guarded = guard.withAuthentication(guard.withAuthorization(handlers))
  const ask = async <Answer = object>(
    path: string,
    request: object,
    proof: Proof = bearer(root),
  ): Promise<Answer> => {
    const codec = apiCodec(`${path.split('/')[1]}Request` as MessageName)
    const wired = codec.decode(codec.encode(request)) as never
    return (await guarded[path]?.(wired, { timeoutMs: 1_000, proof })) as Answer
  }
  const keyFor = async (
    grants: MessageInputs['ApiKey']['grants'],
    { by = bearer(root), ...more }: { by?: Proof; expireTime?: object; requestId?: string } = {},
  ) => {
    const { requestId = '', ...fields } = more
    const request = { apiKey: { grants, ...fields }, requestId }
    return ask<MessageOutputs['CreateApiKeyResponse']>('AccessService/CreateApiKey', request, by)
  }
  return { store, clock, ask, keyFor, context, guard }
}

async function codeOf(promise: Promise<unknown>): Promise<string> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  if (error === undefined) return 'OK'
  assert.ok(error instanceof SchedulerError, 'it is refused by name')
  return error.code
}

const viewer = 'ROLE_VIEWER' as const
const editor = 'ROLE_EDITOR' as const
const admin = 'ROLE_ADMIN' as const
const operator = 'ROLE_OPERATOR' as const
const worker = 'ROLE_WORKER' as const
type Role = NonNullable<MessageInputs['Grant']['role']>

test('unknown callers are refused; a report token authenticates its report', async () => {
  const { ask } = open()
  const get = (proof: Proof) => codeOf(ask('TaskService/GetTask', { taskId: 'a' }, proof))
  const unknown = `schedd_${'a'.repeat(16)}_${'b'.repeat(43)}`
  for (const shown of ['', 'Basic x', `Bearer ${unknown}`, `Bearer ${root}x`]) {
    assert.equal(await get({ authorization: shown }), 'UNAUTHENTICATED', shown)
  }
  assert.equal(await get(bearer(root)), 'OK')
  const nobody = { authorization: '' }
  const report = { report: { reportToken: 'x' } }
  assert.equal(await codeOf(ask('WorkerService/CompleteTask', report, nobody)), 'OK')
  const leased = { report: { taskId: 'a', leaseToken: '1' } }
  assert.equal(await codeOf(ask('WorkerService/CompleteTask', leased, nobody)), 'UNAUTHENTICATED')
})

test('a role counts in its namespace, with those below it, and nowhere else', async () => {
  const { ask, keyFor } = open()
  const asked: readonly (readonly [string, object])[] = [
    ['TaskService/GetTask', { taskId: 'a' }],
    ['TaskService/GetTaskResult', { taskId: 'a' }],
    ['TaskService/CreateTask', { task: { taskId: 'a' } }],
    ['QueueService/PauseQueue', { queueId: 'a' }],
    ['ClusterService/DrainNode', { nodeId: 1 }],
    ['WorkerService/LeaseTasks', { workerId: 'a' }],
    ['ClusterService/GetShardMap', {}],
    ['TaskService/ListTasks', { namespace: '-' }],
    ['TaskService/BatchCreateTasks', { tasks: [{ namespace: 'other' }] }],
  ]
  const allowed = async (role: Role, namespace: string): Promise<string> => {
    const { key } = await keyFor([{ namespace, role }])
    const codes = asked.map(([path, request]) => codeOf(ask(path, request, bearer(key))))
    return (await Promise.all(codes)).map((code) => (code === 'OK' ? 'x' : '.')).join('')
  }
  assert.deepEqual(
    {
      viewer: await allowed(viewer, 'default'),
      editor: await allowed(editor, 'default'),
      admin: await allowed(admin, 'default'),
      worker: await allowed(worker, 'default'),
      viewerOfAll: await allowed(viewer, ''),
      editorOfAll: await allowed(editor, ''),
      operator: await allowed(operator, ''),
    },
    {
      viewer: 'x.....x..',
      editor: 'xxx...x..',
      admin: 'xxxx..x..',
      worker: '.....xx..',
      viewerOfAll: 'x.....xx.',
      editorOfAll: 'xxx...xxx',
      operator: 'xxxxx.xxx',
    },
  )
})

test('viewers do not see payloads and results', async () => {
  const { ask, keyFor } = open()
  const { key } = await keyFor([{ namespace: 'default', role: viewer }])
  const seen = await ask<{ tasks: object[] }>('TaskService/ListTasks', {}, bearer(key))
  assert.deepEqual(seen.tasks, [{ taskId: 'a', payload: new Uint8Array(0), result: null }])
  assert.deepEqual(redactContents({ webhook: { url: 'https://a.test/b?token=t&u' } }).webhook, {
    url: 'https://a.test/b?token=(hidden)&(hidden)',
  })
  assert.deepEqual(redactContents({ labels: { payload: 'x' }, n: 1 }).n, 1)
})

test("viewers see no command's output, and no query that an error quotes", () => {
  const headings = ['exit code 3', 'ended by SIGKILL', 'stopped at the timeout of 0.5s'] as const
  for (const heading of [...headings, 'stopped: it was cancelled'] as const) {
    const text = `the last run failed: ${withCommandOutput(heading, 'one\ns3cret')}`
    const shown = `the last run failed: ${heading} (output hidden)`
    const fill = (message: string) => ({ error: { message }, lastError: message })
    assert.deepEqual(redactContents(fill(text)), fill(shown))
  }
  const progress = withCommandOutput('running', 's3cret')
  assert.deepEqual(redactContents({ progress }), { progress: 'running (output hidden)' })
  const { message } = redactContents({ message: 'why? url: /cron?token=s3cret&n=1: refused' })
  assert.equal(message, 'why? url: /cron?token=(hidden)&n=(hidden): refused')
  const kept = { progress: 'row 7\nof 9', message: 'to /a?b=(hidden): no', description: 'a?b=c' }
  assert.deepEqual(redactContents(kept), kept)
})

test('ACCESS-2: a key ends when it is revoked, or its time is over; only its hash is kept', async () => {
  const { ask, keyFor, clock, store } = open()
  const seconds = Math.floor(clock.wall / 1_000) + 60
  const grants = [{ namespace: 'default', role: viewer }]
  const [short, long] = [await keyFor(grants, { expireTime: { seconds } }), await keyFor(grants)]
  const works = (key: string) => codeOf(ask('TaskService/GetTask', { taskId: 'a' }, bearer(key)))
  assert.deepEqual([await works(short.key), await works(long.key)], ['OK', 'OK'])
  clock.wall += 61_000
  assert.deepEqual([await works(short.key), await works(long.key)], ['UNAUTHENTICATED', 'OK'])
  const apiKeyId = long.apiKey?.apiKeyId ?? ''
  const { apiKey } = await ask<typeof long>('AccessService/GetApiKey', { apiKeyId })
  assert.ok(apiKey?.lastUsedTime, 'its use is on record')
  const stored = store.table.list('apiKey').map(({ value }) => Buffer.from(value))
  assert.equal(stored.length, 2)
  assert.ok(stored.every((value) => !value.includes(long.key.slice(24))))
  await ask('AccessService/DeleteApiKey', { apiKeyId })
  assert.equal(await works(long.key), 'UNAUTHENTICATED')
  assert.equal(store.table.countOf('apiKeyUse'), 1)
})

test('a retry returns the same key to the same caller, and to no other', async () => {
  const { keyFor } = open()
  const grants = [{ namespace: '', role: admin }]
  const first = await keyFor(grants, { requestId: 'one' })
  assert.equal((await keyFor(grants, { requestId: 'one' })).key, first.key)
  assert.notEqual((await keyFor(grants, { requestId: 'two' })).key, first.key)
  assert.notEqual(
    (await keyFor(grants, { requestId: 'one', by: bearer(first.key) })).key,
    first.key,
  )
})

test('a key that was revoked does not come back, however often it is asked for', async () => {
  const { ask, keyFor, context } = open()
  const grants = [{ namespace: '', role: admin }]
  const first = await keyFor(grants, { requestId: 'one' })
  await ask('AccessService/DeleteApiKey', { apiKeyId: first.apiKey?.apiKeyId })
  // Make enough changes to evict the remembered request id.
  for (let i = 1; i <= resourceLimits.requestsRememberedMax; i += 1) {
    await context.store.change({ changes: [], requestHash: i, atMs: 0 })
  }
  const again = await keyFor(grants, { requestId: 'one' })
  assert.notEqual(again.key, first.key)
  const by = bearer(first.key)
  assert.equal(await codeOf(ask('AccessService/GetCaller', {}, by)), 'UNAUTHENTICATED')
  assert.equal((await keyFor(grants, { requestId: 'one' })).key, again.key)
})

test('UPDATE-1: a key keeps its grants when only its description is sent', async () => {
  const { ask, keyFor } = open()
  const grants = [{ namespace: 'default', role: viewer }]
  const { apiKeyId } = (await keyFor(grants)).apiKey ?? {}
  const updated = await ask('AccessService/UpdateApiKey', {
    apiKey: { apiKeyId, description: 'a' },
  })
  assert.partialDeepStrictEqual(updated, { apiKey: { description: 'a', grants } })
})

test('ACCESS-3: nobody gives, sees or changes more than it may do itself', async () => {
  const { ask, keyFor, context } = open()
  const value = apiCodec('Namespace').encode({ namespace: 'shop' })
  const change = { kind: 'namespace', key: 'shop', expected: 'absent', value } as const
  await context.store.change({ changes: [change], requestHash: 0, atMs: 0 })
  const ofShop = [{ namespace: 'shop', role: admin }]
  const { key } = await keyFor(ofShop)
  const by = bearer(key)
  const other = await keyFor([{ namespace: 'default', role: viewer }])
  const give = (grants: MessageInputs['ApiKey']['grants']) => codeOf(keyFor(grants, { by }))
  assert.equal(await give([{ namespace: 'shop', role: worker }]), 'OK')
  assert.equal(await give([...ofShop, { namespace: 'default', role: viewer }]), 'PERMISSION_DENIED')
  assert.equal(await give([{ namespace: '', role: viewer }]), 'PERMISSION_DENIED')
  assert.equal(await give([{ namespace: '', role: operator }]), 'PERMISSION_DENIED')
  const apiKeyId = other.apiKey?.apiKeyId ?? ''
  const seen = await ask<{ apiKeys: object[] }>('AccessService/ListApiKeys', {}, by)
  assert.equal(seen.apiKeys.length, 2)
  const update = { apiKey: { apiKeyId, grants: ofShop } }
  for (const [method, request] of [
    ['GetApiKey', { apiKeyId }],
    ['DeleteApiKey', { apiKeyId }],
    ['UpdateApiKey', update],
  ] as const) {
    assert.equal(await codeOf(ask(`AccessService/${method}`, request, by)), 'RESOURCE_NOT_FOUND')
  }
  const subject = { subject: 'alice', grants: [{ namespace: '', role: operator }] }
  await ask('AccessService/SetSubjectGrants', subject)
  const set = (subject: string, given: object[]) =>
    codeOf(ask('AccessService/SetSubjectGrants', { subject, grants: given }, by))
  assert.equal(await set('alice', subject.grants), 'PERMISSION_DENIED')
  // The caller must not be able to remove Alice's roles elsewhere, so she is still an operator
  // below.
  assert.deepEqual([await set('alice', ofShop), await set('alice', [])], ['OK', 'OK'])
  const alice = { authorization: '', certificate: 'alice' }
  assert.equal(await codeOf(ask('ClusterService/DrainNode', { nodeId: 1 }, alice)), 'OK')
  const bob = { authorization: '', certificate: 'bob' }
  assert.equal(await codeOf(ask('TaskService/GetTask', { taskId: 'a' }, bob)), 'PERMISSION_DENIED')
  const { actor } = await ask<{ actor: string }>('AccessService/GetCaller', {}, alice)
  assert.equal(actor, 'user/alice')
})

test('ACCESS-3: a person in two teams has what both admins gave, and each sees its own', async () => {
  const { ask, keyFor, context } = open()
  const value = apiCodec('Namespace').encode({ namespace: 'shop' })
  const change = { kind: 'namespace', key: 'shop', expected: 'absent', value } as const
  await context.store.change({ changes: [change], requestHash: 0, atMs: 0 })
  const teamOf = async (namespace: string) => {
    const { key } = await keyFor([{ namespace, role: admin }])
    const give = (role?: Role) => {
      const grants = role === undefined ? [] : [{ namespace, role }]
      return ask('AccessService/SetSubjectGrants', { subject: 'alice', grants }, bearer(key))
    }
    const sees = async () => {
      const path = 'AccessService/ListSubjectGrants'
      return (await ask<{ subjects: object[] }>(path, {}, bearer(key))).subjects
    }
    return { give, sees }
  }
  const [shop, other] = [await teamOf('shop'), await teamOf('default')]
  const alice = { authorization: '', certificate: 'alice' }
  const may = async () =>
    (await ask<{ grants: object[] }>('AccessService/GetCaller', {}, alice)).grants
  await shop.give(editor)
  await other.give(viewer)
  await shop.give(worker)
  const [ofOther, ofShop] = [
    { namespace: 'default', role: viewer },
    { namespace: 'shop', role: worker },
  ]
  assert.deepEqual(await may(), [ofOther, ofShop])
  assert.deepEqual(await other.sees(), [{ subject: 'alice', grants: [ofOther] }])
  await other.give()
  assert.deepEqual([await may(), await other.sees()], [[ofShop], []])
})

test('a long poll is authorized again before it answers', async () => {
  const { ask, keyFor, guard } = open()
  const { key, apiKey } = await keyFor([{ namespace: 'default', role: editor }])
  const work = await keyFor([{ namespace: 'default', role: worker }])
  const revoke = (id = '') => ask('AccessService/DeleteApiKey', { apiKeyId: id })
  const waits = guard.withAuthentication(
    guard.withAuthorization({
      'TaskService/WaitTask': async () => {
        await revoke(apiKey?.apiKeyId)
        return { task: {} }
      },
      'WorkerService/LeaseTasks': async (_, call) => {
        call.assertStillMay?.()
        await revoke(work.apiKey?.apiKeyId)
        call.assertStillMay?.()
        return assert.fail('tasks would be leased')
      },
    }),
  )
  const wait = (path: string, proof: Proof) =>
    codeOf(waits[path]?.({ namespace: '' } as never, { timeoutMs: 1_000, proof }) ?? assert.fail())
  assert.equal(await wait('TaskService/WaitTask', bearer(key)), 'UNAUTHENTICATED')
  assert.equal(await wait('WorkerService/LeaseTasks', bearer(work.key)), 'UNAUTHENTICATED')
})

test('an admin can not raise its own quotas, nor end what operators began', async () => {
  const { ask, keyFor, context } = open()
  const { key } = await keyFor([{ namespace: 'default', role: admin }])
  const by = (path: string, request: object) => codeOf(ask(path, request, bearer(key)))
  const apply = (resource: object) => by('ConfigService/ApplyResources', { resources: [resource] })
  assert.equal(await apply({ queue: { queueId: 'a' } }), 'OK')
  assert.equal(await apply({ namespace: { namespace: 'default' } }), 'PERMISSION_DENIED')
  const begin = async (kind: OperationKind, namespace: string): Promise<string> => {
    const operation = apiCodec('Operation').decode(apiCodec('Operation').encode({ kind }))
    const asked = { dryRun: false, maxAffected: 0, maxPerSecond: 0, details: {} }
    const request = { ...asked, kind, namespace }
    const value = encodeOperation({ operation, request, phase: 'change', cursor: '' })
    const change = { kind: 'operation', key: kind, expected: 'absent', value } as const
    await context.store.change({ changes: [change], requestHash: 0, atMs: 0 })
    return kind
  }
  const cancel = (operationId: string) => by('OperationService/CancelOperation', { operationId })
  assert.equal(await cancel(await begin('OPERATION_KIND_PURGE_QUEUE', 'default')), 'OK')
  const drain = await begin('OPERATION_KIND_DRAIN_NODE', '')
  assert.equal(await cancel(drain), 'PERMISSION_DENIED')
  const look = by('OperationService/GetOperation', { operationId: drain })
  assert.equal(await look, 'PERMISSION_DENIED')
  assert.equal(await cancel('none'), 'RESOURCE_NOT_FOUND')
})

test('what was given in a namespace goes with it', async () => {
  const { keyFor, context, store } = open()
  const grants = [{ namespace: 'default', role: admin }]
  const { apiKey } = await keyFor([...grants, { namespace: '', role: viewer }])
  await context.store.change({
    changes: planGrantRemovals(store.table, 'default'),
    requestHash: 0,
    atMs: 0,
  })
  const record = store.table.get('apiKey', apiKey?.apiKeyId ?? '')
  const left = decodeKey(record?.value ?? new Uint8Array(0)).shown.grants
  assert.deepEqual(left, [{ namespace: '', role: viewer }])
})

test('a viewer hears of events without results, until its key is revoked', async () => {
  const { ask, keyFor, guard } = open()
  const { key, apiKey } = await keyFor([{ namespace: 'default', role: viewer }])
  const told: object[] = []
  const call = Object.assign(new EventEmitter(), {
    cancelled: false,
    request: { namespace: '' },
    write: (message: object) => told.push(message),
    getPeer: () => '10.0.0.9:4000',
  })
  const events = guard.protectStream(
    'EventService/WatchEvents',
    async (reader) => {
      reader.write({ result: { data: Buffer.from('x') } })
      await ask('AccessService/DeleteApiKey', { apiKeyId: apiKey?.apiKeyId })
      await once(reader, 'cancelled')
    },
    bearer(key),
  )
  assert.equal(await codeOf(events(call as never, () => {})), 'UNAUTHENTICATED')
  assert.deepEqual(told, [{ result: null }])
  assert.deepEqual(guard.refusals.counts, { unknown: 1, forbidden: 0 })
})

test('what is wrong with a key is named', async () => {
  const { keyFor } = open()
  const refusal = (grants: MessageInputs['ApiKey']['grants']) =>
    assert.rejects(keyFor(grants), wrong)
  const seen: string[] = []
  const wrong = (error: SchedulerError): boolean => {
    seen.push(...error.violations.map(({ field }) => field))
    return error.code === 'INVALID_ARGUMENT'
  }
  await refusal([])
  await refusal([{ namespace: 'none', role: viewer }])
  await refusal([{ namespace: 'default', role: operator }])
  await refusal([{ namespace: 'default' }])
  const at = 'api_key.grants'
  assert.deepEqual(seen, [at, `${at}[0].namespace`, `${at}[0].namespace`, `${at}[0].role`])
})

test('every namespace that a request names is asked for, and no label is taken for one', () => {
  const batch = { namespace: 'a', tasks: [{ namespace: '' }, { namespace: 'b', labels: {} }] }
  assert.deepEqual([...findRequestNamespaces('', batch)], ['a', 'b'])
  assert.deepEqual(
    [...findRequestNamespaces('', { task: { namespace: '', labels: { namespace: 'x' } } })],
    ['default'],
  )
  assert.deepEqual([...findRequestNamespaces('', {})], ['default'])
  const schedules = { namespace: 'a', schedules: [{ namespace: 'b' }, { namespace: '' }] }
  assert.deepEqual(
    [...findRequestNamespaces('ScheduleService/BatchCreateSchedules', schedules)],
    ['a', 'b'],
  )
})

test('ACCESS-1: every method has a role, but those that everybody needs', () => {
  const free = serviceNames.flatMap((service) => {
    const methods = Object.keys(serviceDefinition(service))
    return methods
      .map((m) => `${service}/${m}`)
      .filter((path) => propertiesOf(path).rule.role === undefined)
  })
  const isOfKeys = (path: string): boolean => path.startsWith('AccessService/')
  assert.deepEqual(
    free.filter((path) => !isOfKeys(path)),
    [
      'TaskService/StreamCalls',
      'WorkerService/PollTasks',
      'ClusterService/GetShardMap',
      'ClusterService/WatchShardMap',
    ],
  )
  assert.throws(() => propertiesOf('NewService/Anything'), /ACCESS-1/)
})
