// Tests the life of tasks and schedules through the SDK, with a real node and a receiver:
// callbacks, cancels, redrives, dedupe keys, updates and bulk operations.

import assert from 'node:assert/strict'
import test from 'node:test'
import { type SchedulerClient, SchedulerError } from '#sdk'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { shareCluster } from '#test-cluster/rig/reused-cluster'

const joinCluster = shareCluster({ nodes: 1 })

// If this broke, a task's callback would never arrive, or would report the wrong outcome.
test('a dead letter succeeds when redriven with another payload, and both callbacks arrive once', async (t) => {
  const { client, receiver } = await joinCluster(t, {
    receiver: {
      respond: (request) => (request.body.toString() === 'bad' ? { status: 400 } : {}),
    },
  })
  const webhook = receiver.url
  const callbacks = [{ events: ['SUCCESS' as const, 'DEAD_LETTER' as const], webhook }]
  const { taskId } = await client.createTask({ webhook, payload: 'bad', callbacks })
  const failed = await client.waitTask(taskId, { timeoutMs: 20_000 })
  assert.equal(failed.state, 'FAILED')
  const letters = []
  for await (const letter of client.deadLetters()) letters.push(letter)
  assert.deepEqual(
    letters.map(({ task, reason }) => [task.taskId, reason]),
    [[taskId, 'PERMANENT_ERROR']],
  )
  await client.redriveDeadLetter(taskId, { payload: 'good' })
  const done = await client.waitTask(taskId, { timeoutMs: 20_000 })
  assert.equal(done.state, 'COMPLETED')
  assert.equal(done.redriveCount, 1)
  const attempts = await client.listAttempts(taskId)
  assert.deepEqual(
    attempts.map(({ outcome, attemptNumber }) => [outcome, attemptNumber]),
    [
      ['FAILED_PERMANENT', 1],
      ['SUCCEEDED', 2],
    ],
  )
  await eventually('both callbacks are delivered', async () => {
    const told: string[] = []
    for await (const task of client.tasks({ states: ['COMPLETED'] })) {
      if (task.triggerSource === 'CALLBACK') told.push(task.taskId)
    }
    if (told.length < 2) return `${told.length} are`
    assert.ok(told.every((id) => id.startsWith(`${taskId}@callback-`)))
    for (const id of told) assert.equal(receiver.of(id).length, 1)
    return true
  })
  const explained = await client.explainTask(taskId)
  assert.ok(explained.some(({ code }) => code === 'REDRIVEN'))
  const { byState } = await client.countTasks()
  assert.equal(byState.COMPLETED, 3)
})

// If this broke, a cancelled webhook would go on for as long as its receiver likes.
test('a cancelled webhook is cut off, and its attempt says so', async (t) => {
  const { client, receiver } = await joinCluster(t, {
    receiver: { respond: () => ({ hang: 'all' }) },
  })
  const { taskId } = await client.createTask({ webhook: receiver.url, attemptTimeoutMs: 60_000 })
  await client.waitTask(taskId, { states: ['RUNNING'], timeoutMs: 20_000 })
  await receiver.waitFor((arrival) => arrival.taskId === taskId)
  const { inFlightAttempt } = await client.cancelTask(taskId, { reason: 'enough' })
  assert.equal(inFlightAttempt?.attemptNumber, 1)
  const [attempt] = await client.listAttempts(taskId)
  assert.equal(attempt?.outcome, 'CANCELLED')
  await eventually('the connection is cut', async () => {
    const open = await Promise.resolve(receiver.openConnections)
    return open === 0 ? true : `${open} are open`
  })
})

// If this broke, the same order would be charged twice.
test('concurrent requests with one dedupe key create one task', async (t) => {
  const { client, receiver } = await joinCluster(t)
  const dedupe = { key: 'order 7', onConflict: 'RETURN_EXISTING' as const, windowMs: 60_000 }
  const task = { webhook: receiver.url, delayMs: 500, dedupe }
  const made = await Promise.all(Array.from({ length: 40 }, () => client.submitTask(task)))
  const ids = new Set(made.map(({ taskId }) => taskId))
  assert.equal(ids.size, 1)
  assert.equal(made.filter(({ existing }) => !existing).length, 1)
  const [taskId = ''] = ids
  assert.equal((await client.waitTask(taskId, { timeoutMs: 20_000 })).state, 'COMPLETED')
  assert.equal(receiver.of(taskId).length, 1)
  const rejected = client.createTask({ ...task, dedupe: { ...dedupe, onConflict: 'REJECT' } })
  await assert.rejects(rejected, { code: 'DEDUPE_KEY_HELD' })
})

