// Records as they lie in the state store: msgpack arrays behind a format byte (the store adds the
// CRC). A field's place is for ever; new fields go to the end (docs/storage-layout.md, "State").

import { Packr } from 'msgpackr'
import { assert } from '#base/assert'
import type {
  AttemptRecord,
  CallbackCause,
  IdempotencyRecord,
  Lease,
  QueueCounts,
  ReleasedAttempt,
  ReservationRecord,
  ScheduleRecord,
  SessionRecord,
  ShardMeta,
  TaskExtra,
  TaskRecord,
} from '#machine'
import {
  callbackEvents,
  type DefinitionFields,
  definitionFromFields,
  definitionToFields,
} from './definition-codec.ts'
import {
  type AttemptDetailFields,
  attemptDetailsFromFields,
  attemptDetailsToFields,
  type ClaimRecordFields,
  claimRecordFromFields,
  claimRecordToFields,
  type ReservationFields,
  reservationFromFields,
  reservationToFields,
} from './detail-codec.ts'
import {
  type LifeFields,
  lifeFromFields,
  lifeToFields,
  type OriginFields,
  originFromFields,
  originToFields,
} from './schedule-codec.ts'

const packr = new Packr({ useRecords: false, mapsAsObjects: false })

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
const reasons = [
  'NONE',
  'SUCCEEDED',
  'MAX_ATTEMPTS',
  'MAX_AGE',
  'PERMANENT_ERROR',
  'OUTCOME_UNKNOWN',
  'CANCELLED_BY_CLIENT',
  'START_DEADLINE',
  'TARGET_DISABLED',
  'REPLACED',
  'SCHEDULE_DELETED',
  'SKIPPED',
] as const
const outcomes = [
  'SUCCEEDED',
  'FAILED_RETRYABLE',
  'FAILED_PERMANENT',
  'TIMED_OUT',
  'LEASE_EXPIRED',
  'CANCELLED',
  'NOT_SENT',
  'BROKEN_OFF',
  'THROTTLED',
  'TARGET_DISABLED',
  'SNOOZED',
] as const

function named<T>(names: readonly T[], code: number, what: string): T {
  const name = names[code]
  assert(name !== undefined, `a stored ${what} is known`, () => code)
  return name
}

type AttemptFields = [
  number,
  number,
  number,
  number,
  number,
  number,
  number,
  number,
  string,
  Uint8Array,
  (AttemptDetailFields | 0)?,
  string?,
]
/**
 * Session, node, token, attempt, granted, deadline; worker, started, progress, and in answers when
 * it expires: '' and 0: none.
 */
type LeaseFields = [
  ...[number, number, number, number, number, number],
  ...[string?, number?, (string | 0)?, number?],
]
type MarkFields = [number, number, number]

function attemptToFields(a: AttemptRecord): AttemptFields {
  const fields: AttemptFields = [
    a.attempt,
    a.token,
    a.sessionId,
    a.nodeId,
    a.startedAtMs,
    a.endedAtMs,
    outcomes.indexOf(a.outcome),
    a.status,
    a.error,
    a.response,
  ]
  if (a.details !== undefined) fields.push(attemptDetailsToFields(a.details))
  else if (a.worker !== undefined) fields.push(0)
  if (a.worker !== undefined) fields.push(a.worker)
  return fields
}

function attemptFromFields(f: AttemptFields): AttemptRecord {
  const attempt: AttemptRecord = {
    attempt: f[0],
    token: f[1],
    sessionId: f[2],
    nodeId: f[3],
    startedAtMs: f[4],
    endedAtMs: f[5],
    outcome: named(outcomes, f[6], 'outcome'),
    status: f[7],
    error: f[8],
    response: f[9],
  }
  if (f[10] === undefined) return attempt
  return {
    ...attempt,
    ...(f[10] === 0 ? {} : { details: attemptDetailsFromFields(f[10]) }),
    ...(f[11] === undefined ? {} : { worker: f[11] }),
  }
}

