// Router: sends a shard call to the shard's leader, local or remote, and retries until the
// deadline. Writes carry a request hash, so a retry after a lost answer is idempotent.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import { notLeaderError, SchedulerError } from '#engine/kernel/errors'
import type { LocalShard } from '#engine/leader/local-shard'
import type {
  AnswerOf,
  RequestOf,
  ShardCallName,
  ShardHandlers,
  WriteRequest,
} from '#engine/leader/shard-calls'
import type { ShardQueries } from '#engine/leader/shard-queries'
import { downgrade } from '#engine/shard/codec/downgrade'
import { DiskFailure, StateDamageError } from '#storage'
import { allowsAt, commandLevel, type ShardFeature } from './metadata/feature-levels.ts'
import { copyRecords } from './shard-answers.ts'

/** The wait between two tries while a shard has no leader. It doubles up to `retryDelayMaxMs`. */
const retryDelayMinMs = 10
const retryDelayMaxMs = 200
/** How many redirects are followed without a wait. It prevents a busy loop between two nodes. */
const hopsAtOnceMax = 3
/** One call to another node waits this long at most before it is tried elsewhere. */
const callTimeoutMaxMs = 3_000

export interface ShardRequest<N extends ShardCallName = ShardCallName> {
  readonly name: N
  readonly request: RequestOf<N>
}

/** Calls another node. Rejects with a SchedulerError; NOT_LEADER has the leader in its metadata. */
export type RemoteCall = (
  node: NodeId,
  raftGroup: RaftGroupId,
  call: ShardRequest,
  timeoutMs: number,
) => Promise<AnswerOf<ShardCallName>>

export interface RouterOptions {
  readonly self: NodeId
  readonly clock: Clock
  readonly shards: ReadonlyMap<RaftGroupId, LocalShard>
  /** Returns the nodes that hold a replica of the shard. */
  readonly replicasOf: (raftGroup: RaftGroupId) => readonly NodeId[]
  readonly remote: RemoteCall
  /** Returns whether a node answers pings and does not stand aside. By default all do. */
  readonly isHealthy?: (node: NodeId) => boolean
  /** Returns the cluster's feature level. The default is this build's level. */
  readonly level?: () => number
}

export class Router {
  private readonly options: RouterOptions
  private readonly hints = new Map<RaftGroupId, NodeId>()
  private stopped = false
  /** The lease requests in flight. Each may still start attempts when its response arrives. */
  readonly leaseRequests = new Set<object>()

  constructor(options: RouterOptions) {
    this.options = options
  }

  /** Returns whether commands may use the feature, because every node supports it (TOPOLOGY-17). */
  allows(feature: ShardFeature): boolean {
    return allowsAt(this.level, feature)
  }

  get level(): number {
    return this.options.level?.() ?? commandLevel
  }

  stop(): void {
    this.stopped = true
  }

  call<N extends ShardCallName>(
    raftGroup: RaftGroupId,
    name: N,
    request: RequestOf<N>,
    deadlineMs: number,
  ): Promise<AnswerOf<N>> {
    if (name !== 'write') return this.callWithRetries(raftGroup, { name, request }, deadlineMs)
    // Downgrade the commands here, since an older leader would log fields that it does not
    // understand.
    const write = request as WriteRequest
    const commands = downgrade(write.commands, this.level)
    if (commands instanceof SchedulerError) return Promise.reject(commands)
    const sent = commands === write.commands ? request : { ...request, commands }
    return this.callWithRetries(raftGroup, { name, request: sent }, deadlineMs)
  }

  private async callWithRetries<N extends ShardCallName>(
    raftGroup: RaftGroupId,
    call: ShardRequest<N>,
    deadlineMs: number,
  ): Promise<AnswerOf<N>> {
    const grantsLeases = call.name === 'leaseWork' || call.name === 'steal'
    let delayMs = retryDelayMinMs
    let attempt = 0
    let hops = 0
    // An unanswered try may still commit, whatever later tries return, so its error is kept.
    let maybeDone: SchedulerError | undefined
    for (;;) {
      const leftMs = deadlineMs - this.options.clock.monotonicMs()
      // A node that was stalled must not perform a write that its client has long given up on.
      if (leftMs <= 0 && call.name === 'write') throw maybeDone ?? createDeadlineError(raftGroup)
      try {
        const send = (): Promise<AnswerOf<N>> => this.callOnce(raftGroup, call, { leftMs, attempt })
        const answer = await (grantsLeases ? this.trackLeaseRequest(send) : send())
        return maybeDone === undefined ? answer : { ...answer, isResent: true }
      } catch (thrown) {
        if (!(thrown instanceof SchedulerError)) throw thrown
        const isBehind = call.name === 'write' && thrown.code === 'UPGRADE_NOT_FINALIZED'
        const error = isBehind ? createLeaderBehindError(raftGroup) : thrown
        attempt += 1
        const again = this.updateLeaderHint(raftGroup, error)
        if (call.name === 'write' && error.tryAgain === 'sameRequestId') maybeDone = error
        const failure = error.tryAgain === 'no' ? error : (maybeDone ?? error)
        if (!isRetriable(error) || this.stopped) throw failure
        // After a lost answer, a retry would grant more leases than the caller has slots.
        if (grantsLeases && error.tryAgain === 'sameRequestId') throw failure
        // A worker's slot does not wait for an election, since other shards may have tasks for it.
        if (call.name === 'leaseWork' && delayMs === retryDelayMaxMs) throw failure
        if (deadlineMs - this.options.clock.monotonicMs() <= delayMs) throw failure
        hops += 1
        if (again && hops <= hopsAtOnceMax) continue
        hops = 0
        await pause(this.options.clock, delayMs)
        delayMs = Math.min(delayMs * 2, retryDelayMaxMs)
      }
    }
  }

