// Lets the clock of a lone node, or most clocks of three, jump ahead by hours or a year and return.
// Work is created before the jump, under the wrong clocks, while the shards are ahead, and after an
// operator has rewound them. A failure means that something starts early once the clocks are right,
// that it is stuck, or that the operator is not told (PRESENT-1, PRESENT-2, REWIND-1 to REWIND-3).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { timestampMs, toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { sampleAgeMaxMs } from '#engine/leader/clock-quorum'
import { listSeeds } from '#seeds'
import { playScene, type Scene, webhookTo } from '../scene.ts'
import { kinds, TimedWork, type Work } from './timed-work.ts'

const hourMs = 3_600_000
/** The worker polls once a second, and a failover takes a few. */
const promptMs = 8_000
const waitMsMax = 100_000

class Story {
  readonly random: Prng
  readonly nodes: number
  readonly aheadMs: number
  readonly work = new TimedWork(() => this.scene)
  scene!: Scene
  isWorkerAway = false

  constructor(seed: number) {
    this.random = createPrng(seed)
    this.nodes = seed % 2 === 1 ? 1 : 3
    this.aheadMs = (seed % 4 < 2 ? 2 : 365 * 24) * hourMs
  }

  draw(): boolean {
    return this.random.range(0, 2) === 0
  }

  async pass(ms: number): Promise<void> {
    for (const untilMs = this.scene.nowMs + ms; this.scene.nowMs < untilMs;) {
      if (!this.isWorkerAway) await this.work.poll()
      await this.scene.pass(1)
    }
  }

  async createWork(phase: string): Promise<void> {
    for (const kind of kinds)
      await this.work.create(phase, kind, this.random.range(2_000, waitMsMax))
  }

  /** Returns once the nodes have read each other's new clocks. */
  async setClocks(count: number, aheadMs: number): Promise<void> {
    for (const { clock } of this.scene.cluster.machines.slice(0, count)) clock.set(aheadMs, 1)
    await this.scene.pass(3)
  }

  async restartPerhaps(): Promise<void> {
    if (this.draw()) await this.scene.killEachNode()
  }

  list(phase: string): Work[] {
    return [...this.work.all.values()].filter(({ taskId }) => taskId.startsWith(phase))
  }

  assertPrompt(all: readonly Work[], notBeforeMs = 0): void {
    for (const { taskId, kind, starts, dueMs } of all) {
      assert.equal(dueMs, undefined, `${taskId} has not finished`)
      for (const start of kind === 'lost' ? starts.slice(0, 1) : starts) {
        const lateMs = start.atMs - Math.max(start.dueMs, notBeforeMs)
        assert.ok(lateMs < promptMs, `${taskId} started ${lateMs} ms late`)
      }
    }
  }

  /** The jump ends the tasks whose start deadline or maximum age it passes. */
  async forgetExpired(): Promise<void> {
    for (const { taskId, dueMs } of this.list('before')) {
      const { task } = dueMs === undefined ? {} : await this.scene.call('GetTask', { taskId })
      if (/START_DEADLINE|MAX_AGE/.test(task?.endReason ?? '')) this.work.all.delete(taskId)
    }
  }

  async findProblem() {
    const { problems } = await this.scene.call('ListProblems', { namespace: '-' })
    return problems.find(({ problemId }) => problemId === 'shards-ahead')
  }

  async rewind(moveDelays: boolean) {
    const begun = await this.scene.call('RewindClocks', { moveDelays })
    const operation = await this.scene.awaitOperation(begun)
    assert.deepEqual([operation.state, operation.failures], ['OPERATION_STATE_SUCCEEDED', []])
    return operation
  }
}

/** A schedule for every half minute, and one that counts from the end of its last run. */
async function createSchedules({ scene }: Story): Promise<void> {
  const taskTemplate = { target: { worker: { handler: 'work' } } }
  const every = toDuration(30_000)
  for (const anchor of ['EPOCH', 'COMPLETION'] as const) {
    const spec = { intervals: [{ every, anchor: `INTERVAL_ANCHOR_${anchor}` as const }] }
    const scheduleId = anchor.toLowerCase()
    await scene.call('CreateSchedule', { schedule: { scheduleId, spec, taskTemplate } })
  }
}

