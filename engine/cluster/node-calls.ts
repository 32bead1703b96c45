// The typed table of node calls: requests to a particular node rather than to a shard's leader.
// The handlers are in node/node-call-handlers.ts.

import { pack, unpack } from 'msgpackr'
import type { GroupId, NodeId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import type { HistoryPart, HistoryQuery } from '#engine/shard/history/history-sums'
import type { ShardCoverage, ShardSteps } from '#engine/shard/history/node-history'
import type { Call } from '#engine/scheduler/local-shard'
import type { IndexedDigest } from '#engine/shard/digest-ring'
import type { RevokedLease } from '#machine'
import type { ArchiveReach } from './backup/archive-progress.ts'
import type { PartOrder, PartState } from './backup/backup-writer.ts'
import type { NodeReport } from './metadata/node-status.ts'
import type { RecoveryOrder } from './recovery/recovery-order.ts'
import type { ScrubState } from './scrub-jobs.ts'
import { callPeer } from './transport/peer-call.ts'
import type { PeerNetwork } from './transport/peer-transport.ts'

/** The property names of requests and answers are a wire format. */
export interface NodeCallTable {
  status: Call<object, NodeReport>
  /** To a group's leader: transfer leadership to the node `target`. Returns the leader after it. */
  transfer: Call<{ group: number; target: number }, { leader: number }>
  /** The digests that the replica still has, from an index on. */
  digests: Call<{ group: number; from: number }, DigestAnswer>
  /** The summed activity counts of these shards (shard/activity.ts), from a time step on. */
  activity: Call<{ groups: readonly number[]; from: number }, ActivityAnswer>
  /** The same for one namespace. It is a call of its own, so that an older node refuses it. */
  namespaceActivity: Call<
    { groups: readonly number[]; from: number; namespace: string },
    ActivityAnswer
  >
  /** The shards of which the node has a history, and what that lacks. */
  historyCoverage: Call<{ tier: number }, { shards: readonly ShardCoverage[] }>
  history: Call<{ query: HistoryQuery; shards: readonly ShardSteps[] }, HistoryPart>
  /** Starts writing a backup part from the node's replica, or polls its progress. */
  backup: Call<{ order: PartOrder }, PartState>
  /** Whether the node sees the backup's probe, and can write beside it (BACKUP-19). */
  probeBackup: Call<{ location: string; backupId: string }, { problem?: string | undefined }>
  /** Tells how far the archive reaches, and returns what the node knows of it. */
  archived: Call<ArchiveReach, ArchiveReach>
  /** What the node was restored from; '': nothing (BACKUP-18). */
  restoredPoint: Call<object, { point: string }>
  /** Starts verifying all of the node's files, or polls the result. */
  scrub: Call<{ job: string }, ScrubState>
  /** Cuts a snapshot and releases the log up to the returned index. */
  compact: Call<{ group: number }, { index: number }>
  workers: Call<object, { workers: readonly object[] }>
  /** Durably stores a forced recovery for the next start; without `order`, cancels it. */
  recover: Call<{ order?: RecoveryOrder | undefined }, void>
  restart: Call<object, void>
  /** Returns once the node obeys the committed cluster pause and starts no more attempts. */
  pauseBarrier: Call<{ timeoutMs: number }, void>
  /** For an executor with no replica of the shard. If lost, the attempts only run on in vain. */
  revoke: Call<{ group: GroupId; leases: readonly RevokedLease[] }, void>
}

export interface DigestAnswer {
  readonly applied: number
  /** Ascending. */
  readonly digests: readonly IndexedDigest[]
}

export interface ActivityAnswer {
  /** Unordered. */
  readonly steps: readonly (readonly [step: number, counts: readonly number[]])[]
}

type Name = keyof NodeCallTable
type Request<N extends Name> = NodeCallTable[N]['request']
type Answer<N extends Name> = NodeCallTable[N]['answer']
export type NodeCallHandlers = {
  readonly [N in Name]: (request: Request<N>) => Answer<N> | Promise<Answer<N>>
}

/** A node that takes longer to answer is left out of status reports. */
const nodeCallTimeoutMs = 1_000
/** A leadership transfer that takes longer is reported as not done. */
export const transferTimeoutMs = 5_000
const longTimeoutsMs: Partial<Record<Name, number>> = {
  transfer: transferTimeoutMs + nodeCallTimeoutMs,
  recover: 5_000,
  history: 5_000,
  // Pending state is flushed first.
  compact: 8_000,
}

/** A request travels as `{ type, ...request }`; `type` is the call's name, except for these. */
const wireNames: Partial<Record<Name, string>> = {
  status: 'facts', // released name
  pauseBarrier: 'heedPause', // released name
}
const namesByWire = new Map(Object.entries(wireNames).map(([name, wire]) => [wire, name]))

export class NodeCalls {
  private readonly self: NodeId
  private readonly transport: PeerNetwork
  private readonly handlers: NodeCallHandlers
  /** The workers connected to this node; set by the API server. */
  workersHere: () => readonly object[] = () => []
  /** Set by the API server; '' if authentication is off. */
  rootKeyId: string | undefined

  constructor(self: NodeId, transport: PeerNetwork, handlers: NodeCallHandlers) {
    this.self = self
    this.transport = transport
    this.handlers = handlers
  }

  /** Rejects with a SchedulerError. */
  async call<N extends Name>(
    to: number,
    name: N,
    request: Request<N>,
    timeoutMs: number = longTimeoutsMs[name] ?? nodeCallTimeoutMs,
  ): Promise<Answer<N>> {
    if (to === this.self) return await this.handlers[name](request)
    const body = pack({ type: wireNames[name] ?? name, ...request })
    const call = { kind: 'cluster', from: this.self, to, body, timeoutMs }
    return unpack(await callPeer(this.transport, call)) as Answer<N>
  }

  /** Undefined if the node refuses or does not answer. */
  tryCall<N extends Name>(
    to: number,
    name: N,
    request: Request<N>,
  ): Promise<Answer<N> | undefined> {
    return this.call(to, name, request).catch(() => undefined)
  }

  async serve(body: Uint8Array): Promise<Uint8Array> {
    const { type, ...request } = unpack(body) as { type: string }
    const name = namesByWire.get(type) ?? type
    if (!Object.hasOwn(this.handlers, name)) throw unknownCall()
    return pack((await this.call(this.self, name as Name, request)) ?? {})
  }
}

export function unknownCall(): SchedulerError {
  return new SchedulerError('UNIMPLEMENTED', 'this node is of an older version')
}
