// Layouts of the records in the state store: tasks, reservations, schedules and the meta row. The
// store adds a format byte and a CRC (docs/internals/storage-layout.md, "State records").

import {
  type AttemptDetails,
  attemptOutcomes,
  type AttemptRecord,
  type CallbackCause,
  endReasons,
  type IdempotencyRecord,
  type Lease,
  namesByCode,
  type ReleasedAttempt,
  type ReservationRecord,
  type ScheduleRecord,
  type ShardMeta,
  type TaskExtra,
  type TaskRecord,
} from '#machine'
import {
  callbackEvent,
  definition,
  reservation,
  resultDetailFields,
  taskState,
} from './definition-codec.ts'
import {
  bytes,
  flag,
  type Layout,
  listOf,
  number,
  oneOf,
  optional,
  orNone,
  packr,
  recordLayout,
  text,
  verbatim,
} from './layout.ts'
import { life, origin } from './schedule-codec.ts'

const details = recordLayout<AttemptDetails>(7, {
  ...resultDetailFields,
  grantedAtMs: number,
  retryAfterMs: number,
  nextAttemptAtMs: number,
})

const attempt = recordLayout<AttemptRecord>(12, {
  attempt: number,
  token: number,
  sessionId: number,
  nodeId: number,
  startedAtMs: number,
  endedAtMs: number,
  outcome: oneOf(namesByCode(attemptOutcomes, 'record'), 'outcome'),
  status: number,
  error: text,
  response: bytes,
  details: optional(details, 0),
  worker: optional(text),
})

const lease = recordLayout<Lease>(10, {
  sessionId: number,
  nodeId: number,
  token: number,
  attempt: number,
  grantedAtMs: number,
  deadlineMs: number,
  worker: optional(text, ''),
  startedAtMs: optional(number, 0),
  progress: optional(text, 0),
  expiresAtMs: optional(number, 0),
})

const requests = listOf(
  recordLayout<IdempotencyRecord>(3, { hash: number, version: number, attempt: number }),
)

const cause = recordLayout<CallbackCause>(4, {
  event: callbackEvent,
  includesPayload: flag,
  atMs: number,
  // Recursive: `task` is declared below.
  task: { encode: (value) => task.encode(value), decode: (stored) => task.decode(stored) },
})

const released = recordLayout<ReleasedAttempt>(2, {
  token: number,
  outcome: oneOf(namesByCode(attemptOutcomes, 'released'), 'outcome'),
})

const extra = recordLayout<TaskExtra>(9, {
  endNote: text,
  snoozeCount: number,
  redriveCount: number,
  attemptsBefore: number,
  claim: orNone(reservation),
  cause: orNone(cause),
  isReplaced: optional(flag, 0),
  // No lease has the token 0.
  undone: optional(released, [0, 0], (stored: number[]) => stored[0] === 0),
  agesFromMs: optional(number),
})

const task: Layout<TaskRecord> = recordLayout<TaskRecord>(16, {
  key: text,
  number,
  state: taskState,
  version: number,
  definition,
  createdAtMs: number,
  updatedAtMs: number,
  nextAttemptAtMs: number,
  attemptCount: number,
  lease: orNone(lease),
  attempts: listOf(attempt),
  endedAtMs: number,
  endReason: oneOf(endReasons, 'end reason'),
  requests,
  origin: orNone(origin),
  extra: optional(extra),
})

export function encodeTask(record: TaskRecord): Uint8Array {
  return packr.pack(task.encode(record))
}

export function decodeTask(stored: Uint8Array): TaskRecord {
  return task.decode(packr.unpack(stored))
}

const reservationRecord = recordLayout<ReservationRecord>(6, {
  key: text,
  number,
  task: text,
  untilMs: number,
  attempt: optional(number),
  cancelled: optional(number),
})

export function encodeReservation(record: ReservationRecord): Uint8Array {
  return packr.pack(reservationRecord.encode(record))
}

export function decodeReservation(stored: Uint8Array): ReservationRecord {
  return reservationRecord.decode(packr.unpack(stored))
}

const schedule = recordLayout<ScheduleRecord>(13, {
  key: text,
  number,
  version: number,
  spec: bytes,
  template: definition,
  paused: flag,
  nextNominalMs: number,
  lastNominalMs: number,
  firedCount: number,
  createdAtMs: number,
  updatedAtMs: number,
  requests,
  life: optional(life),
})

export function encodeSchedule(record: ScheduleRecord): Uint8Array {
  return packr.pack(schedule.encode(record))
}

export function decodeSchedule(stored: Uint8Array): ScheduleRecord {
  return schedule.decode(packr.unpack(stored))
}

/** One row per group, written in the same batch as the records that it describes. */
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

const numbers = listOf(number)

const meta = recordLayout<ShardMeta & Omit<StoredMeta, 'shard'>>(12, {
  appliedIndex: number,
  appliedTerm: number,
  clockMs: number,
  nextNumber: number,
  digestHigh: number,
  digestLow: number,
  taskCount: number,
  sessions: listOf(
    recordLayout(4, { id: number, nodeId: number, ttlMs: number, expiresAtMs: number }),
  ),
  membership: recordLayout(5, {
    voters: numbers,
    votersOutgoing: numbers,
    learners: numbers,
    learnersNext: numbers,
    autoLeave: flag,
  }),
  counts: optional(listOf(recordLayout(3, { namespace: text, queue: text, counts: numbers })), 0),
  payloadBytes: optional(verbatim(), 0),
  creationsUntilMs: optional(number),
})

export function encodeMeta({ shard, ...rest }: StoredMeta): Uint8Array {
  return packr.pack(meta.encode({ ...shard, ...rest }))
}

export function decodeMeta(stored: Uint8Array): StoredMeta {
  const { membership, payloadBytes, ...shard } = meta.decode(packr.unpack(stored))
  return payloadBytes === undefined ? { shard, membership } : { shard, membership, payloadBytes }
}
