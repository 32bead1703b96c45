// Tests moved leases beside connection limits, rate limits and slow receivers. A failure means that
// a move strands a task, floods a receiver, or gets a healthy node blamed.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shardOf } from '#proto'
import { connectionRefused, playScene, type Scene, type SceneAnswer, webhookTo } from '../scene.ts'

const host = 'https://app.example'
const oneAttempt = { retryPolicy: { maxAttempts: 1 } }

/** `answer` gets each request's path, and node 1 is the one with trouble. */
function play(
  shards: number,
  answer: (path: string, node: number, scene: Scene) => SceneAnswer,
  script: (scene: Scene) => Promise<void>,
): Promise<void> {
  let current: Scene
  const route = (url: string, node: number) => answer(url.slice(host.length + 1), node, current)
  return playScene({ shards, answer: route }, async (scene) => {
    current = scene
    await scene.pass(10)
    await scene.call('TransferLeader', { shardId: 1, targetNodeId: 1 })
    await script(scene)
  })
}

const listAnswered = (scene: Scene, prefix: string) =>
  scene.requests(prefix).filter(({ manner }) => manner === 'answers')

/** Gives each of these peers a job that holds its only connection for a minute. */
async function occupy(scene: Scene, peers: readonly number[]): Promise<void> {
  await scene.call('SetHostLimit', { host, connections: { maxPerNode: 1 } })
  for (const id of [2, 3]) await scene.call('TransferLeader', { shardId: id, targetNodeId: id })
  await scene.pass(1)
  const long = { ...webhookTo('app', 'long'), attemptTimeout: { seconds: 90 } }
  for (const peer of peers)
    await scene.createTasks('long', 1, { ...long, taskId: findId('long', peer) })
  await scene.awaitArrivals('long', peers.length)
}

/** Returns an id in one of three shards, which `occupy` gives to the node with the same number. */
function findId(prefix: string, shard: number): string {
  const ids = Array.from({ length: 50 }, (_, at) => `${prefix}-${at}`)
  return ids.find((id) => shardOf('default', id, 3) === shard) ?? assert.fail()
}

const failOnFirstNode = (failure: SceneAnswer) => (path: string, node: number) => {
  if (path === 'long') return { delayMs: 60_000 }
  return path === 'hard' && node === 1 ? failure : {}
}
const hard = { ...webhookTo('app', 'hard'), attemptTimeout: { seconds: 2 } }

test('DIVERT-5: a retry passes busy peers', async () => {
  for (const [sender, ...busy] of [
    [3, 2],
    [1, 2, 3],
  ]) {
    await play(3, failOnFirstNode({ manner: 'hangs' }), async (scene) => {
      await occupy(scene, busy)
      await scene.createTasks('t', 1, { ...hard, taskId: findId('t', 1) })
      await scene.pass(5)
      assert.equal(scene.requests('t')[1]?.node, sender)
    })
  }
})

test('DIVERT-5: busy peers cost an unsent task no attempt', () =>
  play(3, failOnFirstNode(connectionRefused), async (scene) => {
    await occupy(scene, [2, 3])
    const patient = { ...hard, ...oneAttempt, attemptTimeout: { seconds: 90 } }
    await scene.createTasks('t', 1, { ...patient, taskId: findId('t', 1) })
    await scene.waitUntil(() => listAnswered(scene, 't').length === 1)
  }))

test('DIVERT-2: a retry that a peer gives back unsent stays on its node', () =>
  play(
    1,
    (_, node) => (node === 1 ? { manner: 'hangs' } : { outcome: 'NOT_SENT', status: 0 }),
    async (scene) => {
      await scene.createTasks('t', 1, { ...hard, retryPolicy: { maxAttempts: 2 } })
      await scene.pass(10)
      assert.deepEqual(
        scene.requests().map(({ node }) => node),
        [1, 2, 1],
      )
    },
  ))

test("the peers' own backlogs do not starve a node that cannot send", () =>
  play(
    16,
    (_, node) => (node === 1 ? connectionRefused : { delayMs: 500 }),
    async (scene) => {
      await scene.call('SetHostLimit', { host, connections: { maxPerNode: 2 } })
      await scene.createTasks('early', 30, oneAttempt)
      await scene.createTasks('later', 600, oneAttempt)
      await scene.pass(20)
      assert.equal(listAnswered(scene, 'early').length, 30)
    },
  ))

