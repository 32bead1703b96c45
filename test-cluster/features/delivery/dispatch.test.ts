// Tests, in virtual time, how attempts are spread over nodes and connections. A failure means that
// a busy leader, a bad host or a hidden cap makes tasks late, or that a death repeats too much.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { staleConnectionType } from '#engine/delivery/failures'
import { queuedHostsMax } from '#engine/delivery/handshake-backlog'
import { toTimestamp } from '#engine/kernel/wire-time'
import {
  connectionRefused,
  countMostOpen,
  playScene,
  type Scene,
  type SceneOptions,
  type SceneRequest,
  webhookTo,
} from '#test-cluster/sim/scene'

const slots = 4
/** There is one shard, so that the other nodes have work only if they take it from its leader. */
const stealing: SceneOptions = {
  shards: 1,
  webhook: { concurrency: slots },
  answer: () => ({ delayMs: 15_000 }),
}

/** Gives each task its own host, because a single slow host may not use all slots. */
async function startSlowTasks(scene: Scene, count: number): Promise<SceneRequest[]> {
  await scene.createTasks('t', count, (at) => webhookTo(`h${at}`))
  return await scene.awaitArrivals('t', count)
}

function computeDelayMs(requests: readonly SceneRequest[], quantile: number): number {
  const delaysMs = requests.map(({ fromMs, scheduledMs }) => fromMs - scheduledMs)
  return delaysMs.sort((a, b) => a - b)[Math.floor(requests.length * quantile)] ?? Infinity
}

async function explain(scene: Scene, taskId: string): Promise<string> {
  const { explanations } = await scene.call('ExplainTask', { taskId })
  return explanations.map(({ code, message }) => `${code} ${message}`).join('\n')
}

for (const event of ['the leader dies', 'another node dies', 'the leadership moves'] as const) {
  test(`all nodes run a shard's tasks, and when ${event} only a dead node's attempts are repeated`, () =>
    playScene(stealing, async (scene) => {
      const running = await startSlowTasks(scene, 3 * slots)
      assert.equal(countMostOpen(running), 3 * slots)
      const leader = await scene.leaderOf(1)
      const other = (leader % 3) + 1
      const dead = {
        'the leader dies': leader,
        'another node dies': other,
        'the leadership moves': 0,
      }[event]
      if (dead === 0) await scene.call('TransferLeader', { shardId: 1, targetNodeId: other })
      else scene.kill(dead)
      await scene.pass(45)
      for (const { taskId, node, token } of running) {
        assert.equal((await scene.call('GetTask', { taskId })).task?.state, 'TASK_STATE_COMPLETED')
        const repeats = scene
          .requests()
          .filter((one) => one.taskId === taskId)
          .slice(1)
        assert.deepEqual(
          repeats.map((one) => [one.attempt, one.token > token]),
          node === dead ? [[2, true]] : [],
        )
      }
    }))
}

test('a node without a replica runs attempts, and cuts off one that is cancelled', () =>
  playScene({ ...stealing, nodes: 4, replicationFactor: 3 }, async (scene) => {
    const running = await startSlowTasks(scene, 4 * slots)
    const holders = (await scene.call('GetShardMap', {})).shardMap?.routes[0]?.replicaNodeIds ?? []
    const { taskId, node: nodeId } =
      running.find(({ node }) => !holders.includes(node)) ?? assert.fail()
    assert.equal((await scene.call('GetNode', { nodeId })).node?.attemptCount, slots)
    await scene.call('CancelTask', { taskId })
    await scene.pass(5)
    assert.equal((await scene.call('GetNode', { nodeId })).node?.attemptCount, slots - 1)
  }))

test('a dead host and a hanging one do not delay the other hosts', () => {
  const options: SceneOptions = {
    webhook: { concurrency: 32, connectionsPerOrigin: 8 },
    answer: (url) => {
      if (url.includes('hangs')) return { manner: 'hangs' }
      return url.includes('dead') ? connectionRefused : {}
    },
  }
  return playScene(options, async (scene) => {
    // Each bad host has far more tasks than all nodes have slots.
    for (const host of ['hangs', 'dead']) await scene.createTasks(host, 400, webhookTo(host))
    await scene.createTasks('good', 200, (at) => ({
      ...webhookTo(`h${at % 98}`),
      scheduleTime: toTimestamp(scene.nowMs + at * 20),
    }))
    const delayMs = computeDelayMs(await scene.awaitArrivals('good', 200), 0.95)
    assert.ok(delayMs < 100, `p95 ${delayMs} ms`)
    const { stats } = await scene.call('GetQueueStats', { queueId: 'default' })
    assert.ok(stats?.hostDelays.some(({ host }) => host === 'https://hangs.example'))
    assert.match(await explain(scene, 'hangs-399'), /^(CIRCUIT_OPEN|HOST_BUSY) .*hangs\.example/m)
  })
})

const host = 'https://app.example'

