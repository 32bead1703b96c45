// Generates seeded random commands, valid and invalid, such as clients, nodes, workers and a leader
// could send to the state machine.

import type { Prng } from '#base/prng'
import { rulesSince } from '#base/feature-levels'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { AttemptResult, Command, CommandBatch } from '../command.ts'
import { noSession } from '../attempts/leases.ts'
import { latestLevel } from '../level.ts'
import type { Machine } from '../machine.ts'
import { occurrenceKey } from '../schedules/occurrence-name.ts'
import type { Reservation, ResultDetails } from '../records/records.ts'
import { lifeOf } from '../records/schedule-records.ts'
import { createPlainSchedule, fireOccurrence } from './plain-schedule.ts'
import { randomDefinition, startMs } from './random-definition.ts'
import { randomScheduleCommand, randomStep } from './random-schedules.ts'

export const taskKeys: readonly string[] = Array.from({ length: 24 }, (_, i) => `n/t${i}`)
const scheduleKeys = ['n/s0', 'n/s1']
const sessionIds = [1, 2, 3]

/** Draws the next entry, looking at the leader's machine as a leader would. */
export function randomBatch(prng: Prng, queues: DueTasks): CommandBatch {
  const leader = queues.machine
  queues.collectDue(prng.range(0, 6))
  const commands: Command[] = []
  for (let left = prng.range(1, 6); left > 0; left -= 1) commands.push(randomCommand(prng, queues))
  const atMs = Math.max(0, leader.clockMs + prng.range(-200, 3_000))
  return { atMs, commands }
}

function randomCommand(prng: Prng, queues: DueTasks): Command {
  const leader = queues.machine
  switch (prng.range(0, 21)) {
    case 0:
    case 1:
    case 2:
      return {
        type: 'AdvanceClock',
        clockMs: nextClock(prng, queues),
        sparesSessions: prng.range(0, 8) === 0,
        ...(leader.appliedIndex % 7 < 2 && { removalsMax: leader.appliedIndex % 7 }),
        ...(leader.appliedIndex % 5 === 0 && {
          sparedLeases: { token: leader.appliedIndex, untilMs: leader.clockMs + 20_000 },
        }),
      }
    case 3:
    case 4:
    case 5:
    case 6:
    case 7:
    case 8:
      return randomWrite(prng, leader)
    case 9:
    case 10:
    case 11:
      return randomGrant(prng, queues)
    case 12:
    case 13:
    case 14:
      return randomResults(prng, leader)
    case 15:
    case 16:
      return randomSession(prng)
    case 18:
      return randomTouch(prng, leader)
    case 17:
      return randomEnds(prng)
    default:
      return randomSchedule(prng, queues)
  }
}

function randomEnds(prng: Prng): Command {
  if (prng.range(0, 8) === 0) return { type: 'RaiseLevel', level: latestLevel }
  const keys = [prng.pick(taskKeys), prng.pick(taskKeys)]
  if (prng.chance({ numerator: 1, denominator: 2 })) return { type: 'ExpireTasks', keys }
  return { type: 'EndWaits', keys, notes: ['a host', ''] }
}

function nextClock(prng: Prng, queues: DueTasks): number {
  const leader = queues.machine
  const from = Math.max(leader.clockMs, startMs)
  const due = queues.nextDueMs()
  if (due !== undefined && prng.chance({ numerator: 1, denominator: 2 })) return due
  return Math.max(0, from + prng.pick([-5_000, 0, 1, 1, 10, 200, 3_000, 15_000, 70_000]))
}

/** Picks the key of a client's task or of a schedule's run. */
function randomKey(prng: Prng, leader: Machine): string {
  const scheduleKey = prng.pick(scheduleKeys)
  const schedule = leader.readSchedule(scheduleKey)
  const life = schedule === undefined ? undefined : lifeOf(schedule)
  const nominals = life === undefined ? [] : [...life.runs, life.lastTaskMs]
  if (nominals.length === 0 || prng.range(0, 5) > 0) return prng.pick(taskKeys)
  return occurrenceKey(scheduleKey, prng.pick(nominals))
}

function randomWrite(prng: Prng, leader: Machine): Command {
  const key = randomKey(prng, leader)
  const kind = prng.range(0, 10)
  const request = prng.chance({ numerator: 1, denominator: 3 }) ? prng.range(1, 3) : 0
  if (kind < 4) {
    const definition = randomDefinition(prng, leader.clockMs)
    const plain = { type: 'CreateTask', key, definition, requestHash: request } as const
    const create = definition.extra?.handler && kind < 2 ? { ...plain, isJob: true } : plain
    if (prng.range(0, 6) === 0) return { ...create, replaces: true, memoryMs: 5_000 }
    if (prng.range(0, 3) > 0) return kind === 3 ? asCopy(leader, create) : create
    return {
      ...create,
      reservation: randomReservation(prng),
      memoryMs: prng.pick([undefined, 0, 5_000]),
    }
  }
  const version = leader.readTask(key)?.version ?? 1
  const expectedVersion = prng.pick([0, version, version, version + 1])
  if (kind === 4) {
    const drawn = randomDefinition(prng, leader.clockMs)
    // Often keep the due time, to cover records that change while their timer does not.
    const old = leader.readTask(key)?.definition
    const stays = old !== undefined && prng.chance({ numerator: 1, denominator: 2 })
    const definition = stays ? { ...drawn, fireAtMs: old.fireAtMs, priority: old.priority } : drawn
    const requestHash = request === 0 ? 0 : 10 + request
    return { type: 'UpdateTask', key, expectedVersion, definition, requestHash }
  }
  if (kind > 5) return randomChange(prng, leader, { key, expectedVersion, request })
  const cancel = { type: 'CancelTask', key, expectedVersion } as const
  // Like the API, only a cancel by id has a hash, and ends a dead letter.
  if (request === 0) return { ...cancel, requestHash: 0 }
  return { ...cancel, requestHash: 20 + request, endsDeadLetter: true }
}

