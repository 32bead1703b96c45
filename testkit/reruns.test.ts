// Tests how finished tasks run again, by id and by filter. A failure means that a repair charges a
// customer twice or not at all, or that an error names a remedy which does not work.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { all, application, chain, job, NonRetryableError, type TaskFilterOptions } from '#sdk'
import { startShardedCluster } from './testing/recorded-cluster.ts'

const failed: TaskFilterOptions = { states: ['FAILED'] }

async function collect<T>(items: AsyncIterable<T>) {
  const found: T[] = []
  for await (const item of items) found.push(item)
  return found
}

async function startBilling(t: TestContext) {
  const { schedd, client, clock } = await startShardedCluster(t)
  const declined = new Set<string>()
  const paid: string[] = []
  const suspended: string[] = []
  const pay = (customer: string): string => {
    if (declined.has(customer)) throw new NonRetryableError('the card was declined')
    paid.push(customer)
    return `${customer}+`
  }
  const charge = job('charge', { run: pay })
  const bill = job('bill', {
    run: (customers: string[], { start }) =>
      start(
        all(customers.map((name) => charge.with(name, { name, in: name === 'late' ? '1d' : 0 }))),
      ),
  })
  const outbox: string[] = []
  const sweep = job('sweep', {
    run(_: null, { start }) {
      if (declined.has('outbox')) throw new NonRetryableError('the outbox is down')
      const charges = outbox
        .splice(0)
        .map((name) => charge.with(name, { in: name === 'late' ? '1d' : 0 }))
      return start(all(charges, { tolerate: 9 }))
    },
  })
  const relay = job('relay', {
    run: (_: null, { start }) =>
      start(all([chain(charge.with(outbox.shift() ?? ''), charge)], { tolerate: 1 })),
  })
  const dun = job('dun', {
    run: pay,
    onFailure(customer) {
      if (declined.has('suspension')) throw new Error('the accounts are down')
      suspended.push(customer)
    },
  })
  const close = job('close', {
    cron: '0 2 * * *',
    run: (_, { task }) =>
      pay(`${task.nominalTime?.toISOString().slice(0, 10)}/${task.missedCount}`),
  })
  const app = application({ name: 'shop', jobs: [charge, bill, sweep, relay, dun, close] })
  await schedd.work(app, { log() {}, onHandlerError() {} })
  const settle = () => clock.advance('5s')
  /** Returns an operation's count, followed by its notes and its errors. */
  const finish = async (started: Promise<{ operationId: string }>): Promise<string> => {
    await settle()
    const { operationId } = await started
    await settle()
    const { operation } = await client.call('GetOperation', { operationId })
    assert.ok(operation?.endTime)
    const notes = operation.notes.map(({ code, count }) => `${count} ${code}`).sort()
    const errors = [operation, ...operation.failures].flatMap(({ error }) => error?.message ?? [])
    return [operation.succeededCount, ...notes, ...errors].join(', ')
  }
  return {
    client,
    clock,
    declined,
    suspended,
    paid,
    outbox,
    sweep,
    relay,
    charge,
    bill,
    dun,
    close,
    settle,
    finish,
    rerun: (filter: TaskFilterOptions, options: object = {}) =>
      finish(client.operations.rerunTasks(filter, { perSecond: 1_000, ...options })),
    takePaid: (): string => paid.splice(0).sort().join(' '),
  }
}

test('RERUN-5: only the failed members of groups and chains run again', async (t) => {
  const { client, declined, charge, bill, settle, rerun, takePaid } = await startBilling(t)
  declined.add('b').add('x+')
  const month = await bill.enqueue(['a', 'b', 'c'], { id: 'month' })
  const steps = await chain(charge.with('x'), charge, charge).enqueue()
  await settle()
  assert.equal(takePaid(), 'a c x')
  declined.clear()
  assert.equal(await rerun(failed, { dryRun: true }), '2, 2 DEPENDENCY_FAILED, 2 REDRIVEN')
  await assert.rejects(client.rerunTask('month'), /rerun --parent month --state failed/)
  const remedy = { ...failed, parentId: 'month', includeDescendants: true }
  assert.equal(await rerun(remedy, { maxAffected: 1, attemptTimeoutMs: 77_000 }), '1, 1 REDRIVEN')
  assert.deepEqual([takePaid(), (await client.getTask('month')).state], ['b', 'COMPLETED'])
  const timeouts = (await collect(month.children())).map((one) => one.attemptTimeoutMs === 77_000)
  assert.deepEqual(timeouts, [false, true, false])

  const again = await steps.runAgain()
  assert.deepEqual([again.id, await again.result(), takePaid()], [steps.id, 'x+++', 'x+ x++'])
  await assert.rejects(client.rerunTask(steps.id), /create it as a new task with the input/)
  assert.equal(await (await charge.enqueue('x++')).result(), 'x+++')
})

