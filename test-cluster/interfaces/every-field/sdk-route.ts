// Sends the every-field test's samples through the Node SDK. The SDK's field names are repeated
// here instead of being taken from its generator, so that the test notices a mistake there. A field
// without an entry keeps its API name, with the suffix `Ms` if it is a duration.

import protobuf from 'protobufjs'
import { fromJson, snakeCase } from '#proto'
import type { SchedulerClient } from '#sdk'
import {
  attemptOf,
  deadLetterOf,
  queueOf,
  queueStatsOf,
  taskOf,
} from '../../../sdk/generated/from-wire.ts'
import { scheduleOf } from '../../../sdk/resources/schedule-codec.ts'
import { type Answer, type Kind, type Route, type Step, createSequentialRunner } from './route.ts'
import { type Json, type JsonObject, typeOf } from './samples.ts'
import { createByJob } from './sdk-jobs.ts'

const names: Readonly<Record<string, string>> = {
  retryPolicy: 'retry',
  'Target.queue': 'message',
  'RetryRule.httpStatuses': 'statuses',
  'DeadLetter.deadLetterTime': 'since',
  'Schedule.taskTemplate': 'task',
  'Schedule.overlapPolicy': 'overlap',
  'Schedule.initialPauseReason': 'pausedFor',
  'Schedule.jitter.max': 'jitterMs',
  'Schedule.jitter.mode': 'jitterMode',
  'Schedule.retention.maxAge': 'retentionMs',
  'Schedule.retention.maxCount': 'retentionMaxCount',
  'Schedule.retention.byState': 'retentionMsByState',
  'CatchupPolicy.maxCatchupRuns': 'maxRuns',
  'CatchupPolicy.misfireGrace': 'graceMs',
  'PausePolicy.afterConsecutiveFailures': 'pauseAfterFailures',
  'PauseInfo.pausedBy': 'by',
  'PauseInfo.pauseTime': 'since',
  'Queue.rateLimit': 'limit',
  'Queue.defaultKeyLimit': 'keyLimit',
  'Queue.deadLetterPolicy': 'deadLetters',
  'RateLimit.maxDispatchesPerSecond': 'perSecond',
  'RateLimit.maxBurstSize': 'burst',
  'RateLimit.maxConcurrentDispatches': 'concurrency',
  'RetentionPolicy.byState': 'maxAgeMsByState',
  'QueueStats.latencyP50': 'latencyMsP50',
  'QueueStats.latencyP99': 'latencyMsP99',
}

/** The messages whose fields the SDK flattens into their parent. */
const flat = /\.target$|^Schedule\.(spec|jitter|pausePolicy|completion|retention)$/

export function sdkRoute(client: SchedulerClient): Route {
  return {
    run: createSequentialRunner((step) => runStep(client, step)),
    shown,
    createByJob: ({ kind, definition, value }) =>
      createByJob(client, toSdkInput('Task', definition), toSdkInput(kind, value)),
  }
}

const shown = (kind: Answer, json: JsonObject): Record<string, unknown> =>
  toSdkMessage(typeOf(kind), json, kind)

async function runStep(client: SchedulerClient, step: Step): Promise<unknown> {
  const { schedules, queues } = client
  if (step.op === 'decode') return decoders[step.kind](step.value)
  if (step.op === 'get') {
    if (step.kind === 'Task') return await client.getTask(step.id)
    return await (step.kind === 'Schedule' ? schedules : queues).get(step.id)
  }
  const input = toSdkInput(step.kind, step.value)
  if (step.op === 'update') {
    if (step.kind === 'Task') return await client.updateTask(step.id, input)
    return await (step.kind === 'Schedule' ? schedules : queues).update(step.id, input)
  }
  if (step.kind === 'Task') return (await client.createTask(input)).taskId
  if (step.kind === 'Schedule') return (await schedules.create(input)).scheduleId
  return (await queues.create(input)).queueId
}

const decoders: Readonly<Record<Answer, (json: JsonObject) => unknown>> = {
  Task: (json) => taskOf(fromJson('Task', json)),
  Attempt: (json) => attemptOf(fromJson('Attempt', json)),
  DeadLetter: (json) => deadLetterOf(fromJson('DeadLetter', json)),
  Schedule: (json) => scheduleOf(fromJson('Schedule', json)),
  Queue(json) {
    const queue = fromJson('Queue', json)
    // The SDK returns the statistics separately, from `queues.stats`.
    return { ...queueOf(queue), stats: queue.stats && queueStatsOf(queue.stats) }
  },
}

/**
 * Converts a sample to an SDK input. The cast is safe because the SDK validates its inputs at run
 * time.
 */
function toSdkInput(kind: Kind, json: JsonObject): never {
  const { scheduleTime: at, ...others } = shown(kind, json)
  return (at === undefined ? others : { ...others, at }) as never
}

function toSdkMessage(
  type: protobuf.Type,
  json: JsonObject,
  path: string,
): Record<string, unknown> {
  const entries = type.fieldsArray.flatMap((field): [string, unknown][] => {
    const given = json[field.name]
    if (given === undefined) return []
    const at = `${path}.${field.name}`
    const value = Array.isArray(given) ? toSdkList(field, given, at) : toSdkValue(field, given, at)
    if (flat.test(at) && type.name !== 'Attempt') return Object.entries(value as object)
    const usual = field.name + (field.type.endsWith('.Duration') ? 'Ms' : '')
    return [[names[at] ?? names[`${type.name}.${field.name}`] ?? names[field.name] ?? usual, value]]
  })
  return Object.fromEntries(entries)
}

function toSdkList(field: protobuf.Field, list: readonly Json[], path: string): unknown {
  const items = list.map((one) => toSdkValue(field, one, path))
  const pairs = (): unknown[][] => items.map((one) => Object.values(one as object))
  if (field.type === 'HttpStatusRange') return pairs()
  return ['StateRetention', 'SkipCount'].includes(field.type) ? Object.fromEntries(pairs()) : items
}

function toSdkValue(
  { name, type, resolvedType }: protobuf.Field,
  json: Json,
  path: string,
): unknown {
  if (typeof json === 'object' && resolvedType instanceof protobuf.Type) {
    return toSdkMessage(resolvedType, json as JsonObject, path)
  }
  if (typeof json !== 'string') return json
  if (type.endsWith('.Duration')) return Math.round(Number.parseFloat(json) * 1_000)
  if (type.endsWith('.Timestamp')) return new Date(json)
  if (type === 'bytes') return new Uint8Array(Buffer.from(json, 'base64'))
  if (type.endsWith('int64') && name !== 'leaseToken') return Number(json)
  if (resolvedType === null) return json
  return json.slice(snakeCase(type).replace(/^_/, '').length + 1)
}
