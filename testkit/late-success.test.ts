// Tests successes that are reported after their lease has expired. A failure means that successful
// work runs again, or that two attempts of a task overlap.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, job, type SchedulerClient } from '#sdk'
import { memoryStore } from '#sdk/receiver'
import { app, hourMs, startShardedCluster } from './testing/recorded-cluster.ts'

const completed = { acceptLate: true }

async function lease(client: SchedulerClient): Promise<{ taskId: string; leaseToken: string }> {
  const { assignments } = await client.call('LeaseTasks', { workerId: 'w', queues: ['default'] })
  const { task, attempt } = assignments[0] ?? assert.fail('no task is ready')
  return { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
}

test('LEASE-9: a dead letter that succeeded says so, and a bulk redrive leaves it out', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  const once = { worker: {}, deliveryGuarantee: 'AT_MOST_ONCE' } as const
  await client.createTask({ taskId: 'done', ...once })
  const report = await lease(client)
  await client.createTask({ taskId: 'unknown', ...once })
  await lease(client)
  await clock.advance('1m')
  await assert.rejects(client.call('CompleteTask', { report, completed }), { code: 'STALE_LEASE' })
  const [attempt] = await client.listAttempts('done')
  assert.deepEqual([attempt?.outcome, attempt?.lateSuccessTime], ['TIMED_OUT', clock.now()])
  const { explanations } = await client.call('ExplainTask', { taskId: 'done' })
  const late = explanations.find(({ code }) => code === 'LATE_SUCCESS')
  assert.match(late?.message ?? '', /^attempt 1 did succeed.*a redrive needs its id and --force$/)
  assert.match(explanations.at(-1)?.message ?? '', /but a redrive would repeat its work$/)
  const { deadLetters } = await client.call('ListDeadLetters', {})
  const marked = deadLetters.filter((one) => one.lateSuccessTime).map(({ task }) => task?.taskId)
  assert.deepEqual(marked, ['done'])
  await client.call('RedriveDeadLetters', { filter: {} })
  await clock.advance('1m')
  assert.equal((await client.getTask('unknown')).state, 'READY')
  assert.equal((await client.getTask('done')).state, 'FAILED')
  await assert.rejects(client.retryTask('done'), { code: 'REPAIR_REFUSED' })
  await client.call('RedriveDeadLetter', { taskId: 'done', force: true })
  assert.equal((await lease(client)).taskId, 'unknown')
  assert.equal((await lease(client)).taskId, 'done')
})

test('LEASE-9: a late success waits for its children, and counts for its parent', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  await client.createTask({ taskId: 'parent', worker: {} })
  const parent = await lease(client)
  const starter = { taskId: 'parent', fencingToken: Number(parent.leaseToken) }
  await client.groups.start(starter, [{ name: 'child', task: { worker: {} } }])
  const child = await lease(client)
  await clock.advance('1m')
  await client.call('CompleteTask', { report: parent, completed })
  assert.equal((await client.getTask('parent')).state, 'PENDING')
  await client.call('CompleteTask', { report: child, completed })
  const { state, attemptCount } = await client.getTask('parent')
  assert.deepEqual([state, attemptCount], ['COMPLETED', 1])
})

test('a member that succeeded too late is settled by running its parent', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  await client.createTask({ taskId: 'parent', worker: {} })
  const parent = await lease(client)
  const starter = { taskId: 'parent', fencingToken: Number(parent.leaseToken) }
  const task = { worker: {}, deliveryGuarantee: 'AT_MOST_ONCE' } as const
  await client.groups.start(starter, [{ name: 'child', task }])
  await client.call('CompleteTask', { report: parent })
  const report = await lease(client)
  await clock.advance('1m')
  await assert.rejects(client.call('CompleteTask', { report, completed }), { code: 'STALE_LEASE' })
  assert.equal((await client.getTask('parent')).endReason, 'DEPENDENCY_FAILED')
  await client.call('RunTask', { taskId: 'parent' })
  assert.equal((await client.getTask('parent')).state, 'COMPLETED')
  await client.call('DeleteTask', { taskId: report.taskId })
})

test('LEASE-9: a receiver that reports after its deadline saves the retry', async (t) => {
  let token = ''
  const answer = (request: Request): Response => {
    token = request.headers.get('task-report-token') ?? ''
    return new Response(null, { status: 202, headers: { 'task-report-within': '60' } })
  }
  const { client, clock, calls } = await startShardedCluster(t, { answer })
  const retry = { minBackoffMs: hourMs, maxBackoffMs: hourMs, jitter: 0 }
  await client.createTask({ taskId: 'a', webhook: app, retry })
  await clock.advance('2m')
  assert.equal((await client.getTask('a')).state, 'RETRYING')
  await client.reports.complete(token)
  await clock.advance('2h')
  assert.deepEqual([(await client.getTask('a')).state, calls.length], ['COMPLETED', 1])
})

test('CLIENT-77: a run with `once` that is unscheduled during its work is named, and succeeds late', async (t) => {
  const { schedd, client, clock } = await startShardedCluster(t, { attemptWait: '100ms' })
  const [begun, answered] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()]
  const charge = job('charge', {
    once: memoryStore(),
    timeout: '10m',
    run(_, { task }) {
      begun.resolve(task.taskId)
      return answered.promise
    },
  })
  await schedd.work(application({ name: 'shop', jobs: [charge] }), { log() {}, onError() {} })
  await charge.schedule('ada', { every: '1h', immediately: true })
  const id = await begun.promise
  assert.deepEqual(await charge.unschedule('ada', { cancelRuns: true }), [id])
  await clock.advance('5s')
  answered.resolve()
  await clock.advance('5s')
  const [attempt] = await client.listAttempts(id)
  assert.deepEqual([attempt?.outcome, attempt?.lateSuccessTime !== undefined], ['CANCELLED', true])
  assert.deepEqual(await charge.unschedule('ada'), [])
})

test('LEASE-10: a job that outlasts its timeout keeps its place in a limit, and counts', async (t) => {
  const { schedd, client, clock } = await startShardedCluster(t, { attemptWait: '100ms' })
  const [begun, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()]
  let calls = 0
  const run = (): Promise<string> => {
    calls += 1
    begun.resolve()
    return finished.promise
  }
  await client.queues.create({ queueId: 'single', limit: { concurrency: 1 } })
  const slow = job('slow', { queue: 'single', timeout: '2s', run })
  await schedd.work(application({ name: 'shop', jobs: [slow] }), { log() {} })
  const first = await slow.enqueue()
  await slow.enqueue()
  await clock.advance('5s')
  await begun.promise
  await clock.advance('1m')
  const callsMeanwhile = calls
  finished.resolve('done')
  await clock.advance('1m')
  assert.deepEqual([callsMeanwhile, await first.result(), calls], [1, 'done', 2])
})
