// A chaos fault that keeps transferring the leadership of random shards to random nodes.

import { setTimeout as delay } from 'node:timers/promises'
import { SchedulerClient } from '#sdk'
import type { ActiveFault } from '../faults.ts'
import { type Rig, shardCount } from '../rig.ts'

export async function churn(
  rig: Rig,
  { everyMs }: { readonly everyMs: number },
): Promise<ActiveFault> {
  const { recorder, prng, cluster } = rig
  const client = new SchedulerClient({ endpoints: cluster.endpoints, deadlineMs: 2_000 })
  const before = recorder.leaders.length
  let isOver = false
  let asked = 0
  const hand = async (): Promise<void> => {
    while (!isOver) {
      asked += 1
      const to = { shardId: prng.range(1, shardCount + 1), targetNodeId: prng.pick(rig.ids) }
      // A transfer fails if a node is down or was just elected. Simply continue with the next one.
      await client.call('TransferLeader', to).catch(() => {})
      await delay(everyMs)
    }
  }
  const handing = hand()
  const countElected = (): number =>
    recorder.leaders.slice(before).filter(({ leads }) => leads).length
  return {
    isMet: () => countElected() > 0,
    heal: async () => {
      isOver = true
      await handing
      client.close()
      const elected = countElected()
      return elected > 0 ? `${elected} new leaders, ${asked} times asked for` : undefined
    },
  }
}
