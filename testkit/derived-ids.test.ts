// Tests that a job can name a task after its own id, whatever has made that id (ID-1). A failure
// means that a job repeats its work because it cannot enqueue its follow-up, that the follow-up is
// taken for a run or a copy, or that it takes the place of one.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { all, application, job, NonRetryableError, type SchedulerClient } from '#sdk'
import { app as url, dayMs, startMs, startShardedCluster } from './testing/recorded-cluster.ts'

const followUp = { webhook: { url }, delayMs: dayMs }
const hourly = { cron: '0 * * * *', task: { webhook: { url } } }

/** Runs a handler in every way that there is, and returns the ids that it was handed. */
async function collectHandedIds(t: TestContext, plainId: string) {
  const { schedd, client, clock } = await startShardedCluster(t)
  const ids: string[] = []
  const probe = job('probe', { run: (_: null, { task }) => void ids.push(task.taskId) })
  const caller = job('caller', {
    async run(_: null, { step }) {
      await step.call('call', probe.with(null))
    },
  })
  const parent = job('parent', { run: (_: null, { start }) => start(all([probe.with(null)])) })
  const failing = job('failing', {
    run: (input: null) => Promise.reject(new NonRetryableError(`it fails for ${input}`)),
    onFailure() {},
  })
  const jobs = [probe, caller, parent, failing]
  await schedd.work(application({ name: 'shop', jobs }), { log() {}, onHandlerError() {} })
  await probe.enqueue(null, { id: plainId })
  await probe.enqueue(null)
  await probe.enqueue(null, { orderingKey: 'k' })
  await probe.enqueue(null, { dedupe: { key: 'k' } })
  await caller.enqueue(null, { id: `${plainId}c` })
  await parent.enqueue(null, { id: `${plainId}p` })
  await failing.enqueue(null, { id: `${plainId}f` })
  await probe.schedule('probing', { cron: '1 0 1 1 *' }, null)
  await failing.schedule('failing', { cron: '1 0 1 1 *' }, null)
  await clock.advance('2m')
  await client.rerunTask(plainId)
  await clock.advance('5s')
  for await (const { taskId } of client.tasks({ triggerSources: ['CALLBACK'] })) ids.push(taskId)
  return { client, ids }
}

async function explainCreation(client: SchedulerClient, taskId: string): Promise<string> {
  const { explanations } = await client.call('ExplainTask', { taskId })
  return explanations.find(({ code }) => code === 'CREATED')?.message ?? ''
}

test('every id that a job is handed makes an ordinary task with a prefix or a suffix', async (t) => {
  // With the longest affix below, the plain ids reach their limit.
  const plainId = 'x'.repeat(189)
  const { client, ids } = await collectHandedIds(t, plainId)
  assert.equal(ids.length, 10, ids.join())
  for (const id of ids) {
    const derived = [`${id}-receipt.1`, `${id}_1`, `receipt:1-${id}`, `a~${id}~b`]
    for (const taskId of id.length < 100 ? [...derived, `${id}:${id}`] : derived) {
      // A job may pass its labels on, and those of a copy name its original.
      const task = { ...followUp, taskId, labels: (await client.getTask(id)).labels }
      await client.createTask({ ...task, ifExists: 'KEEP', priority: 1 })
      assert.equal((await client.createTask({ ...task, ifExists: 'KEEP' })).priority, 1)
      const replaced = await client.createTask({ ...task, ifExists: 'REPLACE', priority: 2 })
      assert.deepEqual([replaced.taskId, replaced.priority], [taskId, 2])
      assert.equal(await explainCreation(client, taskId), 'it was made by a client', taskId)
    }
  }
  const copyId = ids.find((id) => id.includes('@rerun-')) ?? ''
  assert.match(await explainCreation(client, copyId), /as a copy/)
  for (const taskId of ids.filter((id) => id.includes('@') && id !== copyId)) {
    const replacing = client.createTask({ ...followUp, taskId, ifExists: 'REPLACE' })
    await assert.rejects(replacing, /is reserved/, taskId)
  }
  for (const taskId of ['ada@example.com', 'welcome-ada@c-corp.com', 'ada@163.com']) {
    await assert.rejects(client.createTask({ ...followUp, taskId }), /a hash of the address/)
  }
})

async function listRuns(client: SchedulerClient, scheduleId: string): Promise<string[]> {
  const runs: string[] = []
  for await (const one of client.schedules.occurrences(scheduleId, { pageSize: 1 })) {
    const hour = one.taskId.replace(/.*T(\d\d)0000\.000Z/, '$1')
    runs.push(`${hour} ${one.state}${one.remembered ? ' removed' : ''}`)
  }
  return runs
}

const runId = (scheduleId: string, hour: number): string =>
  `${scheduleId}@${new Date(startMs + hour * 3_600_000).toISOString().replaceAll(/[-:]/g, '')}`

test("tasks that are named after runs are neither listed nor removed with their schedule's runs", async (t) => {
  const { client, clock } = await startShardedCluster(t)
  const named = [1, 2, 3].flatMap((hour) => [`${runId('s', hour)}-a`, `${runId('s', hour)}-b`])
  named.push(runId('s', 0))
  for (const taskId of named) await client.createTask({ webhook: { url }, taskId })
  await clock.advance('1m')
  await client.schedules.create({ ...hourly, scheduleId: 's', retentionMaxCount: 2 })
  await clock.advance('210m')
  assert.deepEqual(await listRuns(client, 's'), [
    '03 COMPLETED',
    '02 COMPLETED',
    '01 COMPLETED removed',
  ])
  for (const taskId of named) assert.equal((await client.getTask(taskId)).state, 'COMPLETED')
})

test('ID-1: a task and a run never take the place of each other in silence', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  const older = { ...followUp, taskId: runId('s', 2) }
  await client.createTask(older)
  await client.schedules.create({ ...hourly, scheduleId: 's' })
  await clock.advance('150m')
  for (const taskId of [runId('s', 1), runId('s', 3), `${runId('s', 3)}~skipped-2`]) {
    for (const ifExists of ['FAIL', 'KEEP', 'REPLACE'] as const) {
      await assert.rejects(client.createTask({ ...followUp, taskId, ifExists }), /is reserved/)
    }
    const group = { task: { taskId, target: { worker: { handler: 'h' } } }, leaveOpen: true }
    await assert.rejects(client.call('CreateGroup', group), /is reserved/)
  }
  await clock.advance('1h')
  const runs = ['03 COMPLETED', '02~skipped-1 SKIPPED', '01 COMPLETED']
  assert.deepEqual(await listRuns(client, 's'), runs)
  assert.equal((await client.createTask({ ...older, ifExists: 'KEEP' })).state, 'PENDING')
  const { explanations } = await client.schedules.explain('s', { at: startMs + 2 * 3_600_000 })
  assert.match(JSON.stringify(explanations), /older than the schedule has its id/)
})
