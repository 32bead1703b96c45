// Encodes and decodes a row of a shard's event log. Before state format 3, a row is a msgpack array
// of events. From format 3 on it is a packed binary row, in which an event omits the fields that it
// shares with the previous event:
//
//   row   = 3 | event …
//   event = type u8 | state u8 | changed u8 | index? | atMs? | attempt? | queue? | details? | key

import { Packr } from 'msgpackr'
import { type MachineEvent, namesByCode, taskStates } from '#machine'
import { PackedReader, PackedWriter } from './byte-cursor.ts'
import type { StateFormat } from './record-codec.ts'

export interface EventPosition {
  readonly index: number
  /**
   * The event's offset within its log entry, from 0. Nodes exchange this field, so keep its name.
   */
  readonly place: number
}

export interface LoggedEvent extends Omit<MachineEvent, 'type'> {
  readonly type: (typeof eventTypes)[number]
  /** A description for people, if the type is not enough. */
  readonly message?: string
  /** The shard that the event is about, if another Raft group logs it. */
  readonly shard?: number
}

export interface ShardEvent extends LoggedEvent, EventPosition {}

/** The events of one entry; never empty. */
export interface EntryEvents {
  readonly index: number
  readonly events: readonly LoggedEvent[]
}

/** A type's position is its stored code: append only. */
export const eventTypes = [
  'TASK_CREATED',
  'TASK_UPDATED',
  'TASK_CLAIMED',
  'TASK_STARTED',
  'TASK_RETRYING',
  'TASK_COMPLETED',
  'TASK_FAILED',
  'TASK_CANCELLED',
  'TASK_EXPIRED',
  'TASK_SKIPPED',
  'TASK_REDRIVEN',
  'LEASE_LOST',
  'SCHEDULE_CREATED',
  'SCHEDULE_UPDATED',
  'SCHEDULE_DELETED',
  'SCHEDULE_PAUSED',
  'SCHEDULE_RESUMED',
  'TARGET_DISABLED',
  'QUEUE_PAUSED',
  'QUEUE_RESUMED',
  'DEAD_LETTERS_FULL',
  'LEADER_CHANGED',
  'NODE_UP',
  'NODE_DOWN',
  'CLOCK_SKEW',
  'SCHEDULE_COMPLETED',
  'TASK_OVERDUE',
  'CLUSTER_PAUSED',
  'CLUSTER_RESUMED',
  'FORECAST_LATE',
  'BACKUP_COMPLETED',
  'BACKUP_FAILED',
] as const
const states = namesByCode(taskStates, 'event')

/** The first byte of a packed row. A msgpack array begins with 0x90 or more. */
const packedEvents = 3
/**
 * The bits of the `changed` byte. The details (a message and a shard) are never inherited from the
 * previous event.
 */
const has = { index: 1, atMs: 2, attempt: 4, queue: 8, details: 16 } as const
/** The values that the first event of a row is compared with. */
const noEvent = { atMs: 0, attempt: 0, queue: '' }

const packr = new Packr({ useRecords: false })
const out = new PackedWriter()

/** Encodes one row. The returned bytes are valid only until the next call. */
export function encodeEvents(entries: readonly EntryEvents[], format: StateFormat): Uint8Array {
  if (format >= packedEvents) return packEvents(entries)
  const fields = entries.flatMap(({ index, events }) =>
    events.map((event, place) => eventToFields(event, index, place)),
  )
  return packr.pack(fields)
}

export function decodeEvents(stored: Uint8Array): ShardEvent[] {
  const isPacked = stored[0] === packedEvents
  return (isPacked ? unpackFields(stored) : (packr.unpack(stored) as EventFields[])).map(
    eventFromFields,
  )
}

function packEvents(entries: readonly EntryEvents[]): Uint8Array {
  out.begin()
  out.byte(packedEvents)
  let last = noEvent
  for (const { index, events } of entries) {
    let beginsEntry: number = has.index
    events.forEach((event) => {
      const { atMs, attempt, queue, message, shard } = event
      const changed =
        beginsEntry |
        (atMs === last.atMs ? 0 : has.atMs) |
        (attempt === last.attempt ? 0 : has.attempt) |
        (queue === last.queue ? 0 : has.queue) |
        (message === undefined && shard === undefined ? 0 : has.details)
      out.byte(eventTypes.indexOf(event.type))
      out.byte(stateCodeOf(event))
      out.byte(changed)
      if (changed !== 0) writeChanged(event, index, changed)
      out.text(event.key)
      last = event
      beginsEntry = 0
    })
  }
  return out.lend()
}

function writeChanged(event: LoggedEvent, index: number, changed: number): void {
  if (changed & has.index) out.compact(index)
  if (changed & has.atMs) out.compact(event.atMs)
  if (changed & has.attempt) out.compact(event.attempt)
  if (changed & has.queue) out.text(event.queue)
  if (changed & has.details) {
    out.text(event.message ?? '')
    out.compact(event.shard ?? 0)
  }
}

function unpackFields(stored: Uint8Array): EventFields[] {
  const from = new PackedReader(stored, 1)
  const all: EventFields[] = []
  let { atMs, attempt, queue } = noEvent
  let index = 0
  for (let place = 0; !from.isAtEnd; place += 1) {
    const [type, state, changed] = [from.byte(), from.byte(), from.byte()]
    if (changed & has.index) [index, place] = [from.compact(), 0]
    if (changed & has.atMs) atMs = from.compact()
    if (changed & has.attempt) attempt = from.compact()
    if (changed & has.queue) queue = from.text()
    const [message, shard] = changed & has.details ? [from.text(), from.compact()] : ['', 0]
    all.push([index, place, type, atMs, from.text(), queue, state, attempt, message, shard])
  }
  return all
}

function stateCodeOf({ state }: LoggedEvent): number {
  return state === undefined ? 0 : taskStates[state].event
}

type EventFields = [
  ...[number, number, number, number, string, string, number, number],
  ...([] | [message: string, shard: number]),
]

function eventToFields(event: LoggedEvent, index: number, place: number): EventFields {
  const { type, atMs, key, queue, attempt, message, shard } = event
  const typeCode = eventTypes.indexOf(type)
  const stateCode = stateCodeOf(event)
  if (message === undefined && shard === undefined) {
    return [index, place, typeCode, atMs, key, queue, stateCode, attempt]
  }
  const more = [message ?? '', shard ?? 0] as const
  return [index, place, typeCode, atMs, key, queue, stateCode, attempt, ...more]
}

function eventFromFields(fields: EventFields): ShardEvent {
  const [index, place, type, atMs, key, queue, state, attempt, message = '', shard = 0] = fields
  return {
    index,
    place,
    type: eventTypes[type] as LoggedEvent['type'],
    atMs,
    key,
    queue,
    state: states[state],
    attempt,
    ...(message === '' ? {} : { message }),
    ...(shard === 0 ? {} : { shard }),
  }
}
