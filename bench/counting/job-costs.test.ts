// Counts the commits, fsyncs, messages and waits of one job, with a worker that has one slot. The
// disks and the worker's connection take no virtual time here, so a node that waits for a timer
// shows as time that has passed.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { playScene, type Scene } from '../../test-cluster/sim/scene.ts'
import { VirtualStream } from '../../test-cluster/sim/virtual-stream.ts'
import { StreamingWorker } from '../../test-cluster/sim/workload/streaming-worker.ts'

const jobCount = 100
const job = { target: { worker: {} } }

/**
 * A job that is enqueued and awaited takes three commits: its creation, its lease and its result.
 * In a backlog, a result and the next lease are written together, unless they lie in different
 * shards, or the simulation, whose turns have random lengths, separates them.
 */
const cases = [
  {
    nodes: 1,
    awaited: { commits: 3.1, fsyncs: 3.1, peerMessages: 0, ms: 0.6 },
    backlog: { commits: 1.7, fsyncs: 1.6, peerMessages: 0, ms: 0.3 },
  },
  {
    nodes: 3,
    awaited: { commits: 3.1, fsyncs: 9.3, peerMessages: 22, ms: 5.6 },
    backlog: { commits: 1.7, fsyncs: 5, peerMessages: 11.5, ms: 2.6 },
  },
]

type Costs = (typeof cases)[number]['awaited']

function readTotals({ cluster: { machines, network, queue } }: Scene): Costs {
  const led = machines
    .flatMap(({ process }) => [...(process?.node?.shards.locals.values() ?? [])])
    .filter(({ handle }) => handle.isLeader)
  return {
    commits: led.reduce((sum, { replica }) => sum + replica.appliedIndex, 0),
    fsyncs: machines.reduce((sum, { disk }) => sum + disk.written.syncs, 0),
    peerMessages: network.sentCount,
    ms: queue.nowMs,
  }
}

async function assertCosts(scene: Scene, bounds: Costs, act: () => Promise<void>): Promise<void> {
  const before = readTotals(scene)
  await act()
  const after = readTotals(scene)
  const excesses = (Object.keys(bounds) as (keyof Costs)[]).flatMap((name) => {
    const cost = (after[name] - before[name]) / jobCount
    return cost > bounds[name] ? [`${cost} ${name} for a job, and ${bounds[name]} are allowed`] : []
  })
  assert.deepEqual(excesses, [])
}

for (const { nodes, awaited, backlog } of cases) {
  test(`a job takes few commits and waits for no timer (nodes: ${nodes})`, () =>
    playScene({ nodes, timing: {}, disk: { writeMs: 0, syncMs: 0 } }, async (scene) => {
      const { queue, machines } = scene.cluster
      const prng = { ...createPrng(1), range: () => 0 }
      let run = async (): Promise<void> => {}
      void new StreamingWorker({
        api: { nowMs: 0, prng, sim: { pause: (ms) => scene.pass(ms / 1_000) } },
        workerId: 'one',
        queues: ['default'],
        capacity: 1,
        handler: () => run(),
        openStream: (listener) => new VirtualStream(queue, prng, machines[0]?.process, listener),
      }).run()
      await scene.pass(5)
      await assertCosts(scene, awaited, async () => {
        for (let at = 0; at < jobCount; at += 1) {
          await scene.call('CreateTask', { task: { taskId: `awaited-${at}`, ...job } })
          const { task } = await scene.call('WaitTask', { taskId: `awaited-${at}` })
          assert.equal(task?.state, 'TASK_STATE_COMPLETED')
        }
      })

      const [first, last] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
      run = () => first.promise
      await scene.createTasks('backlog', jobCount + 1, job)
      await scene.pass(1)
      let leftCount = jobCount
      run = async () => {
        leftCount -= 1
        if (leftCount === 0) last.resolve()
      }
      await assertCosts(scene, backlog, () => {
        first.resolve()
        return last.promise
      })
    }))
}

