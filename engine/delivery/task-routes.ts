// Names the routes of a task. A route is a set of requests to one host or broker connection that
// are likely to fail together. Routes are nested: /orders/7/pay lies on the route of that very URL,
// then on /orders/*/pay, on /orders/*/… and on /orders/…. The names appear in the problem list, so
// they leave out a URL's ids and query, which may be secret.

import { crc32 } from 'node:zlib'
import { locateAddress } from '#engine/shard/codec/spec-parts'
import { decodeSpec, type SpecMessage } from '#engine/shard/codec/task-spec'
import { idOf, type TaskRecord } from '#machine'
import { choosePartition, type PartitionLeaders } from './partitions.ts'

export interface TaskRoutes {
  readonly taskKey: string
  /** The narrowest route comes first. */
  readonly names: readonly string[]
  readonly isBroker: boolean
  /** The task's previous attempt timed out. */
  readonly hasTimedOut: boolean
}

/** Returns the leaders of a Kafka topic's partitions, if this node has learned them. */
type FindLeaders = (topic: string) => PartitionLeaders | undefined

/** The part of a name from a tab on tells routes apart, but is not shown. */
export const retriesSuffix = '\tretries'
const segmentsMax = 8
const segmentCharsMax = 64

export function listTaskRoutes(
  { key, definition: { spec }, attempts }: Pick<TaskRecord, 'key' | 'definition' | 'attempts'>,
  findLeaders: FindLeaders,
): TaskRoutes {
  const { isBroker = false, from = 0, until = 0 } = locateAddress(spec) ?? {}
  const names = isBroker
    ? listMessageRoutes(readMessage(spec), idOf(key), findLeaders)
    : listUrlRoutes(Buffer.from(spec.subarray(from, until)).toString())
  return { taskKey: key, names, isBroker, hasTimedOut: attempts.at(-1)?.outcome === 'TIMED_OUT' }
}

export function describeRoute(name: string): string {
  return name.split('\t')[0] ?? ''
}

export function listUrlRoutes(url: string): string[] {
  const { pathname = '/', search = '' } = URL.parse(url) ?? {}
  const segments = pathname.split('/', segmentsMax + 1).slice(1)
  const names = nest('/', segments, '/')
  return names[0] === pathname + search ? names : [`${names[0]}\t${crc32(url)}`, ...names]
}

function listMessageRoutes(
  { kafka, nats, rabbitmq, redisStream, sqs }: Partial<SpecMessage>,
  taskId: string,
  findLeaders: FindLeaders,
): string[] {
  if (kafka) {
    const topic = `topic ${clean(kafka.topic)}`
    const leaders = findLeaders(kafka.topic) ?? []
    if (leaders.length === 0) return [topic]
    const index = choosePartition(Buffer.from(kafka.key || taskId), leaders.length)
    const leader = leaders[index] ? `broker ${clean(leaders[index])}` : 'no leader'
    return [`partition ${index} of ${topic} (${leader})`, leader]
  }
  if (rabbitmq) {
    const exchange = `exchange "${clean(rabbitmq.exchange)}"`
    return [`routing key ${clean(rabbitmq.routingKey)} of ${exchange}`, exchange]
  }
  if (nats) return listNamedRoutes('subject ', nats.subject, '.')
  if (redisStream) return listNamedRoutes('stream ', redisStream.key, ':')
  return sqs ? [`queue ${clean(sqs.queueUrl)}`] : []
}

function listNamedRoutes(kind: string, name: string, separator: string): string[] {
  const wider = nest(kind, clean(name).split(separator, segmentsMax), separator)
  return [...new Set([kind + clean(name), ...wider])]
}

/** Lists a path and then its prefixes. A segment with digits is an id, unless it is a version. */
function nest(start: string, segments: readonly string[], separator: string): string[] {
  const names: string[] = []
  let path = start
  for (const [at, segment] of segments.entries()) {
    const isId = segment.length > segmentCharsMax || (/\d/.test(segment) && !/^v\d$/.test(segment))
    const isLast = at === segments.length - 1
    path += (isId ? '*' : segment) + (isLast ? '' : separator)
    names.unshift(isLast ? path : `${path}…`)
  }
  return names
}

/** Tabs and line breaks are separators in the names of routes and wait lists. */
function clean(name: string): string {
  return name.slice(0, segmentsMax * segmentCharsMax).replaceAll(/[\t\n]/g, ' ')
}

/** A task whose spec is malformed has no routes. Its attempt reports the error. */
function readMessage(spec: Uint8Array): Partial<SpecMessage> {
  try {
    return decodeSpec(spec).target.queue ?? {}
  } catch {
    return {}
  }
}
