// Protobuf cannot tell a limit of 0 from one that is not set, so `"maxAttempts": 0` would retry for
// days, and a rate of 0 would release a queue's backlog. JSON can tell them apart, so REST refuses
// such a zero. Its responses leave zeros out, and can therefore be written back.

import protobuf from 'protobufjs'
import {
  type JsonProblem,
  JsonProblems,
  type JsonValue,
  type MessageName,
  messageType,
  snakeCase,
} from '#proto'

type Members = Readonly<Record<string, JsonValue>>

interface Limits {
  /** The message's limits, each with what to write instead of 0. */
  readonly advice: Readonly<Record<string, string>>
  /**
   * A generated client cannot leave out the fields that its caller has not set. An object that also
   * has all of these is taken to come from one, and its zeros mean "not set".
   */
  readonly others: readonly string[]
}

const noLimit = 'for no limit, leave it out, and in an update name it in updateMask'
const pause = `to stop tasks, pause their queue; ${noLimit}`
const dispatches = { maxDispatchesPerSecond: pause, maxConcurrentDispatches: pause }
const bulk = {
  maxAffected: 'to change nothing, give dryRun',
  maxPerSecond: 'give more, or leave it out for the default',
}

const limitsByMessage: Readonly<Record<string, Limits>> = {
  RetryPolicy: {
    advice: { maxAttempts: 'give 1 for no retries, or -1 with maxAge for no limit' },
    others: ['backoffMultiplier', 'ignoreRetryAfter'],
  },
  RateLimit: { advice: dispatches, others: ['maxBurstSize'] },
  NamespaceQuotas: {
    advice: { ...dispatches, maxWritesPerSecond: `give more; ${noLimit}` },
    others: ['maxLiveTasks', 'maxSchedules', 'maxQueues'],
  },
  Schedule: {
    advice: {
      maxRuns: `to stop the runs, pause the schedule; ${noLimit}`,
      maxConcurrentRuns: 'give 1 or more, or pause the schedule',
    },
    others: ['bufferLimit'],
  },
  CatchupPolicy: {
    advice: { maxCatchupRuns: 'to run none, give the mode SKIP' },
    others: ['mode', 'window', 'misfireGrace'],
  },
  BulkOptions: { advice: bulk, others: ['dryRun'] },
  BackfillScheduleRequest: { advice: bulk, others: ['dryRun', 'newestFirst'] },
}

/** Throws {@link JsonProblems} if a request, which has been parsed already, has a limit of 0. */
export function refuseZeroLimits(requestName: MessageName, json: Members): void {
  const problem = findZero(messageType(requestName), json, '')
  if (problem !== undefined) throw new JsonProblems([problem])
}

function findZero(type: protobuf.Type, json: JsonValue, prefix: string): JsonProblem | undefined {
  if (typeof json !== 'object' || json === null) return undefined
  const members = json as Members
  const own = findOwnZero(type, members, prefix)
  if (own !== undefined) return own
  const ignoresOwnZeros = type.name === 'UpdateScheduleRequest' && !hasMask(members)
  for (const key in members) {
    const value = members[key]
    if (typeof value !== 'object' || value === null) continue
    const inner = (type.fields[key] ?? type.fields[protobuf.util.camelCase(key)])?.resolvedType
    if (!(inner instanceof protobuf.Type)) continue
    const isList = Array.isArray(value)
    for (const [at, one] of (isList ? (value as JsonValue[]) : [value]).entries()) {
      const given = ignoresOwnZeros ? withoutOwnLimits(inner, one) : one
      const problem = findZero(inner, given, `${prefix}${key}${isList ? `[${at}]` : ''}.`)
      if (problem !== undefined) return problem
    }
  }
  return undefined
}

function findOwnZero(type: protobuf.Type, json: Members, prefix: string): JsonProblem | undefined {
  const limits = limitsByMessage[type.name]
  if (limits === undefined) return undefined
  const names = Object.keys(limits.advice)
  const zero = names.find((name) => Number(readMember(json, name) ?? Number.NaN) === 0)
  if (zero === undefined) return undefined
  const all = [...names, ...limits.others]
  // A burst has no effect without a rate, so a rate of 0 beside one was meant as a rate.
  const isMeant = zero === 'maxDispatchesPerSecond' && Number(readMember(json, 'maxBurstSize')) > 0
  if (!isMeant && all.every((name) => name in json || snakeCase(name) in json)) return undefined
  const field = prefix + (zero in json ? zero : snakeCase(zero))
  return { field, description: `must not be 0: ${limits.advice[zero]}` }
}

const readMember = (json: Members, name: string): JsonValue | undefined =>
  json[name] ?? json[snakeCase(name)]

const hasMask = (request: Members): boolean => Boolean(readMember(request, 'updateMask'))

/** Without a mask, the zeros of a schedule's own fields change nothing (UPDATE-2). */
function withoutOwnLimits(type: protobuf.Type, json: JsonValue): JsonValue {
  const advice = limitsByMessage[type.name]?.advice ?? {}
  const members = Object.entries(json as Members)
  return Object.fromEntries(members.filter(([key]) => !(protobuf.util.camelCase(key) in advice)))
}