test('a repeated request runs a task once, even if it has completed meanwhile', async (t) => {
  const { client, declined, charge, bill, settle, takePaid } = await startBilling(t)
  declined.add('a').add('b')
  const month = await bill.enqueue(['a'])
  await charge.enqueue('b', { id: 'b' })
  await settle()
  declined.clear()
  const [member] = await collect(month.children())
  for (const taskId of [member?.taskId ?? '', 'b']) {
    await client.call('RerunTask', { taskId, validateOnly: true })
    const first = await client.rerunTask(taskId, { requestId: 'r' })
    await settle()
    if (taskId === 'b') await client.deleteTask(first.taskId)
    assert.equal((await client.rerunTask(taskId, { requestId: 'r' })).taskId, first.taskId)
  }
  await settle()
  assert.equal(takePaid(), 'a b')
})

test('RERUN-4: a success settles its original for good, and only settled work is purged', async (t) => {
  const { client, declined, charge, settle, finish, rerun, takePaid } = await startBilling(t)
  for (const id of 'ab') {
    declined.add(id)
    await charge.enqueue(id, { id })
  }
  await settle()
  declined.delete('a')
  assert.equal(await rerun(failed), '2')
  const { deadLetter } = await client.call('GetDeadLetter', { taskId: 'a' })
  const taskId = deadLetter?.supersededBy ?? ''
  assert.deepEqual(deadLetter?.copies, [{ taskId, state: 'TASK_STATE_COMPLETED' }])
  assert.equal(deadLetter.settled, true)
  await client.deleteTask(taskId)
  assert.equal(await rerun(failed), '1, 1 NEWER_COPY, 1 SETTLED')
  assert.equal(await finish(client.queues.redriveAll({})), '1, 1 SETTLED, 2 NEWER_COPY')
  const purge = (options: object) => finish(client.queues.purgeDeadLetters({}, options))
  assert.equal(await purge({ dryRun: true }), '4, 1 FAILED_COPY')
  assert.equal(await purge({ onlySettled: true }), '1, 3 NOT_SETTLED')

  // Naming an id still works, and the original's success settles its failed copies.
  declined.clear()
  await client.retryTask('b')
  await settle()
  assert.deepEqual([await rerun(failed), takePaid()], ['0, 2 SETTLED', 'a b'])
  const [copy] = (await client.call('ListDeadLetters', {})).deadLetters
  const named = { taskId: copy?.task?.taskId ?? '', validateOnly: true, force: true }
  assert.match(
    (await client.call('RerunTask', named)).warnings[0]?.message ?? '',
    /task b has done/,
  )
})

test('RERUN-3: operations that run at once, and an undo, do not double the work', async (t) => {
  const { client, declined, charge, settle, finish, rerun, takePaid } = await startBilling(t)
  declined.add('a')
  await charge.enqueue('a', { id: 'a' })
  await settle()
  declined.clear()
  await client.queues.pause('default')
  const { operations, queues } = client
  const started = [operations.rerunTasks({}), operations.rerunTasks({}), queues.redriveAll({})]
  for (const one of started) await finish(one)
  await client.queues.resume('default')
  await settle()
  assert.equal(takePaid(), 'a')

  await charge.enqueue('c', { id: 'c', in: '1m' })
  const { operation } = await client.call('BulkCancelTasks', { filter: {} })
  await settle()
  assert.equal(await rerun({ states: ['CANCELLED'] }), '1')
  const undo = client.call('UncancelTasks', { cancelledBy: operation?.operationId ?? '' })
  const undone = await finish(undo.then((one) => one.operation ?? assert.fail()))
  assert.match(undone, /^0, .*run again since/)

  // A copy that was cancelled before it ran stands in nobody's way.
  await charge.enqueue('d', { id: 'd', in: '1m' })
  const second = await client.call('BulkCancelTasks', { filter: {} })
  await settle()
  await client.queues.pause('default')
  await client.cancelTask((await client.rerunTask('d')).taskId)
  const again = client.call('UncancelTasks', { cancelledBy: second.operation?.operationId ?? '' })
  assert.equal(await finish(again.then((one) => one.operation ?? assert.fail())), '1')
})

