// Chooses ids so that tasks that are created together land on the same shard, where they share a
// request, a log entry and its fsyncs. This applies only to tasks that have no id of their own. If
// the known shard count is outdated, the ids are still valid and only the benefit is lost.

import type { Cluster } from '../calls/cluster.ts'
import type { TaskInput } from '../generated/types.ts'
import { deriveItemRequestId, newRequestId } from '../base/task-id.ts'

/**
 * The maximum number of consecutive tasks for one shard. Larger bursts are spread over several
 * shards, whose leaders work in parallel.
 */
const togetherMax = 32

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

  /**
   * Returns the request id for one item of a batch. If the caller gave an id for the whole batch,
   * items without a task id get their position appended, so that they derive distinct task ids.
   */
  chooseItemRequestId(input: TaskInput, position: number, given: string | undefined): string {
    if (given === undefined) return this.newRequestId(input)
    return input.taskId || position === 0 ? given : deriveItemRequestId(given, `-${position}`)
  }

  /** A new request id, which also determines the task id if the task has none. */
  newRequestId({ taskId, namespace }: TaskInput): string {
    const { shardCount } = this.cluster
    if (taskId || shardCount === 0) return newRequestId()
    if (this.left === 0) this.advanceShard(shardCount)
    this.left -= 1
    return newRequestId({ namespace: namespace || this.namespace, shardCount, shard: this.shard })
  }

  private advanceShard(shardCount: number): void {
    // A random start keeps clients from rotating in lockstep.
    const next = this.shard === 0 ? Math.floor(Math.random() * shardCount) : this.shard
    this.shard = (next % shardCount) + 1
    this.left = togetherMax
    setImmediate(() => {
      this.left = 0
    })
  }
}
