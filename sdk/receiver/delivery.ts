// The argument of a webhook handler, parsed from the request's headers.

import { parseExactJson } from '../../proto/read/exact-json.ts'
import { getHeader, type HeaderSource } from './headers.ts'

/** One attempt of a task, received as an HTTP request. */
export interface Delivery {
  /** The task's id and idempotency key. A renewed key has `+` and a number after the id. */
  readonly id: string
  readonly body: Uint8Array
  readonly contentType: string
  readonly headers: HeaderSource
  /** The number of the attempt, starting at 1. It is also 1 if the header is missing. */
  readonly attempt: number
  /**
   * A number that increases with every attempt. Pass it to stores that can reject writes from
   * outdated attempts. It is 0 if the header is missing.
   */
  readonly fencingToken: number
  /** The time at which the task was due. */
  readonly scheduledTime: Date | undefined
  /** The id of the schedule that created the task, if any. */
  readonly scheduleId: string | undefined
  /** The counts of the children or predecessors that the task has waited for, if any. */
  readonly awaited?: AwaitedCounts | undefined
  /**
   * The token to pass to `client.reports` if you finish the work later, after responding with 202
   * and a `task-report-within` header. It is undefined if the sender does not support this.
   */
  readonly reportToken: string | undefined
  /**
   * This signal is aborted when the handler times out. The handler should then stop, because the
   * task will be retried.
   */
  readonly signal: AbortSignal
  text(): string
  /** Parses the body. An integer that a number would change becomes a bigint. */
  json(): unknown
}

export type AwaitedCounts = Readonly<
  Record<'completed' | 'failed' | 'cancelled' | 'unfinished', number>
>

export type Received = Pick<Delivery, 'id' | 'headers' | 'body'>

export function parseDelivery({ id, headers, body }: Received, signal: AbortSignal): Delivery {
  const scheduled = getHeader(headers, 'scheduled-time')
  const text = (): string => new TextDecoder().decode(body)
  return {
    // The sender escapes full stops, which separate the parts of the signed content.
    id: id.replaceAll('%2E', '.'),
    body,
    headers,
    signal,
    contentType: getHeader(headers, 'content-type') ?? '',
    attempt: readAttempt(headers),
    fencingToken: readFencingToken(headers),
    scheduledTime: scheduled === undefined ? undefined : new Date(scheduled),
    scheduleId: getHeader(headers, 'schedule-id'),
    awaited: parseAwaitedHeader(getHeader(headers, 'task-awaited')),
    reportToken: getHeader(headers, 'task-report-token'),
    text,
    json: () => parseExactJson(text()),
  }
}

function parseAwaitedHeader(header: string | undefined): AwaitedCounts | undefined {
  if (header === undefined) return undefined
  const count = (name: string): number => Number(header.match(`\\b${name}=(\\d+)`)?.[1] ?? 0)
  return {
    completed: count('completed'),
    failed: count('failed'),
    cancelled: count('cancelled'),
    unfinished: count('unfinished'),
  }
}

export const readAttempt = (headers: HeaderSource): number =>
  readIntegerHeader(headers, 'task-attempt') || 1

export const readFencingToken = (headers: HeaderSource): number =>
  readIntegerHeader(headers, 'task-fencing-token')

function readIntegerHeader(headers: HeaderSource, name: string): number {
  const text = getHeader(headers, name) ?? ''
  const count = /^\d{1,16}$/.test(text) ? Number(text) : 0
  return Number.isSafeInteger(count) ? count : 0
}