test('a cancelled copy gives the work back, and a reused id inherits nothing', async (t) => {
  const { client, declined, charge, settle, rerun, takePaid } = await startBilling(t)
  declined.add('a').add('other')
  await charge.enqueue('a', { id: 'a' })
  await settle()
  await client.queues.pause('default')
  const { taskId } = await client.rerunTask('a')
  assert.equal(await rerun(failed), '0, 1 COPY_UNFINISHED')
  await client.cancelTask(taskId)
  await client.queues.resume('default')
  assert.equal(
    await rerun({ states: ['FAILED', 'CANCELLED'] }, { dryRun: true }),
    '1, 1 NEWER_COPY',
  )
  assert.equal(await rerun(failed), '1')
  await client.deleteTask('a')
  await charge.enqueue('other', { id: 'a' })
  await settle()
  declined.delete('a')
  await rerun({ ...failed, labelSelector: 'schedd/rerun-of=a' })
  declined.clear()
  assert.deepEqual([await rerun(failed), takePaid()], ['1, 1 SETTLED', 'a other'])
})

test("a parent's copy counts its children, and repeats them only if that is asked for", async (t) => {
  const { client, bill, settle, rerun, takePaid } = await startBilling(t)
  await bill.enqueue(['a', 'b', 'c'])
  await settle()
  takePaid()
  assert.equal(await rerun({}, { dryRun: true }), '1, 3 STARTED_AGAIN, 3 STARTER_COPIED')
  assert.match(await rerun({}, { maxAffected: 3 }), /4 would be changed, more than/)
  await rerun({}, { maxAffected: 4 })
  assert.equal(takePaid(), 'a b c')

  const half = await bill.enqueue(['d', 'late'])
  await settle()
  await half.cancel()
  await settle()
  assert.deepEqual(
    [await rerun({ states: ['CANCELLED'] }), takePaid()],
    ['1, 1 PARTLY_DONE', 'd late'],
  )

  // No child has run here, but the parent's own handler has succeeded.
  const unstarted = await bill.enqueue(['late'], { id: 'unstarted' })
  await settle()
  await unstarted.cancel()
  const outcome = await rerun({ taskIdPrefix: 'unstarted', states: ['CANCELLED'] })
  assert.deepEqual([outcome, takePaid()], ['1, 1 PARTLY_DONE', 'late'])

  const month = await bill.enqueue(['e', 'late'], { id: 'month' })
  await settle()
  for await (const { taskId } of month.children({ states: ['PENDING'] }))
    await client.cancelTask(taskId)
  await assert.rejects(client.rerunTask('month'), /select that state to get copies/)
  await rerun({ parentId: 'month', includeDescendants: true, states: ['CANCELLED'] })
  assert.equal(takePaid(), 'e late')
  const warn = t.mock.method(process, 'emitWarning', () => {})
  await month.runAgain()
  await settle()
  assert.equal(takePaid(), '')
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /month stays FAILED/)
})

