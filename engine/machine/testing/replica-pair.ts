// A test harness with two state machines that have tiny caches and work budgets: a leader that
// never restarts, and a replica that restarts at random. They apply the same random entries and
// must agree, although they flush, load timers and are queried at different moments.

import assert from 'node:assert/strict'
import { createPrng, type Prng } from '#base/prng'
import type { CommandBatch, Outcome } from '../command.ts'
import type { TaskTransition } from '../effects/transitions.ts'
import { TaskCounts } from '../records/counts.ts'
import type { Machine } from '../machine.ts'
import type { TaskRecord } from '../records/records.ts'
import { awaitsSlot } from '../records/family-records.ts'
import { lifeOf } from '../records/schedule-records.ts'
import {
  buildDeadLetterRow,
  hasEnded,
  isReady,
  scheduleDueMs,
  timerOfReservation,
  timerOfSchedule,
  timerOfTask,
} from '../tasks/task-rules.ts'
import type { MemoryRecords } from './memory-records.ts'
import { DueCounts } from '../records/due-counts.ts'
import { ModelShell } from './model-shell.ts'
import { isItsTurn } from './order-model.ts'
import { randomBatch } from './random-commands.ts'
import { startMs } from './random-definition.ts'

const bounds = {
  expiriesPerEntryMax: 3,
  leasesLostPerEntryMax: 2,
  cleanTasksMax: 6,
  cleanRecordsMax: 6,
  pruneFromTimers: 12,
}
const entriesPerSeed = 160

export interface Entry {
  readonly batch: CommandBatch
  readonly outcomes: readonly Outcome[]
  readonly transitions: readonly TaskTransition[]
  readonly stateHash: string
}

export interface World {
  readonly prng: Prng
  readonly leader: ModelShell
  readonly replica: ModelShell
  readonly log: Entry[]
  /** Each task as it was after the last entry, by key. */
  seen: Map<string, TaskRecord>
  readonly lastTokens: Map<number, number>
}

function newWorld(seed: number): World {
  const prng = createPrng(seed)
  // With a cache size of 1, each read evicts the record that was read before it.
  const cleanTasksMax = seed % 2 === 0 ? 1 : bounds.cleanTasksMax
  return {
    prng,
    leader: new ModelShell(createPrng(seed + 1_000_000), bounds),
    replica: new ModelShell(createPrng(seed + 2_000_000), { ...bounds, cleanTasksMax }),
    log: [],
    seen: new Map(),
    lastTokens: new Map(),
  }
}

