// Compares schedules with a naive model through random calls, outages and crashes. A failure means
// that a schedule's runs contradict the manual. The services, bulk operations, leader's planning,
// state machine and LevelDB are real and run on virtual time.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import type { OperationMessage } from '#engine/catalog/operation-record'
import { timestampMs, toDuration } from '#engine/kernel/wire-time'
import { ScheduleModel } from '#engine/leader/testing/schedule-model'
import { until } from '#engine/testing/solo-raft-group'
import type { OverlapPolicy, SchedulePolicy } from '#machine'
import { listSeeds } from '#seeds'
import { playCalendarRepairs } from '../testing/random-calendar-repairs.ts'
import { type Action, runActions, type World as RunWorld } from '../testing/random-run-actions.ts'
import { playTimeChanges } from '../testing/random-time-changes.ts'
import { runId, runOperation, startAtLevel, tryLease } from '../testing/run-actions.ts'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { at, type Page } from '../testing/schedule-requests.ts'

const actionsPerCase = 80
const scheduleId = 's'
const overlaps: readonly OverlapPolicy[] = [
  ...(['SKIP', 'BUFFER_ONE', 'BUFFER_ALL'] as const),
  ...(['CANCEL_OTHER', 'TERMINATE_OTHER', 'ALLOW_ALL'] as const),
]

interface World extends RunWorld {
  /**
   * The backfilled times. They may be inside a skipped range, which reappears once their own record
   * is deleted.
   */
  readonly backfilled: Set<number>
  /** The times whose runs have completed. They stay listed after their records are gone. */
  readonly completed: Set<number>
}

/** Completed and failed runs are removed after this time. */
const retentionMs = 5_000_000

const dayMs = 86_400_000
const everyMsOf = (prng: Prng): number => prng.pick([20_000, 60_000, 900_000])

function policyOf(prng: Prng): SchedulePolicy {
  return {
    // Most schedules have the default policy.
    overlap: prng.pick([...overlaps, 'SKIP', 'SKIP', 'SKIP'] as const),
    concurrentRunsMax: prng.pick([1, 1, 2, 3]),
    bufferMax: prng.pick([1, 3, 50]),
    catchup: prng.pick(['SKIP', 'ONCE', 'ALL']),
    catchupWindowMs: prng.pick([60_000, 3_600_000, dayMs]),
    catchupRunsMax: prng.pick([1, 4, 30]),
    graceMs: prng.pick([1_000, 20_000, 60_000]),
    runsMax: prng.pick([0, 0, 0, 0, 5, 20]),
    pauseAfterFailures: prng.pick([0, 0, 1, 3]),
    resumeAfterMs: prng.pick([0, 30_000, 600_000]),
    deleteAfterMs: undefined,
    followsRuns: false,
    callbacks: [],
  }
}

/** Builds the schedule as a client would send it. */
function definitionOf(policy: SchedulePolicy, everyMs: number): object {
  return {
    scheduleId,
    spec: { intervals: [{ every: toDuration(everyMs) }] },
    taskTemplate: {
      target: { worker: {} },
      attemptTimeout: toDuration(dayMs),
      retryPolicy: { maxAttempts: 1 },
    },
    overlapPolicy: `OVERLAP_POLICY_${policy.overlap}`,
    maxConcurrentRuns: policy.concurrentRunsMax,
    bufferLimit: policy.bufferMax,
    catchup: {
      mode: `CATCHUP_MODE_${policy.catchup}`,
      window: toDuration(policy.catchupWindowMs),
      maxCatchupRuns: policy.catchupRunsMax,
      misfireGrace: toDuration(policy.graceMs),
    },
    maxRuns: policy.runsMax,
    pausePolicy: {
      afterConsecutiveFailures: policy.pauseAfterFailures,
      resumeAfter: policy.resumeAfterMs === 0 ? null : toDuration(policy.resumeAfterMs),
    },
    retention: {
      maxAge: toDuration(366 * dayMs),
      byState: ['TASK_STATE_COMPLETED', 'TASK_STATE_FAILED'].map((state) => ({
        state,
        maxAge: toDuration(retentionMs),
      })),
    },
  }
}

