// A failover test that kills one node after another under load, until every shard has lost its
// leader once.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { shardOf } from '#proto'
import type { SchedulerClient } from '#sdk'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { checkDeliveries, type Kill, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import type { Receiver } from '../receiver/receiver.ts'
import { checkTasksEnded, repetitionFaults } from '../checkers/records-check.ts'

export interface FailoverSize {
  readonly taskCount: number
  readonly perSecond: number
  readonly shardCount: number
  /** The delay of every third response, which ensures that attempts are in flight at a kill. */
  readonly slowAnswerMs: number
}

/** Three kills suffice if leaders stay put, but on a busy machine they move between kills. */
const killsMax = 8

interface LeaderKill extends Kill {
  readonly shards: ReadonlySet<number>
}

/** Asserts that every task is delivered, and that only attempts affected by a kill are repeated. */
export async function killEveryLeader(t: TestContext, size: FailoverSize): Promise<void> {
  const { taskCount, perSecond, shardCount, slowAnswerMs } = size
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { shards: shardCount },
    receiver: { respond: (_, at) => (at % 3 === 0 ? { delayMs: slowAnswerMs } : undefined) },
  })
  const load = new Load({
    client,
    prefix: 'f',
    // The load is unbounded, so that it is still running at each kill even on a slow machine.
    count: Number.POSITIVE_INFINITY,
    perSecond,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => 300 + ((position * 7_919) % 3_000),
  })
  t.after(() => load.stop())
  const running = load.run()
  const kills: LeaderKill[] = []
  /** Shards whose leader was not killed yet. */
  const spared = new Set(Array.from({ length: shardCount }, (_, i) => i + 1))
  while (spared.size > 0 && kills.length < killsMax) {
    const progress = ((kills.length + 1) * taskCount) / 5
    await within(90_000, 'progress before the next kill', load.awaitAcknowledged(progress))
    const nodeId = await findLeaderOfMostShards(client, spared)
    const shards = await shardsLedBy(client, nodeId)
    await cluster.process(nodeId).kill()
    kills.push({ nodeId, atMs: Date.now(), shards })
    for (const shard of shards) spared.delete(shard)
    // Beside other test jobs on two cores, merely loading the modules has taken half a minute.
    await within(90_000, `node ${nodeId} is ready again`, cluster.restart(nodeId))
    // Wait until the node leads shards again, so that leaders are spread out before the next kill.
    await within(
      30_000,
      `node ${nodeId} leads again`,
      cluster.process(nodeId).event('leader', (line) => line['leading'] === true),
    )
  }
  const afterwards = load.acknowledged.size + taskCount / 10
  await within(
    60_000,
    'the end of the load',
    load.awaitAcknowledged(Math.max(taskCount, afterwards)),
  )
  load.stop()
  await within(60_000, 'all answers', running)
  assert.deepEqual([...spared], [], 'every shard lost its leader at least once')
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))

  await eventually('every task has come', async () => {
    const left = load.acknowledged.size - receiver.arrivals.distinctKeys
    return left <= 0 ? true : `${left} have not`
  })
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))

  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.equal(report.missing.length, 0, `lost: ${summarizeList(report.missing)}`)
  assert.equal(report.faults.length, 0, summarizeList(report.faults))
  assert.equal(report.strangers.length, 0, summarizeList(report.strangers))
  const faults = await repetitionFaults(client, report.repeated, kills)
  assert.equal(faults.length, 0, summarizeList(faults))
  assert.ok(report.repeated.size > 0, 'no kill met an attempt in flight: this run proved nothing')

  for (const kill of kills) t.diagnostic(describeGap(receiver, kill, shardCount))
  const { p50, p99, max } = receiver.stats().dispatchDelayMs
  t.diagnostic(`dispatch delay in ms: p50 ${p50}, p99 ${p99}, max ${max}`)
  t.diagnostic(`repeated: ${report.repeated.size}; slowest answer ${Math.round(load.slowestMs)} ms`)
}

async function findLeaderOfMostShards(
  client: SchedulerClient,
  of: ReadonlySet<number>,
): Promise<number> {
  const counts = await Promise.all(
    [1, 2, 3].map(async (nodeId) => {
      const led = await shardsLedBy(client, nodeId)
      return { nodeId, count: [...led].filter((shard) => of.has(shard)).length }
    }),
  )
  return counts.reduce((most, each) => (each.count > most.count ? each : most)).nodeId
}

async function shardsLedBy(client: SchedulerClient, nodeId: number): Promise<Set<number>> {
  const { shards } = await client.shardMap()
  return new Set(shards.filter((s) => s.leaderNodeId === nodeId).map((s) => s.shardId))
}

/** Describes how long the shards that lost their leader took to deliver tasks again. */
function describeGap(receiver: Receiver, kill: LeaderKill, shardCount: number): string {
  const { nodeId, atMs, shards } = kill
  const firstAfter = new Map<number, number>()
  for (const { taskId, wallMs, attempt } of receiver.arrivals) {
    if (wallMs <= atMs || attempt > 1) continue
    const shard = shardOf('default', taskId, shardCount)
    if (shards.has(shard) && !firstAfter.has(shard)) firstAfter.set(shard, wallMs - atMs)
  }
  const gaps = [...firstAfter.values()].sort((a, b) => a - b)
  const longest = gaps.at(-1) ?? Number.NaN
  const span = `${gaps[0]} to ${longest} ms`
  return `node ${nodeId} killed, ${shards.size} shards led: fired again after ${span}`
}
