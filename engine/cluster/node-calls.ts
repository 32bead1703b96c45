// The typed table of node calls: requests to a particular node rather than to a shard's leader.
// The handlers are in node/wiring/node-call-handlers.ts.

import { pack, unpack } from 'msgpackr'
import type { RaftGroupId, NodeId } from '#base/brand'
import type { Attempt, AttemptReport } from '#engine/delivery/attempt'
import type {
  Notification,
  SendOptions,
  SendResult,
} from '#engine/delivery/notifications/notification'
import { SchedulerError } from '#engine/kernel/errors'
import type { HistoryPart, HistoryQuery } from '#engine/shard/history/history-sums'
import type { ShardCoverage, ShardSteps } from '#engine/shard/history/node-history'
import type { Call } from '#engine/leader/shard-calls'
import type { OfferedLease } from '#engine/dispatch/executors/steal-calls'
import type { IndexedStateHash } from '#engine/shard/state-hash-ring'
import type { RevokedLease } from '#machine'
import type { ArchiveProgressReport } from './backup/archive-progress.ts'
import type { PartRequest, PartState } from './backup/backup-writer.ts'
import type { NodeReport } from './metadata/node-status.ts'
import type { RecoveryOrder } from './recovery/recovery-order.ts'
import type { ScrubState } from './scrub-jobs.ts'
import { callPeer } from './transport/peer-call.ts'
import type { PeerNetwork } from './transport/peer-network.ts'

/** The property names of requests and answers are a wire format. */
export interface NodeCallTable {
  status: Call<object, NodeReport>
  /** Fetches the status of a third node, which the caller cannot reach. */
  relayStatus: Call<{ node: number }, NodeReport>
  /**
   * Asks a Raft group's leader to transfer leadership to `target`. Returns the resulting leader.
   */
  transfer: Call<{ group: number; target: number }, { leader: number }>
  /** Returns the state hashes that the replica still has, from the log index `from` on. */
  digests: Call<{ group: number; from: number }, StateHashAnswer>
  /** Returns these shards' summed activity counts (shard/activity.ts), from a time bucket on. */
  activity: Call<{ groups: readonly number[]; from: number }, ActivityAnswer>
  /** Returns one namespace's counts. */
  namespaceActivity: Call<
    { groups: readonly number[]; from: number; namespace: string },
    ActivityAnswer
  >
  /** Returns the shards of which the node has an activity history, and the gaps in each. */
  historyCoverage: Call<{ tier: number }, { shards: readonly ShardCoverage[] }>
  history: Call<{ query: HistoryQuery; shards: readonly ShardSteps[] }, HistoryPart>
  /** Starts writing one replica's snapshot into a backup, or polls its progress. */
  backup: Call<{ order: PartRequest }, PartState>
  /** Checks that the node can see the backup's folder and write to it (BACKUP-19). */
  probeBackup: Call<{ location: string; backupId: string }, { problem?: string | undefined }>
  /** Sends the caller's progress of continuous backup, and returns the node's own. */
  archived: Call<ArchiveProgressReport, ArchiveProgressReport>
  /** Returns the backup and time that the node was restored from, or '' (BACKUP-18). */
  restoredPoint: Call<object, { point: string }>
  /** Starts verifying all of the node's files, or polls the result. */
  scrub: Call<{ job: string }, ScrubState>
  /** Takes a snapshot and releases the log up to the returned index. */
  compact: Call<{ group: number }, { index: number }>
  workers: Call<object, { workers: readonly object[] }>
  /** Durably stores a forced recovery for the next start; without `order`, cancels it. */
  recover: Call<{ order?: RecoveryOrder | undefined }, void>
  restart: Call<object, void>
  /** Returns once the node obeys the committed cluster pause and starts no more attempts. */
  pauseBarrier: Call<{ timeoutMs: number }, void>
  /**
   * Asks a node without a replica of the shard to abort attempts that have lost their leases. If
   * the call is lost, the attempts merely run to their end.
   */
  revoke: Call<{ group: RaftGroupId; leases: readonly RevokedLease[] }, void>
  /** Asks the node to steal an attempt that the caller cannot send. */
  offerLease: Call<LeaseOffer, OfferAnswer>
  /** Tells the node that the caller has delivered such an attempt. */
  reached: Call<{ destination: string; node: NodeId; isTrial?: boolean }, void>
  /** Sends a message of an alert, after the caller has failed to. */
  notify: Call<{ channel: string; notification: Notification; options: SendOptions }, SendResult>
  /** Asks whether the node would relay an attempt whose lease cannot move. */
  openRelay: Call<object, RelayTicket>
  /** Starts that attempt, or waits a little for its report. */
  pollRelay: Call<RelayPoll, RelayAnswer>
}