test("a backlog names its host's connection limit, which can be raised and reset at once", () =>
  playScene({ nodes: 1, answer: () => ({ delayMs: 4_000 }) }, async (scene) => {
    const findLate = async () =>
      (await scene.forecast()).latePeriods.find(({ taskCount }) => taskCount === '1500')
    await scene.createTasks('tonight', 1_500, {
      scheduleTime: toTimestamp(scene.nowMs + 3_600_000),
    })
    await scene.createTasks('now', 3_000)
    await scene.createTasks('last', 1)
    assert.equal(countMostOpen(await scene.awaitArrivals('now', 192)), 64)
    assert.match(
      await explain(scene, 'last-0'),
      /HOST_BUSY .* allows 64, good for 16 a second.*connectionsPerOrigin/,
    )
    assert.partialDeepStrictEqual(await findLate(), {
      cause: 'FORECAST_BASIS_CONCURRENCY_LIMIT',
      host,
      rate: 16,
    })

    await scene.call('SetHostLimit', { host, connections: { maxPerNode: 1_000 } })
    await scene.waitUntil(() => countMostOpen(scene.requests()) === 1_000)
    await scene.createTasks('later', 1)
    await scene.pass(0.5)
    assert.match(await explain(scene, 'later-0'), /allows 1000.*own limit/)
    await scene.waitUntil(async () => (await findLate()) === undefined)
    await scene.awaitArrivals('now', 3_000)

    await scene.call('SetHostLimit', { host })
    await scene.createTasks('after', 128)
    assert.equal(countMostOpen(await scene.awaitArrivals('after', 128)), 64)
  }))

test('an adaptive connection limit grows on every node, outlives one, and shrinks on 429', () => {
  let isOverloaded = (): boolean => false
  const options: SceneOptions = {
    webhook: { connectionsPerOrigin: 4 },
    answer: () =>
      isOverloaded() ? { outcome: 'THROTTLED', status: 429, delayMs: 1 } : { delayMs: 600 },
  }
  return playScene(options, async (scene) => {
    const readLimit = async (): Promise<number> =>
      (await scene.call('ListReceivers', {})).receivers[0]?.allowedConnections ?? 0
    await scene.call('SetHostLimit', { host, connections: { adaptive: true, maxPerNode: 20 } })
    await scene.createTasks('t', 2_000)
    await scene.waitUntil(() => countMostOpen(scene.requests()) >= 60)
    scene.kill(1)
    await scene.waitUntil(async () => (await readLimit()) === 20)
    assert.equal(countMostOpen(scene.requests()), 60)
    isOverloaded = () => scene.requests().filter(({ untilMs }) => untilMs > scene.nowMs).length >= 8
    await scene.waitUntil(() => readLimit().then((limit) => limit > 0 && limit <= 8))
  })
})

const burstCount = 16_000
/** This is the rate of 200,000 tasks in 30 seconds. */
const perSecondMin = 6_667
const bursts = [
  { name: 'eight hosts in turn', hostOf: (at: number) => at % 8 },
  {
    name: 'eight hosts, one after the other',
    hostOf: (at: number) => Math.floor((8 * at) / burstCount),
  },
  { name: 'one host with an adaptive limit', hostOf: () => 0, connections: { adaptive: true } },
]

for (const { name, hostOf, connections = null } of bursts) {
  test(`three nodes with default settings keep up with a burst to slow receivers: ${name}`, (t) =>
    playScene({ answer: () => ({ delayMs: 100 }) }, async (scene) => {
      const scheduleTime = toTimestamp(scene.nowMs + 15_000)
      await scene.call('SetHostLimit', { host: 'https://h0.example', connections })
      await scene.createTasks('t', burstCount, (at) => ({
        taskId: `t-${1_000_000 + at}`,
        scheduleTime,
        ...webhookTo(`h${hostOf(at)}`),
      }))
      const delayMs = computeDelayMs(await scene.awaitArrivals('t', burstCount), 0.99)
      t.diagnostic(`p99 ${delayMs} ms`)
      assert.ok(delayMs <= (1_000 * burstCount) / perSecondMin, `p99 ${delayMs} ms`)
    }))
}

/** Sixteen shards share a node that needs 20 s to connect to 1,000 hosts. */
const coldStart: SceneOptions = { nodes: 1, handshakeMs: 20, webhook: { concurrency: 2_048 } }
const queueMs = 20 * queuedHostsMax
const toColdHost = (at: number) => webhookTo(`h${at % 1_000}`)

