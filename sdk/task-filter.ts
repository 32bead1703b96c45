// Task filters of lists, counts and bulk operations.

import type { TaskFilter } from '../proto/index.ts'
import type { FailureKind, SkipReason, TaskState } from './task-types.ts'
import {
  type TimeInput,
  wireDuration,
  wireEnums,
  wireStatusRange,
  wireTime,
} from './wire-values.ts'

/** The half-open range `[from, until)`. An omitted end is unbounded. */
export interface TimeRange {
  readonly from?: TimeInput
  readonly until?: TimeInput
}

export type TriggerSource =
  | 'API'
  | 'SCHEDULE'
  | 'MANUAL'
  | 'BACKFILL'
  | 'CATCHUP'
  | 'REDRIVE'
  | 'CALLBACK'

export type DeadLetterReason =
  | 'MAX_ATTEMPTS'
  | 'MAX_AGE'
  | 'PERMANENT_ERROR'
  | 'TARGET_DISABLED'
  | 'LEASE_LOST'
  | 'OUTCOME_UNKNOWN'

export type TargetKind = 'webhook' | 'queue' | 'worker'

/** A task must match every given field, and any one value of a list. */
export interface TaskFilterOptions {
  readonly states?: readonly TaskState[]
  /** At most 100. */
  readonly queues?: readonly string[]
  /** `key=value`, `key!=value`, `key in (a,b)`, `key notin (a,b)`, `key`, `!key`, with commas. */
  readonly labelSelector?: string
  /** The occurrences of this schedule. */
  readonly scheduleId?: string
  readonly taskIdPrefix?: string
  readonly triggerSources?: readonly TriggerSource[]
  /** The original due time. */
  readonly scheduleTime?: TimeRange
  readonly createTime?: TimeRange
  readonly endTime?: TimeRange
  readonly nominalTime?: TimeRange
  readonly nextAttemptTime?: TimeRange
  /** A webhook's host, with its port if that is not the usual one. */
  readonly target?: string
  readonly targetKinds?: readonly TargetKind[]
  /** A case-insensitive substring of the last error or, for editors, of its response. */
  readonly errorContains?: string
  /** That of a failure group. */
  readonly causeId?: string
  /** The kind of the last failure. */
  readonly failureKinds?: readonly FailureKind[]
  /** The status of the last response: a single value or an inclusive range; 0: none. */
  readonly httpStatuses?: readonly (number | readonly [first: number, last: number])[]
  readonly deadLetterReasons?: readonly DeadLetterReason[]
  readonly skipReasons?: readonly SkipReason[]
  readonly attemptCountMin?: number
  /** Unfinished, and due for longer than this. */
  readonly overdueByMs?: number
}

export function filterOf(options: TaskFilterOptions): TaskFilter {
  const { states = [], queues = [], triggerSources = [], httpStatuses = [] } = options
  const { failureKinds = [], deadLetterReasons = [], skipReasons = [] } = options
  const overdueBy = wireDuration(options.overdueByMs, 'overdueByMs')
  return {
    states: wireEnums('TASK_STATE_', states),
    queues: [...queues],
    labelSelector: options.labelSelector ?? '',
    scheduleId: options.scheduleId ?? '',
    taskIdPrefix: options.taskIdPrefix ?? '',
    triggerSources: wireEnums('TRIGGER_SOURCE_', triggerSources),
    target: options.target ?? '',
    targetKinds: [...(options.targetKinds ?? [])],
    errorContains: options.errorContains ?? '',
    causeId: options.causeId ?? '',
    failureKinds: wireEnums('FAILURE_KIND_', failureKinds),
    httpStatuses: httpStatuses.map(wireStatusRange),
    deadLetterReasons: wireEnums('DEAD_LETTER_REASON_', deadLetterReasons),
    skipReasons: wireEnums('SKIP_REASON_', skipReasons),
    minAttemptCount: options.attemptCountMin ?? 0,
    ...rangesOf(options),
    ...(overdueBy && { overdueBy }),
  }
}

const ranges = ['scheduleTime', 'createTime', 'endTime', 'nominalTime', 'nextAttemptTime'] as const

function rangesOf(options: TaskFilterOptions): Pick<TaskFilter, (typeof ranges)[number]> {
  const given: Pick<TaskFilter, (typeof ranges)[number]> = {}
  for (const name of ranges) {
    const range = options[name]
    if (range === undefined) continue
    const from = wireTime(range.from, `${name}.from`)
    const until = wireTime(range.until, `${name}.until`)
    given[name] = { ...(from && { from }), ...(until && { until }) }
  }
  return given
}
