// Generates sample tasks, schedules and queues from the schema, in the API's JSON form, so that
// every field is set in some sample. A field's value is derived from its type. If the server
// rejects that value, add a line to `valid`.

import protobuf from 'protobufjs'
import { behaviorOf, internalRoot, type MessageName } from '#proto'

export type Json = string | number | boolean | Json[] | JsonObject
export interface JsonObject {
  [name: string]: Json
}

export const namespace = 'every-field'
/** The queue of all sample tasks. It is paused, so that nothing is delivered. */
export const queueId = 'paused'

const inMonths = (count: number): string =>
  new Date(Date.UTC(new Date().getUTCFullYear() + 1, count)).toISOString().replace('.000', '')

/**
 * Values that replace the generated ones. A key is either a path from the resource, or a message
 * and field. Null omits the field, and a repeated field gets the value as its only item. `{tag}`
 * becomes a text that is unique to the resource, and `{host}` the address of the test's server.
 */
const valid: Readonly<Record<string, Json | null>> = {
  'Task.namespace': namespace,
  'Schedule.namespace': namespace,
  'Queue.namespace': namespace,
  'Task.queue': queueId,
  'TaskTemplate.queue': queueId,
  'Task.contentType': 'text/x-sample',
  'TaskTemplate.contentType': 'text/x-sample',
  'Task.delay': '7200s',
  // A digest does not read back as it was sent. The conformance suite sends one from each client.
  'Dedupe.onConflict': 'DEDUPE_CONFLICT_DEBOUNCE',
  'Dedupe.maxCount': null,
  'WebhookTarget.url': 'http://{host}/{tag}',
  'WebhookTarget.method': 'HTTP_METHOD_PUT',
  'WebhookTarget.signingSecret': 'signer',
  'WebhookTarget.credential': 'bearer',
  'SqsDestination.queueUrl': 'http://{host}/1/{tag}.fifo',
  'RetryPolicy.jitter': 0.25,
  'RetryRule.action': 'RETRY_ACTION_THROTTLE',
  'HttpStatusRange.first': 501,
  'HttpStatusRange.last': 507,
  'TraceContext.traceparent': `00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01`,
  'Callback.events': 'CALLBACK_EVENT_DEAD_LETTER',
  'Callback.queue': queueId,
  'Callback.consecutiveFailures': null,
  'Schedule.callbacks.events': 'CALLBACK_EVENT_RECOVERY',
  'Schedule.callbacks.consecutiveFailures': 7,
  'ScheduleSpec.cron': '5 4 * * 3',
  'ScheduleSpec.excludeCron': '* * 25 12 *',
  'ScheduleSpec.rrules': 'FREQ=MONTHLY;BYDAY=-1FR',
  'ScheduleSpec.startTime': inMonths(2),
  'ScheduleSpec.endTime': inMonths(30),
  'ScheduleSpec.endDate': inMonths(30).slice(0, 10),
  'ScheduleSpec.excludeDates': inMonths(5).slice(0, 10),
  'ScheduleSpec.timeZone': 'Asia/Tokyo',
  'IntervalSpec.every': '18000s',
  'IntervalSpec.anchor': 'INTERVAL_ANCHOR_START',
  'CalendarUse.calendarId': 'holidays',
}

/**
 * Mutually exclusive fields that the schema does not declare as a oneof. Each alternative gets its
 * own samples.
 */
const exclusive: Readonly<Record<string, readonly (readonly string[])[][]>> = {
  Task: [
    [['scheduleTime'], ['delay']],
    [
      ['taskId', 'ifExists', 'jitter'],
      ['dedupe', 'orderingKey'],
    ],
  ],
  ScheduleSpec: [[['endTime'], ['endDate']]],
  WebhookTarget: [[['signingSecret'], ['unsigned']]],
  RetryPolicy: [[['waits'], ['minBackoff', 'maxBackoff', 'backoffMultiplier']]],
}

export const typeOf = (name: MessageName): protobuf.Type =>
  internalRoot().lookupType(`sched.v1.${name}`)

/** Whether a sample has the fields that a caller can send, or those that a server can return. */
type Side = 'request' | 'response'

