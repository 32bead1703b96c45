// Damages the accounts of a simulated gateway. A failure means that such a bug would go unnoticed,
// stop the node, or leave a worker idle for good.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import type { ConnectedWorker } from '#engine/gateway/connected-worker'
import type { WorkerGateway } from '#engine/gateway/gateway'
import { formatVersion } from '#engine/api/workers/worker-versions'
import { toDuration } from '#engine/kernel/wire-time'
import { type GatewayRig, namesOf, playGateway } from './gateway-rig.ts'

// The nodes of this file audit as rarely as real ones.
process.env['SCHEDD_SIM_AUDIT'] = '0'

type Damage = (gateway: WorkerGateway, worker: ConnectedWorker, rig: GatewayRig) => void

const openCohort = ({ dispatcher }: WorkerGateway, { interests }: ConnectedWorker) =>
  dispatcher.openCohort(interests, formatVersion({}))

/** Each damage is listed under the rule that it breaks. The worker has two credits and slots. */
const damages: Record<string, Damage> = {
  'a reserved credit has a pick': (_, worker) => (worker.reservedCredits += 1),
  'credits lie between picks and capacity': (_, worker) => (worker.credits += 1),
  'the rounds serve exactly the takers': ({ dispatcher }) => dispatcher.repairTakers(new Map()),
  'a cohort counts its takers': (gateway, worker) => (openCohort(gateway, worker).openCount = 0),
  'a connected worker has a taker': (gateway, worker) => {
    gateway.remove(worker)
    worker.isClosed = false
    gateway.workers.set(worker.name, worker)
  },
  'a busy shard has a lease call': (gateway, _, rig) => {
    rig.onRequest = () => new Promise(() => {})
    void gateway.allLinks()[0]?.lease([])
    rig.onRequest = () => {}
  },
  "each shard announces a taker's interests": (gateway, _, rig) => {
    // The link begins its next poll while the dispatcher lists no interests.
    const { dispatcher } = gateway
    dispatcher.listInterests = () => new Map()
    gateway.allLinks()[0]?.start(['another'])
    void rig.pass(0).then(() => Reflect.deleteProperty(dispatcher, 'listInterests'))
  },
}

function findGateway({ scene }: GatewayRig): WorkerGateway {
  return defined(scene.cluster.machines[0]?.process?.api, 'the node has started').gateway
}

/** Returns the list of the mismatches that the node logs, which then no longer fail the test. */
function collectMismatches({ scene }: GatewayRig): string[] {
  return (defined(scene.cluster.machines[0], 'a node').mismatches = [])
}

async function damageWorker(rig: GatewayRig, damage: Damage) {
  const worker = await rig.connect({ capacity: 2 })
  await worker.credit(2)
  const gateway = findGateway(rig)
  damage(gateway, defined([...gateway.workers.values()][0], 'it has connected'), rig)
  await rig.pass(1_600)
  return worker
}

for (const [rule, damage] of Object.entries(damages)) {
  test(`a gateway repairs its accounts unless ${rule}`, () =>
    playGateway(async (rig) => {
      const mismatches = collectMismatches(rig)
      const worker = await damageWorker(rig, damage)
      await rig.create({ job: { count: 3 } })
      await rig.pass(2_000)
      assert.equal(worker.names, 'job job')
      assert.equal(mismatches.length, 1, mismatches.join())
      assert.ok(mismatches[0]?.includes(rule), mismatches[0])
      assert.equal(findGateway(rig).auditor.repairCount, 1)
    }))
}

test('a gateway stops serving a worker that it no longer lists', () =>
  playGateway(async (rig) => {
    const mismatches = collectMismatches(rig)
    await rig.connect()
    const gateway = findGateway(rig)
    const worker = await rig.connect({ workerId: 'gone' })
    await worker.credit(1)
    gateway.workers.delete('default/gone')
    await rig.pass(1_600)
    await rig.create({ job: {} })
    await rig.pass(100)
    assert.equal(worker.names, '')
    assert.match(mismatches.join(), /a worker that has gone has no taker/)
  }))

test('a gateway frees the slot that a poll has reserved without a pick', () =>
  playGateway(async (rig) => {
    const mismatches = collectMismatches(rig)
    const polled = rig.poll({ wait: toDuration(3_000) })
    await rig.pass(1_100)
    for (const poll of findGateway(rig).polls.keys()) poll.reserve(0)
    await rig.create({ job: {} })
    assert.equal(namesOf(await polled), 'job')
    assert.match(mismatches.join(), /a poll's reserved slot has a pick/)
  }))

test('an audit leaves the slots of the orders in flight reserved', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 2 }, other: { shard: 2, count: 2 } })
    rig.onRequest = ({ name }) => name === 'leaseWork' && rig.pass(2_500)
    const worker = await rig.connect()
    await worker.credit(1)
    await rig.pass(600)
    assert.equal((await rig.poll()).length, 1)
    await rig.pass(3_000)
    assert.equal(worker.starts.length, 1)
  }))

test('a mismatch at a gateway fails the simulation', async () => {
  const play = playGateway(async (rig) => {
    await damageWorker(rig, (_, worker) => (worker.reservedCredits += 1))
  })
  await assert.rejects(play, /WORKER-15/)
})
