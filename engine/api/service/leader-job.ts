// Periodic background jobs of the metadata leader: one round at a time, with a pause in between.

import type { Clock } from '#base/clock'
import type { ResourceChange, ResourceOutcome } from '#engine/catalog/resource-table'
import { ResourceView } from '#engine/catalog/resource-view'
import type { ResourceContext } from '../request/context.ts'

export type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

export interface LeaderJobContext {
  readonly view: ResourceView
  readonly clock: Clock
  /** Whether this node leads the metadata group now. */
  readonly leads: () => boolean
  readonly warn: Warn
}

export class LeaderJob {
  private readonly context: LeaderJobContext
  private readonly intervalMs: number
  private readonly failureMessage: string
  /** Infinite while a round runs. */
  private nextMs = 0
  private isStopped = false

  constructor(context: LeaderJobContext, intervalMs: number, failureMessage: string) {
    this.context = context
    this.intervalMs = intervalMs
    this.failureMessage = failureMessage
  }

  /** A long round checks this between its steps. */
  get isActive(): boolean {
    return !this.isStopped && this.context.leads()
  }

  runIfDue(round: () => Promise<void>): void {
    const { clock, warn } = this.context
    if (!this.isActive || clock.monotonicMs() < this.nextMs) return
    this.nextMs = Infinity
    void round()
      .catch((error: unknown) => warn(this.failureMessage, { error: String(error) }))
      .finally(() => (this.nextMs = clock.monotonicMs() + this.intervalMs))
  }

  stop(): void {
    this.isStopped = true
  }
}

/** One conditional write without a request id. A conflict is returned, not retried. */
export function tryChange(
  context: Pick<ResourceContext, 'store' | 'clock'>,
  changes: readonly ResourceChange[],
  timeoutMs: number,
): Promise<ResourceOutcome> {
  return context.store.change({ changes, requestHash: 0, atMs: context.clock.wallMs() }, timeoutMs)
}
