// One node asks another about itself, and has a leader hand over.
// Owns: the questions and how long they wait.  Does not: put answers together (cluster-view.ts).

import { Packr } from 'msgpackr'
import { type GroupId, type NodeId, nodeOf } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { NodeExecutor } from '#engine/node/node-executor'
import type { LocalShard } from '#engine/scheduler/local-shard'
import type { IndexedDigest } from '#engine/shard/digest-ring'
import type { RevokedLease } from '#machine'
import type { GroupHandle } from '#raft/host'
import type { DiskDamage } from '#storage'
import {
  type BackupSource,
  BackupWriter,
  type PartOrder,
  type PartState,
} from './backup/backup-writer.ts'
import type { MetadataGroup } from './metadata/metadata-group.ts'
import { drainOf, metadataGroupId } from './metadata/topology.ts'
import { type DiskReport, groupFacts, type NodeReport } from './node-status.ts'
import type { RecoveryOrder } from './recovery/recovery-order.ts'
import { ScrubJobs, type ScrubState } from './scrub-jobs.ts'

/** A node that does not answer within this is left out of the picture. */
export const factsTimeoutMs = 1_000
/** A leadership that is handed over has arrived within this, or it is said that it has not. */
export const transferTimeoutMs = 5_000
const transferLookMs = 20
const orderTimeoutMs = 5_000
/** What waits for the disk is written first. */
const compactTimeoutMs = 8_000
/** Its answer leaves before. */
const restartAfterMs = 300
/** The size of the files is looked at this often at most. */
const diskEveryMs = 10_000
/** Indexes in one question for digests. */
export const digestIndexesMax = 8_192

export type ClusterAsk =
  | { readonly type: 'facts' }
  | { readonly type: 'transfer'; readonly group: number; readonly target: number }
  /** The digests of these entries, as far as they are remembered. */
  | { readonly type: 'digests'; readonly group: number; readonly from: number }
  /** What was done in these shards, from a step on. */
  | { readonly type: 'activity'; readonly groups: readonly number[]; readonly from: number }
  | { readonly type: 'backup'; readonly order: PartOrder }
  /** Reads all files of the node, or says what came of it. */
  | { readonly type: 'scrub'; readonly job: string }
  /** Lets go of the log that its state on disk stands for. */
  | { readonly type: 'compact'; readonly group: number }
  /** Who is connected there. */
  | { readonly type: 'workers' }
  /** What to do at the next start for groups without a majority; none: never mind. */
  | { readonly type: 'recover'; readonly order?: RecoveryOrder }
  | { readonly type: 'restart' }
  /** Answered when the node heeds the pause that the directory told before. */
  | { readonly type: 'heedPause'; readonly timeoutMs: number }
  /** Leases that were taken from its executor, of a shard that it has no replica of. */
  | { readonly type: 'revoke'; readonly group: number; readonly leases: readonly RevokedLease[] }

export interface DigestAnswer {
  readonly applied: number
  /** Ascending. */
  readonly digests: readonly IndexedDigest[]
}

export interface CompactAnswer {
  /** The log on disk starts after it. */
  readonly index: number
}

export interface ActivityAnswer {
  /** Place and counts (shard/activity.ts), in no order. */
  readonly steps: readonly (readonly [place: number, counts: readonly number[]])[]
}

export interface WorkersAnswer {
  readonly workers: readonly object[]
}

export interface TransferAnswer {
  /** Who leads now. */
  readonly leader: number
}

