// If this breaks: some order of pauses, resumptions, manual runs, backfills, changes, outages and
// crashes makes the service tell other occurrences than its documentation says.
// The real services, operations, leader's scheduler, machine and LevelDB on virtual time, against
// the naive model of a schedule. PLAN_CASES=200 runs longer, PLAN_SEED=n other ones.
// Run: core

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { timestampMs, toDuration } from '#engine/kernel/wire-time'
import { ScheduleModel } from '#engine/scheduler/testing/schedule-model'
import { until } from '#engine/testing/solo-group'
import { occurrenceKey, type OverlapPolicy, type SchedulePolicy } from '#machine'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { at, type Page } from '../testing/schedule-requests.ts'

const cases = Number(process.env['PLAN_CASES'] ?? 8)
const firstSeed = Number(process.env['PLAN_SEED'] ?? 1)
const actionsPerCase = 50
const scheduleId = 's'
const overlaps: readonly OverlapPolicy[] = [
  ...(['SKIP', 'BUFFER_ONE', 'BUFFER_ALL'] as const),
  ...(['CANCEL_OTHER', 'TERMINATE_OTHER', 'ALLOW_ALL'] as const),
]

interface World {
  readonly prng: Prng
  readonly model: ScheduleModel
  fixture: ScheduleFixture
}

const dayMs = 86_400_000
const everyMsOf = (prng: Prng): number => prng.pick([20_000, 60_000, 900_000])

function policyOf(prng: Prng): SchedulePolicy {
  return {
    overlap: prng.pick(overlaps),
    concurrentRunsMax: prng.pick([1, 1, 2, 3]),
    bufferMax: prng.pick([1, 3, 50]),
    catchup: prng.pick(['SKIP', 'ONCE', 'ALL']),
    catchupWindowMs: prng.pick([60_000, 3_600_000, dayMs]),
    catchupRunsMax: prng.pick([1, 4, 30]),
    graceMs: prng.pick([1_000, 20_000, 60_000]),
    runsMax: prng.pick([0, 0, 0, 20]),
    pauseAfterFailures: prng.pick([0, 0, 1, 3]),
    resumeAfterMs: prng.pick([0, 30_000, 600_000]),
    deleteAfterMs: undefined,
    followsRuns: false,
    callbacks: [],
  }
}

/** As a client says it. */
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
    retention: { maxAge: toDuration(366 * dayMs) },
  }
}

type Action = (world: World) => Promise<unknown>

const actions: readonly (readonly [weight: number, name: string, act: Action])[] = [
  [2, 'pause', pause],
  [2, 'resume', resume],
  [3, 'trigger', trigger],
  [1, 'change', change],
  [1, 'describe', describeIt],
  [1, 'backfill', backfill],
  [8, 'end a run', end],
  [2, 'restart', restart],
  [9, 'pass', pass],
]

async function pause({ prng, model, fixture }: World): Promise<void> {
  const { nowMs } = fixture
  const untilMs = prng.pick([0, nowMs + 50_000])
  const until = untilMs === 0 ? null : at(untilMs)
  await fixture.schedules('PauseSchedule', { scheduleId, until })
  model.pause(nowMs, untilMs)
}

async function resume({ prng, model, fixture }: World): Promise<void> {
  const catchUp = prng.chance({ numerator: 1, denominator: 2 })
  await fixture.schedules('ResumeSchedule', { scheduleId, catchUp })
  model.resume(fixture.nowMs, { catchUp, isManual: true })
}

/** Beside the times of the schedule, so that none of them is taken. */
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

/** What is no matter of times changes none. */
async function describeIt({ prng, model, fixture }: World): Promise<void> {
  const schedule = { scheduleId, description: `d${prng.range(0, 9)}` }
  await fixture.schedules('UpdateSchedule', { schedule })
  model.redefine(model.policy, model.everyMs, fixture.nowMs, true)
}

async function backfill({ prng, model, fixture }: World): Promise<void> {
  const untilMs = fixture.nowMs - prng.pick([0, 100_000, 5_000_000])
  const fromMs = untilMs - model.everyMs * prng.range(1, 12)
  const request = {
    scheduleId,
    startTime: at(fromMs),
    endTime: at(untilMs),
    maxPerSecond: 1_000,
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
  }
  type Answer = { readonly operation: { readonly operationId: string } }
  const asked = fixture.schedules<Answer>('BackfillSchedule', request)
  fixture.operate()
  const { operationId } = (await asked).operation
  await until(() => {
    fixture.operate()
    return fixture.operation(operationId)?.state === 'OPERATION_STATE_SUCCEEDED'
  })
  model.backfill(fromMs, untilMs)
}

