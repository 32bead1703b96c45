// The client for the REST API of the node that served the page.

import type { MessageOutputs } from '#proto/messages'
import { fetchSignedIn } from './browser-session.ts'
import type { Message } from '../messages.ts'
import { warn } from '../elements/notices.ts'
import { formatFieldPath, plainMessage } from './plain-message.ts'
import { withReadSlot } from './read-slots.ts'

export interface Violation {
  /** A path in the request, such as `task.target.webhook.url`. */
  readonly field: string
  readonly description: string
}

export class ApiError extends Error {
  /** The gRPC status name, such as `NOT_FOUND`. */
  readonly status: string
  readonly violations: readonly Violation[]
  /** The server's own error code, such as `TASK_NOT_FOUND`. */
  reason: string | undefined
  /** The option that would override this refusal, such as `force`. */
  overriddenBy: string | undefined

  constructor(status: string, message: string, violations: readonly Violation[] = []) {
    super(message)
    this.status = status
    this.violations = violations
  }

  static fromBody({ status = 'UNKNOWN', message = '', details = [] }: ErrorBody): ApiError {
    const violations = details.flatMap((each) => each.fieldViolations ?? [])
    const unmentioned = violations
      .filter(({ description }) => !message.includes(description))
      .map(({ field, description }) => `\n${field}: ${description}`)
    const plain = violations.map(({ field, description }) => ({
      field,
      description: plainMessage(description),
    }))
    const error = new ApiError(status, plainMessage(message + unmentioned.join('')), plain)
    const info = details.find((each) => each.reason)
    error.reason = info?.reason
    error.overriddenBy = info?.metadata?.overridden_by
    return error
  }
}

/** Stops an action before it changes anything, to show a warning. A second press goes ahead. */
export class Unconfirmed extends Error {
  constructor(warning: string) {
    super(`${warning}\nPress the button again to go ahead.`)
  }
}

/** Fires `changed` after each successful change, and `unauthenticated` after a 401. */
export const apiEvents = new EventTarget()

/** Builds an API path, escaping each value as one segment. */
export function path(texts: TemplateStringsArray, ...values: readonly string[]): string {
  return texts.map((text, i) => text + encodeURIComponent(values[i] ?? '')).join('')
}

/** Query parameters, keyed by dotted field path. An array repeats the parameter. */
export type Query = Readonly<Record<string, string | readonly string[]>>

/**
 * The dashboard detects outages through these paths. They bypass the queue of reads, which an
 * outage may have filled with stalled requests.
 */
const unqueuedPaths = ['/v1/cluster/status', '/v1/caller']

export async function get<Name extends keyof MessageOutputs>(
  at: string,
  query: Query = {},
  signal?: AbortSignal,
): Promise<Message<Name>> {
  const init = signal === undefined ? {} : { signal }
  const read = (): Promise<object> => send(at + formatQueryString(query), init)
  return (await (unqueuedPaths.includes(at) ? read() : withReadSlot(read))) as Message<Name>
}

/** Calls a method that only reads, but is a POST because its request is too long for a URL. */
export async function readWithBody<Name extends keyof MessageOutputs>(
  at: string,
  request: object,
  signal: AbortSignal | null = null,
): Promise<Message<Name>> {
  const init = { ...withJson(request), method: 'POST', signal }
  return (await withReadSlot(() => send(at, init))) as Message<Name>
}

function formatQueryString(query: Query): string {
  const fields = new URLSearchParams()
  for (const [name, value] of Object.entries(query)) {
    for (const one of [value].flat()) if (one !== '') fields.append(name, one)
  }
  return fields.size === 0 ? '' : `?${fields}`
}

export async function post<Name extends keyof MessageOutputs>(
  at: string,
  request: object = {},
): Promise<Message<Name>> {
  return (await call('POST', at, withJson(request))) as Message<Name>
}

