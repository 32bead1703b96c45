// Checks that background work waits during a peak of late tasks, and catches up afterwards.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '#base/clock'
import type { Executor } from '#engine/delivery/attempt'
import { SchedulerError } from '#engine/kernel/errors'
import { ForecastWatch, forecastWatchLimits } from '#engine/background/forecast-watch'
import type { ShardReplica } from '#engine/shard/replica'
import { VirtualCluster } from './virtual-cluster.ts'
import { buildReport } from './receivers.ts'
import { duration, timestamp } from './workload/wire.ts'

const target = { webhook: { url: 'http://receiver/hook' } }
const taskCount = 5_000
/** The peak lasts over ten seconds, and a round of the forecast falls into it. */
const due = (3 * forecastWatchLimits.intervalMs) / 1_000 - 4

function batchesOf(prefix: string, count: number, more: object): object[] {
  return Array.from({ length: count / 200 }, (_, batch) => ({
    requestId: `${prefix}-${batch}`,
    tasks: Array.from({ length: 200 }, (_, i) => {
      return { taskId: `${prefix}-${batch * 200 + i}`, target, ...more }
    }),
  }))
}

/** Each node delivers 400 tasks a second at most. */
function slowExecutors(seen: Set<string>): (clock: Clock) => Executor {
  return (clock) => {
    const executor = {
      inFlight: 0,
      room: 40,
      stop: async () => {},
      start: (({ taskId }, done) => {
        const startedAtMs = clock.wallMs()
        seen.add(taskId)
        executor.room -= 1
        clock.after(100, () => {
          executor.room += 1
          done(buildReport('answers', { startedAtMs, endedAtMs: clock.wallMs() }))
        })
        return { cut: () => {} }
      }) satisfies Executor['start'],
    }
    return executor
  }
}

function sceneOf(nodeCount: number, shardCount = 1) {
  const seen = new Set<string>()
  const cluster = new VirtualCluster(nodeCount, slowExecutors(seen), shardCount)
  for (const machine of cluster.machines) machine.utilization = 0.7
  const locals = () =>
    cluster.machines.flatMap(({ process }) => [...(process?.node?.shards.locals.values() ?? [])])
  const replicas = (): ShardReplica[] => locals().map(({ replica }) => replica)
  const backlogged = () => locals().filter(({ handle }) => handle.hasBacklog)
  /** The number of different states among the replicas. */
  const stateCount = () =>
    new Set(replicas().map(({ machine }) => machine.meta().stateHashLow)).size
  const create = async (prefix: string, count: number, atSecond: number, more = {}) => {
    const scheduleTime = timestamp(atSecond * 1_000)
    for (const batch of batchesOf(prefix, count, { scheduleTime, ...more })) {
      await cluster.call('TaskService/BatchCreateTasks', batch)
    }
  }
  const live = async (story: () => Promise<void>): Promise<void> => {
    await cluster.runScript(() => create('now', taskCount, due).then(story))
    assert.deepEqual(cluster.violations, [])
  }
  const storedCounts = (): number[] => replicas().map(({ machine }) => machine.meta().taskCount)
  return { seen, cluster, replicas, create, live, storedCounts, backlogged, stateCount }
}

const briefly = { retention: duration(60_000) }

test('retention and the forecast wait for the end of a peak, and then catch up', async (t) => {
  const { seen, cluster, replicas, create, live, storedCounts } = sceneOf(1)
  const { mock: forecasts } = t.mock.method(ForecastWatch.prototype, 'round')
  await live(async () => {
    const queue = { queueId: 'few', retention: { maxCount: '1' } }
    await cluster.call('QueueService/CreateQueue', { queue })
    await create('aged', 200, due - 57, briefly)
    await create('counted', 200, due - 57, { queue: 'few' })
    await cluster.until(due + 2)
    const [replica] = replicas()
    assert.ok(replica !== undefined && replica.background.load.defers('interruptible'))
    const { appliedIndex } = replica
    forecasts.resetCalls()
    await cluster.until(due + 11)
    assert.equal(forecasts.callCount(), 0, 'a forecast ran in the peak')
    assert.ok(replica.machine.taskCount > taskCount + 300)
    const entryCount = replica.appliedIndex - appliedIndex
    // Attempts end ten times a second, and each such round needs one entry.
    assert.ok(entryCount < 200, `removals that wait cause no entries: ${entryCount}`)
    await cluster.until(due + 30)
    assert.equal(forecasts.callCount(), 1)
    assert.equal(seen.size, taskCount + 400)
    assert.deepEqual(storedCounts(), [taskCount + 1])
    assert.equal(replica.machine.dirtyCount, 0)
  })
})

test('a list is complete in a peak, and a quota on payloads holds', async () => {
  const { cluster, live } = sceneOf(1)
  await live(async () => {
    const namespace = { namespace: 'small', quotas: { maxPayloadBytes: '1000' } }
    await cluster.call('NamespaceService/CreateNamespace', { namespace })
    const add = (taskId: string, more: object) =>
      cluster.callWithRetries('TaskService/CreateTask', { task: { taskId, target, ...more } })
    const large = { namespace: 'small', payload: Buffer.alloc(600) }
    await cluster.until(due + 3)
    await add('first', large)
    await cluster.until(due + 7)
    const refusal = await add('second', large)
    assert.ok(refusal instanceof SchedulerError)
    assert.equal(refusal.metadata['limit'], 'max_payload_bytes')
    await add('marked', { labels: { mark: 'x' } })
    const filter = { labelSelector: 'mark=x' }
    assert.equal((await cluster.call('TaskService/ListTasks', { filter })).tasks.length, 1)
  })
})

