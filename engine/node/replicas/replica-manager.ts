// Manages the lifecycle of a node's replicas. It starts the replicas that the topology places here,
// discards those that have moved away, and has damaged ones rebuilt.
//
// A replica's Raft identity is the node's id plus a member number. A replica that has lost its data
// has forgotten its votes, so it must rejoin under a higher number. The node asks the metadata
// group for that number in a call named "check-in".

import { type RaftGroupId, memberId, type NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { CheckIn } from '#engine/cluster/membership/admission-handler'
import {
  type MemberPlan,
  type MemberRecords,
  createMembership,
  noMembership,
  planMember,
} from '#engine/cluster/membership/member-record'
import { readmittedAt } from '#engine/cluster/membership/node-identity'
import { replacedError } from '#engine/cluster/membership/removal-tombstone'
import {
  beginRaftGroup,
  DataLossError,
  createUnrebuildableError,
  type WriteLog,
} from '#engine/cluster/membership/restore-raft-group'
import {
  type AdmissionOutcome,
  foundersOf,
  isLeaving,
  metadataGroupId,
  getMemberNumber,
  type Topology,
} from '#engine/cluster/metadata/topology'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { Membership } from '#raft/core'
import type { DamagedRaftGroup, RecoveredRaftGroup } from '#raft/host/ports'
import type { StateStore } from '#storage'

/** A check-in is retried this often until it is answered. */
const checkInEveryMs = 1_000
const checkInsPerWarning = 10
const waitsForMajority = 'waits for a majority of the metadata group to renew its lost replica'

export interface RunningMember {
  readonly id: NodeId
  /** The Raft group's initial members. It is empty for a member that joined later. */
  readonly bootstrap: Membership
}

export interface ReplicaManagerOptions {
  readonly self: NodeId
  readonly clock: Clock
  readonly store: StateStore
  readonly records: MemberRecords
  /**
   * The Raft groups that were found in the write-ahead log at startup. Groups that are created
   * later are added to it.
   */
  readonly recovered: Map<RaftGroupId, RecoveredRaftGroup>
  readonly write: WriteLog
  /** Returns whether another node has a replica of the Raft group. */
  readonly canRebuild: (raftGroup: RaftGroupId) => boolean
  /**
   * Reports this node and its lost replicas to the metadata group. Resolves to undefined if no peer
   * could answer.
   */
  readonly checkIn: (lost: CheckIn['lost']) => Promise<AdmissionOutcome | undefined>
  readonly startShard: (
    raftGroup: RaftGroupId,
    nodes: readonly NodeId[],
    member: RunningMember,
  ) => Promise<void>
  /**
   * Stops a shard's replica. Resolves to false if it cannot stop yet, because it still has attempt
   * results to report.
   */
  readonly endShard: (raftGroup: RaftGroupId) => Promise<boolean>
  /** Resolves when the local metadata replica has every acknowledged entry. */
  readonly refresh: () => Promise<void>
  readonly isStopping: () => boolean
  readonly onFatal: (error: unknown) => void
  /** Logs a routine event: a replica was created or has left. */
  readonly note: (raftGroup: RaftGroupId, message: string) => void
  /** Logs the loss of a replica. */
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class ReplicaManager {
  private readonly options: ReplicaManagerOptions
  private readonly running = new Map<RaftGroupId, number>()
  /** The member numbers of lost replicas that the metadata group has not raised yet. */
  private readonly lost = new Map<RaftGroupId, number>()
  /** The number of replicas lost since the node started. */
  lostCount = 0
  private isKnown = false
  private starting: Promise<void> | undefined
  private isDirty = false
  /**
   * The function that repeats the reconciliation. It is set while some replica cannot be discarded
   * yet.
   */
  private retryReconcile: (() => Promise<void>) | undefined
  /** True once the local topology is known to be at least as new as everything on this disk. */
  private isConfirmed = false

  constructor(options: ReplicaManagerOptions) {
    this.options = options
  }

  /**
   * Records damaged replicas as lost before anything else uses them, so that they never run under
   * their old member number again (NODE-3).
   */
  async recordDamage(damaged: readonly DamagedRaftGroup[]): Promise<void> {
    const { records, canRebuild } = this.options
    const onlyHere = damaged.filter(({ group }) => !canRebuild(group))
    if (onlyHere.length > 0) throw createUnrebuildableError(onlyHere)
    for (const { group, reason } of damaged) {
      const record = records.find(group)
      if (record?.state === 'lost') continue
      await this.markLost(group, record?.number ?? 0, reason)
    }
  }

  private async markLost(raftGroup: RaftGroupId, number: number, reason: string): Promise<void> {
    const { records, recovered, canRebuild, warn } = this.options
    if (!canRebuild(raftGroup)) throw createUnrebuildableError([{ group: raftGroup, reason }])
    await records.markLost([{ group: raftGroup, number, reason }])
    recovered.delete(raftGroup)
    this.lost.set(raftGroup, number)
    this.lostCount += 1
    const name = raftGroup === metadataGroupId ? 'the metadata group' : `shard ${raftGroup}`
    warn(`the replica of ${name} is lost here and is rebuilt from its peers: ${reason}`, {
      group: raftGroup,
    })
  }

  /**
   * Starts the replica of the metadata group, before any shard. If that replica is lost, it waits
   * for a new member number.
   */
  async startMetadata(
    bootstrap: Membership,
    start: (member: RunningMember) => Promise<void>,
  ): Promise<void> {
    const raftGroup = metadataGroupId
    const { records, self } = this.options
    let wanted = 0
    for (let asked = 1; ; asked += 1) {
      const record = records.find(raftGroup)
      const plan =
        record?.state === 'live'
          ? ({ type: 'goOn', number: record.number } as const)
          : this.plan(raftGroup, wanted, true)
      if (plan.type === 'goOn' || plan.type === 'begin') {
        const first = plan.number === 0 ? bootstrap : noMembership
        if (await this.tryStart(raftGroup, plan, first, start)) return
      } else {
        const number = record?.number ?? 0
        const answer = await this.checkIn([{ group: raftGroup, number }])
        wanted = answer?.numbers.find((each) => each.group === raftGroup)?.number ?? 0
        if (wanted <= number && asked % checkInsPerWarning === 0)
          this.options.warn(waitsForMajority, {})
        if (wanted <= number) await pause(this.options.clock, checkInEveryMs)
      }
      if (this.options.isStopping()) throw new Error(`node ${self} was stopped while it started`)
    }
  }

  // --------------------------------------------------------------------------------------- shards

  /** Reconciles the local replicas with the topology, at the start and after each change. */
  reconcile(state: () => Topology, appliedIndex: () => number): Promise<void> {
    this.isDirty = true
    this.retryReconcile = undefined
    this.starting ??= this.startAll(state, appliedIndex).then(() => {
      this.starting = undefined
      // The topology may have changed since the last pass.
      return this.isDirty ? this.reconcile(state, appliedIndex) : undefined
    })
    return this.starting
  }

  private async startAll(state: () => Topology, appliedIndex: () => number): Promise<void> {
    while (this.isDirty) {
      this.isDirty = false
      await this.assertCurrent(state())
      const isMetadataCurrent = appliedIndex() >= readmittedAt(this.options.store)
      for (const [position, nodes] of state().placement.entries()) {
        if (this.options.isStopping()) return
        const raftGroup = (position + 1) as RaftGroupId
        if (!this.isHere(state(), raftGroup) || this.running.has(raftGroup)) continue
        // A replica that is being moved away is restarted if it exists, but is never created.
        const isWanted = nodes.includes(this.options.self)
        if (!isWanted && this.options.records.find(raftGroup)?.state !== 'live') continue
        await this.startShard(state(), raftGroup, isMetadataCurrent)
      }
      const areGone = await this.discardDeparted(state())
      if (!areGone) this.retryReconcile = () => this.reconcile(state, appliedIndex)
    }
  }

  /**
   * Discards the replicas that have left their Raft groups (TOPOLOGY-9). Returns false if some
   * could not be discarded yet.
   */
  private async discardDeparted(state: Topology): Promise<boolean> {
    const { recovered, endShard, isStopping } = this.options
    // Discard nothing until the topology is confirmed. While the metadata log is being replayed, it
    // may show the removal of a replica that has since returned.
    const isSure = this.isConfirmed
    let areGone = true
    for (const raftGroup of new Set([...this.running.keys(), ...recovered.keys()])) {
      if (isStopping()) return true
      if (raftGroup === metadataGroupId || this.isHere(state, raftGroup)) continue
      if (isSure && (await endShard(raftGroup))) await this.discard(raftGroup)
      else areGone = false
    }
    return areGone
  }

  /**
   * Returns whether a replica belongs on this node. One that is being moved away still does,
   * because it may be needed for a majority (TOPOLOGY-9).
   */
  private isHere(state: Topology, raftGroup: RaftGroupId): boolean {
    const { self: node } = this.options
    return (
      state.placement[raftGroup - 1]?.includes(node) === true ||
      isLeaving(state, { group: raftGroup, node })
    )
  }

  private async discard(raftGroup: RaftGroupId): Promise<void> {
    const { records, recovered, write, store, note } = this.options
    const number = this.running.get(raftGroup) ?? records.find(raftGroup)?.number ?? 0
    // Record the replica as lost, so that it needs a new member number if the shard returns to this
    // node (NODE-3).
    await records.markLost([{ group: raftGroup, number, reason: 'it was moved to another node' }])
    this.running.delete(raftGroup)
    await beginRaftGroup({ group: raftGroup, afresh: true, write, store })
    recovered.delete(raftGroup)
    note(raftGroup, `shard ${raftGroup} has left this node`)
  }

  private async confirm(): Promise<void> {
    await this.options.refresh()
    this.isConfirmed = true
  }

  private async startShard(
    state: Topology,
    raftGroup: RaftGroupId,
    isMetadataCurrent: boolean,
  ): Promise<void> {
    const plan = this.plan(
      raftGroup,
      getMemberNumber(state, raftGroup, this.options.self),
      isMetadataCurrent,
    )
    if (plan.type === 'wait') return
    if (plan.type === 'lost') {
      const reason = `this node has it as an older member than number ${plan.number}`
      if (this.options.records.find(raftGroup)?.state === 'live')
        await this.markLost(raftGroup, plan.number, reason)
      this.lost.set(raftGroup, plan.number)
      return
    }
    const nodes = state.placement[raftGroup - 1] as NodeId[]
    const founders = foundersOf(state, raftGroup) as NodeId[]
    const bootstrap = plan.number === 0 ? createMembership(founders) : noMembership
    await this.tryStart(raftGroup, plan, bootstrap, (member) =>
      this.options.startShard(raftGroup, nodes, member),
    )
  }

  /**
   * Starts a replica. If it turns out to have lost data, this records the loss and returns false.
   */
  private async tryStart(
    raftGroup: RaftGroupId,
    plan: MemberPlan & { readonly type: 'goOn' | 'begin' },
    bootstrap: Membership,
    start: (member: RunningMember) => Promise<void>,
  ): Promise<boolean> {
    const { records, recovered, write, store, self } = this.options
    const { number } = plan
    const first =
      plan.type === 'goOn' ? (records.find(raftGroup)?.bootstrap ?? bootstrap) : bootstrap
    if (plan.type === 'begin') {
      const { afresh } = plan
      // After a crash the Raft group may already be in the log, although its member record was not
      // written.
      if (afresh || !recovered.has(raftGroup)) {
        recovered.set(raftGroup, await beginRaftGroup({ group: raftGroup, afresh, write, store }))
      }
      await records.begin(raftGroup, number, first)
      if (afresh) this.options.note(raftGroup, `is rebuilt as member ${memberId(self, number)}`)
    }
    try {
      await start({ id: memberId(self, number), bootstrap: first })
    } catch (error) {
      if (!(error instanceof DataLossError)) throw error
      await this.markLost(raftGroup, number, error.message)
      return false
    }
    this.lost.delete(raftGroup)
    this.running.set(raftGroup, number)
    return true
  }

  private plan(raftGroup: RaftGroupId, wanted: number, isMetadataCurrent: boolean): MemberPlan {
    const { records, store } = this.options
    const wasReadmitted = readmittedAt(store) > 0
    return planMember({ record: records.find(raftGroup), wanted, isMetadataCurrent, wasReadmitted })
  }

  /**
   * Throws if the topology names a higher member number than the one running here. This data
   * directory is then a stale copy or has been replaced. The node must stop, and must not resume as
   * the newer member either.
   */
  private async assertCurrent(state: Topology): Promise<void> {
    for (const [raftGroup, number] of this.running) {
      const wanted = getMemberNumber(state, raftGroup, this.options.self)
      if (wanted <= number) continue
      await this.markLost(
        raftGroup,
        wanted,
        `it runs under number ${number}, and ${wanted} is wanted`,
      )
      throw new DataLossError(
        `group ${raftGroup} runs here under an old number: the data directory is an old copy. ` +
          'Start the node again: the replica is then rebuilt from its peers',
      )
    }
  }

  // ------------------------------------------------------------------------------ background jobs

  backgroundJobs(): BackgroundJob[] {
    return [
      {
        name: 'confirm the topology',
        isEnabled: () => this.retryReconcile !== undefined && !this.isConfirmed,
        run: () => this.confirm().catch(retryAtNextRun),
      },
      {
        name: 'discard moved replicas',
        run: () => this.retryReconcile?.().catch(this.options.onFatal),
      },
      {
        name: 'check in',
        everyMs: checkInEveryMs,
        isEnabled: () => !this.isKnown || this.lost.size > 0,
        run: async () => {
          await this.checkIn(
            [...this.lost].map(([raftGroup, number]) => ({ group: raftGroup, number })),
          )
        },
      },
    ]
  }

  private async checkIn(lost: CheckIn['lost']): Promise<AdmissionOutcome | undefined> {
    const answer = await this.options.checkIn(lost)
    if (answer?.admission === 'replaced') throw replacedError(this.options.self)
    if (answer?.admission !== 'welcome') return answer
    this.isKnown = true
    for (const raftGroup of this.lost.keys()) {
      // Stop asking about a Raft group that is no longer placed here, because its number will never
      // be raised.
      if (!answer.numbers.some((each) => each.group === raftGroup)) this.lost.delete(raftGroup)
    }
    return answer
  }

  async stop(): Promise<void> {
    await this.starting?.catch(() => {})
  }
}
