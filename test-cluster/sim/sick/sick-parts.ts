// The table of the parts that can be sick (SICK-1). To cover another kind, add a row.

import assert from 'node:assert/strict'
import { publishQueueLimits } from '#engine/delivery/brokers/publish-queue'
import { connectionRefused, type SceneAnswer, type SceneTask, webhookTo } from '../scene.ts'
import type { VirtualMachine } from '../virtual-machine.ts'
import { countLed, type SickPart, type SickRun } from './sick-run.ts'
import { workerParts } from './worker-parts.ts'

const connectTimesOut = { ...connectionRefused, delayMs: 10_000 }

export const sickParts: Readonly<Record<string, SickPart>> = {
  "a node's egress refuses or hangs": (run) => {
    const failure = run.prng.pick([connectionRefused, connectTimesOut])
    run.answer = (_, node) => (node === run.victim.id ? failure : undefined)
    const check = async (): Promise<void> => {
      run.answer = () => undefined
      await run.scene.pass(60)
      await run.scene.createTasks('healed', 30)
      const requests = await run.scene.awaitArrivals('healed', 30)
      assert.ok(
        requests.some(({ node }) => node === run.victim.id),
        'the node never sends again',
      )
    }
    const problem = blame(run.victim, 'cannot reach https://app.example')
    return run.expectTasks('more', 60, 30_000, {}).then(() => ({ problem, aside: [], check }))
  },
  "a node's egress flaps": (run) => {
    run.flap((isSick) => {
      run.answer = (_, node) => (isSick && node === run.victim.id ? connectionRefused : undefined)
    })
    return { aside: [] }
  },
  'a receiver is down for everybody': async (run) => {
    run.answer = (url) => (url.includes('down.example') ? connectionRefused : undefined)
    await run.scene.createTasks('down', 60, webhookTo('down'))
    return { problem: /^(?!.*node \d).*down\.example/, aside: [] }
  },
  'a route fails': async (run) => {
    const failure = run.prng.pick<SceneAnswer>([
      { outcome: 'THROTTLED', status: 502 },
      { manner: 'losesAnswer' },
    ])
    run.answer = (url) => (url.includes('/search/') ? failure : undefined)
    await run.scene.createTasks('search', 300, (at) => webhookTo('app', `search/${at}`))
    return { problem: /app\.example [^;]* at \/search\/\*/, aside: [] }
  },
  'a partition fails': async (run) => {
    const failure = run.prng.pick<SceneAnswer>([
      { ...connectionRefused, delayMs: publishQueueLimits.openTimeoutMs },
      { manner: 'losesAnswer' },
    ])
    const leaders = ['a:9092', 'b:9092']
    run.answer = (url) =>
      url.startsWith('broker:') ? { ...(url.includes('sick') && failure), leaders } : undefined
    await run.scene.call('CreateConnection', {
      connection: { connectionId: 'bus', kind: 'CONNECTION_KIND_KAFKA', addresses: leaders },
    })
    const withKey = (key: string): SceneTask => ({
      target: { queue: { connection: 'bus', kafka: { topic: 'orders', key } } },
    })
    // These keys belong to the first and to the second partition.
    await run.scene.createTasks('sick', 400, withKey('foobar'))
    await run.expectTasks('message', 30, 30_000, withKey('abc'))
    return { problem: /bus [^;]* at partition 0 of topic orders/, aside: [] }
  },
  ...workerParts,
  'a disk crawls': ({ victim, prng, scene }) => {
    victim.disk.slowness = prng.pick([200, 1_000])
    const check = async (): Promise<void> => {
      await scene.pass(30)
      assert.equal(countLed(victim), 0, 'an idle node returned without testing its disk')
      victim.disk.slowness = 1
      await scene.waitUntil(() => countLed(victim) > 0)
    }
    return { problem: blame(victim, 'disk is slow'), aside: [victim], check }
  },
  'a disk hangs': ({ victim }) => {
    victim.disk.stall()
    return { problem: blame(victim, 'disk is slow'), aside: [victim] }
  },
  'a disk is nearly full': (run) => {
    run.victim.isDiskFull = true
    return {
      problem: blame(run.victim, 'too full'),
      aside: [run.victim],
      check: () => checkWithdrawal(run),
    }
  },
  'all disks crawl': ({ scene, prng }) => {
    const slowness = prng.pick([100, 250])
    for (const { disk } of scene.cluster.machines) disk.slowness = slowness
    // Each turn of a limited slot takes several commits, and no node could make them faster.
    return { aside: [], hasHealthyPath: (taskId) => !taskId.startsWith('limited') }
  },
  'a CPU crawls': ({ victim }) => {
    victim.starve(800)
    return { problem: blame(victim, 'slow'), aside: [victim], notServing: [victim] }
  },
  'all CPUs crawl': ({ scene }) => {
    for (const machine of scene.cluster.machines) machine.starve(150)
    return { aside: [], notServing: [] }
  },
  'a clock is wrong': ({ victim, prng }) => {
    victim.clock.set(prng.pick([-60_000, 60_000]), 1)
    return { problem: blame(victim, 'its clock is'), aside: [victim] }
  },
  'a link is cut in one or both directions': (run) => {
    if (run.prng.pick([true, false])) setLink(run, run.neighbour, true)
    else run.scene.cluster.network.cut(run.victim.id, run.neighbour.id)
    return expectBadLink(run)
  },
  'one connection stalls': ({ scene, victim, neighbour, prng }) => {
    const { stalls } = scene.cluster.network
    const ends = prng.pick([`${victim.id} ${neighbour.id}`, `${neighbour.id} ${victim.id}`])
    stalls.set(`${ends} ${prng.pick(['frames', 'frames', 'calls'])}`, 'once')
    return { notServing: [], check: () => assert.equal(stalls.size, 0, 'it was never replaced') }
  },
  "a link passes pings, but none of Raft's messages": (run) => {
    run.scene.cluster.network.stalls.set(`${run.victim.id} ${run.neighbour.id} frames`, 'always')
    return expectBadLink(run)
  },
  'a node gets heartbeats, but no entries': ({ scene, victim }) => {
    scene.cluster.network.losingEntries.add(victim.id)
    const check = async (): Promise<void> => {
      const { findings } = await scene.call('GetClusterStatus', {})
      const behind = findings.filter(({ kind }) => kind === 'FINDING_KIND_REPLICA_BEHIND')
      assert.deepEqual(new Set(behind.map(({ nodeId }) => nodeId)), new Set([victim.id]))
    }
    return { check }
  },
  'a link flaps': (run) => {
    run.flap((isCut) => setLink(run, run.neighbour, isCut))
    return expectBadLink(run)
  },
  'a link crawls': (run) => {
    run.scene.cluster.network.slowDown(run.victim.id, run.neighbour.id, 1_500)
    return expectBadLink(run)
  },
  'a node loses packets': (run) => {
    losePackets(run, run.victim)
    const problem = blame(run.victim, 'lose packets')
    return { problem, aside: [run.victim], notServing: [run.victim] }
  },
  'all nodes lose packets': (run) => {
    for (const machine of run.scene.cluster.machines) losePackets(run, machine)
    return { aside: [], notServing: [] }
  },
  'a node is cut off from its peers': (run) => {
    const { victim, scene } = run
    for (const other of scene.cluster.machines) setLink(run, other, true)
    const problem = new RegExp(
      `node ${victim.id} does not answer|^${victim.id} says: .*shards do not answer`,
    )
    return { problem, aside: [victim], notServing: [victim] }
  },
}

