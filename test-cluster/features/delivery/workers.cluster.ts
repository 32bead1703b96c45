// Tests workers that pull tasks from a real cluster over raw streams. A lease must be exclusive,
// and must survive the death of the worker's gateway node or the shard's leader.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { pause, systemClock } from '#base/clock'
import { shardOf } from '#proto'
import type { TaskInput } from '#sdk'
import { eventually as answered } from '#test-cluster/rig/cluster-fixture'
import { type Assigned, RawWorker } from '#test-cluster/rig/raw-worker'
import { shareCluster, type SharedFixture } from '#test-cluster/rig/reused-cluster'

const joinCluster = shareCluster()

async function eventually(what: string, look: () => boolean): Promise<void> {
  await answered(what, () => Promise.resolve(look() || 'not yet'), { timeoutMs: 60_000 })
}

interface Fixture extends SharedFixture {
  /** Connects a worker to a node, and closes it when the test ends. */
  readonly worker: (node: number, hello: object, credits?: number) => RawWorker
  readonly create: (taskId: string, more?: TaskInput) => Promise<unknown>
}

async function start(t: TestContext): Promise<Fixture> {
  const fixture = await joinCluster(t, { client: { deadlineMs: 60_000 } })
  const { cluster, client, namespace } = fixture
  const worker = (node: number, hello: object, credits = 10): RawWorker => {
    const address = cluster.nodes[node - 1]?.client ?? ''
    const whole = { namespace, capacity: 20, leaseTtl: { seconds: '60' }, ...hello }
    const made = new RawWorker(address, whole, { credits, keepaliveMs: 1_000 })
    t.after(() => made.vanish())
    return made
  }
  const create = (taskId: string, more?: TaskInput): Promise<unknown> =>
    client.createTask({ taskId, worker: { handler: 'mail' }, ...more })
  return { ...fixture, worker, create }
}

async function given(worker: RawWorker, taskId: string): Promise<Assigned> {
  await eventually(`${taskId} is assigned`, () => worker.findAssignment(taskId) !== undefined)
  return worker.findAssignment(taskId) as Assigned
}

/** Reports until the server answers, as a worker does whose node is between leaders. */
async function accepted(worker: RawWorker, task: Assigned, outcome: object): Promise<void> {
  const answer = worker.report(task, outcome)
  await eventually(`the report of ${task.task.taskId} is answered`, () => answer() !== undefined)
  assert.equal(answer()?.error ?? null, null, answer()?.error?.message)
}

// If this broke, a worker's task would wait forever, or be reported as finished too early.
test('a worker gets the tasks of its handlers, up to its credits, and reports their results', async (t) => {
  const { client, namespace, worker, create } = await start(t)
  const awaitStats = (expected: string): Promise<true> =>
    answered(`the queue's workers, credits and reason are ${expected}`, async () => {
      const { stats } = await client.call('GetQueueStats', { namespace, queueId: 'default' })
      const found = String([stats?.workerCount, stats?.workerCredits, stats?.blockedBy])
      return found === expected || found
    })
  await create('a')
  await awaitStats('0,0,BLOCK_REASON_NO_WORKER')
  const mails = worker(1, { workerId: 'mails', handlers: ['mail'] }, 2)
  for (const id of ['b', 'c']) await create(id)
  await create('other', { worker: { handler: 'bill' } })
  await eventually('two are assigned', () => mails.assigned.length === 2)
  const [first, second] = mails.assigned as [Assigned, Assigned]
  assert.equal(first.task.state, 'TASK_STATE_CLAIMED')
  assert.equal(first.attempt.executor, 'worker/mails')
  assert.equal(first.idempotencyKey, first.task.taskId)
  await accepted(mails, first, { started: {} })
  assert.equal((await client.getTask(first.task.taskId)).state, 'RUNNING')
  await accepted(mails, first, { completed: { data: Buffer.from('{"ok":1}') } })
  const done = await client.getTask(first.task.taskId)
  assert.equal(done.state, 'COMPLETED')
  assert.equal(Buffer.from(done.result?.data ?? []).toString(), '{"ok":1}')
  await accepted(mails, second, { failed: { message: 'no', permanent: true } })
  assert.equal((await client.getTask(second.task.taskId)).state, 'FAILED')
  assert.equal(mails.assigned.length, 2, 'no more than it has credits for')
  mails.write({ credit: { count: 5 } })
  await eventually('the third', () => mails.assigned.length === 3)
  // The one that waits is for another handler.
  await awaitStats('1,4,BLOCK_REASON_NO_WORKER')
  assert.equal((await client.getTask('other')).state, 'READY')
  const { workers } = await client.call('ListWorkers', { namespace })
  assert.deepEqual(
    workers.map(({ workerId, nodeId, credits }) => [workerId, nodeId, credits]),
    [['mails', 1, 4]],
  )
  const bills = worker(2, { workerId: 'bills', handlers: ['bill'] })
  await given(bills, 'other')
})

