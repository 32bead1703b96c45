// Read-only helpers for tests that add nodes or move replicas.

import assert from 'node:assert/strict'
import type { SchedulerClient } from '#sdk'
import { eventually } from '../cluster-fixture.ts'

/** Waits until an operation has succeeded; rejects with its reason when it failed. */
export async function awaitOperationSuccess(
  client: SchedulerClient,
  id: string | undefined,
): Promise<void> {
  await eventually(
    'the operation ends',
    async () => {
      // Stay well within the call's deadline, even on a busy machine.
      const { operation } = await client.call('WaitOperation', {
        operationId: id ?? '',
        timeout: { seconds: 1 },
      })
      assert.notEqual(operation?.state, 'OPERATION_STATE_FAILED', operation?.error?.message)
      return operation?.state === 'OPERATION_STATE_SUCCEEDED' || `${operation?.state}`
    },
    { timeoutMs: 100_000 },
  )
}

/** Returns the replicas' nodes, such as `1 2 3`, for the metadata group and for each shard. */
export async function listReplicaNodes(client: SchedulerClient): Promise<readonly string[]> {
  const { shards } = await client.call('ListShards', {})
  return shards.map(({ replicas }) => replicas.map(({ nodeId }) => nodeId).join(' '))
}

/** Waits until the three replicas of every shard have caught up, and asserts that they agree. */
export async function awaitEqualReplicas(client: SchedulerClient): Promise<void> {
  for (const { shardId, commitIndex } of (await client.call('ListShards', {})).shards.slice(1)) {
    const hashes = await eventually(`three hashes of shard ${shardId}`, async () => {
      // The call is refused while the replicas have no recent entry in common.
      const answer = await client.call('CompareShardDigests', { shardId }).catch(String)
      if (typeof answer === 'string') return answer
      if (Number(answer.index) < Number(commitIndex)) return `one is only at ${answer.index}`
      const known = answer.replicas.map(({ digest }) => digest).filter((digest) => digest !== '')
      return known.length === 3 ? known : `${known.length} replicas have one`
    })
    assert.equal(new Set(hashes).size, 1, `shard ${shardId} has the hashes ${hashes.join(', ')}`)
  }
}
