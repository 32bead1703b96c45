// Simulates the permanent loss of nodes. A failure means that a lost node is never replaced, a
// cluster cannot recover from losing its majority, or the lost nodes form a second cluster when
// they return.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { admissionOf } from '#engine/cluster/metadata/topology'
import { drawPlan, type SimulationPlan } from './plan.ts'
import { runEvents } from './run.ts'
import { roundTripRequest, Simulation } from './simulation.ts'
import type { VirtualMachine } from './virtual-machine.ts'

const waitMsMax = 60_000

function launch(seed: number, more: Partial<SimulationPlan>): Simulation {
  const calm = { faults: [], misledClocks: [], clients: 0, clockOffsetMsMax: 0, shards: 3 }
  const sim = new Simulation({ ...drawPlan(seed), ...calm, replicationFactor: 3, ...more })
  for (const machine of sim.machines) sim.queue.after(0, () => machine.start())
  return sim
}

async function startSimulation(seed: number, more: Partial<SimulationPlan>): Promise<Simulation> {
  const sim = launch(seed, more)
  await until(sim, 'all are ready', () => sim.machines.every(isReady))
  return sim
}

const isReady = ({ process }: VirtualMachine): boolean => process?.node?.isReady === true

async function until(sim: Simulation, what: string, isSo: () => boolean): Promise<void> {
  const untilMs = sim.queue.nowMs + waitMsMax
  await runEvents(sim, () => isSo() || sim.queue.nowMs > untilMs)
  assert.deepEqual(sim.violations, [])
  assert.ok(isSo(), `${what} within ${waitMsMax} ms`)
}

/** Calls a node, and rejects with the node's error if the call fails. */
async function ask(
  sim: Simulation,
  machine: VirtualMachine | undefined,
  [method, request]: readonly [string, object],
): Promise<object> {
  let answer: { readonly told: object } | { readonly error: unknown } | undefined
  const { process } = machine ?? {}
  process?.enter(() => {
    process.handlers?.[method]?.(roundTripRequest(method, request), { timeoutMs: 5_000 }).then(
      (told) => (answer = { told }),
      (error: unknown) => (answer = { error }),
    )
  })
  await until(sim, method, () => answer !== undefined)
  const given = answer ?? { error: new Error('there was no answer') }
  if ('told' in given) return given.told
  throw given.error
}

/** Each shard has three voters, as its leader says, and none of them is `lost`. */
function isWhole(sim: Simulation, lost: number): boolean {
  return [1, 2, 3].every((group) => {
    const handles = sim.machines.flatMap(({ process }) => {
      const shards = [...(process?.node?.shards.shards ?? [])]
      return shards.filter(([id]) => id === group).map(([, { local }]) => local.handle)
    })
    const voters = handles.find(({ isLeader }) => isLeader)?.status().membership.voters ?? []
    return voters.length === 3 && !voters.some((voter) => voter % 65_536 === lost)
  })
}

test('a node that stays away is replaced, and begins anew when it comes back', async () => {
  const sim = await startSimulation(2, { nodes: 5, replaceAfterMs: 3_000 })
  const [lost] = sim.machines
  assert.ok(lost)
  lost.end('killed')
  await until(sim, 'others have its replicas', () => isWhole(sim, lost.id))
  lost.start()
  await until(sim, 'it is ready', () => isReady(lost))
  await until(sim, 'it has thrown away what it had', () => {
    return lost.process?.node?.shards.shards.size === 0
  })
})

/** Starts a node with its old data, and returns the reason for which it is rejected. */
async function refusalOf(sim: Simulation, machine: VirtualMachine): Promise<string> {
  const refused = sim.violations.length
  machine.start()
  await runEvents(sim, () => sim.violations.length > refused || isReady(machine))
  return sim.violations.splice(0).join()
}