export interface NodeCallsOptions {
  readonly self: NodeId
  readonly clock: Clock
  readonly startedMs: number
  readonly directory: () => Pick<MetadataGroup, 'handle' | 'state' | 'directory'>
  readonly shards: () => ReadonlyMap<GroupId, LocalShard>
  readonly measure: () => Promise<DiskReport>
  /** Of a group's state on disk, about. */
  readonly sizeOf: (group: GroupId) => Promise<number>
  readonly writeP99Ms: () => number | undefined
  readonly heard: () => NonNullable<NodeReport['heard']>
  readonly healthWarnings: () => string[]
  readonly executor: () => Pick<NodeExecutor, 'facts' | 'revoke'>
  /** Resolves when it is on disk. */
  readonly orderRecovery: (order: RecoveryOrder | undefined) => Promise<void>
  readonly restart: () => void
  /** Resolves when the log on disk has let go of what was released before. */
  readonly settleLog: () => Promise<void>
  readonly findDamage: () => Promise<readonly DiskDamage[]>
  /** Told damage that harms what is served. */
  readonly onServedDamage: () => void
  readonly heedPause: (timeoutMs: number) => Promise<void>
  /** Asks another node; rejects with a SchedulerError. */
  readonly ask: (node: NodeId, body: Uint8Array, timeoutMs: number) => Promise<Uint8Array>
}

/** What is looked up on the disk. */
interface Measured {
  readonly disk: DiskReport
  /** Of the state of each group. */
  readonly sizes: ReadonlyMap<GroupId, number>
}

const unmeasured: DiskReport = { diskFreeBytes: 0, diskUsedBytes: 0 }

const packr = new Packr({ useRecords: false })

export class NodeCalls {
  private readonly o: NodeCallsOptions
  private readonly backups: BackupWriter
  private readonly scrubs: ScrubJobs
  /** Workers that are connected to this node; set when they are served. */
  workersHere: () => readonly object[] = () => []
  /** Of the key that may do everything here; '' : everybody may; undefined until it is known. */
  rootKeyId: string | undefined
  private disk: { atMs: number; facts: Promise<Measured> } | undefined

  constructor(options: NodeCallsOptions) {
    this.o = options
    this.backups = new BackupWriter(options.self, options.clock)
    this.scrubs = new ScrubJobs(options.findDamage, options.onServedDamage)
  }

  /** Undefined: the node does not answer. */
  async facts(node: NodeId): Promise<NodeReport | undefined> {
    try {
      return (await this.ask(node, { type: 'facts' }, factsTimeoutMs)) as NodeReport
    } catch {
      return undefined
    }
  }

  /** Asks the leader of a group to hand it to the node `target`. */
  async transfer(leader: NodeId, group: GroupId, target: NodeId): Promise<TransferAnswer> {
    const ask = { type: 'transfer', group, target } as const
    return (await this.ask(leader, ask, transferTimeoutMs + factsTimeoutMs)) as TransferAnswer
  }

  async digests(node: NodeId, group: GroupId, from: number): Promise<DigestAnswer> {
    return (await this.ask(node, { type: 'digests', group, from }, factsTimeoutMs)) as DigestAnswer
  }

  /** Undefined: the node does not answer. */
  async activity(
    node: NodeId,
    groups: readonly number[],
    from: number,
  ): Promise<ActivityAnswer | undefined> {
    try {
      const ask = { type: 'activity', groups, from } as const
      return (await this.ask(node, ask, factsTimeoutMs)) as ActivityAnswer
    } catch {
      return undefined
    }
  }

  /** Has a node write a part of a backup, of its own replica; or asks how far it is. */
  async backup(node: NodeId, order: PartOrder): Promise<PartState> {
    return (await this.ask(node, { type: 'backup', order }, factsTimeoutMs)) as PartState
  }

  /** Has a node read all of its files; or asks what came of it. */
  async scrub(node: NodeId, job: string): Promise<ScrubState> {
    return (await this.ask(node, { type: 'scrub', job }, factsTimeoutMs)) as ScrubState
  }

  /** Has a node cut a snapshot of its replica and let go of the log before it. */
  async compact(node: NodeId, group: number): Promise<CompactAnswer> {
    return (await this.ask(node, { type: 'compact', group }, compactTimeoutMs)) as CompactAnswer
  }

