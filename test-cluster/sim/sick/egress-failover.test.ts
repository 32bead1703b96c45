// Tests attempts that a peer sends for a shard's leader. A failure means that a move repeats a
// request, hides a dead receiver, or gets around a node's configuration.
// Run: slow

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

test('DIVERT-1: a peer delivers a task that has only one attempt', () =>
  play(connectionRefused, slowly, (scene) => assertEnd(scene, 'COMPLETED', 2)))

test('DIVERT-1, SUMMARY-2: the attempt counts once if no node can connect', () =>
  play(connectionRefused, connectionRefused, async (scene) => {
    await assertEnd(scene, 'FAILED', 3)
    const { stats } = await scene.call('GetQueueStats', { queueId: 'default' })
    assert.ok(stats?.failureRate)
    assert.equal(stats.dispatchRate, stats.failureRate)
  }))

test('DIVERT-2: a request that is forbidden, or may have arrived, does not move', async () => {
  const details = { kind: 'BLOCKED', errorType: '', contentType: '', truncated: false } as const
  for (const change of [{ details }, { manner: 'losesAnswer' } as const])
    await play({ ...connectionRefused, ...change }, {}, (scene) => assertEnd(scene, 'FAILED', 1))
})

test('a request is not repeated if the peer restarts', () =>
  play(connectionRefused, slowly, async (scene) => {
    scene.kill(listTries(scene)[1].node)
    await scene.start()
    await assertEnd(scene, 'FAILED', 2)
  }))

test('a lost report is sent again, without a second request', () =>
  play(connectionRefused, { delayMs: 1_500 }, async (scene) => {
    const [own, relayed] = listTries(scene)
    scene.cluster.network.cut(relayed.node, own.node)
    await scene.pass(1)
    scene.cluster.network.healAll()
    await assertEnd(scene, 'COMPLETED', 2)
  }))

/** The host loses all packets, so a try ends unsent at its timeout. */
const silent: SceneAnswer = { ...connectionRefused, manner: 'hangs', outcome: 'FAILED_RETRYABLE' }