test("a run's copy has its scheduled time, and its schedule does not count it", async (t) => {
  const { client, clock, close, settle, rerun, takePaid } = await startBilling(t)
  const scheduleId = 'shop:close'
  await clock.advance('3h')
  const readSchedule = async () => (await client.call('GetSchedule', { scheduleId })).schedule
  const before = await readSchedule()
  assert.equal(await rerun({ scheduleId }), '1, 1 RUN_COPIED')
  const [run, copy] = await collect(client.tasks({ scheduleId }))
  for (const task of [run, copy]) await (await close.handle(task?.taskId ?? '').runAgain()).result()
  assert.equal(takePaid(), Array(4).fill('2030-01-01/0').join(' '))
  assert.deepEqual(await readSchedule(), before)
  assert.equal((await client.call('ListOccurrences', { scheduleId })).tasks.length, 1)

  await client.call('PauseSchedule', { scheduleId })
  await clock.advance('1d')
  await client.call('ResumeSchedule', { scheduleId })
  await settle()
  const [skipped] = await collect(client.tasks({ scheduleId, states: ['SKIPPED'] }))
  await (await close.handle(skipped?.taskId ?? '').runAgain()).result()
  const nominalMs = Number(skipped?.nominalTime)
  const [startTime, endTime] = [
    { seconds: nominalMs / 1_000 - 1 },
    { seconds: nominalMs / 1_000 + 1 },
  ]
  await client.call('BackfillSchedule', { scheduleId, startTime, endTime })
  await settle()
  assert.equal(takePaid(), '2030-01-02/0')

  await client.queues.pause('default')
  const { taskId } = await client.rerunTask(run?.taskId ?? '')
  await client.call('DeleteSchedule', { scheduleId, cancelTasks: true })
  assert.equal((await client.getTask(taskId)).state, 'CANCELLED')
})

test('CALLBACK-3: a failure handler that still waits is dropped once a copy has paid', async (t) => {
  const { clock, declined, suspended, dun, settle } = await startBilling(t)
  declined.add('a').add('b').add('suspension')
  const [first] = [await dun.enqueue('a'), await dun.enqueue('b')]
  await settle()
  declined.delete('a')
  await (await first.runAgain()).result()
  declined.clear()
  await clock.advance('1h')
  assert.deepEqual(suspended, ['b'])
})

test('the remedies for a draining and a deleted queue work', async (t) => {
  const { client, settle } = await startBilling(t)
  const queueId = 'old'
  await client.call('CreateQueue', { queue: { queueId } })
  await client.call('CreateTask', { task: { taskId: 'a', queue: queueId, target: { worker: {} } } })
  await assert.rejects(client.rerunTask('a'), { code: 'TASK_NOT_ENDED' })
  await client.cancelTask('a')
  await client.call('DrainQueue', { queueId })
  await assert.rejects(client.rerunTask('a'), /schedctl queue undrain old/)
  await client.call('UndrainQueue', { queueId })
  await client.cancelTask((await client.rerunTask('a')).taskId)
  await client.call('DeleteQueue', { queueId })
  await settle()
  await assert.rejects(client.rerunTask('a'), /schedctl queue create old/)
  await client.call('CreateQueue', { queue: { queueId } })
  assert.equal((await client.rerunTask('a')).queue, queueId)
})

test("a parent's copy settles only the children whose work it has done", async (t) => {
  const { client, declined, outbox, sweep, settle, rerun, takePaid } = await startBilling(t)
  declined.add('a').add('b')
  outbox.push('a', 'b')
  const first = await sweep.enqueue(null)
  await settle()
  declined.clear()
  outbox.push('b', 'c')
  const { taskId } = await client.rerunTask(first.id)
  await settle()
  assert.equal(await rerun(failed), '1, 1 REDRIVEN, 1 SETTLED')
  await client.deleteTask(taskId)
  assert.deepEqual([await rerun(failed), takePaid()], ['0, 1 COPY_PARTLY_DONE', 'a b c'])
})

test('an original does not repeat the children of a cancelled or deleted copy', async (t) => {
  const { client, declined, outbox, sweep, settle, rerun } = await startBilling(t)
  declined.add('outbox')
  const first = await sweep.enqueue(null)
  await settle()
  declined.clear()
  outbox.push('a', 'late')
  const copy = await first.runAgain()
  await settle()
  await copy.cancel()
  await settle()
  await copy.delete()
  assert.equal(await rerun(failed), '0, 1 COPY_PARTLY_DONE')
  await assert.rejects(client.rerunTask(first.id), /has started children/)
})

test('a second rerun keeps the order of the originals', async (t) => {
  const { declined, paid, charge, settle, rerun } = await startBilling(t)
  for (const name of 'abc') declined.add(name)
  const first = await charge.enqueue('a', { orderingKey: 'k' })
  for (const name of 'bc') await charge.enqueue(name, { orderingKey: 'k' })
  await settle()
  await first.runAgain()
  await settle()
  declined.clear()
  assert.deepEqual([await rerun(failed), paid], ['3, 1 NEWER_COPY', ['a', 'b', 'c']])
})

