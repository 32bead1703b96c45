// Checks that the data of fill/level-16.ts continues from where it stopped, and that the features
// of that level stay usable during an upgrade.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import type { ReceivedRequest } from '#test-cluster/rig/receiver/receiver'
import { getList } from '../answers/questions.ts'
import { startJob } from '../executors/step-worker.ts'
import { level16Home, listYearlyRuns, makeLevel16Task } from '../fill/level-16.ts'
import { ask, asString, type JsonObject, write } from '../rest.ts'
import { awaitState } from './level-12.ts'

type Timeout = { readonly signalTimeout: string } | { readonly signalUntil: string }

const post = (address: string, path: string, body: object = {}): Promise<JsonObject> =>
  write(address, `POST ${level16Home}/${path}`, { ...body, requestId: randomUUID() })

/** Starts the handler's job, and lets it wait for the signal `approval`. */
export async function beginWait(address: string, handler: string, timeout: Timeout): Promise<void> {
  const job = await startJob(address, handler, level16Home)
  await job.send('saveStep', { name: 'approval', ...timeout })
  await job.suspend()
}

/** Makes a dead letter of the handler's job, which throws because no signal has come. */
export async function failAfterTimeout(address: string, handler: string): Promise<void> {
  await beginWait(address, handler, { signalTimeout: '0.001s' })
  const job = await startJob(address, handler, level16Home)
  await job.report('fail', { failed: { message: 'nobody has answered', permanent: true } })
}

export async function sendSignal(address: string, taskId: string, outcome: string): Promise<void> {
  const answer = await post(address, `tasks/${taskId}:signal`, { name: 'approval', value: 'true' })
  assert.equal(answer['outcome'], `SIGNAL_OUTCOME_${outcome}`, taskId)
}

/** Completes the handler's job, whose only step must be its wait. */
async function finishJob(address: string, handler: string, isSignalled: boolean): Promise<void> {
  const job = await startJob(address, handler, level16Home)
  assert.deepEqual(job.steps, [isSignalled ? 'approval COMPLETED true' : 'approval COMPLETED'])
  await job.report('complete')
}

/** Call this a day after the recording. */
export async function finishLevel16(
  address: string,
  requests: readonly ReceivedRequest[],
): Promise<void> {
  await finishJob(address, 'until-tuesday', false)
  await sendSignal(address, 'until-summer', 'DELIVERED')
  await finishJob(address, 'until-summer', true)
  await post(address, 'deadLetters/repaired:redrive')
  await finishJob(address, 'repaired', true)
  await sendSignal(address, 'acted', 'TOO_LATE')
  await finishOverrun(address)
  await finishBackfill(address, requests)
}

/** The recorded lease was in its second period of five minutes. The next one begins after the start. */
async function finishOverrun(address: string): Promise<void> {
  const { leaseToken } = await eventually('the third period of the overrun', async () => {
    const { task } = await ask(address, `GET ${level16Home}/tasks/overruns`)
    const attempt = (task as JsonObject)['inFlightAttempt'] as JsonObject
    const problems = getList(await ask(address, `GET ${level16Home}/problems`), 'problems')
    const overrun = problems.find(({ kind }) => kind === 'PROBLEM_KIND_OVERRUN')
    const grantedMs =
      Date.parse(asString(attempt['deadlineTime'])) - Date.parse(asString(overrun?.['sinceTime']))
    return grantedMs >= 15 * 60_000 ? attempt : `it has been given ${grantedMs} ms`
  })
  await post(address, 'tasks/overruns:complete', { report: { leaseToken } })
  await awaitState(address, 'overruns', 'COMPLETED', level16Home)
}

async function finishBackfill(
  address: string,
  requests: readonly ReceivedRequest[],
): Promise<void> {
  const missed = listYearlyRuns('yearly').filter((taskId) => !taskId.includes('@2025'))
  const listSent = (): string[] =>
    requests.map(({ taskId }) => taskId).filter((taskId) => taskId.startsWith('yearly@'))
  await post(address, 'queues/yearly:resume')
  await eventually('the backfilled runs are sent', async () => {
    return listSent().length >= missed.length || `only these: ${listSent().join(' ')}`
  })
  assert.deepEqual(listSent(), missed)
}

/** Runs a job that waits until a date, and repairs a dead letter with a late signal. */
export async function useLevel16(address: string, stage: string): Promise<void> {
  const late = `${stage}-late`
  for (const { body } of [makeLevel16Task(stage), makeLevel16Task(late)])
    await post(address, 'tasks', body)
  await beginWait(address, stage, { signalUntil: new Date(Date.now() + 86_400_000).toISOString() })
  await sendSignal(address, stage, 'DELIVERED')
  await finishJob(address, stage, true)
  await failAfterTimeout(address, late)
  await awaitState(address, late, 'FAILED', level16Home)
  await sendSignal(address, late, 'DELIVERED')
  await post(address, `deadLetters/${late}:redrive`)
  await finishJob(address, late, true)
}