// If this broke, two workers would run one task, or the slower one's result would count (LEASE-4).
test('the task of a dead worker goes to another, and its late result is refused', async (t) => {
  const { client, worker, create } = await start(t)
  const dying = worker(1, { workerId: 'dying', leaseTtl: { seconds: '5' } })
  await create('a')
  const held = await given(dying, 'a')
  dying.vanish()
  const successor = worker(2, { workerId: 'successor' })
  await eventually('it comes back', () => successor.findAssignment('a') !== undefined)
  const again = successor.findAssignment('a') as Assigned
  assert.equal(again.attempt.attemptNumber, held.attempt.attemptNumber + 1)
  assert.ok(Number(again.attempt.leaseToken) > Number(held.attempt.leaseToken))
  const zombie = worker(3, { workerId: 'zombie' }, 1)
  await eventually('it is welcome', () => zombie.welcome !== undefined)
  const late = zombie.report(held, { completed: {} })
  await eventually('it is answered', () => late() !== undefined)
  assert.match(late()?.error?.message ?? '', /not in force/)
  await accepted(successor, again, { completed: {} })
  assert.equal((await client.getTask('a')).attemptCount, again.attempt.attemptNumber)
})

// If this broke, a worker would keep running a cancelled task.
test('a cancellation reaches the worker', async (t) => {
  const { client, worker, create } = await start(t)
  const busy = worker(2, { workerId: 'busy' })
  await create('a')
  const held = await given(busy, 'a')
  await client.cancelTask('a')
  await eventually('it is revoked', () => busy.said.some(({ revocation }) => Boolean(revocation)))
  const revoked = busy.said.find(({ revocation }) => revocation)?.revocation
  assert.equal(revoked?.reason, 'REVOCATION_REASON_CANCELLED')
  assert.equal(revoked?.leaseToken, held.attempt.leaseToken)
})

// If this broke, a worker behind a plain HTTP client would lose what it was given, or get it twice.
test('a polling worker leases, extends, completes, snoozes and releases tasks', async (t) => {
  const { client, namespace, create } = await start(t)
  for (const id of ['a', 'b', 'c']) await create(id)
  const ask = { namespace, workerId: 'lone', queues: ['default'], maxTasks: 3 }
  const wait = { seconds: '5' }
  const first = await client.call('LeaseTasks', { ...ask, wait, requestId: 'r-1' })
  const again = await client.call('LeaseTasks', { ...ask, wait, requestId: 'r-1' })
  const idsOf = ({ assignments }: { assignments: readonly object[] }): string[] =>
    (assignments as readonly Assigned[]).map(({ task }) => task.taskId).sort()
  assert.ok(idsOf(first).length > 0)
  assert.deepEqual(idsOf(again), idsOf(first), 'a repeated call gets the same tasks')
  const all = [...first.assignments] as unknown as Assigned[]
  while (all.length < 3) {
    const { assignments } = await client.call('LeaseTasks', { ...ask, wait })
    all.push(...(assignments as unknown as Assigned[]))
  }
  const reports = all.map(({ task, attempt }) => {
    const { leaseToken } = attempt
    return { namespace, taskId: task.taskId, leaseToken }
  })
  const [done, put, back] = reports
  const progress = { progress: 'half' }
  const beat = await client.call('HeartbeatTask', { report: done, progress } as never)
  assert.equal(beat.cancelRequested, false)
  // The lease is capped by the attempt's timeout, which is less than a minute.
  assert.ok(Number(beat.leaseTtl?.seconds) <= 40)
  assert.equal((await client.getTask(done?.taskId ?? '')).state, 'RUNNING')
  await client.call('CompleteTask', { report: done, completed: {} } as never)
  const repeated = await client.call('CompleteTask', { report: done, completed: {} } as never)
  assert.equal(repeated.task?.state, 'TASK_STATE_COMPLETED', 'told again, it is recorded')
  await client.call('SnoozeTask', { report: put, snoozed: { delay: { seconds: '60' } } } as never)
  assert.equal((await client.getTask(put?.taskId ?? '')).state, 'RETRYING')
  await client.call('ReleaseTask', { report: back } as never)
  const retaken = await client.call('LeaseTasks', { ...ask, wait })
  assert.deepEqual(idsOf(retaken), [back?.taskId])
  const late = client.call('FailTask', { report: back, failed: { message: 'no' } } as never)
  await assert.rejects(late, /not in force/)
})