export interface RelayTicket {
  /** It is absent if the node has no room. */
  readonly ticket?: string
  /** The answering node's monotonic clock. */
  readonly nowMs: number
}

export interface RelayPoll {
  readonly ticket: string
  /** It is repeated until a poll has been answered. */
  readonly attempt?: Attempt
  /** The request must not be sent after this time on the called node's monotonic clock. */
  readonly sendByMs: number
  readonly cutReason?: string | undefined
}

export interface RelayAnswer {
  readonly isRunning: boolean
  /** It is absent while the attempt runs, and if the ticket is unknown. */
  readonly report?: AttemptReport | undefined
  readonly nowMs: number
}

export interface LeaseOffer {
  readonly group: RaftGroupId
  readonly destination: string
  readonly lease: OfferedLease
  /** Whether the attempt may wait for a connection. */
  readonly mayQueue: boolean
  /** The node that wants to be told if this request is answered (DIVERT-7). */
  readonly trialOf?: NodeId | undefined
}

export interface OfferAnswer {
  /** Unless it is TAKEN, the node has left the lease alone. */
  readonly outcome: 'TAKEN' | 'BUSY' | 'REFUSED'
  /** True if the node has lately delivered to this destination what others could not. */
  readonly isReached: boolean
  /** True if the node is BUSY because all its connections to the host are in use. */
  readonly lacksConnection?: boolean
}

export interface StateHashAnswer {
  readonly applied: number
  /** The state hashes, in ascending order of log index. */
  readonly digests: readonly IndexedStateHash[]
}

export interface ActivityAnswer {
  /** The counts of each time bucket, in no particular order. */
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
  // A compaction takes longer, because it first flushes the pending state.
  compact: 8_000,
}

/**
 * These calls gather reports from many nodes, and skip one that is silent. `status` is always sent,
 * because a forced recovery must not overlook a node that has just come back.
 */
const reportCalls: ReadonlySet<Name> = new Set([
  'workers',
  'activity',
  'namespaceActivity',
  'historyCoverage',
])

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
  private readonly isSilent: (node: NodeId) => boolean
  /** Returns the workers connected to this node. The API server sets it. */
  workersHere: () => readonly object[] = () => []
  /** Identifies the root key, or is '' if authentication is off. The API server sets it. */
  rootKeyId: string | undefined

  constructor(
    self: NodeId,
    transport: PeerNetwork,
    handlers: NodeCallHandlers,
    isSilent: NodeCalls['isSilent'] = () => false,
  ) {
    this.isSilent = isSilent
    this.self = self
    this.transport = transport
    this.handlers = handlers
  }

  /** Calls a node, which may be this one. It rejects with a SchedulerError. */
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

  /** Calls a node, and resolves to undefined if it refuses or does not answer. */
  tryCall<N extends Name>(
    to: number,
    name: N,
    request: Request<N>,
  ): Promise<Answer<N> | undefined> {
    if (reportCalls.has(name) && this.isSilent(to as NodeId)) return Promise.resolve(undefined)
    return this.call(to, name, request).catch(() => undefined)
  }

  async serve(body: Uint8Array): Promise<Uint8Array> {
    const { type, ...request } = unpack(body) as { type: string }
    const name = namesByWire.get(type) ?? type
    if (!Object.hasOwn(this.handlers, name)) throw createUnknownCallError()
    return pack((await this.call(this.self, name as Name, request)) ?? {})
  }
}

export function createUnknownCallError(): SchedulerError {
  return new SchedulerError('UNIMPLEMENTED', 'this node is of an older version')
}