  /**
   * Counts `act` as one lease request in flight until it ends. A caller that collects several
   * grants before it starts any of them wraps them all in one call.
   */
  async trackLeaseRequest<T>(act: () => Promise<T>): Promise<T> {
    const order = {}
    this.leaseRequests.add(order)
    try {
      return await act()
    } finally {
      this.leaseRequests.delete(order)
    }
  }

  private callOnce<N extends ShardCallName>(
    raftGroup: RaftGroupId,
    call: ShardRequest<N>,
    options: { readonly leftMs: number; readonly attempt: number },
  ): Promise<AnswerOf<N>> {
    const timeoutMs = Math.max(1, Math.min(options.leftMs, callTimeoutMaxMs))
    const local = this.options.shards.get(raftGroup)
    const target = this.chooseTarget(raftGroup, local, options.attempt)
    if (target === this.options.self && local !== undefined)
      return answerLocally(local, call, timeoutMs)
    if (target === undefined) throw notLeaderError(raftGroup, 0)
    return this.options.remote(target, raftGroup, call, timeoutMs)
  }

  private chooseTarget(
    raftGroup: RaftGroupId,
    local: LocalShard | undefined,
    attempt: number,
  ): NodeId | undefined {
    if (local?.handle.isLeader === true) return this.options.self
    const replicas = this.options.replicasOf(raftGroup)
    // A replica that is being removed gets no more Raft messages, so its leader may be out of date.
    const isMember = local !== undefined && replicas.includes(this.options.self)
    const known = isMember ? nodeOf(local.handle.leader) : 0
    if (known !== 0) return known
    const hint = this.hints.get(raftGroup)
    const { isHealthy = () => true } = this.options
    // A former leader still accepts reads, and a sick one would make them wait. It is asked only
    // after another replica has had the chance to name its successor.
    if (hint !== undefined && (isMember || attempt > 0 || isHealthy(hint))) return hint
    if (isMember) return undefined
    // If a silent replica were asked first, every call would wait for its timeout.
    const healthy = replicas.filter(isHealthy)
    const candidates = healthy.length > 0 ? healthy : replicas
    return candidates[attempt % candidates.length]
  }

  /** Stores the leader hint from an error. Returns true if it names a new node to try at once. */
  private updateLeaderHint(raftGroup: RaftGroupId, error: SchedulerError): boolean {
    const leader = Number(error.metadata['leader'] ?? 0) as NodeId
    const before = this.hints.get(raftGroup)
    if (leader === 0) {
      this.hints.delete(raftGroup)
      return false
    }
    this.hints.set(raftGroup, leader)
    return before !== leader && leader !== this.options.self
  }
}

/**
 * Builds the retriable error that replaces a leader's UPGRADE_NOT_FINALIZED. This node sends a
 * command of a new version only after it has seen that the operator finalized the upgrade, which
 * enables such commands. Each node learns that from its own replica of the metadata group. A leader
 * that still refuses the command is therefore only lagging, and will accept a retry.
 */
function createLeaderBehindError(raftGroup: RaftGroupId): SchedulerError {
  const message = `the leader of shard ${raftGroup} has not seen the upgrade yet; try again`
  return new SchedulerError('NO_LEADER', message)
}

function createDeadlineError(raftGroup: RaftGroupId): SchedulerError {
  const message = `the deadline passed before the call reached shard ${raftGroup}; nothing happened`
  return new SchedulerError('PROPOSAL_DROPPED', message)
}

/**
 * Dispatches a call to the local replica. A disk failure is turned into a retriable error, because
 * it stops only this node and another one will take over.
 */
export async function answerLocally<N extends ShardCallName>(
  shard: LocalShard,
  { name, request }: ShardRequest<N>,
  timeoutMs: number,
): Promise<AnswerOf<N>> {
  // A leader below this level is about to raise it (MIGRATION-4), and a follower may only be behind.
  if (shard.isBelowMinimumLevel) {
    throw notLeaderError(shard.group, shard.handle.isLeader ? 0 : nodeOf(shard.handle.leader))
  }
  // The shard and its queries together implement every call, which the annotation checks.
  const owner: ShardHandlers = (name in shard ? shard : shard.queries) as LocalShard & ShardQueries
  try {
    return copyRecords(await owner[name](request, timeoutMs))
  } catch (error) {
    if (!(error instanceof StateDamageError || error instanceof DiskFailure)) throw error
    const message = 'the serving node has a disk failure and is stopping'
    throw new SchedulerError('OUTCOME_UNKNOWN', message, { cause: error })
  }
}

function isRetriable(error: SchedulerError): boolean {
  return error.tryAgain !== 'no' && error.code !== 'OVERLOADED' && error.code !== 'STOPPING'
}
