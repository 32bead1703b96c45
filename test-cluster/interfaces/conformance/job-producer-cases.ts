// Conformance cases that check the tasks and schedules which a producer creates. They run before
// any worker has started, with tasks that are due in an hour.

import assert from 'node:assert/strict'
import type { Task } from '#sdk'
import type { Cases, CaseContext } from './job-program.ts'

const inMs = 3_600_000
const distant = { cron: `0 0 0 1 1 * ${new Date().getFullYear() + 2}`, timeZone: 'UTC' }

export const parseJson = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString())

type Definition = Pick<Task, 'queue' | 'priority' | 'callbacks' | 'concurrencyKey' | 'retry'> &
  Pick<Task, 'attemptTimeoutMs' | 'startDeadlineMs' | 'worker' | 'payload' | 'contentType'>

function assertIsCharge(task: Definition, customer: string): void {
  assert.deepEqual([task.worker?.handler, task.contentType], ['charge', 'application/json'])
  assert.deepEqual(parseJson(task.payload), { customer })
  assert.deepEqual([task.queue, task.priority, task.concurrencyKey], ['billing', 3, customer])
  assert.deepEqual([task.attemptTimeoutMs, task.startDeadlineMs], [45_000, 3_600_000])
  assert.deepEqual(task.retry?.waitsMs, [100, 200])
  assert.deepEqual(
    task.callbacks.map((one) => [one.events.toSorted(), one.worker?.handler, one.includePayload]),
    [[['DEAD_LETTER', 'MISSED'], 'charge:failure', true]],
  )
}

