// Tests updates with schedctl against a real node. A failure means that an update silently changes
// a field that none of its options named.

import assert from 'node:assert/strict'
import test from 'node:test'
import { setUpSchedctl } from '../../cli/testing/schedctl-process.ts'
import { startFixture } from '../rig/cluster-fixture.ts'

const has = assert.partialDeepStrictEqual
const { run } = setUpSchedctl()

test('an update changes only the given fields', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1, shards: 1 } })
  const schedctl = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await run(['-e', cluster.endpoints.join(), ...line.split(' ')])
    assert.equal(code, 0, stderr)
    return stdout
  }
  const url = (path: string): string => `http://127.0.0.1:9/${path}`

  await t.test("a destination's setting, and a connection's other options", async () => {
    await schedctl('connection create bus --kind redis --address 127.0.0.1:9 --option db=1')
    await schedctl('schedule create --id s --every 100d --message bus:redis:a,max-length=100')
    const stream = async () => (await client.schedules.get('s')).message?.redisStream
    await schedctl('schedule update s --message bus:redis:b,c')
    has(await stream(), { key: 'b,c', maxLength: 100 })
    await client.schedules.update('s', {
      task: { message: { connection: 'bus', redisStream: { key: 'd' } } },
    })
    has(await stream(), { key: 'd', maxLength: 100 })
    assert.match(await schedctl('schedule get s'), /bus:redis:d,max-length=100\n/)
    const message = { connection: 'bus', redisStream: { key: 'once' } }
    const overrides = { target: { queue: message } }
    const { task } = await client.call('TriggerSchedule', { scheduleId: 's', overrides })
    has(task?.target?.queue?.redisStream, { key: 'once', maxLength: '100' })
    await schedctl('schedule update s --message bus:redis:d,max-length=0')
    assert.ok(!(await stream())?.maxLength)

    await schedctl('connection create mq --kind kafka --address 127.0.0.1:9')
    await schedctl('schedule update s --message mq:kafka:orders,key=k')
    has((await client.schedules.get('s')).message, { kafka: { topic: 'orders', key: 'k' } })
    await schedctl('connection update bus --option ca-')
    assert.deepEqual((await client.connections.get('bus')).options, { db: '1' })
  })

  await t.test("a task's other callback, weight, jitter mode and content type", async () => {
    await client.createTask({
      taskId: 't',
      worker: { handler: 'a' },
      delayMs: 3_600_000,
      payload: '<a/>',
      contentType: 'application/xml',
      fairness: { key: 'a', weight: 7 },
      jitter: { maxMs: 1_000, mode: 'RANDOM' },
      callbacks: [
        { events: ['SUCCESS'], webhook: url('good') },
        { events: ['DEAD_LETTER', 'CANCELLED'], webhook: { url: url('bad'), headers: { a: '1' } } },
      ],
    })
    await schedctl(
      `task update t --on-failure ${url('new')} --fairness-key b --jitter 2s --data <b/>`,
    )
    has(await client.getTask('t'), {
      contentType: 'application/xml',
      fairness: { key: 'b', weight: 7 },
      jitter: { maxMs: 2_000, mode: 'RANDOM' },
      callbacks: [
        { events: ['SUCCESS'], webhook: { url: url('good') } },
        { events: ['CANCELLED'], webhook: { url: url('bad') } },
        { events: ['DEAD_LETTER', 'MISSED'], webhook: { url: url('new'), headers: { a: '1' } } },
      ],
    })
    await schedctl('task create --id plain --worker a --in 1h --data text')
    await schedctl('task update plain --jitter 2s --data {}')
    has(await client.getTask('plain'), {
      contentType: 'application/json',
      jitter: { maxMs: 2_000, mode: 'STABLE' },
    })
  })

  await t.test("a schedule's other callback, and its count of failures", async () => {
    const alarms = `--on-failures ${url('a')} --on-failures-count 5 --on-recovery ${url('b')}`
    await schedctl(`schedule update c --allow-missing --every 100d --worker a ${alarms}`)
    const callbacks = async () => (await client.schedules.get('c')).callbacks
    await schedctl(`schedule update c --on-failures ${url('new')}`)
    has(await callbacks(), [
      { events: ['RECOVERY'], webhook: { url: url('b') } },
      { consecutiveFailures: 5, webhook: { url: url('new') } },
    ])
    await schedctl('schedule update c --clear on-failures')
    assert.deepEqual(
      (await callbacks()).map(({ events }) => events),
      [['RECOVERY']],
    )
  })
})
