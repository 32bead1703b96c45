// Stalls all nodes at random while a streaming worker runs delayed jobs, and then lets them be. A
// failure means that a job stays leased to a worker that never got it, or pays for that lease, or
// that a node blames its disk for its stalls.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { listSeeds } from '#seeds'
import { playScene, type Scene } from '../scene.ts'
import type { VirtualMachine } from '../virtual-machine.ts'
import { VirtualStream } from '../virtual-stream.ts'
import { StreamingWorker } from '../workload/streaming-worker.ts'

const timing = { tickMs: 200, electionTicks: 5, heartbeatTicks: 1 }
const stormSeconds = 25
/** One job is due each second. The later ones keep the sessions of lost grants alive. */
const jobCount = stormSeconds + 30

/** Returns the ids of the jobs that have started. The set grows while the worker runs. */
function startWorker(scene: Scene, prng: Prng, hasFixedId: boolean): Set<string> {
  const { machines, queue } = scene.cluster
  const started = new Set<string>()
  const pause = (ms: number): Promise<void> => scene.pass(ms / 1_000)
  void new StreamingWorker({
    api: {
      prng,
      sim: { pause },
      get nowMs() {
        return scene.nowMs
      },
    },
    workerId: 'worker',
    hasFixedId,
    queues: ['default'],
    capacity: 10,
    openStream: (listener) => new VirtualStream(queue, prng, prng.pick(machines).process, listener),
    handler: async ({ taskId }) => {
      started.add(taskId)
      await pause(100)
    },
  }).run()
  return started
}

async function stallAtRandom(scene: Scene, prng: Prng, machine: VirtualMachine): Promise<void> {
  for (const untilMs = scene.nowMs + stormSeconds * 1_000; scene.nowMs < untilMs;) {
    assert.ok(!machine.process?.node?.health.aside.has('disk'), `${machine.name} blames its disk`)
    machine.pause()
    await scene.pass(prng.range(10, prng.pick([200, 200, 400, 400, 1_000, 3_500])) / 1_000)
    machine.resume()
    await scene.pass(prng.range(1, prng.pick([5, 100])) / 1_000)
  }
}

for (const seed of listSeeds(1)) {
  test(`SICK-1: every job starts soon after all nodes have stalled, with seed ${seed}`, () =>
    playScene({ nodes: 5, shards: 5, replicationFactor: 3, timing }, async (scene) => {
      const prng = createPrng(seed)
      const hasFixedId = seed % 4 !== 0
      const started = startWorker(scene, prng, hasFixedId)
      await scene.createTasks('job', jobCount, (at) => ({
        target: { worker: { handler: 'job' } },
        delay: { seconds: String(at) },
      }))
      await Promise.all(scene.cluster.machines.map((one) => stallAtRandom(scene, prng, one)))
      const calmMs = scene.nowMs
      const due = Array.from({ length: stormSeconds + 4 }, (_, at) => `job-${at}`)
      await scene.waitUntil(
        () => due.every((id) => started.has(id)) || scene.nowMs >= calmMs + 30_000,
      )
      for (const taskId of due) {
        const { task } = await scene.call('GetTask', { taskId })
        assert.ok(started.has(taskId), `${taskId} has not started, and is ${task?.state}`)
        const { attempts } = await scene.call('ListAttempts', { taskId })
        for (const { error } of attempts) {
          // Such a worker cannot vouch for the leases of its earlier connections (WORKER-13).
          if (hasFixedId && error?.message.includes('connected again')) continue
          assert.equal(error?.message, undefined, `${taskId} has lost an attempt`)
        }
      }
    }))
}
