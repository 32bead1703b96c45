// Checks that the data of fill/level-14.ts continues from where it stopped, and that the features
// of that level stay usable during an upgrade.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import {
  level14Home,
  makeLevel14Task,
  makeMovedSchedule,
  makeProblemRule,
  withdrawnRun,
} from '../fill/level-14.ts'
import { awaitState } from './level-12.ts'
import { ask, asString, type JsonObject, write } from '../rest.ts'
import { startJob } from '../executors/step-worker.ts'

const read = (address: string, path: string): Promise<JsonObject> =>
  ask(address, `GET ${level14Home}/${path}`)

/** Runs a finished task again, and returns the id of its copy. */
export async function rerun(address: string, taskId: string, more: object = {}): Promise<string> {
  const body = { ...more, requestId: randomUUID() }
  const { task } = await write(address, `POST ${level14Home}/tasks/${taskId}:rerun`, body)
  return asString((task as JsonObject)['taskId'])
}

/** Completes a job, which must be given its first step, its recorded scope and the other steps. */
async function finishJob(address: string, taskId: string, others: readonly string[]) {
  const job = await startJob(address, taskId)
  const charge = `charge COMPLETED ${JSON.stringify(job.stepScope)}`
  assert.deepEqual(job.steps.toSorted(), [charge, ...others].toSorted())
  await job.report('complete')
}

const shipped = 'ship COMPLETED {"sent":true}'

/** The job's call ended during its recorded attempt, so it must not wait for its long sleep. */
export async function suspendRecordedJob(address: string): Promise<void> {
  const { task } = await read(address, 'tasks/unaware')
  const { leaseToken } = (task as JsonObject)['inFlightAttempt'] as JsonObject
  const snooze = { report: { leaseToken }, snoozed: { awaitsSteps: true } }
  await ask(address, `POST ${level14Home}/tasks/unaware:snooze`, snooze)
  await finishJob(address, 'unaware', ['rest WAITING', shipped])
}

/** Call this on the day of the recording. The opened day has had its run, and gets no other. */
export async function reopenPaidDay(address: string): Promise<void> {
  const update = { calendar: { days: [{ date: '2099-12-25' }] }, updateMask: 'days' }
  await ask(address, `PATCH ${level14Home}/calendars/paid`, update)
  const preview = { scheduleId: 'paid', count: 1 }
  const { times } = await ask(address, `POST ${level14Home}/schedules:matchingTimes`, preview)
  assert.partialDeepStrictEqual(times, [{ nominalTime: '2027-04-06T07:00:00Z' }])
}

/** Call this a day after the recording. */
export async function finishLevel14(address: string): Promise<void> {
  await finishJob(address, 'sleeps', ['notify COMPLETED', 'rest COMPLETED'])
  await finishJob(address, 'calls', [shipped])
  await finishJob(address, 'retries', ['ship RETRYING'])
  await ask(address, `POST ${level14Home}/deadLetters/blames:redrive`)
  await finishJob(address, 'blames', ['caught FAILED'])
  await (await startJob(address, 'urgent')).report('complete')
  await awaitState(address, 'unpaid@20270330T070000.000Z', 'COMPLETED', level14Home)
  await assertLineagesAreKnown(address)
  await assertWithdrawnRunKeepsKey(address)
}

async function assertLineagesAreKnown(address: string): Promise<void> {
  for (const taskId of ['settled', 'starts']) {
    const call = `POST ${level14Home}/tasks/${taskId}:rerun`
    const { warnings } = await ask(address, call, { validateOnly: true, force: true })
    assert.match(JSON.stringify(warnings ?? []), /REPEATS_WORK/, taskId)
  }
}

async function assertWithdrawnRunKeepsKey(address: string): Promise<void> {
  const paused = JSON.stringify(await read(address, 'schedules/withdrawn'))
  await ask(address, `POST ${level14Home}/schedules/withdrawn:resume`, { catchUp: true })
  await awaitState(address, withdrawnRun, 'COMPLETED', level14Home)
  const { task } = await read(address, `tasks/${withdrawnRun}`)
  const key = asString((task as JsonObject)['renewedIdempotencyKey'])
  assert.ok(paused.includes(`"reason":"${key}"`), `the key is ${key}, and the schedule ${paused}`)
}

/** Creates the resources of level 14, runs a job that sleeps and calls another, and reruns it. */
export async function useLevel14(address: string, stage: string): Promise<void> {
  const moved = makeMovedSchedule(stage, '0 7 1 1 *', '2098-01-01')
  for (const { call, body } of [...moved, ...makeProblemRule(stage), makeLevel14Task(stage)])
    await write(address, call, { ...body, requestId: randomUUID() })
  const job = await startJob(address, stage)
  await job.send('saveStep', { name: 'charge', result: JSON.stringify(job.stepScope) })
  await job.send('saveStep', { name: 'rest', sleep: '0.001s' })
  const task = { target: { worker: { handler: `${stage}-called` } } }
  await job.send('enqueueStep', { name: 'ship', task, awaitsResult: true })
  await (await startJob(address, `${stage}-called`)).report('complete')
  await job.suspend()
  await finishJob(address, stage, ['rest COMPLETED', 'ship COMPLETED'])
  await awaitState(address, stage, 'COMPLETED', level14Home)
  await awaitState(address, await rerun(address, stage), 'READY', level14Home)
}