export function forEachSeed(seeds: readonly number[], play: (world: World) => void): void {
  for (const seed of seeds) {
    try {
      play(newWorld(seed))
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
  }
}

function stateHashOf(machine: Machine): string {
  const { stateHashHigh, stateHashLow } = machine.meta()
  return `${stateHashHigh}-${stateHashLow}`
}

function propose(world: World, batch: CommandBatch): readonly Outcome[] {
  const { leader, log } = world
  const transitions: TaskTransition[] = []
  const outcomes = leader.apply(log.length + 1, batch, transitions)
  log.push({ batch, outcomes, transitions, stateHash: stateHashOf(leader.machine) })
  return outcomes
}

/** Applies up to `count` more entries to the replica, which must match the leader after each. */
function catchUpReplica(world: World, count: number): void {
  const { replica, log } = world
  for (let left = count; left > 0; left -= 1) {
    const index = replica.machine.appliedIndex + 1
    const entry = log[index - 1]
    if (entry === undefined) return
    assert.deepEqual(
      replica.apply(index, entry.batch),
      entry.outcomes,
      `outcomes of entry ${index}`,
    )
    assert.equal(stateHashOf(replica.machine), entry.stateHash, `digest after entry ${index}`)
  }
}

export function maybe(prng: Prng, denominator: number): boolean {
  return prng.chance({ numerator: 1, denominator })
}

export function playRandomly(
  world: World,
  afterEntry: (entry: Entry) => void,
  draw: typeof randomBatch = randomBatch,
): void {
  const { prng, leader, replica } = world
  // The leader is still empty, so there are no tasks to add when the bound moves (COUNT-2).
  leader.machine.dueCounts.untilMs = Infinity
  for (let step = 0; step < entriesPerSeed; step += 1) {
    const batch = draw(prng, leader.due)
    propose(world, batch)
    afterEntry(world.log.at(-1) as Entry)
    if (maybe(prng, 2)) leader.disturb()
    if (maybe(prng, 3)) leader.disturb()
    for (let left = prng.range(0, 4); left > 0; left -= 1) {
      replica.disturb()
      catchUpReplica(world, prng.range(0, 3))
    }
    if (maybe(prng, 30)) replica.restart()
    if (maybe(prng, 20)) leader.due.checkInvariants()
    if (maybe(prng, 20)) replica.due.checkInvariants()
  }
  catchUpReplica(world, Infinity)
}

export function assertReplicasAgree(world: World): void {
  for (const shell of [world.leader, world.replica]) {
    shell.endLoad()
    shell.due.checkInvariants()
    shell.flushAll()
    assertRecordsAreWhole(shell)
    assertAllReadyAreOffered(shell)
  }
  assert.deepEqual(world.replica.records.meta, world.leader.records.meta)
  assert.deepEqual(world.replica.records.tasks(), world.leader.records.tasks())
  assert.deepEqual(world.replica.records.schedules(), world.leader.records.schedules())
  assert.deepEqual(world.replica.records.reservations(), world.leader.records.reservations())
  assert.deepEqual(world.replica.records.outcomeLists(), world.leader.records.outcomeLists())
}

/**
 * Checks the store after a flush: each index has one row per record, and the counters match the
 * records (COUNT-1).
 */
function assertRecordsAreWhole({ records, machine }: ModelShell): void {
  const tasks = records.tasks()
  const rows = [
    ...tasks.map(timerOfTask),
    ...records.schedules().flatMap((schedule) => timerOfSchedule(schedule) ?? []),
    ...records.reservations().flatMap((reservation) => timerOfReservation(reservation) ?? []),
  ]
  rows.sort((a, b) => a.dueMs - b.dueMs || a.number - b.number)
  assert.deepEqual(records.dueRows(0, Infinity), rows, 'TASK-2: one row per record')
  const dead = tasks.flatMap((task) => buildDeadLetterRow(task.key, task) ?? [])
  assert.deepEqual(records.deadRows(), dead, 'one row per dead letter')
  assert.deepEqual(machine.counts(), countTasks(tasks), 'COUNT-1: counted as they are')
  const due = new DueCounts()
  due.untilMs = machine.dueCounts.untilMs
  for (const task of tasks) due.track(task, 1)
  assert.deepEqual(machine.dueCounts.readAll(), due.readAll(), 'COUNT-2: every change is tracked')
  assertReservationsHold(records)
  assertRunsAreCounted(records)
  assert.equal(machine.taskCount, tasks.length)
  assert.equal(machine.dirtyCount, 0)
  assert.equal(machine.dirtyBytes, 0)
}

/** Checks each schedule's lists and counts of runs against the task records (SCHEDULE-3). */
function assertRunsAreCounted(records: MemoryRecords): void {
  const tasks = records.tasks()
  const timesOf = (runs: typeof tasks): Set<unknown> =>
    new Set(runs.map((task) => task.origin?.nominalMs))
  for (const schedule of records.schedules()) {
    const life = lifeOf(schedule)
    const running = tasks
      .filter(({ origin }) => origin?.run?.scheduleNumber === schedule.number)
      .filter((task) => !hasEnded(task) && !awaitsSlot(task))
      .filter(({ extra }) => !extra?.redriveCount || extra.slot === 'TAKEN')
    assert.equal(life.runningCount, running.length, `SCHEDULE-3: runs of ${schedule.key}`)
    assert.deepEqual(new Set(life.runs), timesOf(running), `SCHEDULE-3: runs of ${schedule.key}`)
    const waiting = tasks.filter(
      (one) => awaitsSlot(one) && one.origin?.scheduleKey === schedule.key,
    )
    const queued = life.buffer.filter((run) => run.isRedriven).map((run) => run.nominalMs)
    assert.deepEqual(new Set(queued), timesOf(waiting), 'SCHEDULE-13: no redrive is forgotten')
    for (const number of life.stopping?.flat() ?? []) {
      assert.ok(tasks.find((one) => one.number === number)?.lease, 'SCHEDULE-15: it has a lease')
    }
    const firstRuns = running.filter(({ extra }) => !extra?.redriveCount)
    const { counts } = life
    const over = counts.completed + counts.failed + counts.cancelled
    const isNew = schedule.life !== undefined && counts.runs === schedule.firedCount
    if (isNew) assert.ok(over + firstRuns.length <= counts.runs, 'SCHEDULE-3: counted once')
  }
}

/**
 * Checks that an unfinished task with a dedupe key and no window is that key's only holder, and
 * that ended tasks have freed such keys (DEDUPE-1).
 */
function assertReservationsHold(records: MemoryRecords): void {
  const holders = new Map<string, string>()
  for (const task of records.tasks()) {
    const reservation = task.extra?.reservation
    if (reservation === undefined || reservation.windowMs > 0 || hasEnded(task)) continue
    // A digest that takes no more events passes its key on to the next digest.
    const isOpen = records.readReservation(reservation.key)?.task === task.key
    if (task.extra?.collected !== undefined && !isOpen) continue
    assert.equal(
      holders.get(reservation.key),
      undefined,
      `DEDUPE-1: one holder of ${reservation.key}`,
    )
    holders.set(reservation.key, task.key)
    const held = records.readReservation(reservation.key)
    assert.equal(held?.task, task.key)
    assert.equal(held?.untilMs, 0)
  }
  for (const { key, task, untilMs } of records.reservations()) {
    if (untilMs === 0) assert.equal(holders.get(key), task, 'DEDUPE-1: an end sets its key free')
  }
}

/** Checks that the machine offers every ready task to the leader. Any other would wait forever. */
function assertAllReadyAreOffered({ records, machine, due }: ModelShell): void {
  if (machine.loadedUntilMs <= machine.clockMs) return
  // No task is still marked as taken, because each entry that the leader proposed has been applied.
  due.collectDue(1_000_000)
  const { clockMs } = machine
  const every = records.tasks()
  const ready = every.filter((task) => isReady(task, clockMs) && isItsTurn(task, every, clockMs))
  const all = 1_000_000
  // `takeReady` moves a worker's task that a stale timer put into the wrong lane, so ask for work
  // twice.
  const offered = [...due.takeWork(all), ...due.takeReady(all), ...due.takeWork(all)]
  assert.deepEqual(
    offered.map((task) => task.key).sort(),
    ready.map((task) => task.key),
  )
  for (const { key } of offered) due.putBackReady(key)
  const schedules = records.schedules().filter((schedule) => {
    const dueMs = scheduleDueMs(schedule)
    return dueMs > 0 && dueMs <= machine.clockMs
  })
  assert.deepEqual(
    due.schedules
      .take(1_000)
      .map(({ key }) => key)
      .sort(),
    schedules.map(({ key }) => key),
    'a due schedule is offered to the leader',
  )
}

export function assertAllEnd(world: World): void {
  const shell = maybe(world.prng, 2) ? world.leader : world.replica
  if (shell === world.replica && maybe(world.prng, 2)) {
    shell.flushAll()
    shell.restart()
  }
  runUntilIdle(world, shell)
  shell.flushAll()
  for (const task of shell.records.tasks()) assert.ok(hasEnded(task), `${task.key} ${task.state}`)
}

/** Runs all remaining tasks with successful attempts, until nothing is due any more. */
function runUntilIdle(world: World, shell: ModelShell): void {
  let index = shell.machine.appliedIndex
  const sessionId = 9
  shell.flushAll()
  const open = (): void => {
    index += 1
    shell.apply(index, {
      atMs: startMs,
      commands: [{ type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 1_000_000_000 }],
    })
  }
  open()
  let busyRound = 0
  for (let round = 0; round < 400; round += 1) {
    const { machine, due } = shell
    const clockMs = machine.clockMs + 100_000
    due.collectDue(1_000)
    const ready = [...due.takeReady(100), ...due.takeWork(100)]
    const keys = ready.map((task) => task.key)
    const results = machine.leasesOf(sessionId).map((lease) => ({
      task: lease.number,
      token: lease.token,
      outcome: 'SUCCEEDED' as const,
      status: 200,
      error: '',
      response: new Uint8Array(0),
      startedAtMs: 0,
      endedAtMs: 0,
      retryAfterMs: 0,
      jitter: 0,
    }))
    index += 1
    shell.apply(index, {
      atMs: clockMs,
      commands: [
        { type: 'CompleteAttempts', sessionId, results },
        { type: 'AdvanceClock', clockMs, sparesSessions: false },
        { type: 'GrantLeases', sessionId, start: true, keys },
      ],
    })
    if (maybe(world.prng, 3)) shell.disturb()
    const isIdle = keys.length + results.length + machine.leaseCount + due.readyCount === 0
    if (!isIdle || (due.nextDueMs() ?? Infinity) <= clockMs) busyRound = round
    else if (round > busyRound + 20) return
  }
}

function countTasks(tasks: readonly TaskRecord[]): unknown {
  const counts = new TaskCounts([])
  for (const task of tasks) counts.add(task, task.definition.queue, task.state)
  return counts.snapshot()
}