// If this broke, two clients would overwrite each other's changes unseen.
test('an outdated etag is refused with the current one, which is accepted', async (t) => {
  const { client, receiver } = await joinCluster(t)
  const task = await client.createTask({ webhook: receiver.url, payload: 'one', delayMs: 60_000 })
  const { taskId, etag } = task
  const first = await client.updateTask(taskId, { payload: 'two' }, { etag })
  assert.notEqual(first.task.etag, etag)
  const isMismatch = (error: unknown): boolean =>
    error instanceof SchedulerError &&
    error.code === 'VERSION_MISMATCH' &&
    error.metadata['etag'] === first.task.etag
  await assert.rejects(client.updateTask(taskId, { payload: 'three' }, { etag }), isMismatch)
  await assert.rejects(client.cancelTask(taskId, { etag }), isMismatch)
  assert.equal(Buffer.from((await client.getTask(taskId)).payload).toString(), 'two')
  const last = await client.cancelTask(taskId, { etag: first.task.etag, requestId: 'end' })
  assert.equal(last.task.state, 'CANCELLED')
  const again = await client.cancelTask(taskId, { etag: first.task.etag, requestId: 'end' })
  assert.equal(again.task.etag, last.task.etag)
  await assert.rejects(
    client.updateTask(taskId, { payload: 'four' }),
    (error: unknown) => error instanceof SchedulerError && error.code === 'TASK_ENDED',
  )
})

// If this broke, two clients that change a task at once would lose one of the changes unseen.
test('concurrent updates of different fields all take effect', async (t) => {
  const { client, receiver } = await joinCluster(t)
  const { taskId } = await client.createTask({ webhook: receiver.url, delayMs: 60_000 })
  await within(
    30_000,
    'all updates',
    Promise.all([
      client.updateTask(taskId, { payload: 'changed' }),
      client.updateTask(taskId, { priority: 7 }),
      client.updateTask(taskId, { labels: { changed: 'yes' } }),
      client.updateTask(taskId, { metadata: { changed: 'yes' } }),
      client.updateTask(taskId, { attemptTimeoutMs: 5_000 }),
    ]),
  )
  const task = await client.getTask(taskId)
  assert.equal(Buffer.from(task.payload).toString(), 'changed')
  assert.equal(task.priority, 7)
  assert.deepEqual(task.labels, { changed: 'yes' })
  assert.deepEqual(task.metadata, { changed: 'yes' })
  assert.equal(task.attemptTimeoutMs, 5_000)
})

async function ended(client: SchedulerClient, operationId: string) {
  return await eventually('the operation ends', async () => {
    const request = { operationId, timeout: { seconds: '5' } }
    const { operation } = await client.call('WaitOperation', request, { deadlineMs: 30_000 })
    const state = operation?.state ?? ''
    return operation !== null && state !== 'OPERATION_STATE_RUNNING' ? operation : state
  })
}

