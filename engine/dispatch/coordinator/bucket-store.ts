// Keeps the token buckets of slow rates in the coordinator's shard. A fast bucket can simply begin
// empty under a new leader. With 100 starts a day, an empty bucket would delay tasks for hours, and
// a full one would let every restart exceed the limit.
//   LIMIT-22. A permit of a slow rate leaves the coordinator only after its bucket is committed.

import { type Clock, waitAtMost } from '#base/clock'
import { shardsSince } from '#base/feature-levels'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import { buildBucketKey, type Machine } from '#machine'
import type { LimitScope, ScopeLimit } from '../scopes/limit-view.ts'

/** A write is given up after this time, before the shard that waits for the permits gives up. */
const writeMsMax = 2_000
/** A bucket that takes this long to fill is slow, whatever its rate. */
const slowFillSeconds = 60
/** This bound of about 35 years keeps the time of an absurdly low rate within the due index. */
const fillMsMax = 2 ** 40
/** The size of a bucket in a log entry, without its scope. */
const bucketBytes = 16

export function isSlow({ ratePerSecond, burst }: ScopeLimit): boolean {
  return ratePerSecond < 1 || burst / ratePerSecond >= slowFillSeconds
}

export interface BucketStoreOptions {
  /** It must not run ahead of the majority's clocks, or a new leader would find extra tokens. */
  readonly clock: Clock
  readonly machine: () => Machine
  readonly proposer: {
    propose(
      commands: readonly CommandFields[],
      options: { readonly bytes: number; readonly deadlineMs: number },
      settle: (error?: Error) => void,
    ): void
  }
}

export class BucketStore {
  readonly #options: BucketStoreOptions

  constructor(options: BucketStoreOptions) {
    this.#options = options
  }

  get isEnabled(): boolean {
    return this.#options.machine().level >= shardsSince.storedBuckets
  }

  /** Returns how long the scope's bucket still needs until it is full. */
  readFillMs(scope: LimitScope): number {
    const { machine, clock } = this.#options
    const fullAtMs = machine().readReservation(buildBucketKey(scope))?.untilMs ?? 0
    return Math.max(0, fullAtMs - clock.wallMs())
  }

  /** Stores how long each bucket needs until it is full. Returns whether that has committed. */
  async write(fillsMs: ReadonlyMap<LimitScope, number>): Promise<boolean> {
    const { clock, proposer } = this.#options
    const buckets = [...fillsMs].map(([scope, fillMs]) => {
      return { scope, fullAtMs: Math.ceil(clock.wallMs() + Math.min(fillMs, fillMsMax)) }
    })
    const commands = [commandToFields({ type: 'StoreBuckets', buckets })]
    const bytes = buckets.reduce((sum, { scope }) => sum + scope.length + bucketBytes, 0)
    const deadlineMs = clock.monotonicMs() + writeMsMax
    const { promise, resolve } = Promise.withResolvers<boolean>()
    proposer.propose(commands, { bytes, deadlineMs }, (error) => resolve(error === undefined))
    return (await waitAtMost(clock, writeMsMax, promise)) === true
  }
}