test('a power loss of all nodes in a peak loses nothing that had waited', async () => {
  const { seen, cluster, replicas, create, live, storedCounts } = sceneOf(3)
  await live(async () => {
    await create('aged', 200, due - 58, briefly)
    await cluster.until(due + 3)
    const finished = [...seen]
    await cluster.until(due + 4)
    await cluster.call('TaskService/CancelTask', { taskId: `now-${taskCount - 1}` })
    assert.ok(replicas().some(({ machine }) => machine.dirtyCount > 1_000))
    for (const machine of cluster.machines) machine.end('lost power')
    for (const taskId of finished) seen.delete(taskId)
    for (const machine of cluster.machines) machine.startLater(1_000)
    await cluster.until(due + 50)
    assert.deepEqual(
      finished.filter((taskId) => seen.has(taskId)),
      [],
      'none runs again',
    )
    assert.equal(finished.length + seen.size, taskCount + 200 - 1)
    assert.deepEqual(storedCounts(), [taskCount, taskCount, taskCount])
    assert.equal(new Set(replicas().map(({ machine }) => machine.meta().stateHashLow)).size, 1)
  })
})

test('followers postpone entries in a peak, and catch up by themselves after it', async () => {
  const { seen, cluster, replicas, live, backlogged, stateCount } = sceneOf(3, 3)
  await live(async () => {
    await cluster.until(due + 4)
    assert.equal(backlogged().length, 6)
    for (const { handle, replica } of backlogged()) {
      assert.ok(handle.status().commit - replica.appliedIndex > 20)
    }
    await cluster.until(due + 12)
    assert.deepEqual([seen.size, backlogged().length, stateCount()], [taskCount, 0, 3])
    for (const { machine } of replicas()) assert.equal(machine.dirtyCount, 0)
  })
})

test('a stale read, a snapshot and a comparison each make a follower catch up first', async () => {
  const { cluster, live, backlogged } = sceneOf(3, 3)
  await live(async () => {
    await cluster.until(due + 3)
    const [read, cut] = backlogged()
    assert.ok(read && cut)
    const [readCommit, cutCommit] = [read.handle.status().commit, cut.handle.status().commit]
    await read.read({ tasks: [], schedules: [], stale: true }, 1_000)
    assert.ok(read.replica.appliedIndex >= readCommit - 1)
    const snapshot = await cut.replica.cutSnapshot()
    assert.ok(snapshot && snapshot.meta.index >= cutCommit - 1)
    await snapshot.close()

    const compared = backlogged().at(-1)
    assert.ok(compared)
    const { commit } = compared.handle.status()
    const answer = await cluster.call('ClusterService/CompareShardDigests', {
      shardId: compared.group,
    })
    assert.ok(answer.equal && Number(answer.index) >= commit - 1, `${answer.index} of ${commit}`)
  })
})

test('a follower catches up before it counts for the trimmer, and while it holds a lease', async () => {
  const { cluster, live, backlogged } = sceneOf(3, 3)
  await live(async () => {
    await cluster.until(due + 3)
    const [asked, holder] = backlogged()
    assert.ok(asked && holder)
    const [askedCommit, holderCommit] = [
      asked.handle.status().commit,
      holder.handle.status().commit,
    ]
    await assert.rejects(asked.queries.retained({ type: 'crowds', shardCount: 3 }), SchedulerError)
    assert.ok(asked.replica.appliedIndex >= askedCommit - 1)

    const shards = cluster.machines[0]?.process?.node?.shards
    shards?.executing.sessionWith(holder.group).releaseLease(1, 1)
    shards?.leases.driveSessions()
    await cluster.until(cluster.now + 0.1)
    assert.ok(holder.replica.appliedIndex >= holderCommit - 1)
  })
})

test('a follower with a backlog takes over, and neither loses nor repeats what was recorded', async () => {
  const { seen, cluster, live, backlogged, stateCount } = sceneOf(3, 3)
  await live(async () => {
    await cluster.until(due + 2)
    const finished = [...seen]
    await cluster.until(due + 3)
    assert.equal(backlogged().length, 6)
    // These cancels are in the followers' logs, but not yet in their states.
    const cancelled = Array.from({ length: 12 }, (_, i) => `now-${taskCount - 1 - i}`)
    for (const taskId of cancelled) await cluster.call('TaskService/CancelTask', { taskId })
    cluster.machines[0]?.end('lost power')
    for (const taskId of finished) seen.delete(taskId)
    await cluster.until(due + 30)
    assert.deepEqual(
      [...finished, ...cancelled].filter((taskId) => seen.has(taskId)),
      [],
    )
    assert.equal(finished.length + cancelled.length + seen.size, taskCount)
    assert.equal(stateCount(), 3)
  })
})
