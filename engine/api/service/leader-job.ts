// Creates background jobs that run only on the metadata leader.

import type { Clock } from '#base/clock'
import type { ResourceChange, ResourceOutcome } from '#engine/catalog/resource-table'
import { ResourceView } from '#engine/catalog/resource-view'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { ResourceContext } from '../request/context.ts'

export type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

export interface LeaderJobContext {
  readonly view: ResourceView
  readonly clock: Clock
  /** Whether this node leads the metadata group and is not stopping. A long round checks it too. */
  readonly leads: () => boolean
  readonly warn: Warn
}

interface LeaderJobOptions extends BackgroundJob {
  /** The warning that is logged when a round fails. */
  readonly failure: string
  run(): Promise<void>
}

/** A round may fail whenever a group changes its leader, so a failure does not stop the node. */
export function createLeaderJob(
  context: Pick<LeaderJobContext, 'leads' | 'warn'>,
  job: LeaderJobOptions,
): BackgroundJob {
  return {
    ...job,
    isEnabled: () => context.leads() && job.isEnabled?.() !== false,
    run: () =>
      job.run().catch((error: unknown) => context.warn(job.failure, { error: String(error) })),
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
