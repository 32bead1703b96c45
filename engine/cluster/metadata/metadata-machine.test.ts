// Tests the metadata group's events and audit log, in a real single-node Raft host on LevelDB. A
// failure means that changes cannot be attributed, or that watchers miss queue and node events.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { Packr } from 'msgpackr'
import { AuditService } from '#engine/api/audit/audit-service'
import { EventService } from '#engine/api/events/event-service'
import { readClusterPause, type PauseInfo, putClusterPause } from '#engine/catalog/cluster-pause'
import { ActivePauses } from '#engine/catalog/active-pauses'
import type { ResourceChange } from '#engine/catalog/resource-table'
import { auditKeptDaysDefault } from '#engine/kernel/config'
import { createTicker } from '#engine/testing/job-ticker'
import {
  nextTurn,
  type SoloRaftGroup,
  soloMembership,
  startSoloRaftGroup,
  until,
} from '#engine/testing/solo-raft-group'
import { temporaryStore } from '#engine/testing/solo-shard'
import { apiCodec, type MessageOutputs } from '#proto'
import { keys, type StateStore } from '#storage'
import { type AuditRecord, removedValue } from './audit-log.ts'
import { FailureDetector } from './failure-detector.ts'
import { JournalWriter } from './journal-writer.ts'
import { MetadataClient } from './metadata-client.ts'
import { encodeMetadataCommand, type MetadataCommand, MetadataMachine } from './metadata-machine.ts'
import { MetadataReader } from './metadata-reader.ts'
import { metadataGroupId } from './topology.ts'

const call = { timeoutMs: 5_000 }
const dayMs = 86_400_000
const packr = new Packr({ useRecords: false })

interface Stand extends SoloRaftGroup {
  readonly machine: MetadataMachine
  readonly client: MetadataClient
  readonly store: StateStore
}

async function open(t: TestContext, before?: Stand): Promise<Stand> {
  const store = before?.store ?? (await temporaryStore(t))
  const machine = await MetadataMachine.open({
    store,
    bootstrap: soloMembership,
    auditKeptDays: 90,
    wallMs: () => raftGroup.clock.wallMs(),
    onChange: () => {},
    onResources: () => {},
    onFatal: (error) => assert.fail(String(error)),
  })
  const applied = machine.durable.index
  const restored = before?.log.contents(applied)
  const raftGroup = startSoloRaftGroup(machine, {
    ...(before === undefined ? {} : { clock: before.clock }),
    ...(restored === undefined ? {} : { restored }),
  })
  machine.bind(raftGroup.handle)
  raftGroup.handle.campaign()
  const last = restored?.entries.length ?? 0
  await until(() => raftGroup.handle.isLeader && machine.appliedIndex > last)
  t.after(() => raftGroup.stop())
  const { handle, clock } = raftGroup
  const askLeader = (): never => assert.fail('this node leads')
  const assertKnown = (): void => {}
  const client = new MetadataClient({ machine, handle, clock, assertKnown, askLeader })
  return { ...raftGroup, machine, client, store }
}

function put(
  queueId: string,
  state: string,
  expected: ResourceChange['expected'],
): MetadataCommand {
  const pause = { reason: 'full', pausedBy: '', pauseTime: null, until: null }
  const queue = { namespace: 'default', queueId, state, pause }
  const value = apiCodec('Queue').encode(queue as never)
  const change = { kind: 'queue', key: `default/${queueId}`, expected, value } as const
  return { type: 'ChangeResources', set: { changes: [change], requestHash: 0, atMs: 1_000 } }
}

function audit(id: string, atMs: number, more: Partial<AuditRecord> = {}): AuditRecord {
  const who = { actor: 'anonymous', source: '', status: 0, requestId: '', change: '{}' }
  const what = { method: 'sched.v1.QueueService/PauseQueue', resource: 'queues/mail' }
  return { id, atMs, namespace: 'default', ...who, ...what, ...more }
}

