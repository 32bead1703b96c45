// Tests what a schedule remembers of runs whose records are gone. A failure means that support gets a
// wrong answer about a past charge, or that a backfill takes a paid month for a gap.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AttemptResult, StepItem, TriggerSchedule } from '../command.ts'
import { latestLevel } from '../level.ts'
import { limits } from '../limits.ts'
import { hasForgotten, recallTime, type RememberedOutcomes } from '../records/outcome-records.ts'
import type { TaskDefinition } from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import { buildWriteTarget, plain, Shard } from '../testing/family-shard.ts'
import { createPlainSchedule, fireOccurrence } from '../testing/plain-schedule.ts'
import { occurrenceKey } from './occurrence-name.ts'

const key = 'n/s'
const target = buildWriteTarget('s')
const retentionMs = 100_000
const declined = {
  kind: 'WORKER',
  errorType: 'CardDeclined',
  contentType: '',
  truncated: false,
} as const
const idAt = (nominalMs: number): string => occurrenceKey('s', nominalMs)

/** A shard with one schedule, which is created at time 1,000. */
class Billing extends Shard {
  constructor(level = latestLevel, more: Partial<TaskDefinition> = {}) {
    super(level)
    this.create(more)
  }

  get schedule(): ScheduleRecord {
    return this.shell.machine.readSchedule(key) ?? assert.fail('the schedule is gone')
  }

  /** Reads the outcomes from the store, as a replica does after a restart. */
  get remembered(): RememberedOutcomes {
    this.shell.flushAll()
    this.shell.restart()
    return this.shell.machine.readRememberedOutcomes(key) ?? assert.fail('no outcomes are kept')
  }

  create(more: Partial<TaskDefinition> = {}): void {
    const template = { ...plain, retentionMs, ...more }
    const fields = { key, spec: plain.spec, template, nextNominalMs: 2_000, requestHash: 0 }
    this.apply(createPlainSchedule(fields))
  }

  step(items: StepItem[], nominalMs: number): void {
    this.advance(nominalMs)
    const { version: expectedVersion, nextNominalMs: expectedNextMs } = this.schedule
    const times = { nominalMs, fireAtMs: nominalMs, nextNominalMs: nominalMs + 1 }
    const fired = fireOccurrence({ key, expectedVersion, ...times })
    assert.equal(this.apply({ ...fired, step: { ...fired.step, expectedNextMs, items } }), 'ok')
  }

  fire(nominalMs: number, outcome?: AttemptResult['outcome']): void {
    this.step([{ type: 'run', nominalMs, fireAtMs: nominalMs, source: 'SCHEDULE' }], nominalMs)
    if (outcome !== undefined) this.run(idAt(nominalMs), outcome)
  }

  skip(firstMs: number, lastMs: number, times?: Uint8Array): void {
    const range = { firstMs, lastMs, count: lastMs - firstMs + 1, times }
    this.step([{ type: 'skip', ...range, reason: 'PAUSED', isMissed: false }], lastMs)
  }

  /** Runs a past time that has no record. */
  repeat(
    nominalMs: number,
    outcome: AttemptResult['outcome'],
    source: 'MANUAL' | 'BACKFILL' = 'MANUAL',
  ): void {
    this.trigger(nominalMs, { source })
    this.run(idAt(nominalMs), outcome)
  }

  trigger(nominalMs: number, more: Partial<TriggerSchedule>): void {
    const runs = [{ nominalMs, fireAtMs: 1 }]
    this.apply({
      type: 'TriggerSchedule',
      ...target,
      source: 'MANUAL',
      runs,
      isExact: true,
      ...more,
    })
  }

  copy(id: string, copyId: string): void {
    const { key: original, number, version } = this.task(id)
    const source = { key: original, number, version, isBulk: false, unlinkedKeys: [] }
    this.apply({ type: 'CreateTask', ...buildWriteTarget(copyId), definition: plain, source })
  }

  delete(id: string): void {
    assert.equal(
      this.apply({ type: 'DeleteTask', ...buildWriteTarget(id), force: true, memoryMs: 0 }),
      'ok',
    )
  }

  deleteSchedule(): void {
    this.apply({ type: 'RemoveSchedule', ...target, cancelsRuns: false, memoryMs: 0 })
  }

