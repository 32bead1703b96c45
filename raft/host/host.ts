// The multi-Raft host. It runs all Raft groups of a process, which share one ticker, one
// write-ahead log and one stream per peer.

import { assert } from '#base/assert'
import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { PeerMessage } from '#raft/core'
import { FastFailover } from './fast-failover.ts'
import {
  type LogRetention,
  RaftGroup,
  type RaftGroupOptions,
  retainedBytesMin,
} from './raft-group.ts'
import { type RaftGroupHandle, HostedRaftGroup } from './handle.ts'
import { Outgoing } from './outgoing.ts'
import type {
  RaftGroupMessage,
  RaftGroupWrite,
  LogStore,
  NodeBeat,
  SnapshotAnswer,
  SnapshotRoute,
  SnapshotStream,
  Transport,
} from './ports.ts'
import { Quiescence } from './quiescence.ts'
import { RoundRunner } from './round.ts'
import { SnapshotMover } from './snapshots.ts'
import { createTicker, type Ticker } from './ticker.ts'

/** The polling interval while a removed replica finishes its pending work. */
const removalPollMs = 20

export interface HostOptions {
  readonly self: NodeId
  readonly log: LogStore
  readonly transport: Transport
  readonly clock: Clock
  readonly tickMs: number
  /** This and `heartbeatTicks` must equal the values in each replica's `RaftConfig`. */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** The log bytes that each Raft group retains. The default is `retainedBytesMin`. */
  readonly retainedBytes?: number
  /** Lowers the log bytes that each Raft group retains for a live follower that lags. */
  readonly laggingBytesMax?: number
  /** Lowers the log bytes that each Raft group retains for a follower that gets a snapshot. */
  readonly catchUpBytesMax?: number
  /**
   * Returns the index after which a Raft group's log must be kept, in memory and on disk, even if
   * the state is already durable beyond it.
   */
  readonly keptAfter?: (group: RaftGroupId) => number
  /** Called once after a disk or assertion failure. The process must then exit. */
  readonly onFatal: (error: unknown) => void
}

export interface HostStats {
  readonly rounds: number
  readonly writes: number
  readonly snapshotsSent: number
  readonly snapshotsReceived: number
  /** Snapshot streams resumed after a broken connection. */
  readonly snapshotsResumed: number
  readonly droppedMessages: number
  readonly tickDelayMs: number
  /** The number of idle Raft groups that are asleep (quiescence.ts). */
  readonly groupsAsleep: number
}

export function createHost(options: HostOptions): Host {
  return new Host(options)
}

export class Host {
  private readonly self: NodeId
  private readonly log: LogStore
  private readonly transport: Transport
  private readonly clock: Clock
  private readonly retention: LogRetention
  private readonly keptAfter: (group: RaftGroupId) => number
  private readonly groups = new Map<RaftGroupId, RaftGroup>()
  private readonly runner: RoundRunner
  private readonly snapshots: SnapshotMover
  private readonly sleep: Quiescence
  private readonly failover: FastFailover
  private readonly ticker: Ticker
  private failed = false

  constructor(options: HostOptions) {
    this.self = options.self
    this.log = options.log
    this.transport = options.transport
    this.clock = options.clock
    const { retainedBytes = retainedBytesMin, laggingBytesMax = Infinity } = options
    const { catchUpBytesMax = Infinity } = options
    this.retention = { retainedBytes, laggingBytesMax, catchUpBytesMax }
    this.keptAfter = options.keptAfter ?? (() => Infinity)
    const onFatal = (error: unknown): void => {
      if (this.failed) return
      this.failed = true
      options.onFatal(error)
    }
    const { transport, clock, log, electionTicks, heartbeatTicks } = options
    const wake = (group: RaftGroup): void => this.runner.wake(group)
    const snapshots = new SnapshotMover({ transport, clock, wake, onFatal })
    const outgoing = new Outgoing(transport)
    this.snapshots = snapshots
    this.runner = new RoundRunner({ clock, log, outgoing, snapshots, onFatal })
    this.sleep = new Quiescence({
      electionTicks,
      heartbeatTicks,
      outgoing,
      raftGroupOf: ({ group }) => this.groups.get(group),
      wake,
    })
    this.failover = new FastFailover(wake)
    this.ticker = createTicker({
      clock,
      tickMs: options.tickMs,
      onTick: () => this.runner.guard(() => this.tick()),
    })
  }