test('a loop of enqueues without a worker adds few writes to its own', () =>
  playScene({ nodes: 3, timing: {}, disk: { writeMs: 0, syncMs: 0 } }, async (scene) => {
    const enqueue = async (prefix: string): Promise<void> => {
      for (let at = 0; at < jobCount; at += 1) {
        await scene.call('CreateTask', { task: { taskId: `${prefix}-${at}`, ...job } })
        await scene.pass(0.002)
      }
    }
    await scene.pass(5)
    await enqueue('first')
    await assertCosts(scene, { commits: 1.45, fsyncs: 3.8, peerMessages: 6.8, ms: 4 }, () =>
      enqueue('counted'),
    )
  }))

test('a step takes one commit', () =>
  playScene({ nodes: 1, timing: {}, disk: { writeMs: 0, syncMs: 0 } }, async (scene) => {
    await scene.call('CreateTask', { task: { taskId: 'job', ...job } })
    await scene.pass(5)
    const { assignments } = await scene.call('LeaseTasks', { workerId: 'one', queues: ['default'] })
    const lease = { taskId: 'job', leaseToken: assignments[0]?.attempt?.leaseToken ?? '' }
    await assertCosts(
      scene,
      { commits: 1.05, fsyncs: 1.05, peerMessages: 0, ms: 0.3 },
      async () => {
        for (let at = 0; at < jobCount; at += 1) {
          await scene.call('SaveStep', { ...lease, name: `step-${at}`, result: '1' })
        }
      },
    )
  }))

test('a waiting job costs what a sleeping one does, and a signal what an enqueue does', () =>
  playScene({ nodes: 1, shards: 2, timing: {}, disk: { writeMs: 0, syncMs: 0 } }, async (scene) => {
    const poll = {
      workerId: 'one',
      queues: ['default'],
      labels: { 'schedd/steps': '2' },
      wait: { seconds: 3 },
    }
    const day = { seconds: 86_400 }
    const measure = async (act: (taskId: string) => Promise<unknown>): Promise<Costs> => {
      await scene.pass(120)
      const before = readTotals(scene)
      for (let at = 0; at < jobCount; at += 1) await act(`job-${at}`)
      const after = readTotals(scene)
      const each = (name: keyof Costs): number => (after[name] - before[name]) / jobCount
      return { commits: each('commits'), fsyncs: each('fsyncs'), peerMessages: 0, ms: each('ms') }
    }
    /** Runs one pass of the job that `wake` makes due. The pass ends by storing `step`. */
    const runPass = async (wake: () => Promise<unknown>, step: object): Promise<void> => {
      const [{ assignments }] = await Promise.all([scene.call('LeaseTasks', poll), wake()])
      const { task, attempt } = assignments[0] ?? assert.fail('the job is not due')
      const report = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
      await scene.call('SaveStep', { ...report, ...step })
      await scene.call('SnoozeTask', { report, snoozed: { awaitsSteps: true } })
    }
    const create = (taskId: string) => () => scene.call('CreateTask', { task: { taskId, ...job } })
    const signal = (taskId: string, name: string) => () =>
      scene.call('SignalTask', { taskId, name, value: '1' })
    const sleeping = await measure((id) => runPass(create(`${id}s`), { name: 'a', sleep: day }))
    const asleep = await measure(() => scene.pass(1))
    const waiting = await measure((id) => runPass(create(id), { name: 'a', signalTimeout: day }))
    const idle = await measure(() => scene.pass(1))
    const woken = await measure((id) => runPass(signal(id, 'a'), { name: 'b', signalTimeout: day }))
    const early = await measure((id) => signal(id, 'c')())
    const figures = JSON.stringify({ sleeping, waiting, woken, early, asleep, idle })
    assert.ok(early.commits <= 1.05 && idle.commits <= asleep.commits + 0.05, figures)
    for (const { commits, ms } of [waiting, woken])
      assert.ok(commits <= sleeping.commits + 0.1 && ms <= sleeping.ms * 1.2, figures)
  }))
