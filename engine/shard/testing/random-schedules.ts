// fast-check arbitraries for schedule records and commands, for tests of the codecs. Each covers
// all fields of its type.

import * as fc from '#fast-check'
import {
  type Backlog,
  type BufferedRun,
  type Command,
  overlapPolicies,
  type PinnedDays,
  type RunOutcome,
  runSources,
  type ScheduleCounts,
  type ScheduleLife,
  type SchedulePolicy,
  type ScheduleStep,
  skipReasons,
  type StepItem,
  type TaskDefinition,
  type TaskOrigin,
  type WithdrawnTask,
  type ZoneOffsets,
} from '#machine'
import { signal } from './random-signals.ts'
import {
  bytes,
  complete,
  list,
  maybe,
  natural,
  orUndefined,
  positive,
  text,
  typed,
  yes,
} from './random-values.ts'

const flag = fc.boolean()
const source = fc.constantFrom(...runSources)
const skipReason = fc.constantFrom('NONE' as const, ...skipReasons)
const overlap = fc.constantFrom(...overlapPolicies)

const backlog: fc.Arbitrary<Backlog> = complete({
  runFromMs: natural,
  untilMs: natural,
  missedUntilMs: natural,
})

export const origin: fc.Arbitrary<TaskOrigin> = complete({
  scheduleKey: text,
  nominalMs: natural,
  run: maybe(
    complete({
      scheduleNumber: natural,
      source,
      missedCount: natural,
      firstMissedMs: natural,
      skipReason,
      times: maybe(bytes),
      listedTimes: maybe(list(natural)),
      pauseReason: maybe(text),
    }),
  ),
  missed: maybe(complete({ missedCount: natural, firstMissedMs: natural })),
  scheduleNumber: maybe(natural),
})

function arbitraryPolicy(definition: fc.Arbitrary<TaskDefinition>): fc.Arbitrary<SchedulePolicy> {
  return complete<SchedulePolicy>({
    overlap,
    concurrentRunsMax: natural,
    bufferMax: natural,
    catchup: fc.constantFrom('SKIP', 'ONCE', 'ALL'),
    catchupWindowMs: natural,
    catchupRunsMax: natural,
    graceMs: natural,
    runsMax: natural,
    pauseAfterFailures: natural,
    resumeAfterMs: natural,
    deleteAfterMs: orUndefined(natural),
    followsRuns: flag,
    retriesUntilNextRun: maybe(yes),
    callbacks: list(
      complete({
        events: list(fc.constantFrom('CONSECUTIVE_FAILURES' as const, 'RECOVERY' as const)),
        definition,
        includesPayload: flag,
        failures: natural,
      }),
    ),
  })
}

const pinnedDays = maybe(
  complete<PinnedDays>({ runDay: natural, lastClosedDay: natural, keptDay: natural }),
)

const offsetMs = fc.integer({ min: -86_400_000, max: 86_400_000 })
const zoneOffsets = maybe(
  list(complete<ZoneOffsets>({ settledOffsetMs: offsetMs, nextOffsetMs: offsetMs })),
)

export function arbitraryLife(
  definition: fc.Arbitrary<TaskDefinition>,
): fc.Arbitrary<ScheduleLife> {
  const buffered = complete<BufferedRun>({
    nominalMs: natural,
    fireAtMs: natural,
    source,
    missedCount: natural,
    firstMissedMs: natural,
    definition: maybe(definition),
    isOwed: maybe(yes),
    isRedriven: maybe(yes),
    awaitsRepairs: maybe(yes),
    listedTimes: maybe(list(natural)),
    withdrawn: maybe(
      complete<WithdrawnTask>({
        version: natural,
        requests: list(complete({ hash: natural, version: natural, attempt: natural })),
        earlySignals: maybe(list(signal)),
        revision: maybe(
          complete({
            index: natural,
            keyIndex: natural,
            outdatedToken: natural,
            hasLostAttempts: flag,
          }),
        ),
      }),
    ),
  })
  const outcome = complete<RunOutcome>({
    nominalMs: natural,
    endedAtMs: natural,
    error: text,
    isExpired: maybe(yes),
  })
  return complete<ScheduleLife>({
    policy: arbitraryPolicy(definition),
    skippedSpec: bytes,
    pause: orUndefined(
      complete({
        reason: text,
        by: text,
        atMs: natural,
        untilMs: natural,
        earlierReasons: maybe(list(complete({ untilMs: natural, reason: text }))),
      }),
    ),
    pauses: list(complete({ fromMs: natural, untilMs: natural, reason: maybe(text) })),
    backlog: orUndefined(backlog),
    settledMs: natural,
    awaitsEnd: flag,
    lookAtMs: natural,
    lastEndMs: natural,
    isExhausted: flag,
    endedAtMs: natural,
    runs: list(natural),
    runningCount: natural,
    buffer: list(buffered),
    missedCount: natural,
    firstMissedMs: natural,
    counts: complete<ScheduleCounts>({
      runs: natural,
      ownRuns: natural,
      completed: natural,
      failed: natural,
      cancelled: natural,
      missed: natural,
      skipped: list(natural),
      expired: maybe(natural),
    }),
    failuresInRow: natural,
    failuresForgiven: natural,
    toldFailures: flag,
    lastTaskMs: natural,
    triggers: list(complete({ hash: natural, nominalMs: natural })),
    jittered: maybe(list(complete({ nominalMs: natural, fireAtMs: natural, version: natural }))),
    stopping: maybe(list(list(natural))),
    heldUntilMs: maybe(natural),
    lastOccurrence: maybe(complete({ nominalMs: natural, localMs: natural })),
    lastSuccess: maybe(outcome),
    lastFailure: maybe(outcome),
    pinnedDays,
    recoveredCount: maybe(natural),
    moveMsMax: maybe(natural),
    startedTimes: maybe(list(natural)),
    lastEarlyRunMs: maybe(natural),
    delayedRuns: maybe(list(natural)),
    lastPause: maybe(complete({ fromMs: natural, untilMs: natural })),
    zoneOffsets,
  })
}

