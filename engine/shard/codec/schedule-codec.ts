// Layouts of the parts of schedules: policies, run-time state, steps, and the origin of a run.

import {
  type Backlog,
  type BufferedRun,
  catchupModes,
  type JitteredRun,
  type LastOccurrence,
  overlapPolicies,
  type PinnedDays,
  type RunOrigin,
  runSources,
  type ScheduleCallback,
  type ScheduleCounts,
  type RunOutcome,
  type ScheduleLife,
  type SchedulePolicy,
  type ScheduleStep,
  skipReasons,
  type StepItem,
  type TaskOrigin,
  type WithdrawnTask,
  type ZoneOffsets,
} from '#machine'
import { callback, callbackFields, definition } from './definition-codec.ts'
import { requests, revision } from './edit-layout.ts'
import {
  bytes,
  type Codec,
  type Fields,
  flag,
  layout,
  listOf,
  number,
  oneOf,
  type Optional,
  optional,
  orNone,
  recordLayout,
  compileEquality,
  text,
} from './layout.ts'
import { signal } from './step-layout.ts'

export const overlap = oneOf(overlapPolicies, 'overlap policy')
export const source = oneOf(runSources, 'run source')
export const skipReason = oneOf(['NONE', ...skipReasons], 'skip reason')

export const listedTimes: Optional<readonly number[]> = optional(listOf(number), {
  since: 15,
  isDroppable: true,
})

const run = recordLayout<RunOrigin>(8, {
  scheduleNumber: number,
  source,
  missedCount: number,
  firstMissedMs: number,
  skipReason,
  times: optional(bytes, { since: 0 }),
  listedTimes,
  pauseReason: optional(text, { since: 17 }),
})

export const origin = recordLayout<TaskOrigin>(5, {
  scheduleKey: text,
  nominalMs: number,
  run: optional(run, { since: 0 }),
  missed: optional(recordLayout(2, { missedCount: number, firstMissedMs: number }), { since: 14 }),
  scheduleNumber: optional(number, { since: 17 }),
})

const scheduleCallback: Codec<ScheduleCallback> = {
  encode: (value) => [value.failures, callback.encode(value)],
  decode: (stored) => {
    const [failures, rest] = stored as [number, unknown]
    return { ...callback.decode(rest), failures }
  },
  levelsIn: (stored) => callback.levelsIn((stored as unknown[])[1]),
  shape: {
    type: 'record',
    fields: { failures: number, ...callbackFields } satisfies Fields<ScheduleCallback>,
    note: 'the fields after `failures` are an array of their own',
  },
}

export const policy = recordLayout<SchedulePolicy>(14, {
  overlap,
  concurrentRunsMax: number,
  bufferMax: number,
  catchup: oneOf(catchupModes, 'catch-up mode'),
  catchupWindowMs: number,
  catchupRunsMax: number,
  graceMs: number,
  runsMax: number,
  pauseAfterFailures: number,
  resumeAfterMs: number,
  deleteAfterMs: orNone(number, -1),
  followsRuns: flag,
  callbacks: listOf(scheduleCallback),
  retriesUntilNextRun: optional(flag, { since: 13, isDroppable: true }),
})

/**
 * Wraps a codec of immutable values, so that consecutive equal values are decoded as one shared
 * object.
 */
function shareRepeated<T>(codec: Codec<T>, isSame: (a: T, b: T) => boolean): Codec<T> {
  let last: T | undefined
  const decode = (stored: unknown): T => {
    const value = codec.decode(stored)
    if (last === undefined || !isSame(last, value)) last = value
    return last
  }
  return { ...codec, decode }
}

function isSameList(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((value, at) => value === b[at])
}

const backlog = orNone(
  recordLayout<Backlog>(3, { runFromMs: number, untilMs: number, missedUntilMs: number }),
)

const withdrawnTask = recordLayout<WithdrawnTask>(4, {
  version: number,
  requests,
  revision: optional(revision, { since: 14 }),
  earlySignals: optional(listOf(signal), { since: 15 }),
})

const bufferedRun = recordLayout<BufferedRun>(11, {
  nominalMs: number,
  fireAtMs: number,
  source,
  missedCount: number,
  firstMissedMs: number,
  definition: optional(definition, { since: 0, none: 0 }),
  isOwed: optional(flag, { since: 10 }),
  isRedriven: optional(flag, { since: 11 }),
  withdrawn: optional(withdrawnTask, { since: 14 }),
  awaitsRepairs: optional(flag, { since: 15 }),
  listedTimes,
})

const jitteredRun = recordLayout<JitteredRun>(3, {
  nominalMs: number,
  fireAtMs: number,
  version: number,
})

const counts = recordLayout<ScheduleCounts>(8, {
  runs: number,
  ownRuns: number,
  completed: number,
  failed: number,
  cancelled: number,
  missed: number,
  skipped: shareRepeated(listOf(number), isSameList),
  expired: optional(number, { since: 14 }),
})

