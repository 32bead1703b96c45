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
  /** The qualified dedupe key that it held. */
  readonly dedupeKey: string | undefined
  /** Why it cannot be created through the API at all. */
  readonly obstacle: string | undefined
  /** What it had already done at the moment, which creating it again would repeat. */
  readonly progress: string | undefined
}

export interface TaskSelection {
  /** The candidates in the order in which they must be created to keep their ordering keys. */
  readonly candidates: readonly TaskCandidate[]
  /** The number of matching tasks that had ended at the moment, other than dead letters. */
  readonly endedCount: number
}

/** One task of a group, with the id of the parent that it is added to. */
export interface GroupMember {
  readonly id: string
  readonly parentId: string
  readonly child: Child
  /** True if it is itself a group, and was sealed at the moment. */
  readonly isSealed: boolean
}

export interface ScheduleCandidate {
  readonly key: string
  readonly id: string
  readonly shard: number
  readonly hasEnded: boolean
  /** The runs that `max_runs` still allowed at the moment, or undefined if it had no limit. */
  readonly runsLeft: number | undefined
  readonly pause: { readonly reason: string; readonly untilMs: number } | undefined
}

/** What the archive shows between the moment and the present. */
export interface LaterHistory {
  /** The keys of the candidates for which an attempt was granted, to them or to a member. */
  readonly started: ReadonlySet<string>
  /** The keys of the candidates whose dedupe key was taken by another task that has started. */
  readonly superseded: ReadonlySet<string>
  /** For each candidate schedule, the times that it has offered a run for. */
  readonly runs: ReadonlyMap<string, ReadonlySet<number>>
  /** The shards whose archive has a gap or does not reach the present. Anything may have run. */
  readonly unknownShards: ReadonlySet<number>
}
