// Checks that new request fields wait for their feature level. Otherwise, a field could be accepted
// during an upgrade and then dropped by an older node.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import descriptor from 'protobufjs/google/protobuf/descriptor.json' with { type: 'json' }
import { allowsAt, commandLevel, type ShardFeature } from '#engine/cluster/metadata/feature-levels'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { type ListedField, listFields, rootMessages } from '#proto/fields'
import { withFieldLevels } from './field-levels.ts'
import { assertFeatureEnabled } from './shard-calls.ts'

const node = { id: 1, zone: '', client: 'c:1', peer: 'p:1', admin: 'a:1' }
const since = new Map([
  ['Task.concurrencyKey', 10],
  ['Task.priority', 9],
  ['Task.retryPolicy.jitter', 10],
  ['Schedule.taskTemplate.concurrencyKey', 10],
  ['Schedule.spec.endDate', 10],
  ['Queue.maxTasks', 10],
  ['Connection.tls', 10],
  ['CreateWebhookSecretRequest.secret', 10],
])

/**
 * Sends a request to a node that knows of level `heard` (0 if none yet), in a cluster that is
 * finalized at `finalized`.
 */
function send(
  path: string,
  request: object,
  { heard = 10, finalized = 9, isBehind = false } = {},
): Promise<object> {
  const state = { ...emptyTopology, nodes: [node] }
  const levels = {
    state,
    health: {},
    heard: () => heard || undefined,
    isAlive: () => true,
    finalized,
  }
  const refresh = async (): Promise<void> => {
    if (isBehind) levels.finalized = commandLevel
  }
  const cluster = { isUpgraded: () => false, levels: () => levels, refresh }
  const handler = withFieldLevels({ [path]: async () => ({}) }, cluster, since)[path]
  assert.ok(handler)
  return handler(request as never, { timeoutMs: 1 })
}

const keyed = { concurrencyKey: 'k' }

test('TOPOLOGY-13: a new field is refused by its path, wherever a request holds it', async () => {
  const resources = [{ queue: {} }, { schedule: { taskTemplate: keyed } }]
  const cases = [
    ['TaskService/CreateTask', { task: keyed }, 'task.concurrency_key'],
    ['TaskService/BatchCreateTasks', { tasks: [{}, keyed] }, 'tasks[1].concurrency_key'],
    [
      'TaskService/UpdateTask',
      { task: { retryPolicy: { jitter: 0 } } },
      'task.retry_policy.jitter',
    ],
    ['QueueService/CreateQueue', { queue: { maxTasks: '5' } }, 'queue.max_tasks'],
    ['ConnectionService/UpdateConnection', { connection: { tls: true } }, 'connection.tls'],
    ['SecretService/CreateWebhookSecret', { secret: 'whsec_' }, 'secret'],
    [
      'ConfigService/ApplyResources',
      { resources },
      'resources[1].schedule.task_template.concurrency_key',
    ],
  ] as const
  for (const [path, request, field] of cases) {
    const namesField = ({ message }: Error): boolean => message.startsWith(`${field} is new`)
    await assert.rejects(send(path, request), namesField)
    await assert.rejects(send(path, request, { heard: 9 }), { code: 'NODE_TOO_OLD' })
    assert.deepEqual(await send(path, request, { finalized: 10 }), {})
  }
})

test('a node that had not heard of the finalization asks the client to try again', async () => {
  const sent = send('TaskService/CreateTask', { task: keyed }, { isBehind: true })
  await assert.rejects(sent, { tryAgain: 'yes' })
})

test('a peer that has not been heard holds no finalized field back, but an older one does', async () => {
  for (const finalized of [10, 15]) {
    const sent = (heard: number) =>
      send('TaskService/CreateTask', { task: keyed }, { heard, finalized })
    assert.deepEqual(await sent(0), {})
    await assert.rejects(sent(9), { code: 'NODE_TOO_OLD' })
  }
})

test("a handler's own refusal is checked against fresh metadata, though no field has a level", async () => {
  const state = { ...emptyTopology, nodes: [node] }
  const heard = (): number => commandLevel
  const levels = { state, health: {}, heard, isAlive: () => true, finalized: commandLevel - 1 }
  let learned = levels.finalized
  const refresh = async (): Promise<void> => void (levels.finalized = learned)
  const router = { allows: (feature: ShardFeature) => allowsAt(levels.finalized, feature) }
  const path = 'TaskService/GetTask'
  const handle = async (): Promise<object> => {
    assertFeatureEnabled({ router }, 'allFields', 'view')
    return {}
  }
  const cluster = { isUpgraded: () => false, levels: () => levels, refresh }
  const handler = withFieldLevels({ [path]: handle }, cluster, new Map())[path] ?? assert.fail()
  const ask = () => handler({} as never, { timeoutMs: 1 })
  await assert.rejects(ask(), { code: 'UPGRADE_NOT_FINALIZED', message: /^view is new/ })
  learned = commandLevel
  await assert.rejects(ask(), { tryAgain: 'yes' })
  assert.deepEqual(await ask(), {})
})

test('fields that are unset, in force or of another message pass', async () => {
  await send('TaskService/CreateTask', { task: { concurrencyKey: '', priority: 1 } })
  await send('QueueService/CreateQueue', { queue: { maxTasks: '0' } })
  await send('TaskService/ListTasks', { filter: keyed })
})

test("no field waits for a level beyond this build's", () => {
  const fields = rootMessages.flatMap((one) => listFields(one))
  for (const { path, since = 0 } of fields) assert.ok(since <= commandLevel, path)
})

interface ReleasedFile {
  readonly package: string
  readonly messageType: { name: string; field: { jsonName: string }[] }[]
}

/** The names of the fields that each public message had in the last release. */
function readReleasedFields(): Map<string, string[]> {
  const bytes = readFileSync(new URL('../../../proto/baseline.binpb', import.meta.url))
  const type = protobuf.Root.fromJSON(descriptor).lookupType('FileDescriptorSet')
  const { file } = type.decode(bytes) as unknown as { file: ReleasedFile[] }
  const messages = file.flatMap((one) => (one.package === 'sched.v1' ? one.messageType : []))
  return new Map(messages.map(({ name, field }) => [name, field.map((one) => one.jsonName)]))
}

test("every field that the last release lacks has this build's level as `since`", () => {
  const released = readReleasedFields()
  assert.ok(released.get('Task')?.includes('taskId'))
  const isNew = (root: string, { parent, path }: ListedField): boolean => {
    // The fields of a new message need no level of their own. The field that holds the message has
    // one, and a new kind of resource has an entry in base/feature-levels.ts.
    const names = released.get(parent?.type ?? root)
    return names !== undefined && !names.includes(path.split('.').at(-1) ?? '')
  }
  const wrong = rootMessages.flatMap((root) =>
    listFields(root)
      .filter((field) => isNew(root, field) && field.since !== commandLevel)
      .map(({ path }) => `${root}.${path} needs "since: ${commandLevel}" in its row`),
  )
  assert.deepEqual(wrong, [])
})

test('the refusal of an end date says what to write until the upgrade is finalized', async () => {
  const request = { schedule: { spec: { endDate: '2029-03-10' } } }
  await assert.rejects(send('ScheduleService/CreateSchedule', request), {
    code: 'UPGRADE_NOT_FINALIZED',
    message: /until then, give end_time with a time of day/,
  })
})
