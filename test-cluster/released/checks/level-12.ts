// Checks that the data of fill/level-12.ts continues from where it stopped, and that the features
// of that level stay usable during an upgrade. Most of that data shows in no response, but only in
// what happens next.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import {
  level12Home,
  listLevel12Resources,
  makeLevel12Task,
  recordedForm,
} from '../fill/level-12.ts'
import { getList } from '../answers/questions.ts'
import { ask, asString, type JsonObject, write } from '../rest.ts'

export function awaitState(
  address: string,
  taskId: string,
  state: string,
  home: string = level12Home,
): Promise<true> {
  return eventually(`${taskId} is ${state}`, async () => {
    const task = (await ask(address, `GET ${home}/tasks/${taskId}`))['task'] as JsonObject
    return task['state'] === `TASK_STATE_${state}` || JSON.stringify(task)
  })
}

/** Runs a bulk call such as `bulkCancel` to its end, and returns the id of its operation. */
export async function runOperation(
  address: string,
  verb: string,
  body: object,
  home: string = level12Home,
): Promise<string> {
  const options = { requestId: randomUUID() }
  const call = `POST ${home}/tasks:${verb}`
  const { operation } = await write(address, call, { ...body, options })
  const id = asString((operation as JsonObject)['operationId'])
  await eventually(`${verb} ends`, async () => {
    const said = JSON.stringify(await ask(address, `GET /v1/operations/${id}`).catch(String))
    return said.includes('OPERATION_STATE_SUCCEEDED') || said
  })
  return id
}

/** Creates each kind of resource that came with level 12, and undoes a bulk cancel. */
export async function useLevel12(address: string, stage: string): Promise<void> {
  const steps = [...listLevel12Resources(stage), makeLevel12Task(stage, { delay: '1d' })]
  for (const { call, body } of steps)
    await write(address, call, { ...body, requestId: randomUUID() })
  const cancelledBy = await runOperation(address, 'bulkCancel', { filter: { taskIdPrefix: stage } })
  await awaitState(address, stage, 'CANCELLED')
  await runOperation(address, 'uncancel', { cancelledBy })
  await awaitState(address, stage, 'PENDING')
}

export async function undoRecordedCancel(address: string): Promise<void> {
  const operations = getList(await ask(address, 'GET /v1/operations'), 'operations')
  const cancel = operations.find((one) => JSON.stringify(one).includes('marked'))
  await runOperation(address, 'uncancel', { cancelledBy: cancel?.['operationId'] })
  await awaitState(address, 'marked', 'PENDING')
}

/** Both tasks are in their last attempt, so each would fail if its lease had lost a field. */
export async function endRecordedLeases(address: string): Promise<void> {
  const report = async (taskId: string, verb: string, body: object): Promise<void> => {
    const { task } = await ask(address, `GET ${level12Home}/tasks/${taskId}`)
    const { leaseToken } = (task as JsonObject)['inFlightAttempt'] as JsonObject
    const call = `POST ${level12Home}/tasks/${taskId}:${verb}`
    await ask(address, call, { ...body, report: { leaseToken } })
  }
  await report('stopping', 'heartbeat', { leaseTtl: '5s' })
  await report('overtaken', 'fail', { failed: { message: 'it was done already' } })
  await awaitState(address, 'overtaken', 'COMPLETED')
  await awaitState(address, 'stopping', 'READY')
}

/** A worker of the replaced revision returns, and brings its declaration back. */
export async function rollBackDeploy(address: string): Promise<void> {
  const labels = { 'schedd/application': 'blog', 'schedd/revision': '1' }
  const worker = { workerId: 'blog', queues: ['default'], handlers: ['publish'], labels }
  const poll = (more: object): Promise<JsonObject> =>
    ask(address, `POST ${level12Home}/tasks:lease`, { ...worker, ...more })
  await eventually('the replaced declaration is applied', async () => {
    await poll({ maxTasks: -1 })
    const job = JSON.stringify(await ask(address, `GET ${level12Home}/jobs/publish`))
    return job.includes('"attemptTimeout":"100s"') || job
  })
  const [assignment] = getList(await poll({ wait: '20s' }), 'assignments')
  assert.equal(assignment?.['inputForm'], recordedForm)
}
