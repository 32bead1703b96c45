// Checks that the data of fill/level-15.ts continues from where it stopped, and that signals stay
// usable during an upgrade.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import {
  derivedId,
  level15Home,
  makeLevel15Task,
  makeSignal,
  signalledRun,
} from '../fill/level-15.ts'
import { awaitState } from './level-12.ts'
import { ask, write } from '../rest.ts'
import { startJob } from '../executors/step-worker.ts'

/** Starts the handler's job, and lets it wait for the signal `approval`. */
export async function beginWait(address: string, handler: string, timeout: string): Promise<void> {
  const job = await startJob(address, handler, level15Home)
  await job.send('saveStep', { name: 'approval', signalTimeout: timeout })
  await job.suspend()
}

async function sendSignal(address: string, taskId: string, outcome: string): Promise<void> {
  const { call, body } = makeSignal(taskId)
  const answer = await write(address, call, { ...body, requestId: randomUUID() })
  assert.equal(answer['outcome'], `SIGNAL_OUTCOME_${outcome}`, taskId)
}

/** Completes the handler's job, which must be given these steps in this order. */
async function finishJob(
  address: string,
  handler: string,
  steps: readonly string[],
): Promise<void> {
  const job = await startJob(address, handler, level15Home)
  assert.deepEqual(job.steps, steps)
  await job.report('complete')
}

const approved = (taskId: string): readonly string[] => [`approval COMPLETED "${taskId}"`]

/** Call this a day after the recording. */
export async function finishLevel15(address: string): Promise<void> {
  await sendSignal(address, 'waits', 'DELIVERED')
  await finishJob(address, 'waits', approved('waits'))
  await sendSignal(address, 'answered', 'REPEATED')
  await finishJob(address, 'answered', approved('answered'))
  await sendSignal(address, 'times-out', 'TOO_LATE')
  await finishJob(address, 'times-out', ['approval COMPLETED'])
  await beginWait(address, 'early', '100d')
  await finishJob(address, 'early', approved('early'))
  await ask(address, `POST ${level15Home}/schedules/withdrawn:resume`, { catchUp: true })
  await beginWait(address, 'withdrawn', '100d')
  await finishJob(address, 'withdrawn', approved(signalledRun))
  await finishJob(address, 'parallel', ['first COMPLETED 1', 'second COMPLETED 2', 'ship RETRYING'])
  await awaitState(address, derivedId, 'COMPLETED', level15Home)
  await assertCompensationIsKnown(address)
}

async function assertCompensationIsKnown(address: string): Promise<void> {
  const job = await startJob(address, 'compensates', level15Home)
  await job.report('fail', { failed: { message: 'it has failed again', permanent: true } })
  const deadLetter = await ask(address, `GET ${level15Home}/deadLetters/compensates`)
  assert.match(JSON.stringify(deadLetter), /"mayHaveCompensated":true/)
}

/** Runs a job that waits for its signal, and one whose signal comes first. */
export async function useLevel15(address: string, stage: string): Promise<void> {
  const early = `${stage}-early`
  for (const { call, body } of [makeLevel15Task(stage), makeLevel15Task(early)])
    await write(address, call, { ...body, requestId: randomUUID() })
  await sendSignal(address, early, 'DELIVERED')
  for (const taskId of [stage, early]) await beginWait(address, taskId, '100d')
  await sendSignal(address, stage, 'DELIVERED')
  for (const taskId of [stage, early]) await finishJob(address, taskId, approved(taskId))
}
