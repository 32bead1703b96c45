// Counts the list and map entries of a request before it is decoded. An empty message is two bytes
// on the wire and hundreds in memory, so the size of a request does not bound its cost. This is
// only a coarse check. The services enforce the exact limit of each list.
//   PROTO-9. A request that is decoded has a bounded number of entries, in each list and in all.

import protobuf from 'protobufjs'
import { camelCase, snakeCase } from './field-path.ts'
import { isObject, type JsonProblem, JsonProblems, type JsonValue } from './json-input.ts'
import { apiLimits } from './limits.ts'
import { type MessageName, messageType } from './schema.ts'
import { type WireField, type WireFields, wireFieldsOf } from './wire-fields.ts'

/** The limits that the services enforce, by a field's name in any message. */
const ownLimits: Readonly<Record<string, number>> = {
  tasks: apiLimits.batchCountMax,
  children: apiLimits.batchCountMax,
  schedules: apiLimits.batchCountMax,
  taskIds: apiLimits.batchCountMax,
  requestIds: apiLimits.batchCountMax,
  resources: apiLimits.applyResourceCountMax,
  labels: apiLimits.labelCountMax,
  metadata: apiLimits.metadataCountMax,
  headers: apiLimits.headerCountMax,
  callbacks: apiLimits.callbackCountMax,
  rules: apiLimits.retryRuleCountMax,
  errorTypes: apiLimits.retryRuleErrorTypeCountMax,
  cron: apiLimits.cronCountMax,
  excludeCron: apiLimits.cronCountMax,
  intervals: apiLimits.intervalCountMax,
  rrules: apiLimits.rruleCountMax,
  times: apiLimits.singleTimeCountMax,
  excludeTimes: apiLimits.singleTimeCountMax,
  excludeDates: apiLimits.singleTimeCountMax,
  calendars: apiLimits.calendarUseCountMax,
  days: apiLimits.calendarDayCountMax,
  heldLeases: 2 * apiLimits.workerCapacityMax,
}

/** Lists up to this length always pass, so that in a batch a long list fails only its own task. */
const toleratedCount = 2_000

const { listEntriesMax, requestEntriesMax, jsonDepthMax } = apiLimits

/** What is left of `requestEntriesMax`. */
interface Budget {
  left: number
}

/** The steps to a field, such as `['tasks', 3, 'labels']`; joined only for a refusal. */
type Path = (string | number)[]

/** Throws {@link JsonProblems} if an encoded request has too many entries. */
export function checkWireBounds(name: MessageName, bytes: Uint8Array): void {
  // Every entry takes at least one byte, so a short request cannot have too many.
  if (bytes.length <= toleratedCount) return
  const reader = protobuf.Reader.create(bytes)
  try {
    scanMessage(wireFieldsOf(messageType(name)), reader.len, {
      reader,
      path: [],
      left: requestEntriesMax,
    })
  } catch (error) {
    if (error instanceof JsonProblems) throw error
    // Refuse malformed bytes here. The decoder would first build every entry before the defect.
    refuse([], `is no ${name}: ${(error as Error).message}`)
  }
}

/**
 * Throws {@link JsonProblems} if a JSON request has too many entries or levels. JSON that does not
 * fit the schema passes, and is refused by `fromJson`.
 */
export function checkJsonBounds(name: MessageName, json: JsonValue): void {
  walkJson(messageType(name), json, { path: [], left: requestEntriesMax })
}

interface Scan extends Budget {
  readonly reader: protobuf.Reader
  readonly path: Path
}

function scanMessage(fields: WireFields, end: number, state: Scan): void {
  const { reader, path } = state
  let counts: Map<WireField, number> | undefined
  while (reader.pos < end) {
    const tag = reader.uint32()
    const field = fields[tag >>> 3]
    const isList = field !== undefined && field.isList
    const before = (isList && counts?.get(field)) || 0
    let count = 1
    if (field !== undefined) checkWireType(field, tag & 7)
    if (field === undefined || (tag & 7) !== 2) reader.skipType(tag & 7)
    else {
      const until = reader.uint32() + reader.pos
      if (until > end) throw new RangeError('field reaches beyond its message')
      // Once the budget is spent, keep counting without descending, so the error can name the list.
      if (field.fields !== undefined && state.left >= 0) {
        path.push(field.name)
        scanElement(field.fields, until, state, isList ? before : undefined)
        path.pop()
      } else if (field.wireType !== 2) count = varintCount(reader, until)
      reader.pos = until
    }
    if (!isList) continue
    counts ??= new Map()
    counts.set(field, before + count)
    state.left -= count
  }
  if (counts !== undefined) for (const [field, count] of counts) checkList(field, count, path)
  if (path.length === 0) checkBudget(state)
}

