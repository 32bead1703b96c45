// Tests notifications on a real cluster. A failure means that an alert is lost, repeated or left
// open when the node that evaluates rules dies.

import assert from 'node:assert/strict'
import test from 'node:test'
import { type Endpoint, startEndpoint } from '#engine/api/testing/notification-fixture'
import type { Notification } from '#engine/delivery/notifications/notification'
import { closedPort } from '#engine/delivery/testing/test-servers'
import type { SchedulerClient } from '#sdk'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

const slowly = { timeoutMs: 120_000, everyMs: 200 }

/** Waits for so many messages of a rule, and returns all that there are. */
function messagesOf({ posted }: Endpoint, rule: string, count: number): Promise<Notification[]> {
  const ask = async (): Promise<Notification[] | string> => {
    const all = posted.map(({ body }) => JSON.parse(body) as Notification)
    const own = all.filter((message) => message.rule === rule)
    return own.length >= count ? own : JSON.stringify(all)
  }
  return eventually(`${count} messages of rule ${rule}`, ask, slowly)
}

/** Waits until the deliveries of the rule `r` are as described. */
function deliveriesAre(client: SchedulerClient, wanted: RegExp): Promise<unknown> {
  const ask = async (): Promise<true | string> => {
    const { alerts } = await client.rules.get('r')
    const states = alerts
      .flatMap(({ deliveries }) => deliveries)
      .map(({ channel, delivered, lastError = '' }) => `${channel} ${delivered || lastError}`)
    return wanted.test(states.join()) || states.join()
  }
  return eventually(`deliveries like ${wanted}`, ask, slowly)
}

test('alerts fire once, outlive the node that evaluated them, and are resolved', async (t) => {
  const [hook, pager] = [await startEndpoint(t), await startEndpoint(t)]
  const options = { cluster: { nodes: 3, shards: 3 }, client: { deadlineMs: 60_000 } }
  const { cluster, client } = await startFixture(t, options)
  pager.answer = { status: 503 }
  const pagerduty = { routingKey: 'key', url: pager.url }
  await client.channels.create({ channelId: 'hook', webhook: { url: hook.url } })
  await client.channels.create({ channelId: 'pager', pagerduty })
  for (const queueId of ['held', 'down']) await client.queues.create({ queueId })
  await client.queues.pause('held')
  const webhook = `http://127.0.0.1:${await closedPort()}`
  await client.createTask({ taskId: 'late', queue: 'held', webhook })
  await client.createTask({ taskId: 'dead', webhook, retry: { maxAttempts: 1 } })
  await client.waitTask('dead', { timeoutMs: slowly.timeoutMs })
  await client.rules.create({
    ruleId: 'r',
    channels: ['hook', 'pager'],
    fireAfterMs: 0,
    resolveAfterMs: 0,
    deadLetters: {},
    lateTasks: { lateAfterMs: 1_000 },
  })
  await deliveriesAre(client, /^hook true,pager .* 503,hook true,pager .* 503$/)

  const { shard } = await client.call('GetShard', { shardId: 0 })
  await cluster.process(shard?.leaderNodeId ?? 0).kill()
  await client.deleteTask('dead')
  await client.cancelTask('late')
  const told = (await messagesOf(hook, 'r', 4)).map((one) => `${one.status} ${one.condition}`)
  assert.deepEqual(told.sort(), [
    ...['firing dead_letters', 'firing late_tasks'],
    ...['resolved dead_letters', 'resolved late_tasks'],
  ])

  pager.answer = { status: 202 }
  // Changing a channel ends its backoff.
  await client.channels.update('pager', { description: 'repaired' })
  await deliveriesAre(client, /^$/)
  const events = pager.posted.slice(-2).map(({ body }) => /"event_action":"(\w+)"/.exec(body)?.[1])
  assert.deepEqual(events, ['resolve', 'resolve'])

  // Only an open circuit breaker can fire this rule.
  const failingReceivers = { minFailures: 1_000_000 }
  await client.rules.create({
    ruleId: 'hosts',
    channels: ['hook'],
    fireAfterMs: 0,
    failingReceivers,
  })
  const failing = { queue: 'down', webhook, retry: { maxAttempts: 100 } }
  await Promise.all(Array.from({ length: 100 }, () => client.createTask(failing)))
  const [fired] = await messagesOf(hook, 'hosts', 1)
  assert.equal(fired?.subjects[0]?.detail.split(';')[0], `${webhook} does not answer`)
})