  addRaftGroup(options: RaftGroupOptions): RaftGroupHandle {
    assert(!this.groups.has(options.id), 'a group is added once')
    const nowMs = (): number => this.clock.monotonicMs()
    const group = new RaftGroup({ ...options, nowMs, ...this.retention })
    this.groups.set(options.id, group)
    group.machine.attach(() => {
      this.runner.applier.resume(group)
      this.runner.wake(group)
    })
    this.runner.wake(group)
    const { runner, log, sleep, keptAfter } = this
    return new HostedRaftGroup(group, { runner, log, sleep, keptAfter })
  }

  /** Once this resolves the replica sends, writes and applies nothing; its data may be erased. */
  async removeRaftGroup(id: RaftGroupId): Promise<void> {
    const group = this.groups.get(id)
    if (group === undefined) return
    this.groups.delete(id)
    group.close()
    // An incoming snapshot ends by itself: its sender finishes or disconnects.
    while (group.writesInFlight > 0 || group.installing || group.staging) {
      await pause(this.clock, removalPollMs)
    }
  }

  /** Calls `act` just before the next round, which then includes its proposals. */
  beforeRound(act: () => void): void {
    this.runner.beforeRound(act)
  }

  /** Writes to the log outside the normal Raft flow, to create or reset a Raft group. */
  write(writes: readonly RaftGroupWrite[]): Promise<void> {
    return this.runner.write(writes)
  }

  start(): void {
    this.transport.start({
      onMessages: (_from, messages) => this.receive(messages),
      onBeat: (from, beat) => this.receiveBeat(from, beat),
      onUnreachable: (peer, isRefused) => this.handleUnreachable(peer, isRefused === true),
      onSnapshot: (route, stream) => this.stageSnapshot(route, stream),
      onSnapshotAsked: (route, head) =>
        this.snapshots.countStagedChunks(this.groups.get(route.group), route, head),
    })
    this.ticker.start()
  }

  async stop(): Promise<void> {
    this.ticker.stop()
    this.snapshots.stop()
    await this.runner.stop()
    for (const group of this.groups.values()) group.close()
  }

  stats(): HostStats {
    let droppedMessages = 0
    let groupsAsleep = 0
    for (const group of this.groups.values()) {
      droppedMessages += group.droppedMessages
      if (group.isAsleep) groupsAsleep += 1
    }
    return {
      rounds: this.runner.roundCount,
      writes: this.runner.writeCount,
      snapshotsSent: this.snapshots.sentCount,
      snapshotsReceived: this.snapshots.receivedCount,
      snapshotsResumed: this.snapshots.resumedCount,
      droppedMessages,
      tickDelayMs: this.ticker.lastDelayMs,
      groupsAsleep,
    }
  }

  private tick(): void {
    this.sleep.tick([...this.groups.values()], this.clock.monotonicMs())
    this.runner.tick()
  }

  private receive(messages: readonly RaftGroupMessage[]): void {
    for (const { group: id, message } of messages) {
      const group = this.groups.get(id)
      if (group === undefined) continue
      if (!isRoutine(group, message)) this.sleep.wakeUp(group)
      // A heartbeat reply from before the leader fell asleep is obsolete.
      else if (group.isAsleep) continue
      else this.sleep.recordReply(group, nodeOf(message.from))
      group.receive(message)
      this.runner.wake(group)
    }
  }

  private receiveBeat(from: NodeId, beat: NodeBeat): void {
    this.sleep.receiveNotices(from, beat)
    this.receive(beat.messages)
  }

  private handleUnreachable(node: NodeId, isRefused: boolean): void {
    this.sleep.handleBrokenConnection(this.groups.values(), node)
    for (const group of this.groups.values()) {
      if (group.installing || group.isAsleep) continue
      for (const peer of group.core.status().peers) {
        if (nodeOf(peer.node) === node) group.core.step({ type: 'Unreachable', peer: peer.node })
      }
    }
    if (isRefused)
      this.runner.guard(() => this.failover.handleRefusedConnection(this.groups.values(), node))
  }

  private async stageSnapshot(
    route: SnapshotRoute,
    stream: SnapshotStream,
  ): Promise<SnapshotAnswer | undefined> {
    if (nodeOf(route.to) !== this.self) return { staged: false, chunks: 0 }
    return await this.snapshots.receive(this.groups.get(route.group), route, stream)
  }
}

/**
 * Returns whether a message is an ordinary heartbeat reply. These arrive whenever a Raft group is
 * awake, so they must not keep it awake.
 */
function isRoutine({ core }: RaftGroup, { type, term }: PeerMessage): boolean {
  return type === 'HeartbeatReply' && term === core.term
}