const item: fc.Arbitrary<StepItem> = fc.oneof(
  complete<Extract<StepItem, { type: 'run' }>>({
    type: typed('run'),
    nominalMs: natural,
    fireAtMs: natural,
    source,
    isOwed: maybe(yes),
    listedTimes: maybe(list(natural)),
  }),
  complete<Extract<StepItem, { type: 'skip' }>>({
    type: typed('skip'),
    firstMs: natural,
    lastMs: natural,
    count: natural,
    reason: skipReason,
    isMissed: flag,
    times: maybe(bytes),
  }),
)

const step: fc.Arbitrary<ScheduleStep> = complete({
  expectedVersion: natural,
  expectedNextMs: natural,
  expectedEndMs: natural,
  items: list(item),
  settledMs: natural,
  nextNominalMs: natural,
  awaitsEnd: flag,
  lookAtMs: natural,
  backlog: orUndefined(backlog),
  pinnedDays,
  isHeld: maybe(yes),
  areRunsPaused: maybe(yes),
  hasNewZoneRules: maybe(yes),
  isRetentionSet: maybe(yes),
  zoneOffsets,
})

type Of<T extends Command['type']> = Extract<Command, { type: T }>

export function arbitraryScheduleCommands(definition: fc.Arbitrary<TaskDefinition>): {
  readonly [T in
    | 'StepSchedule'
    | 'DefineSchedule'
    | 'PauseSchedule'
    | 'ResumeSchedule'
    | 'TriggerSchedule'
    | 'RemoveSchedule']: fc.Arbitrary<Of<T>>
} {
  const changed = { key: text, expectedVersion: natural, requestHash: natural }
  return {
    StepSchedule: complete({ type: typed('StepSchedule'), key: text, step }),
    DefineSchedule: complete({
      type: typed('DefineSchedule'),
      ...changed,
      spec: bytes,
      template: definition,
      skippedSpec: bytes,
      policy: arbitraryPolicy(definition),
      settledMs: natural,
      nextNominalMs: natural,
      awaitsEnd: flag,
      pause: maybe(complete({ reason: text, by: text })),
      step: maybe(step),
      updatesRuns: flag,
      lastOccurrence: maybe(complete({ nominalMs: natural, localMs: natural })),
      zoneOffsets,
      expectedNumber: maybe(positive),
      hasRunBefore: maybe(yes),
    }),
    PauseSchedule: complete({
      type: typed('PauseSchedule'),
      ...changed,
      reason: text,
      by: text,
      untilMs: natural,
    }),
    ResumeSchedule: complete({
      type: typed('ResumeSchedule'),
      ...changed,
      atMs: natural,
      catchUp: flag,
      isManual: flag,
    }),
    TriggerSchedule: complete({
      type: typed('TriggerSchedule'),
      ...changed,
      source: fc.constantFrom('MANUAL', 'BACKFILL'),
      runs: list(
        complete({ nominalMs: natural, fireAtMs: natural, listedTimes: maybe(list(natural)) }),
      ),
      isExact: flag,
      overlap: maybe(overlap),
      definition: maybe(definition),
      scheduleNumber: maybe(natural),
    }),
    RemoveSchedule: complete({
      type: typed('RemoveSchedule'),
      ...changed,
      cancelsRuns: flag,
      memoryMs: natural,
      creationMemoryMs: maybe(positive),
      operation: maybe(text),
      expectedNumber: maybe(positive),
    }),
  }
}
