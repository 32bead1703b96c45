// Tests attempts that a peer sends for a shard's leader. A failure means that a detour repeats a
// request, hides a dead receiver, or gets around a node's configuration.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  connectionRefused,
  playScene,
  type Scene,
  type SceneAnswer,
  type SceneRequest,
} from '../scene.ts'

/** The leader of the only shard gets `own` from the receiver, and its peers get `theirs`. */
function play(
  own: SceneAnswer,
  theirs: SceneAnswer,
  script: (scene: Scene) => Promise<void>,
  task: object = {},
): Promise<void> {
  let leader = 0
  return playScene(
    { shards: 1, answer: (_, node) => (node === leader ? own : theirs) },
    async (scene) => {
      await scene.pass(5)
      leader = await scene.leaderOf(1)
      await scene.createTasks('t', 1, { retryPolicy: { maxAttempts: 1 }, ...task })
      await scene.pass(1)
      await script(scene)
    },
  )
}

async function assertEnd(scene: Scene, state: string, tryCount: number): Promise<void> {
  const read = async () => (await scene.call('GetTask', { taskId: 't-0' })).task
  await scene.waitUntil(async () => (await read())?.endTime !== null)
  assert.deepEqual(
    [(await read())?.state, scene.requests().length],
    [`TASK_STATE_${state}`, tryCount],
  )
}

const listTries = (scene: Scene) => scene.requests() as [SceneRequest, SceneRequest]
const slowly = { delayMs: 20_000 }

test('DETOUR-1: a peer delivers a task that has only one attempt', () =>
  play(connectionRefused, slowly, (scene) => assertEnd(scene, 'COMPLETED', 2)))

test('DETOUR-1: the attempt counts if no node can connect', () =>
  play(connectionRefused, connectionRefused, (scene) => assertEnd(scene, 'FAILED', 3)))

test('DETOUR-2: a request that is forbidden, or may have arrived, takes no detour', async () => {
  const details = { kind: 'BLOCKED', errorType: '', contentType: '', truncated: false } as const
  for (const change of [{ details }, { manner: 'losesAnswer' } as const])
    await play({ ...connectionRefused, ...change }, {}, (scene) => assertEnd(scene, 'FAILED', 1))
})

test('DETOUR-4: a request is not repeated if the peer restarts', () =>
  play(connectionRefused, slowly, async (scene) => {
    scene.kill(listTries(scene)[1].node)
    await scene.start()
    await assertEnd(scene, 'FAILED', 2)
  }))

test('DETOUR-4: a lost report is fetched again, without a second request', () =>
  play(connectionRefused, { delayMs: 1_500 }, async (scene) => {
    const [own, relayed] = listTries(scene)
    scene.cluster.network.cut(relayed.node, own.node)
    await scene.pass(1)
    scene.cluster.network.healAll()
    await assertEnd(scene, 'COMPLETED', 2)
  }))

/** The host loses all packets, so a try ends unsent at its timeout. */
const silent: SceneAnswer = { ...connectionRefused, manner: 'hangs', outcome: 'FAILED_RETRYABLE' }

test('DETOUR-5: an at-most-once task is retried if its host is silent for all nodes', async () => {
  const awaitRetry = async (scene: Scene): Promise<void> => {
    await scene.pass(30)
    const { task } = await scene.call('GetTask', { taskId: 't-0' })
    assert.equal(task?.state, 'TASK_STATE_RETRYING')
  }
  for (const seconds of [5, 10, 15]) {
    await play(silent, silent, awaitRetry, {
      deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
      attemptTimeout: { seconds },
      retryPolicy: { minBackoff: { seconds: 600 } },
    })
  }
})

test('DETOUR-5: after a try with a shortened timeout, the peer gets a whole one', () =>
  play(
    silent,
    { manner: 'hangs' },
    async (scene) => {
      await assertEnd(scene, 'FAILED', 3)
      const seconds = scene.requests().map((one) => Math.round((one.untilMs - one.fromMs) / 1_000))
      assert.deepEqual(seconds, [10, 3, 10])
    },
    { attemptTimeout: { seconds: 10 }, retryPolicy: { maxAttempts: 2 } },
  ))

test('a cancel aborts the request at the peer', () =>
  play(connectionRefused, slowly, async (scene) => {
    const countOpen = (): number =>
      scene.cluster.machines.filter(({ process }) => process?.node?.executor.inFlight !== 0).length
    assert.equal(countOpen(), 2)
    await scene.call('CancelTask', { taskId: 't-0' })
    await scene.pass(0.5)
    assert.equal(countOpen(), 0)
  }))

test('a node that stops waits for the attempts that its peers send', () =>
  play(connectionRefused, slowly, async (scene) => {
    await scene.cluster.machines[listTries(scene)[0].node - 1]?.process?.stop()
    await assertEnd(scene, 'COMPLETED', 2)
  }))