test('queue and node events are recorded and survive a restart', async (t) => {
  let stand = await open(t)
  const codec = apiCodec('ListEventsRequest')
  const list = async (request: object): Promise<readonly string[]> => {
    const { clock, machine, client } = stand
    const reader = new MetadataReader(() => ({ machine, client }), clock)
    const service = new EventService({
      router: undefined as never,
      clock,
      shardCount: () => 0,
      metadata: reader,
    })
    const answer = await service.list(codec.decode(codec.encode(request)), call)
    const { events } = answer as MessageOutputs['ListEventsResponse']
    return events.map((e) => `${e.type.slice(11)} ${e.namespace}/${e.queueId} ${e.message}`)
  }
  const { client } = stand
  await client.propose(put('mail', 'QUEUE_STATE_RUNNING', 'absent'), 1_000)
  await client.propose(put('mail', 'QUEUE_STATE_PAUSED', 'any'), 1_000)
  await client.propose(put('mail', 'QUEUE_STATE_PAUSED', 'any'), 1_000)
  await client.propose(put('mail', 'QUEUE_STATE_PAUSED', 'absent'), 1_000)
  await client.propose(put('mail', 'QUEUE_STATE_RUNNING', 'any'), 1_000)
  const told = ['QUEUE_RESUMED default/mail full', 'QUEUE_PAUSED default/mail full']
  assert.deepEqual(await list({}), told)
  const { pause } = apiCodec('Queue').decode(apiCodec('Queue').encode({ pause: { reason: 'x' } }))
  for (const resumedMs of [0, 7]) {
    const before = readClusterPause(stand.machine.resources)
    const changes = [putClusterPause(before, { pause: pause as PauseInfo, resumedMs })]
    const set = { changes, requestHash: 0, atMs: 1_000 }
    await client.propose({ type: 'ChangeResources', set }, 1_000)
  }
  const ofCluster = ['CLUSTER_RESUMED / ', 'CLUSTER_PAUSED / x']
  assert.deepEqual(await list({ namespace: '-' }), [...ofCluster, ...told])

  const alive = new Set([1, 2])
  const { clock, machine } = stand
  const watch = new FailureDetector({
    client,
    clock,
    leads: () => true,
    health: () => machine.health,
    nodes: () => [1, 2],
    isAlive: (node) => alive.has(node),
    levelOf: () => undefined,
    offsetMs: () => 0,
  })
  const tick = createTicker(clock, watch.backgroundJobs())
  const look = async (): Promise<void> => {
    // The interval counts from the end of the previous run.
    await nextTurn()
    clock.pass(10_000)
    const before = machine.appliedIndex
    tick()
    const down = [1, 2].filter((node) => !alive.has(node))
    if (!isDeepStrictEqual(machine.health.down, down)) {
      await until(() => machine.appliedIndex > before)
    }
  }
  tick()
  await look()
  alive.delete(2)
  await look()
  await look()
  alive.add(2)
  await look()
  const ofNodes = ['NODE_UP / node 2 is heard again', 'NODE_DOWN / node 2 is not heard']
  const ofAll = [...ofNodes, ...ofCluster, ...told]
  assert.deepEqual(await list({ namespace: '-' }), ofAll)
  assert.deepEqual(await list({}), told, 'the cluster is no tenant')

  await stand.machine.flush()
  await stand.stop()
  stand = await open(t, stand)
  assert.deepEqual(await list({ namespace: '-' }), ofAll)
})

test('AUDIT-1: the audit log is listed by pages, through restarts, as long as it is kept', async (t) => {
  let stand = await open(t)
  const { clock } = stand
  const codec = apiCodec('ListAuditEventsRequest')
  const list = async (request: object): Promise<readonly string[]> => {
    const { machine, client } = stand
    const service = new AuditService(
      new MetadataReader(() => ({ machine, client }), clock),
      () => machine.resources,
    )
    const found: string[] = []
    let pageToken = ''
    do {
      const asked = codec.decode(codec.encode({ ...request, pageToken }))
      const answer = (await service.list(asked, call)) as MessageOutputs['ListAuditEventsResponse']
      found.push(...answer.auditEvents.map(({ auditEventId }) => auditEventId))
      pageToken = answer.nextPageToken
    } while (pageToken !== '')
    return found
  }
  const warn = (message: string): void => assert.fail(message)
  const notes = new JournalWriter({ client: stand.client, clock, warn })
  const startMs = clock.wallMs()
  for (const id of ['a', 'b', 'c']) notes.audit(audit(id, startMs))
  await notes.stop()
  await stand.machine.flush()
  clock.pass(dayMs)
  const other = { namespace: 'other', resource: 'queues/x', method: 'sched.v1.QueueService/Delete' }
  const more = [audit('d', clock.wallMs()), audit('e', clock.wallMs(), other)]
  await stand.client.propose({ type: 'Note', events: [], audits: more }, 1_000)
  for (const pageSize of [1, 2, 100]) {
    assert.deepEqual(await list({ pageSize }), ['e', 'd', 'c', 'b', 'a'], `pages of ${pageSize}`)
  }
  assert.deepEqual(await list({ namespace: 'other' }), ['e'])
  assert.deepEqual(await list({ resource: 'queues/m', pageSize: 3 }), ['d', 'c', 'b', 'a'])
  assert.deepEqual(await list({ method: 'sched.v1.QueueService/D' }), ['e'])
  const from = { seconds: String(clock.wallMs() / 1_000) }
  assert.deepEqual(await list({ time: { from } }), ['e', 'd'])

  await stand.stop()
  stand = await open(t, stand)
  assert.deepEqual(await list({}), ['e', 'd', 'c', 'b', 'a'], 'the last ones from the log')
  clock.pass((auditKeptDaysDefault - 1) * dayMs + 1)
  await stand.machine.flush()
  assert.deepEqual(await list({}), ['e', 'd'])
})

