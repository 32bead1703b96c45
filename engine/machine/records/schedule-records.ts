// The stored record of a schedule: definition, policies, progress, active runs and counts. An
// occurrence is one nominal (scheduled) time, and a run is an occurrence that has become a task. In
// the lists of names, a name's position is its stored number, so only append to them.

import {
  type Callback,
  type IdempotencyRecord,
  type Revision,
  type RunSource,
  skipReasons,
  type TaskDefinition,
} from './records.ts'
import type { Signal } from './step-records.ts'

export const overlapPolicies = [
  'SKIP',
  'BUFFER_ONE',
  'BUFFER_ALL',
  'CANCEL_OTHER',
  'TERMINATE_OTHER',
  'ALLOW_ALL',
] as const
export type OverlapPolicy = (typeof overlapPolicies)[number]

export const catchupModes = ['SKIP', 'ONCE', 'ALL'] as const
export type CatchupMode = (typeof catchupModes)[number]

/** A schedule's policies. An update replaces the whole object. */
export interface SchedulePolicy {
  readonly overlap: OverlapPolicy
  readonly concurrentRunsMax: number
  readonly bufferMax: number
  readonly catchup: CatchupMode
  /** Occurrences missed longer ago than this are not caught up. */
  readonly catchupWindowMs: number
  readonly catchupRunsMax: number
  /** An occurrence that is delayed by up to this long is merely late. Beyond that it is missed. */
  readonly graceMs: number
  /** The schedule ends after this many scheduled or catch-up runs. 0 means no limit. */
  readonly runsMax: number
  /** The schedule pauses after this many failed runs in a row. 0 means never. */
  readonly pauseAfterFailures: number
  /** The schedule resumes this long after such a pause. With 0 it must be resumed manually. */
  readonly resumeAfterMs: number
  /** The record is removed this long after the schedule's end. If undefined, it is kept. */
  readonly deleteAfterMs: number | undefined
  /** True if some of the schedule's times are counted from the end of the previous run. */
  readonly followsRuns: boolean
  readonly callbacks: readonly ScheduleCallback[]
  /** True if each scheduled run gets its own maximum age, and not the template's (run-age.ts). */
  readonly retriesUntilNextRun?: boolean | undefined
}

/** Fires after `failures` consecutive failed runs, or on the first success after them. */
export interface ScheduleCallback extends Callback {
  readonly failures: number
}

export interface SchedulePause {
  readonly reason: string
  readonly by: string
  readonly atMs: number
  /** When the pause ends, or 0 if it lasts until the schedule is resumed. */
  readonly untilMs: number
  /** The reasons that later calls have replaced while this pause lasted, oldest first. */
  readonly earlierReasons?: readonly EarlierReason[] | undefined
}

/** A reason that applied from the end of the one before it, or from the start of the pause. */
export interface EarlierReason {
  /** The exclusive end. */
  readonly untilMs: number
  /** The beginning of the reason, or '' if there was none or it has been forgotten. */
  readonly reason: string
}

/** A pause that has ended: the half-open interval [fromMs, untilMs). */
export interface PauseSpan {
  readonly fromMs: number
  readonly untilMs: number
  /** The beginning of the pause's reason. */
  readonly reason?: string | undefined
}

/**
 * A range of overdue occurrences that is being caught up, starting at `runFromMs`. It is fixed when
 * the leader first finds the schedule overdue.
 */
export interface Backlog {
  readonly runFromMs: number
  /** The inclusive end of the range. */
  readonly untilMs: number
  /** Occurrences after this time do not count as missed. */
  readonly missedUntilMs: number
}

/** An occurrence that waits for others to end. */
export interface BufferedRun {
  readonly nominalMs: number
  readonly fireAtMs: number
  readonly source: RunSource
  readonly missedCount: number
  readonly firstMissedMs: number
  /**
   * Overrides the template. If absent, the run uses the template that is current when it starts.
   */
  readonly definition?: TaskDefinition | undefined
  /**
   * True if catch-up mode ALL requires this run. The overlap policy neither drops it nor counts it
   * against its buffer limit (SCHEDULE-12).
   */
  readonly isOwed?: boolean | undefined
  /** True for a failed run that was redriven, and so already has a task record (SCHEDULE-13). */
  readonly isRedriven?: boolean | undefined
  readonly withdrawn?: WithdrawnTask | undefined
  /** True if the policy SKIP lets the occurrence wait for repaired runs (SCHEDULE-20). */
  readonly awaitsRepairs?: boolean | undefined
  /** See `RunOrigin.listedTimes`. */
  readonly listedTimes?: readonly number[] | undefined
}

/**
 * What clients know of a task that a pause has taken back, or of a buffered run that they have
 * signalled. The run's next task inherits it.
 */
