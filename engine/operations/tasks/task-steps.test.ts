// Tests the pages of bulk operations on tasks. A failure means that an operation misses tasks,
// changes the wrong ones, or miscounts its changes (OPERATION-1, OPERATION-2). The tests use the
// real services, router, state machine and LevelDB, with a manual clock.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import type { OperationKind, OperationRequest } from '#engine/catalog/operation-record'
import { Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { latestLevel } from '#machine'
import { apiLimits } from '#proto'
import type { OperationSteps, PageResult } from '#engine/api/operations/operation-page'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'
import { taskSteps } from './task-steps.ts'

interface Bulk {
  readonly fixture: ScheduleFixture
  /** Called once, after a page has selected its tasks and before it changes them. */
  between: () => Promise<void>
  /** If set, the next write succeeds but its answer is lost. */
  losesAnswer: boolean
  filter: TaskFilter
  /** Runs one page. */
  page(kind: OperationKind, cursor: string, options?: object): Promise<PageResult>
  /** Runs all pages and sums their counts. */
  all(kind: OperationKind, options?: object): Promise<readonly [number, number]>
}

async function start(t: TestContext): Promise<Bulk> {
  const fixture = await ScheduleFixture.start(t)
  const { clock, local } = fixture.shard
  const router = new Router({
    self: 1 as NodeId,
    clock,
    shards: new Map([[local.group, local]]),
    replicasOf: () => [],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const call = router.call.bind(router)
  router.call = async (raftGroup, name, request, deadlineMs) => {
    if (name !== 'write') return await call(raftGroup, name, request, deadlineMs)
    const { between } = bulk
    bulk.between = nothing
    await between()
    const answer = await call(raftGroup, name, request, deadlineMs)
    const { losesAnswer } = bulk
    bulk.losesAnswer = false
    if (losesAnswer) throw new SchedulerError('OUTCOME_UNKNOWN', 'the link was cut')
    return answer
  }
  const steps: OperationSteps = taskSteps({ router, clock, shardCount: () => 1 })
  const page: Bulk['page'] = (kind, cursor, options = {}) => {
    const bounds = { dryRun: false, maxAffected: 0, maxPerSecond: 0 }
    const details = { filter: bulk.filter, ...labels }
    const request: OperationRequest = { kind, namespace: 'default', details, ...bounds }
    const step = steps[kind]
    assert.ok(step)
    return step(request, cursor, { onlyCounts: false, limit: 2, timeoutMs: 5_000, ...options })
  }
  const all: Bulk['all'] = async (kind, options) => {
    let [succeeded, unchanged] = [0, 0]
    for (let cursor: string | undefined = ''; cursor !== undefined;) {
      const done: PageResult = await page(kind, cursor, options)
      assert.deepEqual(done.failures, [])
      succeeded += done.succeeded
      unchanged += done.unchanged
      cursor = done.cursor
    }
    return [succeeded, unchanged]
  }
  const bulk: Bulk = { fixture, between: nothing, losesAnswer: false, filter: {}, page, all }
  return bulk
}

const nothing = async (): Promise<void> => {}
const labels = { setLabels: { mark: 'm1' } }
const ids = ['a', 'b', 'c', 'd', 'e']

async function create({ fixture }: Bulk): Promise<void> {
  const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
  for (const taskId of ids)
    await fixture.ask('TaskService/CreateTask', { task: { taskId, target } })
  await fixture.pass(1_000)
}

const stateOf = ({ fixture }: Bulk, id: string): string | undefined =>
  fixture.shard.replica.machine.readTask(`default/${id}`)?.state

test('all pages are changed, each task once; a second time changes nothing', async (t) => {
  const bulk = await start(t)
  await create(bulk)
  assert.deepEqual(await bulk.all('OPERATION_KIND_CANCEL_TASKS'), [5, 0])
  for (const id of ids) assert.equal(stateOf(bulk, id), 'CANCELLED', id)
  assert.deepEqual(await bulk.all('OPERATION_KIND_CANCEL_TASKS'), [0, 5])
})

test('a page that was read before others changed its tasks counts what it changed', async (t) => {
  const bulk = await start(t)
  await create(bulk)
  // An old and a new leader do the same page at the same time (OPERATION-2).
  const [one, other] = await Promise.all([
    bulk.page('OPERATION_KIND_CANCEL_TASKS', '', { limit: 5 }),
    bulk.page('OPERATION_KIND_CANCEL_TASKS', '', { limit: 5 }),
  ])
  assert.equal(one.succeeded + other.succeeded, 5)
  assert.equal(one.unchanged + other.unchanged, 5)
})

test('a dead letter is redriven once, though its page is done twice', async (t) => {
  const bulk = await start(t)
  const { fixture } = bulk
  await create(bulk)
  for (const id of ids) await fixture.run(id, 'FAILED_PERMANENT')
  // A new leader does the page while the old one is about to; one task fails again meanwhile.
  bulk.between = async () => {
    assert.deepEqual(await bulk.all('OPERATION_KIND_REDRIVE'), [5, 0])
    await fixture.run('c', 'FAILED_PERMANENT')
  }
  const late = await bulk.page('OPERATION_KIND_REDRIVE', '', { limit: 5 })
  assert.deepEqual([late.succeeded, late.unchanged], [0, 5])
  for (const id of ids) {
    const task = fixture.shard.replica.machine.readTask(`default/${id}`)
    assert.equal(task?.extra?.redriveCount, 1, id)
  }
  assert.equal(stateOf(bulk, 'c'), 'FAILED', 'that is another death')
})

test('a deletion means what has ended, and a dry run counts no more than that', async (t) => {
  const bulk = await start(t)
  const { fixture } = bulk
  await create(bulk)
  for (const id of ['a', 'd']) await fixture.run(id, 'SUCCEEDED')
  const kind = 'OPERATION_KIND_DELETE_TASKS'
  assert.deepEqual(await bulk.all(kind, { onlyCounts: true }), [2, 3])
  assert.deepEqual(await bulk.all(kind), [2, 3])
  assert.deepEqual(
    ids.map((id) => stateOf(bulk, id) !== undefined),
    [false, true, true, false, true],
  )
})

test('labels are set though an attempt began after the page was read', async (t) => {
  // The simulation found that such a task was counted as unchanged and never got its label.
  const bulk = await start(t)
  await create(bulk)
  bulk.between = () => bulk.fixture.run('a')
  const kind = 'OPERATION_KIND_UPDATE_TASK_LABELS'
  assert.deepEqual(await bulk.all(kind), [5, 0])
  for (const taskId of ids) {
    const { task } = await bulk.fixture.ask<{ task: { labels: Record<string, string> } }>(
      'TaskService/GetTask',
      { taskId },
    )
    assert.equal(task.labels['mark'], 'm1', taskId)
  }
  assert.deepEqual(await bulk.all(kind), [0, 5])
})

test('a task that starts after the page was read is cancelled only if the filter allows', async (t) => {
  const waiting: TaskFilter = { states: ['PENDING', 'READY', 'RETRYING'] }
  for (const [filter, losesAnswer, counts, state] of [
    [waiting, false, [4, 1], 'RUNNING'],
    [waiting, true, [4, 1], 'RUNNING'],
    [{}, false, [5, 0], 'CANCELLED'],
  ] as const) {
    const bulk = await start(t)
    await create(bulk)
    await bulk.fixture.apply({ type: 'RaiseLevel', level: latestLevel })
    Object.assign(bulk, { filter, losesAnswer })
    bulk.between = () => bulk.fixture.run('a')
    assert.deepEqual(await bulk.all('OPERATION_KIND_CANCEL_TASKS'), counts)
    assert.equal(stateOf(bulk, 'a'), state)
  }
})

test('a cancellation also means a task that was tried before', async (t) => {
  const bulk = await start(t)
  await create(bulk)
  await bulk.fixture.run('a', 'FAILED_RETRYABLE')
  assert.equal(stateOf(bulk, 'a'), 'RETRYING')
  assert.deepEqual(await bulk.all('OPERATION_KIND_CANCEL_TASKS'), [5, 0])
  assert.equal(stateOf(bulk, 'a'), 'CANCELLED')
})

test('what was deleted is counted, though the answer was lost', async (t) => {
  const bulk = await start(t)
  await create(bulk)
  for (const id of ids) await bulk.fixture.run(id, 'SUCCEEDED')
  bulk.losesAnswer = true
  assert.deepEqual(await bulk.all('OPERATION_KIND_DELETE_TASKS'), [5, 0])
  for (const id of ids) assert.equal(stateOf(bulk, id), undefined, id)
})

test('a task that would get too many labels counts as failed', async (t) => {
  for (const losesAnswer of [false, true]) {
    const bulk = await start(t)
    await create(bulk)
    for (const [taskId, room] of Object.entries({ a: 0, b: 1 })) {
      const pairs = Array.from({ length: apiLimits.labelCountMax - room }, (_, i) => [`k${i}`, 'v'])
      const task = { taskId, labels: Object.fromEntries(pairs) }
      await bulk.fixture.ask('TaskService/UpdateTask', { task })
    }
    bulk.losesAnswer = losesAnswer
    const page = await bulk.page('OPERATION_KIND_UPDATE_TASK_LABELS', '')
    const failed = page.failures.map(({ resourceId }) => resourceId)
    assert.deepEqual([page.succeeded, page.unchanged, failed], [1, 0, ['default/a']])
  }
})

test('a purge or redrive is refused if its filter excludes its queue', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  for (const method of ['PurgeDeadLetters', 'RedriveDeadLetters']) {
    const ask = (queues: string[]) =>
      fixture.ask(`QueueService/${method}`, { queueId: 'default', filter: { queues } })
    await assert.rejects(ask(['mail']), /filter\.queues: does not include the queue_id "default"/)
    await ask(['mail', 'default'])
    await ask([])
  }
})