const actions: readonly (Action | readonly [number, (world: World) => Promise<void>])[] = [
  ...runActions,
  [2, pause],
  [3, resume],
  [6, trigger],
  [2, change],
  [1, describeIt],
  [3, backfill],
  [2, restart],
  [12, pass],
]

/** The full mix hardly ever lets an occurrence meet a run that a repair has delayed. */
const repairActions: typeof actions = [
  ...runActions.filter(([, { name }]) => ['advanceRun', 'failRuns', 'redrive'].includes(name)),
  [15, passPeriod],
]

/** Nor does it often fill a buffer with both regular and backfilled runs. */
const backfillActions: typeof actions = [...repairActions, [3, backfill], [1, pause], [2, resume]]

/** The same actions under the default policy let occurrences overtake backfilled runs. */
const overtakingActions: typeof actions = [...backfillActions]

/** The full mix rarely resumes a schedule after the backfilled runs of its pause were removed. */
const pauseActions: typeof actions = [
  ...runActions.filter(([, { name }]) => ['advanceRun', 'failRuns', 'cancel'].includes(name)),
  [6, backfillPause],
  [6, deleteEndedRuns],
  [3, resume],
  [6, passPeriod],
]

async function backfillPause(world: World): Promise<void> {
  const { model, fixture, backfilled } = world
  await fixture.schedules('PauseSchedule', { scheduleId })
  model.pause(fixture.nowMs, 0)
  const fromMs = fixture.nowMs + 1
  await passTime(world, 2 * model.everyMs + 1)
  const range = { startTime: at(fromMs), endTime: at(fixture.nowMs) }
  const request = { scheduleId, ...range, maxPerSecond: 1_000 }
  for (const timeMs of model.backfill(fromMs, fixture.nowMs, 'BUFFER_ALL').times) {
    backfilled.add(timeMs)
  }
  await runOperation(fixture, 'ScheduleService/BackfillSchedule', request)
}

async function deleteEndedRuns({ model, fixture }: World): Promise<void> {
  for (const nominalMs of [...model.ends.keys()]) {
    await fixture.ask('TaskService/DeleteTask', { taskId: runId(nominalMs) })
    model.forget(nominalMs)
  }
}

async function pause({ prng, model, fixture }: World): Promise<void> {
  const { nowMs } = fixture
  const untilMs = prng.pick([0, nowMs + 50_000])
  await fixture.schedules('PauseSchedule', {
    scheduleId,
    until: untilMs === 0 ? null : at(untilMs),
  })
  model.pause(nowMs, untilMs)
}

async function resume({ prng, model, fixture }: World): Promise<void> {
  const catchUp = prng.chance({ numerator: 1, denominator: 2 })
  await fixture.schedules('ResumeSchedule', { scheduleId, catchUp })
  model.resume(fixture.nowMs, { catchUp, isManual: true })
}

/** Triggers a manual run at a time that does not collide with a regular occurrence. */
async function trigger({ prng, model, fixture }: World): Promise<void> {
  const overlap = prng.pick(overlaps)
  const nominalMs = fixture.nowMs - (fixture.nowMs % 10_000) - prng.pick([1, 2, 998])
  const request = { scheduleId, overlapPolicy: `OVERLAP_POLICY_${overlap}` }
  const asked = fixture.schedules('TriggerSchedule', { ...request, nominalTime: at(nominalMs) })
  const isThere = model.occurrences(0).some(([timeMs]) => timeMs === nominalMs)
  if (isThere) await assert.rejects(asked, { code: 'TASK_EXISTS' })
  else await asked
  model.offer(nominalMs, overlap, false)
}

