// Keeps the attempts that this node runs in step with the leases in its shards. It renews sessions,
// passes on revocations, and finds leases that have no attempt.

import type { RaftGroupId, NodeId } from '#base/brand'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { ExecutorSession } from '#engine/dispatch/executors/executor-session'
import type { LeaderScheduler } from '#engine/leader/leader-scheduler'
import type { ShardLimits } from '#engine/dispatch/limits/shard-limits'
import type { LocalShard } from '#engine/leader/local-shard'
import { isWorkerSession } from '#engine/dispatch/workers/work-calls'
import type { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import type { WorkerMatcher } from '#engine/dispatch/workers/worker-matcher'
import type { RevokedLease, TaskRecord } from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import type { NodeContext } from './node-context.ts'
import type { NodeExecutor } from '../executor/node-executor.ts'
import type { WorkStealer } from '../executor/work-stealer.ts'

/** The interval at which the node looks for leases that it holds without a running attempt. */
const checkIntervalMs = 2_000

export interface RunningShard {
  readonly local: LocalShard
  readonly scheduler: LeaderScheduler
  readonly session: ExecutorSession
  readonly stealing: WorkStealingSource
  readonly work: WorkerMatcher
  readonly limits: ShardLimits
}

interface Shards {
  readonly shards: ReadonlyMap<RaftGroupId, RunningShard>
  readonly executing: NodeExecutor
  readonly stealer: WorkStealer
}

export class LeaseUpkeep {
  readonly #node: NodeContext
  readonly #set: Shards

  constructor(node: NodeContext, set: Shards) {
    this.#node = node
    this.#set = set
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      { name: 'sweep leases', everyMs: checkIntervalMs, run: () => this.checkLeases() },
      { name: 'drive sessions', run: () => this.driveSessions() },
    ]
  }

  /**
   * Returns the latest known version of a task that another leader granted to this node. Returns
   * undefined if the local replica shows that the lease has already ended.
   */
  readLatestTask(raftGroup: RaftGroupId, granted: TaskRecord): TaskRecord | undefined {
    const token = granted.lease?.token ?? 0
    const replica = this.#set.shards.get(raftGroup)?.local.replica
    if (replica === undefined || replica.appliedIndex < token) return granted
    const task = replica.machine.readTask(granted.key)
    return task?.lease?.token === token ? task : undefined
  }

  onRevoked(handle: RaftGroupHandle, work: WorkerMatcher, leases: readonly RevokedLease[]): void {
    const raftGroup = handle.id
    work.notifyRevoked(leases.map(({ sessionId }) => sessionId))
    this.#set.executing.revoke(raftGroup, leases)
    if (!handle.isLeader) return
    // Notify the executors on other nodes directly. Those nodes may have no replica of the shard,
    // or may apply the revocation late.
    const sessions = this.#set.shards.get(raftGroup)?.local.replica.machine.sessions
    const byNode = new Map<NodeId, RevokedLease[]>()
    for (const lease of leases) {
      const node = (sessions?.get(lease.sessionId)?.nodeId ?? 0) as NodeId
      if (node === 0 || node === this.#node.self || isWorkerSession(lease.sessionId)) continue
      byNode.set(node, [...(byNode.get(node) ?? []), lease])
    }
    for (const [node, theirs] of byNode)
      void this.#node.cluster.tryCall(node, 'revoke', { group: raftGroup, leases: theirs })
  }

  /** Makes sure that results are reported and sessions renewed, even if nothing else happens. */
  driveSessions(): void {
    for (const { scheduler, session, local } of this.#set.shards.values()) {
      if (scheduler.active) this.#node.wakeups.soon(scheduler)
      // A follower that runs attempts for another leader keeps its replica up to date, in order to
      // learn when they are cancelled.
      else if (session.hasWork) void local.handle.catchUp()
    }
    this.#set.executing.reportToLeaders()
  }

  /**
   * Finds the leases that this node holds without running an attempt, which happens when the
   * response to their grant was lost.
   */
  checkLeases(): void {
    for (const [raftGroup, { scheduler, session, local }] of this.#set.shards) {
      scheduler.checkLeases()
      if (!scheduler.active && session.hasIdleLease(local.replica.machine))
        this.#set.stealer.checkIdleLeases(raftGroup)
    }
  }
}