/** A withdrawn node stores nothing, even after a restart, until it is needed (SPACE-8). */
async function checkWithdrawal({ scene, victim }: SickRun): Promise<void> {
  const countEntries = (): number =>
    victim.process?.node?.shards.handles().reduce((sum, one) => sum + one.status().lastIndex, 0) ??
    0
  const before = countEntries()
  await scene.createTasks('accepted', 20)
  await scene.awaitArrivals('accepted', 20)
  scene.kill(victim.id)
  await scene.start()
  await scene.pass(8)
  assert.equal(countEntries(), before)
  if (scene.cluster.machines.length === 3) {
    await scene.createTasks('needed', 20, { delay: { seconds: '1' } })
    scene.kill(victim.id === 2 ? 3 : 2)
    await scene.awaitArrivals('needed', 20)
    // Node 1 learns of the return from its next ping (SPACE-4).
    await scene.pass(1)
    await assert.rejects(scene.createTasks('refused', 1), /nearly full/)
  }
  victim.isDiskFull = false
  await scene.waitUntil(() => countLed(victim) > 0)
}

/** TCP turns the loss of inbound packets into delays of some messages. */
function losePackets(run: SickRun, target: VirtualMachine): void {
  const { machines, network, queue } = run.scene.cluster
  for (const { id } of machines.filter((one) => one !== target))
    network.slowDown(id, target.id, run.prng.pick([0, 0, 0, 210]))
  queue.after(250, () => losePackets(run, target))
}

function blame({ name }: VirtualMachine, what: string): RegExp {
  return new RegExp(`${name}: [^;]*${what}`)
}

function setLink({ scene, victim }: SickRun, other: VirtualMachine, isCut: boolean): void {
  const change = isCut ? 'cut' : 'restoreLink'
  scene.cluster.network[change](victim.id, other.id)
  scene.cluster.network[change](other.id, victim.id)
}

function expectBadLink({ victim, neighbour }: SickRun): ReturnType<SickPart> {
  const end = `node [${victim.id}${neighbour.id}]`
  return {
    problem: new RegExp(`${end}: its link to ${end}`),
    aside: [victim, neighbour],
    notServing: [],
  }
}