async function change({ prng, model, fixture }: World): Promise<void> {
  const [policy, everyMs] = [policyOf(prng), everyMsOf(prng)]
  const paths = ['spec', 'overlap_policy', 'max_concurrent_runs', 'buffer_limit', 'catchup']
  const updateMask = { paths: [...paths, 'max_runs', 'pause_policy'] }
  const schedule = definitionOf(policy, everyMs)
  await fixture.schedules('UpdateSchedule', { schedule, updateMask })
  model.redefine(policy, everyMs, fixture.nowMs, everyMs === model.everyMs)
}

/** Updates only the description, which must not affect any run time. */
async function describeIt({ prng, model, fixture }: World): Promise<void> {
  const schedule = { scheduleId, description: `d${prng.range(0, 9)}` }
  await fixture.schedules('UpdateSchedule', {
    schedule,
    updatePendingTasks: prng.pick([true, false]),
  })
  model.redefine(model.policy, model.everyMs, fixture.nowMs, true)
}

async function backfill({ prng, model, fixture, backfilled }: World): Promise<void> {
  const overlap = prng.pick([...overlaps, 'BUFFER_ALL'] as const)
  const untilMs = fixture.nowMs - prng.pick([0, 100_000, 5_000_000])
  const fromMs = untilMs - model.everyMs * prng.range(1, 12)
  const request = {
    scheduleId,
    startTime: at(fromMs),
    endTime: at(untilMs),
    maxPerSecond: 1_000,
    overlapPolicy: `OVERLAP_POLICY_${overlap}`,
    // The schedule may have had other times then.
    force: true,
  }
  const { times, waits } = model.backfill(fromMs, untilMs, overlap)
  for (const timeMs of times) backfilled.add(timeMs)
  if (waits) await cancelWhileWaiting(fixture, request, times.length)
  else await runOperation(fixture, 'ScheduleService/BackfillSchedule', request)
}

/** The model cannot say when a waiting backfill goes on, so it is cancelled after one page. */
async function cancelWhileWaiting(
  fixture: ScheduleFixture,
  request: object,
  count: number,
): Promise<void> {
  type Answer = { readonly operation: OperationMessage }
  const { replica } = fixture.shard
  const { operationId } = (await fixture.schedules<Answer>('BackfillSchedule', request)).operation
  const indexBefore = replica.appliedIndex
  fixture.operate()
  await until(() => replica.appliedIndex > indexBefore)
  const { operation } = await fixture.ask<Answer>('OperationService/CancelOperation', {
    operationId,
  })
  const { state, succeededCount, failedCount } = operation
  assert.deepEqual(
    [state, succeededCount, failedCount],
    ['OPERATION_STATE_CANCELLED', `${count}`, '0'],
  )
}

async function restart(world: World): Promise<void> {
  const flush = world.prng.chance({ numerator: 1, denominator: 3 })
  world.fixture = await world.fixture.restart({ flush })
}

function pass(world: World): Promise<void> {
  return passTime(world, world.prng.pick([1, 900, 5_000, 30_000, 61_000, 400_000, 4_000_000]))
}

function passPeriod(world: World): Promise<void> {
  return passTime(world, world.model.everyMs)
}

async function passTime({ model, fixture }: World, durationMs: number): Promise<void> {
  await fixture.pass(durationMs)
  for (const [nominalMs, { atMs }] of model.ends) {
    const isRemoved = ['COMPLETED', 'FAILED'].includes(model.outcomes.get(nominalMs) ?? '')
    if (isRemoved && atMs + retentionMs <= fixture.nowMs) model.forget(nominalMs)
  }
}

