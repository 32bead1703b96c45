// Tests, in virtual time, which webhooks go first when slots or connections are scarce. A failure
// means that urgent or healthy tasks wait behind a backlog, or that a shard starves.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { shardOf } from '#proto'
import { playScene, type Scene, type SceneOptions, webhookTo } from '#test-cluster/sim/scene'

/** Creates a task, and returns the time until it is sent. */
async function measureDelayMs(scene: Scene, name: string, task: object): Promise<number> {
  const fromMs = scene.nowMs
  await scene.createTasks(name, 1, task)
  return ((await scene.awaitArrivals(name, 1))[0]?.fromMs ?? Infinity) - fromMs
}

const scarceThings = {
  slots: { webhook: { concurrency: 4 }, targetOf: (at: number) => webhookTo(`h${at}`) },
  connections: { webhook: { connectionsPerOrigin: 4 }, targetOf: () => webhookTo('app') },
}

for (const [name, { webhook, targetOf }] of Object.entries(scarceThings)) {
  const options = { nodes: 1, shards: 4, webhook, answer: () => ({ delayMs: 400 }) }
  for (const [ageMs, least, most] of [
    [0, 0, 2],
    [36_000_000, 5, 9],
  ] as const) {
    test(`urgent webhooks get the ${name} before other shards' tasks of age ${ageMs} (TURN-5, TURN-6)`, () =>
      playScene(options, async (scene) => {
        const scheduleTime = toTimestamp(scene.nowMs - ageMs)
        await scene.createTasks('t', 120, (at) => ({ ...targetOf(at), scheduleTime }))
        const first = await scene.awaitArrivals('t', 30)
        assert.equal(new Set(first.map(({ taskId }) => shardOf('default', taskId, 4))).size, 4)
        const ids = Array.from({ length: 300 }, (_, at) => `u-${at}`).filter(
          (id) => shardOf('default', id, 4) === 1,
        )
        await scene.createTasks('u', 30, (at) => ({
          ...targetOf(at),
          taskId: ids[at] ?? '',
          priority: 9,
        }))
        const before = scene.requests().length
        await scene.awaitArrivals('u', 30)
        const order = scene
          .requests()
          .slice(before)
          .map(({ taskId }) => taskId[0])
          .join('')
        const passedCount = order.lastIndexOf('u') - order.indexOf('u') - 29
        assert.ok(order.indexOf('u') <= 7 && passedCount >= least && passedCount <= most, order)
      }))
  }
}

const hanging: SceneOptions = {
  nodes: 1,
  shards: 2,
  webhook: { connectionsPerOrigin: 16 },
  answer: (url) => (url.includes('report') ? { manner: 'hangs' } : {}),
}

for (const [count, bad] of [
  [200, 'report/'],
  [10, 'mail?report='],
] as const) {
  test(`${count} tasks that hang on /${bad} do not block /mail (LIMIT-30)`, () =>
    playScene(hanging, async (scene) => {
      await scene.createTasks('bad', count, (at) => webhookTo('app', bad + at))
      await scene.pass(31)
      for (let round = 0; round < 4; round += 1) {
        const delayMs = await measureDelayMs(scene, `mail${round}`, webhookTo('app', 'mail'))
        assert.ok(delayMs < 200, `task ${round} took ${delayMs} ms`)
        await scene.pass(13)
      }
    }))
}

test("only other hosts' tasks pass the backlog that a new leader sorts (LEADER-30)", () =>
  playScene({ nodes: 1, shards: 1, answer: () => ({ delayMs: 1_000 }) }, async (scene) => {
    await scene.createTasks('t', 2_000)
    const scheduleTime = toTimestamp(scene.nowMs + 1_000)
    await scene.createTasks('t', 1, { taskId: 't-2000', scheduleTime })
    await scene.createTasks('fresh', 1, { ...webhookTo('other'), scheduleTime })
    await scene.pass(0.5)
    scene.kill(1)
    await scene.pass(1)
    const before = scene.requests().length
    await scene.start()
    const [fresh] = await scene.awaitArrivals('fresh', 1)
    const delayMs = (fresh?.fromMs ?? Infinity) - (scene.requests()[before]?.fromMs ?? 0)
    assert.ok(delayMs < 100, `${delayMs} ms`)
    await scene.pass(3)
    const sent = scene
      .requests('t')
      .slice(before)
      .filter(({ attempt }) => attempt === 1)
    const order = sent.map(({ taskId }) => Number(taskId.slice(2)))
    assert.deepEqual(
      order,
      order.toSorted((a, b) => a - b),
    )
  }))

test("runs that the node aborts for their successors do not open their host's breaker", () =>
  playScene({ nodes: 1, shards: 1, answer: () => ({ delayMs: 20_000 }) }, async (scene) => {
    const spec = { cron: ['*/3 * * * * *'] }
    const schedule = {
      scheduleId: 's',
      spec,
      overlapPolicy: 'OVERLAP_POLICY_CANCEL_OTHER',
      taskTemplate: webhookTo('app'),
    } as const
    await scene.call('CreateSchedule', { schedule })
    await scene.pass(45)
    const delaysMs = scene.requests().map(({ fromMs, scheduledMs }) => fromMs - scheduledMs)
    assert.ok(delaysMs.length >= 14 && Math.max(...delaysMs) < 200, delaysMs.join())
  }))
