// Tests nodes whose due tasks outgrow their memory (BACKLOG-4). A failure means that they would
// crash at every start, strand a task, start one out of order, or stop an innocent queue.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unlimitedBudget } from '#engine/shard/backlog-budget'
import { playScene, type Scene, type SceneTask } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'

const budget = { ...unlimitedBudget, tasksMax: 100, oldTasksMin: 10 }
const job = { target: { worker: { handler: 'send' } } }
const mail = { ...job, queue: 'mail' }

function readUsage({ cluster }: Scene): number {
  return Math.max(...cluster.machines.map((m) => m.process?.node?.shards.backlog.usage.tasks ?? 0))
}

function listCapped({ cluster }: Scene): string[] {
  const watches = cluster.machines.flatMap(({ process }) => process?.node?.shards.backlog ?? [])
  return [...new Set(watches.flatMap(({ cappedQueues }) => [...cappedQueues]))].sort()
}

async function findProblem(scene: Scene) {
  const { problems } = await scene.call('ListProblems', { namespace: '-' })
  return problems.find(({ problemId }) => problemId === 'memory/1/backlog')
}

async function lease(scene: Scene, queue: string, handlers: string[] = []): Promise<string[]> {
  const poll = { workerId: 'w', queues: [queue], handlers, maxTasks: 100, wait: duration(1_000) }
  return (await scene.call('LeaseTasks', poll)).assignments.map(({ task }) => task?.taskId ?? '')
}

async function countLeases(scene: Scene): Promise<number> {
  await scene.pass(5)
  let count = 0
  for (let poll = 0; poll < 5; poll += 1) count += (await lease(scene, 'mail')).length
  return count
}