/** Every case ends with this. No run may be left waiting for the schedule. */
async function deleteSchedule({ prng, model, fixture }: World): Promise<void> {
  const cancelTasks = prng.pick([true, false])
  await fixture.schedules('DeleteSchedule', { scheduleId, cancelTasks })
  const redriven = model.buffer.filter(({ kind }) => kind === 'REDRIVEN')
  const times = [...model.runs.slice(0, 3), ...redriven].map(({ nominalMs }) => nominalMs)
  model.remove(cancelTasks)
  for (const timeMs of times) {
    assert.equal(await tryLease(fixture, runId(timeMs)), model.listUnleased().includes(timeMs))
  }
}

// ------------------------------------------------------------------------------------ comparisons

async function compare({ prng, model, fixture, backfilled, completed }: World): Promise<void> {
  const isCertain = ([timeMs, fate]: [number, string]): boolean =>
    !backfilled.has(timeMs) || !fate.startsWith('SKIPPED')
  const expected = model.occurrences(fixture.nowMs).filter(isCertain)
  const pageSize = expected.length < 50 ? prng.pick([1, 3, 20]) : prng.pick([100, 1_000])
  const { told, remembered, knownFromMs } = await listed(fixture, { pageSize })
  // A remembered run stays in sight if a repeat of its time is skipped, which the model ignores.
  const isStored = ([timeMs]: [number, string]): boolean => !remembered.has(timeMs)
  assert.deepEqual(told.filter(isCertain), expected.filter(isStored))
  for (const [timeMs, fate] of expected) {
    if (fate === 'COMPLETED') completed.add(timeMs)
    assert.ok(!remembered.has(timeMs) || /^(SKIPPED|CANCELLED|EXPIRED)/.test(fate), `at ${timeMs}`)
  }
  const toldTimes = new Set(told.map(([timeMs]) => timeMs))
  for (const timeMs of completed) {
    if (timeMs < knownFromMs || toldTimes.has(timeMs)) continue
    assert.equal(remembered.get(timeMs), 'COMPLETED', `the success at ${timeMs} is remembered`)
  }
  if (model.buffer.length > 0) {
    const waiting = runId(prng.pick(model.buffer).nominalMs)
    assert.equal(await tryLease(fixture, waiting), false, `${waiting} waits for its turn`)
  }
  const type = model.isExhausted
    ? 'COMPLETED'
    : model.pausedAtMs === undefined
      ? 'ACTIVE'
      : 'PAUSED'
  interface Told {
    readonly schedule: {
      readonly state: string
      readonly runningTaskIds: readonly string[]
      readonly stats: Record<'runningCount' | 'bufferedCount' | 'consecutiveFailures', number>
    }
  }
  const { schedule } = await fixture.schedules<Told>('GetSchedule', { scheduleId })
  assert.equal(schedule.state, `SCHEDULE_STATE_${type}`)
  const { runningCount, bufferedCount, consecutiveFailures } = schedule.stats
  assert.deepEqual(
    [runningCount, bufferedCount, consecutiveFailures],
    [model.runs.length, model.buffer.length, model.failuresInRow],
  )
  const running = model.runs.slice(0, 100).map(({ nominalMs }) => runId(nominalMs))
  assert.deepEqual(schedule.runningTaskIds, running)
  const any = expected[prng.range(0, Math.max(1, expected.length))]
  if (any === undefined || !isStored(any)) return
  const [nominalMs, fate] = any
  type Explained = { readonly explanations: readonly { readonly code: string }[] }
  const asked = { scheduleId, atTime: at(nominalMs) }
  const { explanations } = await fixture.schedules<Explained>('ExplainSchedule', asked)
  const waits = model.buffer.some((run) => run.nominalMs === nominalMs)
  const code = fate.startsWith('SKIPPED ')
    ? fate.slice('SKIPPED '.length)
    : waits
      ? 'WAITING'
      : 'RAN'
  const codes = explanations.map((one) => one.code)
  assert.ok(codes.includes(code), `${fate} is explained by ${codes.join()}`)
}

