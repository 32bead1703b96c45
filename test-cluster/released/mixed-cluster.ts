// A cluster for upgrade tests. Its three nodes start on an earlier release, and each can be
// switched between that release and the current code.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { pathToFileURL } from 'node:url'
import { version as newVersion } from '#engine/kernel/version'
import type { SchedulerClient } from '#sdk'
import { clusterFor, eventually, within } from '../rig/cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'
import { rootKey, writeRootKey } from './node-at.ts'
import { type Release, unpackReleased } from './released-program.ts'
import { ask } from './rest.ts'

export type Version = 'released' | 'new'

export interface MixedCluster {
  readonly t: TestContext
  readonly cluster: ProcessCluster
  /** A client from the released SDK, because users upgrade their clients last. */
  readonly client: SchedulerClient
  readonly folders: Readonly<Record<Version, string>>
  readonly versionOf: (id: number) => Version
  /** Restarts a node on a version. Like a package upgrade, it does not wait for readiness. */
  readonly install: (id: number, version: Version) => Promise<void>
}

const shardCount = 2
/** This generous timeout only serves to name a missing event in the failure. */
export const eventMsMax = 150_000

/** Rejects with `MissingTool` if the release is not available from the git history. */
export async function startReleased(t: TestContext, release: Release): Promise<MixedCluster> {
  const released = await unpackReleased(release)
  const keys = mkdtempSync(join(tmpdir(), 'schedd-keys-'))
  t.after(() => rmSync(keys, { recursive: true }))
  const folders = { released, new: join(import.meta.dirname, '../..') }
  const versions = new Map<number, Version>()
  const versionOf = (id: number): Version => versions.get(id) ?? 'released'
  const cluster = await clusterFor(t, {
    shards: shardCount,
    access: { rootKeyFile: writeRootKey(keys) },
    of: (id) => ({ program: () => folders[versionOf(id)] }),
  })
  await cluster.start()
  const sdk = pathToFileURL(join(released, 'sdk', 'index.ts')).href
  const { SchedulerClient: Client } = (await import(sdk)) as typeof import('#sdk')
  const client = new Client({ endpoints: cluster.endpoints, apiKey: rootKey })
  t.after(() => client.close())
  await client.connect()
  const install = async (id: number, version: Version): Promise<void> => {
    const node = cluster.process(id)
    if (node.running)
      assert.equal(await within(eventMsMax, `the stop of node ${id}`, node.stop()), 0)
    versions.set(id, version)
    node.start()
  }
  return { t, cluster, client, folders, versionOf, install }
}

/** Moves the leadership of the metadata group to the first node, and of each shard to the next. */
export async function placeLeaders(
  client: SchedulerClient,
  nodeIds: readonly [number, number, number],
): Promise<void> {
  for (const [shardId, targetNodeId] of nodeIds.entries()) {
    const transfer = () => client.call('TransferLeader', { shardId, targetNodeId }).catch(String)
    await eventually(`node ${targetNodeId} leads ${shardId}`, transfer, { timeoutMs: eventMsMax })
  }
}

/**
 * Waits until every node knows that all run the new version. A node learns that from its own pings,
 * so it can lag a second or two behind the node that has answered the health check.
 */
export async function awaitUpgradeKnown({ cluster }: MixedCluster): Promise<void> {
  for (const { admin } of cluster.nodes) {
    const check = async (): Promise<true | string> => {
      const { nodes } = await ask(admin, 'GET /v1/cluster/nodes')
      const versions = (nodes as { readonly version?: string }[]).map(({ version }) => version)
      return versions.every((version) => version === newVersion) || `it sees ${versions.join(', ')}`
    }
    await eventually(`${admin} sees the upgrade`, () => check().catch(String), {
      timeoutMs: eventMsMax,
    })
  }
}

/** Asserts that the replicas of each shard have the same state hash. */
export async function assertReplicasAgree(client: SchedulerClient): Promise<void> {
  for (let shardId = 1; shardId <= shardCount; shardId += 1) {
    const compared = await eventually(`digests of shard ${shardId}`, async () => {
      const answer = await client.call('CompareShardDigests', { shardId }).catch(String)
      if (typeof answer === 'string') return answer
      const told = answer.replicas.filter(({ digest }) => digest !== '').length
      return told === 3 ? answer : `${told} replicas have one`
    })
    const { equal, index, replicas } = compared
    const digests = replicas.map(({ nodeId, digest }) => `node ${nodeId} has ${digest}`)
    assert.ok(equal, `shard ${shardId} differs at entry ${index}: ${digests.join(', ')}`)
  }
}