test('an at-most-once task is retried if its host is silent for all nodes', async () => {
  const awaitRetry = async (scene: Scene): Promise<void> => {
    await scene.pass(50)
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

test('a peer gives the receiver its whole timeout', () =>
  play(silent, { delayMs: 9_000 }, (scene) => assertEnd(scene, 'COMPLETED', 2), {
    attemptTimeout: { seconds: 10 },
  }))

test('DIVERT-1: a peer delivers if this node gets no token or login', () => {
  const details = {
    kind: 'CONFIGURATION',
    errorType: '',
    contentType: '',
    truncated: false,
  } as const
  return play({ ...connectionRefused, details }, {}, (scene) => assertEnd(scene, 'COMPLETED', 2))
})

test('DIVERT-2: each retry after a timeout comes from another node', () =>
  play(
    { manner: 'hangs' },
    { manner: 'hangs' },
    async (scene) => {
      await assertEnd(scene, 'FAILED', 3)
      assert.equal(new Set(scene.requests().map(({ node }) => node)).size, 3)
    },
    { attemptTimeout: { seconds: 2 }, retryPolicy: { maxAttempts: 3 } },
  ))

test('DIVERT-3: a node does not send what it has offered, if the answers are lost', () =>
  play(
    { manner: 'hangs' },
    slowly,
    async (scene) => {
      const { cluster } =
        scene.cluster.machines[listTries(scene)[0].node - 1]?.process?.node ?? assert.fail()
      const call = cluster.call.bind(cluster)
      cluster.call = async (...given) => {
        const answer = await call(...given)
        if (given[1] === 'offerLease') throw new Error('the answer is lost')
        return answer
      }
      await assertEnd(scene, 'COMPLETED', 2)
    },
    { retryPolicy: { maxAttempts: 2 } },
  ))

test('STEAL-6: a move takes no second token of a rate limit', () =>
  play(connectionRefused, {}, async (scene) => {
    const rateLimit = { maxDispatchesPerSecond: 0.001, maxBurstSize: 1 }
    await scene.call('CreateQueue', { queue: { queueId: 'slow', rateLimit } })
    await scene.createTasks('slow', 2, { queue: 'slow' })
    await scene.pass(20)
    assert.equal(scene.requests('slow').filter(({ manner }) => manner === 'answers').length, 1)
  }))

test('an attempt whose queue has been paused meanwhile waits without cost', () =>
  play({ ...connectionRefused, delayMs: 5_000 }, {}, async (scene) => {
    await scene.call('PauseQueue', { queueId: 'default' })
    await scene.pass(10)
    assert.equal(scene.requests().length, 1)
    await scene.call('ResumeQueue', { queueId: 'default' })
    await assertEnd(scene, 'COMPLETED', 3)
  }))

test('DIVERT-4: a peer relays an attempt whose task would not survive a release', async () => {
  const own = { ...connectionRefused, delayMs: 10_000 }
  const short = { seconds: 5 }
  for (const task of [{ startDeadline: short }, { retryPolicy: { maxAge: short } }])
    await play(own, {}, (scene) => assertEnd(scene, 'COMPLETED', 2), task)
})

test('the leader takes an attempt that its predecessor cannot send', () =>
  play({ ...connectionRefused, delayMs: 8_000 }, {}, async (scene) => {
    const targetNodeId = (listTries(scene)[0].node % 3) + 1
    await scene.call('TransferLeader', { shardId: 1, targetNodeId })
    await assertEnd(scene, 'COMPLETED', 2)
    assert.equal(listTries(scene)[1].node, targetNodeId)
  }))

test('a drained peer sends if no other is left', () =>
  play(connectionRefused, {}, async (scene) => {
    const [own, other] = listTries(scene)
    await scene.call('DrainNode', { nodeId: 6 - own.node - other.node })
    scene.kill(other.node)
    await scene.pass(3)
    await scene.createTasks('last', 1, { retryPolicy: { maxAttempts: 1 } })
    await scene.waitUntil(() => scene.requests('last').some(({ manner }) => manner === 'answers'))
  }))

test('a cancel aborts the request at the peer', () =>
  play(connectionRefused, slowly, async (scene) => {
    const countOpen = (): number =>
      scene.cluster.machines.filter(({ process }) => process?.node?.executor.inFlight !== 0).length
    assert.equal(countOpen(), 1)
    await scene.call('CancelTask', { taskId: 't-0' })
    await scene.pass(0.5)
    assert.equal(countOpen(), 0)
  }))

test('a moved attempt outlasts the stop of the node that gave it away', () =>
  play(connectionRefused, slowly, async (scene) => {
    await scene.cluster.machines[listTries(scene)[0].node - 1]?.process?.stop()
    await assertEnd(scene, 'COMPLETED', 2)
  }))

function failOffers(scene: Scene, error: Error): void {
  for (const { process } of scene.cluster.machines) {
    const { egress } = process?.node?.shards ?? assert.fail()
    egress.answerOffer = () => Promise.reject(error)
  }
}

/** Creates the task `t-0`, whose start deadline is too near for its lease to move. */
function playRelay(
  own: SceneAnswer,
  theirs: SceneAnswer,
  script: (scene: Scene) => Promise<void>,
): Promise<void> {
  let leader = 0
  const answer = (_: string, node: number) => (node === leader ? own : theirs)
  return playScene({ shards: 1, answer }, async (scene) => {
    await scene.pass(5)
    leader = await scene.leaderOf(1)
    const startDeadline = { seconds: 1 }
    await scene.createTasks('t', 1, { startDeadline, retryPolicy: { maxAttempts: 1 } })
    await scene.pass(1)
    await script(scene)
  })
}

test('DIVERT-4: a stop waits for an attempt that a peer relays', () =>
  playRelay(connectionRefused, slowly, async (scene) => {
    await scene.cluster.machines[listTries(scene)[0].node - 1]?.process?.stop()
    await scene.start()
    await assertEnd(scene, 'COMPLETED', 2)
  }))

test('DIVERT-4: the attempt counts if relaying peers fail too, or its lease has no time for them', async () => {
  const refused = connectionRefused
  await playRelay(refused, refused, (scene) => assertEnd(scene, 'FAILED', 3))
  await playRelay(silent, silent, (scene) => assertEnd(scene, 'FAILED', 1))
})

test('DIVERT-2: a relayed request whose connection breaks is not sent again', () =>
  playRelay(connectionRefused, { ...connectionRefused, outcome: 'BROKEN_OFF' }, (scene) =>
    assertEnd(scene, 'FAILED', 2),
  ))

test('a finding names the node whose burst has timed out, but raises no alarm', () =>
  play({ manner: 'hangs' }, {}, async (scene) => {
    await scene.createTasks('burst', 4, { attemptTimeout: { seconds: 2 } })
    await scene.pass(15)
    await scene.createTasks('trial', 1)
    await scene.pass(3)
    const { findings } = await scene.call('GetClusterStatus', {})
    const found = findings.find(({ kind }) => kind === 'FINDING_KIND_HOST_UNREACHABLE')
    assert.deepEqual(
      [found?.nodeId, found?.severity],
      [listTries(scene)[0].node, 'ALERT_SEVERITY_INFO'],
    )
  }))

test('one timeout among answers diverts no other request', () => {
  let count = 0
  const answer = (): SceneAnswer => (count++ === 0 ? { manner: 'hangs' } : {})
  return playScene({ shards: 1, answer }, async (scene) => {
    await scene.pass(5)
    await scene.createTasks('t', 1, { attemptTimeout: { seconds: 1 } })
    for (let at = 0; at < 60; at += 1, await scene.pass(0.2)) await scene.createTasks(`ok${at}`, 1)
    const countSenders = (prefix: string) =>
      new Set(scene.requests(prefix).map(({ node }) => node)).size
    assert.deepEqual([countSenders('t'), countSenders('ok')], [2, 1])
  })
})

test('a peer that answers pings but cannot take a lease holds no task up', async () => {
  const retryPolicy = { maxAttempts: 3 }
  for (const answer of [connectionRefused, { manner: 'hangs' } as const]) {
    await play(answer, answer, async (scene) => {
      const { machines, network } = scene.cluster
      const mute = (listTries(scene)[0].node % 3) + 1
      for (const { id } of machines) {
        network.stalls.set(`${mute} ${id} frames`, 'always')
        network.stalls.set(`${mute} ${id} calls`, 'always')
      }
      await scene.pass(10)
      await scene.createTasks('next', 1, { retryPolicy, attemptTimeout: { seconds: 1 } })
      await scene.pass(40)
      const { task } = await scene.call('GetTask', { taskId: 'next-0' })
      assert.equal(task?.state, 'TASK_STATE_FAILED')
    })
  }
})

test('a retry stays here if no offer gets an answer', () =>
  play(
    { manner: 'hangs' },
    {},
    async (scene) => {
      failOffers(scene, new Error('the peer has no route to the leader'))
      await assertEnd(scene, 'FAILED', 2)
    },
    { attemptTimeout: { seconds: 2 }, retryPolicy: { maxAttempts: 2 } },
  ))

test('ATTEMPT-2: a broken connection counts as sent if its task becomes at-most-once', () =>
  play(
    { ...connectionRefused, outcome: 'BROKEN_OFF' },
    {},
    async (scene) => {
      const deliveryGuarantee = 'DELIVERY_GUARANTEE_AT_MOST_ONCE'
      await scene.call('UpdateTask', { task: { taskId: 't-0', deliveryGuarantee } })
      await assertEnd(scene, 'FAILED', 1)
    },
    { retryPolicy: { minBackoff: { seconds: 10 } } },
  ))
