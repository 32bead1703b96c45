// Applies the commands that define, step, pause, resume, trigger and remove schedules. The leader
// computes a schedule's times, and proposes a step that lists which due occurrences run and which
// are skipped. schedule-runs.ts applies the overlap policies. A schedule's `life` is its policies
// and run-time state.
//   SCHEDULE-4. A step applies only if the schedule's version, its next time and the end of its
//       last run are those that the step was computed for. So no occurrence is missed or doubled,
//       even across a change of leader.
//   SCHEDULE-5. Occurrences due under the old definition are handled by the command that replaces
//       it.

import type {
  ConditionalWrite,
  DefineSchedule,
  Outcome,
  PauseSchedule,
  RemoveSchedule,
  ResumeSchedule,
  RunAnswer,
  ScheduleStep,
  StepItem,
  StepSchedule,
  TriggerSchedule,
} from '../command.ts'
import { processEndedTasks } from '../tasks/task-ends.ts'
import { awaitsSlot } from '../records/family-records.ts'
import {
  rememberCreation,
  findRememberedRequest,
  rememberRequest,
  wasCreated,
  withRequest,
} from '../tasks/idempotency.ts'
import { isContentInDoubt, reviseTask } from '../tasks/revisions.ts'
import { isRuleActive } from '../level.ts'
import { keepsPause } from '../pause-rule.ts'
import { limits } from '../limits.ts'
import {
  chooseSkipReasonAtResume,
  updateJitteredRuns,
  withdrawJitteredRuns,
} from './jittered-runs.ts'
import { findEarlyItems } from './early-runs.ts'
import { expireRunsInTheWay } from './missed-deadlines.ts'
import { appendPauseSpan, keepEarlierReasons } from './past-pauses.ts'
import { forgetOutcomes, readSucceededTimes, markPastAsForgotten } from './remembered-outcomes.ts'
import { hasReplacedPayload, planRunUpdate } from './run-updates.ts'
import { attributeSkipsToPause, rememberPause } from './paused-runs.ts'
import { occurrenceKey } from './occurrence-name.ts'
import type { ReservationRecord, TaskDefinition, TaskRecord } from '../records/records.ts'
import { updateScheduleLife, startRedrivenRun } from './run-slots.ts'
import {
  freshLife,
  hasReachedRunsMax,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import {
  startBufferedRuns,
  markExhausted,
  followsHeldRun,
  leaveBuffer,
  restartOverlappingRuns,
  offerRun,
  reviseSchedule,
  updateScheduleEnd,
  skip,
  skipOffer,
} from './schedule-runs.ts'
import {
  assertDefinition,
  changeSchedule,
  changeTask,
  insertSchedule,
  ok,
  removeSchedule,
  type State,
  takeNumber,
} from '../state.ts'
import { cancelNow } from '../tasks/cancel-task.ts'
import {
  findPreviousOutcome,
  refuseIfVersionDiffers,
  refuseIfStepsConflict,
} from '../tasks/write-preconditions.ts'
import { hasEnded, isWaiting, withRetention } from '../tasks/task-rules.ts'
import { presentClockMs, presentMs } from '../timers/present.ts'

const notFound: Outcome = { ok: false, code: 'SCHEDULE_NOT_FOUND', version: 0 }

// ------------------------------------------------------------------------------------------- steps

export function stepSchedule(state: State, { key, step }: StepSchedule): Outcome {
  const schedule = state.schedules.read(key)
  if (schedule === undefined) return notFound
  const isTaken = !schedule.paused && isCurrent(schedule, step)
  if (isTaken) applyStep(state, schedule, step)
  state.listener?.scheduleConsidered(key)
  const { version } = schedule
  return isTaken ? ok(version) : { ok: false, code: 'STALE_OCCURRENCE', version }
}

/** Returns whether the step was computed for the schedule's current state (SCHEDULE-4). */
function isCurrent(schedule: ScheduleRecord, step: ScheduleStep): boolean {
  const life = lifeOf(schedule)
  if (schedule.version !== step.expectedVersion) return false
  if (schedule.nextNominalMs !== step.expectedNextMs) return false
  if (life.policy.followsRuns && life.lastEndMs !== step.expectedEndMs) return false
  if (life.isExhausted) return false
  const leadsOn = step.nextNominalMs === 0 || step.nextNominalMs > step.settledMs
  return leadsOn && step.settledMs >= life.settledMs
}

function applyStep(state: State, schedule: ScheduleRecord, step: ScheduleStep): void {
  let lastNominalMs = schedule.lastNominalMs
  if (step.isHeld === true) updateScheduleLife(state, schedule, { heldUntilMs: step.settledMs })
  if (step.isRetentionSet === true && isRuleActive(state, 'deadLettersStay')) {
    changeSchedule(state, schedule, (s) => {
      s.template = withRetention(s.template, s.template.retentionMs)
    })
  }
  if (step.pinnedDays) updateScheduleLife(state, schedule, { pinnedDays: step.pinnedDays })
  // Under new zone rules, the instant of a started 23:00 can be that of the following midnight,
  // which would then be dropped as a repetition (SCHEDULE-21).
  if (step.hasNewZoneRules === true && lifeOf(schedule).startedTimes !== undefined) {
    updateScheduleLife(state, schedule, { startedTimes: undefined })
  }
  const earlyItems = findEarlyItems(state, schedule, step)
  for (const item of step.items) {
    // An owed run waits for its slot, so it loses nothing to the runs before it (SCHEDULE-12).
    if (item.type === 'run' && item.isOwed !== true) expireRunsInTheWay(state, schedule, item, step)
    if (lifeOf(schedule).isExhausted) break
    if (item.type === 'run') lastNominalMs = item.nominalMs
    else if (countsAsOccurrence(state, item)) lastNominalMs = item.lastMs
    if (item.type === 'run' && lifeOf(schedule).policy.retriesUntilNextRun === true) {
      noteFollowingRun(state, schedule, step, step.items.indexOf(item))
    }
    const decided = earlyItems?.get(item) ?? item
    if (decided === 'HAS_RUN') continue
    if (decided.type === 'skip') skip(state, schedule, decided)
    else offerItem(state, schedule, decided)
    // The earlier run cannot start, so the pause is the cause of any overlap or full buffer.
    if (item.type === 'run' && step.areRunsPaused === true) attributeSkipsToPause(state)
    // Process ended runs after each item, so that the result does not depend on how the leader
    // grouped occurrences into steps.
    processEndedTasks(state)
  }
  changeSchedule(state, schedule, (s) => {
    const life = lifeOf(s)
    s.lastNominalMs = lastNominalMs
    s.nextNominalMs = life.isExhausted ? 0 : step.nextNominalMs
    s.life = { ...life, ...computeLifeAfterStep(state, life, step), ...replaceOffsets(life, step) }
  })
  updateScheduleEnd(state, schedule)
}

/**
 * Offsets describe the times that they came with, so a command without any removes the old ones.
 * A schedule that never has offsets does not get the property, which would cost memory.
 */
function replaceOffsets(
  life: ScheduleLife,
  { zoneOffsets }: ScheduleStep | DefineSchedule,
): Partial<ScheduleLife> | undefined {
  return (zoneOffsets ?? life.zoneOffsets) && { zoneOffsets }
}

/** Moves the next time beyond a step's item, because its run's maximum age depends on that time. */
function noteFollowingRun(
  state: State,
  schedule: ScheduleRecord,
  step: ScheduleStep,
  at: number,
): void {
  const following = step.items.slice(at + 1).find((item) => item.type === 'run')
  changeSchedule(state, schedule, (s) => {
    s.nextNominalMs = following?.nominalMs ?? step.nextNominalMs
  })
}

/**
 * An update compares the new times with the last occurrence, so that no period runs twice. If a
 * holiday took the place of that occurrence, a change of zone could repeat the run before it.
 */
function countsAsOccurrence(
  state: State,
  { reason }: Extract<StepItem, { type: 'skip' }>,
): boolean {
  const isExcluded = reason === 'CALENDAR' || reason === 'DST_GAP'
  return !isExcluded || !isRuleActive(state, 'excludedTimesAreNotLast')
}

function offerItem(
  state: State,
  schedule: ScheduleRecord,
  item: Extract<StepItem, { type: 'run' }>,
): void {
  const life = lifeOf(schedule)
  // Clear `heldUntilMs` once the runs that a pause delayed have ended. Otherwise a later backfill
  // or redrive of an old time would be mistaken for such a run.
  if (life.heldUntilMs !== undefined && !followsHeldRun(life, item)) {
    updateScheduleLife(state, schedule, { heldUntilMs: undefined })
  }
  const { overlap } = life.policy
  const answer = offerRun(state, schedule, { ...item, overlap })
  if (item.source !== 'CATCHUP' || answer === 'EXISTS') return
  const { counts } = lifeOf(schedule)
  updateScheduleLife(state, schedule, { counts: { ...counts, missed: counts.missed + 1 } })
}

function computeLifeAfterStep(
  state: State,
  life: ScheduleLife,
  step: ScheduleStep,
): Partial<ScheduleLife> {
  const { settledMs, nextNominalMs, awaitsEnd, backlog } = step
  const pauses = life.pauses.filter(({ untilMs }) => untilMs > settledMs)
  const early = (life.lastEarlyRunMs ?? Infinity) <= settledMs && { lastEarlyRunMs: undefined }
  if (life.isExhausted) return { settledMs, pauses, backlog: undefined, ...early }
  // The next time may depend on the end of a run. If no run is left whose end could wake the
  // schedule, the leader must evaluate it now.
  const isIdle = awaitsEnd && life.runningCount === 0 && life.buffer.length === 0
  const lookAtMs = isIdle ? Math.max(presentClockMs(state), 1) : step.lookAtMs
  const isExhausted = nextNominalMs === 0 && !awaitsEnd && lookAtMs === 0
  return { settledMs, awaitsEnd, lookAtMs, backlog, pauses, isExhausted, ...early }
}

// ------------------------------------------------------------------------------------- definitions

export function defineSchedule(state: State, command: DefineSchedule): Outcome {
  assertDefinition(command.template)
  const { key, expectedVersion } = command
  const existing = state.schedules.read(key)
  if (existing === undefined) return expectedVersion === 0 ? create(state, command) : notFound
  const refused = checkWritePreconditions(existing, command) ?? refuseIfRecreated(existing, command)
  if (refused !== undefined) return refused
  if (expectedVersion !== 0) return redefine(state, existing, command)
  return { ok: false, code: 'SCHEDULE_EXISTS', version: existing.version }
}

function create(state: State, command: DefineSchedule): Outcome {
  const { key, spec, template, skippedSpec, policy, pause, nextNominalMs, awaitsEnd } = command
  if (wasCreated(state, key, command.requestHash)) return ok(0, true)
  const atMs = presentMs(state)
  const schedule: ScheduleRecord = {
    key,
    number: takeNumber(state),
    version: 1,
    spec,
    template,
    paused: pause !== undefined,
    nextNominalMs,
    lastNominalMs: 0,
    firedCount: 0,
    createdAtMs: state.atMs,
    updatedAtMs: state.atMs,
    requests: withRequest([], { hash: command.requestHash, version: 1, attempt: 0 }),
    life: {
      ...freshLife,
      policy,
      skippedSpec,
      settledMs: command.settledMs,
      awaitsEnd,
      isExhausted: nextNominalMs === 0 && !awaitsEnd,
      pause: pause === undefined ? undefined : { ...pause, atMs, untilMs: 0 },
      ...replaceOffsets(freshLife, command),
    },
  }
  insertSchedule(state, schedule)
  if (command.hasRunBefore === true) markPastAsForgotten(state, schedule)
  updateScheduleEnd(state, schedule)
  return ok(1)
}

function redefine(state: State, schedule: ScheduleRecord, command: DefineSchedule): Outcome {
  const { version, template: oldTemplate } = schedule
  const { step, lastOccurrence } = command
  if (step !== undefined) {
    if (!isCurrent(schedule, step)) return { ok: false, code: 'STALE_OCCURRENCE', version }
    applyStep(state, schedule, step)
  } else if (lastOccurrence !== undefined && lastOccurrence.nominalMs !== schedule.lastNominalMs) {
    // A run has started since the update was planned. The new times might repeat it.
    return { ok: false, code: 'STALE_OCCURRENCE', version }
  }
  const { spec, template, skippedSpec, policy, requestHash: hash, settledMs } = command
  reviseSchedule(state, schedule, hash, (s) => {
    const life = { ...lifeOf(s), policy }
    const { nextNominalMs, awaitsEnd } = hasReachedRunsMax(life) ? noMore : command
    s.spec = spec
    s.template = template
    s.nextNominalMs = nextNominalMs
    s.life = {
      ...life,
      skippedSpec,
      settledMs: Math.max(life.settledMs, settledMs),
      awaitsEnd,
      lookAtMs: awaitsEnd && life.runningCount === 0 ? Math.max(presentClockMs(state), 1) : 0,
      isExhausted: nextNominalMs === 0 && !awaitsEnd,
      backlog: undefined,
      pauses: [],
      ...replaceOffsets(life, command),
      ...(lastOccurrence && { lastOccurrence, settledMs }),
      // New times may repeat a period on purpose, and the update only warns of that (SCHEDULE-18).
      ...(lastOccurrence && life.startedTimes && { startedTimes: undefined }),
    }
  })
  if (hasReachedRunsMax(lifeOf(schedule)) && isRuleActive(state, 'loweredMaximumEndsBuffer')) {
    markExhausted(state, schedule)
  }
  const changed = command.updatesRuns ? updateRuns(state, schedule, oldTemplate) : noRuns
  updateJitteredRuns(state, schedule, oldTemplate, command.updatesRuns)
  // The update's step may have started an occurrence from just before the pause.
  if (schedule.paused) withdrawJitteredRuns(state, schedule)
  startBufferedRuns(state, schedule)
  updateScheduleEnd(state, schedule)
  return { ...ok(schedule.version), ...changed }
}

const noMore = { nextNominalMs: 0, awaitsEnd: false }
const noRuns = { changedCount: 0 }

interface Changed {
  readonly changedCount: number
  readonly inFlightAttempt?: number
  readonly inFlightTask?: string
  readonly doubtfulTask?: string
  readonly outdatedTask?: string
}

/**
 * Gives the new template to unfinished runs. An attempt in flight keeps the old template, and so
 * does a run whose stored steps came from another payload.
 */
function updateRuns(state: State, schedule: ScheduleRecord, oldTemplate: TaskDefinition): Changed {
  let changed: Changed = noRuns
  for (const task of listUnfinishedRuns(state, schedule)) {
    const definition = planRunUpdate(state, task, schedule, oldTemplate)
    if (definition !== undefined) changed = { ...describeAttemptInFlight(task), ...changed }
    // A run that began as at-most-once has no retry, whatever the new template says.
    const mayBeRetried = task.definition.guarantee === 'AT_LEAST_ONCE'
    if (!isWaiting(task) && !(mayBeRetried && isRuleActive(state, 'retriesTakeTemplate'))) continue
    if (definition === undefined || refuseIfStepsConflict(task, { definition }) !== undefined) {
      if (hasReplacedPayload(task, schedule, oldTemplate))
        changed = { outdatedTask: task.key, ...changed }
      continue
    }
    changeTask(state, task, task.state, (t) => reviseTask(state, t, definition))
    if (isWaiting(task) && isContentInDoubt(task)) changed = { doubtfulTask: task.key, ...changed }
    changed = { ...changed, changedCount: changed.changedCount + 1 }
  }
  return changed
}

function describeAttemptInFlight(task: TaskRecord): Partial<Changed> {
  const { lease } = task
  if (lease === undefined) return {}
  return { inFlightAttempt: lease.attempt, inFlightTask: task.key }
}

/** The unfinished runs that have records, including redriven ones that wait for a slot. */
function listUnfinishedRuns(state: State, schedule: ScheduleRecord): TaskRecord[] {
  const tasks: TaskRecord[] = []
  const { runs, buffer } = lifeOf(schedule)
  const redriven = buffer.filter((run) => run.isRedriven === true).map((run) => run.nominalMs)
  for (const nominalMs of [...runs, ...redriven]) {
    const task = state.tasks.read(occurrenceKey(schedule.key, nominalMs))
    if (task !== undefined && !hasEnded(task)) tasks.push(task)
  }
  return tasks
}

// ------------------------------------------------------------------------------- pauses, removal

export function pauseSchedule(state: State, command: PauseSchedule): Outcome {
  const schedule = state.schedules.read(command.key)
  if (schedule === undefined) return notFound
  const refused = checkWritePreconditions(schedule, command)
  if (refused !== undefined) return refused
  const isKept = command.expectedVersion === 0 && keepsPause(lifeOf(schedule).pause, command)
  const { reason, by, untilMs, requestHash: hash } = command
  if (isKept && isRuleActive(state, 'longerPausesStay')) {
    // Remember the request, or a retry that arrives after a resume would pause the schedule again.
    rememberWithoutChange(state, schedule, hash)
    return ok(schedule.version, true)
  }
  reviseSchedule(state, schedule, hash, (s) => {
    const life = lifeOf(s)
    // Pausing again keeps the start and replaces the end. Its reason applies from now on.
    const atMs = life.pause?.atMs ?? presentMs(state)
    s.paused = true
    s.life = {
      ...life,
      pause: { reason, by, atMs, untilMs, ...keepEarlierReasons(state, life, reason) },
    }
  })
  if (lifeOf(schedule).jittered !== undefined) {
    withdrawJitteredRuns(state, schedule)
    startBufferedRuns(state, schedule)
  }
  return ok(schedule.version)
}

export function resumeSchedule(state: State, command: ResumeSchedule): Outcome {
  const schedule = state.schedules.read(command.key)
  if (schedule === undefined) return notFound
  const refused = checkWritePreconditions(schedule, command)
  if (refused !== undefined || !schedule.paused) {
    // Remember the request, or a retry that arrives after a pause would end that pause.
    if (refused === undefined && isRuleActive(state, 'idleResumesAreRemembered')) {
      rememberWithoutChange(state, schedule, command.requestHash)
    }
    state.listener?.scheduleConsidered(command.key)
    return refused ?? ok(schedule.version, true)
  }
  const { atMs, catchUp, isManual, requestHash: hash } = command
  if (isRuleActive(state, 'jitteredRunsFollowSchedule'))
    resumeJitteredRuns(state, schedule, command)
  reviseSchedule(state, schedule, hash, (s) => {
    const life = lifeOf(s)
    s.paused = false
    s.life = {
      ...life,
      pause: undefined,
      pauses: catchUp ? life.pauses : appendPauseSpan(state, life, atMs),
      ...rememberPause(state, s, atMs),
      ...(isManual ? { failuresForgiven: life.failuresInRow } : {}),
    }
  })
  startBufferedRuns(state, schedule)
  updateScheduleEnd(state, schedule)
  state.listener?.scheduleConsidered(command.key)
  return ok(schedule.version)
}

/** Decides the runs that the ending pause has taken back (SCHEDULE-19). */
function resumeJitteredRuns(state: State, schedule: ScheduleRecord, command: ResumeSchedule): void {
  for (const run of lifeOf(schedule).buffer) {
    const reason = chooseSkipReasonAtResume(schedule, run, command)
    if (reason === 'NONE') continue
    const span = { firstMs: run.nominalMs, lastMs: run.nominalMs, count: 1 }
    leaveBuffer(state, schedule, run.nominalMs)
    skip(state, schedule, { type: 'skip', ...span, reason, isMissed: reason !== 'PAUSED' })
  }
  attributeSkipsToPause(state)
  restartOverlappingRuns(state, schedule)
}

/** Records a request that had nothing to do. The schedule keeps its etag. */
function rememberWithoutChange(state: State, schedule: ScheduleRecord, hash: number): void {
  changeSchedule(state, schedule, (s) => {
    s.requests = withRequest(s.requests, { hash, version: s.version, attempt: 0 })
  })
}

/**
 * Removes a schedule and skips the runs that are buffered or wait for their jitter. Other tasks
 * stay, unless the command cancels them.
 */
export function removeScheduleRecord(state: State, command: RemoveSchedule): Outcome {
  const { key, expectedVersion, cancelsRuns, requestHash: hash, memoryMs } = command
  const before = findRememberedRequest(state, key, hash)
  if (before !== undefined) return rebuildRemovalOutcome(key, before)
  const schedule = state.schedules.read(key)
  if (schedule === undefined) return notFound
  const { version } = schedule
  const refused =
    refuseIfVersionDiffers(schedule, expectedVersion) ?? refuseIfRecreated(schedule, command)
  if (refused !== undefined) {
    state.listener?.scheduleConsidered(key)
    return refused
  }
  if (!cancelsRuns) withdrawJitteredRuns(state, schedule)
  const { buffer } = lifeOf(schedule)
  const runs = listUnfinishedRuns(state, schedule)
  updateScheduleLife(state, schedule, { buffer: [] })
  for (const run of buffer) skipOffer(state, schedule, run, 'SCHEDULE_ENDED')
  const runningTasks = runs
    .filter(({ lease }) => !cancelsRuns || lease !== undefined)
    .map((task) => task.key)
  let changed: Changed = noRuns
  for (const task of cancelsRuns ? runs : []) {
    changed = {
      ...describeAttemptInFlight(task),
      ...changed,
      changedCount: changed.changedCount + 1,
    }
    cancelNow(state, task, { hash: 0, reason: '', end: 'SCHEDULE_DELETED' })
  }
  removeSchedule(state, schedule)
  forgetOutcomes(state, schedule)
  // Start the redriven runs that were waiting for a slot. Without the schedule they would wait
  // forever.
  for (const task of runs.filter(awaitsSlot)) startRedrivenRun(state, task)
  const named = isRuleActive(state, 'removalsRememberRuns') ? runningTasks[0] : undefined
  const { changedCount, inFlightAttempt: attempt = 0, inFlightTask: task = named ?? key } = changed
  rememberRequest(state, { key, task, hash, memoryMs, attempt, cancelled: changedCount })
  // An update can create a missing schedule. So a late retry of any of the schedule's requests
  // could recreate it, however old the schedule is.
  const { requests } = schedule
  rememberCreation(state, { key, createdAtMs: state.atMs, requests }, command.creationMemoryMs)
  return { ...ok(version), ...changed, runningTasks }
}

/**
 * Rebuilds the response that a repeated request got when it first removed the schedule. Only one
 * running task is remembered, which is all that a schedule has unless its runs may overlap.
 */
function rebuildRemovalOutcome(scheduleKey: string, remembered: ReservationRecord): Outcome {
  const { task, attempt = 0, cancelled = 0 } = remembered
  const runningTasks = task === scheduleKey ? [] : [task]
  const changed = { ...ok(0, true), changedCount: cancelled, runningTasks }
  return attempt === 0 ? changed : { ...changed, inFlightAttempt: attempt, inFlightTask: task }
}

// ------------------------------------------------------------------------------------ manual runs

export function triggerSchedule(state: State, command: TriggerSchedule): Outcome {
  const schedule = state.schedules.read(command.key)
  if (schedule === undefined) return notFound
  if ((command.scheduleNumber ?? schedule.number) !== schedule.number) return notFound
  const { version } = schedule
  const { requestHash: hash, expectedVersion, isExact, source, definition } = command
  const life = lifeOf(schedule)
  const previous = hash === 0 ? [] : life.triggers.filter((request) => request.hash === hash)
  if (previous.length > 0) {
    const runs = previous.map(({ nominalMs }) => ({ nominalMs, answer: 'EXISTS' as const }))
    return { ...ok(version, true), runs }
  }
  const refused = refuseIfVersionDiffers(schedule, expectedVersion)
  if (refused !== undefined) return refused
  if (definition !== undefined) assertDefinition(definition)
  const overlap = command.overlap ?? life.policy.overlap
  const runs: { nominalMs: number; answer: RunAnswer }[] = []
  const succeeded = readSucceededTimes(state, schedule)
  for (const { nominalMs: wantedMs, fireAtMs, listedTimes } of command.runs) {
    const nominalMs = isExact ? wantedMs : findFreeNominalTime(state, schedule, wantedMs, succeeded)
    const offer = { nominalMs, fireAtMs, source, overlap, definition, listedTimes }
    // A backfill's plan leaves successes out, but one may have come since it was made (OUTCOME-7).
    const answer = succeeded.has(nominalMs) ? 'EXISTS' : offerRun(state, schedule, offer)
    processEndedTasks(state)
    runs.push({ nominalMs, answer })
    if (answer === 'NO_ROOM') break
  }
  if (hash !== 0) {
    const made = runs.map(({ nominalMs }) => ({ hash, nominalMs }))
    const triggers = [...lifeOf(schedule).triggers, ...made].slice(-limits.idempotencyRecordsMax)
    updateScheduleLife(state, schedule, { triggers })
  }
  updateScheduleEnd(state, schedule)
  return { ...ok(version), runs }
}

/** The first millisecond from `fromMs` on that no other run uses as its nominal time. */
function findFreeNominalTime(
  state: State,
  schedule: ScheduleRecord,
  fromMs: number,
  succeeded: ReadonlySet<number>,
): number {
  const { buffer } = lifeOf(schedule)
  for (let tries = 0; tries < limits.nominalTriesMax; tries += 1) {
    const nominalMs = fromMs + tries
    const isTaken = succeeded.has(nominalMs) || buffer.some((run) => run.nominalMs === nominalMs)
    const key = occurrenceKey(schedule.key, nominalMs)
    if (!isTaken && state.tasks.read(key) === undefined) return nominalMs
  }
  return fromMs
}

function checkWritePreconditions(
  schedule: ScheduleRecord,
  command: ConditionalWrite,
): Outcome | undefined {
  const { requestHash, expectedVersion } = command
  return (
    findPreviousOutcome(schedule, requestHash) ?? refuseIfVersionDiffers(schedule, expectedVersion)
  )
}

/** Refuses a command that was planned for an earlier schedule with the same id. */
function refuseIfRecreated(
  { number, version }: ScheduleRecord,
  { expectedNumber = number }: DefineSchedule | RemoveSchedule,
): Outcome | undefined {
  return expectedNumber === number ? undefined : { ok: false, code: 'VERSION_MISMATCH', version }
}