// If this broke, dead letters could not be redriven, or would be altered unintentionally.
test('dead letters are redriven with changes; bulk label, run and delete work', async (t) => {
  const { client, receiver } = await joinCluster(t, {
    client: { namespace: 'default' },
    receiver: { respond: ({ path }) => (path === '/broken' ? { status: 500 } : {}) },
  })
  const inputs = Array.from({ length: 40 }, (_, i) => ({
    taskId: `t-${i}`,
    webhook: `${receiver.url}broken`,
    retry: { maxAttempts: 1 },
    labels: { old: 'yes' },
  }))
  await client.batchCreateTasks(inputs)
  const filter = { taskIdPrefix: 't-' }
  const stateOf = async (state: 'FAILED' | 'COMPLETED') => {
    const found: string[] = []
    for await (const task of client.tasks({ states: [state] })) found.push(task.taskId)
    return found
  }
  await eventually('all have failed', async () => {
    const failed = await stateOf('FAILED')
    return failed.length === 40 ? true : `${failed.length} have`
  })
  receiver.clear()
  const dry = await client.call('RedriveDeadLetters', { filter, options: { dryRun: true } })
  assert.equal(dry.operation?.totalCount, '40', 'a dry run answers with the count')
  const overrides = {
    target: { webhook: { url: receiver.url } },
    payload: Buffer.from('fixed'),
    overridePayload: true,
    labels: { fixed: 'yes' },
  }
  const options = { maxPerSecond: 1_000 }
  const redrive = await client.call('RedriveDeadLetters', {
    filter,
    overrides,
    options,
    onDifference: 'ON_DIFFERENCE_OVERWRITE',
  })
  const redriven = await ended(client, redrive.operation?.operationId ?? '')
  assert.equal(redriven.succeededCount, '40')
  await within(30_000, 'all arrive', receiver.waitForCount(40))
  for (const arrival of receiver.arrivals) {
    assert.equal(arrival.bodyBytes, 'fixed'.length)
    assert.equal(arrival.attempt, 2, 'attempts go on where they were')
  }
  await eventually('all are done', async () => {
    const done = await stateOf('COMPLETED')
    return done.length === 40 ? true : `${done.length} are`
  })
  const remove = await client.call('BulkDeleteTasks', { filter: { labelSelector: 'fixed=yes' } })
  const removed = await ended(client, remove.operation?.operationId ?? '')
  assert.equal(removed.succeededCount, '40')
  assert.deepEqual(await stateOf('COMPLETED'), [])

  const later = inputs.map(({ taskId }) => ({
    taskId: `later-${taskId}`,
    delayMs: 3_600_000,
    webhook: receiver.url,
    labels: { old: 'yes' },
  }))
  await client.batchCreateTasks(later)
  const old = { labelSelector: 'old=yes' }
  const change = { filter: old, setLabels: { fresh: '1' }, removeLabels: ['old'] }
  const relabel = await client.call('BulkUpdateTaskLabels', change)
  assert.equal((await ended(client, relabel.operation?.operationId ?? '')).succeededCount, '40')
  const again = await client.call('BulkUpdateTaskLabels', change)
  assert.equal((await ended(client, again.operation?.operationId ?? '')).succeededCount, '0')
  await client.call('BulkRunTasks', { filter: { labelSelector: 'fresh=1' } })
  await within(30_000, 'all are run now', receiver.waitForCount(80))
})

test('a watch refuses an invalid resume token', async (t) => {
  const { client } = await joinCluster(t)
  const watch = client.watchEvents({ resumeToken: 'not-a-token' })
  await assert.rejects(watch.next(), (error: unknown) => {
    assert.ok(error instanceof SchedulerError)
    assert.equal(error.code, 'INVALID_ARGUMENT')
    assert.match(JSON.stringify(error.violations), /resume_token/)
    return true
  })
})

test('a schedule whose runs fail pauses itself, says why, and can still be run by hand', async (t) => {
  const { client, receiver } = await joinCluster(t, {
    receiver: { respond: ({ path }) => (path === '/bad' ? { status: 500 } : {}) },
  })
  const task = { webhook: `${receiver.url}bad`, retry: { maxAttempts: 1 } }
  await client.schedules.create({
    scheduleId: 's',
    cron: '* * * * * *',
    pauseAfterFailures: 2,
    task,
  })
  const pause = await eventually(
    'the pause',
    async () => (await client.schedules.get('s')).pause ?? 'there is none',
  )
  assert.equal(pause.by, 'auto')
  const { explanations, nextTimes } = await client.schedules.explain('s')
  assert.match(explanations[0]?.message ?? '', /paused by itself: 2 runs failed in a row/)
  assert.deepEqual(nextTimes, [])
  const states: string[] = []
  for await (const { state } of client.schedules.occurrences('s')) states.push(state)
  assert.equal(states.at(-1), 'FAILED')
  const run = await client.schedules.trigger('s', { webhook: receiver.url })
  assert.equal((await client.waitTask(run.taskId)).state, 'COMPLETED')
})

test('schedules are paused, resumed and deleted in bulk', async (t) => {
  const { schedules, operations } = (await joinCluster(t)).client
  for (const team of ['a', 'a', 'b']) {
    await schedules.create({ cron: '0 0 29 2 *', labels: { team }, task: { worker: {} } })
  }
  const countAfter = async (begun: Promise<{ operationId: string }>): Promise<number[]> => {
    await operations.wait((await begun).operationId)
    const { activeCount, pausedCount } = await schedules.count()
    return [activeCount, pausedCount]
  }
  const filter = { labelSelector: 'team=a' }
  assert.equal((await schedules.pauseAll(filter, { dryRun: true })).succeededCount, 2)
  assert.deepEqual(await countAfter(schedules.pauseAll(filter)), [1, 2])
  const paused: unknown[] = []
  for await (const { labels } of schedules.all({ states: ['PAUSED'] })) paused.push(labels['team'])
  assert.deepEqual(paused, ['a', 'a'])
  assert.deepEqual(await countAfter(schedules.resumeAll({ states: ['PAUSED'] })), [3, 0])
  assert.deepEqual(await countAfter(schedules.deleteAll(filter)), [1, 0])
})
