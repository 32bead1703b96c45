// Tests a group of 100,000 tasks while nodes are killed. A failure means that a node that dies in
// the middle of a large group loses a member, counts one twice, or lets the parent run early or
// never.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { headerOf } from '../receiver/receiver.ts'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

const count = 100_000
const perCall = 500
const failingCount = count / perCall

test('a group of 100,000 outlives the death of its leader, twice, and of all nodes', {
  timeout: 600_000,
}, async (t) => {
  const toParent: (string | undefined)[][] = []
  const { cluster, client, receiver } = await startFixture(t, {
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
  const { task } = await client.call('CreateGroup', {
    task: { ...parent, ...to('parent') },
    policy,
    leaveOpen: true,
  })
  const ids = new Set<string>()
  const fill = async () => {
    for (let from = 0; from < count; from += perCall) {
      const children = Array.from({ length: perCall }, (_, at) => ({
        name: `c${from + at}`,
        task: at === 0 ? bad : to('good'),
      }))
      const seal = from + perCall === count
      for (const id of (await client.call('AddChildren', { ...parent, children, seal })).childIds)
        ids.add(id)
    }
  }
  const harm = async () => {
    for (const share of [0.05, 0.4]) {
      await receiver.waitForCount(count * share)
      const leader = await eventually('a leader', async () => {
        const { shards } = await client.shardMap()
        return shards[(task?.shard ?? 0) - 1]?.leaderNodeId || 'there is none'
      })
      await cluster.process(leader).kill()
      await cluster.restart(leader)
    }
    await receiver.waitForCount(count * 0.7)
    await cluster.killAll()
    assert.deepEqual(toParent, [], 'the nodes died in the middle')
    await cluster.start()
  }
  await Promise.all([fill(), harm()])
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
