// Random actions on a schedule's runs, for model-based tests. Each action is applied both to the
// real service and to a simple model, which the test then compares. A "member" is a child task that
// a run starts and waits for.

import assert from 'node:assert/strict'
import type { Prng } from '#base/prng'
import type { ModelRun, ScheduleModel } from '#engine/leader/testing/schedule-model'
import { expire, readRecord, runId, runOperation, startMember, tryLease } from './run-actions.ts'
import type { ScheduleFixture } from './schedule-fixture.ts'
import { at } from './schedule-requests.ts'

export interface World {
  readonly prng: Prng
  readonly model: ScheduleModel
  fixture: ScheduleFixture
}

export type Action = readonly [weight: number, act: (world: World) => Promise<unknown>]

export const runActions: readonly Action[] = [
  [12, advanceRun],
  [5, failRuns],
  [2, stopHandler],
  [1, expireRun],
  [3, cancel],
  [1, bulkCancel],
  [1, deleteRun],
  [1, bulkDelete],
  [3, redrive],
  [2, bulkRedrive],
  [2, rerun],
  [1, bulkRerun],
  [1, runNow],
  [1, bulkRunNow],
  [1, editRun],
  [2, pauseOrResumeQueue],
]

const scheduleId = 's'

function pickAny<T>(prng: Prng, items: readonly T[]): T | undefined {
  return items.length === 0 ? undefined : prng.pick(items)
}

/** Picks a running, a buffered or any other occurrence that has a task of its own. */
function pickTime({ prng, model }: World): number | undefined {
  const live = [model.runs, model.buffer].map((runs) => runs.map((run) => run.nominalMs))
  return pickAny(prng, prng.pick([...live, [...model.ends.keys()]]))
}

/** Advances a random run by one step: it is leased, starts a member, or ends. */
async function advanceRun(world: World): Promise<void> {
  const { prng, model, fixture } = world
  const run = pickAny(prng, model.runs)
  if (run === undefined) return
  if (!run.isLeased && run.member === undefined) await lease(fixture, run)
  const step = prng.pick(['goes on', 'starts a member', 'succeeds', 'fails'] as const)
  if (step === 'succeeds' || step === 'fails') await finish(world, run, step === 'succeeds')
  if (step !== 'starts a member' || run.member !== undefined) return
  const member = await startMember(fixture, runId(run.nominalMs))
  await fixture.end(runId(run.nominalMs), 'SUCCEEDED')
  model.awaitMember(run, member)
}

async function lease(fixture: ScheduleFixture, run: ModelRun): Promise<void> {
  assert.ok(await tryLease(fixture, runId(run.nominalMs)), 'a run that has a slot can start')
  run.isLeased = true
  run.wasAttempted = true
}

async function finish(world: World, run: ModelRun, succeeds: boolean): Promise<void> {
  const { prng, model, fixture } = world
  // A member inherits the retry policy of its run, but the model knows no retries of members.
  const mayRetry = run.member === undefined && prng.pick([true, false])
  const failure = mayRetry ? 'FAILED_RETRYABLE' : 'FAILED_PERMANENT'
  await fixture.end(run.member ?? runId(run.nominalMs), succeeds ? 'SUCCEEDED' : failure)
  const givesWay = run.isReplaced && failure === 'FAILED_RETRYABLE'
  run.isLeased = false
  // A rerun has given the run a second attempt. It keeps its slot, and is made due again.
  if (!run.isReplaced && readRecord(fixture, runId(run.nominalMs)).state === 'RETRYING') {
    assert.ok(run.isRedriven === true && failure === 'FAILED_RETRYABLE')
    await fixture.ask('TaskService/RunTask', { taskId: runId(run.nominalMs) })
    return
  }
  model.end(run, succeeds ? 'COMPLETED' : givesWay ? 'CANCELLED' : 'FAILED', fixture.nowMs)
}

/** Fails up to two runs in a row, so that there is something to redrive. */
async function failRuns(world: World): Promise<void> {
  for (let count = 0; count < 2; count += 1) {
    const [run] = world.model.runs
    if (run === undefined) return
    if (!run.isLeased && run.member === undefined) await lease(world.fixture, run)
    await finish(world, run, false)
  }
}

async function stopHandler({ prng, model, fixture }: World): Promise<void> {
  const run = pickAny(prng, model.stopping)
  if (run === undefined) return
  await fixture.end(run.member ?? runId(run.nominalMs), 'FAILED_RETRYABLE')
  model.noteStopped(run)
}

async function expireRun({ model, fixture }: World): Promise<void> {
  const run = model.runs.find(({ isLeased, member }) => !isLeased && member === undefined)
  if (run === undefined) return
  await expire(fixture, runId(run.nominalMs))
  model.end(run, 'EXPIRED', fixture.nowMs)
}

async function cancel(world: World): Promise<void> {
  const nominalMs = pickTime(world)
  // Skip a run that has ended with a member. Cancelling it would forbid the redrive of that member,
  // which is a rule of task groups and not of schedules.
  if (nominalMs === undefined || world.model.ends.get(nominalMs)?.run.member !== undefined) return
  const taskId = runId(nominalMs)
  if (world.prng.pick([true, false])) await world.fixture.ask('TaskService/CancelTask', { taskId })
  else await world.fixture.ask('TaskService/BatchCancelTasks', { taskIds: [taskId] })
  world.model.cancelById(nominalMs)
}

