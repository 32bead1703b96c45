// Connects one replica to its Raft group, to its leader scheduler, and to what all shards share.
// The scheduler is driven from here: each entry that a leader applies calls `requestPass`, which
// asks the node's dispatch loop for a pass.

import { nodeOf } from '#base/brand'
import { minimumLevel } from '#base/feature-levels'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import type { ResourceView } from '#engine/catalog/resource-view'
import { RetentionCounts } from '#engine/catalog/retention-counts'
import type { NodeHistory } from '#engine/shard/history/node-history'
import { WaitingTasks } from '#engine/dispatch/lines/waiting-tasks'
import { Overflow } from '#engine/dispatch/memory/overflow'
import type { LaneTurns } from '#engine/dispatch/slots/lane-turns'
import { LeaderScheduler } from '#engine/leader/leader-scheduler'
import { LocalShard } from '#engine/leader/local-shard'
import { Proposer } from '#engine/leader/proposer'
import { type ScheduleCache, createTimeSources } from '#engine/leader/schedules/schedule-times'
import { choosePassGapMsMax } from '#engine/leader/stall-watch'
import { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import { WorkerMatcher, type WorkerMatcherOptions } from '#engine/dispatch/workers/worker-matcher'
import type { ShardReplica } from '#engine/shard/replica'
import { createRaftNode, type RestoredState } from '#raft/core'
import { isInFuture } from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import type { TaskCounters } from '../counters/metrics-counters.ts'
import type { NodeContext } from './node-context.ts'
import type { NodeLimits } from './node-limits.ts'
import type { NodeExecutor } from '../executor/node-executor.ts'
import type { RunningMember } from './replica-manager.ts'
import type { SlowStart } from '#engine/dispatch/slots/slow-start'
import type { DispatchLoop } from './dispatch-loop.ts'
import type { LeaseUpkeep, RunningShard } from './lease-upkeep.ts'

export const rebuildWarning =
  'a leader has miscounted its due tasks, and sorts them again: please report this bug'

/** The parts that exist once for all shards of a node. */
interface SharedParts {
  readonly node: NodeContext
  readonly dispatch: DispatchLoop
  readonly executing: NodeExecutor
  readonly leases: LeaseUpkeep
  readonly limits: NodeLimits
  readonly pauses: ActivePauses
  readonly queues: ResourceView
  readonly schedules: ScheduleCache
  readonly slotTurns: LaneTurns
  readonly slowStart: SlowStart
  readonly counters: TaskCounters
  readonly history: NodeHistory
  readonly jitter: () => number
  readonly agingMsOf: (namespace: string, queue: string) => number
}

/** Nothing here is awaited, so `onLeadership` cannot be called before the scheduler exists. */
export function assembleShard(
  shared: SharedParts,
  replica: ShardReplica,
  id: RunningMember['id'],
  restored: RestoredState,
): RunningShard {
  const { node, dispatch } = shared
  const { clock, store } = node
  const raftGroup = replica.group
  const requestPass = (): void => dispatch.wake(scheduler)
  const wakeAt = (wallMs: number): void => node.wakeups.wakeAt(scheduler, wallMs)
  const countTerm = shared.counters.watch(replica)
  const handle = node.host.addRaftGroup({
    id: raftGroup,
    core: createRaftCore(shared, id, restored),
    machine: replica,
    followsLazily: true,
    mayPostpone: () =>
      replica.background.load.defers('interruptible') &&
      !shared.executing.sessionWith(raftGroup).hasWork,
    onLeadership: ({ role, term }) => {
      const leading = role === 'leader'
      local.queries.leadershipChanged()
      if (leading) countTerm(term)
      if (leading) replica.ledTerm = term
      if (leading) scheduler.lead(term)
      else scheduler.follow()
      node.emit({ type: 'leader', group: raftGroup, leading, term })
      if (leading) node.metadata.recordLeader(raftGroup, term)
      requestPass()
    },
  })
  const proposer = createProposer(shared, handle, replica)
  const session = shared.executing.sessionWith(raftGroup)
  const { waiting, overflow } = createLines(shared, replica, requestPass)
  const parts = { waiting, overflow, requestPass }
  const limits = shared.limits.createShardLimits(raftGroup, replica, proposer, parts)
  const { hosts, keys } = shared.limits.createBreakerQueues(raftGroup)
  const sources = createWorkSources(shared, handle, replica, { ...parts, wakeAt, limits, keys })
  const scheduler = new LeaderScheduler({
    ...sources,
    handle,
    replica,
    proposer,
    session,
    clock,
    clocks: node.clocks,
    slots: dispatch.leaseWindow.createSlots(shared.executing.slots),
    slotTurns: shared.slotTurns,
    scheduleSteps: dispatch.scheduleWindow.createSlots(),
    currentSession: (peer) => node.peers.sessionOf(peer),
    pauses: shared.pauses,
    waiting,
    overflow,
    limits,
    hosts,
    keys,
    handshakes: shared.limits.handshakes,
    archive: node.archiver.ofRaftGroup(raftGroup),
    agingMsOf: shared.agingMsOf,
    clusterLevel: node.level,
    minimumLevel,
    passGapMsMax: choosePassGapMsMax(clock),
    schedules: shared.schedules,
    queues: shared.queues,
    warn: node.warn,
    auditNode: node.environment.auditsFully === true ? () => shared.limits.audit() : undefined,
    onMismatch: (mismatch) => {
      dispatch.rebuildCount += 1
      node.warn(rebuildWarning, { shard: raftGroup, mismatch })
    },
    requestPass,
    wakeAt,
  })
  replica.bind(handle, () => scheduler.active && requestPass())
  listenTo(shared, replica, handle, sources.work)
  const local = new LocalShard({
    handle,
    replica,
    proposer,
    store,
    clock,
    ...sources,
    minimumLevel,
    limits: shared.limits.view,
    limiter: limits,
    waiting,
    overflow,
    timeSources: createTimeSources(() => shared.queues, node.environment.random),
    producerWait: dispatch.producerWait,
    onCreations: (count) => dispatch.noteCreations(count),
    isSlowStart: (atMs) => shared.slowStart.rateAt(atMs) < Infinity,
    hostRateOf: (host) => shared.limits.connections.estimateRateMax(host),
    nodeId: node.self,
    bounds: new RetentionCounts(shared.queues),
    reasons: shared.limits.createWaitSources(replica, limits, hosts),
  })
  return { local, scheduler, session, limits, ...sources }
}

/**
 * Creates a shard's Raft core. Followers learn of a commit only with the next message or
 * heartbeat. That is soon enough, because the leader answers the calls and sends lease
 * revocations itself.
 */
function createRaftCore(shared: SharedParts, self: RunningMember['id'], restored: RestoredState) {
  const seed = shared.node.environment.random(0, 2 ** 31)
  return createRaftNode(
    { ...shared.node.raftConfig, self, seed, announcesCommits: false },
    restored,
  )
}

/** Creates the lines in which a leader's tasks wait for workers and permits. */
function createLines(
  { limits: { view }, agingMsOf }: SharedParts,
  replica: ShardReplica,
  requestPass: () => void,
): { readonly waiting: WaitingTasks; readonly overflow: Overflow } {
  const due = (): ShardReplica['due'] => replica.due
  const waiting = new WaitingTasks({ due, agingMsOf, weightOf: view.weightOf.bind(view) })
  return { waiting, overflow: new Overflow(due, waiting, requestPass) }
}

function listenTo(
  shared: SharedParts,
  replica: ShardReplica,
  handle: RaftGroupHandle,
  work: WorkerMatcher,
): void {
  replica.listen({
    revoked: (leases) => shared.leases.onRevoked(handle, work, leases),
    applied: ({ term }, summary) => {
      if (term === replica.ledTerm) shared.dispatch.noteStarts(summary)
    },
  })
  shared.history.follow(replica, () => handle.isLeader && replica.appliedTerm === replica.ledTerm)
}

function createProposer(
  shared: SharedParts,
  handle: RaftGroupHandle,
  replica: ShardReplica,
): Proposer {
  // After a restart, the shard may know of a higher feature level than this node's metadata
  // replica has applied.
  const level = (): number => Math.max(shared.node.level(), replica.machine.level)
  const { quorumBoundedClock: clock, clocks } = shared.node
  // An entry whose time is far behind the shard clock says that the shard has run ahead, and
  // retries then count from that time (PRESENT-1). One slow clock must not be able to say so.
  const wallMs = (): number => {
    const [ownMs, { clockMs }] = [clock.wallMs(), replica.machine]
    if (!isInFuture(clockMs, ownMs)) return ownMs
    return clocks.isUnreached(handle.voters.map(nodeOf), clockMs) ? ownMs : clockMs
  }
  const entryClock = { wallMs, monotonicMs: () => clock.monotonicMs() }
  return new Proposer(handle, entryClock, level, replica.entries.encode)
}

/**
 * Creates the components that hand a shard's due tasks to workers and to the executors of other
 * nodes.
 */
function createWorkSources(
  shared: SharedParts,
  handle: RaftGroupHandle,
  replica: ShardReplica,
  of: Pick<WorkerMatcherOptions, 'requestPass' | 'wakeAt' | 'waiting' | 'limits' | 'keys'>,
): { readonly work: WorkerMatcher; readonly stealing: WorkStealingSource } {
  const { clock } = shared.node
  const context = { handle, clock, machine: () => replica.machine, due: () => replica.due, ...of }
  const work = new WorkerMatcher({
    ...context,
    pauses: shared.pauses,
    rows: () => replica.rows,
    random: shared.jitter,
  })
  const isFull = (): boolean => shared.executing.room <= 0
  const stealing = new WorkStealingSource({ ...context, isFull })
  return { work, stealing }
}