function listIds(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${name}-${at}`)
}

async function cancel(scene: Scene, name: string, count: number): Promise<void> {
  await Promise.all(listIds(name, count).map((taskId) => scene.call('CancelTask', { taskId })))
}

for (const nodes of [1, 3]) {
  test(`BACKLOG-4: ${nodes} nodes warn, cap a queue that does not fit, and list the rest later`, () =>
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
      assert.match((await findProblem(scene))?.detail ?? '', /of default\/mail wait on disk/)

      const task = { taskId: 'moved-0', queue: 'default' }
      await scene.call('UpdateTask', { task, updateMask: { paths: ['queue'] } })
      assert.deepEqual(await lease(scene, 'default'), ['moved-0'])

      await scene.createTasks('urgent', 1, { ...mail, priority: 9 })
      await cancel(scene, 'spam', 75)
      await scene.pass(20)
      assert.equal(await findProblem(scene), undefined)
      const expected = ['urgent-0', ...listIds('listed', 17), ...listIds('unlisted', 30)]
      assert.deepEqual([...(await lease(scene, 'mail')), ...(await lease(scene, 'mail'))], expected)
    }))

  test(`BACKLOG-4: ${nodes} nodes work off three times what fits, without an operator`, () =>
    playScene({ nodes, shards: 2, backlog: budget }, async (scene) => {
      await scene.createTasks('listed', 92, { delay: duration(5_000) })
      await scene.pass(1)
      await scene.createTasks('unlisted', 208, { delay: duration(5_000) })
      await scene.pass(1)
      assert.deepEqual([listCapped(scene), readUsage(scene)], [['default/default'], 0.94])
      const requests = await scene.awaitArrivals('', 300)
      assert.equal(new Set(requests.map(({ taskId }) => taskId)).size, 300)
      await scene.pass(70)
      assert.deepEqual(listCapped(scene), [])
    }))
}

test('BACKLOG-4: a queue with ordering keys is not capped, since that would save nothing', () =>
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

/** Runs a script once 92 tasks have filled the share of the queue `mail`. */
function playCapped(nodes: number, fields: SceneTask, script: (scene: Scene) => Promise<void>) {
  return playScene({ nodes, shards: nodes, backlog: budget }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail' } })
    await scene.createTasks('spam', 92, { ...mail, ...fields })
    await scene.pass(1)
    await scene.createTasks('excess', 6, { ...mail, ...fields })
    await cancel(scene, 'excess', 6)
    await scene.pass(9)
    assert.deepEqual(listCapped(scene), ['default/mail'])
    await script(scene)
  })
}

for (const [when, delayMs] of Object.entries({ due: 0, 'soon due': 20_000 })) {
  test(`BACKLOG-6: a full queue returns its newest tasks to disk for a later queue (${when})`, () =>
    playCapped(1, { delay: duration(delayMs) }, async (scene) => {
      await scene.createTasks('later', 40, job)
      await scene.pass(15)
      assert.deepEqual([listCapped(scene), readUsage(scene)], [['default/mail'], 0.94])
      const { explanations } = await scene.call('ExplainTask', { taskId: 'spam-54' })
      assert.equal(explanations[1]?.code, 'MEMORY')
      assert.deepEqual(await lease(scene, 'mail'), listIds('spam', 54))
      await scene.pass(2)
      assert.deepEqual(await lease(scene, 'mail'), listIds('spam', 92).slice(54))
      assert.deepEqual(await lease(scene, 'default'), listIds('later', 40))
    }))

  test(`BACKLOG-4: a listed task that leaves a full queue is not evicted with it (${when})`, () =>
    playCapped(1, { delay: duration(delayMs) }, async (scene) => {
      const task = { taskId: 'spam-91', queue: 'default' }
      await scene.call('UpdateTask', { task, updateMask: { paths: ['queue'] } })
      await scene.pass(15)
      await scene.createTasks('later', 40, job)
      await scene.pass(2)
      assert.deepEqual(await lease(scene, 'default'), ['spam-91', ...listIds('later', 40)])
    }))
}

test('BACKLOG-4: neither a cap nor its end lists the tasks of other queues twice', () =>
  playCapped(1, {}, async (scene) => {
    await scene.createTasks('soon', 3, { ...job, delay: duration(40_000) })
    const task = { taskId: 'soon-0', labels: { size: 'large' } }
    await scene.call('UpdateTask', { task, updateMask: { paths: ['labels'] } })
    await cancel(scene, 'spam', 92)
    await scene.pass(5)
    assert.deepEqual([listCapped(scene), readUsage(scene)], [[], 0.03])
  }))

test('BACKLOG-4: cancelling a coming peak ends the cap on followers too', () =>
  playCapped(3, { delay: duration(50_000) }, async (scene) => {
    await cancel(scene, 'spam', 92)
    await scene.pass(70)
    assert.deepEqual(listCapped(scene), [])
  }))

test('BACKLOG-4: a node can be drained although all nodes have capped a queue', () =>
  playCapped(3, {}, async (scene) => {
    const nodeId = await scene.leaderOf(1)
    await scene.call('DrainNode', { nodeId })
    await scene.pass(10)
    for (const shardId of [0, 1, 2, 3]) assert.notEqual(await scene.leaderOf(shardId), nodeId)
  }))

test('BACKLOG-4: no task is lost if each node is killed during a cap', () =>
  playCapped(3, {}, async (scene) => {
    await scene.createTasks('before', 9, mail)
    await scene.killEachNode()
    await scene.createTasks('after', 9, mail)
    await cancel(scene, 'spam', 92)
    assert.equal(await countLeases(scene), 18)
  }))

test('BACKLOG-4: a reload is no start, and loses nothing if a new cap cuts it short', () =>
  playCapped(1, {}, async (scene) => {
    await scene.createTasks('unlisted', 9, mail)
    const shards = scene.cluster.machines[0]?.process?.node?.shards ?? assert.fail()
    for (const { replica } of shards.locals.values()) {
      const { accounts } = replica.machine.paging.timers
      for (const account of accounts.incomplete) account.share = Infinity
      replica.reloadCapped()
      assert.deepEqual([replica.isSorting, shards.isLoading], [true, false])
      for (const account of accounts.incomplete) accounts.cap(account)
    }
    await scene.pass(5)
    await cancel(scene, 'spam', 92)
    assert.equal(await countLeases(scene), 9)
  }))

test('BACKLOG-4: a stuck tenant keeps out no other tenant or priority of its queue', () =>
  playCapped(1, { fairness: { key: 'big' } }, async (scene) => {
    const receipt = { queue: 'mail', target: { worker: { handler: 'receipt' } } }
    await scene.createTasks('unlisted', 9, { ...mail, fairness: { key: 'big' } })
    await scene.createTasks('urgent', 1, { ...receipt, fairness: { key: 'big' }, priority: 9 })
    await scene.createTasks('small', 8, { ...receipt, fairness: { key: 'small' } })
    await scene.pass(1)
    assert.deepEqual(await lease(scene, 'mail', ['receipt']), ['urgent-0', ...listIds('small', 8)])
    // This tenant is capped too, and must be reloaded while the other is stuck.
    await scene.createTasks('large', 80, { ...receipt, fairness: { key: 'large' } })
    await scene.pass(1)
    const ids = await lease(scene, 'mail', ['receipt'])
    assert.ok(ids.length < 80)
    await scene.pass(2)
    assert.deepEqual([...ids, ...(await lease(scene, 'mail', ['receipt']))], listIds('large', 80))
  }))

test('BACKLOG-4: tasks that have ended during a load do not keep a follower full', () =>
  playScene({ nodes: 3, shards: 1, backlog: { ...budget, tasksMax: 2_000 } }, async (scene) => {
    for (const { process } of scene.cluster.machines) {
      for (const { replica } of process?.node?.shards.locals.values() ?? []) {
        for (const [number, key] of listIds('default/gone', 2_000).entries())
          replica.machine.paging.timers.loadOld({
            kind: 'FIRE',
            dueMs: 0,
            number,
            priority: 0,
            key,
          })
        replica.due.collectDue(Infinity)
      }
    }
    await scene.pass(2)
    assert.ok(readUsage(scene) < 0.7)
  }))

test('BACKLOG-4: a queue gets no more memory by using more priorities', () =>
  playCapped(1, {}, async (scene) => {
    for (const priority of [1, 2]) {
      await scene.createTasks(`lane${priority}`, 20, { ...mail, priority })
      await scene.pass(1)
    }
    assert.equal(readUsage(scene), 0.94)
  }))

test('BACKLOG-5: the reloads of a large tenant do not use up the share of a small one', () =>
  playScene({ nodes: 1, shards: 1, backlog: budget }, async (scene) => {
    const small = { target: { worker: { handler: 'receipt' } }, fairness: { key: 'small' } }
    await scene.createTasks('soon', 20, { ...small, delay: duration(55_000) })
    for (let round = 0; round < 3; round += 1) {
      for (const part of ['listed', 'unlisted']) {
        await scene.createTasks(`${part}${round}`, 75, { ...job, fairness: { key: 'big' } })
        await scene.pass(1)
      }
      while ((await lease(scene, 'default', ['send'])).length > 0) await scene.pass(0.5)
      assert.equal(readUsage(scene), 0.2)
    }
    await scene.createTasks('now', 1, small)
    assert.deepEqual(await lease(scene, 'default', ['receipt']), ['now-0'])
  }))