export const producerCases: Cases<CaseContext> = {
  async 'a job without options is a task without options'({ producer, admin }) {
    const options = { inMs, labels: { team: 'a' } }
    const task = await admin.getTask(await producer.enqueue('add', { a: 1, b: 2 }, options))
    const input = { worker: { handler: 'add' }, payload: { a: 1, b: 2 }, delayMs: inMs }
    const plain = await admin.getTask((await admin.createTask(input)).taskId)
    const same = ['queue', 'worker', 'contentType', 'priority', 'retry', 'callbacks'] as const
    const more = ['attemptTimeoutMs', 'startDeadlineMs', 'deliveryGuarantee'] as const
    for (const field of [...same, ...more]) assert.deepEqual(task[field], plain[field], field)
    assert.deepEqual([parseJson(task.payload), task.labels], [{ a: 1, b: 2 }, { team: 'a' }])
    const delayMs = Number(task.scheduleTime) - Number(task.createTime)
    assert.ok(Math.abs(delayMs - inMs) < 60_000, `it is due after ${delayMs} ms`)
  },

  async 'the options of a job and its failure callback are in its task'({ producer, admin }) {
    const taskId = await producer.enqueue('charge', { customer: 'ada' }, { inMs })
    assertIsCharge(await admin.getTask(taskId), 'ada')
  },

  async 'no input is an empty payload'({ producer, admin }) {
    const task = await admin.getTask(await producer.enqueue('ping', undefined, { inMs }))
    assert.equal(task.payload.length, 0)
  },

  async 'bad input is refused by its field, and nothing is sent'({ producer, admin, unique }) {
    if (producer.program.isTyped) return
    const command = { input: { a: 1, b: 'two' }, taskId: unique }
    const { code, fields = [], message } = await producer.expectFailure('enqueue', 'add', command)
    assert.equal(code, 'INVALID_ARGUMENT')
    assert.match(fields.join(), /^(\w+\.)?b$/, message)
    await assert.rejects(admin.getTask(unique), { code: 'TASK_NOT_FOUND' })
  },

  async 'an id that is taken is refused, kept or replaced'({ producer, admin, unique: taskId }) {
    const stored = async () => parseJson((await admin.getTask(taskId)).payload)
    assert.equal(await producer.enqueue('add', { a: 1, b: 1 }, { taskId, inMs }), taskId)
    const again = { input: { a: 2, b: 2 }, taskId, inMs }
    assert.equal((await producer.expectFailure('enqueue', 'add', again)).code, 'TASK_EXISTS')
    assert.equal(await producer.enqueue('add', undefined, { ...again, ifExists: 'keep' }), taskId)
    assert.deepEqual(await stored(), { a: 1, b: 1 })
    await producer.enqueue('add', undefined, { ...again, ifExists: 'replace' })
    assert.deepEqual(await stored(), { a: 2, b: 2 })
  },

  async 'cancel says whether it did, and the result is then JobFailed'({ producer, unique }) {
    const taskId = await producer.enqueue('add', { a: 1, b: 2 }, { inMs })
    const early = await producer.expectFailure('result', 'add', { taskId, timeoutMs: 50 })
    assert.equal(early.code, 'DEADLINE_EXCEEDED')
    const cancel = async (id: string) =>
      (await producer.ask('cancel', 'add', { taskId: id }))['cancelled']
    const answers = [await cancel(taskId), await cancel(taskId), await cancel(unique)]
    assert.deepEqual(answers, [true, false, false])
    const { code, state, endReason } = await producer.expectFailure('result', 'add', { taskId })
    assert.deepEqual([code, state, endReason], ['JOB_FAILED', 'CANCELLED', 'CANCELLED_BY_REQUEST'])
  },

  async 'a job lists only its own run-time schedules'({ producer, admin, unique }) {
    const worker = { handler: 'ping' }
    await admin.queues.create({ queueId: unique })
    const others = {
      job: { task: { worker: { handler: 'list' } } },
      application: { task: { worker, queue: unique } },
      declared: { task: { worker }, labels: { 'schedd/declared': 'x' } },
    }
    for (const [name, fields] of Object.entries(others)) {
      await admin.schedules.create({ ...fields, ...distant, scheduleId: `${unique}-${name}` })
    }
    await producer.ask('schedule', 'ping', { ...distant, scheduleId: unique })
    const listed = (await producer.ask('schedules', 'ping', {}))['scheduleIds'] as string[]
    assert.deepEqual(
      listed.filter((id) => id.startsWith(unique)),
      [unique],
    )
    for (const name of Object.keys(others)) await admin.schedules.delete(`${unique}-${name}`)
    await admin.schedules.delete(unique)
  },

  async 'only a new schedule starts immediately, and only once'({ producer, admin, unique }) {
    const fields = { ...distant, scheduleId: unique }
    const schedule = () => producer.ask('schedule', 'ping', { ...fields, immediately: true })
    const countAndDelete = async (): Promise<number> => {
      const { stats } = await admin.schedules.get(unique)
      assert.equal(Object.keys(stats.skipped).length, 0)
      await admin.schedules.delete(unique, { cancelTasks: true })
      return stats.runCount
    }
    await Promise.all([schedule(), schedule(), schedule()])
    await schedule()
    assert.equal(await countAndDelete(), 1)
    const existing = { ...fields, task: { worker: { handler: 'ping' } } }
    await admin.schedules.create(existing)
    await schedule()
    assert.equal(await countAndDelete(), 0, 'it has never run, but is not new')
    await admin.schedules.create({ ...existing, metadata: { 'schedd-first-run': 'immediately' } })
    await admin.schedules.pause(unique)
    await schedule()
    assert.equal((await admin.schedules.resume(unique)).schedule.runCount, 0)
    await schedule()
    assert.equal(await countAndDelete(), 1, 'its creator died before it started the run')
  },

  async 'a schedule for a customer is replaced and deleted'({ producer, admin, unique }) {
    const schedule = (cron: string, customer: string) => {
      const fields = { scheduleId: unique, cron, timeZone: 'Asia/Tokyo', input: { customer } }
      return producer.ask('schedule', 'charge', fields)
    }
    await schedule('0 9 1 1 *', 'ada')
    await schedule('0 9 2 1 *', 'bob')
    const { cron, timeZone, task } = await admin.schedules.get(unique)
    assert.deepEqual([cron, timeZone], [['0 9 2 1 *'], 'Asia/Tokyo'])
    assertIsCharge(task, 'bob')
    await producer.ask('unschedule', 'charge', { scheduleId: unique })
    await producer.ask('unschedule', 'charge', { scheduleId: unique })
    await assert.rejects(admin.schedules.get(unique), { code: 'SCHEDULE_NOT_FOUND' })
  },

  async 'a schedule changes only in what is named'({ producer, admin, unique: scheduleId }) {
    const ask = (op: string, fields: object) =>
      producer.ask(op, 'charge', { scheduleId, ...fields })
    const read = () => admin.schedules.get(scheduleId)
    await ask('schedule', { ...distant, input: { customer: 'ada' } })
    // No worker runs yet, so this run stays unfinished.
    const { taskId } = await admin.schedules.trigger(scheduleId)
    const until = new Date(Date.now() + inMs)
    const startTime = new Date(Date.now() + 2 * inMs)
    await ask('pauseSchedule', { reason: 'on leave', until })
    await ask('updateSchedule', { startTime })
    await ask('updateSchedule', { timeZone: 'Asia/Tokyo' })
    assertIsCharge((await read()).task, 'ada')
    await ask('updateSchedule', { input: { customer: 'bob' } })
    const kept = { cron: [distant.cron], timeZone: 'Asia/Tokyo', startTime }
    assert.partialDeepStrictEqual(await read(), { ...kept, pause: { reason: 'on leave', until } })
    assertIsCharge((await read()).task, 'bob')
    assertIsCharge(await admin.getTask(taskId), 'bob')
    await ask('resumeSchedule', { catchUp: true })
    assert.equal((await read()).state, 'ACTIVE')
    const empty = await producer.expectFailure('updateSchedule', 'charge', { scheduleId })
    assert.equal(empty.code, 'INVALID_ARGUMENT')
    await admin.schedules.delete(scheduleId, { cancelTasks: true })
    const late = await producer.expectFailure('updateSchedule', 'charge', { scheduleId, startTime })
    assert.equal(late.code, 'SCHEDULE_NOT_FOUND')
  },

  async "JOB-8: a job leaves another's schedule alone"({ producer, admin, unique }) {
    const owner = { namespace: admin.calls.namespace, application: unique }
    const jobs = [{ jobId: unique }]
    await admin.call('DeclareApplication', { ...owner, revision: '1', jobs })
    const task = { worker: { handler: unique } }
    const { etag } = await admin.schedules.create({ ...distant, scheduleId: unique, task })
    const fields = {
      ...distant,
      scheduleId: unique,
      reason: 'no',
      until: new Date(Date.now() + inMs),
    }
    const expected = {
      schedule: 'SCHEDULE_EXISTS',
      unschedule: 'SCHEDULE_EXISTS',
      updateSchedule: 'INVALID_ARGUMENT',
      pauseSchedule: 'INVALID_ARGUMENT',
      resumeSchedule: 'INVALID_ARGUMENT',
    }
    for (const [op, code] of Object.entries(expected)) {
      const failure = await producer.expectFailure(op, 'ping', fields)
      assert.equal(failure.code, code, op)
      assert.match(failure.message, new RegExp(`belongs to the job ${unique}`), op)
    }
    assert.equal((await admin.schedules.get(unique)).etag, etag)
    await admin.call('DeleteApplication', owner)
    await producer.ask('unschedule', 'ping', fields)
    await assert.rejects(admin.schedules.get(unique), { code: 'SCHEDULE_NOT_FOUND' })
  },

  async 'a schedule needs a zone if its job has one'({ producer, admin, unique: scheduleId }) {
    const fields = { scheduleId, cron: distant.cron }
    const { code, message } = await producer.expectFailure('schedule', 'ping', fields)
    assert.equal(code, 'INVALID_ARGUMENT')
    assert.match(message, /time_?zone: .*Europe\/Berlin/i)
    await producer.ask('schedule', 'charge', { ...fields, input: { customer: 'ada' } })
    assert.equal((await admin.schedules.get(scheduleId)).timeZone, 'UTC')
    await admin.schedules.delete(scheduleId)
  },
}
