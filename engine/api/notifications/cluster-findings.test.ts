// Tests the alerts about disks and backups. A failure means that nobody is told before a disk is
// full or while backups fail, or that somebody is told who may not know.

import assert from 'node:assert/strict'
import test from 'node:test'
import { apiCodec } from '#proto'
import type { CallContext } from '../request/context.ts'
import { NotificationFixture } from '../testing/notification-fixture.ts'
import { ruleMethods } from './rule-service.ts'

const roomy = { diskFreeBytes: 2 ** 40, diskUsedBytes: 1 }
const low = { ...roomy, diskFreeBytes: 900 * 2 ** 20 }

test('a low disk fires, fires again when it is full, and outlasts its node', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ lowDisks: {}, groupInterval: {} })
  f.nodes = new Map([[2, low]])
  assert.deepEqual([await f.summariesAfter(0), await f.summariesAfter(1)], [['firing 2'], []])
  f.nodes = new Map([[2, { ...low, isDiskFull: true }]])
  const [full] = await f.after(1)
  assert.match(full?.text ?? '', /^- node 2: 900 MiB of disk space left, so new work is refused/)
  f.nodes = new Map([[2, undefined]])
  assert.deepEqual(await f.summariesAfter(1), [])
  f.nodes = new Map([[2, roomy]])
  assert.deepEqual(await f.summariesAfter(1), ['cleared 2'])
})

test('backups fire when they are in trouble, and not when they are off or new', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ failingBackups: {} })
  for (const isScheduled of [false, true]) {
    f.nodes = new Map([[1, { ...roomy, backup: { isScheduled } }]])
    assert.deepEqual(await f.summariesAfter(1), [])
  }
  const proof = { restorableMs: 0, obstacle: 's3://private is gone' }
  f.nodes = new Map([[1, { ...roomy, backup: { isScheduled: true, proof } }]])
  const [sent] = await f.after(1)
  assert.deepEqual(sent?.subjects, [{ id: 'unchecked', detail: 'the backups can not be checked' }])
})

test('only a viewer of all namespaces may watch the cluster', async (t) => {
  const f = await NotificationFixture.start(t)
  const rule = { ruleId: 'r', channels: ['hook'], lowDisks: {} }
  const caller = { actor: 'key/team', grants: [{ role: 'ROLE_ADMIN', namespace: 'default' }] }
  const create = ruleMethods.CreateNotificationRule
  const codec = apiCodec('CreateNotificationRuleRequest')
  const call = { timeoutMs: 1_000, caller } as CallContext
  await assert.rejects(
    async () => create?.(f.context, codec.decode(codec.encode({ rule })), call),
    { code: 'PERMISSION_DENIED' },
  )
})
