// Compares the real state machine and the leader's planning of schedules with a naive model, on
// virtual time. A failure means that an occurrence is lost, duplicated, run against its policy or
// skipped without a record, that a schedule misremembers a removed run, or that the result
// depends on step sizes, restarts or failovers.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { ModelShell } from '#engine/machine/testing/model-shell'
import { compileSpec } from '#engine/schedule/index'
import { planStep } from '#engine/leader/schedules/occurrence-plan'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { ScheduleModel } from '#engine/leader/testing/schedule-model'
import { anyDefinition } from '#engine/testing/solo-shard'
import {
  type AttemptResult,
  type Command,
  type CommandBatch,
  describeOutcome,
  hasEnded,
  type OccurrenceOutcome,
  latestLevel,
  lifeOf,
  limits,
  occurrenceKey,
  type OverlapPolicy,
  type RememberedOutcomes,
  type SchedulePolicy,
  type ScheduleRecord,
  skipReasons,
  type TaskRecord,
} from '#machine'
import { firstSeed } from '#seeds'

const cases = 15
const actionsPerCase = 60
const key = 'n/s'
const sessionId = 1
const startMs = 1_800_000_000_000

const overlaps: readonly OverlapPolicy[] = [
  'SKIP',
  'BUFFER_ONE',
  'BUFFER_ALL',
  'CANCEL_OTHER',
  'TERMINATE_OTHER',
  'ALLOW_ALL',
]

