// Decides where a due task is listed in the backlog index. A "line" holds tasks that differ only in
// their due times, so whatever holds back its first task holds back all, except a failing route
// (scout.ts). A "section" holds the lines that take turns with each other: those of one queue,
// priority and handler or receiver.
//
// A task's rows are found again by these functions. Raise `indexVersion` when a result changes.

import { hash53 } from '#engine/kernel/hash'
import {
  dueAtMs,
  limits,
  type SectionKind,
  siblingKey,
  type StoredTaskPart,
  type TaskDefinition,
} from '#machine'
import { locateAddress } from '../codec/spec-parts.ts'
import { decodeSpec } from '../codec/task-spec.ts'

export const indexVersion = 4
/** Sections stay in memory, so the receivers of a queue share this many, however many they are. */
const receiverSectionsMax = 64
/** A host's paths are told apart by this many classes of directories, and of last segments. */
const pathClassCount = 32

/** Each number is the hash of a name. */
export interface Place {
  readonly section: number
  readonly line: number
  /** The handler, or the host and the class of the path. */
  readonly target: number
  readonly kind: SectionKind
}

export function computePlace(key: string, definition: TaskDefinition): Place {
  const { queue, priority, extra, spec } = definition
  const { handler, concurrencyKey = '', fairness } = extra ?? {}
  const fairnessKey = fairness?.key ?? concurrencyKey
  const [host, path] = handler === undefined ? readReceiver(spec) : [handler, '']
  const target = hash53(handler ?? `${host} ${classifyPath(path)}`)
  const part = handler === undefined ? target % receiverSectionsMax : `=${handler}`
  const kind = { queue: siblingKey(key, queue), priority, handler }
  const section = hash53(`${kind.queue}\n${priority}\n${part}`)
  const line = hash53(`${section}\n${target}\n${fairnessKey}\n${concurrencyKey}`)
  return { section, line, target, kind }
}

/**
 * The URLs of one route share a line, which keeps their order. Ids without digits, as in
 * /users/ann, look like routes of their own. The classes keep them from getting a line each, behind
 * which a healthy receiver would have to be searched for.
 */
function classifyPath(path: string): string {
  const route = path.replace(/\?.*/s, '').replaceAll(/[^/.:]+/g, maskId)
  const lastAt = Math.max(
    ...['/', '.', ':'].map((mark) => route.lastIndexOf(mark, route.length - 2)),
  )
  const parts = [route.slice(0, lastAt + 1), route.slice(lastAt + 1)]
  return parts.map((part) => hash53(part) % pathClassCount).join()
}

function maskId(segment: string): string {
  return /\d/.test(segment) && !/^v\d$/.test(segment) ? '*' : segment
}

/** Returns a webhook's origin and path, or a message's connection and destination. */
function readReceiver(spec: Uint8Array): [host: string, path: string] {
  const { isBroker = false, from = 0, until = 0 } = locateAddress(spec) ?? {}
  const address = Buffer.from(spec.buffer, spec.byteOffset + from, until - from).toString()
  if (isBroker) return [address, `/${readDestination(spec)}`]
  const origin = /^[^/]*\/\/[^/?]*/.exec(address)?.[0] ?? ''
  return [origin, address.slice(origin.length)]
}

function readDestination(spec: Uint8Array): string {
  try {
    const { kafka, nats, rabbitmq, redisStream, sqs } = decodeSpec(spec).target.queue ?? {}
    if (rabbitmq) return `${rabbitmq.exchange}/${rabbitmq.routingKey}`
    return kafka?.topic ?? nats?.subject ?? redisStream?.key ?? sqs?.queueUrl ?? ''
  } catch {
    // The task's attempt will report that its spec is malformed.
    return ''
  }
}

/** Returns a time at which a task that is due at `dueMs` is too late to start, if there is one. */
export function computeExpiryMs(task: StoredTaskPart, dueMs: number): number | undefined {
  const { definition, state, extra } = task
  const { startDeadlineMs, retry } = definition
  const wasOnlyUnread = extra?.unread !== undefined && extra.unread.count === extra.snoozeCount
  if (state === 'PENDING' || wasOnlyUnread) {
    return startDeadlineMs === 0 ? undefined : dueAtMs(definition) + startDeadlineMs + 1
  }
  if (retry.maxAgeMs === 0) return undefined
  const endMs = Math.max(dueAtMs(definition), extra?.agesFromMs ?? 0) + retry.maxAgeMs
  return Math.max(endMs, Math.min(dueMs, endMs) + limits.retryDispatchMs) + 1
}
