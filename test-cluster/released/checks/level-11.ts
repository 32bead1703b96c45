// Checks that the jobs and schedules in a release's recorded data (fill/level-11.ts) continue from
// where they stopped. Call the checks a day after the recording.

import assert from 'node:assert/strict'
import type { ReceivedRequest } from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { announceWorker, enqueueOnce, level11Home, listWeekendRuns } from '../fill/level-11.ts'
import { ask, asString, type JsonObject } from '../rest.ts'

export async function finishDeploy(address: string): Promise<void> {
  const worker = announceWorker(2)
  await eventually('the waiting declaration is applied', async () => {
    await ask(address, worker.call, worker.body)
    const job = JSON.stringify(await ask(address, `GET ${level11Home}/jobs/mail`))
    return job.includes('"attemptTimeout":"200s"') || job
  })
  for (const handler of ['mail', 'invoice']) {
    const { call, body } = enqueueOnce(handler)
    const task = (await ask(address, call, body))['task'] as JsonObject
    assert.deepEqual(task['target'], { worker: { handler } })
    assert.match(asString(task['createTime']), /^2027-03-26/, 'the dedupe window is still open')
  }
}

export async function finishWaitingRuns(
  address: string,
  requests: readonly ReceivedRequest[],
): Promise<void> {
  const listSent = (scheduleId: string): string[] =>
    requests.map(({ taskId }) => taskId).filter((taskId) => taskId.startsWith(`${scheduleId}@`))
  for (const id of ['redriven', 'owed']) {
    await ask(address, `POST ${level11Home}/queues/${id}:resume`, {})
    await eventually(`the ${id} runs are sent`, async () => listSent(id).length >= 2 || 'not both')
    assert.deepEqual(listSent(id), listWeekendRuns(id))
  }
  assert.deepEqual(listSent('moved'), [])
}