for (const limits of [
  {},
  { defaultKeyLimit: { maxConcurrentDispatches: 8 } },
  { rateLimit: { maxConcurrentDispatches: 900 } },
]) {
  test(`handshakes hold up only the tasks that need one: ${JSON.stringify(limits)} (REUSE-8)`, () =>
    playScene(coldStart, async (scene) => {
      await scene.call('CreateQueue', { queue: { queueId: 'q', ...limits } })
      await scene.createTasks('first', 1)
      const fromMs = scene.nowMs
      await scene.createTasks('cold', 2_000, (at) => ({
        ...toColdHost(at),
        queue: 'q',
        concurrencyKey: `k${at % 1_000}`,
      }))
      await scene.pass(2)
      const inFlight = scene.cluster.machines[0]?.process?.node?.executor.inFlight ?? Infinity
      assert.ok(inFlight <= 2 * queuedHostsMax, `${inFlight} attempts hold slots`)
      const laterMs = scene.nowMs
      await scene.createTasks('warm', 1)
      await scene.createTasks('urgent', 1, { ...webhookTo('urgent'), queue: 'q', priority: 9 })
      await scene.createTasks('other', 1, webhookTo('other'))
      const cold = await scene.awaitArrivals('cold', 2_000)
      for (const [name, delayMsMax] of Object.entries({
        warm: 200,
        urgent: queueMs + 500,
        other: 2 * queueMs,
      })) {
        const delayMs = (scene.requests(name)[0]?.fromMs ?? Infinity) - laterMs
        assert.ok(delayMs < delayMsMax, `${name} took ${delayMs} ms`)
      }
      assert.ok(scene.nowMs - fromMs < 22_000, `the cold start took ${scene.nowMs - fromMs} ms`)
      if ('rateLimit' in limits) return
      for (const [url, [one, two]] of Map.groupBy(cold, ({ url }) => url))
        assert.ok(one && two && two.fromMs - one.fromMs < 500, `${url} waited although it was warm`)
    }))
}

test('an explanation names the wait for a handshake (REUSE-8)', () =>
  playScene({ ...coldStart, shards: 1 }, async (scene) => {
    await scene.createTasks('t', 2 * queuedHostsMax, toColdHost)
    await scene.createTasks('last', 1)
    await scene.pass(0.5)
    const { explanations } = await scene.call('ExplainTask', { taskId: 'last-0' })
    assert.equal(explanations[1]?.code, 'HANDSHAKE')
  }))

test('tasks that wait for a handshake obey a pause and a cancel, and outlast failovers (REUSE-8)', () =>
  playScene({ ...coldStart, nodes: 3, handshakeMs: 50 }, async (scene) => {
    await scene.createTasks('t', 1_000, toColdHost)
    await scene.pass(0.5)
    await scene.createTasks('cancelled', 1)
    await scene.call('CancelTask', { taskId: 'cancelled-0' })
    await scene.call('PauseQueue', { queueId: 'default' })
    await scene.pass(25)
    assert.ok(scene.requests().length < 4 * queuedHostsMax)
    await scene.call('ResumeQueue', { queueId: 'default' })
    await scene.createTasks('t2', 600, (at) => webhookTo(`late${at}`))
    await scene.killEachNode()
    await scene.awaitArrivals('t', 1_600)
    assert.deepEqual(scene.requests('cancelled'), [])
  }))

test("idle nodes take over the tasks that wait for their leader's handshakes (LEADER-8)", () =>
  playScene({ ...coldStart, nodes: 3, shards: 1 }, async (scene) => {
    await scene.createTasks('t', 1_000, toColdHost)
    const requests = await scene.awaitArrivals('t', 1_000)
    const counts = [1, 2, 3].map((id) => requests.filter(({ node }) => node === id).length)
    assert.ok(Math.min(...counts) > 200, `the nodes sent ${counts.join(', ')}`)
  }))

test('stale connections are retried at once on the same node (REUSE-5)', () => {
  const seen = new Set<string>()
  const details = {
    kind: 'CONNECT',
    errorType: staleConnectionType,
    contentType: '',
    truncated: false,
  } as const
  const answer: SceneOptions['answer'] = (url) =>
    seen.size < seen.add(url).size ? { outcome: 'BROKEN_OFF', status: 0, details } : {}
  return playScene({ answer }, async (scene) => {
    await scene.pass(10)
    await scene.createTasks('t', 60, (at) => webhookTo('app', `${at}`))
    await scene.createTasks('once', 1, { deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE' })
    const retryPolicy = { maxAttempts: 2 }
    await scene.createTasks('last', 1, { ...webhookTo('app', 'last'), retryPolicy })
    await scene.pass(0.4)
    assert.deepEqual([scene.requests('t').length, scene.requests('once').length], [120, 1])
    assert.equal(scene.requests('last').length, 1, 'a last attempt keeps its backoff')
    for (const [one, two] of Map.groupBy(scene.requests('t'), ({ url }) => url).values())
      assert.deepEqual([two?.attempt, two?.node], [2, one?.node])
  })
})

for (const connectAhead of [true, false]) {
  const options = { nodes: 1, shards: 1, idleConnectionsMax: 1_000, webhook: { connectAhead } }
  test(`a node obeys webhook.connectAhead: ${connectAhead}`, () =>
    playScene(options, async (scene) => {
      const scheduleTime = toTimestamp(scene.nowMs + 20_000)
      await scene.createTasks('t', 150, (at) => ({ ...webhookTo(`h${at}`), scheduleTime }))
      await scene.awaitArrivals('t', 150)
      assert.equal(scene.urlsConnectedAhead.length, connectAhead ? 150 : 0)
      await scene.pass(3)
      if (connectAhead) assert.equal(scene.urlsGivenUp.length, 150, 'REUSE-13')
    }))
}
