// Tests fairness keys and ordering keys on a real cluster, by the order in which tasks reach the
// receiver.

import assert from 'node:assert/strict'
import test from 'node:test'
import { shardOf } from '#proto'
import type { TaskInput } from '#sdk'
import { startFixture, within } from '../rig/cluster-fixture.ts'

// If this broke, a tenant's burst would make everybody else wait for its end.
test('ten tasks of one tenant do not wait for the thousands of another', async (t) => {
  const shards = 8
  const { client, receiver } = await startFixture(t, {
    cluster: { shards },
    client: { deadlineMs: 120_000, attemptTimeoutMs: 60_000 },
  })
  const tasksOf = (key: string, count: number): TaskInput[] =>
    Array.from({ length: count }, (_, i) => {
      return { taskId: `${key}-${i}`, webhook: receiver.url, queue: 'shared', fairness: { key } }
    })
  const counts = { many: 4_000, few: 10 }
  // All are due before the first one starts, however long it takes to create them.
  await client.call('CreateQueue', { queue: { queueId: 'shared' } })
  await client.call('PauseQueue', { queueId: 'shared' })
  await client.batchCreateTasks(tasksOf('many', counts.many))
  await client.batchCreateTasks(tasksOf('few', counts.few))
  await client.call('ResumeQueue', { queueId: 'shared' })
  const all = counts.many + counts.few
  await within(120_000, 'all came', receiver.waitForCount(all))
  // Nodes learn of the resume at different times, so compare positions within each shard.
  const cameBefore = new Map<number, number>()
  const places: number[] = []
  for (const { taskId } of receiver.arrivals) {
    const shard = shardOf('default', taskId, shards)
    const place = cameBefore.get(shard) ?? 0
    cameBefore.set(shard, place + 1)
    if (taskId.startsWith('few-')) places.push(place)
  }
  assert.equal(places.length, counts.few)
  // In FIFO order, the small tenant's tasks would come last.
  const half = all / shards / 2
  assert.ok(
    places.every((place) => place < half),
    `places in their shards: ${places.join(' ')}`,
  )
})

// If this broke, two changes of one account would be sent at once, or the later one first.
test('tasks of an ordering key come one after the other, though a node dies', async (t) => {
  const [accounts, length] = [12, 12]
  const { client, receiver, cluster } = await startFixture(t, {
    cluster: { shards: 4 },
    receiver: {
      // Now and then one fails, and holds up the rest.
      respond: (_, arrival) => ({ delayMs: 30, status: arrival % 9 === 0 ? 503 : 200 }),
    },
  })
  const places = new Map<string, { readonly account: number; readonly position: number }>()
  for (let position = 0; position < length; position += 1) {
    const created = Array.from({ length: accounts }, async (_, account) => {
      const orderingKey = `account ${account}`
      const retry = { maxAttempts: 50, minBackoffMs: 100, maxBackoffMs: 300 }
      const task = await client.createTask({ webhook: receiver.url, orderingKey, retry })
      places.set(task.taskId, { account, position })
    })
    await Promise.all(created)
  }
  await within(120_000, 'some came', receiver.waitForCount(accounts * 3))
  await cluster.process(2).kill()
  await within(120_000, 'node 2 is ready again', cluster.restart(2))
  const last = [...places].filter(([, { position }]) => position === length - 1)
  for (const [taskId] of last) {
    await within(120_000, `${taskId} ended`, client.waitTask(taskId))
  }
  const reached = Array.from({ length: accounts }, () => 0)
  for (const { taskId } of receiver.arrivals) {
    const place = places.get(taskId)
    assert.ok(place !== undefined)
    const { account, position } = place
    const before = reached[account] ?? 0
    const isNext = position === before || position === before + 1
    assert.ok(isNext, `account ${account}: ${position} came after ${before}`)
    reached[account] = position
  }
  assert.ok(reached.every((position) => position === length - 1))
})
