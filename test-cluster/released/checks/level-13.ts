// Checks that the data of fill/level-13.ts continues from where it stopped, and that the features
// of that level stay usable during an upgrade.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { jitteredRun, level13Home, makeLevel13Schedule, makeLevel13Task } from '../fill/level-13.ts'
import { awaitState, runOperation } from './level-12.ts'
import { getList } from '../answers/questions.ts'
import { ask, asString, type JsonObject, write } from '../rest.ts'
import { lease } from '../executors/work.ts'

export async function listCopyStates(address: string, original: string): Promise<string[]> {
  return getList(await ask(address, `GET ${level13Home}/tasks`), 'tasks')
    .filter(({ labels }) => (labels as JsonObject | undefined)?.['schedd/rerun-of'] === original)
    .map(({ state }) => asString(state).replace('TASK_STATE_', ''))
}

/** Call this a day after the recording. The slow queue's next token is still days away. */
export async function finishLevel13(address: string): Promise<void> {
  await awaitState(address, jitteredRun, 'COMPLETED', level13Home)
  await awaitState(address, 'renewed', 'COMPLETED', level13Home)
  await ask(address, `POST ${level13Home}/schedules/withdrawn:resume`, { catchUp: true })
  await awaitState(address, jitteredRun.replace('jittered', 'withdrawn'), 'COMPLETED', level13Home)
  await awaitState(address, 'lacks-token', 'READY', level13Home)
}

/** Changes a policy, renews a key, and reruns a dead letter that it finds by its payload. */
export async function useLevel13(address: string, stage: string): Promise<void> {
  const send = (call: string, body = {}) =>
    write(address, call, { ...body, requestId: randomUUID() })
  for (const { call, body } of [makeLevel13Schedule(stage), makeLevel13Task(stage)])
    await send(call, body)
  const path = `${level13Home}/tasks/${stage}`
  const filter = { payload: { fields: [`order=${stage}`] } }
  await runOperation(address, 'bulkUpdatePolicy', { filter, attemptTimeout: '77s' }, level13Home)
  const update = { task: { priority: 7 }, updateMask: 'priority', newIdempotencyKey: true }
  assert.partialDeepStrictEqual(await send(`PATCH ${path}`, update), {
    task: { attemptTimeout: '77s' },
  })
  const leaseToken = await lease(address, level13Home, { workerId: stage, handlers: [stage] })
  await send(`POST ${path}:fail`, { report: { leaseToken }, failed: { message: 'declined' } })
  await runOperation(address, 'bulkRerun', { filter }, level13Home)
  assert.equal((await listCopyStates(address, stage)).length, 1)
}