export interface WithdrawnTask {
  readonly version: number
  readonly requests: readonly IdempotencyRecord[]
  readonly revision?: Revision | undefined
  readonly earlySignals?: readonly Signal[] | undefined
}

/** A run whose task was created before its jitter had passed (SCHEDULE-19). */
export interface JitteredRun {
  readonly nominalMs: number
  readonly fireAtMs: number
  /** If the task has another version, a client has edited this run, and it keeps that edit. */
  readonly version: number
}

/** A schedule's newest occurrence at the moment when its times were changed (SCHEDULE-17). */
export interface LastOccurrence {
  readonly nominalMs: number
  /**
   * The occurrence's wall-clock time in the schedule's old time zone, encoded as if it were UTC.
   */
  readonly localMs: number
}

/** The local days that later changes of a PREVIOUS_DAY calendar do not affect (CALENDAR-2). */
export interface PinnedDays {
  readonly runDay: number
  readonly lastClosedDay: number
  readonly keptDay: number
}

/**
 * The UTC offsets under which a leader planned a schedule's `settledMs` and `nextNominalMs`. They
 * let a leader with other time zone rules recover the local times that were meant (SCHEDULE-26).
 */
export interface ZoneOffsets {
  readonly settledOffsetMs: number
  readonly nextOffsetMs: number
}

export interface ScheduleCounts {
  /** The number of runs that have started. */
  readonly runs: number
  /** The number of scheduled and catch-up runs, which `runsMax` limits. */
  readonly ownRuns: number
  readonly completed: number
  readonly failed: number
  /** The number of runs that were cancelled or expired. */
  readonly cancelled: number
  readonly missed: number
  /** The number of skipped occurrences for each reason, in the order of `skipReasons`. */
  readonly skipped: readonly number[]
  /** How many of the runs in `cancelled` have expired. */
  readonly expired?: number | undefined
}

/** The end of a run, which its schedule remembers beyond the task's retention. */
export interface RunOutcome {
  readonly nominalMs: number
  readonly endedAtMs: number
  /** The error is empty for a success. */
  readonly error: string
  readonly isExpired?: boolean | undefined
}

/** The idempotency record of a manual run. */
export interface TriggerRequest {
  readonly hash: number
  readonly nominalMs: number
}

/** A schedule's policies and run-time state. */
export interface ScheduleLife {
  readonly policy: SchedulePolicy
  /** The template's spec without payload and metadata, for SKIPPED records. */
  readonly skippedSpec: Uint8Array
  readonly pause: SchedulePause | undefined
  /** Past pauses whose occurrences have not been processed yet, in ascending order. */
  readonly pauses: readonly PauseSpan[]
  readonly backlog: Backlog | undefined
  /** Every occurrence up to this time has been run, buffered or skipped. */
  readonly settledMs: number
  /** True if the next time is unknown until a run ends. */
  readonly awaitsEnd: boolean
  /** When the leader must search for the next time, or 0 if no search is needed. */
  readonly lookAtMs: number
  /** When the last run ended, or 0 if none has. */
  readonly lastEndMs: number
  /** True if the schedule has no further occurrence, or has reached `runsMax`. */
  readonly isExhausted: boolean
  /** When the schedule was both exhausted and without unfinished runs, or 0 until then. */
  readonly endedAtMs: number
  /** The nominal times of up to `runsListedMax` unfinished runs, oldest first. */
  readonly runs: readonly number[]
  /** The number of unfinished runs, including any that `runs` does not list. */
  readonly runningCount: number
  readonly buffer: readonly BufferedRun[]
  /** The number of missed occurrences that the next run covers in catch-up mode ONCE. */
  readonly missedCount: number
  readonly firstMissedMs: number
  readonly counts: ScheduleCounts
  readonly failuresInRow: number
  /**
   * How many of `failuresInRow` came before the last manual resume. They cause no further pause.
   */
  readonly failuresForgiven: number
  /** A CONSECUTIVE_FAILURES callback has fired, so the next success fires RECOVERY. */
  readonly toldFailures: boolean
  readonly lastTaskMs: number
  readonly triggers: readonly TriggerRequest[]
  /**
   * Lists the cancelled runs that still count against `concurrentRunsMax` because their handlers
   * are stopping. Each entry holds the numbers of the run's tasks that have a lease (SCHEDULE-15).
   */
  readonly stopping?: readonly (readonly number[])[] | undefined
  /**
   * The value of `settledMs` when a paused cluster or queue last held the schedule's runs back
   * (SCHEDULE-16).
   */
  readonly heldUntilMs?: number | undefined
  /** This is valid only as long as its time equals the schedule's `lastNominalMs`. */
  readonly lastOccurrence?: LastOccurrence | undefined
  readonly lastSuccess?: RunOutcome | undefined
  readonly lastFailure?: RunOutcome | undefined
  /** The number of runs that completed after a redrive. `counts` has only each run's first end. */
  readonly recoveredCount?: number | undefined
  /** The runs that may wait for their jitter, now or after an undo. At most `runsListedMax`. */
  readonly jittered?: readonly JitteredRun[] | undefined
  readonly pinnedDays?: PinnedDays | undefined
  /** The farthest that a calendar has ever moved a run, in either direction. */
  readonly moveMsMax?: number | undefined
  /** The recent listed times whose runs have started, at most `runsListedMax` (SCHEDULE-21). */
  readonly startedTimes?: readonly number[] | undefined
  /** The times of the runs that repairs have delayed (SCHEDULE-20). Some may have ended. */
  readonly delayedRuns?: readonly number[] | undefined
  /**
   * One entry for each local clock that the schedule's rules follow. It is absent if they follow
   * none, or if the times were planned below feature level 17.
   */
  readonly zoneOffsets?: readonly ZoneOffsets[] | undefined
  /** The last pause that has ended, with or without catch-up (CALLBACK-4). */
  readonly lastPause?: Omit<PauseSpan, 'reason'> | undefined
  /** The latest time after `settledMs` that a backfill or a trigger has run (OUTCOME-5). */
  readonly lastEarlyRunMs?: number | undefined
}

