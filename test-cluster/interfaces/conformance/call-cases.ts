// Conformance cases for ordinary calls: values, errors, pages and waiting.

import assert from 'node:assert/strict'
import { overloaded, SchedulerError } from '#engine/kernel/errors'
import { applyThen, cut, pass, refuse } from './script.ts'
import type { Case } from './session.ts'

const job = { payload: 'hi' }

export const callCases: readonly Case[] = [
  {
    name: 'values: text, times and ids arrive unchanged',
    async run(s) {
      // If a client did not escape this id, its URL would call the method `cancel` on the task
      // `order`.
      const task = { taskId: 'order:cancel', payload: 'ü €\n"😀" <&>', dueMs: 2_000_000_000_123 }
      const created = await s.ok('createTask', task)
      assert.deepEqual([created.taskId, created.state], [task.taskId, 'PENDING'])
      assert.deepEqual(await s.ok('getTask', { taskId: task.taskId }), {
        ...task,
        state: 'PENDING',
      })
      const stored = await s.admin.getTask(task.taskId)
      assert.equal(Buffer.from(stored.payload).toString(), task.payload)
      assert.equal(stored.scheduleTime?.getTime(), task.dueMs)
      assert.equal((await s.ok('cancelTask', { taskId: task.taskId })).state, 'CANCELLED')
    },
  },
  {
    name: 'values: an id that ends like a method is still an id',
    async run(s) {
      await s.ok('createTask', { ...job, taskId: 'order:wait' })
      assert.equal((await s.ok('getTask', { taskId: 'order:wait' })).taskId, 'order:wait')
    },
  },
  {
    name: 'request ids: each write has its own, unless the caller gives one',
    async run(s) {
      await Promise.all([s.ok('createTask', job), s.ok('createTask', job)])
      const first = await s.ok('createTask', { ...job, requestId: 'mine' })
      const again = await s.ok('createTask', { ...job, requestId: 'mine' })
      assert.equal(again.taskId, first.taskId)
      assert.equal((await s.taskIds()).length, 3)
    },
  },
  {
    name: 'request ids: those of a batch stay valid and distinct up to the longest one',
    async run(s) {
      const requestIds = [125, 126, 127, 128].flatMap((length) =>
        ['a', 'b'].map((end) => end.padStart(length, 'x')),
      )
      for (const requestId of [...requestIds, ...requestIds]) {
        await s.ok('createBatch', { payload: 'p', requestId })
      }
      assert.equal((await s.taskIds()).length, 2 * requestIds.length)
    },
  },
  {
    name: 'errors: a refusal has its code and message, and is not retried',
    async run(s) {
      const missing = await s.fails('getTask', { taskId: 'nobody' }, 'TASK_NOT_FOUND no')
      assert.match(missing.message, /nobody/)
      assert.equal(s.script.calls('GetTask').length, 1)
      await s.ok('createTask', { ...job, taskId: 'a' })
      await s.fails('createTask', { ...job, taskId: 'a' }, 'TASK_EXISTS no')
      assert.equal(s.script.calls('create').length, 2)
      const { etag } = await s.admin.getTask('a')
      await s.admin.updateTask('a', { priority: 1 })
      await s.fails('cancelTask', { taskId: 'a', etag }, 'VERSION_MISMATCH no')
      assert.equal(s.script.calls('CancelTask').length, 1)
    },
  },
  {
    name: 'errors: invalid fields are named',
    async run(s) {
      const schedule = { scheduleId: 'a', cron: '61 * * * *', timeZone: 'UTC' }
      const { fields = [] } = await s.fails('createSchedule', schedule, 'INVALID_ARGUMENT no')
      assert.match(fields.join(), /cron/)
    },
  },
  {
    name: 'errors: a status of 500 is not retried either',
    async run(s) {
      s.script.always('create', refuse(new SchedulerError('INTERNAL', 'a bug')))
      await s.fails('createTask', job, 'INTERNAL no')
      assert.equal(s.script.calls('create').length, 1)
    },
  },
  {
    name: 'errors: a wrong key is refused, and is not in the error',
    client: { apiKey: 'a-key-that-nobody-issued' },
    async run(s) {
      const failure = await s.fails('createTask', job, 'UNAUTHENTICATED no')
      assert.doesNotMatch(JSON.stringify(failure), /nobody-issued/)
    },
  },
  {
    name: 'pages: all are read with the same filter, also past an empty or a lost one',
    async run(s) {
      const wanted = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
      for (const taskId of wanted) {
        await s.ok('createTask', { ...job, taskId, labels: { tier: 'gold' } })
        await s.ok('createTask', { ...job, taskId: `${taskId}2`, labels: { tier: 'iron' } })
      }
      const emptyPage: typeof pass = async ({ request }) => ({ nextPageToken: request.pageToken })
      s.script.next('ListTasks', pass, emptyPage, applyThen(cut))
      const { taskIds } = await s.ok('listTasks', {
        pageSize: 2,
        labelSelector: 'tier in (gold,x)',
      })
      assert.deepEqual(taskIds.toSorted(), wanted)
      assert.ok(s.script.calls('ListTasks').length >= 6, 'the page size was not sent')
    },
  },
  {
    name: 'pages: an error on a later page is not the end of the list',
    async run(s) {
      for (const taskId of ['a', 'b', 'c']) await s.ok('createTask', { ...job, taskId })
      s.script.next('ListTasks', pass, refuse(new SchedulerError('PERMISSION_DENIED', 'revoked')))
      await s.fails('listTasks', { pageSize: 2 }, 'PERMISSION_DENIED no')
    },
  },
  {
    name: 'waiting: it outlasts a long poll and a lost connection',
    async run(s) {
      await s.ok('createTask', { ...job, taskId: 'a' })
      const { task } = await s.admin.call('GetTask', { namespace: s.namespace, taskId: 'a' })
      s.script.next('WaitTask', async () => ({ task, timedOut: true }), cut)
      const waited = s.ok('waitTask', { taskId: 'a', timeoutMs: 45_000 })
      await Promise.race([waited, s.script.waitForCalls('WaitTask', 3)])
      await s.admin.cancelTask('a')
      assert.equal((await waited).state, 'CANCELLED')
    },
  },
  {
    name: 'waiting: it outlasts refusals for longer than the deadline of one call',
    client: { deadlineMs: 3_000 },
    async run(s) {
      const [namespace, taskId] = [s.namespace, 'a']
      await s.admin.createTask({ namespace, taskId, worker: { handler: 'none' } })
      await s.admin.cancelTask(taskId)
      // Some clients add the three seconds of a poll to the call's deadline.
      s.script.next('WaitTask', refuse(overloaded('httpWaitsMax', 'no room', 6_100)))
      assert.equal((await s.ok('waitTask', { taskId, timeoutMs: 45_000 })).state, 'CANCELLED')
    },
  },
  {
    name: 'waiting: it fails when its time is over',
    async run(s) {
      await s.ok('createTask', { ...job, taskId: 'a' })
      await s.fails('waitTask', { taskId: 'a', timeoutMs: 200 }, 'DEADLINE_EXCEEDED yes')
    },
  },
]
