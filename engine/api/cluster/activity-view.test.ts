// If this breaks: the charts forget what happened when a leader dies, or count it twice.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { activityLimits, stepOf } from '#engine/shard/activity'
import { QueueRateTracker } from '#engine/shard/queue-rates'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { MachineEvent, TaskRecord } from '#machine'
import { activityOf } from './activity-view.ts'
import type { ApiNode } from './api-node.ts'

const { stepMs, stepsMax } = activityLimits
const startMs = 1_800_000_000_000

interface Replica {
  readonly leads: boolean
  readonly rates: QueueRateTracker
}

/** A cluster of one shard, whose replicas are these. */
function clusterOf(replicas: readonly Replica[], nowMs: number): ApiNode {
  const status = (node: number): object => {
    const { leads, rates } = replicas[node - 1] as Replica
    const tasks = { countsSinceMs: rates.activity.sinceMs }
    return { groups: [{ group: 1, leads, tasks }] }
  }
  const activity = (node: number, from: number): object => {
    const sums = new Map<number, Uint32Array>()
    replicas[node - 1]?.rates.activity.addTo(sums, from)
    return { steps: [...sums].map(([place, counts]) => [place, [...counts]] as const) }
  }
  return {
    clock: { wallMs: () => nowMs },
    topology: { nodes: replicas.map((_, i) => ({ id: (i + 1) as NodeId })) },
    isAlive: () => true,
    cluster: {
      tryCall: async (node: number, name: string, { from }: { from: number }) =>
        name === 'status' ? status(node) : activity(node, from),
    },
  } as unknown as ApiNode
}

/** Every second one attempt starts, 40 ms late, from the start of the book on. */
function busyBook(sinceMs: number, untilMs: number): QueueRateTracker {
  const rates = new QueueRateTracker(sinceMs)
  for (let atMs = sinceMs; atMs < untilMs; atMs += 1_000) {
    const event = { type: 'TASK_STARTED', atMs, key: 'shop/t', queue: 'mail', state: 'RUNNING' }
    const task = { attempts: [], definition: { ...anyDefinition, fireAtMs: atMs - 40 } }
    rates.note([{ ...event, attempt: 1 } as MachineEvent], () => task as unknown as TaskRecord)
  }
  return rates
}

interface Told {
  readonly steps: readonly { readonly startedCount: string; readonly latencyP99: object | null }[]
}

const startsOf = ({ steps }: Told): number[] => steps.map(({ startedCount }) => +startedCount)

test('each shard is counted once, by the replica that has counted longest', async () => {
  const nowMs = startMs + 10 * stepMs - 1
  const old = { leads: false, rates: busyBook(startMs, nowMs) }
  // It leads since it started anew, and knows only the end.
  const young = { leads: true, rates: busyBook(startMs + 7 * stepMs, nowMs) }
  const told = (await activityOf(clusterOf([young, old, old], nowMs), 0)) as Told
  assert.deepEqual(
    startsOf(told),
    Array.from({ length: 10 }, () => 10),
  )
  const { latencyP99 } = told.steps[3] ?? {}
  assert.deepEqual(latencyP99, { seconds: '0', nanos: 45_000_000 })
  const newest = (await activityOf(clusterOf([young, old], nowMs), nowMs - stepMs)) as Told
  assert.deepEqual(startsOf(newest), [10, 10])
})

test('an hour is kept, and what is older is forgotten', async () => {
  const untilMs = startMs + (stepsMax + 50) * stepMs
  const rates = busyBook(startMs, untilMs)
  const told = (await activityOf(clusterOf([{ leads: true, rates }], untilMs - 1), 0)) as Told
  assert.deepEqual(
    startsOf(told),
    Array.from({ length: stepsMax }, () => 10),
  )
  const sums = new Map<number, Uint32Array>()
  rates.activity.addTo(sums, 0)
  assert.equal(sums.size, stepsMax)
  assert.equal(Math.min(...sums.keys()), stepOf(startMs) + 50)
})