function leaseToFields(l: Lease): LeaseFields {
  const fields: LeaseFields = [
    l.sessionId,
    l.nodeId,
    l.token,
    l.attempt,
    l.grantedAtMs,
    l.deadlineMs,
  ]
  const { worker, startedAtMs, progress, expiresAtMs } = l
  const hasExpiry = expiresAtMs !== undefined
  const saysMore = startedAtMs !== undefined || progress !== undefined || hasExpiry
  if (worker !== undefined || saysMore) fields.push(worker ?? '')
  if (saysMore) fields.push(startedAtMs ?? 0)
  if (progress !== undefined || hasExpiry) fields.push(progress ?? 0)
  if (hasExpiry) fields.push(expiresAtMs)
  return fields
}

function leaseFromFields(f: LeaseFields): Lease {
  const [, , , , , , worker = '', startedAtMs = 0, progress = 0, expiresAtMs = 0] = f
  return {
    sessionId: f[0],
    nodeId: f[1],
    token: f[2],
    attempt: f[3],
    grantedAtMs: f[4],
    deadlineMs: f[5],
    ...(worker === '' ? {} : { worker }),
    ...(startedAtMs === 0 ? {} : { startedAtMs }),
    ...(progress === 0 ? {} : { progress }),
    ...(expiresAtMs === 0 ? {} : { expiresAtMs }),
  }
}

const marksToFields = (marks: readonly IdempotencyRecord[]): MarkFields[] =>
  marks.map((m) => [m.hash, m.version, m.attempt])
const marksFromFields = (fields: readonly MarkFields[]): IdempotencyRecord[] =>
  fields.map((f) => ({ hash: f[0], version: f[1], attempt: f[2] }))

type TaskFields = [
  string,
  number,
  number,
  number,
  DefinitionFields,
  number,
  number,
  number,
  number,
  LeaseFields | 0,
  AttemptFields[],
  number,
  number,
  MarkFields[],
  OriginFields | 0,
  ExtraFields?,
]

/** [event, includesPayload, atMs, task] */
type CauseFields = [number, number, number, TaskFields]

/** [reason, snoozed, redriven, attemptsBefore, claim, cause, isReplaced?, undone?, agesFromMs?] */
type ExtraFields = [
  ...[string, number, number, number, ReservationFields | 0, CauseFields | 0],
  ...[number?, [number, number]?, number?],
]

/** No lease has the token 0. */
const noneUndone: [number, number] = [0, 0]

function extraToFields(extra: TaskExtra): ExtraFields {
  const { claim, cause } = extra
  const fields: ExtraFields = [
    extra.endNote,
    extra.snoozeCount,
    extra.redriveCount,
    extra.attemptsBefore,
    claim === undefined ? 0 : reservationToFields(claim),
    cause === undefined ? 0 : causeToFields(cause),
  ]
  const { isReplaced, undone, agesFromMs } = extra
  const last = agesFromMs !== undefined ? 3 : undone !== undefined ? 2 : isReplaced === true ? 1 : 0
  if (last >= 1) fields.push(isReplaced === true ? 1 : 0)
  if (last >= 2) fields.push(undone === undefined ? noneUndone : undoneToFields(undone))
  if (agesFromMs !== undefined) fields.push(agesFromMs)
  return fields
}

function extraFromFields(f: ExtraFields): TaskExtra {
  const extra: TaskExtra = {
    endNote: f[0],
    snoozeCount: f[1],
    redriveCount: f[2],
    attemptsBefore: f[3],
    claim: f[4] === 0 ? undefined : reservationFromFields(f[4]),
    cause: f[5] === 0 ? undefined : causeFromFields(f[5]),
  }
  return {
    ...extra,
    ...(f[6] === 1 ? { isReplaced: true } : {}),
    ...(f[7] === undefined || f[7][0] === 0 ? {} : { undone: undoneFromFields(f[7]) }),
    ...(f[8] === undefined ? {} : { agesFromMs: f[8] }),
  }
}

