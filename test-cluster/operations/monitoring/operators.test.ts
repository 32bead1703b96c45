// Tests what operators see and do, in virtual time: why tasks wait, the problems and counters, and
// bulk operations. A failure means that a reason is missing, or that a failover changes a result.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import {
  connectionRefused,
  playScene,
  type Scene,
  type SceneOptions,
  type SceneTask,
  webhookTo,
} from '#test-cluster/sim/scene'

interface Way {
  /** The block reason without its prefix. It is also used as the queue's name. */
  readonly reason: string
  readonly queue?: object
  readonly prepare?: (scene: Scene, queueId: string) => Promise<unknown>
  readonly count?: number
  /** The fields that all tasks of this case share. */
  readonly task?: SceneTask
  /** If set, the first tasks start and never get an answer. */
  readonly startsSome?: boolean
  readonly says: RegExp
}

const one = { maxConcurrentDispatches: 1 }
/** A rate limit that allows one start, and the next one only much later. */
const rare = { maxDispatchesPerSecond: 0.001, maxBurstSize: 1 }

const ways: readonly Way[] = [
  {
    reason: 'QUEUE_PAUSED',
    prepare: (scene, queueId) => scene.call('PauseQueue', { queueId, reason: 'the bank asked' }),
    says: /^queue QUEUE_PAUSED is paused since 2.*: the bank asked; it has to be resumed$/,
  },
  {
    reason: 'KEY_PAUSED',
    prepare: (scene, queueId) => scene.call('PauseKey', { queueId, key: 'k' }),
    task: { concurrencyKey: 'k' },
    says: /^key k of queue KEY_PAUSED is paused since 2/,
  },
  { reason: 'QUEUE_RATE', queue: { rateLimit: rare }, startsSome: true, says: /the rate limit of/ },
  {
    reason: 'QUEUE_CONCURRENCY',
    queue: { rateLimit: one },
    startsSome: true,
    says: /the concurrency limit of queue QUEUE_CONCURRENCY$/,
  },
  {
    reason: 'KEY_RATE',
    queue: { defaultKeyLimit: rare },
    task: { concurrencyKey: 'k' },
    startsSome: true,
    says: /the rate limit of key k of queue KEY_RATE$/,
  },
  {
    reason: 'KEY_CONCURRENCY',
    queue: { defaultKeyLimit: one },
    task: { concurrencyKey: 'k' },
    startsSome: true,
    says: /the concurrency limit of key k of/,
  },
  {
    reason: 'ORDERING',
    task: { orderingKey: 'account-7' },
    startsSome: true,
    says: /its turn: task \S+, which has the same ordering key .* is RUNNING since 2/,
  },
  {
    reason: 'CIRCUIT_OPEN',
    // Nothing listens at this address, so each node's circuit breaker opens after a few failures.
    count: 300,
    task: { ...webhookTo('dead'), retryPolicy: { minBackoff: { seconds: 600 } } },
    says: /^it waits for https:\/\/dead.example, which does not answer since 2.*circuit is open/,
  },
  {
    reason: 'HOST_BUSY',
    startsSome: true,
    // Each node starts four tasks. With too few tasks per shard, the last task could be one of
    // them.
    count: 300,
    says: /^it waits for a connection to http.*its node allows 4; .*connectionsPerOrigin/,
  },
  {
    reason: 'NO_WORKER',
    task: { target: { worker: {} } },
    says: /^it waits until a worker .* asks for it$/,
  },
]

/** Enough that some are left waiting in each shard. */
const eachCount = 60

const hanging: SceneOptions = {
  webhook: { concurrency: 1_000, connectionsPerOrigin: 4 },
  answer: (url) => (url.includes('dead') ? connectionRefused : { manner: 'hangs' }),
}