/** All attempts that wait for one name lookup fail together, every eight seconds. */
const failTogether = (scene: Scene) => ({
  ...connectionRefused,
  delayMs: 8_000 - (scene.nowMs % 8_000),
})

async function limitRate(scene: Scene): Promise<void> {
  await scene.call('SetHostLimit', { host, limit: { maxDispatchesPerSecond: 5, maxBurstSize: 1 } })
  await scene.pass((8_000 - (scene.nowMs % 8_000)) / 1_000)
}

for (const { name, shards = 1, sick = [1], delayMs = 10, task = {}, most = 8 } of [
  { name: 'one shard' },
  { name: 'two sick nodes and sixteen shards', shards: 16, sick: [1, 2], most: 9 },
  { name: 'slow jobs', delayMs: 100_000, task: { attemptTimeout: { seconds: 200 } } },
  { name: 'start deadlines', task: { startDeadline: { seconds: 14 } }, most: 12 },
]) {
  test(`DIVERT-6: attempts that fail together arrive apart, with ${name}`, () =>
    play(
      shards,
      (_, node, scene) => (sick.includes(node) ? failTogether(scene) : { delayMs }),
      async (scene) => {
        await limitRate(scene)
        await scene.createTasks('t', 60, { ...oneAttempt, ...task })
        await scene.pass(40)
        const times = listAnswered(scene, 't').map(({ fromMs }) => fromMs)
        const counts = times.map(
          (from) => times.filter((ms) => ms >= from && ms < from + 1_000).length,
        )
        assert.equal(times.length, 60)
        assert.ok(Math.max(...counts) <= most, `${Math.max(...counts)} requests in one second`)
      },
    ))
}

test('DIVERT-6: attempts with a rate limit still count if no node can send them', () =>
  play(
    1,
    (_path, _node, scene) => failTogether(scene),
    async (scene) => {
      await limitRate(scene)
      await scene.createTasks('t', 4, oneAttempt)
      // Each node tries for eight seconds, and the first once more when both peers refuse.
      await scene.pass(4 * 8 + 2)
      const { tasks } = await scene.call('ListTasks', {})
      assert.deepEqual(
        tasks.map(({ state }) => state),
        Array(4).fill('TASK_STATE_FAILED'),
      )
    },
  ))

test('DIVERT-6: a task that needs a new token of a fast rate keeps that of a slow one', () =>
  play(
    1,
    (_, node, scene) => (node === 1 ? failTogether(scene) : {}),
    async (scene) => {
      const rateLimit = { maxDispatchesPerSecond: 0.001, maxBurstSize: 11 }
      await scene.call('CreateQueue', { queue: { queueId: 'daily', rateLimit } })
      await limitRate(scene)
      await scene.createTasks('t', 10, { queue: 'daily' })
      await scene.waitUntil(() => listAnswered(scene, 't').length === 10)
    },
  ))

/** Runs a job six times, and returns all that was said about routes meanwhile. */
async function collectBlame(scene: Scene, tasksPerRun: number): Promise<string> {
  let blame = ''
  for (let run = 0; run < 6; run += 1) {
    const fields = (at: number) => ({ ...hard, ...webhookTo('app', `run${run}-${at}`) })
    await scene.createTasks(`run${run}`, tasksPerRun, fields)
    await scene.pass(45)
    const { findings } = await scene.call('GetClusterStatus', {})
    for (const { kind, nodeId, severity } of findings)
      if (kind === 'FINDING_KIND_HOST_UNREACHABLE') blame += `${nodeId} ${severity}\n`
  }
  return blame
}

test('DIVERT-7: a receiver that answers only retries gets no node blamed', async () => {
  for (const tasksPerRun of [1, 4]) {
    await play(
      1,
      (path, _, scene) => (scene.requests(path).length === 0 ? { manner: 'hangs' } : {}),
      async (scene) => assert.equal(await collectBlame(scene, tasksPerRun), ''),
    )
  }
})

test('DIVERT-7: a node that alone gets no answers is blamed, even for a rare job', () =>
  play(
    1,
    (_, node) => (node === 1 ? { manner: 'hangs' } : {}),
    async (scene) => assert.match(await collectBlame(scene, 1), /^1 ALERT_SEVERITY_WARNING/m),
  ))