  outlastRetention(): void {
    const untilMs = this.shell.machine.clockMs + retentionMs
    do this.advance(untilMs)
    while (this.shell.machine.taskCount > this.#countCopies())
  }

  #countCopies(): number {
    this.shell.flushAll()
    return this.shell.records.tasks().filter(({ origin }) => origin?.run === undefined).length
  }

  recall(...times: number[]): string[] {
    const { remembered } = this
    return times.map((nominalMs) => {
      const found = recallTime(remembered, nominalMs)
      if (found.type === 'OUTCOME') return found.outcome.state
      return found.type === 'UNKNOWN' ? found.reason : found.type
    })
  }
}

test('a run leaves its outcome when its record is removed, and no message (OUTCOME-3)', () => {
  const shard = new Billing()
  shard.fire(2_000)
  shard.run(idAt(2_000), 'FAILED_PERMANENT', { status: 402, error: 'card 4242', details: declined })
  shard.fire(3_000, 'SUCCEEDED')
  shard.fire(4_000)
  assert.deepEqual(shard.remembered.outcomes, [])
  shard.delete(idAt(4_000))
  shard.delete(idAt(2_000))
  shard.outlastRetention()
  assert.deepEqual(shard.remembered.outcomes[0], {
    nominalMs: 2_000,
    state: 'FAILED',
    endReason: 'PERMANENT_ERROR',
    endedAtMs: 2_000,
    source: 'SCHEDULE',
    attemptCount: 1,
    error: { kind: 'WORKER', status: 402, type: 'CardDeclined' },
  })
  const answers = shard.recall(999, 2_500, 3_000, 4_000)
  assert.deepEqual(answers, ['BEFORE_CREATION', 'NOTHING', 'COMPLETED', 'CANCELLED'])
  assert.equal(hasForgotten(shard.remembered), false)
})

test('a run counts as passed over only if it expired before any attempt', () => {
  const shard = new Billing(latestLevel, { startDeadlineMs: 10 })
  shard.fire(2_000)
  shard.fire(3_000, 'FAILED_PERMANENT')
  shard.apply({ type: 'ExpireTasks', keys: [`n/${idAt(2_000)}`] })
  shard.outlastRetention()
  const told = shard.remembered.outcomes.map(({ state, isPassedOver }) => [state, isPassedOver])
  assert.deepEqual(told, [
    ['EXPIRED', true],
    ['FAILED', undefined],
  ])
})

test("a removal leaves the schedule's record alone, and nothing stays in memory", () => {
  const shard = new Billing()
  shard.fire(2_000, 'SUCCEEDED')
  shard.shell.flushAll()
  shard.delete(idAt(2_000))
  const { machine } = shard.shell
  assert.deepEqual(
    machine.takeChanges().changes.map(({ type }) => type),
    ['task', 'outcomes'],
  )
  machine.changesWritten()
  assert.equal(machine.ahead.isInMemory('outcomes', key), false)
})

test('a skip keeps the reason of its pause, also after a later pause', () => {
  const shard = new Billing()
  for (const [reason, atMs] of [
    ['dunning', 3_000],
    ['x'.repeat(100), 5_000],
  ] as const) {
    shard.apply({ type: 'PauseSchedule', ...target, reason, by: 'ada', untilMs: 0 })
    shard.advance(atMs)
    shard.apply({ type: 'ResumeSchedule', ...target, atMs, catchUp: false, isManual: true })
  }
  shard.skip(2_000, 2_000)
  shard.skip(4_000, 4_099)
  shard.outlastRetention()
  const reasons = shard.remembered.outcomes.map(({ pauseReason }) => pauseReason)
  assert.deepEqual(reasons, ['dunning', 'x'.repeat(limits.outcomeTextCharsMax)])
})

test('a backfill updates one time of a range, which counts as one outcome', () => {
  const shard = new Billing()
  shard.skip(2_000, 2_999)
  shard.outlastRetention()
  for (const nominalMs of [2_500, 2_999]) shard.repeat(nominalMs, 'SUCCEEDED', 'BACKFILL')
  shard.outlastRetention()
  const answers = shard.recall(1_999, 2_000, 2_500, 2_998, 2_999, 3_000)
  assert.deepEqual(answers, [
    'NOTHING',
    'IN_RANGE',
    'COMPLETED',
    'IN_RANGE',
    'COMPLETED',
    'NOTHING',
  ])
  assert.equal(shard.remembered.outcomes.length, 3)
})

