// Kills nodes in the middle of a large group. A failure means that a crash loses a child, counts
// one twice, or lets the parent run early or never. GROUP_SIZE=100000 tries a much larger group.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { headerOf } from '#test-cluster/rig/receiver/receiver'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'

const count = Number(process.env['GROUP_SIZE'] ?? 4_000)
const perCall = 500
const failingCount = count / perCall

test(`a group of ${count} tasks completes although its leader dies, and later all nodes`, async (t) => {
  const toParent: (string | undefined)[][] = []
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { shards: 1, timing: { sessionTtlMs: 3_000 } },
    client: { deadlineMs: 120_000 },
    receiver: {
      respond(request) {
        if (request.path !== '/parent') return request.path === '/bad' ? { status: 400 } : undefined
        toParent.push(
          ['task-awaited', 'task-report-token'].map((name) => headerOf(request.head, name)),
        )
        return { status: 202, headers: { 'task-report-within': '600' } }
      },
    },
  })
  const to = (path: string) => ({ target: { webhook: { url: receiver.url + path } } })
  const bad = {
    ...to('bad'),
    retryPolicy: {
      rules: [{ httpStatuses: [{ first: 400 }], action: 'RETRY_ACTION_FAIL' as const }],
    },
  }
  const parent = { taskId: 'parent' }
  const policy = { toleratedFailures: failingCount }
  await client.call('CreateGroup', {
    task: { ...parent, ...to('parent') },
    policy,
    leaveOpen: true,
  })
  const ids = new Set<string>()
  const crashes = (async () => {
    await receiver.waitForCount(count * 0.05)
    const leader = await eventually<number>('a leader', async () => {
      const [shard] = (await client.shardMap()).shards
      return shard?.leaderNodeId || 'none is known'
    })
    await cluster.process(leader).kill()
    await receiver.waitForCount(count * 0.5)
    await cluster.killAll()
    await cluster.start()
  })()
  for (let from = 0; from < count; from += perCall) {
    const children = Array.from({ length: perCall }, (_, at) => ({
      name: `c${from + at}`,
      task: at === 0 ? bad : to('good'),
    }))
    const seal = from + perCall === count
    if (seal) await crashes
    const { childIds } = await client.call('AddChildren', { ...parent, children, seal })
    for (const id of childIds) ids.add(id)
  }
  await receiver.waitFor(({ taskId }) => taskId === 'parent')

  assert.equal(ids.size, count)
  for (const { taskId } of receiver.arrivals) {
    if (taskId === 'parent') break
    ids.delete(taskId)
  }
  assert.equal(ids.size, 0, 'each member has arrived before the parent')
  const [tally, reportToken = ''] = toParent[0] ?? []
  assert.equal(
    tally,
    `completed=${count - failingCount}, failed=${failingCount}, cancelled=0, unfinished=0`,
  )
  const report = { reportToken }
  const { tasks } = await client.call('ListAwaitedTasks', {
    report,
    states: ['TASK_STATE_FAILED'],
    pageSize: 1_000,
  })
  assert.deepEqual(
    tasks.map(({ name }) => name),
    Array.from({ length: failingCount }, (_, at) => `c${at * perCall}`),
  )
  await client.call('CompleteTask', { report })
  assert.equal((await client.getTask('parent')).state, 'COMPLETED')
})