test('AUDIT-2: values of credentials that older versions wrote down are taken out', async (t) => {
  let stand = await open(t)
  const { clock, store } = stand
  const method = 'sched.v1.SecretService/CreateCredential'
  const changeOf = (value: string): string =>
    JSON.stringify({ credential: { credentialId: 'x', header: { name: 'x-key', value } } })
  const old = audit('old', clock.wallMs(), { method, change: changeOf('hush-hush') })
  await stand.client.propose({ type: 'Note', events: [], audits: [old, audit('b', 1)] }, 1_000)
  await stand.machine.flush()
  const rows = async () => {
    const found: { key: Uint8Array; value: Uint8Array }[] = []
    for await (const page of store.scan(keys.auditRange(metadataGroupId))) found.push(...page)
    return found
  }
  const changes = async (): Promise<string[]> => {
    const { records } = await stand.machine.audits.list({
      before: undefined,
      matches: () => true,
      limit: 10,
    })
    return records.map(({ change }) => change)
  }
  const isTold = async () => (await rows()).some(({ value }) => Buffer.from(value).includes('hush'))
  assert.equal(await isTold(), false, 'an entry of an older node')
  // Store the row as an older version did: with the value, and without the list of hidden fields.
  const [row] = await rows()
  const batch = store.batch()
  batch.put(row?.key ?? assert.fail(), packr.pack(old))
  const metaKey = keys.metaKey(metadataGroupId)
  const stored = packr.unpack(store.get(metaKey) ?? assert.fail()) as { audits: object }
  batch.put(metaKey, packr.pack({ ...stored, audits: { count: 2, bytes: 500 } }))
  await store.write(batch)
  assert.equal(await isTold(), true)
  await stand.stop()
  stand = await open(t, stand)
  const expected = ['{}', changeOf(removedValue)]
  assert.deepEqual(await changes(), expected, 'shown to nobody even before')
  assert.ok(stand.machine.wantsFlush)
  await stand.machine.flush()
  assert.equal(await isTold(), false)
  assert.deepEqual(await changes(), expected)
})

test('TOPOLOGY-13: what a node knows is remembered while it is not heard', async (t) => {
  const { machine, client, clock } = await open(t)
  let nodes = [1, 2]
  const heard = new Map([
    [1, 1],
    [2, 1],
  ])
  const watch = new FailureDetector({
    client,
    clock,
    leads: () => true,
    health: () => machine.health,
    nodes: () => nodes,
    isAlive: () => true,
    levelOf: (node) => heard.get(node),
    offsetMs: () => 0,
  })
  const tick = createTicker(clock, watch.backgroundJobs())
  const look = async (levels: readonly (readonly [number, number])[]): Promise<void> => {
    const expected = levels.map(([node, level]) => ({ node, level }))
    await until(() => {
      clock.pass(10_000)
      tick()
      return JSON.stringify(machine.health.levels) === JSON.stringify(expected)
    })
  }
  await look([
    [1, 1],
    [2, 1],
  ])
  heard.delete(2)
  heard.set(1, 2)
  await look([
    [1, 2],
    [2, 1],
  ])
  nodes = [1]
  await look([[1, 2]])
})

test('an entry is what every version reads: a note without health leaves them', async (t) => {
  const { machine, client } = await open(t)
  const health = { down: [2], skewed: [] }
  await client.propose({ type: 'Note', events: [], audits: [], signs: health }, 1_000)
  await client.propose({ type: 'Note', events: [], audits: [] }, 1_000)
  assert.deepEqual(machine.health, health)
  assert.ok(encodeMetadataCommand({ type: 'Note', events: [], audits: [] }).length > 0)
})

test('a pause that arrives in a snapshot reaches the readers that cache the table', async (t) => {
  const leader = await open(t)
  const { machine, clock } = await open(t)
  const pauses = new ActivePauses({ table: () => machine.resources }, clock)
  assert.equal(pauses.isPaused('default/mail'), false)
  await leader.client.propose(put('mail', 'QUEUE_STATE_PAUSED', 'absent'), call.timeoutMs)
  const cut = await leader.machine.cutSnapshot()
  assert.ok(cut !== undefined)
  const { meta } = cut
  await machine.stageSnapshot({ meta, term: meta.term, name: 'a', first: 0, chunks: cut.chunks(0) })
  await cut.close()
  await machine.installSnapshot(meta)
  assert.equal(pauses.isPaused('default/mail'), true)
})