test('a success prevails over later ends of its time, and an attempt over a skip (OUTCOME-2)', () => {
  const shard = new Billing()
  shard.fire(2_000, 'SUCCEEDED')
  shard.outlastRetention()
  for (const nominalMs of [2_000, 3_000, 4_000]) shard.fire(nominalMs, 'FAILED_PERMANENT')
  shard.outlastRetention()
  shard.repeat(3_000, 'SUCCEEDED')
  shard.skip(4_000, 4_000)
  shard.outlastRetention()
  assert.deepEqual(shard.recall(2_000, 3_000, 4_000), ['COMPLETED', 'COMPLETED', 'FAILED'])
})

test('a schedule does not run or skip a time that has run early (OUTCOME-5)', () => {
  const shard = new Billing()
  shard.advance(5_000)
  for (const nominalMs of [4_000, 2_000]) shard.repeat(nominalMs, 'SUCCEEDED', 'BACKFILL')
  shard.repeat(3_000, 'FAILED_PERMANENT', 'BACKFILL')
  shard.outlastRetention()
  shard.skip(2_000, 2_000)
  for (const nominalMs of [3_000, 4_000]) shard.fire(nominalMs)
  assert.equal(shard.shell.machine.taskCount, 0)
  const { lastNominalMs, life } = shard.schedule
  assert.deepEqual([lastNominalMs, life?.lastEarlyRunMs], [4_000, undefined])
})

test('a catch-up leaves out a time that ran early before the upgrade (OUTCOME-5)', () => {
  const shard = new Billing(16)
  shard.advance(5_000)
  shard.repeat(2_000, 'SUCCEEDED', 'BACKFILL')
  shard.apply({ type: 'RaiseLevel', level: 17 })
  shard.outlastRetention()
  shard.step([{ type: 'run', nominalMs: 2_000, fireAtMs: 2_000, source: 'CATCHUP' }], 2_000)
  assert.equal(shard.shell.machine.taskCount, 0)
})

test('a catch-up of a year does not reach the times that may have run before the upgrade (OUTCOME-8)', () => {
  const dayMs = 86_400_000
  const listRunDays = (catchupWindowMs: number, isBackfilled: boolean, days: number[]) => {
    const shard = new Shard(16)
    const fields = { key, spec: plain.spec, template: plain, nextNominalMs: dayMs, requestHash: 0 }
    const created = createPlainSchedule(fields)
    const policy = { ...created.policy, catchup: 'ALL', catchupWindowMs } as const
    shard.apply({ ...created, policy })
    shard.advance(4 * dayMs)
    if (isBackfilled) {
      const runs = [{ nominalMs: dayMs, fireAtMs: 1 }]
      shard.apply({ type: 'TriggerSchedule', ...target, source: 'BACKFILL', runs, isExact: true })
      shard.run(idAt(dayMs))
      shard.apply({
        type: 'DeleteTask',
        ...buildWriteTarget(idAt(dayMs)),
        force: true,
        memoryMs: 0,
      })
    }
    shard.apply({ type: 'RaiseLevel', level: 17 })
    const times = { nominalMs: 4 * dayMs, fireAtMs: 4 * dayMs, nextNominalMs: 5 * dayMs }
    const fired = fireOccurrence({ key, expectedVersion: 1, ...times })
    const items = days.map(
      (day): StepItem => ({ type: 'run', nominalMs: day * dayMs, fireAtMs: 1, source: 'CATCHUP' }),
    )
    shard.apply({ ...fired, step: { ...fired.step, expectedNextMs: dayMs, items } })
    const stateOf = (day: number) => shard.shell.machine.readTask(`n/${idAt(day * dayMs)}`)?.state
    const unrecorded = days.filter((day) => stateOf(day) === undefined)
    assert.deepEqual(unrecorded, isBackfilled && days.includes(1) ? [1] : [], 'only the success')
    return days.filter((day) => !unrecorded.includes(day) && stateOf(day) !== 'SKIPPED')
  }
  const defaultMs = 366 * dayMs - 3_600_000
  assert.deepEqual(listRunDays(defaultMs, true, [1.5, 2]), [2])
  assert.deepEqual(listRunDays(366 * dayMs, true, [1.5, 2]), [1.5, 2], 'a named window is obeyed')
  assert.deepEqual(listRunDays(defaultMs, true, [1]), [], 'the last success is left out')
  assert.deepEqual(listRunDays(defaultMs, true, [1, 2, 3.25, 3.5]), [3.25, 3.5])
  assert.deepEqual(listRunDays(defaultMs, false, [1, 2]), [1, 2])
  assert.deepEqual(listRunDays(7 * dayMs, true, [2, 2.5]), [2, 2.5])
})

