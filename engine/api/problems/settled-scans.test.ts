// Tests what the count of settled dead letters costs. A failure means that an open dashboard makes
// a leader read all of them again and again, or that a slow disk holds up a queue's statistics.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { SettledLetters } from '#engine/shard/stats/settled-letters'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

async function start(t: TestContext) {
  const f = await ScheduleFixture.start(t)
  const { replica, store, clock, local } = f.shard
  const letters = new SettledLetters(clock)
  const fail = async (taskId: string): Promise<void> => {
    const task = { taskId, target: { worker: {} }, retryPolicy: { maxAttempts: 1 } }
    await f.ask('TaskService/CreateTask', { task })
    await f.run(taskId, 'FAILED_PERMANENT')
  }
  const repair = async (taskId: string): Promise<void> => {
    const copy = await f.ask<{ task: { taskId: string } }>('TaskService/RerunTask', { taskId })
    await f.run(copy.task.taskId, 'SUCCEEDED')
    const event = { type: 'TASK_COMPLETED', key: `default/${copy.task.taskId}`, queue: 'default' }
    letters.note(replica.machine, event as never)
  }
  const countSettled = async (written: () => Promise<void>): Promise<number> => {
    const source = { machine: replica.machine, store, group: local.group, written }
    return (await letters.report(source, ['default/default']))[0]?.count ?? 0
  }
  return { clock, fail, repair, countSettled, flush: () => replica.waitUntilFlushed() }
}

test('a long scan is not repeated for each rerun that ends', async (t) => {
  const { clock, fail, repair, countSettled, flush } = await start(t)
  const ids = Array.from({ length: 160 }, (_, at) => `t${at}`)
  for (const id of ids) await fail(id)
  for (const id of ids.splice(10)) await repair(id)
  let scanCount = 0
  const beginScan = (): Promise<void> => ((scanCount += 1), flush())
  assert.equal(await countSettled(beginScan), 150)
  for (const id of ids) {
    await repair(id)
    await countSettled(beginScan)
  }
  assert.equal(scanCount, 1)
  clock.pass(3_000)
  assert.equal(await countSettled(beginScan), 160)
})

test('a request does not wait for a slow flush', { timeout: 10_000 }, async (t) => {
  const { fail, repair, countSettled, flush } = await start(t)
  await fail('a')
  await repair('a')
  const disk = Promise.withResolvers<void>()
  assert.equal(await countSettled(() => disk.promise.then(flush)), 0)
  disk.resolve()
  assert.equal(await countSettled(flush), 1)
})