export const lastOccurrence = recordLayout<LastOccurrence>(2, {
  nominalMs: number,
  localMs: number,
})

const runOutcome = recordLayout<RunOutcome>(4, {
  nominalMs: number,
  endedAtMs: number,
  error: text,
  isExpired: optional(flag, { since: 14 }),
})

const pinnedDays = recordLayout<PinnedDays>(3, {
  runDay: number,
  lastClosedDay: number,
  keptDay: number,
})

const offsets = recordLayout<ZoneOffsets>(2, { settledOffsetMs: number, nextOffsetMs: number })
const hasSameOffsets = compileEquality<ZoneOffsets | undefined>(Object.keys(offsets.shape.fields))

export const zoneOffsets: Optional<readonly ZoneOffsets[]> = optional(
  shareRepeated(
    listOf(offsets),
    (a, b) => a.length === b.length && a.every((one, at) => hasSameOffsets(one, b[at])),
  ),
  { since: 17, isDroppable: true },
)

export const life = recordLayout<ScheduleLife>(36, {
  policy: shareRepeated(policy, compileEquality(Object.keys(policy.shape.fields))),
  skippedSpec: bytes,
  pause: orNone(
    recordLayout(5, {
      reason: text,
      by: text,
      atMs: number,
      untilMs: number,
      earlierReasons: optional(listOf(recordLayout(2, { untilMs: number, reason: text })), {
        since: 17,
      }),
    }),
  ),
  pauses: listOf(
    recordLayout(3, { fromMs: number, untilMs: number, reason: optional(text, { since: 17 }) }),
  ),
  backlog,
  settledMs: number,
  awaitsEnd: flag,
  lookAtMs: number,
  lastEndMs: number,
  isExhausted: flag,
  endedAtMs: number,
  runs: listOf(number),
  runningCount: number,
  buffer: listOf(bufferedRun),
  missedCount: number,
  firstMissedMs: number,
  counts,
  failuresInRow: number,
  failuresForgiven: number,
  toldFailures: flag,
  lastTaskMs: number,
  triggers: listOf(recordLayout(2, { hash: number, nominalMs: number })),
  stopping: optional(listOf(listOf(number)), { since: 11 }),
  heldUntilMs: optional(number, { since: 11 }),
  lastOccurrence: optional(lastOccurrence, { since: 11 }),
  lastSuccess: optional(runOutcome, { since: 13 }),
  lastFailure: optional(runOutcome, { since: 13 }),
  recoveredCount: optional(number, { since: 13 }),
  jittered: optional(listOf(jitteredRun), { since: 13 }),
  pinnedDays: optional(pinnedDays, { since: 14 }),
  moveMsMax: optional(number, { since: 15 }),
  startedTimes: optional(listOf(number), { since: 15 }),
  delayedRuns: optional(listOf(number), { since: 15 }),
  zoneOffsets,
  lastPause: optional(recordLayout(2, { fromMs: number, untilMs: number }), { since: 17 }),
  lastEarlyRunMs: optional(number, { since: 17 }),
})

type Item<T extends StepItem['type']> = Omit<Extract<StepItem, { type: T }>, 'type'>

const runItem = recordLayout<Item<'run'>>(5, {
  nominalMs: number,
  fireAtMs: number,
  source,
  isOwed: optional(flag, { since: 10 }),
  listedTimes,
})
const skipItem = layout<Item<'skip'>>({
  firstMs: number,
  lastMs: number,
  count: number,
  reason: skipReason,
  isMissed: flag,
  times: optional(bytes, { since: 17, isDroppable: true }),
})

/** The type of an item is not stored. Only a skip has a number as its fifth field. */
const isRun = (stored: unknown): boolean => typeof (stored as unknown[])[4] !== 'number'

const item: Codec<StepItem> = {
  encode: (value) => (value.type === 'run' ? runItem.encode(value) : skipItem.encode(value)),
  decode: (stored) =>
    isRun(stored)
      ? { type: 'run', ...runItem.decode(stored) }
      : { type: 'skip', ...skipItem.decode(stored) },
  levelsIn: (stored) => (isRun(stored) ? runItem : skipItem).levelsIn(stored),
  shape: { type: 'union', byType: { run: runItem, skip: skipItem } },
}

export const step = layout<ScheduleStep>({
  expectedVersion: number,
  expectedNextMs: number,
  expectedEndMs: number,
  items: listOf(item),
  settledMs: number,
  nextNominalMs: number,
  awaitsEnd: flag,
  lookAtMs: number,
  backlog,
  isHeld: optional(flag, { since: 11, isDroppable: true }),
  pinnedDays: optional(pinnedDays, { since: 14 }),
  zoneOffsets,
  areRunsPaused: optional(flag, { since: 17, isDroppable: true }),
  hasNewZoneRules: optional(flag, { since: 17, isDroppable: true }),
  isRetentionSet: optional(flag, { since: 17, isDroppable: true }),
})
