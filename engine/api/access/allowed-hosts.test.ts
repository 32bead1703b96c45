// Tests a namespace's list of allowed hosts. A failure means that webhooks reach forbidden hosts,
// or cannot reach allowed ones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import type { AttemptReport, Executor, StoredWebhookAttempt } from '#engine/delivery/attempt'
import { apiCodec } from '#proto'
import { restrictToAllowedHosts } from './allowed-hosts.ts'

const attemptFields = {
  taskId: 'a',
  attempt: 1,
  maxAttempts: 1,
  token: 1,
  scheduledMs: 0,
  scheduleId: '',
}
const content = { headers: {}, body: new Uint8Array(0), contentType: '' }

const attemptTo = (url: string, namespace: string): StoredWebhookAttempt => ({
  ...attemptFields,
  namespace,
  timeoutMs: 1_000,
  webhook: { ...content, url, method: 'POST', responseBytesMax: 0, encodedTarget: content.body },
})

test('ACCESS-5: a webhook goes to hosts that its namespace allows, and to no other', async () => {
  const store = new SoloTable()
  const sent: string[] = []
  const connected: string[] = []
  const all: Executor = {
    inFlight: 0,
    room: 1,
    connectAhead: (webhooks) => connected.push(...webhooks.map(({ webhook }) => webhook.url)),
    stop: () => Promise.resolve(),
    start: ({ webhook }, done) => {
      sent.push(webhook?.url ?? 'a message')
      done({ outcome: 'SUCCEEDED' } as AttemptReport)
      return { cut: () => {} }
    },
  }
  const executor = restrictToAllowedHosts(all, { resources: () => store, clock: systemClock })
  const allow = async (allowedHosts: string[]): Promise<void> => {
    const value = apiCodec('Namespace').encode({ namespace: 'shop', allowedHosts })
    const expected = store.table.get('namespace', 'shop')?.version ?? 'absent'
    const change = { kind: 'namespace', key: 'shop', expected, value } as const
    await store.change({ changes: [change], requestHash: 0, atMs: 0 })
  }
  const send = (url: string, namespace = 'shop') =>
    new Promise<AttemptReport>((done) => executor.start(attemptTo(url, namespace), done))

  const elsewhere = 'https://else.test/a'
  assert.equal((await send(elsewhere)).outcome, 'SUCCEEDED')
  await allow(['hooks.test', '*.shop.test'])
  for (const url of ['https://HOOKS.test:8443/a', 'http://a.shop.test/']) {
    assert.equal((await send(url)).outcome, 'SUCCEEDED', url)
  }
  sent.length = 0
  for (const url of [elsewhere, 'https://hooks.test@else.test/', 'https://shop.test.else.test/']) {
    const { outcome, error, details } = await send(url)
    assert.deepEqual([outcome, details?.kind], ['FAILED_RETRYABLE', 'BLOCKED'], url)
    assert.match(error, /else\.test is not allowed: .* go to hooks\.test, \*\.shop\.test only/)
  }
  assert.deepEqual(sent, [])
  assert.equal((await send(elsewhere, 'default')).outcome, 'SUCCEEDED')
  await allow([])
  assert.equal((await send(elsewhere)).outcome, 'SUCCEEDED')

  await allow(['a.example'])
  executor.connectAhead?.(['a', 'b'].map((name) => attemptTo(`https://${name}.example/`, 'shop')))
  assert.deepEqual(connected, ['https://a.example/'])
})
