// What a run is: the cluster, the work, and what goes wrong when. Pure data, drawn from a seed.
// Owns: the words.  Does not: carry any of it out (rig.ts, nemesis.ts).

import type { Prng } from '#base/prng'
import type { Manner } from '../sim/receivers.ts'
import type { DiskError } from './machine.ts'
import type { Direction, Way } from './network.ts'

/**
 * A node; or a role, resolved at the fault: the one that leads most, one that leads less, all, all
 * but the one that leads most (`majority`), or all of a zone or of a machine.
 */
export type Who =
  | number
  | 'leader'
  | 'other'
  | 'all'
  | 'majority'
  | `zone ${string}`
  | `host ${string}`

export type Fault =
  /** kill -9; it starts again when the fault is over. */
  | { readonly type: 'kill'; readonly who: Who }
  /** It stands still, and goes on. */
  | { readonly type: 'stop'; readonly who: Who }
  /** It is stopped in good order and started again at once. */
  | { readonly type: 'restart'; readonly who: Who }
  /** It is stopped in good order and goes on as the other version. */
  | { readonly type: 'version'; readonly who: Who; readonly version: Version }
  /** These directions carry nothing. */
  | { readonly type: 'cut'; readonly directions: readonly Direction[] }
  /** A node that nobody reaches and that reaches nobody; `isDeaf`: it can still speak. */
  | { readonly type: 'isolate'; readonly who: Who; readonly isDeaf?: boolean }
  /** As above, and all is well again, every so many milliseconds. */
  | { readonly type: 'flap'; readonly who: Who; readonly everyMs: number }
  /** Its links to other nodes are slow, lose, double and reorder. */
  | { readonly type: 'badLinks'; readonly who: Who; readonly way: Way }
  /** It gets no more than this share of its time, a hundredth of a second at once. */
  | { readonly type: 'starve'; readonly who: Who; readonly share: number }
  /** Leaderships are handed around. */
  | { readonly type: 'churn'; readonly everyMs: number }
  /** Replicas move to nodes that do not hold their shard: for more than three nodes. */
  | { readonly type: 'moves' }
  /** The wall clock jumps by so much, and then runs so many millionths too fast. */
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
  /** As a kill, and what was not synced is gone. */
  | { readonly type: 'power'; readonly who: Who }
  /** It ends without a word, and a file of it is not what it was when it starts again. */
  | { readonly type: 'damage'; readonly who: Who; readonly what: Damage }
  /** All end at once, and the log of each lost something: of another shard on each node. */
  | { readonly type: 'damageApart'; readonly who: 'all' }
  /** It ends without a word, and starts with an empty disk. */
  | { readonly type: 'lostDisk'; readonly who: Who }

/** Of the log or of the state: bits that are flipped, a block of zeros, an end that is missing. */
export type Damage = `${'log' | 'state'} ${'bits' | 'block' | 'end'}`

/** This one, or the last release, unless `--old` names another. */
export type Version = 'old' | 'new'

export type FaultType = Fault['type']

export interface Step {
  /** After the work has begun. */
  readonly atMs: number
  readonly lastsMs: number
  readonly fault: Fault
}

export interface Scenario {
  readonly name: string
  /** What it is for, in one line. */
  readonly about: string
  /** One for each node. */
  readonly zones: readonly string[]
  /** One for each node, where several share a machine. */
  readonly machines?: readonly string[]
  readonly seconds: number
  readonly steps: (prng: Prng) => readonly Step[]
  /** Each step waits until the one before is over, and the pause between them. */
  readonly isInTurn?: boolean
  /** What the nodes are when it begins; this version when not given. */
  readonly begins?: Version
  /** How receivers treat attempts; all answer when not given. */
  readonly manners?: readonly Manner[]
}

/** Faults that need the network of the run to be its own. */
export const needsNetwork: ReadonlySet<FaultType> = new Set<FaultType>([
  'cut',
  'isolate',
  'flap',
  'badLinks',
])
