// Takes the steps of the jobs in fill/level-14.ts, and reruns and edits its other tasks.

import { coveringRun, level14Home, withdrawnRun } from '../fill/level-14.ts'
import { webhook } from '../fill/step.ts'
import { awaitState, runOperation } from '../checks/level-12.ts'
import { rerun } from '../checks/level-14.ts'
import { ask, asString, type JsonObject } from '../rest.ts'
import { type RunningJob, startJob } from '../executors/step-worker.ts'

const declined = { message: 'the card was declined', errorType: 'CardError' }

/** The result of each job's first step is its scope, so that a later test can compare the two. */
async function startAndCharge(address: string, handler: string): Promise<RunningJob> {
  const job = await startJob(address, handler)
  const log = [{ lineNumber: 1, message: 'charged' }]
  const result = JSON.stringify(job.stepScope)
  await job.send('saveStep', { name: 'charge', result, runTime: '0.2s', log })
  return job
}

export async function takeSteps(address: string): Promise<void> {
  const task = { target: webhook('result') }
  const sleeps = await startAndCharge(address, 'sleeps')
  await sleeps.send('enqueueStep', { name: 'notify', task })
  await sleeps.send('saveStep', { name: 'rest', sleep: '20h' })
  await sleeps.suspend()

  const calls = await startAndCharge(address, 'calls')
  const tomorrow = { ...task, delay: '20h' }
  await calls.send('enqueueStep', { name: 'ship', task: tomorrow, awaitsResult: true })
  await calls.suspend()

  const retries = await startAndCharge(address, 'retries')
  await retries.send('saveStep', { name: 'ship', failure: declined })
  await retries.report('fail', { failed: declined })

  // The handler catches the failure of one step, and ends with that of another.
  const blames = await startAndCharge(address, 'blames')
  for (const name of ['caught', 'ship'])
    await blames.send('saveStep', { name, failure: { ...declined, permanent: true } })
  await blames.send('saveStep', { name: 'ship', uncaught: true })
  await blames.report('fail', { failed: { ...declined, permanent: true } })

  // This attempt keeps running, so it has not seen that its call has ended.
  const unaware = await startAndCharge(address, 'unaware')
  await unaware.send('saveStep', { name: 'rest', sleep: '100d' })
  const { taskId } = await unaware.send('enqueueStep', { name: 'ship', task, awaitsResult: true })
  await awaitState(address, asString(taskId), 'COMPLETED', level14Home)
}

export async function linkCopies(address: string): Promise<void> {
  const awaitEnd = (taskId: string, state = 'COMPLETED'): Promise<true> =>
    awaitState(address, taskId, state, level14Home)
  await awaitEnd(coveringRun)
  await awaitEnd(await rerun(address, coveringRun))

  // Once the copy is deleted, only a mark on the original says that its work is done.
  await awaitEnd('settled', 'FAILED')
  const copy = await rerun(address, 'settled', { retryPolicy: { maxAttempts: 2 } })
  await awaitEnd(copy)
  // This operation leaves the original out, and says so in its notes.
  const filter = { taskIdPrefix: 'settled', states: ['TASK_STATE_FAILED'] }
  await runOperation(address, 'bulkRerun', { filter }, level14Home)
  await ask(address, `DELETE ${level14Home}/tasks/${copy}`)

  // The copy of a child remembers who started it. The parent's copy fails after starting another.
  const startChild = async (path: string): Promise<string> => {
    const job = await startJob(address, 'starts')
    const children = [{ name: 'part', task: { target: webhook(path) } }]
    const { childIds } = await job.send('addChildren', { children })
    await job.report('complete')
    return asString((childIds as readonly string[])[0])
  }
  const child = await startChild('ok')
  await awaitEnd('starts')
  await awaitEnd(await rerun(address, child))
  const parentCopy = await rerun(address, 'starts')
  await startChild('bad-request')
  await awaitEnd(parentCopy, 'FAILED')
}

/** The reason of the pause is the run's renewed key, so that a later test can compare the two. */
export async function withdrawRenewedRun(address: string): Promise<void> {
  const update = { task: { priority: 7 }, updateMask: 'priority', newIdempotencyKey: true }
  const { task } = await ask(address, `PATCH ${level14Home}/tasks/${withdrawnRun}`, update)
  const reason = (task as JsonObject)['renewedIdempotencyKey']
  await ask(address, `POST ${level14Home}/schedules/withdrawn:pause`, { reason })
  await awaitState(address, 'expires@20270329T080959.000Z', 'EXPIRED', level14Home)
}
