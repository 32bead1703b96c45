// Serves allowance requests for the scopes whose home is this shard: one rate limiter per term.

import type { Clock } from '#base/clock'
import type { LimitView, PlaceLimit } from './limit-view.ts'
import {
  type Allowance,
  type AllowanceAsk,
  allowanceLimits,
  DistributedRateLimiter,
} from './rate-limiter.ts'

export interface AllowanceRequest {
  /** The requesting shard. */
  readonly shard: number
  readonly asks: readonly AllowanceAsk[]
}

const unlimited: PlaceLimit = {
  ratePerSecond: Number.POSITIVE_INFINITY,
  burst: 1,
  concurrentMax: Number.POSITIVE_INFINITY,
  slowStartMs: 0,
}

export class RateLimiterHome {
  private readonly view: Pick<LimitView, 'limitOf'>
  private readonly clock: Clock
  private limiter: DistributedRateLimiter | undefined

  constructor(view: Pick<LimitView, 'limitOf'>, clock: Clock) {
    this.view = view
    this.clock = clock
  }

  /** Called when the leadership changes: another leader may have issued unknown allowances. */
  reset(): void {
    this.limiter = undefined
  }

  /** Only while this replica leads. */
  answer({ shard, asks }: AllowanceRequest): Allowance[] {
    const nowMs = this.clock.monotonicMs()
    this.limiter ??= new DistributedRateLimiter(nowMs)
    const { limiter } = this
    return asks
      .slice(0, allowanceLimits.asksMax)
      .map((ask) => limiter.give(shard, ask, this.view.limitOf(ask.place) ?? unlimited, nowMs))
  }
}