test('a minority goes on alone, and the old majority is refused', async () => {
  const sim = await startSimulation(3, { nodes: 3, replaceAfterMs: 0 })
  const [first, second, third] = sim.machines
  assert.ok(first && second && third)
  const target = { webhook: { url: 'http://receiver.test/hook' } }
  const task = { taskId: 'kept', target, delay: { seconds: 3_600 } }
  await ask(sim, first, ['TaskService/CreateTask', { task }])
  const recover = (more: object) =>
    ask(sim, third, ['ClusterService/RecoverCluster', { lostNodeIds: [1, 2], ...more }])
  await assert.rejects(recover({ dryRun: true }), /node 1, 2 answers, and is not lost/)
  const atMs = sim.queue.nowMs
  await until(sim, 'the third has heard of it', () => sim.queue.nowMs > atMs + 2_000)

  first.end('killed')
  second.end('killed')
  const isHeard = (id: number): boolean => third.process?.node?.isAlive(id as NodeId) === true
  await until(sim, 'nobody hears them', () => !isHeard(1) && !isHeard(2))
  const planned = await recover({ dryRun: true })
  assert.equal((planned as { groups: object[] }).groups.length, 4, 'the directory, and three')
  await assert.rejects(recover({}), /accept_loss/)
  const before = third.process
  await recover({ acceptLoss: true })
  await until(sim, 'it leads all', () => third.process !== before && isReady(third))
  assert.equal(sim.recordOf('default/kept')?.state, 'PENDING')

  for (const old of [first, second]) {
    assert.match(await refusalOf(sim, old), /never accept it again/)
    old.end('killed')
    sim.raftLog.wiped(old.id)
    old.disk.wipe()
  }
  for (const anew of [first, second]) anew.start()
  await until(sim, 'all vote again', () => isWhole(sim, 0) && sim.machines.every(isReady))
  third.end('killed')
  const read = ['TaskService/GetTask', { taskId: 'kept' }] as const
  await until(sim, 'the others lead', () => isWhole(sim, 0))
  await ask(sim, first, read)
})

/** Nodes 1 and 2 die before the topology has their incarnations. Not every seed gets there. */
async function loseBeforeCheckIn(): Promise<Simulation> {
  for (let seed = 1; seed <= 50; seed += 1) {
    const sim = launch(seed, { nodes: 3, replaceAfterMs: 0 })
    const nodes = () => sim.machines.map(({ process }) => process?.node)
    await until(sim, 'the shards exist', () => nodes().every((n) => n?.shards.shards.size === 3))
    const third = nodes()[2]
    assert.ok(third)
    for (const machine of sim.machines.slice(0, 2)) machine.end('killed')
    const isHeard = (id: number): boolean => third.isAlive(id as NodeId)
    await until(sim, 'nobody hears them', () => !isHeard(1) && !isHeard(2))
    if (!admissionOf(third.topology, 1) && !admissionOf(third.topology, 2)) return sim
  }
  assert.fail('in every seed a node had checked in')
}

test('a majority that was lost before its first check-in is refused too', async () => {
  const sim = await loseBeforeCheckIn()
  const [first, second, third] = sim.machines
  assert.ok(first && second && third)
  const before = third.process
  const request = { lostNodeIds: [1, 2], acceptLoss: true }
  await ask(sim, third, ['ClusterService/RecoverCluster', request])
  await until(sim, 'it leads all', () => third.process !== before && isReady(third))

  // Together they are a majority of the old cluster, which would welcome them.
  first.start()
  second.start()
  const untilMs = sim.queue.nowMs + waitMsMax
  const refusals: string[] = []
  while (refusals.length < 2 && sim.queue.nowMs <= untilMs) {
    await runEvents(sim, () => sim.queue.nowMs > untilMs)
    refusals.push(...sim.violations.splice(0))
  }
  assert.equal(refusals.length, 2)
  for (const refusal of refusals) assert.match(refusal, /never accept it again/)
})

test('two are left of five: each shard goes on from whoever knows the most of it', async () => {
  const sim = await startSimulation(5, { nodes: 5, replaceAfterMs: 0 })
  const lost = sim.machines.slice(0, 3)
  const left = sim.machines.slice(3)
  for (const machine of lost) machine.end('killed')
  const [asked] = left
  const isHeard = (id: NodeId): boolean => asked?.process?.node?.isAlive(id) === true
  await until(sim, 'nobody hears them', () => !lost.some(({ id }) => isHeard(id)))
  const request = { lostNodeIds: [1, 2, 3], acceptLoss: true }
  await ask(sim, asked, ['ClusterService/RecoverCluster', request])
  const before = left.map(({ process }) => process)
  const hasBegun = ({ process }: VirtualMachine, i: number): boolean => process !== before[i]
  await until(sim, 'they start again', () => left.every(hasBegun))
  await until(sim, 'they are ready', () => left.every(isReady))
  for (const machine of lost) {
    sim.raftLog.wiped(machine.id)
    machine.disk.wipe()
    machine.start()
  }
  await until(sim, 'all vote again', () => isWhole(sim, 0) && sim.machines.every(isReady))
})
