// Makes every batch, bulk, group and backfill call with its largest count and a large payload
// together. Each must succeed or be refused beforehand, and no node may stop or outgrow its memory.
// All tasks are in one shard, and the calls go to a node that has to forward them.
// By default a batch is just larger than a message between nodes. `PAYLOAD_KIB=256` or `1024` tries
// the largest payloads, which takes several minutes.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import test, { type TestContext } from 'node:test'
import { apiLimits } from '#proto'
import { Connection } from '../../../sdk/calls/connection.ts'
import { methodOf } from '../../../sdk/calls/methods.ts'
import { createClientSecurity } from '../../../sdk/calls/security.ts'
import { steadyLeaders } from '#test-cluster/operations/faults/background-load'
import { eventually, retryWhileRefused, startFixture } from '#test-cluster/rig/cluster-fixture'

const count = apiLimits.batchCountMax
const payloadBytes = Number(process.env['PAYLOAD_KIB'] ?? 72) << 10
const backfillCount = process.env['PAYLOAD_KIB'] === undefined ? count : 4 * count
/** The cap is what the manual asks for: a node's own needs, and room for the tasks of one entry. */
const memoryBytesMax = 1.5 * 2 ** 30 + 2 * count * payloadBytes
const payload = Buffer.alloc(payloadBytes, 'report ').toString('base64')
const target = { worker: { handler: 'report' } }
const large = { target, payload, retryPolicy: { maxAttempts: 1 } }
const ids = Array.from({ length: count }, (_, at) => `t${at}`)
/** How many large payloads fit into one request. */
const perRequest = Math.floor((apiLimits.requestBytesMax - 10_000) / payload.length)
const inRequests = [...Map.groupBy(ids, (_, at) => Math.floor(at / perRequest)).values()]

interface Answer {
  readonly error?: { readonly message: string }
  readonly results?: readonly Answer[]
  readonly operation?: Record<string, string>
  readonly [field: string]: unknown
}

async function startCluster(t: TestContext) {
  const { cluster, receiver } = await startFixture(t, {
    receiver: { respond: () => ({ status: 400 }) },
    cluster: {
      nodes: 2,
      shards: 1,
      replicationFactor: 1,
      timing: steadyLeaders,
      tasks: { payloadBytesMax: payloadBytes },
      execArguments: ['--max-old-space-size=768'],
    },
  })
  const holder = cluster.processes.find((node) =>
    node.count('leader', (line) => line['group'] === 1),
  )
  const front = cluster.nodes.find(({ id }) => id !== holder?.id)
  assert.ok(holder !== undefined && front !== undefined)
  const send = async (path: string, body?: object): Promise<Answer> => {
    const headers = { 'content-type': 'application/json' }
    const url = new URL(path.replace(/^\b/, './'), `http://${front.admin}/v1/namespaces/default/`)
    const response = await fetch(
      url,
      body && { method: 'POST', headers, body: JSON.stringify(body) },
    )
    const answer = (await response.json()) as Answer
    const error = answer.error ?? answer.results?.find((result) => result.error)?.error
    if (error) throw new Error(`${path}: ${error.message}`)
    return answer
  }
  // On a slow machine, a large call can occupy a node for so long that an election begins.
  const call = (path: string, body?: object): Promise<Answer> =>
    retryWhileRefused(/the metadata group has no leader/, () => send(path, body))
  const operate = async (path: string, body: object, expected: number = count): Promise<void> => {
    let { operation = {} } = await call(path, body)
    while (!operation['endTime']) {
      operation = (await call(`/v1/operations/${operation['operationId']}:wait`)).operation ?? {}
    }
    assert.equal(Number(operation['succeededCount']), expected, JSON.stringify(operation))
  }
  const step = (title: string, act: () => Promise<unknown>) =>
    t.test(title, async (own) => {
      await act()
      for (const node of cluster.processes) {
        assert.ok(node.running, node.lastLines())
        const status = readFileSync(`/proc/${node.pid}/status`, 'utf8')
        const peakKiB = Number(/VmHWM:\s*(\d+)/.exec(status)?.[1])
        own.diagnostic(`node ${node.id} has used up to ${peakKiB >> 10} MiB`)
        assert.ok(peakKiB * 1024 < memoryBytesMax, `node ${node.id} used ${peakKiB >> 10} MiB`)
      }
    })
  const awaitCount = (filter: string, expected: number) =>
    eventually(
      filter,
      async () => {
        const found = Number((await call(`tasks:count?filter.${filter}`))['count'] ?? 0)
        return found === expected || `${found} tasks`
      },
      { everyMs: 500, timeoutMs: 120_000 },
    )
  return { cluster, receiver, holder, front, call, operate, step, awaitCount }
}

