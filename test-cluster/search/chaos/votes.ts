// Waits until all replicas are voters again. Only then may a chaos run damage another disk.

import { SchedulerClient } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { checkAllReplicasVote } from '#test-cluster/rig/checkers/voter-check'
import type { Rig } from './rig.ts'

const wholeMsMax = 240_000

/** Waits until the nodes at these endpoints report that every replica votes. */
export async function untilAllVote(rig: Rig, endpoints: readonly string[]): Promise<void> {
  const client = new SchedulerClient({ endpoints, deadlineMs: 5_000 })
  const look = (): Promise<true | string> =>
    checkAllReplicasVote(client, rig.ids).catch((error: Error) => error.message)
  try {
    await eventually('every replica votes', look, { timeoutMs: wholeMsMax, everyMs: 500 })
  } finally {
    client.close()
  }
}