/** Selects a few neighbouring occurrences, or one. The times are in the order of their ids. */
function pickRange(world: World): { readonly filter: object; readonly times: number[] } {
  const { prng, model } = world
  const fromMs = pickTime(world) ?? 1
  const untilMs = fromMs + prng.pick([1, 12 * model.everyMs])
  const times = model.occurrences(0).map(([timeMs]) => timeMs)
  return {
    filter: { scheduleId, nominalTime: { from: at(fromMs), until: at(untilMs) } },
    times: times.filter((timeMs) => timeMs >= fromMs && timeMs < untilMs),
  }
}

async function bulkCancel(world: World): Promise<void> {
  const { model, fixture } = world
  const { filter, times } = pickRange(world)
  await runOperation(fixture, 'OperationService/BulkCancelTasks', { filter })
  const buffered = model.buffer.filter((run) => run.kind !== 'REDRIVEN').map((run) => run.nominalMs)
  for (const timeMs of times) if (buffered.includes(timeMs)) model.cancel(timeMs)
  for (const timeMs of times) model.cancel(timeMs)
}

async function deleteRun(world: World): Promise<void> {
  const { prng, model, fixture } = world
  const nominalMs = pickTime(world)
  if (nominalMs === undefined) return
  const force = prng.pick([true, false])
  const asked = fixture.ask('TaskService/DeleteTask', { taskId: runId(nominalMs), force })
  const live = [...model.runs, ...model.buffer].find((run) => run.nominalMs === nominalMs)
  if (live && 'member' in live) await assert.rejects(asked, { code: 'GROUP_REFUSED' })
  else if (live && !force) await assert.rejects(asked, { code: 'TASK_NOT_ENDED' })
  else {
    await asked
    model.cancel(nominalMs)
    model.forget(nominalMs)
  }
}

async function bulkDelete(world: World): Promise<void> {
  const { model, fixture } = world
  const { filter, times } = pickRange(world)
  const fate = world.prng.pick(['COMPLETED', 'FAILED', 'EXPIRED'])
  const request = { filter: { ...filter, states: [`TASK_STATE_${fate}`] } }
  await runOperation(fixture, 'OperationService/BulkDeleteTasks', request)
  for (const timeMs of times) if (model.outcomes.get(timeMs) === fate) model.forget(timeMs)
}

async function redrive({ prng, model, fixture }: World): Promise<void> {
  const run = pickAny(prng, model.listDeadLetters())
  if (run === undefined) return
  await fixture.ask('TaskService/RetryTask', {
    taskId: run.member ?? runId(run.nominalMs),
    force: true,
  })
  if (run.member !== undefined) assert.ok(await tryLease(fixture, run.member))
  model.redrive(run)
}

/** A bulk redrive leaves out the runs that have failed because of a member. */
async function bulkRedrive({ model, fixture }: World): Promise<void> {
  await runOperation(fixture, 'QueueService/RedriveDeadLetters', { filter: { scheduleId } })
  for (const run of model.listDeadLetters()) if (run.member === undefined) model.redrive(run)
}

/** A rerun redrives a failed run. This one also gives it a second attempt. */
async function rerun({ prng, model, fixture }: World): Promise<void> {
  const run = pickAny(prng, model.listDeadLetters())
  if (run === undefined || run.member !== undefined) return
  const taskId = runId(run.nominalMs)
  await fixture.ask('TaskService/RerunTask', {
    taskId,
    retryPolicy: { maxAttempts: 2 },
    force: true,
  })
  model.redrive(run)
}

/** A bulk rerun takes the tasks in the order of their creation. */
async function bulkRerun({ model, fixture }: World): Promise<void> {
  const filter = { scheduleId, states: ['TASK_STATE_FAILED'] }
  const options = { maxPerSecond: 1_000 }
  await runOperation(fixture, 'OperationService/BulkRerunTasks', { filter, options })
  const failed = model.listDeadLetters().filter((run) => run.member === undefined)
  for (const timeMs of [...model.created]) {
    const run = failed.find(({ nominalMs }) => nominalMs === timeMs)
    if (run !== undefined) model.redrive(run)
  }
}

async function runNow({ prng, model, fixture }: World): Promise<void> {
  const nominalMs = pickAny(prng, model.listUnleased())
  if (nominalMs === undefined) return
  await fixture.ask('TaskService/RunTask', { taskId: runId(nominalMs) })
  model.runNow(nominalMs)
}

/** BulkRunTasks does not start runs that wait for other runs, so the model does not change. */
async function bulkRunNow({ fixture }: World): Promise<void> {
  await runOperation(fixture, 'OperationService/BulkRunTasks', { filter: { scheduleId } })
}

/**
 * An edit neither starts a run nor changes its position among the waiting runs, so the model does
 * not change.
 */
async function editRun({ prng, model, fixture }: World): Promise<void> {
  const nominalMs = pickAny(prng, model.listUnleased())
  if (nominalMs === undefined) return
  const taskId = runId(nominalMs)
  await fixture.ask('TaskService/RescheduleTask', { taskId, scheduleTime: at(fixture.nowMs) })
  const task = { taskId, priority: prng.range(1, 9) }
  await fixture.ask('TaskService/UpdateTask', { task, updateMask: { paths: ['priority'] } })
}

async function pauseOrResumeQueue({ model, fixture }: World): Promise<void> {
  model.isHeld = !model.isHeld
  const method = model.isHeld ? 'PauseQueue' : 'ResumeQueue'
  await fixture.ask(`QueueService/${method}`, { queueId: 'default' })
}
