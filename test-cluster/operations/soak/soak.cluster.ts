// Plays an ordinary day on three nodes and sixteen shards: workers in three languages, slow
// webhooks and large payloads, with cancels, deletes, leader transfers and graceful restarts. None
// of that is a failure, so nothing may be lost or repeated, and no node may hang or exit.
// As a test it runs only until each of these has happened. `npm run find-bugs -- soak` runs it for
// long enough to judge the memory too.

import assert from 'node:assert/strict'
import test from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { createPrng } from '#base/prng'
import type { ClusterNode } from '#cli/local-cluster'
import { firstSeed as seed } from '#seeds'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { startSlowReceiver, startWorkers } from './targets.ts'
import { Traffic } from './traffic.ts'

const minutes = Number(process.env['SOAK_MINUTES'] ?? 0.1)
const isBrief = minutes < 1
const tasksPerSecond = isBrief ? 5 : 20
/** A shorter run ends while the caches and write buffers are still filling. */
const memoryMinutesMin = 20
const memoryGrowthMax = 1.15

test(`${minutes} min of ordinary use lose and repeat nothing (seed ${seed})`, async (t) => {
  const cluster = await clusterFor(t, { nodes: 3, shards: 16 })
  await cluster.start()
  const client = clientFor(t, cluster, isBrief ? { deadlineMs: 60_000 } : {})
  const traffic = new Traffic(client, createPrng(seed))
  const webhook = await startSlowReceiver(t, traffic)
  if (!(await startWorkers(t, cluster, traffic))) return

  const prng = createPrng(seed + 1)
  const done = { restarts: 0, transfers: 0, failedTransfers: 0 }
  const memory: number[] = []
  let restarting = 0
  const restart = async (): Promise<void> => {
    // Node 3 restarts only at the beginning, so that a leak has time to show there.
    restarting = done.restarts === 0 ? 3 : prng.pick([1, 2])
    assert.ok(cluster.process(restarting).running, `node ${restarting} has exited by itself`)
    assert.equal(await cluster.process(restarting).stop(), 0)
    await cluster.restart(restarting)
    restarting = 0
    done.restarts += 1
  }
  // A transfer may rightly fail, because its target may be the node that is restarting.
  const transfer = () =>
    client
      .call('TransferLeader', { shardId: prng.range(0, 17), targetNodeId: prng.range(1, 4) })
      .then(
        () => (done.transfers += 1),
        () => (done.failedTransfers += 1),
      )
  const watch = async (): Promise<void> => {
    for (const node of cluster.nodes) {
      if (node.id === restarting) continue
      const mebibytes = await readMemory(node).catch((error: unknown) => {
        assert.equal(node.id, restarting, `node ${node.id} does not answer: ${String(error)}`)
      })
      if (node.id === 3 && mebibytes) memory.push(mebibytes)
    }
    assert.deepEqual(traffic.faults.slice(0, 10), [])
    const { tasks: dead } = await client.listTasks({ states: ['FAILED'] })
    assert.deepEqual(
      dead.map((task) => `${task.taskId}: ${task.lastError?.message}`),
      [],
    )
  }
  const report = () =>
    console.log(JSON.stringify({ ...traffic.counts, ...done, MiB: memory.at(-1) }))

  const untilMs = performance.now() + minutes * 60_000
  const isOver = (): boolean => {
    const { cancelled, deleted } = traffic.counts
    const lateMs = performance.now() - untilMs
    assert.ok(
      lateMs < 120_000,
      `something never happened: ${JSON.stringify([done, traffic.counts])}`,
    )
    return lateMs > 0 && Math.min(done.restarts, done.transfers, cancelled, deleted) > 0
  }
  await repeatAll(isOver, [
    [1_000 / tasksPerSecond, () => traffic.createTask(webhook)],
    [isBrief ? 4_000 : 20_000, restart],
    [2_000, transfer],
    [5_000, watch],
    [59_000, report],
  ])
  await eventually(
    'every task ends',
    async () => {
      const { tasks } = await client.listTasks({
        states: ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'],
      })
      const isIdle = tasks.length + traffic.openCallCount === 0
      return isIdle || tasks.map(({ taskId, state }) => `${taskId} is ${state}`).join()
    },
    { timeoutMs: 120_000, everyMs: 1_000 },
  )
  await watch()
  report()
  assert.deepEqual(traffic.listWrongCounts(), [])
  if (minutes < memoryMinutesMin) return
  const [, middle = 0, last = 0] = averageByThirds(memory)
  t.diagnostic(`node 3 used ${middle} MiB in the middle third of the run, and ${last} in the last`)
  assert.ok(last < middle * memoryGrowthMax, 'the memory levels off')
})

/** Repeats each action with its pause, until the run is over or one of them fails. */
async function repeatAll(
  isOver: () => boolean,
  actions: readonly (readonly [pauseMs: number, act: () => unknown])[],
): Promise<void> {
  const end = new AbortController()
  const loops = actions.map(async ([pauseMs, act]) => {
    while (await setTimeout(pauseMs, true, { signal: end.signal }).catch(() => false)) {
      await act()
      if (isOver()) return
    }
  })
  const results = await Promise.allSettled(loops.map((loop) => loop.finally(() => end.abort())))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

async function readMemory({ admin }: ClusterNode): Promise<number> {
  const response = await fetch(`http://${admin}/metrics`, { signal: AbortSignal.timeout(10_000) })
  const bytes = /^process_resident_memory_bytes (\d+)/m.exec(await response.text())?.[1]
  return Math.round(Number(bytes) / 2 ** 20)
}

function averageByThirds(values: readonly number[]): number[] {
  const thirds = Map.groupBy(values, (_, at) => Math.floor((3 * at) / values.length))
  return [...thirds.values()].map((some) => Math.round(some.reduce((a, b) => a + b) / some.length))
}
