// Checks that logs and state written by older versions are still read correctly. Never change a
// line of shard/codec/testdata/golden.txt. When a format grows, add a new line and a new case; the
// old line must keep its meaning.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { metadataCommands } from '#engine/cluster/testing/golden-metadata'
import {
  type Command,
  plainTask,
  type ReservationRecord,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'
import { buildCopyCommand, copyParts } from '../testing/golden-copies.ts'
import {
  failedParts,
  groupCommands,
  groupParts,
  rankedParts,
  redriveCommands,
} from '../testing/golden-groups.ts'
import { metas } from '../testing/golden-metas.ts'
import { undoCommands } from '../testing/golden-undo.ts'
import {
  buildPlainSchedule,
  movedOrigin,
  withFullLife,
  withRepairs,
  withZoneOffsets,
  runOrigins,
  scheduleCommands,
  scheduleSpec,
} from '../testing/golden-schedules.ts'
import * as workers from '../testing/golden-workers.ts'
import { decodeBatch } from './command-codec.ts'
import { firstRetryPolicy } from './definition-codec.ts'
import { encodeDueValue } from './due-codec.ts'
import {
  decodeMeta,
  decodeReservation,
  decodeSchedule,
  decodeTask,
  encodeMeta,
  encodeReservation,
  encodeSchedule,
  encodeTask,
} from './record-codec.ts'
import {
  decodeSchedule as decodeScheduleSpec,
  encodeSchedule as encodeScheduleSpec,
} from './schedule-spec.ts'
import { decodeSpec, encodeSpec } from './task-spec.ts'
import { blamedStep, savedStep, sentSignal, storedSteps } from '../testing/golden-steps.ts'
import { bytesOnly, type Case, ofCommand, ofSchedule, ofTask } from '../testing/golden-cases.ts'
import {
  outcomeList,
  outcomeOrigins,
  withEarlierReasons,
  withOutcomeFields,
} from '../testing/golden-outcomes.ts'
import { decodeOutcomeList, encodeOutcomeList } from './outcome-codec.ts'

const bytesOf = (text: string): Uint8Array => Buffer.from(text)

const definition: TaskDefinition = {
  fireAtMs: 1_800_000_000_123,
  queue: 'mail',
  priority: 7,
  retry: firstRetryPolicy,
  attemptTimeoutMs: 30_000,
  startDeadlineMs: 60_000,
  guarantee: 'AT_LEAST_ONCE',
  retentionMs: 604_800_000,
  spec: bytesOf('spec'),
}
const once: TaskDefinition = {
  ...definition,
  guarantee: 'AT_MOST_ONCE',
  retry: {
    maxAttempts: 0,
    minBackoffMs: 100,
    maxBackoffMs: 3_600_000,
    multiplierPercent: 150,
    jitterPercent: 0,
    maxAgeMs: 259_200_000,
  },
}
/** A definition with the rarely used fields. */
const spread: TaskDefinition = {
  ...definition,
  extra: {
    jitterMs: 250,
    callbacks: [
      {
        events: ['SUCCESS', 'ATTEMPT_FAILURE', 'DEAD_LETTER', 'CANCELLED', 'MISSED'],
        definition,
        includesPayload: true,
      },
      { events: [], definition: once, includesPayload: false },
    ],
    basicSpec: bytesOf('basic'),
  },
}
const keyed: TaskDefinition = {
  ...definition,
  extra: { jitterMs: 0, callbacks: [], basicSpec: bytesOf(''), concurrencyKey: 'tenant 7' },
}
const kept: TaskDefinition = {
  ...definition,
  extra: {
    jitterMs: 0,
    callbacks: [],
    basicSpec: bytesOf(''),
    retentions: [
      { state: 'FAILED', ms: 1_209_600_000 },
      { state: 'COMPLETED', ms: 60_000 },
    ],
  },
}
const reservation = { key: 'default/mail\norder 7', windowMs: 60_000 } as const
const hash = 2 ** 52 + 1
const result = {
  task: 12,
  token: 345,
  status: 503,
  error: 'no',
  response: bytesOf('later'),
  startedAtMs: 1_800_000_000_200,
  endedAtMs: 1_800_000_000_300,
  retryAfterMs: 5_000,
  jitter: 65_535,
}

const details = {
  kind: 'HTTP_STATUS',
  errorType: 'Refused',
  contentType: 'text/plain',
  truncated: true,
} as const

const removal = {
  type: 'DeleteTask',
  key: 'default/a',
  expectedVersion: 3,
  force: false,
  requestHash: 0,
  memoryMs: 0,
} as const
const commands: { readonly [T in Command['type']]: readonly Extract<Command, { type: T }>[] } = {
  ...groupCommands(definition),
  ...undoCommands(definition, hash),
  AdvanceClock: [
    { type: 'AdvanceClock', clockMs: 1_800_000_000_000, sparesSessions: false },
    { type: 'AdvanceClock', clockMs: 0, sparesSessions: true },
    {
      type: 'AdvanceClock',
      clockMs: 1,
      sparesSessions: true,
      sparedLeases: { token: 2, untilMs: 3 },
    },
  ],
  CreateTask: [
    { type: 'CreateTask', key: 'default/a', definition, requestHash: hash },
    { type: 'CreateTask', key: 'default/a', definition: spread, requestHash: 0 },
    ...(['REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE'] as const).map(
      (onConflict): Command & { type: 'CreateTask' } => {
        const held = { ...reservation, onConflict }
        const creation = { key: 'default/a', definition, requestHash: 0 }
        return { type: 'CreateTask', ...creation, reservation: held }
      },
    ),
    { type: 'CreateTask', key: 'default/a', definition: keyed, requestHash: 0 },
    { type: 'CreateTask', key: 'default/a', definition: kept, requestHash: 0 },
    {
      type: 'CreateTask',
      key: 'default/a',
      definition,
      requestHash: hash,
      reservation: { ...reservation, onConflict: 'REPLACE' },
      memoryMs: 86_400_000,
    },
    ...workers.pulledTasks(definition),
    {
      type: 'CreateTask',
      key: 'default/a',
      definition,
      requestHash: hash,
      reservation: { ...reservation, onConflict: 'DEBOUNCE', maxWaitMs: 60_000 },
      memoryMs: 9,
    },
    {
      type: 'CreateTask',
      key: 'default/a',
      definition,
      requestHash: 0,
      replaces: true,
      isJob: true,
    },
    buildCopyCommand(definition, hash),
  ],
  UpdateTask: [
    { type: 'UpdateTask', key: 'x/ü', expectedVersion: 3, definition: once, requestHash: 0 },
  ],
  RunTask: [
    {
      type: 'RunTask',
      key: 'default/a',
      expectedVersion: 2,
      atMs: 1_800_000_000_000,
      requestHash: hash,
    },
  ],
  RescheduleTask: [
    {
      type: 'RescheduleTask',
      key: 'default/a',
      expectedVersion: 0,
      fireAtMs: 1_800_000_000_500,
      requestHash: hash,
    },
  ],
  RetryTask: redriveCommands(once, hash),
  DeleteTask: [
    {
      type: 'DeleteTask',
      key: 'default/a',
      expectedVersion: 0,
      force: true,
      requestHash: hash,
      memoryMs: 86_400_000,
    },
    removal,
    { ...removal, creationMemoryMs: 600_000 },
  ],
  OpenSession: [{ type: 'OpenSession', sessionId: 2 ** 40 + 5, nodeId: 1, ttlMs: 6_000 }],
  RenewSession: [{ type: 'RenewSession', sessionId: 2 ** 40 + 5 }],
  CloseSession: [{ type: 'CloseSession', sessionId: 2 ** 40 + 5 }],
  GrantLeases: [
    { type: 'GrantLeases', sessionId: 2 ** 40 + 5, start: true, keys: ['default/a', 'default/b'] },
    { type: 'GrantLeases', sessionId: 7, start: false, keys: [] },
    workers.workerGrant,
    { ...workers.workerGrant, mayOverrun: true },
  ],
  TouchLeases: [workers.touched, workers.timedOut, workers.stopping, workers.overrunning],
  ExpireTasks: [{ type: 'ExpireTasks', keys: ['default/a'] }],
  SaveStep: [savedStep],
  BlameStep: [blamedStep],
  SignalTask: [sentSignal],
  RewindClock: [{ type: 'RewindClock' }],
  CorrectTaskTimes: [{ type: 'CorrectTaskTimes', key: 'n/a', rewoundFromMs: 5, movesDelays: true }],
  SettleTask: [{ type: 'SettleTask', key: 'n/a', number: 1, version: 2, settledBy: 'n/b' }],
  CorrectScheduleTimes: [{ type: 'CorrectScheduleTimes', key: 'n/s' }],
  StoreBuckets: [{ type: 'StoreBuckets', buckets: [{ scope: 'n/q', fullAtMs: 5 }] }],
  RaiseLevel: [{ type: 'RaiseLevel', level: 10 }],
  EndWaits: [{ type: 'EndWaits', keys: ['default/a', 'default/b'], notes: ['x', ''] }],
  CompleteAttempts: [
    {
      type: 'CompleteAttempts',
      sessionId: 7,
      results: [
        { ...result, outcome: 'SUCCEEDED' },
        { ...result, outcome: 'FAILED_RETRYABLE' },
        { ...result, outcome: 'FAILED_PERMANENT' },
        { ...result, outcome: 'TIMED_OUT' },
        { ...result, outcome: 'NOT_SENT' },
      ],
    },
    {
      type: 'CompleteAttempts',
      sessionId: 7,
      results: [
        { ...result, outcome: 'BROKEN_OFF' },
        { ...result, outcome: 'THROTTLED', details },
        { ...result, outcome: 'TARGET_DISABLED', details, backoffMs: 7_000 },
        { ...result, outcome: 'SNOOZED', backoffMs: 7_000 },
      ],
    },
    ...workers.buildDeferredResults(result),
  ],
  ...scheduleCommands(definition),
}

const attempt = { ...result, attempt: 1, sessionId: 7, nodeId: 2 }
const { task: _, retryAfterMs: __, jitter: ___, ...attemptFields } = attempt

const states = [
  'PENDING',
  'CLAIMED',
  'RUNNING',
  'RETRYING',
  'COMPLETED',
  'FAILED',
  'CANCELLED',
  'EXPIRED',
  'SKIPPED',
] as const
const endReasons = [
  'NONE',
  'SUCCEEDED',
  'MAX_ATTEMPTS',
  'MAX_AGE',
  'PERMANENT_ERROR',
  'OUTCOME_UNKNOWN',
  'CANCELLED_BY_CLIENT',
  'START_DEADLINE',
  'NONE',
] as const
const attemptOutcomes = [
  'SUCCEEDED',
  'FAILED_RETRYABLE',
  'FAILED_PERMANENT',
  'TIMED_OUT',
  'LEASE_EXPIRED',
  'CANCELLED',
  'NOT_SENT',
] as const

const task: TaskRecord = {
  key: 'default/a',
  number: 12,
  state: 'RUNNING',
  version: 4,
  definition,
  createdAtMs: 1_799_999_999_000,
  updatedAtMs: 1_800_000_000_400,
  nextAttemptAtMs: 0,
  attemptCount: 8,
  lease: {
    sessionId: 7,
    nodeId: 2,
    token: 345,
    attempt: 8,
    grantedAtMs: 1_800_000_000_350,
    deadlineMs: 1_800_000_040_350,
  },
  attempts: attemptOutcomes.map((outcome) => ({ ...attemptFields, outcome })),
  endedAtMs: 0,
  endReason: 'NONE',
  requests: [{ hash, version: 1, attempt: 0 }],
  origin: { scheduleKey: 'default/nightly', nominalMs: 1_800_000_000_000 },
}
const taskView: TaskRecord = {
  ...task,
  definition: spread,
  attempts: [
    {
      ...attemptFields,
      outcome: 'THROTTLED',
      details: { ...details, grantedAtMs: 5, retryAfterMs: 5_000, nextAttemptAtMs: 9 },
    },
    { ...attemptFields, outcome: 'TARGET_DISABLED' },
    { ...attemptFields, outcome: 'SNOOZED' },
    { ...attemptFields, outcome: 'BROKEN_OFF' },
  ],
  extra: {
    endNote: 'no more',
    snoozeCount: 1,
    redriveCount: 2,
    attemptsBefore: 3,
    reservation: { ...reservation, onConflict: 'REPLACE' },
    cause: { event: 'DEAD_LETTER', includesPayload: true, atMs: 1_800_000_000_000, task },
  },
}
const held: ReservationRecord = {
  key: 'default/mail\norder 7',
  number: 13,
  task: 'default/a',
  untilMs: 1_800_000_060_000,
}
const cut: ReservationRecord = { ...held, attempt: 3 }
const schedule = buildPlainSchedule(definition)
const lived = withFullLife(schedule)
const early = withOutcomeFields(lived)
const twice = withEarlierReasons(lived)
const repaired = withRepairs(lived)
const zoned = withZoneOffsets(lived)
const spec = {
  target: { webhook: { url: 'https://example.com/hook', method: 2, headers: { 'x-a': 'b' } } },
  payload: bytesOf('{}'),
  contentType: 'application/json',
  labels: { team: 'blue' },
  metadata: { note: 'n' },
}
const plain = { lease: undefined, attempts: [], requests: [], origin: undefined }
const firstCases: readonly Case[] = [
  ...Object.values(commands).flatMap((list) => list.map(ofCommand)),
  ofTask('full', task),
  ofTask('told', taskView),
  ...workers
    .workerLeases(task.lease)
    .map((lease, i) => ofTask(`leased.${i + 1}`, { ...task, lease })),
  ...workers.buildWorkerTasks(task).map((worked, i) => ofTask(`worked.${i + 1}`, worked)),
  ofTask('stopping', workers.buildStoppingTask(task)),
  ofTask('targetDisabled', { ...task, state: 'FAILED', endReason: 'TARGET_DISABLED' }),
  { name: 'claim', bytes: encodeReservation(held), value: held, read: decodeReservation },
  { name: 'claim.cut', bytes: encodeReservation(cut), value: cut, read: decodeReservation },
  ...states.map((state, i) => {
    const endReason = endReasons[i] ?? 'NONE'
    return ofTask(state, { ...task, ...plain, definition: once, state, endReason })
  }),
  ...runOrigins.map((origin, i) => {
    const reason = i < 4 ? { state: 'COMPLETED' } : { state: 'SKIPPED', endReason: 'SKIPPED' }
    return ofTask(`run.${i + 1}`, { ...task, ...plain, ...reason, origin } as TaskRecord)
  }),
  ...(['REPLACED', 'SCHEDULE_DELETED'] as const).map((endReason) => {
    const extra = { ...plainTask, isReplaced: true }
    return ofTask(endReason, { ...task, ...plain, state: 'CANCELLED', endReason, extra })
  }),
  ofTask('family', { ...task, endReason: 'WAIT_TIMEOUT', extra: { ...plainTask, ...groupParts } }),
  ofTask('copy', { ...task, ...copyParts }),
  ofTask('steps', { ...task, extra: { ...plainTask, snoozeKind: 'STEPS', steps: storedSteps } }),
  ofTask('ranked', { ...task, extra: { ...plainTask, ...rankedParts } }),
  ofTask('firstError', { ...task, extra: { ...plainTask, ...failedParts } }),
  { name: 'schedule', bytes: encodeSchedule(schedule), value: schedule, read: decodeSchedule },
  ofSchedule('lived', lived),
  ofSchedule('repaired', repaired),
  ofSchedule('zoned', zoned),
  ofTask('run.moved', { ...task, origin: movedOrigin }),
  ofSchedule('early', early),
  ofSchedule('paused-twice', twice),
  ...outcomeOrigins.map(([name, origin]) => ofTask(`run.${name}`, { ...task, ...plain, origin })),
  {
    name: 'outcomes',
    bytes: encodeOutcomeList(outcomeList),
    value: outcomeList,
    read: decodeOutcomeList,
  },
  ...metas.map(([name, value]) => ({ name, bytes: encodeMeta(value), value, read: decodeMeta })),
  { name: 'taskSpec', bytes: encodeSpec(spec), value: spec, read: decodeTaskSpec },
  {
    name: 'scheduleSpec',
    bytes: undefined,
    value: scheduleSpec,
    read: decodeScheduleSpec,
  },
  {
    name: 'scheduleSpec.2',
    bytes: encodeScheduleSpec(scheduleSpec),
    value: scheduleSpec,
    read: decodeScheduleSpec,
  },
  {
    name: 'scheduleSpec.localDays',
    bytes: encodeScheduleSpec({ ...scheduleSpec, localDays: true }),
    value: { ...scheduleSpec, localDays: true },
    read: decodeScheduleSpec,
  },
  ...(['FIRE', 'LEASE', 'RETENTION', 'SCHEDULE', 'RESERVATION', 'WAIT', 'SWEEP'] as const).map(
    (kind) =>
      bytesOnly(
        `due.${kind}`,
        encodeDueValue({ dueMs: 1, number: 2, kind, priority: 9, key: 'default/a' }),
      ),
  ),
  ...workers.dueRowsWithExtra.map(([name, row]) =>
    bytesOnly(`due.FIRE.${name}`, encodeDueValue(row)),
  ),
  ...metadataCommands.map(([name, bytes]) => bytesOnly(`directory.${name}`, bytes)),
]

/** Each task is also checked in state format 2. */
const cases = firstCases.flatMap((one): Case[] => {
  if (one.read !== decodeTask) return [one]
  return [
    one,
    { ...one, name: `packed.${one.name}`, bytes: encodeTask(one.value as TaskRecord, 2) },
  ]
})

/** The parts of a spec that this version writes; the message has more, all at their defaults. */
function decodeTaskSpec(bytes: Uint8Array): unknown {
  const { target, payload, contentType, labels, metadata } = decodeSpec(bytes)
  const { url, method, headers } = target.webhook ?? {}
  return { target: { webhook: { url, method, headers } }, payload, contentType, labels, metadata }
}

const golden = new Map<string, string>()
const file = new URL('testdata/golden.txt', import.meta.url)
for (const line of readFileSync(file, 'utf8').split('\n')) {
  if (line === '' || line.startsWith('#')) continue
  const [name, hex, ...more] = line.split(' ')
  assert.ok(name !== undefined && hex !== undefined && more.length === 0, line)
  assert.ok(!golden.has(name), `${name} stands twice`)
  golden.set(name, hex)
}

test('what is written is byte for byte what it always was', () => {
  for (const { name, bytes } of cases) {
    if (bytes === undefined) continue
    const hex = Buffer.from(bytes).toString('hex')
    assert.equal(hex, golden.get(name) ?? '(no line)', `${name}: formats are never changed`)
  }
})

test('what was ever written is read as what it meant', () => {
  for (const { name, value, read } of cases) {
    const bytes = Buffer.from(golden.get(name) ?? '', 'hex')
    assert.deepEqual(read(bytes), value, name)
  }
})

const retired = ['entry.CreateSchedule.1', 'entry.DeleteSchedule.1', 'entry.FireSchedule.1']

test('an entry with a retired command is refused with the remedy', () => {
  for (const name of retired) {
    const bytes = Buffer.from(golden.get(name) ?? '', 'hex')
    assert.throws(() => decodeBatch(bytes), /code 1[123].*older than 0\.1\.0; run 0\.1\.0 until/)
  }
})

test('every line has its case: an old form is never forgotten', () => {
  const known = new Set([...cases.map(({ name }) => name), ...retired])
  for (const name of golden.keys()) assert.ok(known.has(name), name)
})