async function play(story: Story): Promise<void> {
  const { scene, random, aheadMs } = story
  await createSchedules(story)
  await story.createWork('before')
  await story.pass(3_000)

  const wrongCount = story.nodes === 1 ? 1 : random.range(2, 4)
  await story.setClocks(wrongCount, aheadMs)
  story.isWorkerAway = story.draw()
  await story.createWork('wrong')
  const farMs = scene.nowMs + aheadMs + hourMs
  const far = { taskId: 'far', ...webhookTo('app'), scheduleTime: toTimestamp(farMs) }
  await scene.call('CreateTask', { task: far })
  await story.pass(random.range(1_000, 70_000))
  await story.setClocks(wrongCount, 0)
  const rightFromMs = scene.nowMs
  await story.forgetExpired()

  await story.restartPerhaps()
  const { title = '' } = (await story.findProblem()) ?? {}
  assert.match(title, aheadMs === 2 * hourMs ? /(1 hour 5\d minutes|2 hours).* ahead/ : /36\d days/)
  story.isWorkerAway = false
  const resumedMs = scene.nowMs
  await story.createWork('ahead')
  const dedupe = { key: 'key', window: toDuration(20_000) }
  const brief = { ...webhookTo('app'), dedupe, retention: toDuration(60_000) }
  const { task: kept } = await scene.call('CreateTask', { task: brief })
  const { explanations } = await scene.call('ExplainTask', { taskId: 'ahead-date' })
  assert.ok(explanations.some(({ code }) => code === 'NOT_DUE'))
  await story.pass(waitMsMax + promptMs)
  // Only the lease of a lost worker needs the operator, since the shard's clock stands still.
  story.assertPrompt(story.list('ahead').filter(({ kind }) => kind !== 'lost'))
  const wereDueAtOnce = story.list('wrong').filter(({ kind }) => ['job', 'release'].includes(kind))
  story.assertPrompt(wereDueAtOnce, resumedMs)

  await story.work.create('across', 'date', 60_000)
  const { notes } = await story.rewind(false)
  assert.equal(notes[0]?.code, 'DELAY_KEPT')
  const { task } = await scene.call('GetTask', { taskId: 'far' })
  assert.equal(timestampMs(task?.scheduleTime), farMs, 'a date stays')
  assert.equal(await story.findProblem(), undefined)
  const { stats } = await scene.call('GetQueueStats', { queueId: 'default' })
  assert.ok(Number(stats?.pendingCount) >= 2, 'the tasks for later no longer count as due')
  assert.ok(
    Number(stats?.dispatchRate) > 0 && Number(stats?.dispatchRate) < 1,
    'of the last minute',
  )
  await story.rewind(true)
  assert.equal((await story.rewind(true)).succeededCount, '0', 'a repetition changes nothing')
  await story.restartPerhaps()
  const rewoundMs = scene.nowMs
  await story.createWork('rewound')
  await story.pass(waitMsMax + 2 * promptMs)

  story.assertPrompt([...story.list('across'), ...story.list('rewound')])
  for (const { taskId, dueMs, starts } of story.work.all.values()) {
    assert.equal(dueMs, undefined, `${taskId} has not finished`)
    const early = starts.filter((one) => one.atMs >= rightFromMs && one.atMs < one.dueMs)
    assert.deepEqual(early, [], `${taskId} started early or twice`)
  }
  for (const scheduleId of ['epoch@', 'completion@']) {
    const runs = story.list(scheduleId).filter(({ starts }) => (starts[0]?.atMs ?? 0) > rewoundMs)
    assert.ok(runs.length >= 3, `${scheduleId} has run ${runs.length} times since the rewind`)
  }
  await assert.rejects(scene.call('GetTask', { taskId: kept?.taskId ?? '' }), /there is no task/)
  await scene.call('CreateTask', { task: brief })
  for (const shardId of story.nodes === 1 ? [] : [1, 2, 3, 4]) {
    assert.ok((await scene.call('CompareShardDigests', { shardId })).equal)
  }
}

for (const seed of listSeeds(4)) {
  test(`nothing is early or stuck after fast clocks were put right (seed ${seed})`, async () => {
    const story = new Story(seed)
    await playScene({ nodes: story.nodes, shards: 4, answer: story.work.answer }, (scene) => {
      story.scene = scene
      return play(story)
    })
  })
}

test('one slow clock does not shorten a backoff, even while another node is down', async () => {
  const story = new Story(2)
  await playScene({ shards: 1, answer: story.work.answer }, async (scene) => {
    story.scene = scene
    await story.work.create('before', 'snooze', 10 * 60_000)
    await story.work.create('before', 'at-once', 0)
    await scene.awaitArrivals('before', 1)
    await story.setClocks(1, -hourMs)
    scene.kill(2)
    await scene.pass(sampleAgeMaxMs / 1_000 + 2)
    await story.pass(5_000)
    assert.equal(story.list('before-snooze')[0]?.starts.length, 1)
    await scene.start()
    await story.pass(20_000)
    assert.equal(story.list('before-snooze')[0]?.starts.length, 1)
  })
})

test('a rewind changes nothing where the clocks were always right', async () => {
  const story = new Story(2)
  await playScene({ answer: story.work.answer }, async (scene) => {
    story.scene = scene
    await createSchedules(story)
    await story.createWork('before')
    await story.pass(40_000)
    const { succeededCount, unchangedCount, notes } = await story.rewind(true)
    assert.deepEqual([succeededCount, notes], ['0', []])
    assert.ok(Number(unchangedCount) > kinds.length)
  })
})