/** A recurring definition. Its tasks are `<key>@<nominal time>` on the same shard. */
export interface ScheduleRecord {
  readonly key: string
  readonly number: number
  /** The etag. It grows with each change of the definition or the pause, but not with runs. */
  version: number
  /**
   * The encoded cron text, zone and jitter. The state machine does not decode them. The leader
   * evaluates them and proposes the result.
   */
  spec: Uint8Array
  /** What each occurrence's task looks like; `fireAtMs` is replaced by the occurrence's time. */
  template: TaskDefinition
  paused: boolean
  /** The next occurrence, or 0 when there is none. */
  nextNominalMs: number
  lastNominalMs: number
  firedCount: number
  readonly createdAtMs: number
  updatedAtMs: number
  requests: readonly IdempotencyRecord[]
  /**
   * This is absent in a record that is unchanged since an older build wrote it, so use `lifeOf`.
   */
  life?: ScheduleLife | undefined
}

/** The policy of schedules that were created before policies existed: every occurrence runs. */
const legacyPolicy: SchedulePolicy = {
  overlap: 'ALLOW_ALL',
  concurrentRunsMax: 1,
  bufferMax: 0,
  catchup: 'ALL',
  catchupWindowMs: Number.MAX_SAFE_INTEGER,
  catchupRunsMax: Number.MAX_SAFE_INTEGER,
  graceMs: Number.MAX_SAFE_INTEGER,
  runsMax: 0,
  pauseAfterFailures: 0,
  resumeAfterMs: 0,
  deleteAfterMs: undefined,
  followsRuns: false,
  callbacks: [],
}

const noCounts: ScheduleCounts = {
  runs: 0,
  ownRuns: 0,
  completed: 0,
  failed: 0,
  cancelled: 0,
  missed: 0,
  skipped: skipReasons.map(() => 0),
}

export const freshLife: ScheduleLife = {
  policy: legacyPolicy,
  skippedSpec: new Uint8Array(0),
  pause: undefined,
  pauses: [],
  backlog: undefined,
  settledMs: 0,
  awaitsEnd: false,
  lookAtMs: 0,
  lastEndMs: 0,
  isExhausted: false,
  endedAtMs: 0,
  runs: [],
  runningCount: 0,
  buffer: [],
  missedCount: 0,
  firstMissedMs: 0,
  counts: noCounts,
  failuresInRow: 0,
  failuresForgiven: 0,
  toldFailures: false,
  lastTaskMs: 0,
  triggers: [],
}

export function lifeOf(schedule: ScheduleRecord): ScheduleLife {
  return schedule.life ?? deriveLegacyLife(schedule)
}

function deriveLegacyLife(schedule: ScheduleRecord): ScheduleLife {
  const { firedCount, lastNominalMs, nextNominalMs, template } = schedule
  return {
    ...freshLife,
    skippedSpec: template.spec,
    settledMs: lastNominalMs,
    isExhausted: nextNominalMs === 0,
    counts: { ...noCounts, runs: firedCount, ownRuns: firedCount },
    lastTaskMs: lastNominalMs,
  }
}

export function hasReachedRunsMax({ policy, counts }: ScheduleLife): boolean {
  return policy.runsMax > 0 && counts.ownRuns >= policy.runsMax
}

/** A schedule's own runs are those that no client has triggered or backfilled. */
export function isOwn(source: RunSource): boolean {
  return source === 'SCHEDULE' || source === 'CATCHUP'
}
