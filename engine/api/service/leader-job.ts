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
  /**
   * Returns whether this node leads the metadata group and is not stopping. A job that takes long
   * should check this again as it runs.
   */
  readonly leads: () => boolean
  readonly warn: Warn
}

interface LeaderJobOptions extends BackgroundJob {
  /** The warning that is logged when a run of the job fails. */
  readonly failure: string
  run(): Promise<void>
}

/**
 * Restricts a job to the metadata leader. A failed run is logged and does not stop the node,
 * because failures are expected whenever a Raft group changes its leader.
 */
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

/** Makes one conditional write without a request id. A conflict is returned, not retried. */
export function tryChange(
  context: Pick<ResourceContext, 'store' | 'clock'>,
  changes: readonly ResourceChange[],
  timeoutMs: number,
): Promise<ResourceOutcome> {
  return context.store.change({ changes, requestHash: 0, atMs: context.clock.wallMs() }, timeoutMs)
}
