// Conformance cases for groups of jobs, and for digests, which collect many events into one task.

import assert from 'node:assert/strict'
import { waitMsMax } from './event-log.ts'
import type { Cases, CaseContext, WorkerCaseContext } from './job-program.ts'

const addends = (count: number) => Array.from({ length: count }, (_, a) => ({ a, b: 1 }))
const dayMs = 86_400_000

/** Builds a later step of a chain, as the producers of all languages write it. */
const chained = (handler: string, reference: object) => ({
  worker: { handler },
  payload: `result-of:${JSON.stringify(reference)}`,
  contentType: 'application/vnd.schedd.chained',
})

export const groupProducerCases: Cases<CaseContext> = {
  async 'a group that broke off stays open, and a second try completes it'(scene) {
    const { producer, admin, unique: taskId } = scene
    const inputs = addends(1_010)
    const broken = await producer.expectFailure('group', 'add', { taskId, inputs, breaks: true })
    assert.match(broken.message, /broken/)
    const { awaited, scheduleTime } = await admin.getTask(taskId)
    assert.partialDeepStrictEqual(awaited, {
      totalCount: 1_010,
      sealed: false,
      toleratedFailures: 0,
    })
    assert.equal(Math.round((Number(awaited?.deadlineTime) - Number(scheduleTime)) / dayMs), 30)
    const shifted = await producer.expectFailure('group', 'add', {
      taskId,
      inputs: inputs.slice(1, 3),
    })
    assert.match(shifted.message, /children\["#0"\]\.name/)
    const whole = { total: 1_010, listed: 1_010 }
    assert.deepEqual(await producer.ask('group', 'add', { taskId, inputs }), whole)
    assert.deepEqual(
      await producer.ask('group', 'add', { taskId, inputs: inputs.slice(-1) }),
      whole,
    )
    await admin.cancelTask(taskId)
  },

  async 'a group has its policy, and large members are split'({ producer, admin, unique: taskId }) {
    const inputs = Array.from({ length: 24 }, () => ({ text: 'x'.repeat(200_000) }))
    await producer.ask('group', 'hold', { taskId, inputs, tolerate: 2, timeoutMs: dayMs })
    const { awaited, scheduleTime } = await admin.getTask(taskId)
    assert.partialDeepStrictEqual(awaited, { totalCount: 24, sealed: true, toleratedFailures: 2 })
    assert.equal(Math.round((Number(awaited?.deadlineTime) - Number(scheduleTime)) / dayMs), 1)
    await admin.cancelTask(taskId)
  },
}

export const groupPairCases: Cases<CaseContext> = {
  async 'the last job of a group reads its members'({ producer, unique: taskId }) {
    await producer.ask('group', 'add', { taskId, inputs: addends(2) })
    assert.deepEqual(await producer.result('list', taskId), ['2 of 2', '#0: 0 1', '#1: 1 2'])
  },

  async 'a digest has the events of its key'({ producer, unique: key }) {
    const first = await producer.enqueue('gather', { key, n: 1 })
    assert.notEqual(await producer.enqueue('gather', { key: `${key}-other`, n: 9 }), first)
    for (const n of [1, 2]) assert.equal(await producer.enqueue('gather', { key, n }), first)
    assert.deepEqual(await producer.result('gather', first), [1, 1, 2])
  },
}

export const groupWorkerCases: Cases<WorkerCaseContext> = {
  async 'a retried handler starts its groups once, and its job ends after them'({
    producer,
    admin,
  }) {
    const parentId = await producer.enqueue('fan', { n: 0 })
    await producer.result('fan', parentId)
    const results: Record<string, unknown> = {}
    for await (const { parent, result } of admin.tasks({ parentId, full: true })) {
      results[parent?.name ?? ''] = JSON.parse(Buffer.from(result?.data ?? []).toString())
    }
    const list = ['2 of 3', '#0: 1 2', 'eve: the card of eve was declined']
    const expected = { list, x: { sum: 50 }, y: { sum: 8 }, '#1.2': 42 }
    assert.deepEqual(results, expected)
  },

  async 'a group that differs in a retry fails its job, even if the handler ignores the error'({
    producer,
  }) {
    const taskId = await producer.enqueue('fan', { n: 1 })
    const { errorType, endReason, message } = await producer.expectFailure('result', 'fan', {
      taskId,
    })
    assert.deepEqual([errorType, endReason], ['InvalidGroup', 'PERMANENT_ERROR'])
    assert.match(message, /children\["x"\]/)
  },

  async 'each step of a chain gets the result before it'({ producer, admin }) {
    const first = { worker: { handler: 'later' }, payload: { at: '2030-01-01T00:00:00Z' } }
    const { taskId } = await admin.groups.create({
      task: chained('later', { member: '#1' }),
      children: [
        { name: '#0', task: first },
        { name: '#1', task: chained('later', { member: '#0' }), after: ['#0'] },
      ],
    })
    const { at } = (await producer.result('later', taskId)) as { at: string }
    assert.equal(Date.parse(at), Date.UTC(2030, 0, 1, 3))
  },

  async 'a step takes the result as one argument, and so does its failure handler'(scene) {
    const reference = { member: '#0', into: 'customer', with: { customer: 'nobody' } }
    const { taskId } = await scene.admin.groups.create({
      // The applications of all languages declare this job, so only the queue can select a policy.
      task: { ...chained('charge', reference), queue: 'billing' },
      children: [{ name: '#0', task: { worker: { handler: 'repeat' }, payload: { count: 2 } } }],
    })
    const { customer, message } = await scene.failureOf(taskId)
    assert.deepEqual([customer, message], ['xx', 'the card of xx was declined'])
  },

  async 'a result that no member of the group has is an error'({ producer }) {
    const taskId = await producer.enqueue('minus')
    const { errorType, endReason } = await producer.expectFailure('result', 'minus', { taskId })
    assert.deepEqual([errorType, endReason], ['InvalidResult', 'PERMANENT_ERROR'])
  },

  async 'a digest names an event that does not fit, and takes one without a list'({ admin }) {
    const run = async (payload: object) => {
      const { taskId } = await admin.submitTask({ worker: { handler: 'gather' }, payload })
      return await admin.waitTask(taskId, { timeoutMs: waitMsMax })
    }
    const event = { key: 'a', n: 1 }
    const { lastError, attemptCount } = await run([event, { key: 'a', n: 'two' }])
    assert.deepEqual([lastError?.errorType, attemptCount], ['InvalidPayload', 1])
    assert.match(lastError?.message ?? '', /^event 2 of 2 does not fit the job gather: n/)
    assert.equal((await run(event)).state, 'COMPLETED')
  },
}