async function listed(
  fixture: ScheduleFixture,
  paging: { readonly pageSize: number },
): Promise<{ told: [number, string][]; remembered: Map<number, string>; knownFromMs: number }> {
  const told: [number, string][] = []
  const remembered = new Map<number, string>()
  let knownFromMs = 0
  let pageToken = ''
  do {
    const request = { scheduleId, pageToken, ...paging }
    const page = await fixture.schedules<Page>('ListOccurrences', request)
    knownFromMs = Math.max(knownFromMs, timestampMs(page.incompleteBeforeTime) ?? 0)
    for (const { nominalTime, state, skipReason, remembered: isGone } of page.tasks) {
      const short = state.replace('TASK_STATE_', '')
      const isOver = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED'].includes(short)
      const reason = skipReason.replace('SKIP_REASON_', '')
      const fate = short === 'SKIPPED' ? `SKIPPED ${reason}` : isOver ? short : 'RUNS'
      const timeMs = timestampMs(nominalTime) ?? 0
      if (isGone === true) remembered.set(timeMs, fate)
      else told.push([timeMs, fate])
    }
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  return { told: told.toReversed(), remembered, knownFromMs }
}

async function play(t: TestContext, seed: number, mix = actions): Promise<void> {
  const { fixture } = await startAtLevel(t)
  const prng = createPrng(seed)
  const skipping = { overlap: 'SKIP', catchup: 'ONCE', runsMax: 0, pauseAfterFailures: 0 } as const
  const buffering = { overlap: 'BUFFER_ALL', bufferMax: 2, runsMax: 0 } as const
  const catchingUp = {
    ...skipping,
    catchup: 'ALL',
    catchupWindowMs: dayMs,
    catchupRunsMax: 30,
    bufferMax: 50,
  } as const
  const policy = {
    ...policyOf(prng),
    ...(mix === pauseActions && catchingUp),
    ...(mix === repairActions && skipping),
    ...(mix === backfillActions && buffering),
    ...(mix === overtakingActions && { ...skipping, bufferMax: 50 }),
  }
  const everyMs = everyMsOf(prng)
  await fixture.schedules('CreateSchedule', { schedule: definitionOf(policy, everyMs) })
  const model = new ScheduleModel(policy, everyMs, fixture.nowMs)
  model.hasWorkers = true
  const world: World = { prng, model, fixture, backfilled: new Set(), completed: new Set() }
  const weighted = mix.flatMap(([weight, act]) => Array.from({ length: weight }, () => act))
  const done: string[] = []
  try {
    for (let i = 0; i < actionsPerCase; i += 1) {
      const act = prng.pick(weighted)
      done.push(`${act.name} at ${new Date(world.fixture.nowMs).toISOString().slice(8, 23)}`)
      await act(world)
      await world.fixture.lead()
      world.model.settle(world.fixture.nowMs)
      await compare(world)
    }
    world.fixture.shard.replica.due.checkInvariants()
    await deleteSchedule(world)
  } catch (error) {
    throw new Error(`SEED=${seed}, after ${done.slice(-12).join(', ')}`, { cause: error })
  }
}

for (const seed of listSeeds(3)) {
  test(`a schedule is what the model says, seed ${seed}`, (t) => play(t, seed))
  test(`delays by repairs are what the model says, seed ${seed}`, (t) =>
    play(t, seed, repairActions))
  test(`new times repeat or drop no period without a warning, seed ${seed}`, (t) =>
    playTimeChanges(t, seed))
  test(`backfills run each time once, however the calendar changes, seed ${seed}`, (t) =>
    playCalendarRepairs(t, seed))
}

for (const seed of listSeeds(1)) {
  test(`a full buffer with backfilled runs is what the model says, seed ${seed}`, (t) =>
    play(t, seed, backfillActions))
  test(`occurrences overtake backfilled runs as the model says, seed ${seed}`, (t) =>
    play(t, seed, overtakingActions))
  test(`a resume after a backfill is what the model says, seed ${seed}`, (t) =>
    play(t, seed, pauseActions))
}