/** `request` holds the resource and its `updateMask`. */
export async function patch<Name extends keyof MessageOutputs>(
  at: string,
  request: object,
  query: Query = {},
): Promise<Message<Name>> {
  return (await call('PATCH', at + formatQueryString(query), withJson(request))) as Message<Name>
}

function withJson(request: object): RequestInit {
  return { headers: { 'content-type': 'application/json' }, body: JSON.stringify(request) }
}

/** Returns an action that calls a custom method, such as `…:pause`, and yields `notice`. */
export const invoke =
  (at: string, notice: string, fields: object = {}) =>
  async (requestId: string): Promise<string> => {
    await post(at, { requestId, ...fields })
    return notice
  }

export async function remove<Name extends keyof MessageOutputs>(
  at: string,
  query: Query = {},
): Promise<Message<Name>> {
  return (await call('DELETE', at + formatQueryString(query), {})) as Message<Name>
}

/** The request ids whose dry run has passed, or whose warnings the user has seen. */
const checkedIds = new Set<string>()

/**
 * Makes a change whose request has `validateOnly`, after a dry run. The warnings of that run stop
 * the first press. A second press has the same request id, and skips the dry run. So does the retry
 * after a lost response, whose dry run would find that the resource exists.
 */
export async function changeAfterDryRun<Name extends keyof MessageOutputs>(
  method: 'POST' | 'PATCH',
  at: string,
  request: { readonly requestId: string; readonly [field: string]: unknown },
): Promise<Message<Name>> {
  const { requestId, ...fields } = request
  if (!checkedIds.has(requestId)) {
    const warnings = await dryRun(method, at, fields)
    checkedIds.add(requestId)
    if (warnings.length > 0) throw new Unconfirmed(warnings.map(formatWarning).join('\n'))
  }
  return (await call(method, at, withJson(request))) as Message<Name>
}

/** Returns the warnings that a change would get. Rejects if it would be refused. */
export async function dryRun(
  method: 'POST' | 'PATCH',
  at: string,
  request: object,
): Promise<readonly Message<'Warning'>[]> {
  const body: Body = await send(at, { ...withJson({ ...request, validateOnly: true }), method })
  return body.warnings ?? []
}

export const formatWarning = ({ field, message = '' }: Message<'Warning'>): string =>
  `${field ? `${formatFieldPath(field)}: ` : ''}${plainMessage(message)}`

/** Makes a change, and lets the pages know of it. */
async function call(method: string, at: string, init: RequestInit): Promise<object> {
  const body: Body = await send(at, { ...init, method })
  apiEvents.dispatchEvent(new Event('changed'))
  warn((body.warnings ?? []).map(formatWarning))
  return body
}

async function send(at: string, init: RequestInit): Promise<object> {
  const response = await fetchSignedIn(at, { method: 'GET', ...init })
  const body = (await response.json().catch((cause: unknown) => {
    // A response that breaks off is a lost one. An error page of a proxy need not be JSON.
    if (response.ok) throw new TypeError('the response broke off', { cause })
    return {}
  })) as Body
  if (response.ok) return body
  if (response.status === 401) apiEvents.dispatchEvent(new Event('unauthenticated'))
  throw ApiError.fromBody({ message: `the node answered ${response.status}`, ...body.error })
}

interface Body {
  readonly error?: ErrorBody
  readonly warnings?: readonly Message<'Warning'>[]
}

interface ErrorBody {
  readonly status?: string
  readonly message?: string
  readonly details?: readonly {
    readonly fieldViolations?: readonly Violation[]
    readonly reason?: string
    readonly metadata?: { readonly overridden_by?: string }
  }[]
}

/** Returns the message to show to the user when an action has failed. */
export function failureText(error: unknown): string {
  // `fetch` reports a network failure as a TypeError.
  if (!(error instanceof TypeError)) return (error as Error).message
  return 'This node did not answer, so the change may or may not have been made. Try again.'
}

/** Generates a random request id, which lets the cluster recognize a repeated write. */
export function newRequestId(): string {
  // crypto.randomUUID is not available on pages that are served without TLS.
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
}