function randomPolicy(prng: Prng): SchedulePolicy {
  return {
    overlap: prng.pick(overlaps),
    concurrentRunsMax: prng.pick([1, 1, 2, 3]),
    bufferMax: prng.pick([1, 3, 50]),
    catchup: prng.pick(['SKIP', 'ONCE', 'ALL']),
    catchupWindowMs: prng.pick([60_000, 3_600_000, 86_400_000]),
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

/** The schedule's interval is its whole spec. */
function timesOf(schedule: ScheduleRecord): ScheduleTimes {
  const everyMs = new DataView(Uint8Array.from(schedule.spec).buffer).getUint32(0)
  return timesEvery(everyMs)
}

function timesEvery(everyMs: number): ScheduleTimes {
  const evaluator = compileSpec(
    {
      cron: [],
      intervals: [{ everyMs, anchor: 'EPOCH', phaseMs: 0 }],
      times: [],
      excludeCron: [],
      excludeTimes: [],
      startMs: undefined,
      endMs: undefined,
      timeZone: 'UTC',
      gap: 'SHIFT_FORWARD',
      overlap: 'FIRST',
    },
    's',
  )
  return {
    evaluator,
    jitter: { maxMs: 0, isRandom: false },
    jitterMs: () => 0,
    stored: { jitter: { maxMs: 0 } } as never,
    encodeTimes: () => specOf(everyMs),
  }
}

function specOf(everyMs: number): Uint8Array {
  const spec = new Uint8Array(4)
  new DataView(spec.buffer).setUint32(0, everyMs)
  return spec
}

class World {
  readonly prng: Prng
  readonly shell: ModelShell
  readonly log: CommandBatch[] = []
  readonly retentionMs: number
  model: ScheduleModel
  nowMs = startMs
  everyMs: number

  constructor(caseSeed: number) {
    this.prng = createPrng(caseSeed)
    this.shell = new ModelShell(createPrng(caseSeed + 1_000_000), {
      cleanTasksMax: 8,
      cleanRecordsMax: 8,
    })
    this.everyMs = this.prng.pick([1_000, 7_000, 60_000])
    this.retentionMs = [10 ** 12, 5_000, 300_000][caseSeed % 3] as number
    const policy = randomPolicy(this.prng)
    this.model = new ScheduleModel(policy, this.everyMs, this.nowMs)
    this.apply({ type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 10 ** 13 })
    this.apply({ type: 'RaiseLevel', level: latestLevel })
    this.define(policy, this.everyMs)
  }

  get schedule(): ScheduleRecord {
    const schedule = this.shell.machine.readSchedule(key)
    assert.ok(schedule !== undefined)
    return schedule
  }

  get remembered(): RememberedOutcomes {
    return this.shell.machine.readRememberedOutcomes(key) ?? assert.fail('outcomes are kept')
  }

  apply(...commands: Command[]): ReturnType<ModelShell['apply']> {
    const batch = { atMs: this.nowMs, commands }
    const outcomes = this.shell.apply(this.log.push(batch), batch)
    if (this.prng.range(0, 3) === 0) this.shell.disturb()
    return outcomes
  }

  define(policy: SchedulePolicy, everyMs: number): void {
    const old = this.shell.machine.readSchedule(key)
    const isDue = old !== undefined && old.nextNominalMs !== 0 && old.nextNominalMs <= this.nowMs
    const step = isDue ? this.planned(old, 1_000_000) : undefined
    const [outcome] = this.apply({
      type: 'DefineSchedule',
      key,
      expectedVersion: old?.version ?? 0,
      spec: specOf(everyMs),
      template: {
        ...anyDefinition,
        fireAtMs: 0,
        retentionMs: this.retentionMs,
        attemptTimeoutMs: 10 ** 11,
      },
      skippedSpec: Buffer.from('less'),
      policy,
      settledMs: this.nowMs,
      nextNominalMs: timesEvery(everyMs).evaluator.next(this.nowMs) ?? 0,
      awaitsEnd: false,
      step,
      updatesRuns: false,
      requestHash: 0,
    })
    assert.ok(outcome?.ok, JSON.stringify(outcome))
  }

  private planned(
    schedule: ScheduleRecord,
    looksMax: number,
  ): Extract<Command, { type: 'StepSchedule' }>['step'] {
    const runsMax = looksMax > 1_000 ? 1_000_000 : this.prng.pick([1, 2, 50])
    const bounds = { nowMs: this.nowMs, runsMax, looksMax, allowsOwedRuns: true }
    return planStep(schedule, timesOf(schedule), bounds).step
  }

  /** Processes the due occurrences in steps of random size, with simulated leader changes. */
  lead(): void {
    this.apply({ type: 'AdvanceClock', clockMs: this.nowMs, sparesSessions: false })
    for (let left = 100_000; left > 0; left -= 1) {
      if (this.prng.range(0, 40) === 0) this.restart()
      const { due } = this.shell
      due.collectDue(1_000)
      const schedule = due.schedules.take(1)[0]
      if (schedule === undefined) return
      if (schedule.paused) {
        const atMs = lifeOf(schedule).pause?.untilMs ?? 0
        const end = { expectedVersion: schedule.version, atMs, catchUp: false, isManual: false }
        this.apply({ type: 'ResumeSchedule', key, ...end, requestHash: 0 })
        continue
      }
      const step = this.planned(schedule, this.prng.pick([1, 3, 40, 10_000]))
      // Simulate a leader that dies before its entry commits, so that the step is planned again.
      if (this.prng.range(0, 10) === 0) {
        due.schedules.putBack(key)
        continue
      }
      const twice = this.prng.range(0, 10) === 0
      const command: Command = { type: 'StepSchedule', key, step }
      this.apply(...(twice ? [command, command] : [command]))
    }
    assert.fail('the leader comes to an end')
  }

  /** Continues on a replica that may have flushed less, and so has to replay the log's end. */
  restart(): void {
    const stateHash = { ...this.shell.machine.stateHash }
    if (this.prng.range(0, 2) === 0) this.shell.flushAll()
    this.shell.restart()
    this.shell.machine.beginLoad(this.nowMs + 10 ** 9)
    this.shell.machine.addLoaded(
      this.shell.records.dueRows(0, this.nowMs + 10 ** 9).filter((row) => row.dueMs >= 0),
    )
    this.shell.machine.endLoad()
    for (const batch of this.log.slice(this.shell.machine.appliedIndex)) {
      this.shell.apply(this.shell.machine.appliedIndex + 1, batch)
    }
    assert.deepEqual(this.shell.machine.stateHash, stateHash)
  }

  tasks(): TaskRecord[] {
    this.shell.flushAll()
    return this.shell.records.tasks()
  }
}

function act(world: World): string {
  const { prng, model } = world
  switch (prng.range(0, 12)) {
    case 0: {
      const untilMs = prng.pick([0, world.nowMs + 50_000])
      const change = { key, expectedVersion: 0, reason: 'r', by: 'x', requestHash: 0 }
      world.apply({ type: 'PauseSchedule', ...change, untilMs })
      model.pause(world.nowMs, untilMs, change.reason)
      return `pause until ${untilMs}`
    }
    case 1: {
      const catchUp = prng.range(0, 2) === 0
      const how = { atMs: world.nowMs, catchUp, isManual: true }
      world.apply({ type: 'ResumeSchedule', key, expectedVersion: 0, ...how, requestHash: 0 })
      model.resume(world.nowMs, how)
      return `resume, catch up ${catchUp}`
    }
    case 2:
      return trigger(world)
    case 3: {
      if (prng.range(0, 3) > 0) return 'nothing'
      const policy = randomPolicy(prng)
      const everyMs = prng.pick([1_000, 7_000, 60_000])
      world.define(policy, everyMs)
      model.redefine(policy, everyMs, world.nowMs)
      world.everyMs = everyMs
      return `define every ${everyMs} ${policy.overlap} ${policy.catchup}`
    }
    case 4:
      world.restart()
      return 'restart'
    case 5:
    case 6:
    case 7:
      return end(world)
    case 8:
      return remove(world)
    default: {
      const ms = prng.pick([1, 900, 5_000, 30_000, 61_000, 400_000, 8_000_000])
      world.nowMs += ms
      return `advance ${ms}`
    }
  }
}

function trigger(world: World): string {
  const { prng, model, nowMs } = world
  const overlap = prng.pick(overlaps)
  // Avoid the schedule's own times, because a skipped range would count a manual run inside it as
  // skipped.
  const nominalMs = nowMs - (nowMs % 1_000) + prng.pick([1, 2, 998])
  world.apply({
    type: 'TriggerSchedule',
    key,
    expectedVersion: 0,
    source: 'MANUAL',
    runs: [{ nominalMs, fireAtMs: nowMs }],
    isExact: true,
    overlap,
    requestHash: 0,
  })
  model.offer(nominalMs, overlap, false)
  return `trigger ${nominalMs} ${overlap}`
}

/** Deletes an ended record, so that outcomes are not written in the order of their times. */
function remove(world: World): string {
  // A manual run could take the time of a record that was removed within the same second.
  const isOld = ({ origin }: TaskRecord): boolean => (origin?.nominalMs ?? 0) < world.nowMs - 1_000
  const ended = world.tasks().filter((task) => hasEnded(task) && isOld(task))
  if (ended.length === 0) return 'nothing'
  const task = world.prng.pick(ended)
  const request = { expectedVersion: 0, requestHash: 0, force: false, memoryMs: 0 }
  world.apply({ type: 'DeleteTask', key: task.key, ...request })
  if (world.prng.range(0, 2) === 0) world.restart()
  return `delete ${task.key}`
}

/** A run is granted, or comes to its end. */
function end(world: World): string {
  const { prng, model, nowMs } = world
  if (model.runs.length === 0) return 'nothing'
  const run = prng.pick(model.runs)
  const task = occurrenceKey(key, run.nominalMs)
  if (!run.isLeased) {
    world.apply({ type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false })
    world.apply({ type: 'GrantLeases', sessionId, start: true, keys: [task] })
    run.isLeased = true
    return `grant ${run.nominalMs}`
  }
  const succeeds = prng.range(0, 2) === 0
  const record = world.shell.machine.readTask(task)
  const result: AttemptResult = {
    task: record?.number ?? 0,
    token: record?.lease?.token ?? 0,
    outcome: succeeds ? 'SUCCEEDED' : run.isReplaced ? 'FAILED_RETRYABLE' : 'FAILED_PERMANENT',
    status: 0,
    error: '',
    response: new Uint8Array(0),
    startedAtMs: nowMs,
    endedAtMs: nowMs,
    retryAfterMs: 0,
    jitter: 0,
  }
  const [done] = world.apply({ type: 'CompleteAttempts', sessionId, results: [result] })
  assert.ok(
    done?.ok && done.granted?.length === 1,
    JSON.stringify([done, record?.state, record?.lease]),
  )
  model.end(run, succeeds ? 'COMPLETED' : run.isReplaced ? 'CANCELLED' : 'FAILED', nowMs)
  return `end ${run.nominalMs}`
}

/** Checks that the shard has exactly the model's occurrences. */
function compare(world: World): void {
  const { model, schedule } = world
  const life = lifeOf(schedule)
  assert.deepEqual(new Set(life.runs), new Set(model.runs.map(({ nominalMs }) => nominalMs)))
  assert.equal(life.runningCount, model.runs.length)
  assert.deepEqual(
    life.buffer.map(({ nominalMs }) => nominalMs),
    model.buffer.map(({ nominalMs }) => nominalMs),
  )
  assert.equal(schedule.paused, model.pausedAtMs !== undefined)
  assert.equal(life.isExhausted, model.isExhausted)
  assert.equal(life.failuresInRow, model.failuresInRow)
  assert.equal(life.counts.missed, model.missed, 'missed')
  const { outcomes, forgottenUntilMs } = world.remembered
  const isFull = outcomes.length === limits.outcomesKeptMax
  assert.ok(isFull || (outcomes.length < limits.outcomesKeptMax && forgottenUntilMs === 0))
  const fates = fatesOf(world)
  const known = [...model.outcomes].filter(([ms]) => ms >= forgottenUntilMs || fates.has(ms))
  assert.deepEqual([...fates].sort(byTime), known.sort(byTime))
  const skipped = [...model.outcomes.values()].filter((fate) => fate.startsWith('SKIPPED'))
  for (const [at, reason] of skipReasons.entries()) {
    const count = skipped.filter((fate) => fate.endsWith(` ${reason}`)).length
    assert.equal(life.counts.skipped[at], count, `skipped for ${reason}`)
  }
}

function byTime(a: readonly [number, string], b: readonly [number, string]): number {
  return a[0] - b[0]
}

/** Lists what the records and the remembered outcomes say. No time may have both (OUTCOME-3). */
function fatesOf(world: World): Map<number, string> {
  const fates = new Map<number, string>()
  const tell = (nominalMs: number, fate: string): void => {
    assert.ok(!fates.has(nominalMs), `SCHEDULE-1: ${nominalMs} is told once`)
    fates.set(nominalMs, fate)
  }
  const ended: OccurrenceOutcome[] = [...world.remembered.outcomes]
  for (const task of world.tasks()) {
    if (hasEnded(task)) ended.push(describeOutcome(task))
    else tell(task.origin?.nominalMs ?? 0, 'RUNS')
  }
  for (const { nominalMs, state, skipReason, attemptCount, range } of ended) {
    if (state !== 'CANCELLED') assert.equal(attemptCount, state === 'SKIPPED' ? 0 : 1)
    const fate = state === 'SKIPPED' ? `SKIPPED ${skipReason}` : state
    if (range === undefined) {
      tell(nominalMs, fate)
      continue
    }
    const spec = range.times ?? assert.fail('a range has its spec')
    const { evaluator } = timesOf({ ...world.schedule, spec })
    let timeMs = range.firstMs - 1
    for (let left = range.count; left > 0; left -= 1) {
      timeMs = evaluator.next(timeMs) ?? assert.fail('a range has its times')
      tell(timeMs, fate)
    }
    assert.equal(timeMs, nominalMs, 'a range names its last')
  }
  return fates
}

test(`schedules agree with the model, whatever the steps, restarts and leaders (SCHEDULE-1–SCHEDULE-7, OUTCOME-1)`, () => {
  for (let at = 0; at < cases; at += 1) {
    const told: string[] = []
    const world = new World(firstSeed * 1_000 + at)
    try {
      for (let left = actionsPerCase; left > 0; left -= 1) {
        told.push(`${world.nowMs - startMs}: ${act(world)}`)
        world.lead()
        world.model.settle(world.nowMs)
        compare(world)
      }
      world.shell.due.checkInvariants()
    } catch (error) {
      throw new Error(`SEED=${firstSeed}, case ${at}:\n${told.join('\n')}`, { cause: error })
    }
  }
})
