// Manages the runs of a schedule: overlap policies, skips, counts and the pause after failures.
// Each unfinished run occupies one of the schedule's `concurrentRunsMax` slots, and occurrences
// that wait for a slot are kept in its buffer. A schedule's "own" runs are its scheduled and
// catch-up runs, as opposed to manual runs and backfills. Its `life` is its policies and run-time
// state.
//   SCHEDULE-1. An occurrence is one task, named after its schedule and nominal time, so it is
//       created once even if it is proposed twice.
//   SCHEDULE-2. An occurrence that does not run is a SKIPPED record with its reason, or within the
//       range of one.
//   SCHEDULE-3. Each run is counted once when it starts and once when it first ends. A redrive
//       changes neither these counts nor the failures in a row.
//   SCHEDULE-12. With catch-up ALL, overdue occurrences are "owed": they wait for each other and
//       run in order. The overlap policy applies only to occurrences that are on time.
//   SCHEDULE-16. The same holds for occurrences that fall due while a paused cluster or queue holds
//       the schedule's runs back, and afterwards until those runs have ended.

import {
  countBuffered,
  hasRoomForBackfill,
  isBeingBackfilled,
  overtakeBackfilledRuns,
  reorderAfterBackfilledRun,
  restartsDeadline,
  sparesBackfilledRuns,
} from './backfill-room.ts'
import { buildInheritedFields } from './buffered-runs.ts'
import { wasPassedOver } from './describe-outcome.ts'
import { noteIfEarly } from './early-runs.ts'
import { insertCallback } from '../tasks/callbacks.ts'
import type { RunAnswer, StepItem } from '../command.ts'
import { awaitsSlot } from '../records/family-records.ts'
import { withRequest } from '../tasks/idempotency.ts'
import { buildOutcomeChange, countsAsExpired } from './run-outcomes.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { capJitterIfInDoubt, hasFailedInDoubt, isRunInDoubt } from '../tasks/lost-period.ts'
import { hasJitter, listIfJittered, unlistJittered, withdrawJitteredRuns } from './jittered-runs.ts'
import { isCoveredByOtherRuns, listStartedTimes, noteMove } from './moved-runs.ts'
import { findPauseReason } from './past-pauses.ts'
import { buildRunDefinition } from './run-age.ts'
import { occurrenceKey } from './occurrence-name.ts'
import {
  type RunOrigin,
  type RunSource,
  type SkipReason,
  skipReasons,
  type TaskDefinition,
  type TaskRecord,
} from '../records/records.ts'
import {
  areRepairsInTheWay,
  updateScheduleLife,
  hasFreeSlot,
  listDelayedRun,
  removeFromBuffer,
  scheduleOf,
  startRedrivenRun,
} from './run-slots.ts'
import {
  type BufferedRun,
  hasReachedRunsMax,
  isOwn,
  lifeOf,
  type OverlapPolicy,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import {
  addExtra,
  changeSchedule,
  changeTask,
  insertSkipped,
  insertTask,
  type State,
} from '../state.ts'
import { bufferedBytes } from '../store/record-sizes.ts'
import { keepSlotWhileStopping, noteStopped } from './stopping-runs.ts'
import { cancelNow } from '../tasks/cancel-task.ts'
import { isRunIdTaken } from '../tasks/reserved-ids.ts'
import { hasEnded, isWaiting } from '../tasks/task-rules.ts'
import { presentClockMs, presentMs } from '../timers/present.ts'
import { removeTask } from '../tasks/remove-task.ts'

interface Offer extends Omit<BufferedRun, 'missedCount' | 'firstMissedMs'> {
  readonly overlap: OverlapPolicy
}

type Occurrence = Pick<BufferedRun, 'nominalMs' | 'source'>
type BufferedKind = 'REDRIVEN' | 'OWED' | 'AFTER_REPAIRS' | 'BACKFILL' | 'PLAIN'
type Skip = Extract<StepItem, { type: 'skip' }>

/** Changes a schedule's definition or pause, raises its version and records the request. */
export function reviseSchedule(
  state: State,
  schedule: ScheduleRecord,
  hash: number,
  change: (schedule: ScheduleRecord) => void,
): void {
  changeSchedule(state, schedule, (s) => {
    change(s)
    s.version += 1
    s.updatedAtMs = state.atMs
    s.requests = withRequest(s.requests, { hash, version: s.version, attempt: 0 })
  })
}

/** Starts, buffers or skips an occurrence, as the overlap policy says. */
export function offerRun(state: State, schedule: ScheduleRecord, offer: Offer): RunAnswer {
  const { nominalMs, source, overlap, definition, listedTimes } = offer
  const fireAtMs = capJitterIfInDoubt(state, schedule, offer)
  noteMove(state, schedule, offer)
  const life = lifeOf(schedule)
  const canCreate = canCreateRun(state, schedule, offer)
  // Only a backfill replaces a record. Other runs that can be created need no second lookup.
  const mayBeTaken = !canCreate || source === 'BACKFILL'
  // Whoever triggers a run is told that its id is taken. Any other occurrence needs a record.
  if (
    mayBeTaken &&
    source !== 'MANUAL' &&
    isRunIdTaken(state, occurrenceKey(schedule.key, nominalMs))
  )
    return skipOffer(state, schedule, offer, 'OVERLAP')
  if (!canCreate) return 'EXISTS'
  if (isOwn(source) && isCoveredByOtherRuns(life, offer)) return 'EXISTS'
  if (life.buffer.some((run) => run.nominalMs === nominalMs)) return 'EXISTS'
  if (isOwn(source) && hasReachedRunsMax(life))
    return skipOffer(state, schedule, offer, 'SCHEDULE_ENDED')
  const missed = isOwn(source) ? life : { missedCount: 0, firstMissedMs: 0 }
  const { missedCount, firstMissedMs } = missed
  const plain: BufferedRun = { nominalMs, fireAtMs, source, missedCount, firstMissedMs }
  const edited = definition === undefined ? plain : { ...plain, definition }
  const run = listedTimes === undefined ? edited : { ...edited, listedTimes }
  if (hasFreeSlot(life) || overlap === 'ALLOW_ALL') return startRun(state, schedule, run)
  if (offer.isOwed === true || followsHeldRun(life, offer)) {
    const max = computeOwedRunsMax(life)
    return buffer(state, schedule, { run: { ...run, isOwed: true }, max, reason: 'CATCHUP_LIMIT' })
  }
  switch (overlap) {
    case 'SKIP': {
      if (!waitsForRepairs(state, schedule, offer))
        return skipOffer(state, schedule, offer, 'OVERLAP')
      updateScheduleLife(state, schedule, listDelayedRun(life, nominalMs))
      return waitAlone(state, schedule, { ...run, awaitsRepairs: true }, 'OVERLAP')
    }
    case 'BUFFER_ONE':
      return waitAlone(state, schedule, run, 'BUFFER_FULL')
    case 'BUFFER_ALL':
      return bufferIfRoom(state, schedule, run)
    case 'CANCEL_OTHER':
      replaceOldest(state, findOldestRun(state, schedule, sparesBackfilledRuns(state, source)))
      return awaitNextSlot(state, schedule, run)
    case 'TERMINATE_OTHER': {
      const oldest = findOldestRun(state, schedule, sparesBackfilledRuns(state, source))
      if (oldest !== undefined) cancelNow(state, oldest, { hash: 0, reason: '', end: 'REPLACED' })
      // Only backfilled runs are in the way.
      else if (findOldestRun(state, schedule, false)) return awaitNextSlot(state, schedule, run)
      return startRun(state, schedule, run)
    }
  }
}

/** Buffers a run under a policy that lets only the newest wait. */
function waitAlone(
  state: State,
  schedule: ScheduleRecord,
  run: BufferedRun,
  reason: SkipReason,
): RunAnswer {
  const before = lifeOf(schedule)
  const answer = buffer(state, schedule, { run, max: 1, reason })
  if (isOwn(run.source)) overtakeBackfilledRuns(state, schedule, before)
  return answer
}

function awaitNextSlot(state: State, schedule: ScheduleRecord, run: BufferedRun): RunAnswer {
  const max = lifeOf(schedule).policy.concurrentRunsMax
  return buffer(state, schedule, { run, max, reason: 'OVERLAP', overtakes: true })
}

/** Applies BUFFER_ALL, which never pushes a waiting run out of the buffer. */
function bufferIfRoom(state: State, schedule: ScheduleRecord, run: BufferedRun): RunAnswer {
  const life = lifeOf(schedule)
  const ownBytes = run.definition?.spec.length ?? 0
  if (run.source === 'BACKFILL' && isRuleActive(state, 'backfillsWaitForRoom')) {
    if (!hasRoomForBackfill(life, ownBytes)) return 'NO_ROOM'
  } else if (
    isBufferFull(state, schedule) ||
    bufferedBytes(life.buffer) + ownBytes > limits.bufferedBytesMax
  )
    return skipOffer(state, schedule, run, 'BUFFER_FULL')
  return buffer(state, schedule, { run, max: Infinity, reason: 'BUFFER_FULL' })
}

function isBufferFull(state: State, schedule: ScheduleRecord): boolean {
  const life = lifeOf(schedule)
  const { backfilled, others } = countBuffered(life)
  if (backfilled + others < life.policy.bufferMax) return false
  if (!isRuleActive(state, 'backfillsWaitForRoom') || others >= limits.bufferedRunsMax) return true
  // One slow backfilled run can outlast many periods (SCHEDULE-24).
  return !isBeingBackfilled(life, (ms) => state.tasks.read(occurrenceKey(schedule.key, ms)))
}

function waitsForRepairs(state: State, schedule: ScheduleRecord, { source }: Occurrence): boolean {
  if (!isOwn(source) || !isRuleActive(state, 'occurrencesWaitForRepairs')) return false
  return areRepairsInTheWay(lifeOf(schedule), (nominalMs) =>
    state.tasks.read(occurrenceKey(schedule.key, nominalMs)),
  )
}

/** Whether the occurrence has no task yet, or one that a backfill may replace. */
function canCreateRun(state: State, schedule: ScheduleRecord, run: Occurrence): boolean {
  const existing = state.tasks.read(occurrenceKey(schedule.key, run.nominalMs))
  if (existing === undefined) return true
  if (run.source !== 'BACKFILL') return false
  if (!isRuleActive(state, 'backfillsRunUnattempted')) return existing.state === 'SKIPPED'
  return wasPassedOver(existing)
}

/** Whether a pause holds this occurrence back, or has delayed an unfinished run (SCHEDULE-16). */
export function followsHeldRun(life: ScheduleLife, offer: Occurrence): boolean {
  const { heldUntilMs, policy, runs, buffer: waiting } = life
  if (heldUntilMs === undefined || policy.catchup !== 'ALL' || !isOwn(offer.source)) return false
  const times = [offer.nominalMs, ...runs, ...waiting.map((run) => run.nominalMs)]
  return times.some((nominalMs) => nominalMs <= heldUntilMs)
}

/**
 * Computes how many owed runs may be buffered. That is the most that one outage can leave behind:
 * the missed runs, plus one late run for each second of the grace period.
 */
function computeOwedRunsMax({ policy, heldUntilMs }: ScheduleLife): number {
  const { catchupRunsMax, graceMs, overlap, bufferMax } = policy
  // A pause must not lose runs that the overlap policy alone would have kept.
  const keptAnyway = heldUntilMs !== undefined && overlap === 'BUFFER_ALL' ? bufferMax : 0
  return Math.max(keptAnyway, catchupRunsMax + Math.ceil(graceMs / 1_000) + 1)
}

/**
 * Returns the kind of a buffered run. A run pushes only runs of the same kind out of the buffer.
 */
function classify(state: State, run: BufferedRun): BufferedKind {
  if (run.isRedriven === true) return 'REDRIVEN'
  if (run.isOwed === true) return 'OWED'
  if (run.awaitsRepairs === true) return 'AFTER_REPAIRS'
  const isBackfill = run.source === 'BACKFILL' && isRuleActive(state, 'backfillsKeepTheirPlaces')
  return isBackfill ? 'BACKFILL' : 'PLAIN'
}

interface Buffering {
  readonly run: BufferedRun
  /** How many runs of the same kind may wait. Beyond that, the oldest are skipped with `reason`. */
  readonly max: number
  readonly reason: SkipReason
  /**
   * True if the run has cancelled another to take its slot. It then goes ahead of the other kinds.
   */
  readonly overtakes?: boolean
}

function buffer(state: State, schedule: ScheduleRecord, of: Buffering): RunAnswer {
  const before = lifeOf(schedule).buffer
  const kind = classify(state, of.run)
  const isAlike = (run: BufferedRun): boolean => classify(state, run) === kind
  const firstOther = of.overtakes === true ? before.findIndex((run) => !isAlike(run)) : -1
  const all = before.toSpliced(firstOther < 0 ? before.length : firstOther, 0, of.run)
  // A run that overtakes may be placed before older runs of its kind. It must still count as the
  // newest when the oldest are dropped.
  const byAge = isRuleActive(state, 'backfillsKeepTheirPlaces') ? [...before, of.run] : all
  const alike = all.length > of.max ? byAge.filter(isAlike) : []
  const dropped = new Set(alike.slice(0, Math.max(0, alike.length - of.max)))
  const waiting = dropped.size === 0 ? all : all.filter((run) => !dropped.has(run))
  const noMissed = isOwn(of.run.source) ? { missedCount: 0, firstMissedMs: 0 } : {}
  updateScheduleLife(state, schedule, { buffer: waiting, ...noMissed })
  for (const run of dropped) skipOffer(state, schedule, run, of.reason)
  return 'BUFFERED'
}

function startRun(state: State, schedule: ScheduleRecord, run: BufferedRun): RunAnswer {
  const { nominalMs, source, missedCount, firstMissedMs, listedTimes } = run
  const definition = run.definition ?? schedule.template
  const key = occurrenceKey(schedule.key, nominalMs)
  // The caller has checked that the occurrence may start, so only a backfill can find an existing
  // record, which it replaces.
  const skipped = source === 'BACKFILL' ? state.tasks.read(key) : undefined
  if (skipped !== undefined) removeTask(state, skipped)
  const isInDoubt = isRunInDoubt(state, schedule, definition, run)
  const fireAtMs = isInDoubt ? run.fireAtMs : chooseStartTime(state, definition, run)
  insertTask(state, {
    key,
    definition:
      isOwn(source) && run.definition === undefined
        ? buildRunDefinition(schedule, nominalMs, fireAtMs, fireAtMs - run.fireAtMs)
        : { ...definition, fireAtMs },
    requests: [],
    origin: buildOrigin(schedule, nominalMs, {
      source,
      missedCount,
      firstMissedMs,
      ...(listedTimes && { listedTimes }),
    }),
    ...buildInheritedFields(run),
  })
  const own = isOwn(source) ? 1 : 0
  changeSchedule(state, schedule, (s) => {
    const life = lifeOf(s)
    const { counts } = life
    s.firedCount += 1
    s.life = {
      ...life,
      runs: [...life.runs, nominalMs].slice(-limits.runsListedMax),
      runningCount: life.runningCount + 1,
      counts: {
        ...counts,
        runs: counts.runs + 1,
        ownRuns: counts.ownRuns + own,
      },
      ...(own === 1 ? { missedCount: 0, firstMissedMs: 0 } : {}),
      ...(hasJitter(run) && listIfJittered(state, life, run)),
      ...listStartedTimes(life, run),
      ...noteIfEarly(state, life, run),
      lastTaskMs: nominalMs,
      endedAtMs: 0,
    }
  })
  if (own === 1 && hasReachedRunsMax(lifeOf(schedule))) markExhausted(state, schedule)
  return 'STARTED'
}

/**
 * A late run is due now, so that it gets its whole retry window, unless it has a start deadline.
 * "Now" is the shard clock, which a quorum agreed on; the proposer's own clock may be wrong.
 */
function chooseStartTime(state: State, definition: TaskDefinition, run: BufferedRun): number {
  return definition.startDeadlineMs > 0 && !restartsDeadline(state, run)
    ? run.fireAtMs
    : Math.max(run.fireAtMs, presentClockMs(state))
}

function buildOrigin(
  schedule: ScheduleRecord,
  nominalMs: number,
  run: Pick<RunOrigin, 'source' | 'missedCount' | 'firstMissedMs'> & Partial<RunOrigin>,
): TaskRecord['origin'] {
  const { key: scheduleKey, number: scheduleNumber } = schedule
  return { scheduleKey, nominalMs, run: { skipReason: 'NONE', ...run, scheduleNumber } }
}

/**
 * Marks a schedule that has reached `runsMax` as exhausted. It gets no further occurrence, and its
 * own buffered runs are skipped.
 */
export function markExhausted(state: State, schedule: ScheduleRecord): void {
  const { buffer: waiting } = lifeOf(schedule)
  changeSchedule(state, schedule, (s) => {
    s.nextNominalMs = 0
    s.life = {
      ...lifeOf(s),
      isExhausted: true,
      awaitsEnd: false,
      lookAtMs: 0,
      backlog: undefined,
      buffer: waiting.filter((run) => !isOwn(run.source)),
    }
  })
  for (const run of waiting) {
    if (isOwn(run.source)) skipOffer(state, schedule, run, 'SCHEDULE_ENDED')
  }
}

// ------------------------------------------------------------------------------------------- skips

export function skipOffer(
  state: State,
  schedule: ScheduleRecord,
  { nominalMs, source }: Occurrence,
  reason: SkipReason,
): RunAnswer {
  const span = { firstMs: nominalMs, lastMs: nominalMs, count: 1 }
  // A missed occurrence was already counted when it was offered.
  skip(state, schedule, { type: 'skip', ...span, reason, isMissed: false }, source)
  return 'SKIPPED'
}

/**
 * Records skipped occurrences. A range gets a single SKIPPED record, which is named after its last
 * occurrence and holds enough to list them all (SCHEDULE-2).
 */
export function skip(
  state: State,
  schedule: ScheduleRecord,
  skipped: Skip,
  source: RunSource = skipped.isMissed ? 'CATCHUP' : 'SCHEDULE',
): void {
  const { firstMs, lastMs, count, reason, isMissed } = skipped
  const named = occurrenceKey(schedule.key, lastMs)
  const key = count === 1 && !isRunIdTaken(state, named) ? named : `${named}~skipped-${count}`
  if (state.tasks.read(key) !== undefined) return
  const life = lifeOf(schedule)
  const range = { missedCount: count - 1, firstMissedMs: count === 1 ? 0 : firstMs }
  const times = count === 1 ? {} : { times: skipped.times ?? schedule.spec }
  const pauseReason = reason === 'PAUSED' ? findPauseReason(state, life, lastMs) : undefined
  const why = { skipReason: reason, ...(pauseReason !== undefined && { pauseReason }) }
  insertSkipped(state, {
    key,
    definition: { ...schedule.template, fireAtMs: lastMs, spec: life.skippedSpec },
    origin: buildOrigin(schedule, lastMs, { source, ...range, ...why, ...times }),
  })
  const { counts, policy } = life
  const at = skipReasons.indexOf(reason as (typeof skipReasons)[number])
  const isStoodFor = reason === 'CATCHUP_POLICY' && policy.catchup === 'ONCE'
  updateScheduleLife(state, schedule, {
    counts: {
      ...counts,
      missed: counts.missed + (isMissed ? count : 0),
      skipped: counts.skipped.map((sum, reasonAt) => (reasonAt === at ? sum + count : sum)),
    },
    ...(isStoodFor
      ? {
          missedCount: life.missedCount + count,
          firstMissedMs: life.firstMissedMs || firstMs,
        }
      : {}),
    ...(key === named ? { lastTaskMs: lastMs } : {}),
  })
}

// ------------------------------------------------------------------------------------ making room

function findOldestRun(
  state: State,
  schedule: ScheduleRecord,
  sparesBackfilled: boolean,
): TaskRecord | undefined {
  for (const nominalMs of lifeOf(schedule).runs) {
    const task = state.tasks.read(occurrenceKey(schedule.key, nominalMs))
    if (task === undefined || hasEnded(task) || task.extra?.isReplaced === true) continue
    if (!sparesBackfilled || task.origin?.run?.source !== 'BACKFILL') return task
  }
  return undefined
}

/** The oldest run gets no further attempt, and its executor is asked to stop the current one. */
function replaceOldest(state: State, oldest: TaskRecord | undefined): void {
  if (oldest === undefined) return
  if (isWaiting(oldest)) {
    cancelNow(state, oldest, { hash: 0, reason: '', end: 'REPLACED' })
    return
  }
  changeTask(state, oldest, oldest.state, (task) => addExtra(task, { isReplaced: true }))
  if (oldest.lease === undefined) return
  const { sessionId, token } = oldest.lease
  state.revoked.push({ task: oldest.number, sessionId, token, isAsked: true })
}

// ------------------------------------------------------------------------------------ ends of runs

export function handleRunEnded(state: State, task: TaskRecord): void {
  const { origin, extra } = task
  if (origin === undefined || task.state === 'SKIPPED') return
  const isRedriven = (extra?.redriveCount ?? 0) > 0
  // The run was redriven at a feature level at which redrives took no slot, so there is none to
  // free (SCHEDULE-13).
  if (isRedriven && extra?.slot === undefined) return
  const schedule = scheduleOf(state, task)
  if (schedule === undefined) return
  const outcome = isRuleActive(state, 'schedulesKeepOutcomes')
    ? buildOutcomeChange(state, lifeOf(schedule), task)
    : undefined
  if (extra?.slot === 'AWAITED') {
    leaveBuffer(state, schedule, origin.nominalMs)
    if (outcome !== undefined) updateScheduleLife(state, schedule, outcome)
  } else {
    const ended = computeLifeAfterRun(state, lifeOf(schedule), task)
    const { counts, failuresInRow, failuresForgiven } = lifeOf(schedule)
    const change = isRedriven ? { ...ended, counts, failuresInRow, failuresForgiven } : ended
    updateScheduleLife(state, schedule, Object.assign(change, outcome))
    if (task.state === 'CANCELLED') keepSlotWhileStopping(state, schedule, task)
    if (origin.run?.source === 'BACKFILL' && isRuleActive(state, 'backfillsWaitForRoom')) {
      updateScheduleLife(state, schedule, { buffer: reorderAfterBackfilledRun(lifeOf(schedule)) })
    }
  }
  if (!isRedriven && !hasFailedInDoubt(state, task)) {
    notifyScheduleEvents(state, schedule, task)
    pauseAfterFailures(state, schedule, task)
  }
  startBufferedRuns(state, schedule)
  updateScheduleEnd(state, schedule)
}

export function leaveBuffer(state: State, schedule: ScheduleRecord, nominalMs: number): void {
  removeFromBuffer(state, schedule, nominalMs)
  // If the schedule's interval counts from the end of a run, this may have been the only run that
  // it was waiting for. Make the leader evaluate the schedule again.
  const lookAtMs = Math.max(presentClockMs(state), 1)
  if (lifeOf(schedule).awaitsEnd) updateScheduleLife(state, schedule, { lookAtMs })
}

/** The handler of a cancelled task has stopped, which may free a slot (SCHEDULE-15). */
export function handleHandlerStopped(state: State, task: TaskRecord): void {
  const schedule = noteStopped(state, task)
  if (schedule === undefined) return
  startBufferedRuns(state, schedule)
  updateScheduleEnd(state, schedule)
}

function computeLifeAfterRun(
  state: State,
  life: ScheduleLife,
  task: TaskRecord,
): Partial<ScheduleLife> {
  const { counts } = life
  const nominalMs = task.origin?.nominalMs
  const done = task.state === 'COMPLETED'
  const failed = task.state === 'FAILED'
  return {
    runs: life.runs.filter((run) => run !== nominalMs),
    runningCount: life.runningCount - 1,
    lastEndMs: Math.max(presentClockMs(state), life.lastEndMs + 1),
    ...(life.awaitsEnd ? { lookAtMs: Math.max(presentClockMs(state), 1) } : {}),
    counts: {
      ...counts,
      completed: counts.completed + (done ? 1 : 0),
      failed: counts.failed + (failed ? 1 : 0),
      cancelled: counts.cancelled + (done || failed ? 0 : 1),
      ...(countsAsExpired(state, task) && { expired: (counts.expired ?? 0) + 1 }),
    },
    ...(failed && !hasFailedInDoubt(state, task) ? { failuresInRow: life.failuresInRow + 1 } : {}),
    // A run stays listed if its cancel can be undone, or it would escape later pauses.
    ...(life.jittered && !task.extra?.cancelMark && unlistJittered(life, nominalMs)),
    ...(done ? { failuresInRow: 0, failuresForgiven: 0 } : {}),
  }
}

function pauseAfterFailures(state: State, schedule: ScheduleRecord, task: TaskRecord): void {
  const { policy, failuresInRow, failuresForgiven, isExhausted, buffer: waiting } = lifeOf(schedule)
  const { pauseAfterFailures: bound, resumeAfterMs } = policy
  if (task.state !== 'FAILED' || bound === 0 || schedule.paused) return
  if (failuresInRow - failuresForgiven < bound) return
  // Do not pause a schedule that has nothing left to start. While paused, it would never be deleted
  // after its end.
  if (isExhausted && waiting.length === 0 && isRuleActive(state, 'lastRunsDoNotPause')) return
  const atMs = presentClockMs(state)
  const reason = `${failuresInRow} runs failed in a row`
  const untilMs = resumeAfterMs === 0 ? 0 : atMs + resumeAfterMs
  reviseSchedule(state, schedule, 0, (s) => {
    s.paused = true
    s.life = { ...lifeOf(s), pause: { reason, by: 'auto', atMs, untilMs } }
  })
  withdrawJitteredRuns(state, schedule)
}

function notifyScheduleEvents(state: State, schedule: ScheduleRecord, task: TaskRecord): void {
  const { policy, failuresInRow, toldFailures } = lifeOf(schedule)
  const recovered = task.state === 'COMPLETED' && toldFailures
  for (const callback of policy.callbacks) {
    if (task.state === 'FAILED' && callback.failures === failuresInRow) {
      if (!callback.events.includes('CONSECUTIVE_FAILURES')) continue
      insertCallback(state, task, callback, 'CONSECUTIVE_FAILURES')
      updateScheduleLife(state, schedule, { toldFailures: true })
    } else if (recovered && callback.events.includes('RECOVERY')) {
      insertCallback(state, task, callback, 'RECOVERY')
    }
  }
  if (recovered) updateScheduleLife(state, schedule, { toldFailures: false })
}

/** Starts buffered runs while the concurrency limit allows. */
export function startBufferedRuns(state: State, schedule: ScheduleRecord): void {
  for (;;) {
    const life = lifeOf(schedule)
    if (!hasFreeSlot(life)) return
    const waiting = life.buffer
    // A paused schedule starts only manual, backfilled and redriven runs.
    const at = waiting.findIndex((run) => !schedule.paused || !isOwn(run.source))
    const run = waiting[at]
    if (run === undefined) return
    updateScheduleLife(state, schedule, { buffer: waiting.toSpliced(at, 1) })
    if (run.isRedriven === true) {
      const task = state.tasks.read(occurrenceKey(schedule.key, run.nominalMs))
      if (task !== undefined && awaitsSlot(task)) startRedrivenRun(state, task)
    } else if (canCreateRun(state, schedule, run)) startRun(state, schedule, run)
  }
}

/** Starts the runs that a pause has taken back, if the overlap policy lets all run at once. */
export function restartOverlappingRuns(state: State, schedule: ScheduleRecord): void {
  const { policy, buffer: waiting } = lifeOf(schedule)
  for (const run of policy.overlap === 'ALLOW_ALL' ? waiting.filter(hasJitter) : []) {
    removeFromBuffer(state, schedule, run.nominalMs)
    if (canCreateRun(state, schedule, run)) startRun(state, schedule, run)
  }
}

/** Sets or clears `endedAtMs`: a schedule has ended when it is exhausted and no run is left. */
export function updateScheduleEnd(state: State, schedule: ScheduleRecord): void {
  const { isExhausted, endedAtMs, runningCount, buffer: waiting } = lifeOf(schedule)
  const isOver = isExhausted && runningCount === 0 && waiting.length === 0
  if (isOver === endedAtMs > 0) return
  updateScheduleLife(state, schedule, {
    endedAtMs: isOver ? Math.max(presentMs(state), 1) : 0,
  })
}