// If this broke, work would wait beside workers with room: one entry grants less than they ask for.
test('workers get all tasks, also if one log entry cannot grant that many', async (t) => {
  const { client, namespace, worker } = await start(t)
  const total = 1_200
  // All tasks are in one shard, whose leader needs several entries to grant them.
  const taskIds = Array.from({ length: 20 * total }, (_, i) => `t-${i}`)
    .filter((id) => shardOf(namespace, id, 16) === 1)
    .slice(0, total)
  await client.batchCreateTasks(
    taskIds.map((taskId) => ({ taskId, worker: {}, attemptTimeoutMs: 120_000 })),
  )
  // All workers use one node, so their requests are combined in one call.
  const workers = [1, 2, 3, 4].map((n) => worker(1, { capacity: 400, workerId: `w-${n}` }, 400))
  const given = (): number => workers.reduce((sum, { assigned }) => sum + assigned.length, 0)
  await eventually('all are given out', () => given() === total)
  const ids = workers.flatMap(({ assigned }) => assigned.map(({ task }) => task.taskId))
  assert.equal(new Set(ids).size, total, 'each to one worker')
  const answers = workers.flatMap((one) =>
    one.assigned.map((task) => one.report(task, { completed: {} })),
  )
  await eventually('all are done', () => answers.every((one) => one() !== undefined))
  for (const answer of answers) assert.equal(answer()?.error ?? null, null)
})

// If this broke, a receiver or worker that asks for time would get less of it.
test('a task that a worker failed or snoozed comes again only after the whole wait', async (t) => {
  const { worker, create } = await start(t)
  const waitMs = 1_500
  const retry = { minBackoffMs: waitMs, jitter: 0 }
  const outcomes = {
    fails: { failed: { message: 'later' } },
    snoozes: { snoozed: { delay: { seconds: '1', nanos: 500_000_000 } } },
  }
  for (const [taskId, outcome] of Object.entries(outcomes)) {
    const slow = worker(1, { workerId: taskId, handlers: [taskId] })
    await create(taskId, { retry, worker: { handler: taskId } })
    const first = await given(slow, taskId)
    // The worker takes a while, during which nothing advances the shard's clock.
    await pause(systemClock, 800)
    const endedMs = performance.now()
    await accepted(slow, first, outcome)
    await eventually('it comes again', () => slow.assigned.length === 2)
    const waitedMs = performance.now() - endedMs
    t.diagnostic(`${taskId}: ${Math.round(waitedMs)} ms`)
    assert.ok(waitedMs >= waitMs, `it came again after ${waitedMs} of ${waitMs} ms`)
    slow.vanish()
  }
})

// If this broke, the death of a gateway or a leader would repeat what runs elsewhere.
test("results count after the death of the worker's node or of the shard's leader", async (t) => {
  const { cluster, client, worker, create } = await start(t)
  const before = worker(1, { workerId: 'mover' }, 16)
  const far = worker(3, { workerId: 'far' }, 16)
  const ids = Array.from({ length: 32 }, (_, i) => `t-${i}`)
  await Promise.all(ids.map((id) => create(id, { attemptTimeoutMs: 120_000 })))
  await eventually('all are assigned', () => before.assigned.length + far.assigned.length === 32)
  await cluster.process(1).kill()
  const heldLeases = before.assigned.map(({ task, attempt }) => ({
    taskId: task.taskId,
    leaseToken: attempt.leaseToken,
  }))
  const after = worker(2, { workerId: 'mover', heldLeases })
  await eventually('it is welcome', () => after.welcome !== undefined)
  assert.deepEqual(after.welcome?.lostLeases, [])
  await Promise.all(before.assigned.map((held) => accepted(after, held, { completed: {} })))
  await Promise.all(far.assigned.map((held) => accepted(far, held, { completed: {} })))
  const { tasks } = await client.listTasks()
  assert.deepEqual(
    tasks.map(({ state, attemptCount }) => [state, attemptCount]),
    ids.map(() => ['COMPLETED', 1]),
  )
})
