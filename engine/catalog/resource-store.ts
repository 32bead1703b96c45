// Access to the catalog: reads are local, changes go through the leader of the metadata group.

import type { ChangeResources, ResourceOutcome, ResourceTable } from './resource-table.ts'

/** The catalog as this node has applied it, which may lag slightly. */
export type ResourceReader = Pick<
  ResourceTable,
  'get' | 'list' | 'countOf' | 'generation' | 'answerTo'
>

/** A field that an older node would drop when it changes the resource. */
export type ResourceField =
  | 'ics_url'
  | 'ics_only'
  | 'ics_except'
  | 'backup_storage'
  | 'missed_runs'
  | 'connections'

export interface ResourceStore {
  readonly table: ResourceReader
  /** Resolves once `table` has everything that was acknowledged before the call. */
  refresh(timeoutMs: number): Promise<void>
  /** Committed and applied here when it resolves. Rejects with a SchedulerError. */
  change(set: ChangeResources, timeoutMs: number): Promise<ResourceOutcome>
  /** Throws if a node does not know the field. Absent: there are no other nodes. */
  assertKnown?(field: ResourceField): void
}
