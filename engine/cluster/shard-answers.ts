// Prepares a shard's response for its caller: as a copy on this node, or encoded for another one.
// A call may name more records than fit into one message, as a batch cancel of a thousand large
// tasks does. By then the write has happened, so the call must not fail. The response names the
// remaining records instead, and the caller reads them.

import { pack, unpack } from 'msgpackr'
import type { AnswerOf, ReadRequest, ShardCallName } from '#engine/leader/shard-calls'
import {
  decodeSchedule,
  decodeTask,
  encodeSchedule,
  encodeTask,
} from '#engine/shard/codec/record-codec'
import type { ScheduleRecord, TaskRecord } from '#machine'

/**
 * A response ends with the record that reaches this size. Lists and grants are paged well below it,
 * so only calls that name their records are affected.
 */
export const answerBytesMax: number = 16 << 20

type Answer = AnswerOf<ShardCallName>
/** A record in its stored encoding, 0 if it does not exist, or its key if it did not fit. */
type WireRecord = Uint8Array | 0 | string

/** Both lists are always sent. */
interface WireAnswer {
  readonly tasks: WireRecord[]
  readonly schedules: WireRecord[]
  readonly rest: object
}

interface Records {
  readonly tasks?: readonly (TaskRecord | undefined)[]
  readonly schedules?: readonly (ScheduleRecord | undefined)[]
}

/**
 * Copies the records of a response. The state machine changes its records in place, so a caller on
 * the same node would otherwise see them change whenever it awaits something. A shallow copy is
 * enough, because the machine replaces the nested values.
 */
export function copyRecords<A extends object>(answer: A): A {
  const { tasks, schedules } = answer as Records
  if (!tasks?.length && !schedules?.length) return answer
  return {
    ...answer,
    ...(tasks && { tasks: tasks.map((task) => task && { ...task }) }),
    ...(schedules && { schedules: schedules.map((schedule) => schedule && { ...schedule }) }),
  }
}

export function encodeAnswer(answer: Answer, bytesMax: number = Infinity): Uint8Array {
  const { tasks = [], schedules = [], ...rest } = answer as Records
  let bytes = 0
  const toWire = <R extends { key: string }>(
    record: R | undefined,
    encode: (record: R) => Uint8Array,
  ): WireRecord => {
    if (record === undefined) return 0
    if (bytes >= bytesMax) return record.key
    const encoded = encode(record)
    bytes += encoded.length
    return encoded
  }
  return pack({
    tasks: tasks.map((task) => toWire(task, encodeTask)),
    schedules: schedules.map((schedule) => toWire(schedule, encodeSchedule)),
    rest,
  } satisfies WireAnswer)
}

/** The number of records that one further read asks for. Those that do not fit are read in vain. */
const keysPerRead = 32

/** Decodes a response. `read` fetches the records that did not fit, from the same replica. */
export async function decodeAnswer(
  body: Uint8Array,
  read: (request: ReadRequest) => Promise<Uint8Array>,
): Promise<Answer> {
  const wire = unpack(body) as WireAnswer
  for (const kind of ['tasks', 'schedules'] as const) {
    const records = wire[kind]
    // Each read returns at least its first record, so this loop ends.
    while (records.some(isKey)) {
      const positions = [...records.keys()].filter((at) => isKey(records[at])).slice(0, keysPerRead)
      const keys = positions.map((at) => records[at])
      const request = { tasks: [], schedules: [], stale: true, [kind]: keys }
      const found = (unpack(await read(request)) as WireAnswer)[kind]
      for (const [i, at] of positions.entries()) records[at] = found[i] ?? 0
    }
  }
  const tasks = wire.tasks.map((one) => (isBytes(one) ? decodeTask(one) : undefined))
  const schedules = wire.schedules.map((one) => (isBytes(one) ? decodeSchedule(one) : undefined))
  return { ...wire.rest, tasks, schedules } as unknown as Answer
}

const isKey = (record: WireRecord | undefined): boolean => typeof record === 'string'
const isBytes = (record: WireRecord): record is Uint8Array => typeof record === 'object'