test('each reason for waiting is shown on the task, on its queue and in the metrics', () =>
  playScene(hanging, async (scene) => {
    const check = async (way: Way, at: number): Promise<void> => {
      const { reason, says, count = eachCount, startsSome = reason === 'CIRCUIT_OPEN' } = way
      await scene.call('CreateQueue', { queue: { queueId: reason, ...way.queue } })
      await way.prepare?.(scene, reason)
      // Each case has its own host, so that the cases do not block each other.
      const fields = { queue: reason, ...webhookTo(`h${at}`), ...way.task }
      await scene.createTasks(
        reason,
        count,
        way.task?.orderingKey ? { ...fields, taskId: '' } : fields,
      )
      if (startsSome) await scene.awaitArrivals(way.task?.orderingKey ? '' : reason, 1)
      await scene.pass(1)
      const taskId = (await scene.call('CreateTask', { task: fields })).task?.taskId ?? ''
      await scene.pass(2)
      const { task, explanations } = await scene.call('ExplainTask', { taskId })
      const { stats } = await scene.call('GetQueueStats', { queueId: reason })
      for (const shown of [task, stats, (await scene.call('GetTask', { taskId })).task]) {
        assert.deepEqual(shown?.blockedBy, [`BLOCK_REASON_${reason}`])
      }
      assert.ok(
        Number(stats?.readyCount) > (startsSome ? 0 : count) && stats?.oldestReadyTime,
        reason,
      )
      assert.ok(
        explanations.some(({ message }) => says.test(message)),
        JSON.stringify(explanations),
      )
      for (const name of ['tasks_held', 'queue_ready', 'oldest_ready_seconds']) {
        const series = new RegExp(`${name}\\{.*"${reason}"`)
        assert.ok((await scene.sumMetric(series)) > 0, series.source)
      }
    }
    await Promise.all(ways.map(check))
  }))

test('a task says that its namespace is paused or has used up its quota', () =>
  playScene(hanging, async (scene) => {
    for (const [namespace, fields, says] of [
      ['small', { quotas: one }, /a quota is used up/],
      ['still', { paused: true }, /^namespace still is paused/],
    ] as const) {
      await scene.call('CreateNamespace', { namespace: { namespace, ...fields } })
      for (const taskId of ['a', 'b']) {
        await scene.call('CreateTask', { task: { namespace, taskId, ...webhookTo('app') } })
        await scene.awaitArrivals('a', 1)
        await scene.pass(1)
      }
      const { task, explanations } = await scene.call('ExplainTask', { namespace, taskId: 'b' })
      assert.ok(
        explanations.some(({ message }) => says.test(message)),
        JSON.stringify(explanations),
      )
      const { stats } = await scene.call('GetQueueStats', { namespace, queueId: 'default' })
      for (const shown of [task, stats])
        assert.deepEqual(shown?.blockedBy, ['BLOCK_REASON_NAMESPACE'])
    }
  }))

test('an acknowledgement outlives a leader but not its problem, and lost nodes are problems', () =>
  playScene({ shards: 4 }, async (scene) => {
    const assertProblems = async (expected: RegExp): Promise<void> => {
      await scene.pass(15)
      const { problems } = await scene.call('ListProblems', { namespace: '-' })
      // The warnings about this cluster's configuration do not matter here.
      const states = problems
        .filter(({ problemId }) => !problemId.startsWith('cluster-warning'))
        .map(
          ({ problemId, acknowledgement }) => `${problemId} ${acknowledgement ? 'known' : 'open'}`,
        )
      assert.match(states.join(), expected)
    }
    const task = { target: { worker: { handler: 'h' } } }
    await scene.createTasks('first', 1, task)
    await assertProblems(/^$/)
    await scene.pass(45)
    await assertProblems(/^no-worker\/default open$/)
    await scene.call('AcknowledgeProblem', { problemId: 'no-worker/default' })
    const leader = await scene.leaderOf(0)
    scene.kill(leader)
    await assertProblems(/^nodes-down open,no-worker\/default known$/)
    await scene.call('CancelTask', { taskId: 'first-0' })
    await assertProblems(/^nodes-down open$/)
    await scene.createTasks('second', 1, task)
    await scene.pass(60)
    await assertProblems(/no-worker\/default open/)
    scene.kill((leader % 3) + 1)
    await assertProblems(/unchecked\/shards open/)
  }))

