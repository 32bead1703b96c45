// Ways to break a node, so that its alerts fire.

import { pathToFileURL } from 'node:url'
import { join } from 'node:path'
import type { SchedulerClient } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'

/**
 * Node.js flags that let a test shift a node's clock, and slow its disk with a `slow-disk` file.
 */
export const faultHooks: readonly string[] = [
  '../../released/clock-hook.ts',
  '../faults/slow-disk-hook.ts',
]
  .map((path) => pathToFileURL(join(import.meta.dirname, path)).href)
  .flatMap((url) => ['--import', url])

/** Runs `start` so that the clocks of the nodes that it spawns are `ms` ahead. */
export async function withClockAhead(ms: number, start: () => Promise<void>): Promise<void> {
  process.env['SCHEDD_TEST_CLOCK_AHEAD_MS'] = String(ms)
  try {
    await start()
  } finally {
    delete process.env['SCHEDD_TEST_CLOCK_AHEAD_MS']
  }
}

/** Moves a shard's leadership to the next of three nodes, and retries if the transfer times out. */
export async function moveLeader(client: SchedulerClient, shardId: number): Promise<void> {
  await eventually(`shard ${shardId} has another leader`, async () => {
    const { shard } = await client.call('GetShard', { shardId })
    const targetNodeId = ((shard?.leaderNodeId ?? 0) % 3) + 1
    return await client.call('TransferLeader', { shardId, targetNodeId }).catch(String)
  })
}