/** Scans a nested message. `position` is its index if it is in a list. */
function scanElement(fields: WireFields, end: number, state: Scan, position?: number): void {
  if (position !== undefined) state.path.push(position)
  scanMessage(fields, end, state)
  if (position !== undefined) state.path.pop()
}

/**
 * Refuses a field with the wrong wire type. proto-loader reads a field by its number alone, and
 * could find entries in it that were not counted here.
 */
function checkWireType({ wireType, declared }: WireField, given: number): void {
  if (given === wireType || (given === 2 && declared.repeated)) return
  throw new RangeError(`field ${declared.id} has the wire type ${given}`)
}

function varintCount({ buf, pos }: protobuf.Reader, until: number): number {
  let count = 0
  for (let at = pos; at < until; at += 1) if ((buf[at] ?? 0) < 0x80) count += 1
  return count
}

function walkJson(
  type: protobuf.Type,
  json: JsonValue,
  state: Budget & { readonly path: Path },
): void {
  const { path } = state
  if (!isObject(json)) return checkDepth(json, path)
  const keys = Object.keys(json)
  if (keys.length > toleratedCount) {
    refuse(path, `has ${keys.length} fields; ${type.name} has ${type.fieldsArray.length}`)
  }
  for (const key of keys) {
    const value = json[key] ?? null
    if (typeof value !== 'object' || value === null) continue
    const name = camelCase(key)
    const field = Object.hasOwn(type.fields, name) ? type.fields[name] : undefined
    if (field !== undefined && (field.repeated || field.map)) {
      const count = Array.isArray(value) ? value.length : Object.keys(value).length
      checkList(field, count, path)
      state.left -= count
      checkBudget(state)
    }
    path.push(key)
    walkValue(field?.resolvedType, value, state)
    path.pop()
  }
}

function walkValue(type: unknown, value: JsonValue, state: Budget & { readonly path: Path }): void {
  if (!(type instanceof protobuf.Type)) return checkDepth(value, state.path)
  if (!Array.isArray(value)) return walkJson(type, value, state)
  for (const [at, one] of (value as readonly JsonValue[]).entries()) {
    state.path.push(at)
    walkJson(type, one, state)
    state.path.pop()
  }
}

/** Limits the depth of free-form JSON such as `payloadJson`, because serializing it recurses. */
function checkDepth(json: JsonValue, path: Path, depth = 1): void {
  if (typeof json !== 'object' || json === null) return
  if (depth > jsonDepthMax) {
    const remedy = 'flatten it, or send it as text'
    throw createProblem(
      formatPath(path),
      `is nested more than ${jsonDepthMax} levels deep: ${remedy}`,
    )
  }
  const values = Array.isArray(json) ? (json as readonly JsonValue[]) : Object.values(json)
  for (const one of values) checkDepth(one, path, depth + 1)
}

function checkList({ name }: { readonly name: string }, count: number, path: Path): void {
  if (count <= toleratedCount) return
  const max = ownLimits[name] ?? listEntriesMax
  if (count > max) refuse([...path, name], `has ${count} entries, at most ${max} are allowed`)
}

function checkBudget({ left }: Budget): void {
  if (left >= 0) return
  const what = `has more than ${requestEntriesMax} entries in all its lists and maps`
  refuse([], `${what}: send it in several parts`)
}

/** Throws a problem whose path is in snake case, like the errors of the services. */
function refuse(path: Path, description: string): never {
  const steps = path.map((step) => (typeof step === 'string' ? snakeCase(step) : step))
  throw createProblem(formatPath(steps) || 'request', description)
}

function formatPath(path: Path): string {
  const steps = path.map((step) => (typeof step === 'string' ? `.${step}` : `[${step}]`))
  return steps.join('').slice(1)
}

function createProblem(field: JsonProblem['field'], description: string): JsonProblems {
  return new JsonProblems([{ field, description }])
}