const undoneOutcomes = ['NOT_SENT', 'SNOOZED'] as const

function undoneToFields({ token, outcome }: ReleasedAttempt): [number, number] {
  return [token, undoneOutcomes.indexOf(outcome)]
}

function undoneFromFields([token, kind]: [number, number]): ReleasedAttempt {
  return { token, outcome: named(undoneOutcomes, kind, 'outcome') }
}

function causeToFields({ event, includesPayload, atMs, task }: CallbackCause): CauseFields {
  return [callbackEvents.indexOf(event), includesPayload ? 1 : 0, atMs, taskToFields(task)]
}

function causeFromFields(f: CauseFields): CallbackCause {
  return {
    event: named(callbackEvents, f[0], 'event of a callback'),
    includesPayload: f[1] === 1,
    atMs: f[2],
    task: taskFromFields(f[3]),
  }
}

export function encodeTask(task: TaskRecord): Uint8Array {
  return packr.pack(taskToFields(task))
}

function taskToFields(task: TaskRecord): TaskFields {
  const fields: TaskFields = [
    task.key,
    task.number,
    states.indexOf(task.state),
    task.version,
    definitionToFields(task.definition),
    task.createdAtMs,
    task.updatedAtMs,
    task.nextAttemptAtMs,
    task.attemptCount,
    task.lease === undefined ? 0 : leaseToFields(task.lease),
    task.attempts.map(attemptToFields),
    task.endedAtMs,
    reasons.indexOf(task.endReason),
    marksToFields(task.requests),
    task.origin === undefined ? 0 : originToFields(task.origin),
  ]
  if (task.extra !== undefined) fields.push(extraToFields(task.extra))
  return fields
}

export function decodeTask(bytes: Uint8Array): TaskRecord {
  return taskFromFields(packr.unpack(bytes) as TaskFields)
}

function taskFromFields(f: TaskFields): TaskRecord {
  const lease = f[9]
  const origin = f[14]
  const task: TaskRecord = {
    key: f[0],
    number: f[1],
    state: named(states, f[2], 'state'),
    version: f[3],
    definition: definitionFromFields(f[4]),
    createdAtMs: f[5],
    updatedAtMs: f[6],
    nextAttemptAtMs: f[7],
    attemptCount: f[8],
    lease: lease === 0 ? undefined : leaseFromFields(lease),
    attempts: f[10].map(attemptFromFields),
    endedAtMs: f[11],
    endReason: named(reasons, f[12], 'end reason'),
    requests: marksFromFields(f[13]),
    origin: origin === 0 ? undefined : originFromFields(origin),
  }
  if (f[15] !== undefined) task.extra = extraFromFields(f[15])
  return task
}

export function encodeReservation(claim: ReservationRecord): Uint8Array {
  return packr.pack(claimRecordToFields(claim))
}

export function decodeReservation(bytes: Uint8Array): ReservationRecord {
  return claimRecordFromFields(packr.unpack(bytes) as ClaimRecordFields)
}

type ScheduleFields = [
  string,
  number,
  number,
  Uint8Array,
  DefinitionFields,
  number,
  number,
  number,
  number,
  number,
  number,
  MarkFields[],
  LifeFields?,
]

export function encodeSchedule(schedule: ScheduleRecord): Uint8Array {
  const fields: ScheduleFields = [
    schedule.key,
    schedule.number,
    schedule.version,
    schedule.spec,
    definitionToFields(schedule.template),
    schedule.paused ? 1 : 0,
    schedule.nextNominalMs,
    schedule.lastNominalMs,
    schedule.firedCount,
    schedule.createdAtMs,
    schedule.updatedAtMs,
    marksToFields(schedule.requests),
  ]
  if (schedule.life !== undefined) fields.push(lifeToFields(schedule.life))
  return packr.pack(fields)
}

