// Tests the deletion of an application while other things happen. A failure means that it undoes a
// deploy, leaves a schedule without its job, or does something that its dry run has not said.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { wholeMessage } from '#proto'
import type { ResponseOf } from '../request/methods.ts'
import { resourceHandlers } from '#engine/server/resource-handlers'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

async function openShop(t: TestContext, more: object = {}) {
  const spec = { cron: ['0 0 * * *'] }
  const f = await ScheduleFixture.start(t)
  await f.apply({ type: 'RaiseLevel', level: f.level })
  const application = 'shop'
  const taskTemplate = { target: { worker: { handler: 'report' } } }
  const declare = (revision: string, priority: number) =>
    f.ask('ConfigService/DeclareApplication', {
      application,
      revision,
      resources: [
        { queue: { queueId: 'own' } },
        { schedule: { scheduleId: 'shop:report', spec, taskTemplate, ...more } },
      ],
      jobs: [
        { jobId: 'report', taskTemplate: { queue: 'own' } },
        { jobId: 'pay', taskTemplate: { priority } },
      ],
    })
  await declare('1', 1)
  const remove = async (dryRun = false): Promise<string[]> => {
    const request = { application, dryRun }
    const { changes } = await f.ask<ResponseOf<'DeleteApplication'>>(
      'ConfigService/DeleteApplication',
      request,
    )
    return changes.map(({ resourceId, action, error, warnings }) =>
      [resourceId, error ? 'failed' : action.slice(14).toLowerCase(), ...warnings].join(' '),
    )
  }
  /** Runs `act` just before the next write to the catalog, by which time a deletion is planned. */
  const interpose = (act: () => Promise<unknown>): void => {
    const { store } = f.context
    const change = store.change.bind(store)
    store.change = async (...all) => {
      store.change = change
      await act()
      return await change(...all)
    }
  }
  const listJobs = () => f.context.view.jobs('default').map(({ message }) => message.jobId)
  return { f, declare, remove, interpose, listJobs }
}

test('a deploy that overtakes the deletion is not undone', async (t) => {
  const { declare, remove, interpose, listJobs } = await openShop(t)
  interpose(() => declare('2', 2))
  await assert.rejects(remove(), { code: 'VERSION_MISMATCH' })
  assert.deepEqual(listJobs(), ['pay', 'report'])
})

test('a job that is declared anew during the deletion stays', async (t) => {
  const { f, declare, remove, interpose, listJobs } = await openShop(t)
  // The first write removes the declaration, and the second one the queue.
  interpose(async () => queueMicrotask(() => interpose(() => declare('2', 2))))
  assert.ok((await remove()).includes('pay failed'))
  assert.ok(listJobs().includes('pay'))
  assert.equal(
    f.context.view.jobsNamed('default', 'pay')[0]?.declaration?.taskTemplate?.priority,
    2,
  )
})

test('the jobs stay if a schedule could not be deleted', async (t) => {
  const { f, remove, interpose, listJobs } = await openShop(t)
  interpose(() => f.schedules('PauseSchedule', { scheduleId: 'shop:report' }))
  assert.deepEqual(await remove(), [
    'shop:report failed',
    'own failed',
    'pay failed',
    'report failed',
  ])
  assert.deepEqual(listJobs(), ['pay', 'report'])
  await remove()
  assert.deepEqual(listJobs(), [])
})

test('a run that waits for its jitter is announced as skipped, and keeps nothing', async (t) => {
  const jitter = { max: { seconds: 80_000 } }
  const { f, remove, listJobs } = await openShop(t, { jitter })
  await f.pass(86_400_000 - (f.nowMs % 86_400_000))
  const planned = await remove(true)
  assert.deepEqual(planned, [
    'shop:report delete its deletion skips 1 waiting run',
    'own delete',
    'pay delete',
    'report delete',
  ])
  assert.deepEqual(await remove(), planned)
  assert.deepEqual(listJobs(), [])
})

test('a silent node does not prevent the deletion, but is mentioned', async (t) => {
  const { f } = await openShop(t)
  const handlers = resourceHandlers({ ...f.context, listSilentNodes: () => [3] })
  const request = { ...wholeMessage('DeleteApplicationRequest'), application: 'shop' }
  const answer = await handlers['ConfigService/DeleteApplication']?.(request as never, {
    timeoutMs: 5_000,
  })
  assert.match(JSON.stringify(answer), /WORKERS_UNKNOWN.*on node 3/)
  assert.deepEqual(f.context.view.jobs('default'), [])
})
