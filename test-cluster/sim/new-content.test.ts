// Changes tasks whose attempts may have arrived. A failure means that a receiver would drop new
// content without anybody being told, or that a harmless change causes a false alarm.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene, type Scene, type SceneTask, webhookTo } from './scene.ts'
import { duration } from './workload/wire.ts'

const payload = Buffer.from('new')
const retryPolicy = { minBackoff: duration(600_000) }
const codesOf = (reply: { warnings: readonly { code: string }[] }) =>
  reply.warnings.map(({ code }) => code)
const read = async (scene: Scene, taskId: string) =>
  (await scene.call('GetTask', { taskId })).task ?? assert.fail(taskId)

/** The URL's path says how the receiver answers. */
const play = (script: (scene: Scene) => Promise<void>) =>
  playScene(
    {
      nodes: 1,
      shards: 1,
      answer(url) {
        const status = Number(url.split('/')[3])
        return status ? { manner: 'asksForRetry', status } : { manner: 'losesAnswer' }
      },
    },
    script,
  )

async function attemptOnce(scene: Scene, path: string, more: SceneTask = {}): Promise<string> {
  const task = { ...webhookTo('app', path), payload: Buffer.from('old'), retryPolicy, ...more }
  const taskId = (await scene.call('CreateTask', { task })).task?.taskId ?? ''
  await scene.waitUntil(async () => /RETRYING|FAILED/.test((await read(scene, taskId)).state))
  return taskId
}

test('CONTENT-1: an update warns, and a debounced edit is a new task, unless the receiver refused', () =>
  play(async (scene) => {
    for (const [path, isUnsafe] of Object.entries({ lost: true, 504: true, 500: false })) {
      const taskId = await attemptOnce(scene, path)
      const updated = await scene.call('UpdateTask', { task: { taskId, payload } })
      assert.deepEqual(codesOf(updated), isUnsafe ? ['CONTENT_IN_DOUBT'] : [], path)
      assert.equal(updated.task?.contentInDoubt, isUnsafe)
      const explained = JSON.stringify(await scene.call('ExplainTask', { taskId }))
      assert.equal(explained.includes('CONTENT_IN_DOUBT'), isUnsafe)

      const dedupe = { key: path, onConflict: 'DEDUPE_CONFLICT_DEBOUNCE' } as const
      const first = await attemptOnce(scene, path, { dedupe })
      const second = await attemptOnce(scene, path, { dedupe, payload })
      assert.equal(second !== first, isUnsafe, path)
      assert.equal((await read(scene, first)).endReason === 'END_REASON_REPLACED', isUnsafe)
    }
  }))

test('labels and priorities are not content', () =>
  play(async (scene) => {
    const target = { webhook: { url: 'https://app.example/lost', headers: { b: '1', A: '2' } } }
    const taskId = await attemptOnce(scene, '', { target, retryPolicy: { maxAttempts: 1 } })
    const scheduleTime = { seconds: String(Math.round(scene.nowMs / 1_000) + 600), nanos: 0 }
    const overrides = { labels: { a: 'b' } }
    const redriven = await scene.call('RedriveDeadLetter', { taskId, overrides, scheduleTime })
    const updated = await scene.call('UpdateTask', { task: { taskId, priority: 9 } })
    assert.deepEqual([codesOf(redriven), codesOf(updated)], [[], []])
  }))

test('a bulk redrive and a replacement warn too', () =>
  play(async (scene) => {
    await attemptOnce(scene, 'lost', { retryPolicy: { maxAttempts: 1 } })
    for (const newIdempotencyKey of [true, false]) {
      const overrides = { payload, overridePayload: true, newIdempotencyKey }
      const request = { queueId: 'default', overrides, options: { dryRun: true } }
      const codes = codesOf(await scene.call('RedriveDeadLetters', request))
      assert.deepEqual(codes, newIdempotencyKey ? [] : ['CONTENT_IN_DOUBT'])
    }
    const taskId = await attemptOnce(scene, '502')
    const task = { taskId, ...webhookTo('app'), payload, ifExists: 'IF_EXISTS_REPLACE' } as const
    assert.deepEqual(codesOf(await scene.call('CreateTask', { task })), ['CONTENT_IN_DOUBT'])
  }))

test('a late success of the old payload does not complete the task, and a new key ends the doubt', () =>
  play(async (scene) => {
    const taskId = 'job'
    const own = { taskId, target: { worker: { handler: 'mail' } }, attemptTimeout: duration(2_000) }
    await scene.call('CreateTask', { task: { ...own, retryPolicy } })
    const lease = async () => {
      await scene.pass(1)
      const { assignments } = await scene.call('LeaseTasks', { workerId: 'w', queues: ['default'] })
      return assignments[0] ?? assert.fail('nothing was leased')
    }
    const renew = () => scene.call('UpdateTask', { task: { taskId }, newIdempotencyKey: true })
    const leaseToken = (await lease()).attempt?.leaseToken ?? ''
    await assert.rejects(renew(), /has an attempt under way/)
    await scene.waitUntil(async () => (await read(scene, taskId)).state === 'TASK_STATE_RETRYING')
    await scene.call('UpdateTask', { task: { taskId, payload } })
    await assert.rejects(scene.call('CompleteTask', { report: { taskId, leaseToken } }))
    assert.equal((await read(scene, taskId)).state, 'TASK_STATE_RETRYING')

    const { task } = await renew()
    assert.equal(task?.contentInDoubt, false)
    assert.match(task.renewedIdempotencyKey, /^job\+\d+$/)
    await scene.call('RunTask', { taskId })
    assert.equal((await lease()).idempotencyKey, task.renewedIdempotencyKey)
  }))
