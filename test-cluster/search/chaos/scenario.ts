// The types that describe a chaos scenario: the cluster's layout, and which faults happen when.
// nemesis.ts carries a scenario out.

import type { Prng } from '#base/prng'
import type { Manner } from '#test-cluster/sim/receivers'
import type { DiskError } from './machine.ts'
import type { Direction, LinkSettings } from './network.ts'

/**
 * The target of a fault: a node id, or a role that is resolved when the fault begins. `leader` is
 * the node that leads the most shards, `other` is one of the rest, and `majority` is all of the
 * rest. A zone or a host means all its nodes.
 */
export type Who =
  number | 'leader' | 'other' | 'all' | 'majority' | `zone ${string}` | `host ${string}`

export type Fault =
  /** Kills the node with SIGKILL, and restarts it when the fault ends. */
  | { readonly type: 'kill'; readonly who: Who }
  /** Pauses the process with SIGSTOP until the fault ends. */
  | { readonly type: 'stop'; readonly who: Who }
  /** Stops the node gracefully and restarts it immediately. */
  | { readonly type: 'restart'; readonly who: Who }
  /** Stops the node gracefully and restarts it on the given version. */
  | { readonly type: 'version'; readonly who: Who; readonly version: Version }
  /** Drops all traffic in these directions. */
  | { readonly type: 'cut'; readonly directions: readonly Direction[] }
  /** Cuts the node off from the other nodes. With `isDeaf`, only its incoming traffic is cut. */
  | { readonly type: 'isolate'; readonly who: Who; readonly isDeaf?: boolean }
  /** Alternately isolates and reconnects the node, every `everyMs`. */
  | { readonly type: 'flap'; readonly who: Who; readonly everyMs: number }
  /** Delays, drops, duplicates and reorders the frames between this node and the others. */
  | { readonly type: 'badLinks'; readonly who: Who; readonly way: LinkSettings }
  /** Lets the process run for only this share of the time, in slices of 10 ms. */
  | { readonly type: 'starve'; readonly who: Who; readonly share: number }
  /** Keeps transferring leaderships. */
  | { readonly type: 'churn'; readonly everyMs: number }
  /** Keeps moving replicas to other nodes. This needs more than three nodes. */
  | { readonly type: 'moves' }
  /** Makes the wall clock jump by `aheadMs`, and then drift by `ratePpm` parts per million. */
  | {
      readonly type: 'clock'
      readonly who: Who
      readonly aheadMs?: number
      readonly ratePpm?: number
    }
  | { readonly type: 'slowDisk'; readonly who: Who; readonly syncMs: number }
  /** No sync returns until the fault is over. */
  | { readonly type: 'stalledDisk'; readonly who: Who }
  | {
      readonly type: 'brokenDisk'
      readonly who: Who
      readonly syncError?: DiskError
      readonly writeError?: DiskError
    }
  /** Kills the node and discards its unsynced writes. `isRepeated` does so again in recovery. */
  | { readonly type: 'power'; readonly who: Who; readonly isRepeated?: boolean }
  /** Kills the node, corrupts one of its files and restarts it. */
  | { readonly type: 'damage'; readonly who: Who; readonly what: Damage }
  /** Kills all nodes, and corrupts a different shard in the log of each. */
  | { readonly type: 'damageApart'; readonly who: 'all' }
  /** Kills the node and restarts it with an empty disk. */
  | { readonly type: 'lostDisk'; readonly who: Who }

/** Flips bits, zeroes a block or cuts off the end, in a file of the log or of the state store. */
export type Damage = `${'log' | 'state'} ${'bits' | 'block' | 'end'}`

/** `new` is the current code. `old` is the last release, unless `--old` names another version. */
export type Version = 'old' | 'new'

export type FaultType = Fault['type']

export interface Step {
  /** The start of the fault, counted from the start of the workload. */
  readonly atMs: number
  readonly lastsMs: number
  readonly fault: Fault
}

export interface Scenario {
  readonly name: string
  /** A one-line description. */
  readonly about: string
  /** The zone of each node. The length is the number of nodes. */
  readonly zones: readonly string[]
  /** The host of each node, if several nodes share one. */
  readonly machines?: readonly string[]
  readonly seconds: number
  readonly steps: (prng: Prng) => readonly Step[]
  /** If true, a step waits for the previous step to end, plus the planned pause between them. */
  readonly isInTurn?: boolean
  /** If true, the clients make about ten calls a second instead of some hundreds. */
  readonly isLight?: boolean
  /** The version on which the nodes start. The default is the current code. */
  readonly begins?: Version
  /** The receiver's possible responses. By default, every attempt succeeds. */
  readonly manners?: readonly Manner[]
}

/** The faults that require a separate network namespace. */
export const needsNetwork: ReadonlySet<FaultType> = new Set<FaultType>([
  'cut',
  'isolate',
  'flap',
  'badLinks',
])
