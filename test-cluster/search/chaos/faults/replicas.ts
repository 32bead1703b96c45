// A chaos fault that keeps moving random replicas to other nodes and zones, one at a time.

import { setTimeout as delay } from 'node:timers/promises'
import { SchedulerClient } from '#sdk'
import type { ActiveFault } from '../faults.ts'
import { type Rig, shardCount } from '../rig.ts'

/** The last move must finish within this time after the fault ends. */
const lastMoveMsMax = 60_000
const lookEveryMs = 200

export async function moves(rig: Rig): Promise<ActiveFault> {
  const client = new SchedulerClient({ endpoints: rig.cluster.endpoints, deadlineMs: 5_000 })
  const done: string[] = []
  let isOver = false
  let isGivenUp = false
  const moving = (async () => {
    while (!isOver) {
      // A move is refused during a leader change or if the target has no room. Just try another.
      const told = await move(rig, client, () => isGivenUp).catch(() => undefined)
      if (told !== undefined) done.push(told)
      await delay(lookEveryMs)
    }
  })()
  return {
    isMet: () => done.length > 0,
    heal: async () => {
      isOver = true
      const timer = setTimeout(() => {
        isGivenUp = true
      }, lastMoveMsMax)
      await moving
      clearTimeout(timer)
      client.close()
      if (isGivenUp) rig.reportViolation(`a replica did not move within ${lastMoveMsMax} ms`)
      return done.length > 0 ? `${done.length} replicas moved: ${done.join(', ')}` : undefined
    },
  }
}

/** Moves a random replica and describes the move. Returns undefined if it did not complete. */
async function move(
  rig: Rig,
  client: SchedulerClient,
  isGivenUp: () => boolean,
): Promise<string | undefined> {
  const { prng, ids } = rig
  const shardId = prng.range(1, shardCount + 1)
  const { shard } = await client.call('GetShard', { shardId })
  const holders = (shard?.replicas ?? []).map(({ nodeId }) => nodeId)
  const others = ids.filter((id) => !holders.includes(id))
  if (holders.length === 0 || others.length === 0) return undefined
  const [fromNodeId, toNodeId] = [prng.pick(holders), prng.pick(others)]
  const { operation } = await client.call('MoveReplica', { shardId, fromNodeId, toNodeId })
  const operationId = operation?.operationId ?? ''
  while (!isGivenUp()) {
    const seen = await client.operations.get(operationId).catch(() => undefined)
    if (seen?.state === 'SUCCEEDED') return `shard ${shardId} ${fromNodeId}→${toNodeId}`
    if (seen !== undefined && seen.state !== 'RUNNING' && seen.state !== 'PENDING') return undefined
    await delay(lookEveryMs)
  }
  return undefined
}
