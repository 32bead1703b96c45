// Tests how the replicas' activity counts are merged. A failure means that charts lose or double
// activity when a leader dies.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { activityLimits, toActivityStep } from '#engine/shard/activity'
import { EntrySummary } from '#engine/shard/entry-summary'
import { namespaceActivityLimits } from '#engine/shard/namespace-activity'
import { QueueRateTracker } from '#engine/shard/queue-rates'
import { readClusterActivity, readNamespaceActivity } from './activity-view.ts'
import type { ApiNode } from './api-node.ts'

const { stepMs, stepsMax } = activityLimits
const startMs = 1_800_000_000_000

interface Replica {
  readonly leads: boolean
  readonly rates: QueueRateTracker
}

interface Asked {
  readonly from: number
  readonly namespace?: string
}

/** A cluster of one shard, whose replicas are these. */
function clusterOf(replicas: readonly Replica[], nowMs: number): ApiNode {
  const status = (node: number): object => {
    const { leads, rates } = replicas[node - 1] as Replica
    const countsSinceMs = rates.activity.sinceMs
    const namespaceCountsSinceMs = Math.max(countsSinceMs, rates.namespaceActivity.sinceMs)
    const tasks = { countsSinceMs, namespaceCountsSinceMs }
    return { groups: [{ group: 1, leads, tasks }] }
  }
  const activity = (node: number, { from, namespace }: Asked): object => {
    const sums = new Map<number, Uint32Array>()
    const { rates } = replicas[node - 1] as Replica
    if (namespace === undefined) rates.activity.addTo(sums, from)
    else rates.namespaceActivity.addTo(sums, `${namespace}/`, from)
    return { steps: [...sums].map(([place, counts]) => [place, [...counts]] as const) }
  }
  return {
    clock: { wallMs: () => nowMs },
    topology: { shards: 1, nodes: replicas.map((_, i) => ({ id: (i + 1) as NodeId })) },
    isAlive: () => true,
    cluster: {
      tryCall: async (node: number, name: string, asked: Asked) =>
        name === 'status' ? status(node) : activity(node, asked),
    },
  } as unknown as ApiNode
}

/** Builds a tracker in which one attempt starts every second, 40 ms late. */
function busyBook(sinceMs: number, untilMs: number): QueueRateTracker {
  const rates = new QueueRateTracker(sinceMs)
  for (let atMs = sinceMs; atMs < untilMs; atMs += 1_000) {
    start(rates, 'shop', atMs)
  }
  return rates
}

interface Told {
  readonly missingShardCount?: number
  readonly steps: readonly { readonly startedCount: string; readonly latencyP99: object | null }[]
}

const startsOf = ({ steps }: Told): number[] => steps.map(({ startedCount }) => +startedCount)

test('each shard is counted once, by the replica that has counted longest', async () => {
  const nowMs = startMs + 10 * stepMs - 1
  const old = { leads: false, rates: busyBook(startMs, nowMs) }
  // This leader restarted recently, so it has counted only the last steps.
  const young = { leads: true, rates: busyBook(startMs + 7 * stepMs, nowMs) }
  const told = (await readClusterActivity(clusterOf([young, old, old], nowMs), 0)) as Told
  assert.deepEqual(
    startsOf(told),
    Array.from({ length: 10 }, () => 10),
  )
  const { latencyP99 } = told.steps[3] ?? {}
  assert.deepEqual(latencyP99, { seconds: '0', nanos: 45_000_000 })
  const newest = (await readClusterActivity(clusterOf([young, old], nowMs), nowMs - stepMs)) as Told
  assert.deepEqual(startsOf(newest), [10, 10])
})

test('the steps that a late follower lacks come from a leader that started later', async () => {
  const nowMs = startMs + 5 * stepMs - 1
  const late = { leads: false, rates: busyBook(startMs, startMs + 3 * stepMs) }
  const young = { leads: true, rates: busyBook(startMs + 1.5 * stepMs, nowMs) }
  const activity = (await readClusterActivity(clusterOf([young, late], nowMs), 0)) as Told
  assert.deepEqual(startsOf(activity), [10, 10, 10, 10, 10])
})

test('an hour is kept, and what is older is forgotten', async () => {
  const untilMs = startMs + (stepsMax + 50) * stepMs
  const rates = busyBook(startMs, untilMs)
  const told = (await readClusterActivity(
    clusterOf([{ leads: true, rates }], untilMs - 1),
    0,
  )) as Told
  assert.deepEqual(
    startsOf(told),
    Array.from({ length: stepsMax }, () => 10),
  )
  const sums = new Map<number, Uint32Array>()
  rates.activity.addTo(sums, 0)
  assert.equal(sums.size, stepsMax)
  assert.equal(Math.min(...sums.keys()), toActivityStep(startMs) + 50)
})

function start(rates: QueueRateTracker, namespace: string, atMs: number): void {
  const key = `${namespace}/t`
  rates.note(new EntrySummary(atMs, [{ type: 'started', key, queue: 'mail', delayMs: 40 }]))
}

const ofNamespace = (cluster: ApiNode, namespace: string) =>
  readNamespaceActivity(cluster, namespace, 0) as Promise<Told>

test('a namespace has its own counts, also where a clock went back', async () => {
  const nowMs = startMs + 3 * stepMs - 1
  const rates = busyBook(startMs, nowMs)
  for (const step of [2, 0, 2]) start(rates, 'shop-2', startMs + step * stepMs)
  const cluster = clusterOf([{ leads: true, rates }], nowMs)
  const shop = await ofNamespace(cluster, 'shop')
  assert.deepEqual([startsOf(shop), shop.missingShardCount], [[10, 10, 10], 0])
  assert.deepEqual(shop.steps[1]?.latencyP99, { seconds: '0', nanos: 45_000_000 })
  const other = await ofNamespace(cluster, 'shop-2')
  assert.deepEqual([startsOf(other), other.steps[1]?.latencyP99], [[1, 0, 2], null])
  assert.deepEqual(startsOf(await ofNamespace(cluster, 'sho')), [0, 0, 0])
})

test('with many namespaces the history gets shorter, and stays exact', async () => {
  const rates = new QueueRateTracker(startMs)
  const [stepCount, namespaceCount] = [60, 900]
  for (let step = 0; step < stepCount; step += 1) {
    for (let i = 0; i < namespaceCount; i += 1) start(rates, `n${i}`, startMs + step * stepMs)
  }
  const cluster = clusterOf([{ leads: true, rates }], startMs + stepCount * stepMs - 1)
  const starts = startsOf(await ofNamespace(cluster, 'n0'))
  assert.deepEqual(new Set(starts), new Set([1]))
  // A name and a count take more than 64 bytes.
  const stepsAtMost = namespaceActivityLimits.bytesMax / (namespaceCount * 64)
  assert.ok(starts.length > 20 && starts.length < stepsAtMost, `${starts.length} steps`)
})
