// Pairs a sick part with an operator's action, and then tests what the cluster says about itself.
//   SICK-2. If the cluster says that a machine may fail, or no finding blocks a restart, then work
//       goes on after any node has stopped. If work is stuck, findings name the sick node.

import assert from 'node:assert/strict'
import { SchedulerError } from '#engine/kernel/errors'
import { webhookTo } from '../scene.ts'
import type { Reply } from '../virtual-cluster.ts'
import type { VirtualMachine } from '../virtual-machine.ts'
import { sickParts } from './sick-parts.ts'
import { type SickRun, withSickRun } from './sick-run.ts'

type Status = Reply<'GetClusterStatus'>
type Action = (run: SickRun, machine: VirtualMachine) => Promise<unknown>

/** A fault is noticed within this time, and work starts within it (SICK-1). */
const promisedSeconds = 30

export const actions: Readonly<Record<string, Action>> = {
  nothing: async () => {},
  'a restart': async ({ scene, prng }, machine) => {
    machine.process?.enter(() => void machine.process?.stop())
    await scene.waitUntil(() => machine.process === undefined)
    await scene.pass(prng.range(0, 8))
    machine.start()
  },
  'a drain': ({ scene }, { id }) => scene.call('DrainNode', { nodeId: id }),
  'a join': ({ scene }) => scene.cluster.join(),
}

/** The rows of the table in which one node or link is sick. */
export const nodeFaults: readonly string[] = Object.keys(sickParts).filter((name) =>
  /^(a (node|disk|CPU|clock|link)|one connection)/.test(name),
)

export function playPair(fault: string, action: string, seed: number): Promise<void> {
  return withSickRun(seed, async (run) => {
    const { scene, prng, victim } = run
    const pickHealthy = () => prng.pick(scene.cluster.machines.filter((one) => one !== victim))
    await run.startLoad()
    await sickParts[fault]?.(run)
    await scene.pass(prng.range(0, 12))
    await actions[action]?.(run, pickHealthy())
    await scene.pass(promisedSeconds)
    assert.ok(await doesWorkGoOn(run), 'work is stuck although a majority is healthy')
    const stopped = pickHealthy()
    if (!(await stopAndCheck(run, stopped, await readStatuses(run)))) return
    // As in a rolling upgrade, the next node stops at the first moment that the gate allows.
    stopped.start()
    for (let count = 0; count < 100; count += 1, await scene.pass(0.05)) {
      const open = (await readStatuses(run)).filter(isGateOpen)
      if (open.length === 0) continue
      assert.ok(stopped.process?.node?.isReady, 'the gate is open for a node that is not ready')
      return void (await stopAndCheck(run, pickHealthy(), open))
    }
  })
}

const isGateOpen = ({ findings }: Status): boolean => !findings.some((one) => one.blocksRestart)

/** Stops a node whatever the cluster has said, and returns whether it had called that safe. */
async function stopAndCheck(run: SickRun, { id }: VirtualMachine, said: readonly Status[]) {
  const isSafe = said.some((one) => isGateOpen(one) || Boolean(one.faultTolerance?.machineCount))
  run.scene.kill(id)
  if (await doesWorkGoOn(run)) return isSafe
  assert.ok(!isSafe, `work is stuck without node ${id}, although the cluster said that it may stop`)
  const findings = (await readStatuses(run)).flatMap((one) => one.findings)
  for (const cause of [id, run.victim.id]) {
    const isNamed = findings.some(({ nodeId, blocksRestart }) => nodeId === cause && blocksRestart)
    assert.ok(
      isNamed,
      `no finding names node ${cause}: ${findings.map((one) => one.message).join()}`,
    )
  }
  return false
}

/** An operator may ask any node. */
async function readStatuses({ scene: { cluster } }: SickRun): Promise<Status[]> {
  const ask = (machine: VirtualMachine) =>
    cluster.tryCall('ClusterService/GetClusterStatus', {}, undefined, [machine])
  const replies = await Promise.all(
    cluster.machines.filter((one) => one.process?.node?.isReady).map(ask),
  )
  return replies.flatMap((reply) => (reply instanceof SchedulerError ? [] : reply))
}

/** Creates tasks in all shards, trying the nodes in turn as a client does, and waits for them. */
async function doesWorkGoOn({ scene }: SickRun): Promise<boolean> {
  const { cluster } = scene
  const untilMs = scene.nowMs + promisedSeconds * 1_000
  const run = async (at: number): Promise<boolean> => {
    const taskId = `probe-${untilMs}-${at}-x`
    const request = { requestId: taskId, task: { taskId, ...webhookTo('app') } }
    let isCreated = false
    for (let turn = at; scene.nowMs < untilMs; turn += 1, await scene.pass(0.5)) {
      if (scene.requests(taskId).some(({ manner }) => manner === 'answers')) return true
      if (isCreated) continue
      const machines = cluster.machines.slice(turn % cluster.machines.length)
      const reply = await cluster.tryCall('TaskService/CreateTask', request, undefined, machines)
      isCreated = !(reply instanceof SchedulerError)
    }
    return false
  }
  return (await Promise.all(Array.from({ length: 20 }, (_, at) => run(at)))).every(Boolean)
}