/** A run is granted, or comes to its end. */
async function end({ prng, model, fixture }: World): Promise<void> {
  if (model.runs.length === 0) return
  const run = prng.pick(model.runs)
  const id = idOf(run.nominalMs)
  if (!run.isLeased) {
    await fixture.run(id)
    run.isLeased = true
    return
  }
  const succeeds = prng.chance({ numerator: 1, denominator: 2 })
  await fixture.end(id, succeeds ? 'SUCCEEDED' : 'FAILED_RETRYABLE')
  model.end(run, succeeds ? 'COMPLETED' : run.isReplaced ? 'CANCELLED' : 'FAILED', fixture.nowMs)
}

const idOf = (nominalMs: number): string => occurrenceKey(scheduleId, nominalMs)

async function restart(world: World): Promise<void> {
  const flush = world.prng.chance({ numerator: 1, denominator: 3 })
  world.fixture = await world.fixture.restart({ flush })
}

async function pass({ prng, fixture }: World): Promise<void> {
  await fixture.pass(prng.pick([1, 900, 5_000, 30_000, 61_000, 400_000, 4_000_000]))
}

// ------------------------------------------------------------------------------------ comparisons

async function compare({ prng, model, fixture }: World): Promise<void> {
  const expected = model.occurrences(fixture.nowMs)
  const pageSize = expected.length < 50 ? prng.pick([1, 3, 20]) : prng.pick([100, 1_000])
  const told = await listed(fixture, { pageSize })
  assert.deepEqual(told, expected)
  const type = model.isExhausted
    ? 'COMPLETED'
    : model.pausedAtMs === undefined
      ? 'ACTIVE'
      : 'PAUSED'
  interface Told {
    readonly schedule: {
      readonly state: string
      readonly nextRunTime: Parameters<typeof timestampMs>[0]
      readonly stats: { readonly runningCount: number }
    }
  }
  const { schedule } = await fixture.schedules<Told>('GetSchedule', { scheduleId })
  assert.equal(schedule.state, `SCHEDULE_STATE_${type}`)
  const any = expected[prng.range(0, Math.max(1, expected.length))]
  if (any === undefined) return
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
): Promise<[number, string][]> {
  const told: [number, string][] = []
  let pageToken = ''
  do {
    const request = { scheduleId, pageToken, ...paging }
    const page = await fixture.schedules<Page>('ListOccurrences', request)
    for (const { nominalTime, state, skipReason } of page.tasks) {
      const short = state.replace('TASK_STATE_', '')
      const isOver = ['COMPLETED', 'FAILED', 'CANCELLED'].includes(short)
      const reason = skipReason.replace('SKIP_REASON_', '')
      const fate = short === 'SKIPPED' ? `SKIPPED ${reason}` : isOver ? short : 'RUNS'
      told.push([timestampMs(nominalTime) ?? 0, fate])
    }
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  return told.toReversed()
}

async function play(t: TestContext, seed: number): Promise<void> {
  const fixture = await ScheduleFixture.start(t)
  const prng = createPrng(seed)
  const [policy, everyMs] = [policyOf(prng), everyMsOf(prng)]
  await fixture.schedules('CreateSchedule', { schedule: definitionOf(policy, everyMs) })
  const world: World = { prng, model: new ScheduleModel(policy, everyMs, fixture.nowMs), fixture }
  const names = actions.flatMap(([weight, name, act]) =>
    Array.from({ length: weight }, () => ({ name, act })),
  )
  const done: string[] = []
  try {
    for (let i = 0; i < actionsPerCase; i += 1) {
      const { name, act } = prng.pick(names)
      done.push(`${name} at ${new Date(world.fixture.nowMs).toISOString().slice(8, 23)}`)
      await act(world)
      await world.fixture.lead()
      world.model.settle(world.fixture.nowMs)
      await compare(world)
    }
  } catch (error) {
    throw new Error(`PLAN_SEED=${seed}, after ${done.slice(-12).join(', ')}`, { cause: error })
  }
}

for (let seed = firstSeed; seed < firstSeed + cases; seed += 1) {
  test(`a schedule is what the model says, seed ${seed}`, (t) => play(t, seed))
}
