// The rows of the table of sick parts that come between a worker and its tasks (SICK-1).

import assert from 'node:assert/strict'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { shardOf } from '#proto'
import { type SickPart, type SickRun, shards } from './sick-run.ts'

const job = { target: { worker: { handler: 'job' } } }

export const workerParts: Readonly<Record<string, SickPart>> = {
  'a shard hangs while a worker holds its lease': async (run) => {
    const shardOfTask = (taskId: string): number => shardOf('default', taskId, shards)
    // The limited tasks of all shards depend on the home of their namespace.
    const sick = (findHome('default', shards) % shards) + 1
    const { promise, resolve } = Promise.withResolvers<void>()
    run.onJob = (taskId) => {
      if (shardOfTask(taskId) !== sick) return
      run.scene.cluster.network.silencedGroups.add(sick)
      resolve()
    }
    await run.expectTasks('more', 40, 20_000, job)
    await promise
    // A hello must not wait for the shard either.
    run.scene.cluster.queue.after(run.prng.range(1_000, 15_000), () => run.stream?.reset())
    const problem = new RegExp(`shard.* ${sick}\\b`)
    return { problem, hasHealthyPath: (taskId) => shardOfTask(taskId) !== sick }
  },
  "a worker's connection hangs in one or both directions": (run) => {
    for (const end of run.prng.pick([['node', 'worker'], ['worker'], ['node']] as const))
      run.stream?.deafEnds.add(end)
    return expectSingleRuns(run)
  },
  "a worker's connection is reset again and again": (run) => {
    run.flap(() => {
      const { stream, prng, scene } = run
      stream?.deafEnds.add('worker')
      // A proxy may keep the node's side open.
      if (prng.pick([true, false])) stream?.deafEnds.add('node')
      scene.cluster.queue.after(500, () => stream?.reset())
    })
    return expectSingleRuns(run)
  },
}

/** An at-most-once job would never start if a lost assignment were charged to it (WORKER-13). */
async function expectSingleRuns(run: SickRun): Promise<Awaited<ReturnType<SickPart>>> {
  const begun: string[] = []
  run.onJob = (taskId) => void begun.push(taskId)
  await run.expectTasks('once', 60, 20_000, {
    ...job,
    deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
    attemptTimeout: { seconds: run.prng.pick([3, 30]) },
  })
  return { aside: [], check: () => assert.deepEqual(begun, [...new Set(begun)]) }
}
