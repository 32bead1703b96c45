// Tests finalizing an upgrade. A failure means that the cluster enables features that one of its
// nodes lacks, or cannot enable them at all.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { type ClusterVersion, putClusterVersion } from '#engine/catalog/cluster-version'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import { ownVersion, versionInForce } from '#engine/cluster/metadata/version-in-force'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { serve } from '../request/methods.ts'
import { type RunningVersion, upgradeMethods } from './upgrade-service.ts'

const runs = (version: string, level: number): RunningVersion['runs'] => ({ version, level })

function start(...versions: RunningVersion['runs'][]) {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const resources = { store, view: new ResourceView(store), clock, random: createPrng(1).range }
  const nodes = [...versions]
  const running = (): RunningVersion[] => nodes.map((each, i) => ({ node: i + 1, runs: each }))
  const topology: { foundedBy?: ClusterVersion } = {}
  const inForce = (): ClusterVersion => versionInForce(topology, store.table)
  const handlers = serve('ClusterService', { ...resources, running, inForce }, upgradeMethods)
  const finalize = async (version = '', requestId = ''): Promise<unknown> =>
    await handlers['ClusterService/FinalizeUpgrade']?.({ version, requestId } as never, {
      timeoutMs: 1_000,
    })
  return { nodes, finalize, inForce, store, topology }
}

test('a version that all nodes can do is agreed on, and none before it again', async () => {
  const next = commandLevel + 1
  const { nodes, finalize, inForce, store } = start(
    runs('0.10.0', next),
    runs('0.9.1', commandLevel),
  )
  await assert.rejects(finalize(), /older than 0\.10\.0: node 2; start that version/)
  assert.deepEqual(await finalize('0.9.1', 'a'), { clusterVersion: '0.9.1' })
  assert.deepEqual(inForce(), { version: '0.9.1', level: commandLevel })
  nodes[1] = runs('0.10.0', next)
  assert.deepEqual(await finalize('0.9.1', 'a'), { clusterVersion: '0.9.1' }, 'a repetition')
  assert.deepEqual(await finalize('0.10.0', 'b'), { clusterVersion: '0.10.0' })
  assert.deepEqual(inForce(), { version: '0.10.0', level: next })
  const record = store.table.get('clusterVersion', 'cluster')
  await finalize()
  assert.equal(store.table.get('clusterVersion', 'cluster'), record, 'it is so already')
  nodes[1] = undefined
  assert.deepEqual(await finalize('0.10.0', 'b'), { clusterVersion: '0.10.0' }, 'it is done')
  nodes[1] = runs('0.10.0', next)
  // A node was rolled back after the upgrade had been finalized.
  nodes[0] = runs('0.9.1', commandLevel)
  await assert.rejects(finalize(), /older than 0\.10\.0: node 1/)
  assert.deepEqual(inForce(), { version: '0.10.0', level: next })
})

test('a build that can do more under the same version is one to agree on', async () => {
  const { nodes, finalize, inForce } = start(runs('0.1.0', commandLevel - 1))
  await finalize('0.1.0')
  nodes[0] = runs('0.1.0', commandLevel)
  await finalize('0.1.0')
  assert.deepEqual(inForce(), runs('0.1.0', commandLevel))
})

test('TOPOLOGY-18: the founder is in force until a newer version is finalized', async () => {
  const { finalize, inForce, topology } = start(ownVersion, runs('0.1.0', 6))
  assert.deepEqual(inForce(), runs('0.1.0', 6), 'the first release left no record')
  topology.foundedBy = ownVersion
  assert.deepEqual(await finalize('0.1.0'), { clusterVersion: ownVersion.version })
  assert.deepEqual(inForce(), ownVersion, 'an older node does not lower it')
})

test('two concurrent first finalizations agree', async () => {
  const { finalize, inForce, store } = start(runs('0.3.0', 8))
  store.before = () => {
    store.table.apply({
      changes: [putClusterVersion(store.table, { version: '0.2.0', level: 7 })],
      requestHash: 0,
      atMs: 1,
    })
  }
  await finalize()
  assert.deepEqual(inForce(), runs('0.3.0', 8))
})

test('it is refused while a node is silent or older, with what to do', async () => {
  const { nodes, finalize, inForce } = start(runs('0.2.0', 7), undefined, runs('0.1.0', 6))
  await assert.rejects(finalize(), /^SchedulerError: node 2 is unreachable, .* start it first/)
  nodes[1] = runs('0.2.0', 7)
  await assert.rejects(finalize('0.2.0'), /older than 0.2.0: node 3; start that/)
  nodes[2] = runs('0.2.0', 7)
  await assert.rejects(finalize('new'), /version: must be a version, for example 0.2.0/)
  await assert.rejects(finalize('0.1.0'), (error: Error) => {
    assert.ok(error instanceof SchedulerError)
    assert.deepEqual(
      error.violations.map(({ field }) => field),
      ['version'],
    )
    return true
  })
  assert.deepEqual(inForce(), runs('0.1.0', 6))
})

test('finalizing works after a snapshot has replaced the resource table', async () => {
  const { finalize, store } = start(runs('0.9.1', 7))
  Object.assign(store, { table: new SoloTable().table })
  assert.deepEqual(await finalize(), { clusterVersion: '0.9.1' })
})