test('the largest calls succeed or are refused, within a cap on memory', {
  timeout: 1_800_000,
}, async (t) => {
  const { cluster, receiver, holder, front, call, operate, step, awaitCount } =
    await startCluster(t)
  const options = { maxPerSecond: 1_000 }
  const select = (taskIdPrefix: string) => ({ filter: { taskIdPrefix }, options })

  await step('batches create, find, read and cancel tasks', async () => {
    for (const some of inRequests) {
      const tasks = some.map((taskId) => ({ ...large, taskId, delay: '86400s' }))
      await call('tasks:batchCreate', { tasks })
    }
    const again = ids.map((taskId) => ({ taskId, target, ifExists: 'IF_EXISTS_KEEP' }))
    const { results } = await call('tasks:batchCreate', { tasks: again, returnTasks: true })
    const found = results?.map((one) => [
      one['deleted'] === true,
      (one['task'] as Answer)['taskId'],
    ])
    assert.deepEqual(
      found,
      ids.map((id) => [false, id]),
    )
    await call('tasks:batchGet', { taskIds: ids })
    await assert.rejects(call('tasks:batchGet', { taskIds: ids, view: 'VIEW_FULL' }), /is full/)
    await call(`events?pageSize=${count}`)
    await operate('tasks:bulkUpdateLabels', { ...select('t'), setLabels: { team: 'ops' } })
    await operate('tasks:bulkRun', select('t'))
    await call('tasks:batchCancel', { taskIds: ids, returnTasks: true })
    await operate('tasks:bulkDelete', select('t'))
  })

  await step('a group is filled and cancelled, and each child has a callback', async () => {
    const callbacks = [{ events: ['CALLBACK_EVENT_CANCELLED'], target, includePayload: true }]
    await call('tasks:createGroup', { task: { ...large, taskId: 'group' }, leaveOpen: true })
    for (const some of inRequests) {
      const children = some.map((name) => ({ name, task: { ...large, callbacks } }))
      await call('tasks/group:addChildren', { children })
    }
    await call('tasks/group:cancel', {})
    // The node dies while it cancels the children, and has to replay its log.
    await holder.kill()
    await cluster.restart(holder.id)
    await awaitCount('states=TASK_STATE_CANCELLED', count + 1)
    await operate('queues/default:purge', { options })
  })

  const backfill = async (scheduleId: string, taskTemplate: object, hours: number) => {
    const spec = { cron: ['0 * * * *'] }
    const overlapPolicy = 'OVERLAP_POLICY_ALLOW_ALL'
    await call('schedules', { schedule: { scheduleId, spec, overlapPolicy, taskTemplate } })
    await call(`schedules/${scheduleId}:pause`, {})
    const startTime = new Date('2020-01-01T00:30:00Z')
    const endTime = new Date(startTime.getTime() + hours * 3_600_000)
    await operate(`schedules/${scheduleId}:backfill`, { startTime, endTime, ...options }, hours)
  }

  await step('a backfill at full speed is read by the monitors, and cancelled', async () => {
    await backfill('hourly', large, backfillCount)
    for (const path of ['queues/default/stats', 'problems', 'forecast', 'tasks']) await call(path)
    await operate('tasks:bulkCancel', select('hourly'), backfillCount)
  })

  await step('dead letters are redriven with a new payload, and purged', async () => {
    const { url } = receiver
    await backfill('failing', { ...large, target: { webhook: { url } } }, count)
    await awaitCount('states=TASK_STATE_FAILED', count)
    // The new payload is stored in the operation's record, which has a lower limit than a task.
    const redrive = (replacement: string) => {
      const overrides = { payload: replacement, overridePayload: true }
      return operate('deadLetters:redrive', { queueId: 'default', overrides, options })
    }
    if (payloadBytes >= 256 << 10) await assert.rejects(redrive(payload), /exceed the limit/)
    await redrive(payload.slice(0, 240_000))
    await awaitCount('states=TASK_STATE_FAILED', count)
    await operate('deadLetters:purge', { queueId: 'default', options })
  })

  await step('schedules are created, paused, resumed and deleted', async () => {
    const spec = { cron: ['0 0 29 2 *'] }
    for (const some of inRequests) {
      const schedules = some.map((scheduleId) => ({ scheduleId, spec, taskTemplate: large }))
      await call('schedules:batchCreate', { schedules })
    }
    for (const verb of ['Pause', 'Resume', 'Delete']) {
      await operate(`schedules:bulk${verb}`, { filter: { scheduleIdPrefix: 't' }, options })
    }
  })

  await step('small tasks inherit large callbacks from their job', async () => {
    const headers = Object.fromEntries(ids.slice(0, 9).map((id) => [id, 'x'.repeat(4_000)]))
    const webhook = { url: receiver.url, headers }
    const callbacks = [{ events: ['CALLBACK_EVENT_SUCCESS'], target: { webhook } }]
    const jobs = [{ jobId: 'report', taskTemplate: { callbacks } }]
    await call('applications/shop:declare', { revision: '1', jobs })
    // This call writes 36 MB. It uses gRPC, because a REST call has only ten seconds.
    const grpc = new Connection(front.client, {
      security: createClientSecurity({}),
      batchesInFlightMax: 1,
    })
    t.after(() => grpc.close())
    const batch = { tasks: ids.map(() => ({ target })) }
    const created = await grpc.unary(methodOf('BatchCreateTasks'), batch, { timeoutMs: 60_000 })
    assert.partialDeepStrictEqual(created, { succeededCount: count })
    const children = ids.map((name) => ({ name, task: { target } }))
    const group = { task: { taskId: 'refused', target }, children }
    await assert.rejects(call('tasks:createGroup', group), /larger than 60 MiB.*AddChildren/)
    await assert.rejects(call('tasks/refused'), /there is no task/)
  })
})