test('neither a trigger nor a backfill takes the time of a success (OUTCOME-7)', () => {
  const shard = new Billing()
  for (const nominalMs of [2_000, 3_000]) shard.fire(nominalMs, 'SUCCEEDED')
  shard.outlastRetention()
  for (const source of ['MANUAL', 'BACKFILL'] as const) shard.trigger(2_000, { source })
  assert.equal(shard.shell.machine.taskCount, 0)
  shard.trigger(2_000, { isExact: false })
  assert.deepEqual(shard.schedule.life?.runs, [2_001])
})

test('a pause that often changes its reason forgets the oldest, and invents none', () => {
  const shard = new Billing()
  const times = Array.from({ length: limits.pauseReasonsKeptMax + 2 }, (_, at) => 2_000 + at * 10)
  for (const nominalMs of times) {
    shard.apply({ type: 'PauseSchedule', ...target, reason: `r${nominalMs}`, by: '', untilMs: 0 })
    shard.advance(nominalMs + 5)
  }
  shard.apply({ type: 'ResumeSchedule', ...target, atMs: 3_000, catchUp: false, isManual: true })
  for (const nominalMs of times) shard.skip(nominalMs, nominalMs)
  shard.outlastRetention()
  assert.deepEqual(
    shard.remembered.outcomes.map(({ pauseReason }) => pauseReason),
    times.map((nominalMs, at) => (at < 2 ? undefined : `r${nominalMs}`)),
  )
})

test('a run that was undeleted and redriven updates its outcome', () => {
  const shard = new Billing()
  shard.fire(2_000, 'FAILED_PERMANENT')
  const task = { ...shard.task(idAt(2_000)) }
  shard.delete(idAt(2_000))
  assert.deepEqual(shard.recall(2_000), ['FAILED'])
  shard.apply({ type: 'UndeleteTask', task, requestHash: 0, memoryMs: 0 })
  shard.redrive(idAt(2_000))
  shard.run(idAt(2_000))
  shard.delete(idAt(2_000))
  assert.deepEqual(
    shard.remembered.outcomes.map((one) => [one.state, one.attemptCount]),
    [['COMPLETED', 2]],
  )
})

for (const isOriginalGone of [false, true]) {
  test(`only the success of a copy updates the outcome, original gone: ${isOriginalGone}`, () => {
    const shard = new Billing()
    shard.fire(2_000, 'FAILED_PERMANENT')
    shard.copy(idAt(2_000), 's@first')
    shard.run('s@first', 'FAILED_PERMANENT')
    shard.copy('s@first', 's@second')
    shard.delete('s@first')
    if (isOriginalGone) shard.outlastRetention()
    assert.deepEqual(shard.recall(2_000), [isOriginalGone ? 'FAILED' : 'NOTHING'])
    shard.advance(shard.shell.machine.clockMs + 1)
    shard.run('s@second')
    const { endedAtMs } = shard.task('s@second')
    shard.outlastRetention()
    const told = shard.remembered.outcomes.map((one) => [one.state, one.isRerun, one.endedAtMs])
    assert.deepEqual(told, [['COMPLETED', true, endedAtMs]])
  })
}

test('the newest 400 times are kept, and a range does not cover a forgotten run (OUTCOME-1)', () => {
  const shard = new Billing()
  shard.skip(2_000, 2_999)
  shard.repeat(2_500, 'SUCCEEDED', 'BACKFILL')
  const add = (fromMs: number, count: number): void => {
    for (let ms = fromMs; ms < fromMs + count; ms += 1) shard.skip(ms, ms)
    shard.outlastRetention()
  }
  add(3_000, limits.outcomesKeptMax - 2)
  assert.deepEqual([hasForgotten(shard.remembered), ...shard.recall(2_500)], [false, 'COMPLETED'])
  add(4_000, 1)
  assert.deepEqual(shard.recall(999, 2_500, 2_501), ['FORGOTTEN', 'FORGOTTEN', 'IN_RANGE'])
  add(5_000, 100)
  assert.deepEqual(shard.recall(2_501, 3_098, 3_099), ['FORGOTTEN', 'FORGOTTEN', 'SKIPPED'])
  assert.equal(shard.remembered.outcomes.length, limits.outcomesKeptMax)
})