export function decodeSchedule(bytes: Uint8Array): ScheduleRecord {
  const f = packr.unpack(bytes) as ScheduleFields
  const schedule: ScheduleRecord = {
    key: f[0],
    number: f[1],
    version: f[2],
    spec: f[3],
    template: definitionFromFields(f[4]),
    paused: f[5] === 1,
    nextNominalMs: f[6],
    lastNominalMs: f[7],
    firedCount: f[8],
    createdAtMs: f[9],
    updatedAtMs: f[10],
    requests: marksFromFields(f[11]),
  }
  if (f[12] !== undefined) schedule.life = lifeFromFields(f[12])
  return schedule
}

/** What the store keeps once per group, in the same batch as the records it belongs to. */
export interface StoredMeta {
  readonly shard: ShardMeta
  readonly membership: StoredMembership
  /** Bytes of payloads by namespace. Absent: written before they were counted. */
  readonly payloadBytes?: readonly (readonly [namespace: string, bytes: number])[]
}

export interface StoredMembership {
  readonly voters: readonly number[]
  readonly votersOutgoing: readonly number[]
  readonly learners: readonly number[]
  readonly learnersNext: readonly number[]
  readonly autoLeave: boolean
}

export function encodeMeta(meta: StoredMeta): Uint8Array {
  const { shard, membership: m } = meta
  const fields: unknown[] = [
    shard.appliedIndex,
    shard.appliedTerm,
    shard.clockMs,
    shard.nextNumber,
    shard.digestHigh,
    shard.digestLow,
    shard.taskCount,
    shard.sessions.map((s) => [s.id, s.nodeId, s.ttlMs, s.expiresAtMs]),
    [m.voters, m.votersOutgoing, m.learners, m.learnersNext, m.autoLeave ? 1 : 0],
  ]
  const { counts, creationsUntilMs } = shard
  const more = [
    counts?.map((c) => [c.namespace, c.queue, c.counts]),
    meta.payloadBytes,
    creationsUntilMs,
  ]
  // 0 holds the place of what is absent before something that is not.
  const last = more.findLastIndex((field) => field !== undefined)
  for (const field of more.slice(0, last + 1)) fields.push(field ?? 0)
  return packr.pack(fields)
}

function countsFromFields(f: readonly [string, string, number[]]): QueueCounts {
  return { namespace: f[0], queue: f[1], counts: f[2] }
}

export function decodeMeta(bytes: Uint8Array): StoredMeta {
  const f = packr.unpack(bytes) as [
    number,
    number,
    number,
    number,
    number,
    number,
    number,
    [number, number, number, number][],
    [number[], number[], number[], number[], number],
    ([string, string, number[]][] | 0)?,
    ([string, number][] | 0)?,
    number?,
  ]
  const [counts, payloadBytes, creationsUntilMs] = [f[9] || undefined, f[10] || undefined, f[11]]
  const sessions: SessionRecord[] = f[7].map((s) => ({
    id: s[0],
    nodeId: s[1],
    ttlMs: s[2],
    expiresAtMs: s[3],
  }))
  return {
    shard: {
      appliedIndex: f[0],
      appliedTerm: f[1],
      clockMs: f[2],
      nextNumber: f[3],
      digestHigh: f[4],
      digestLow: f[5],
      taskCount: f[6],
      sessions,
      ...(counts === undefined ? {} : { counts: counts.map(countsFromFields) }),
      ...(creationsUntilMs === undefined ? {} : { creationsUntilMs }),
    },
    membership: {
      voters: f[8][0],
      votersOutgoing: f[8][1],
      learners: f[8][2],
      learnersNext: f[8][3],
      autoLeave: f[8][4] === 1,
    },
    ...(payloadBytes === undefined ? {} : { payloadBytes }),
  }
}
