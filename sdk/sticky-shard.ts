// Sticky sharding: tasks without an id that are created together get ids on the same shard, where
// they share a request, a log entry and its fsyncs. An outdated shard count only loses that gain.

import type { Cluster } from './cluster.ts'
import type { TaskInput } from './generated/types.ts'
import { newRequestId } from './task-id.ts'

/** Larger bursts are spread over several shards, whose leaders work in parallel. */
const togetherMax = 64

export class StickyShard {
  private readonly cluster: Pick<Cluster, 'shardCount'>
  private readonly namespace: string
  private shard = 0
  /** How many more tasks may go to the current shard. */
  private left = 0

  /** `namespace` is the default for tasks without one. */
  constructor(cluster: Pick<Cluster, 'shardCount'>, namespace: string) {
    this.cluster = cluster
    this.namespace = namespace
  }

  /** The request id of a batch item. An item without a task id is identified by its position. */
  requestIdOf(input: TaskInput, position: number, given: string | undefined): string {
    if (given === undefined) return this.newRequestId(input)
    return input.taskId || position === 0 ? given : `${given}-${position}`
  }

  /** A new request id, which also determines the task id if the task has none. */
  newRequestId({ taskId, namespace }: TaskInput): string {
    const { shardCount } = this.cluster
    if (taskId || shardCount === 0) return newRequestId()
    if (this.left === 0) this.moveOn(shardCount)
    this.left -= 1
    return newRequestId({ namespace: namespace || this.namespace, shardCount, shard: this.shard })
  }

  private moveOn(shardCount: number): void {
    // A random start keeps clients from rotating in lockstep.
    const next = this.shard === 0 ? Math.floor(Math.random() * shardCount) : this.shard
    this.shard = (next % shardCount) + 1
    this.left = togetherMax
    setImmediate(() => {
      this.left = 0
    })
  }
}