test('the oldest ranges lose their specs if many differ, and equal ones count once', () => {
  const shard = new Billing()
  for (const [at, fill] of [1, 2, 2, 3, 3, 3].entries()) {
    const firstMs = 2_000 + at * 100
    shard.skip(firstMs, firstMs + 50, new Uint8Array(limits.outcomeSpecBytesMax / 2).fill(fill))
  }
  shard.outlastRetention()
  const fills = shard.remembered.outcomes.map(({ range }) => range?.times?.[0])
  assert.deepEqual(fills, [undefined, 2, 2, 3, 3, 3])
})

test('outcomes go with their schedule, and its runs stay out of a successor (OUTCOME-4)', () => {
  const shard = new Billing()
  for (let ms = 2_000; ms < 2_000 + 2 * limits.recentOutcomesMin; ms += 1) shard.skip(ms, ms)
  shard.outlastRetention()
  for (const nominalMs of [200_000, 201_000, 202_000]) shard.fire(nominalMs, 'FAILED_PERMANENT')
  shard.shell.flushAll()
  assert.equal(shard.shell.records.outcomeLists().length, 2)
  shard.deleteSchedule()
  shard.delete(idAt(200_000))
  shard.create()
  shard.delete(idAt(201_000))
  shard.shell.flushAll()
  assert.deepEqual(shard.shell.records.outcomeLists(), [])
  shard.fire(203_000)
  shard.delete(idAt(203_000))
  shard.copy(idAt(202_000), 's@copy')
  shard.run('s@copy')
  shard.outlastRetention()
  assert.deepEqual(
    shard.remembered.outcomes.map(({ nominalMs }) => nominalMs),
    [203_000],
  )
})

test('below level 17 nothing new is stored, and an upgrade invents no history', () => {
  const shard = new Billing(16)
  shard.fire(2_000, 'SUCCEEDED')
  shard.outlastRetention()
  shard.fire(200_000, 'FAILED_PERMANENT')
  shard.copy(idAt(200_000), 's@copy')
  shard.apply({ type: 'PauseSchedule', ...target, reason: 'dunning', by: 'ada', untilMs: 0 })
  shard.apply({ type: 'PauseSchedule', ...target, reason: 'fraud', by: 'ada', untilMs: 0 })
  assert.equal(shard.schedule.life?.pause?.earlierReasons, undefined)
  shard.apply({ type: 'ResumeSchedule', ...target, atMs: 202_000, catchUp: false, isManual: true })
  shard.skip(201_000, 201_000)
  shard.repeat(201_500, 'SUCCEEDED')
  assert.equal(shard.schedule.life?.lastEarlyRunMs, undefined)
  shard.shell.flushAll()
  const { records, machine } = shard.shell
  assert.deepEqual([records.outcomeLists(), machine.readRememberedOutcomes(key)], [[], undefined])
  assert.doesNotMatch(JSON.stringify([records.tasks(), records.schedules()]), /dunning/)
  assert.equal(shard.task('s@copy').origin?.scheduleNumber, undefined)
  shard.apply({ type: 'RaiseLevel', level: 17 })
  shard.run('s@copy')
  shard.outlastRetention()
  const answers = shard.recall(999, 2_000, 200_000, 201_000, 202_000)
  assert.deepEqual(answers, ['BEFORE_UPGRADE', 'BEFORE_UPGRADE', 'COMPLETED', 'SKIPPED', 'NOTHING'])
  assert.equal(hasForgotten(shard.remembered), true)
  shard.deleteSchedule()
  shard.create()
  assert.equal(hasForgotten(shard.remembered), false)
})

test('a rewind drops the outcomes of times that have yet to come (REWIND-3)', () => {
  const shard = new Billing()
  shard.fire(2_000, 'SUCCEEDED')
  shard.skip(50_000, 50_000)
  shard.outlastRetention()
  shard.skip(200_000, 200_000)
  const { shell } = shard
  shell.apply(shell.machine.appliedIndex + 1, { atMs: 3_000, commands: [{ type: 'RewindClock' }] })
  shard.apply({ type: 'CorrectScheduleTimes', key })
  const early = occurrenceKey(key, 200_000)
  shard.apply({ type: 'CorrectTaskTimes', key: early, rewoundFromMs: 200_000, movesDelays: false })
  assert.equal(shell.machine.taskCount, 0)
  assert.deepEqual(shard.recall(2_000, 50_000, 200_000), ['COMPLETED', 'NOTHING', 'NOTHING'])
})
