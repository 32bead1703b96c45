// Checks that the groups and digests in a release's recorded data (fill/level-10.ts) continue from
// where they stopped.

import assert from 'node:assert/strict'
import type { ReceivedRequest } from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { collectEvent, level10Home, makeChild } from '../fill/level-10.ts'
import { webhook } from '../fill/step.ts'
import { getList } from '../answers/questions.ts'
import { ask, type JsonObject, asString } from '../rest.ts'

/** Call this before the open digest is due. It repeats a recorded event, and adds a new one. */
export async function extendDigest(address: string): Promise<void> {
  for (const { call, body } of [collectEvent('open', 2), collectEvent('open', 3)]) {
    await ask(address, call, body)
  }
}

/** Call this a day after the recording. `digests` lists the events that each digest must have. */
export async function finishGroupsAndDigest(
  address: string,
  requests: readonly ReceivedRequest[],
  digests: readonly (readonly number[])[],
): Promise<void> {
  const post = (path: string, body: object) => ask(address, `POST ${level10Home}/${path}`, body)
  await post('tasks/group-open:addChildren', { children: [makeChild('late')], seal: true })
  const children = await ask(address, `GET ${level10Home}/tasks?filter.parentId=group-failed`)
  const broken = getList(children, 'tasks').find(
    ({ parent }) => (parent as JsonObject)['name'] === 'broken',
  )
  const brokenId = encodeURIComponent(asString(broken?.['taskId']))
  await post(`deadLetters/${brokenId}:redrive`, { overrides: { target: webhook('ok') } })
  for (const id of ['group-waiting', 'group-open', 'group-failed', 'fans-out', 'listed-waits']) {
    await eventually(`${id} is completed`, async () => {
      const { task } = await ask(address, `GET ${level10Home}/tasks/${id}`)
      const state = asString((task as JsonObject)['state'])
      return state === 'TASK_STATE_COMPLETED' || state
    })
  }

  const listSent = (bodies: readonly string[]): string[] =>
    requests.map(({ body }) => body.toString()).filter((body) => bodies.includes(body))
  const payloads = digests.map((events) => JSON.stringify(events.map((open) => ({ open }))))
  await eventually('the digests are sent', async () => {
    const sent = requests
      .map(({ body }) => body.toString())
      .filter((body) => body.includes('"open"'))
    return payloads.every((payload) => sent.includes(payload)) || `only these: ${sent.join(' ')}`
  })
  const sequences = [
    ['transform', 'load', 'group-waiting'],
    ['late', 'group-open'],
    ['broken', 'dependent', 'group-failed'],
    ['page'],
    ...payloads.map((payload) => [payload]),
  ]
  for (const sequence of sequences) assert.deepEqual(listSent(sequence), sequence)
  const endedOrWaiting = ['extract', 'early', 'cleanup', 'unwanted', 'inner', 'group-nested']
  assert.deepEqual(listSent(endedOrWaiting), [])
}