const delay = { seconds: 3_600 }

test('three replicas count a task once, while leaders move and logs are replayed (METRICS-1)', () =>
  playScene({ shards: 4 }, async (scene) => {
    const readCounts = async (): Promise<number[]> => {
      await scene.pass(2)
      return await Promise.all(
        [/tasks_created_total/, /queue_tasks.*PENDING/].map((series) => scene.sumMetric(series)),
      )
    }
    for (const shardId of [1, 2, 3, 4]) {
      const targetNodeId = ((await scene.leaderOf(shardId)) % 3) + 1
      await Promise.all([
        scene.createTasks(`t${shardId}`, 50, { delay }),
        scene.call('TransferLeader', { shardId, targetNodeId }),
      ])
    }
    assert.deepEqual(await readCounts(), [200, 200])
    // The nodes die before their next flush, so each of them applies these entries again.
    await scene.createTasks('replayed', 50, { delay })
    scene.kill(1, 2, 3)
    await scene.start()
    await scene.createTasks('new', 7, { delay })
    assert.deepEqual(await readCounts(), [7, 257])
  }))

test('bulk operations on tasks and schedules go on under new leaders, and change only what matches', () =>
  playScene({ shards: 4 }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'old' } })
    const labels = { meant: 'yes' }
    await scene.createTasks('meant', 300, { delay, queue: 'old', labels })
    await scene.createTasks('unlabelled', 100, { delay, queue: 'old' })
    await scene.createTasks('elsewhere', 100, { delay, labels })
    const schedules = Array.from({ length: 90 }, (_, at) => ({
      scheduleId: `${at < 60 ? 'meant' : 'other'}-${at}`,
      labels: at < 60 ? labels : {},
      spec: { cron: ['0 3 * * *'] },
      taskTemplate: webhookTo('app'),
    }))
    await scene.call('BatchCreateSchedules', { schedules })
    const labelSelector = 'meant=yes'
    const cancel = (options: object) =>
      scene.call('BulkCancelTasks', { filter: { labelSelector, queues: ['old'] }, options })
    assert.equal((await scene.awaitOperation(await cancel({ dryRun: true }))).totalCount, '300')
    const refused = await scene.awaitOperation(await cancel({ maxAffected: '299' }))
    assert.match(`${refused.state} ${refused.error?.message}`, /_FAILED .*more than max_affected/)

    const options = { maxPerSecond: 30, requestId: 'once' }
    const cancelling = await cancel(options)
    const pausing = await scene.call('BulkPauseSchedules', {
      filter: { labelSelector },
      options: { maxPerSecond: 6 },
    })
    assert.equal((await cancel(options)).operation?.operationId, cancelling.operation?.operationId)
    await scene.pass(2)
    await scene.killEachNode()
    for (const begun of [cancelling, pausing]) {
      assert.equal((await scene.awaitOperation(begun)).state, 'OPERATION_STATE_SUCCEEDED')
    }
    const pageSize = 1_000
    const { tasks } = await scene.call('ListTasks', {
      filter: { states: ['TASK_STATE_CANCELLED'] },
      pageSize,
    })
    const paused = await scene.call('ListSchedules', {
      filter: { states: ['SCHEDULE_STATE_PAUSED'] },
      pageSize,
    })
    const ids = [
      ...tasks.map(({ taskId }) => taskId),
      ...paused.schedules.map(({ scheduleId }) => scheduleId),
    ]
    assert.deepEqual(
      ids.map((id) => id.split('-')[0]),
      Array(360).fill('meant'),
    )
    const purged = await scene.awaitOperation(await scene.call('PurgeQueue', { queueId: 'old' }))
    assert.equal(purged.succeededCount, '100')
  }))