test('an undeleted copy settles its original, until that gets new content', async (t) => {
  const { client, declined, charge, settle, rerun } = await startBilling(t)
  declined.add('a')
  const first = await charge.enqueue('a', { id: 'a', retention: '1h' })
  await settle()
  await client.queues.pause('default')
  const copy = await first.runAgain()
  const { task } = await client.call('GetTask', { taskId: copy.id })
  assert.equal(task?.retention, null, 'a copy has the default retention')
  await copy.delete()
  await client.call('CreateTask', { task })
  declined.clear()
  await client.queues.resume('default')
  await settle()
  assert.equal(await rerun(failed), '0, 1 SETTLED')
  declined.add('b')
  const overrides = { overridePayload: true, payload: Buffer.from('"b"') }
  await client.call('RedriveDeadLetter', { taskId: 'a', overrides, force: true })
  await settle()
  assert.equal(await rerun(failed), '1')
})

test("a chain's step is not settled by the same step of another chain", async (t) => {
  const { declined, outbox, relay, settle, rerun, takePaid } = await startBilling(t)
  declined.add('a+')
  outbox.push('a', 'c')
  const first = await relay.enqueue(null)
  await settle()
  await first.runAgain()
  await settle()
  assert.deepEqual([await rerun(failed), takePaid()], ['0, 1 COPY_PARTLY_DONE', 'a c c+'])
})

test("a child stays settled beyond its parent's retention", async (t) => {
  const { client, clock, declined, outbox, sweep, settle, rerun, takePaid } = await startBilling(t)
  declined.add('a')
  outbox.push('a')
  const first = await sweep.enqueue(null, { retention: '1h' })
  await settle()
  declined.clear()
  outbox.push('a')
  await first.runAgain()
  await clock.advance('90m')
  assert.deepEqual([await rerun(failed), takePaid()], ['0, 1 SETTLED', 'a'])
  for await (const { taskId } of client.tasks(failed)) await client.deleteTask(taskId)
  await clock.advance('1d')
  await assert.rejects(client.getTask(first.id), { code: 'TASK_NOT_FOUND' })
})

test("a group's cancelled member stays cancelled when its failed ones run again", async (t) => {
  const { client, declined, charge, dun, settle, takePaid } = await startBilling(t)
  declined.add('a')
  const members = all([charge.with('a'), charge.with('gone', { in: '1d' })])
  const group = await members.next(dun.with('report')).enqueue()
  await settle()
  for await (const { taskId } of group.children({ states: ['PENDING'] }))
    await client.cancelTask(taskId)
  declined.clear()
  const warn = t.mock.method(process, 'emitWarning', () => {})
  await group.runAgain()
  await settle()
  assert.equal(takePaid(), 'a')
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /stays FAILED/)
})

test('a failed run is redriven, so its schedule recovers and keeps its record', async (t) => {
  const { client, clock, declined, close, rerun, takePaid } = await startBilling(t)
  const scheduleId = 'shop:close'
  declined.add('2030-01-01/0').add('2030-01-02/0')
  await clock.advance('27h')
  declined.clear()
  const [first] = await collect(client.tasks({ scheduleId }))
  const copy = await close.handle(first?.taskId ?? '').runAgain()
  await copy.result()
  assert.notEqual(copy.id, first?.taskId)
  assert.equal(await rerun(failed), '1, 1 REDRIVEN, 1 SETTLED')
  assert.equal(takePaid(), '2030-01-01/0 2030-01-02/0')
  const { schedule } = await client.call('GetSchedule', { scheduleId })
  assert.equal(schedule?.lastTaskState, 'TASK_STATE_COMPLETED')
})

test("the copy of a deleted child does not run beside its parent's copy", async (t) => {
  const { client, bill, settle, rerun, takePaid } = await startBilling(t)
  const month = await bill.enqueue(['a'])
  await settle()
  for (const { taskId } of await collect(month.children())) {
    await client.rerunTask(taskId)
    await client.deleteTask(taskId)
  }
  await settle()
  takePaid()
  assert.deepEqual([await rerun({}), takePaid()], ['1, 1 STARTER_COPIED', 'a'])
})
