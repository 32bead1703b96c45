// What a handler is given.
// Owns: the headers of schedd as values.  Does not: verify, answer (answer.ts).

import { headerOf, type HeaderSource } from './headers.ts'

/** One attempt of a task, as it came by HTTP. */
export interface Delivery {
  /** The task's id, the same for all its attempts. */
  readonly id: string
  readonly body: Uint8Array
  readonly contentType: string
  readonly headers: HeaderSource
  /** Counted from 1; 1 also if the sender does not say. */
  readonly attempt: number
  /** Grows from attempt to attempt. Give it to what you write to, if that can compare. 0: none. */
  readonly fencingToken: number
  /** When it was due. */
  readonly scheduledTime: Date | undefined
  /** Of an occurrence: the schedule that made it. */
  readonly scheduleId: string | undefined
  /**
   * Reports what became of it later, by `client.reports`, if the answer is 202 with the header
   * `task-report-within`. Undefined: the sender takes no such reports.
   */
  readonly reportToken: string | undefined
  /** Aborted when the time for the work is over: stop, it will be tried again. */
  readonly signal: AbortSignal
  text(): string
  json(): unknown
}

export interface Received {
  readonly id: string
  readonly headers: HeaderSource
  readonly body: Uint8Array
}

export function deliveryOf({ id, headers, body }: Received, signal: AbortSignal): Delivery {
  const scheduled = headerOf(headers, 'scheduled-time')
  const text = (): string => new TextDecoder().decode(body)
  return {
    // In what is signed no full stop stands within the id.
    id: id.replaceAll('%2E', '.'),
    body,
    headers,
    signal,
    contentType: headerOf(headers, 'content-type') ?? '',
    attempt: countOf(headers, 'task-attempt') || 1,
    fencingToken: fencingTokenOf(headers),
    scheduledTime: scheduled === undefined ? undefined : new Date(scheduled),
    scheduleId: headerOf(headers, 'schedule-id'),
    reportToken: headerOf(headers, 'task-report-token'),
    text,
    json: () => JSON.parse(text()) as unknown,
  }
}

export const fencingTokenOf = (headers: HeaderSource): number =>
  countOf(headers, 'task-fencing-token')

function countOf(headers: HeaderSource, name: string): number {
  const text = headerOf(headers, name) ?? ''
  const count = /^\d{1,16}$/.test(text) ? Number(text) : 0
  return Number.isSafeInteger(count) ? count : 0
}
