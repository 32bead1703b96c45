// Describes the tasks and schedules of a past moment to `schedctl backup undelete`, which compares
// them with the running cluster. A candidate holds no payload, so that a million fit in memory.

import type { Child } from '#proto'

export interface TaskCandidate {
  readonly key: string
  readonly id: string
  readonly shard: number
  /** Identifies this task among all that have ever had its id. */
  readonly incarnation: string
  readonly dueMs: number
  /** The keys of its descendants if it is a group, parents and predecessors first. */
  readonly members: readonly string[] | undefined
  /** True if the archive reaches the present, and shows that the task has not been removed. */
  readonly isKept: boolean
  /** True for a dead letter or a half-finished group, whose records can come back as they were. */
  readonly hasRecord: boolean
  /** The id of the bulk operation that cancelled it. */
  readonly cancelledBy: string | undefined
  /** Why it counts as cancelled on purpose (UNDELETE-4). */
  readonly intent: string | undefined
  /** True if it is a group with a member that was cancelled on its own. */
  readonly hasCancelledMember: boolean
  /** Why it cannot be created through the API at all. */
  readonly obstacle: string | undefined
  /** Why creating it again could repeat work, or be taken for a repeat. */
  readonly repeat: string | undefined
}

/** The record of an ended task, as it was when it was removed. */
export interface RemovedRecord {
  readonly id: string
  readonly state: string
  /** The id of the bulk operation that cancelled it, if that can still be undone. */
  readonly cancelledBy: string | undefined
  /** True if the cluster has a task with this id again. */
  readonly exists: boolean
  /** Why it must not be put back. */
  readonly obstacle: string | undefined
  /** The record in the form that UndeleteTasks takes. */
  readonly bytes: Uint8Array
}

/** One task of a group, with the id of the parent that it is added to. */
export interface GroupMember {
  readonly id: string
  readonly parentId: string
  readonly child: Child
  /** True if it is itself a group, and was sealed. */
  readonly isSealed: boolean
}

export interface ScheduleCandidate {
  readonly key: string
  readonly id: string
  readonly shard: number
  readonly hasEnded: boolean
  /** False if the archive has a gap or does not reach the present, so it may have run since. */
  readonly isKnown: boolean
  /** The runs that `max_runs` still allowed, or undefined if it had no limit. */
  readonly runsLeft: number | undefined
  /** The nominal times of the runs that waited for their jitter or a slot when it was deleted. */
  readonly skippedRuns: readonly number[]
  readonly pause: { readonly reason: string; readonly untilMs: number } | undefined
}
