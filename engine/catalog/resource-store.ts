// The interface to the catalog, the table of resources such as namespaces and queues that every
// node replicates. Reads are local, and changes go through the leader of the metadata group.

import type { ChangeResources, ResourceOutcome, ResourceTable } from './resource-table.ts'

/** The catalog as this node has applied it, which may lag slightly. */
export type ResourceReader = Pick<
  ResourceTable,
  'get' | 'list' | 'countOf' | 'generation' | 'answerTo'
>

export interface ResourceStore {
  readonly table: ResourceReader
  /** Resolves once `table` has everything that was acknowledged before the call. */
  refresh(timeoutMs: number): Promise<void>
  /** Resolves once the changes are committed and applied here. Rejects with a SchedulerError. */
  change(set: ChangeResources, timeoutMs: number): Promise<ResourceOutcome>
}
