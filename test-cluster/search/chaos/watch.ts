// Polls all shards during a chaos run. It records their applied indexes over time, and checks that
// the replicas' state hashes agree.

import { setTimeout as delay } from 'node:timers/promises'
import type { RaftGroupId } from '#base/brand'
import { SchedulerClient } from '#sdk'
import { EntryTimes } from '#test-cluster/sim/checkers/entry-times'
import { ReplicaChecker } from '#test-cluster/sim/checkers/replicas'
import type { Recorder } from './recorder.ts'
import { type Rig, shardCount } from './rig.ts'

export class Watch {
  readonly times = new EntryTimes()
  readonly replicas: ReplicaChecker
  private readonly client: SchedulerClient
  private readonly recorder: Recorder
  private readonly everyMs: number
  private isOver = false

  constructor(rig: Rig, everyMs: number, violated: (what: string) => void) {
    this.everyMs = everyMs
    this.recorder = rig.recorder
    this.replicas = new ReplicaChecker(violated)
    this.client = new SchedulerClient({ endpoints: rig.cluster.endpoints, deadlineMs: 2_000 })
  }

  async run(): Promise<void> {
    while (!this.isOver) {
      const shards = Array.from({ length: shardCount }, (_, i) => (i + 1) as RaftGroupId)
      await Promise.all(shards.map((shard) => this.look(shard)))
      await delay(this.everyMs)
    }
  }

  private async look(shard: RaftGroupId): Promise<void> {
    const sentMs = this.recorder.nowMs()
    try {
      const { shard: seen } = await this.client.call('GetShard', { shardId: shard })
      // A leader that has been replaced does not know how far the others are.
      if (seen?.available !== true) return
      this.times.applied(shard, Number(seen.appliedIndex), sentMs)
      for (const { nodeId, digest, digestIndex } of seen.replicas) {
        const index = Number(digestIndex)
        if (index > 0) this.replicas.applied(`node ${nodeId}`, shard, { index, stateHash: digest })
      }
    } catch {
      // Calls are expected to fail during faults. The next poll tries again.
    }
  }

  stop(): void {
    this.isOver = true
    this.client.close()
  }
}
