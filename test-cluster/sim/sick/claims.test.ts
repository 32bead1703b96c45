// Tests what a cluster says about its own health. A failure means that an operator who believes it
// causes an outage, or that it raises a false alarm.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { listSeeds } from '#seeds'
import { playScene, type Scene } from '../scene.ts'
import { actions, nodeFaults, playPair } from './claims.ts'
import { sickParts } from './sick-parts.ts'
import { countLed, withSickRun } from './sick-run.ts'

const timing = { tickMs: 50, electionTicks: 20, heartbeatTicks: 4 }

const getNode = (scene: Scene, id: number) =>
  scene.cluster.machines[id - 1]?.process?.node ?? assert.fail(`node ${id} is down`)

async function listObstacles(scene: Scene): Promise<string[]> {
  const { findings } = await scene.call('GetClusterStatus', {})
  return findings.flatMap((one) => (one.blocksRestart ? `${one.kind} ${one.nodeId}` : []))
}

for (const seed of listSeeds(1)) {
  const prng = createPrng(seed)
  for (const [at, action] of Object.keys(actions).entries()) {
    const fault = prng.pick(nodeFaults)
    test(`SICK-2: ${fault}, and ${action}, with seed ${seed}`, () =>
      playPair(fault, action, seed + at))
  }

  test(`NODE-8: no node stands aside because clients keep it busy, with seed ${seed}`, () =>
    playScene({ shards: 3, timing, cpuSlowdown: 20 }, async (scene) => {
      const untilMs = scene.nowMs + 20_000
      const size = prng.pick([0, 1, 5])
      const delay = { seconds: prng.pick([0, 86_400]) }
      const work = async (_: unknown, client: number): Promise<void> => {
        while (scene.nowMs < untilMs) {
          if (size > 0) await scene.createTasks(`t${client}-${scene.nowMs}`, size, { delay })
          for (let count = 0; count < 10; count += 1) await scene.call('GetShardMap', {})
          for (const id of [1, 2, 3])
            assert.deepEqual(getNode(scene, id).health.aside.listFindings(), [])
        }
      }
      await Promise.all(Array.from({ length: prng.range(20, 35) }, work))
    }))
}

for (const fault of ['a disk is nearly full', 'a clock is wrong']) {
  test(`HEALTH-2: if ${fault}, the node does not count, take over or recover`, () =>
    withSickRun(1, async (run) => {
      const { scene, victim } = run
      await scene.pass(3)
      await sickParts[fault]?.(run)
      await scene.pass(10)
      assert.equal((await scene.call('GetClusterStatus', {})).faultTolerance?.machineCount, 0)
      void scene.cluster.machines[victim.id === 2 ? 2 : 1]?.process?.stop()
      for (let count = 0; count < 150; count += 1, await scene.pass(0.2))
        assert.deepEqual(
          [countLed(victim), getNode(scene, victim.id).health.aside.isAside],
          [0, true],
        )
    }))
}

test('HEALTH-1: a firewall of a receiver only warns, but a full heap or an unready node blocks', () =>
  withSickRun(1, async (run) => {
    const { scene } = run
    await sickParts["a node's egress flaps"]?.(run)
    await run.expectTasks('hook', 200, 40_000, {})
    const read = () => scene.call('GetClusterStatus', {})
    await scene.waitUntil(async () => (await read()).warnings.join().includes('cannot reach'))
    assert.deepEqual(await listObstacles(scene), [])
    assert.deepEqual(
      (await read()).nodes.flatMap(({ warnings }) => warnings),
      [],
    )
    for (let count = 0; count < 5; count += 1)
      getNode(scene, 2).health.memory.observe([{ kind: 'heap', usedBytes: 95, limitBytes: 100 }])
    getNode(scene, 3).isOpeningPorts = true
    assert.deepEqual(await listObstacles(scene), [
      'FINDING_KIND_MEMORY_SHORT 2',
      'FINDING_KIND_NODE_STARTING 3',
    ])
  }))

