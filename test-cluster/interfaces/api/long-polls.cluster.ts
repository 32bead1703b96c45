// Fills a real node with long polls (POLL-1). A failure means that programs which wait for results
// shut out the workers that would produce them, or the probes that keep the node from a restart.

import assert from 'node:assert/strict'
import { once, setMaxListeners } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { computeHttpConnectionsMax, divideCalls } from '#engine/api/request/call-capacity'
import { eventually, startFixture, within } from '#test-cluster/rig/cluster-fixture'

const openFilesMax = 400
const connectionsMax = computeHttpConnectionsMax(openFilesMax)
const { waitsMax, longPollsMax } = divideCalls(connectionsMax)
const launcher = ['sh', '-c', `ulimit -n ${openFilesMax}; exec "$@"`, 'sh']
const tasks = '/v1/namespaces/default/tasks'

test('long polls leave room for workers, probes and short calls (POLL-1)', async (t) => {
  const options = { nodes: 1, shards: 1, of: () => ({ launcher }) }
  const { cluster, client } = await startFixture(t, {
    cluster: options,
    client: { attemptTimeoutMs: 120_000 },
  })
  const admin = new URL(`http://${cluster.nodes[0]?.admin}`)
  /** Each call opens a connection of its own. */
  const send = async (path: string, body?: object, signal?: AbortSignal) => {
    const [method, headers] = [body ? 'POST' : 'GET', { 'content-type': 'application/json' }]
    const sent = request(new URL(path, admin), { method, headers, agent: false, signal })
    const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
    return { status: response.statusCode, headers: response.headers, body: await text(response) }
  }
  const create = (taskId: string) =>
    send(tasks, { task: { taskId, target: { worker: { handler: taskId } } } })
  const wait = (taskId: string) => send(`${tasks}/${taskId}:wait?timeout=200s`)
  const poll = (handler: string, signal?: AbortSignal) =>
    send(
      `${tasks}:lease`,
      { workerId: handler, queues: ['default'], handlers: [handler], wait: '60s' },
      signal,
    )
  const awaitProblem = (limit: string) =>
    eventually(`the problem of ${limit}`, async () => {
      const { problems } = await client.call('ListProblems', { namespace: '-' })
      return JSON.stringify(problems).includes(`calls-refused/1/${limit}`) || 'it is not listed'
    })
  await create('report')
  const waits = Array.from({ length: waitsMax + 1 }, () => wait('report'))

  await t.test(
    'a wait beyond the limit is refused by name, unless its task has ended',
    async () => {
      const refused = await within(60_000, 'a refusal', Promise.race(waits))
      assert.deepEqual([refused.status, refused.headers['retry-after']], [429, '2'])
      assert.match(refused.body, /"limit":"httpWaitsMax".*"try_again":"yes"/)
      await awaitProblem('httpWaitsMax')
      await create('ended')
      await client.cancelTask('ended')
      assert.match((await wait('ended')).body, /TASK_STATE_CANCELLED/)
    },
  )

  await t.test('workers still wait for tasks, and their polls leave room too', async () => {
    const waiting = poll('first')
    const stop = new AbortController()
    setMaxListeners(0, stop.signal)
    await eventually('the poll', async () =>
      (await send('/v1/namespaces/default/workers')).body.includes('first') ? true : 'it is absent',
    )
    const idle = Array.from({ length: longPollsMax - waitsMax }, () => poll('idle', stop.signal))
    assert.match((await Promise.race(idle)).body, /"limit":"httpLongPollsMax"/)
    assert.equal((await send('/livez')).status, 200)
    await create('second')
    await eventually('a ready task for a poll beyond the limit', async () => {
      const { status, body } = await poll('second')
      return (status === 200 && body.includes('second')) || body
    })
    await create('first')
    assert.match((await waiting).body, /"taskId":"first"/)
    stop.abort()
    await Promise.allSettled(idle)
  })

  await t.test('every wait within the limit gets its answer', async () => {
    await client.cancelTask('report')
    const answered = (await Promise.all(waits)).filter(({ body }) => body.includes('CANCELLED'))
    assert.equal(answered.length, waitsMax)
  })

  await t.test('a port that is full all the same says so in the log and the problems', async () => {
    const sockets = Array.from({ length: connectionsMax + 1 }, () =>
      connect(Number(admin.port), admin.hostname).on('error', () => {}),
    )
    t.after(() => sockets.map((socket) => socket.destroy()))
    await cluster.process(1).event('warning', (line) => line['limit'] === 'httpConnectionsMax')
    await awaitProblem('httpConnectionsMax')
  })

  await t.test('a short call passes 1,200 waits on its gRPC connection', async () => {
    const task = { namespace: 'default', taskId: 'first' }
    const request = { ...task, timeout: { seconds: '100' } }
    const slow = { deadlineMs: 120_000 }
    const waiting = Array.from({ length: 1_200 }, () => client.call('WaitTask', request, slow))
    await within(30_000, 'the short call', client.call('ListQueues', { namespace: 'default' }))
    await client.cancelTask('first')
    await Promise.all(waiting)
  })
})
