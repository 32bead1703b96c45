// Tests the alerts about disks, backups and any problem. A failure means that nobody is told of
// them, or that somebody is told who may not know.

import assert from 'node:assert/strict'
import test from 'node:test'
import { apiCodec } from '#proto'
import { createFinding, findLowDisk } from '#proto/findings'
import { listBackupFindings } from '#engine/api/cluster/backup-health'
import type { CallContext } from '#engine/api/request/context'
import { NotificationFixture } from '#engine/api/testing/notification-fixture'
import { findAnyProblems } from './cluster-conditions.ts'
import { ruleMethods } from '#engine/api/notifications/rule-service'

const nodeCodec = apiCodec('Node')
const low = nodeCodec.decode(
  nodeCodec.encode({
    nodeId: 2,
    diskUsedBytes: 1,
    diskFreeBytes: 900 * 2 ** 20,
    diskWantedFreeBytes: 2 ** 30,
  }),
)
const down = createFinding('NODE_DOWN', '', { nodeId: 2 })

test('a low disk fires, fires again when it is full, and outlasts its node', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ lowDisks: {}, groupInterval: {} })
  f.findings = findLowDisk(low)
  assert.deepEqual([await f.summariesAfter(0), await f.summariesAfter(1)], [['firing 2'], []])
  f.findings = findLowDisk({ ...low, diskFull: true })
  const [full] = await f.after(1)
  assert.match(full?.text ?? '', /^- node 2: 900 MiB of disk space left, so new work is refused/)
  f.findings = [down]
  assert.deepEqual(await f.summariesAfter(1), [])
  f.findings = []
  assert.deepEqual(await f.summariesAfter(1), ['cleared 2'])
})

test('backups fire when they are in trouble, and not when they are off or new', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ failingBackups: {} })
  for (const isScheduled of [false, true]) {
    f.findings = listBackupFindings(new Map([[1, { backup: { isScheduled } }]]), undefined, 0)
    assert.deepEqual(await f.summariesAfter(1), [])
  }
  const proof = { restorableMs: 0, obstacle: 's3://private is gone' }
  f.findings = listBackupFindings(
    new Map([[1, { backup: { isScheduled: true, proof } }]]),
    undefined,
    0,
  )
  const [sent] = await f.after(1)
  assert.deepEqual(sent?.subjects, [{ id: 'unchecked', detail: 'the backups can not be checked' }])
})

test("one node's missing share fires only after as many failures as the rule asks for", async (t) => {
  const backup = { isScheduled: true, directory: { fault: 'it is not mounted' } }
  for (const minFailures of [1, 3]) {
    const f = await NotificationFixture.start(t)
    await f.addRule({ failingBackups: { minFailures } })
    f.findings = listBackupFindings(new Map([[2, { backup }]]), undefined, 0)
    assert.deepEqual(await f.summariesAfter(1), minFailures === 1 ? ['firing location-2'] : [])
  }
})

test('a dead node fires, fires again when it gets worse, and clears', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ problems: {}, groupInterval: {} })
  f.findings = [down]
  assert.match((await f.after(1))[0]?.text ?? '', /^- problem nodes-down: node 2 does not answer/)
  assert.deepEqual(await f.summariesAfter(1), [])
  f.findings = [down, createFinding('NO_MAJORITY', '', { shardIds: [1] })]
  assert.deepEqual(await f.summariesAfter(1), ['firing nodes-down'])
  f.findings = []
  assert.deepEqual(await f.summariesAfter(1), ['cleared nodes-down'])
})

test('a rule selects problems by severity, scope and queue, and not acknowledged ones', () => {
  const ranked = [
    { namespace: '', id: 'node', kind: 'CLUSTER_DEGRADED', severity: 'CRITICAL' },
    { namespace: 'a', id: 'dead', queue: 'q', severity: 'ERROR' },
    { namespace: 'b', id: 'dead', severity: 'ERROR' },
    { namespace: 'a', id: 'calendar', severity: 'WARNING' },
    { namespace: 'a', id: 'known', severity: 'ERROR' },
  ].map((one) => ({
    problem: { ...one, words: () => ({ title: '' }) },
    acknowledgement: one.id === 'known' ? {} : undefined,
  }))
  const match = (problems: object, queue = '', wasFound = false) =>
    findAnyProblems(ranked as never, { namespace: 'a', queue, problems } as never, () => wasFound)
  const select = (problems: object, queue = ''): string =>
    match(problems, queue)
      .subjects.map(({ id }) => id)
      .join()
  assert.equal(select({}), 'node,dead,calendar')
  assert.equal(select({}, 'other'), 'node,calendar')
  assert.equal(select({ scope: 'PROBLEM_SCOPE_NAMESPACE' }), 'dead,calendar')
  assert.equal(
    select({ scope: 'PROBLEM_SCOPE_ALL', minSeverity: 'ALERT_SEVERITY_ERROR' }),
    'node,dead,b/dead',
  )
  assert.deepEqual([match({}).isComplete, match({}, '', true).isComplete], [true, false])
})

test('only a viewer of all namespaces may watch the cluster', async (t) => {
  const f = await NotificationFixture.start(t)
  const rule = { ruleId: 'r', channels: ['hook'] }
  const caller = { actor: 'key/team', grants: [{ role: 'ROLE_ADMIN', namespace: 'default' }] }
  const create = ruleMethods.CreateNotificationRule
  const codec = apiCodec('CreateNotificationRuleRequest')
  const call = { timeoutMs: 1_000, caller } as CallContext
  const watch = async (condition: object) =>
    create?.(f.context, codec.decode(codec.encode({ rule: { ...rule, ...condition } })), call)
  for (const condition of [{ lowDisks: {} }, { problems: {} }])
    await assert.rejects(watch(condition), { code: 'PERMISSION_DENIED' })
  await watch({ problems: { scope: 'PROBLEM_SCOPE_NAMESPACE' } })
})

test('NOTIFY-7: the peers take turns with a message that the leader cannot deliver', async (t) => {
  const f = await NotificationFixture.start(t)
  const asked: number[] = []
  const call = async (peer: number) => ({ isDelivered: asked.push(peer) > 1, error: '' }) as never
  f.failOver({ listPeers: () => [2, 3], cluster: { call } })
  f.endpoint.answer = { status: 503 }
  await f.addRule({ problems: {} })
  f.findings = [down]
  for (let count = 0; count < 4; count += 1) await f.after(10_000)
  assert.deepEqual(asked, [2, 3])
  assert.equal((await f.rule()).alerts[0]?.deliveries[0]?.delivered, true)
})