test('a late report of a leader is no outage', () =>
  playScene({ shards: 3 }, async (scene) => {
    await scene.pass(5)
    for (const to of [1, 3]) scene.cluster.network.clog(2, to, scene.cluster.queue.nowMs + 2_100)
    const { health, shards, warnings } = await scene.call('GetClusterStatus', {})
    assert.equal(health, 'CLUSTER_HEALTH_DEGRADED')
    assert.match(warnings.join(), /node 2.* did not report its status in time/)
    assert.ok(shards.some(({ leaderNodeId }) => leaderNodeId === 2))
  }))

test('the gate stays shut until every peer has heard a restarted node', () =>
  playScene({ shards: 3 }, async (scene) => {
    await scene.pass(5)
    // Node 2 gets no news from its pings, as if the next one were not due yet.
    const { peers } = getNode(scene, 2)
    const recordPong = peers.recordPong.bind(peers)
    const sessionId = getNode(scene, 3).sessionId
    peers.recordPong = (peer, pong, atMs) =>
      recordPong(peer, peer === 3 ? { ...pong, sessionId } : pong, atMs)
    scene.kill(3)
    await scene.start()
    await scene.pass(5)
    assert.deepEqual(await listObstacles(scene), ['FINDING_KIND_NODE_STARTING 3'])
    peers.recordPong = recordPong
    await scene.pass(1)
    assert.deepEqual(await listObstacles(scene), [])
  }))

test('a node that is slow while it loads its backlog shuts the gate, but is not sick', () =>
  withSickRun(1, async (run) => {
    const { scene, victim } = run
    await scene.pass(3)
    // A simulated load takes no time.
    Object.defineProperty(getNode(scene, victim.id).shards, 'isLoading', { value: true })
    await sickParts['a CPU crawls']?.(run)
    await scene.pass(30)
    assert.deepEqual(getNode(scene, victim.id).health.aside.listFindings(), [])
    await scene.waitUntil(async () =>
      (await listObstacles(scene)).includes(`FINDING_KIND_NODE_STARTING ${victim.id}`),
    )
  }))

// Every scrape of the metrics does this, and would otherwise never see an idle cluster at rest.
test('counting the problems neither keeps a shard awake nor wakes it', () =>
  playScene({ shards: 3, timing }, async (scene) => {
    const nodes = [1, 2, 3].map((id) => getNode(scene, id))
    const handles = nodes.flatMap(({ shards }) => shards.handles())
    const countProblems = async () => {
      const reader = nodes.find(({ metadata }) => metadata.leads())?.leaderWork?.problems
      const reading = await reader?.read({ needsForecast: false })
      assert.ok(reading?.completeAtMs, 'every shard must answer')
    }
    await scene.pass(10)
    for (const handle of handles) handle.read(Infinity, () => {})
    assert.ok(!handles.some((one) => one.isAsleep))
    // These counts follow each other sooner than a shard falls asleep.
    for (let round = 0; round < 25; round += 1) {
      await scene.pass(0.2)
      await countProblems()
    }
    assert.ok(handles.every((one) => one.isAsleep))
  }))

// Its statistics would hide the problems that have arisen on its successor.
test('a leader that is cut off does not count as idle once it has a successor', () =>
  playScene({ shards: 1, timing }, async (scene) => {
    await scene.pass(10.6)
    const handles = [1, 2, 3].flatMap((id) => getNode(scene, id).shards.handles())
    const leader = handles.find((one) => one.isIdleLeader)
    assert.ok(leader)
    const leaderId = handles.indexOf(leader) + 1
    for (const other of [1, 2, 3].filter((id) => id !== leaderId)) {
      scene.cluster.network.clog(other, leaderId, 60_000)
      scene.cluster.network.clog(leaderId, other, 60_000)
    }
    await scene.waitUntil(() => handles.some((one) => one.isLeader && one !== leader))
    assert.ok(leader.isLeader, 'the old leader must not have stepped down yet')
    assert.ok(!leader.isIdleLeader)
  }))