/** Builds as few samples as are needed to set each field at least once. */
export function buildSamples(name: MessageName, side: Side): JsonObject[] {
  return buildMessageSamples(typeOf(name), name, side)
}

export function fillPlaceholders(
  sample: JsonObject,
  words: { tag: string; host: string },
): JsonObject {
  const text = JSON.stringify(sample)
  return JSON.parse(text.replaceAll('{tag}', words.tag).replaceAll('{host}', words.host))
}

function buildMessageSamples(type: protobuf.Type, path: string, side: Side): JsonObject[] {
  const isWanted = (field: protobuf.Field): boolean =>
    side === 'response'
      ? behaviorOf(field) !== 'INPUT_ONLY'
      : behaviorOf(field) !== 'OUTPUT_ONLY' && field.name !== 'etag'
  const wanted = type.fieldsArray.filter(isWanted)
  const buildCombinedSamples = (names: readonly string[]): JsonObject[] =>
    mergeByPosition(
      wanted
        .filter(({ name }) => names.includes(name))
        .map((f) => buildFieldSamples(f, path, side)),
    )
  const oneofs = type.oneofsArray.map(({ oneof }) => oneof.map((name) => [name]))
  const choices = [...oneofs, ...(exclusive[type.name] ?? [])]
  const free = wanted.map(({ name }) => name).filter((name) => !choices.flat(2).includes(name))
  const samples = mergeByPosition([
    buildCombinedSamples(free),
    ...choices.map((sides) => sides.flatMap(buildCombinedSamples)),
  ])
  return type.name === 'QueueTarget' ? samples.map(withConnection) : samples
}

/**
 * Sets the connection that fits the target's destination. The test names each connection after its
 * kind.
 */
function withConnection(target: JsonObject): JsonObject {
  const kinds = typeOf('QueueTarget').oneofsArray.flatMap(({ oneof }) => oneof)
  return { ...target, connection: kinds.find((kind) => kind in target) ?? '' }
}

/**
 * Merges the first items of all lists, then the second items, and so on. Shorter lists wrap around.
 */
function mergeByPosition(lists: readonly JsonObject[][]): JsonObject[] {
  const length = Math.max(1, ...lists.map((list) => list.length))
  return Array.from({ length }, (_, at) =>
    Object.assign({}, ...lists.map((list) => list[at % list.length])),
  )
}

function buildFieldSamples(field: protobuf.Field, parentPath: string, side: Side): JsonObject[] {
  const { name, resolvedType } = field
  const path = `${parentPath}.${name}`
  const given = path in valid ? valid[path] : valid[`${field.parent?.name}.${name}`]
  if (given === null) return []
  const isMessage = resolvedType instanceof protobuf.Type && !field.type.startsWith('google.')
  const values = isMessage
    ? buildMessageSamples(resolvedType, path, side)
    : [given ?? generateValue(field)]
  return values.map((value) => ({ [name]: field.repeated ? [value] : value }))
}

/** Derives a value from the field's name or number, so that two swapped fields are noticed. */
function generateValue({ id, name, map, parent, type, resolvedType }: protobuf.Field): Json {
  const text = `${name}-{tag}`
  if (map) return { [`x-${parent?.name.toLowerCase()}-${name}`]: text }
  // Use an enum's last value, because the first means "unspecified" and the second is usually the
  // default.
  if (resolvedType instanceof protobuf.Enum) return Object.keys(resolvedType.values).at(-1) ?? ''
  const count = 2 + (id % 7)
  const values: Readonly<Record<string, Json>> = {
    string: text,
    bytes: Buffer.from(`the ${name} ✓`).toString('base64'),
    bool: true,
    double: count + 0.5,
    int32: count,
    uint32: count,
    fixed32: count,
    int64: `${100 + id}`,
    uint64: `${100 + id}`,
    'google.protobuf.Duration': `${600 + 7 * id}s`,
    'google.protobuf.Timestamp': inMonths(id),
  }
  const value = values[type]
  if (value === undefined) throw new Error(`samples.ts has no value for the type ${type}`)
  return value
}
