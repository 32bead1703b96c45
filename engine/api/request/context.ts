// The context of every API method: the node's services, and the deadline and identity of one call.

import type { Clock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { Router } from '#engine/cluster/router'
import type { TraceHeaders } from '#engine/shard/task-tracer'
import type { MessageOutputs } from '#proto'

/** Access to the resources of the metadata group: namespaces, queues, calendars and so on. */
export interface ResourceContext {
  readonly store: ResourceStore
  readonly view: ResourceView
  readonly clock: Clock
  readonly random: RandomInt
  /** Returns this node's `tasks.payloadBytesMax` setting. If absent, the default limit applies. */
  readonly payloadBytesMax?: () => number
  /** Returns a node whose disk is too full for new work, if there is one. */
  readonly findFullNode?: () => number | undefined
  /** Counts bytes of new work against the disks, or else returns a node without room for them. */
  readonly claimRoom?: (bytes: number) => number | undefined
  /** Returns each `namespace/queue` whose producers should slow down (BACKLOG-3). */
  readonly listFullQueues?: () => readonly string[]
}

/** Access to the shards, which hold tasks and schedules. */
export interface ShardContext {
  readonly router: Router
  readonly clock: Clock
  readonly shardCount: () => number
}

export interface ServiceContext extends ResourceContext, ShardContext {}

export interface CallContext {
  /** The time that the call had left on arrival. */
  readonly timeoutMs: number
  /**
   * The deadline on the monotonic clock. No task or schedule is written after it, however long
   * earlier steps took. If it is absent, each step gets the full `timeoutMs`.
   */
  readonly untilMs?: number
  /** The client's address. It is absent for internal calls. */
  readonly peer?: string
  /** The `User-Agent` header of a REST call, or ''. It is absent for other calls. */
  readonly userAgent?: string
  /**
   * Returns whether the client has disconnected or cancelled. It is absent if that cannot happen.
   */
  readonly hasHungUp?: () => boolean
  /**
   * Calls `act` once the answer has left the node, or the client has gone. It is absent if the
   * answer is not encoded.
   */
  readonly onSent?: (act: () => void) => void
  /** The request's trace headers, which have not been validated. */
  readonly trace?: TraceHeaders | undefined
  /**
   * The caller's name in the audit log. This field and the next three are absent when access
   * control is off.
   */
  readonly actor?: string
  readonly proof?: Proof
  readonly caller?: Caller
  /** Throws if the caller's rights were revoked meanwhile. A long poll checks before it replies. */
  readonly assertStillMay?: () => void
  /**
   * True if the call is part of ApplyResources, which applies a configuration file. Such a call may
   * refer to a credential that does not exist yet.
   */
  readonly isApplied?: boolean
}

/** The credentials that a caller presented; '' and undefined mean none. */
export interface Proof {
  readonly authorization: string
  /** The common name of a client certificate signed by the cluster's CA. */
  readonly certificate?: string | undefined
  /** The subject and expiry of a verified JWT. */
  readonly token?: { readonly subject: string; readonly untilMs: number }
}

export interface Caller {
  /** `key/ID`, `user/NAME` or `anonymous`. */
  readonly actor: string
  readonly grants: readonly Grant[]
}

export type Grant = MessageOutputs['Grant']
export type Role = Exclude<Grant['role'], 'ROLE_UNSPECIFIED'>

/** Throws unless the caller has the role in the namespace. */
export type Demand = (role: Role, namespace: string) => void
