// Layouts of the records in the state store: tasks, reservations, schedules and the meta row. The
// store adds a format byte and a CRC (docs/internals/storage-layout.md, "State records").

import { latestLevel } from '#base/feature-levels'
import type { OldBacklog, ReservationRecord, ScheduleRecord, ShardMeta, TaskRecord } from '#machine'
import { definition } from './definition-codec.ts'
import {
  bytes,
  flag,
  listOf,
  number,
  optional,
  packr,
  recordLayout,
  text,
  verbatim,
} from './layout.ts'
import { packedFormat, packTask, unpackTask } from './packed-task.ts'
import { life } from './schedule-codec.ts'
import { requests } from './edit-layout.ts'
import { task } from './task-layout.ts'

/**
 * In format 1, task records are msgpack and each index entry is a row. From format 2 on, newly
 * written task records are packed, and several index entries may share a row (a page). From format
 * 3 on, event rows are packed too, and flushes maintain the creation index. Format 4 adds the end
 * index. Rows in older formats stay readable.
 */
export type StateFormat = 1 | 2 | 3 | 4
export const latestStateFormat = 4

/**
 * The lowest first byte of a msgpack array. A smaller first byte is the number of a state format.
 */
const firstArrayByte = 0x90
/** From this feature level on, a meta row begins with its level. State formats stay below it. */
const firstLevelByte = 13

export function encodeTask(record: TaskRecord, format: StateFormat = 1): Uint8Array {
  return format === 1 ? packr.pack(task.encode(record)) : Buffer.from(packTask(record))
}

export function decodeTask(stored: Uint8Array, expectedKey?: string): TaskRecord {
  if (stored[0] === packedFormat) return unpackTask(stored, expectedKey)
  return task.decode(packr.unpack(stored))
}

export const reservationRecord = recordLayout<ReservationRecord>(6, {
  key: text,
  number,
  task: text,
  untilMs: number,
  // If `cancelled` is present, an absent `attempt` is read back as 0.
  attempt: optional(number, { since: 0, none: 0, isNone: () => false }),
  cancelled: optional(number, { since: 0 }),
})

export function encodeReservation(record: ReservationRecord): Uint8Array {
  return packr.pack(reservationRecord.encode(record))
}

export function decodeReservation(stored: Uint8Array): ReservationRecord {
  return reservationRecord.decode(packr.unpack(stored))
}

export const schedule = recordLayout<ScheduleRecord>(13, {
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
  life: optional(life, { since: 0 }),
})

export function encodeSchedule(record: ScheduleRecord): Uint8Array {
  return packr.pack(schedule.encode(record))
}

export function decodeSchedule(stored: Uint8Array): ScheduleRecord {
  return schedule.decode(packr.unpack(stored))
}

/**
 * The meta row of a Raft group, which is written in the same batch as the records that it
 * describes.
 */
export interface StoredMeta {
  readonly shard: ShardMeta
  readonly membership: StoredMembership
  /** The payload bytes of each namespace. Rows from builds that did not count them have none. */
  readonly payloadBytes?: readonly (readonly [namespace: string, bytes: number])[]
  /** The state format, which defaults to 1 and never decreases (FORMAT-1). */
  readonly format?: Exclude<StateFormat, 1>
  /**
   * The end index still lacks the tasks after this key, and the creation index lacks those of them
   * that are below this number.
   */
  readonly backfill?: { readonly belowNumber: number; readonly afterKey: string }
  readonly oldBacklog?: OldBacklog
}

export interface StoredMembership {
  readonly voters: readonly number[]
  readonly votersOutgoing: readonly number[]
  readonly learners: readonly number[]
  readonly learnersNext: readonly number[]
  readonly autoLeave: boolean
}

const numbers = listOf(number)

export const meta = recordLayout<ShardMeta & Omit<StoredMeta, 'shard' | 'format'>>(18, {
  appliedIndex: number,
  appliedTerm: number,
  clockMs: number,
  nextNumber: number,
  stateHashHigh: number,
  stateHashLow: number,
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
  counts: optional(
    listOf(
      recordLayout(5, {
        namespace: text,
        queue: text,
        counts: numbers,
        snoozedCount: optional(number, { since: 14 }),
        parkedCount: optional(number, { since: 17 }),
      }),
    ),
    {
      since: 0,
      none: 0,
    },
  ),
  payloadBytes: optional(verbatim(), { since: 0, none: 0 }),
  creationsUntilMs: optional(number, { since: 0, none: 0 }),
  backfill: optional(recordLayout(2, { belowNumber: number, afterKey: text }), {
    since: 9,
    none: 0,
  }),
  level: optional(number, { since: 10, none: 0 }),
  lostPeriod: optional(
    recordLayout(3, {
      belowNumber: number,
      untilMs: number,
      capsJitter: optional(flag, { since: 14 }),
    }),
    { since: 10 },
  ),
  stampedFrom: optional(number, { since: 12 }),
  oldBacklog: optional(
    recordLayout(4, {
      untilMs: number,
      queues: listOf(text),
      earlyMs: numbers,
      orderLagMs: optional(number, { since: 15 }),
    }),
    { since: 14 },
  ),
  outcomesSince: optional(recordLayout(2, { number, atMs: number }), { since: 17 }),
})

/**
 * Encodes the meta row. The format byte comes first, so that a build which predates formats fails
 * on it. A trailing field would be silently ignored.
 *
 * For the same reason, the shard's feature level precedes even the format. A single node that is
 * rolled back after finalizing has no peer to reject it. It would otherwise open the state, and
 * drop the newer fields of every record that it writes again.
 */
export function encodeMeta({ shard, format, ...rest }: StoredMeta): Uint8Array {
  const fields = packr.pack(meta.encode({ ...shard, ...rest }))
  const row = format === undefined ? fields : Buffer.concat([Buffer.of(format), fields])
  const { level = 0 } = shard
  return level < firstLevelByte ? row : Buffer.concat([Buffer.of(level), row])
}

export function decodeMeta(stored: Uint8Array): StoredMeta {
  const [first = firstArrayByte] = stored
  if (first >= firstLevelByte && first <= latestLevel) return decodeMeta(stored.subarray(1))
  if (first === 2 || first === 3 || first === 4)
    return { ...decodeMeta(stored.subarray(1)), format: first }
  if (first < firstArrayByte) {
    const [what, known] =
      first < firstLevelByte ? ['format', latestStateFormat] : ['feature level', latestLevel]
    throw new RangeError(
      `the state has ${what} ${first}, this build reads up to ${known}: it was ` +
        'written by a newer schedd; upgrade this node',
    )
  }
  const { membership, payloadBytes, backfill, oldBacklog, ...shard } = meta.decode(
    packr.unpack(stored),
  )
  return {
    shard,
    membership,
    ...(payloadBytes && { payloadBytes }),
    ...(backfill && { backfill }),
    ...(oldBacklog && { oldBacklog }),
  }
}