  /** Resolves when the order is on the node's disk. */
  async orderRecovery(node: NodeId, order: RecoveryOrder | undefined): Promise<void> {
    const ask = { type: 'recover', ...(order === undefined ? {} : { order }) } as const
    await this.ask(node, ask, orderTimeoutMs)
  }

  /** Has a node start again, soon. */
  async restart(node: NodeId): Promise<void> {
    await this.ask(node, { type: 'restart' }, factsTimeoutMs)
  }

  /** Resolves when nothing begins on the node any more: it heeds the pause of the cluster. */
  async heedPause(node: NodeId, timeoutMs: number): Promise<void> {
    await this.ask(node, { type: 'heedPause', timeoutMs }, timeoutMs)
  }

  /** None when the node does not answer. */
  async workers(node: NodeId): Promise<readonly object[]> {
    try {
      const answer = (await this.ask(node, { type: 'workers' }, factsTimeoutMs)) as WorkersAnswer
      return answer.workers
    } catch {
      return []
    }
  }

  /** What it does not hear runs on for nothing: its result does not count. */
  async revoke(node: NodeId, group: GroupId, leases: readonly RevokedLease[]): Promise<void> {
    await this.ask(node, { type: 'revoke', group, leases }, factsTimeoutMs).catch(() => {})
  }

  private async ask(node: NodeId, ask: ClusterAsk, timeoutMs: number): Promise<object> {
    if (node === this.o.self) return await this.answer(ask)
    return packr.unpack(await this.o.ask(node, packr.pack(ask), timeoutMs)) as object
  }

  /** Another node asks. */
  async serve(body: Uint8Array): Promise<Uint8Array> {
    return packr.pack(await this.answer(packr.unpack(body) as ClusterAsk))
  }

  private async answer(ask: ClusterAsk): Promise<object> {
    switch (ask.type) {
      case 'facts':
        return await this.ownFacts()
      case 'transfer':
        return await this.handOver(this.handleOf(ask.group), ask.target as NodeId)
      case 'digests':
        return this.ownDigests(ask.group as GroupId, ask.from)
      case 'activity':
        return this.ownActivity(ask.groups, ask.from)
      case 'backup':
        return this.backups.order(ask.order, this.sourceOf(ask.order.group))
      case 'scrub':
        return this.scrubs.order(ask.job)
      case 'compact':
        return await this.compactOwn(ask.group)
      case 'workers':
        return { workers: this.workersHere() }
      case 'recover':
        await this.o.orderRecovery(ask.order)
        return {}
      case 'restart':
        this.o.clock.after(restartAfterMs, this.o.restart)
        return {}
      case 'heedPause':
        await this.o.heedPause(ask.timeoutMs)
        return {}
      case 'revoke':
        this.o.executor().revoke(ask.group as GroupId, ask.leases)
        return {}
      default:
        throw new SchedulerError('UNIMPLEMENTED', 'this node is of an older version')
    }
  }

  private async ownFacts(): Promise<NodeReport> {
    const { self, startedMs, directory, shards } = this.o
    const { disk, sizes } = await this.ownDisk()
    const groups = [groupFacts(self, directory().handle)]
    for (const shard of shards().values()) groups.push(groupFacts(self, shard.handle, shard))
    return {
      startedMs,
      memoryBytes: process.memoryUsage.rss(),
      ...disk,
      tzdataVersion: process.versions['tz'] ?? '',
      rootKeyId: this.rootKeyId,
      warnings: this.ownWarnings(),
      attempts: this.o.executor().facts(),
      writeP99Ms: this.o.writeP99Ms(),
      heard: this.o.heard(),
      groups: groups.map((one) => ({ ...one, stateBytes: sizes.get(one.group as GroupId) ?? 0 })),
    }
  }

  private ownDisk(): Promise<Measured> {
    const nowMs = this.o.clock.monotonicMs()
    if (this.disk === undefined || nowMs - this.disk.atMs > diskEveryMs) {
      this.disk = { atMs: nowMs, facts: this.measure() }
    }
    return this.disk.facts
  }