/** Turns a creation into the copy of a finished task, if there is one. */
function asCopy(leader: Machine, create: Extract<Command, { type: 'CreateTask' }>): Command {
  const ended = taskKeys
    .flatMap((key) => leader.readTask(key) ?? [])
    .filter((one) => one.endedAtMs > 0)
  if (ended[0] === undefined || leader.readTask(create.key) !== undefined) return create
  const { key, number, version } = ended[0]
  const unlinkedKeys = ended.slice(1, 2).map((one) => one.key)
  const source = { key, number, version, isBulk: create.requestHash === 0, unlinkedKeys }
  return { ...create, memoryMs: 5_000, source }
}

function randomChange(
  prng: Prng,
  leader: Machine,
  of: { readonly key: string; readonly expectedVersion: number; readonly request: number },
): Command {
  const { key, expectedVersion } = of
  const requestHash = of.request === 0 ? 0 : 30 + of.request
  const nowMs = Math.max(leader.clockMs, startMs)
  switch (prng.range(0, 5)) {
    case 0:
      return { type: 'RunTask', key, expectedVersion, atMs: nowMs + 5, requestHash }
    case 1: {
      const fireAtMs = nowMs + prng.pick([-10, 0, 5, 20_000])
      return { type: 'RescheduleTask', key, expectedVersion, fireAtMs, requestHash }
    }
    case 2: {
      const force = prng.chance({ numerator: 1, denominator: 2 })
      const memoryMs = prng.pick([0, 1, 20_000])
      const remove = { type: 'DeleteTask', key, expectedVersion, force, requestHash } as const
      const creation = prng.range(0, 2) === 0 ? {} : { creationMemoryMs: prng.range(0, 9_000) }
      return { ...remove, memoryMs, ...creation }
    }
    default: {
      const failed = [key, ...taskKeys].filter((one) => leader.readTask(one)?.state === 'FAILED')
      const retried = failed.length === 0 ? key : prng.pick(failed)
      const edited = prng.chance({ numerator: 1, denominator: 3 })
        ? { definition: randomDefinition(prng, leader.clockMs) }
        : {}
      const fireAtMs = nowMs + prng.pick([-10, 0, 5])
      const retry = { key: retried, expectedVersion: 0, fireAtMs, ...edited, requestHash }
      return { type: 'RetryTask', ...retry }
    }
  }
}

function randomReservation(prng: Prng): Reservation {
  const reservation: Reservation = {
    key: prng.pick(['n/q\nk0', 'n/q\nk1', 'n/q\nk2']),
    windowMs: prng.pick([0, 0, 1, 4_000, 50_000]),
    onConflict: prng.pick(['REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE']),
  }
  const maxWaitMs =
    reservation.onConflict === 'DEBOUNCE' ? prng.pick([undefined, 0, 2_000]) : undefined
  return maxWaitMs === undefined ? reservation : { ...reservation, maxWaitMs }
}

function randomGrant(prng: Prng, queues: DueTasks): Command {
  const leader = queues.machine
  const found = [...queues.takeReady(prng.range(0, 4)), ...queues.takeWork(1)]
  const keys = found.map((task) => task.key)
  if (prng.chance({ numerator: 1, denominator: 3 })) keys.push(prng.pick(taskKeys))
  const sessionId = prng.pick(sessionIds)
  return {
    type: 'GrantLeases',
    sessionId,
    start: prng.chance({ numerator: 1, denominator: 2 }),
    keys,
    worker: prng.pick([undefined, 'w']),
    ...(leader.appliedIndex % 3 === 0 && { mayOverrun: true }),
  }
}

const logLine = { atMs: 1, level: 'INFO', message: 'at work' } as const

function randomTouch(prng: Prng, leader: Machine): Command {
  const sessionId = prng.pick(sessionIds)
  const items = leader.leasesOf(sessionId).map(({ number, token }) => ({
    task: number,
    started: prng.chance({ numerator: 1, denominator: 2 }),
    token: token - (prng.chance({ numerator: 1, denominator: 6 }) ? 1 : 0),
    progress: prng.pick([undefined, 'half', 'whole']),
    ...(leader.appliedIndex % 2 === 0 && { hasTimedOut: true }),
    ...(leader.level >= rulesSince.overrunsGrow && {
      overrunPeriod: 2 + (leader.appliedIndex % 2),
    }),
    ...(leader.appliedIndex % 3 === 0 && { isStopping: true }),
    ...(leader.appliedIndex % 2 === 0 && { isShared: true }),
    output: prng.pick([
      undefined,
      { done: 1, total: 2, log: [{ ...logLine, number: prng.range(0, 4) }] },
    ]),
  }))
  return { type: 'TouchLeases', sessionId, items }
}

