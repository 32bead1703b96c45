// Kills the leader of the metadata group in a real cluster. A failure means that a death loses or
// repeats a notification, an event, a span or a count of the history.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { type Endpoint, startEndpoint } from '#engine/api/testing/notification-fixture'
import type { Notification } from '#engine/delivery/notifications/notification'
import { closedPort } from '#engine/delivery/testing/test-servers'
import type { SchedulerClient, SchedulerEvent } from '#sdk'
import {
  clientFor,
  eventually,
  type Fixture,
  startFixture,
} from '#test-cluster/rig/cluster-fixture'
import { headerOf, startReceiver } from '#test-cluster/rig/receiver/receiver'
import { assertOneTree, named, outline, SpanCollector } from './span-collector.ts'

const slowly = { timeoutMs: 120_000, everyMs: 500 }

interface Failover extends Fixture {
  readonly namespace: string
  readonly collector: SpanCollector
  /** The node that will die. */
  readonly victim: number
  /** Resolves when the victim is dead. It is killed once every check has called this. */
  readonly awaitDeath: () => Promise<void>
}

const checks = {
  'alerts fire once, outlive the node that evaluated them, and are resolved': checkAlerts,
  'a watch on any node gets all events of each task, in order': checkEvents,
  'the attempt of the dead node gets its span from the next leader (TRACE-1)': checkSpans,
  'the history counts every task once': checkHistory,
}

test('monitoring goes on when a leader dies', { concurrency: true }, async (t) => {
  const collector = await SpanCollector.start(t)
  const fixture = await startFixture(t, {
    cluster: { env: { OTEL_EXPORTER_OTLP_ENDPOINT: collector.url } },
  })
  const victim = (await fixture.client.call('GetShard', { shardId: 0 })).shard?.leaderNodeId ?? 0
  const cases = Object.entries(checks).map(([title, check]) => ({
    title,
    check,
    ready: Promise.withResolvers<void>(),
  }))
  const death = Promise.all(cases.map(({ ready }) => ready.promise)).then(async () => {
    // The leadership may have moved while the checks got ready.
    await eventually('the victim leads', async () => {
      const { shard } = await fixture.client.call('GetShard', { shardId: 0 })
      if (shard?.leaderNodeId === victim) return true
      return await fixture.client
        .call('TransferLeader', { shardId: 0, targetNodeId: victim })
        .catch(String)
    })
    await fixture.cluster.process(victim).kill()
  })
  await Promise.all(
    cases.map(async ({ title, check, ready }, at) => {
      const namespace = `check-${at}`
      const client = clientFor(t, fixture.cluster, { namespace, deadlineMs: 60_000 })
      await client.namespaces.create(namespace)
      const awaitDeath = (): Promise<void> => {
        ready.resolve()
        return death
      }
      await t.test(title, (own) =>
        check({ ...fixture, client, namespace, collector, victim, awaitDeath }, own),
      )
      // A check that failed early must not hold up the others.
      ready.resolve()
    }),
  )
})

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

async function checkAlerts({ client, awaitDeath }: Failover, t: TestContext): Promise<void> {
  const [hook, pager] = [await startEndpoint(t), await startEndpoint(t)]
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

  await awaitDeath()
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
  await client.batchCreateTasks(Array.from({ length: 100 }, () => failing))
  const [fired] = await messagesOf(hook, 'hosts', 1)
  assert.equal(fired?.subjects[0]?.detail.split(';')[0], `${webhook} does not answer`)
}

async function checkEvents({ client, namespace, receiver, awaitDeath }: Failover): Promise<void> {
  const inputs = Array.from({ length: 60 }, (_, at) => ({
    taskId: `t${at}`,
    webhook: receiver.url,
  }))
  await client.connect()
  // The client picks nodes in turn, so one of these watches is connected to the victim.
  const watches = [1, 2, 3].map(() => client.watchEvents())
  const [first] = await Promise.all(watches.map((watch) => watch.next()))
  const follow = async (watch: (typeof watches)[number]): Promise<SchedulerEvent[]> => {
    // Delivery is at least once, and a repeated event has the same id.
    const byId = new Map<string, SchedulerEvent>()
    for await (const { events } of watch) {
      for (const event of events) byId.set(event.eventId, event)
      if (
        [...byId.values()].filter(({ type }) => type === 'TASK_COMPLETED').length >= inputs.length
      )
        break
    }
    return [...byId.values()]
  }
  const following = watches.map(follow)
  await client.batchCreateTasks(inputs.slice(0, 30))
  await awaitDeath()
  await client.batchCreateTasks(inputs.slice(30))
  following.push(follow(client.watchEvents({ resumeToken: first?.value?.resumeToken ?? '' })))
  for (const events of await Promise.all(following)) {
    const listTypes = (id: string): string[] =>
      events.filter(({ taskId }) => taskId === id).map(({ type }) => type)
    for (const { taskId } of inputs)
      assert.match(listTypes(taskId).join(), /^TASK_CREATED,.*TASK_STARTED,.*TASK_COMPLETED$/)
    const listed = await client.call('ListEvents', { namespace, taskId: 't0' })
    assert.deepEqual(
      listed.events.map(({ type }) => type.replace('EVENT_TYPE_', '')).toReversed(),
      listTypes('t0'),
    )
  }
}

async function checkSpans(
  { client, collector, victim, awaitDeath }: Failover,
  t: TestContext,
): Promise<void> {
  const sent = new Map<string, string>()
  const receiver = await startReceiver({
    respond: ({ taskId, attempt, head }) => {
      if (attempt > 1) return {}
      sent.set(taskId, headerOf(head, 'traceparent'))
      return { hang: 'all' }
    },
  })
  t.after(() => receiver.close())
  const hanging = await eventually(
    'an attempt runs on the victim',
    async () => {
      const taskId = `hangs-${sent.size}`
      await client.createTask({ taskId, webhook: receiver.url, attemptTimeoutMs: 240_000 })
      await receiver.waitFor((arrival) => arrival.taskId === taskId)
      const task = await client.getTask(taskId)
      return task.inFlightAttempt?.executor === `node/${victim}` ? task : 'none does'
    },
    slowly,
  )
  await collector.awaitSpans(hanging.taskId, 'RUNNING')
  await awaitDeath()
  const spans = await collector.awaitSpans(hanging.taskId, 'COMPLETED')
  assertOneTree(spans)
  const attempts = named(spans, 'attempt')
  assert.equal(outline(attempts)[0], 'attempt LEASE_EXPIRED LEASE_LOST')
  assert.equal(attempts[0]?.traceparent, sent.get(hanging.taskId))
  assert.notEqual(attempts[0]?.attributes['service.instance.id'], `local/${victim}`)
}

async function checkHistory({ client, namespace, receiver, awaitDeath }: Failover): Promise<void> {
  const work = async (name: string): Promise<void> => {
    const ids = Array.from({ length: 16 }, (_, at) => `${name}-${at}`)
    await client.batchCreateTasks(ids.map((taskId) => ({ taskId, webhook: receiver.url })))
    await Promise.all(ids.map((taskId) => client.waitTask(taskId)))
  }
  await work('before')
  await awaitDeath()
  await work('after')
  // A follower may answer, and be a moment behind.
  await eventually(
    'a complete history',
    async () => {
      const { steps, total } = await client.call('GetHistory', { namespace })
      if (steps.some(({ incomplete }) => incomplete)) return 'it has a gap'
      return (
        (total?.createdCount === '32' && total.succeededCount === '32') || JSON.stringify(total)
      )
    },
    slowly,
  )
}
