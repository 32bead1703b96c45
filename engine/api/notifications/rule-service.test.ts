// Tests the service for notification rules. A failure means that a rule that can never fire is
// silently accepted, exports omit rules, or an older node receives a record that it cannot read.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toJson } from '#proto'
import { applyResources } from '#sdk'
import { propertiesOf } from '../request/method-table.ts'
import {
  apply,
  createSdkCaller,
  exportAllPages,
  summarizeChanges,
  collectInvalidFields,
} from '../testing/config-fixture.ts'
import { NotificationFixture } from '../testing/notification-fixture.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { ruleLimits } from './rule-input.ts'

const deadLetters = {}

test('an invalid rule is refused by field', async (t) => {
  const f = await NotificationFixture.start(t)
  const cases: readonly (readonly [object, string])[] = [
    [{ deadLetters: null }, 'rule'],
    [{ channels: [] }, 'rule.channels'],
    [{ channels: ['hook', 'hook'] }, 'rule.channels[1]'],
    [{ channels: ['hock'] }, 'rule.channels'],
    [{ queue: 'nowhere' }, 'rule.queue'],
    [{ deadLetters: { minCount: -1 } }, 'rule.dead_letters.min_count'],
    [{ failingReceivers: { minPercent: 101 } }, 'rule.failing_receivers.min_percent'],
    [{ lateTasks: { lateAfter: {} } }, 'rule.late_tasks.late_after'],
    [{ resolveAfter: { seconds: -1 } }, 'rule.resolve_after'],
    [{ repeatInterval: { seconds: 1 } }, 'rule.repeat_interval'],
    [{ severity: 9 }, 'rule.severity'],
  ]
  for (const [more, field] of cases) {
    assert.deepEqual(await collectInvalidFields(f.addRule({ deadLetters, ...more })), [field])
  }
})

test('the rules that watch a whole namespace are limited', async (t) => {
  const f = await NotificationFixture.start(t)
  for (let at = 0; at < ruleLimits.namespaceRulesMax; at += 1) {
    await f.addRule({ ruleId: `r${at}`, deadLetters })
  }
  assert.deepEqual(await collectInvalidFields(f.addRule({ deadLetters })), ['rule.queue'])
  await f.addRule({ deadLetters, queue: 'default' })
  await f.ask('UpdateNotificationRule', { rule: { ruleId: 'r0', disabled: true } })
})

test('a rule is exported without its alerts, and applies where its channel is missing', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters, lateTasks: { lateAfter: { seconds: 90 } } })
  await f.addDeadLetter('a')
  await f.after(0)
  const file = await exportAllPages(f.cluster)
  assert.doesNotMatch(
    JSON.stringify(file.map((one) => toJson('Resource', one))),
    /alerts|127.0.0.1/,
  )
  assert.deepEqual(summarizeChanges(await apply(f.cluster, file)), ['r NONE'])
  const elsewhere = await ScheduleFixture.start(t)
  const [made] = await apply(elsewhere, file)
  assert.deepEqual(made?.warnings, [
    'there is no channel hook: make it with "schedctl channel create"',
  ])
  assert.deepEqual(await exportAllPages(elsewhere), file)
  const rule = { ruleId: 'r', channels: ['hook'], fireAfter: {}, resolveAfter: {}, deadLetters }
  const [changed] = await apply(f.cluster, [{ rule }], { dryRun: true })
  assert.deepEqual(changed?.fields, [
    { path: 'late_tasks', oldValue: '{"lateAfter":"90s"}', newValue: '' },
  ])
})

for (const count of [1, 101]) {
  test(`an apply of ${count} rules prunes labelled rules only`, async (t) => {
    const f = await NotificationFixture.start(t)
    await f.addRule({ deadLetters })
    await f.addRule({ ruleId: 'old', deadLetters, labels: { from: 'git' } })
    const resources = Array.from({ length: count }, (_, at) => ({
      rule: { ruleId: `r${at}`, queue: 'default', channels: ['hook'], deadLetters },
    }))
    const request = { namespace: '', dryRun: false, prune: 'from=git', maxDeletions: 0, resources }
    const changes = summarizeChanges(await applyResources(createSdkCaller(f.cluster), request))
    assert.deepEqual(changes.slice(count), ['old DELETE'])
    assert.equal(f.context.store.table.countOf('rule'), count + 1)
  })
}

test('a rule warns while its channel lacks a secret, which then cannot be deleted', async (t) => {
  const f = await NotificationFixture.start(t)
  const webhook = { url: f.endpoint.url, signingSecret: 'alerts', credential: 'api' }
  await f.addChannel({ channelId: 'signed', webhook })
  await f.addRule({ deadLetters, channels: ['hook', 'signed'] })
  const warnings = async () =>
    (await f.ask<{ rule: { warnings: string[] } }>('GetNotificationRule', { ruleId: 'r' })).rule
      .warnings
  assert.deepEqual(await warnings(), [
    'channel signed cannot send: there is no secret alerts',
    'channel signed cannot send: there is no credential api',
  ])
  await f.ask('SecretService/CreateWebhookSecret', { secretId: 'alerts' })
  const credential = { credentialId: 'api', bearer: { token: 'abc' }, allowedHosts: ['127.0.0.1'] }
  await f.ask('SecretService/CreateCredential', { credential })
  assert.deepEqual(await warnings(), [])
  const deleteSecret = () => f.ask('SecretService/DeleteWebhookSecret', { secretId: 'alerts' })
  const deleteCredential = () => f.ask('SecretService/DeleteCredential', { credentialId: 'api' })
  const busy = { code: 'RESOURCE_BUSY', message: /is used by channel signed;/ }
  await assert.rejects(deleteSecret(), busy)
  await assert.rejects(deleteCredential(), busy)
  const channel = { channelId: 'signed', webhook: {} }
  const updateMask = { paths: ['webhook.signing_secret', 'webhook.credential'] }
  await f.ask('UpdateNotificationChannel', { channel, updateMask })
  await deleteSecret()
  await deleteCredential()
})

test('a namespace with a rule or a channel is not deleted', async (t) => {
  const f = await NotificationFixture.start(t)
  const namespace = 'team'
  await f.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
  await f.addChannel({ namespace, channelId: 'hook', slack: { url: f.endpoint.url } })
  await f.addRule({ namespace, deadLetters })
  const remove = () => f.ask('NamespaceService/DeleteNamespace', { namespace })
  await assert.rejects(remove(), /still holds 2 notification rules or channels/)
  await f.ask('DeleteNotificationRule', { namespace, ruleId: 'r' })
  await f.ask('DeleteNotificationChannel', { namespace, channelId: 'hook' })
  await remove()
})

test("viewers read; only the namespace's admins write or send samples", () => {
  const roles = ['ListNotificationRules', 'CreateNotificationRule', 'TestNotificationChannel']
    .map((method) => propertiesOf(`NotificationService/${method}`).rule)
    .map(({ role, of }) => `${role} ${of}`)
  assert.deepEqual(roles, ['ROLE_VIEWER namespace', 'ROLE_ADMIN namespace', 'ROLE_ADMIN namespace'])
})
