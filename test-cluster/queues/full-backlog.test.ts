// Tests nodes whose due tasks outgrow their memory (BACKLOG-4). A failure means that they would
// crash at every start, strand a task, start one out of order, or stop an innocent queue.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unlimitedBudget } from '#engine/shard/backlog-budget'
import { playScene, type Scene } from '../sim/scene.ts'
import { duration } from '../sim/workload/wire.ts'

const budget = { ...unlimitedBudget, tasksMax: 100, oldTasksMin: 10 }
const mail = { queue: 'mail', target: { worker: { handler: 'send' } } }

function readUsage({ cluster }: Scene): number {
  return Math.max(...cluster.machines.map((m) => m.process?.node?.shards.backlog.usage.tasks ?? 0))
}

async function findProblem(scene: Scene) {
  const { problems } = await scene.call('ListProblems', { namespace: '-' })
  return problems.find(({ problemId }) => problemId === 'memory/1/backlog')
}

async function lease(scene: Scene, queue: string): Promise<string[]> {
  const poll = { workerId: 'w', queues: [queue], maxTasks: 100, wait: duration(1_000) }
  return (await scene.call('LeaseTasks', poll)).assignments.map(({ task }) => task?.taskId ?? '')
}

function listIds(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${name}-${at}`)
}

for (const nodes of [1, 3]) {
  test(`BACKLOG-4: ${nodes} nodes warn, pause a queue that does not fit, and resume it in order`, () =>
    playScene({ nodes, shards: 1, backlog: budget }, async (scene) => {
      await scene.call('CreateQueue', { queue: { queueId: 'mail' } })
      await scene.createTasks('spam', 75, mail)
      await scene.pass(20)
      assert.match((await findProblem(scene))?.severity ?? '', /WARNING/)
      await scene.createTasks('listed', 17, mail)
      await scene.pass(1)
      await scene.createTasks('unlisted', 30, mail)
      await scene.createTasks('moved', 1, mail)
      await scene.pass(20)
      assert.equal(readUsage(scene), 0.92)
      assert.match((await findProblem(scene))?.detail ?? '', /paused default\/mail\./)
      assert.deepEqual(await lease(scene, 'mail'), [])

      const task = { taskId: 'moved-0', queue: 'default' }
      await scene.call('UpdateTask', { task, updateMask: { paths: ['queue'] } })
      assert.deepEqual(await lease(scene, 'default'), ['moved-0'])

      await scene.createTasks('urgent', 1, { ...mail, priority: 9 })
      await Promise.all(listIds('spam', 75).map((taskId) => scene.call('CancelTask', { taskId })))
      await scene.pass(20)
      assert.equal(await findProblem(scene), undefined)
      const expected = ['urgent-0', ...listIds('listed', 17), ...listIds('unlisted', 30)]
      assert.deepEqual([...(await lease(scene, 'mail')), ...(await lease(scene, 'mail'))], expected)
    }))
}

test('BACKLOG-4: a queue with ordering keys is not paused, since that would save nothing', () =>
  playScene({ nodes: 1, shards: 1, backlog: budget }, async (scene) => {
    await scene.createTasks('step', 120, {
      taskId: '',
      target: mail.target,
      orderingKey: 'account',
    })
    await scene.pass(20)
    assert.match((await findProblem(scene))?.severity ?? '', /CRITICAL/)
    assert.equal((await lease(scene, 'default')).length, 1)
  }))
