// The stored record of a schedule: definition, policies, progress, active runs and counts.
// In the lists of names, a name's position is its stored number: only append.

import {
  type Callback,
  type IdempotencyRecord,
  type RunSource,
  skipReasons,
  type TaskDefinition,
} from './records.ts'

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

/** An update replaces it as a whole. */
export interface SchedulePolicy {
  readonly overlap: OverlapPolicy
  readonly concurrentRunsMax: number
  readonly bufferMax: number
  readonly catchup: CatchupMode
  /** Occurrences missed longer ago than this are not caught up. */
  readonly catchupWindowMs: number
  readonly catchupRunsMax: number
  /** An occurrence delayed by up to this is late; beyond it, missed. */
  readonly graceMs: number
  /** The schedule ends after this many scheduled or catch-up runs; 0: no bound. */
  readonly runsMax: number
  /** Pauses after so many failures in a row; 0: never. */
  readonly pauseAfterFailures: number
  /** Resumes this long after such a pause; 0: only manually. */
  readonly resumeAfterMs: number
  /** The record is removed this long after the schedule's end; undefined: never. */
  readonly deleteAfterMs: number | undefined
  /** Some of its times are counted from the end of the previous run. */
  readonly followsRuns: boolean
  readonly callbacks: readonly ScheduleCallback[]
}

/** Fires after `failures` consecutive failed runs, or on the first success after them. */
export interface ScheduleCallback extends Callback {
  readonly failures: number
}

export interface SchedulePause {
  readonly reason: string
  readonly by: string
  readonly atMs: number
  /** 0: until it is resumed. */
  readonly untilMs: number
}

/** Half open. */
export interface TimeSpan {
  readonly fromMs: number
  readonly untilMs: number
}

/** The missed range and where catching up starts; fixed when the leader first finds it. */
export interface Backlog {
  readonly runFromMs: number
  /** Inclusive. */
  readonly untilMs: number
  /** Later occurrences do not count as missed. */
  readonly missedUntilMs: number
}

/** An occurrence that waits for others to end. */
export interface BufferedRun {
  readonly nominalMs: number
  readonly fireAtMs: number
  readonly source: RunSource
  readonly missedCount: number
  readonly firstMissedMs: number
  /** Absent: the template as of the start of the run. */
  readonly definition?: TaskDefinition | undefined
  /** Catch-up ALL owes it a run, so no overlap policy drops or counts it (SCHEDULE-12). */
  readonly isOwed?: boolean | undefined
  /** It is a redriven run, so it already has a task record (SCHEDULE-13). */
  readonly isRedriven?: boolean | undefined
}

/** A schedule's newest occurrence at the moment when its times were changed (SCHEDULE-17). */
export interface LastOccurrence {
  readonly nominalMs: number
  /** What the clock showed in the zone that the schedule had then, counted as if it were UTC. */
  readonly localMs: number
}

export interface ScheduleCounts {
  /** Runs started. */
  readonly runs: number
  /** Scheduled and catch-up runs only, for `runsMax`. */
  readonly ownRuns: number
  readonly completed: number
  readonly failed: number
  /** Cancelled or expired. */
  readonly cancelled: number
  readonly missed: number
  /** In the order of `skipReasons`. */
  readonly skipped: readonly number[]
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
  /** Pauses that are over and whose occurrences are not settled yet. Ascending. */
  readonly pauses: readonly TimeSpan[]
  readonly backlog: Backlog | undefined
  /** Every time up to this is decided. */
  readonly settledMs: number
  /** The next time is unknown until a run ends. */
  readonly awaitsEnd: boolean
  /** When the leader must search for the next time; 0: it need not. */
  readonly lookAtMs: number
  /** When the last run ended; 0: none has. */
  readonly lastEndMs: number
  /** No further time, or all runs used up. */
  readonly isExhausted: boolean
  /** Exhausted and the last run over; 0: not yet. */
  readonly endedAtMs: number
  /** Nominal times of runs that are not over, the oldest first; at most `runsListedMax`. */
  readonly runs: readonly number[]
  /** All active runs, listed or not. */
  readonly runningCount: number
  readonly buffer: readonly BufferedRun[]
  /** Missed occurrences that the next run covers (ONCE). */
  readonly missedCount: number
  readonly firstMissedMs: number
  readonly counts: ScheduleCounts
  readonly failuresInRow: number
  /** Those of `failuresInRow` before the last manual resume: they cause no further pause. */
  readonly failuresForgiven: number
  /** A CONSECUTIVE_FAILURES callback has fired, so the next success fires RECOVERY. */
  readonly toldFailures: boolean
  readonly lastTaskMs: number
  readonly triggers: readonly TriggerRequest[]
  /** For each cancelled run that keeps its slot, the numbers of its leased tasks (SCHEDULE-15). */
  readonly stopping?: readonly (readonly number[])[] | undefined
  /** The settled time of the last step that a paused cluster or queue held back (SCHEDULE-16). */
  readonly heldUntilMs?: number | undefined
  /** It is out of date once `lastNominalMs` has moved on. */
  readonly lastOccurrence?: LastOccurrence | undefined
}

/** A recurring definition. Its tasks are `<key>@<nominal time>` on the same shard. */
export interface ScheduleRecord {
  readonly key: string
  readonly number: number
  /** The etag: grows with each change of the definition or the pause, not with runs. */
  version: number
  /** Opaque here: cron text, zone, jitter. The leader evaluates it and proposes the result. */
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
  /** Absent in a record that an older build wrote and nothing has changed since: use `lifeOf`. */
  life?: ScheduleLife | undefined
}

/** For schedules created before policies existed: every occurrence runs. */
const oldPolicy: SchedulePolicy = {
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
  policy: oldPolicy,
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
  return schedule.life ?? oldLife(schedule)
}

function oldLife(schedule: ScheduleRecord): ScheduleLife {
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