function randomResults(prng: Prng, leader: Machine): Command {
  // Receivers that took an attempt over report as well (LEASE-6).
  const sessionId = prng.pick([...sessionIds, noSession])
  const results: AttemptResult[] = []
  for (const lease of leader.leasesOf(sessionId)) {
    if (prng.chance({ numerator: 1, denominator: 2 })) continue
    const wrong = prng.chance({ numerator: 1, denominator: 6 }) ? 1 : 0
    results.push(randomResult(prng, lease.number, lease.token - wrong))
  }
  // Sometimes report a result for another session's lease.
  const other = leader.leasesOf(prng.pick(sessionIds))[0]
  if (other !== undefined && prng.chance({ numerator: 1, denominator: 4 })) {
    results.push(randomResult(prng, other.number, other.token))
  }
  const stray = randomResult(prng, prng.range(1, 50), prng.range(1, 300))
  results.push(stray)
  // Report a late success for an attempt that has already ended (LEASE-9).
  const task = leader.readTask(taskKeys[stray.task % taskKeys.length] ?? '')
  const token = task?.attempts.at(-(stray.token % 2))?.token
  if (task !== undefined && token !== undefined) {
    results.push({ ...stray, task: task.number, token, outcome: 'SUCCEEDED', key: task.key })
  }
  return { type: 'CompleteAttempts', sessionId, results }
}

function randomResult(prng: Prng, task: number, token: number): AttemptResult {
  return {
    task,
    token,
    outcome: prng.pick([
      'SUCCEEDED',
      'FAILED_RETRYABLE',
      'FAILED_RETRYABLE',
      'FAILED_PERMANENT',
      'TIMED_OUT',
      'NOT_SENT',
      'BROKEN_OFF',
      'THROTTLED',
      'TARGET_DISABLED',
      'SNOOZED',
      'ACCEPTED',
    ]),
    status: 500,
    error: 'no',
    response: new Uint8Array(2),
    startedAtMs: 1,
    endedAtMs: 2,
    retryAfterMs: prng.pick([0, 0, 700]),
    jitter: prng.range(0, 65_536),
    ...prng.pick([
      ...[{}, {}, { backoffMs: 40 }, { details }, { details, backoffMs: 900 }],
      { backoffMs: 9_000, agesAnew: true, ...(token % 2 === 0 && { isUnread: true }) },
      token % 2 === 0 ? { isLeaseLost: true } : { backoffMs: 0, isInterrupted: true },
    ]),
  }
}

const details: ResultDetails = {
  kind: 'HTTP_STATUS',
  errorType: '',
  contentType: 'text/plain',
  truncated: true,
}

function randomSession(prng: Prng): Command {
  const sessionId = prng.pick(sessionIds)
  const kind = prng.range(0, 8)
  if (kind === 0) return { type: 'CloseSession', sessionId }
  if (kind < 4) return { type: 'RenewSession', sessionId }
  return {
    type: 'OpenSession',
    sessionId,
    nodeId: sessionId,
    ttlMs: prng.pick([50, 3_000, 90_000]),
  }
}

function randomSchedule(prng: Prng, queues: DueTasks): Command {
  const leader = queues.machine
  const key = prng.pick(scheduleKeys)
  const kind = prng.range(0, 16)
  if (kind === 0)
    return {
      type: 'RemoveSchedule',
      expectedVersion: 0,
      cancelsRuns: false,
      memoryMs: 0,
      key,
      requestHash: 0,
    }
  if (kind < 3) {
    return createPlainSchedule({
      key,
      spec: new Uint8Array(3),
      template: randomDefinition(prng, leader.clockMs),
      nextNominalMs: Math.max(leader.clockMs, startMs) + prng.pick([-50, 10, 4_000]),
      requestHash: prng.range(0, 3),
    })
  }
  if (kind < 9) return randomScheduleCommand(prng, leader, key)
  queues.collectDue(5)
  const schedule = queues.schedules.take(1)[0]
  if (schedule !== undefined && kind < 14) {
    return { type: 'StepSchedule', key: schedule.key, step: randomStep(prng, leader, schedule) }
  }
  const nominalMs = schedule?.nextNominalMs ?? startMs + prng.range(1, 9)
  return fireOccurrence({
    key: schedule?.key ?? key,
    expectedVersion: schedule?.version ?? 1,
    nominalMs: nominalMs - (prng.chance({ numerator: 1, denominator: 8 }) ? 1 : 0),
    fireAtMs: nominalMs + prng.range(0, 100),
    nextNominalMs: prng.pick([0, nominalMs + 7, nominalMs + 5_000, nominalMs + 5_000]),
  })
}