  /** A folder may go while it is looked at: what else the node knows counts all the same. */
  private async measure(): Promise<Measured> {
    const groups = [metadataGroupId, ...this.o.shards().keys()]
    const size = async (group: GroupId) => [group, await this.o.sizeOf(group)] as const
    const [disk, sizes] = await Promise.all([
      this.o.measure().catch(() => unmeasured),
      Promise.all(groups.map(size)).catch(() => []),
    ])
    return { disk, sizes: new Map(sizes) }
  }

  private ownWarnings(): string[] {
    const { self, directory, healthWarnings } = this.o
    const warnings = healthWarnings()
    const drain = drainOf(directory().state, self)
    if (drain !== undefined) {
      warnings.push(`it is drained${drain.reason === '' ? '' : `: ${drain.reason}`}`)
    }
    return warnings
  }

  private handleOf(group: number): GroupHandle {
    const { directory, shards } = this.o
    if (group === metadataGroupId) return directory().handle
    const shard = shards().get(group as GroupId)
    if (shard !== undefined) return shard.handle
    throw new SchedulerError('NO_LEADER', `shard ${group} is not served by this node`)
  }

  private sourceOf(group: number): BackupSource {
    const { directory, shards } = this.o
    const handle = this.handleOf(group)
    if (group === metadataGroupId) {
      return { handle, cutSnapshot: () => directory().directory.cutSnapshot() }
    }
    const replica = shards().get(group as GroupId)?.replica
    return { handle, cutSnapshot: () => replica?.cutSnapshot() ?? Promise.resolve(undefined) }
  }

  /** Followers that lag get what they lack from memory (raft/host/group.ts), as after any flush. */
  private async compactOwn(group: number): Promise<CompactAnswer> {
    const cut = await this.sourceOf(group).cutSnapshot()
    if (cut === undefined) {
      const message = `the replica of shard ${group} is being replaced by a snapshot; try again`
      throw new SchedulerError('NO_LEADER', message, { retryAfterMs: 1_000 })
    }
    await cut.close()
    await this.o.settleLog()
    return { index: cut.meta.index }
  }

  private async handOver(handle: GroupHandle, target: NodeId): Promise<TransferAnswer> {
    const { clock } = this.o
    if (!handle.isLeader) {
      const leader = String(nodeOf(handle.leader))
      throw new SchedulerError('NOT_LEADER', `shard ${handle.id} is not led by this node`, {
        metadata: { leader },
      })
    }
    const member = handle.voters.find((voter) => nodeOf(voter) === target)
    if (member === undefined) {
      throw new SchedulerError(
        'REPLICA_UNFIT',
        `node ${target} does not vote in shard ${handle.id}`,
      )
    }
    handle.transferLeadership(member)
    const untilMs = clock.monotonicMs() + transferTimeoutMs
    while (clock.monotonicMs() < untilMs) {
      if (!handle.isLeader && nodeOf(handle.leader) === target) break
      await pause(clock, transferLookMs)
    }
    return { leader: nodeOf(handle.leader) }
  }

  private ownActivity(groups: readonly number[], from: number): ActivityAnswer {
    const sums = new Map<number, Uint32Array>()
    for (const group of groups) {
      this.o
        .shards()
        .get(group as GroupId)
        ?.replica.rates.activity.addTo(sums, from)
    }
    return { steps: [...sums].map(([place, counts]) => [place, [...counts]] as const) }
  }

  private ownDigests(group: GroupId, from: number): DigestAnswer {
    const ring = this.o.shards().get(group)?.replica.digests
    const latest = ring?.latest
    if (ring === undefined || latest === undefined) return { applied: 0, digests: [] }
    const digests: IndexedDigest[] = []
    for (
      let index = Math.max(from, latest.index - digestIndexesMax + 1);
      index <= latest.index;
      index += 1
    ) {
      const digest = ring.at(index)
      if (digest !== undefined) digests.push(digest)
    }
    return { applied: latest.index, digests }
  }
}
