// The client for the REST API of the node that served the page.

import type { MessageOutputs } from '#proto/messages'
import { apiKey } from './api-key.ts'
import type { Message } from './messages.ts'

export class ApiError extends Error {
  /** The gRPC status name, such as `NOT_FOUND`. */
  readonly status: string

  constructor(status: string, message: string) {
    super(message)
    this.status = status
  }
}

/** Fires `changed` after each successful POST or DELETE, and `unauthenticated` after a 401. */
export const apiEvents = new EventTarget()

/** Builds an API path, escaping each value as one segment. */
export function path(texts: TemplateStringsArray, ...values: readonly string[]): string {
  return texts.map((text, i) => text + encodeURIComponent(values[i] ?? '')).join('')
}

/** Keyed by dotted field path; an array repeats the field. */
export type Query = Readonly<Record<string, string | readonly string[]>>

export async function get<Name extends keyof MessageOutputs>(
  at: string,
  query: Query = {},
  signal?: AbortSignal,
): Promise<Message<Name>> {
  const fields = new URLSearchParams()
  for (const [name, value] of Object.entries(query)) {
    for (const one of [value].flat()) if (one !== '') fields.append(name, one)
  }
  const search = fields.size === 0 ? '' : `?${fields}`
  return (await call('GET', at + search, signal === undefined ? {} : { signal })) as Message<Name>
}

export async function post<Name extends keyof MessageOutputs>(
  at: string,
  request: object = {},
): Promise<Message<Name>> {
  const headers = { 'content-type': 'application/json' }
  return (await call('POST', at, { headers, body: JSON.stringify(request) })) as Message<Name>
}

/** Returns an action that calls a custom method, such as `…:pause`, and yields `notice`. */
export const invoke = (at: string, notice: string) => async (): Promise<string> => {
  await post(at, { requestId: newRequestId() })
  return notice
}

export async function remove(at: string, query: Query = {}): Promise<void> {
  const fields = new URLSearchParams(query as Readonly<Record<string, string>>)
  await call('DELETE', `${at}?${fields}`, {})
}

async function call(method: string, at: string, init: RequestInit): Promise<object> {
  const key = apiKey()
  const headers = new Headers(init.headers)
  if (key !== '') headers.set('authorization', `Bearer ${key}`)
  const response = await fetch(at, { ...init, method, headers })
  const body = (await response.json().catch(() => ({}))) as { readonly error?: ErrorBody }
  if (response.ok) {
    if (method !== 'GET') apiEvents.dispatchEvent(new Event('changed'))
    return body
  }
  if (response.status === 401) apiEvents.dispatchEvent(new Event('unauthenticated'))
  const { status = 'UNKNOWN', message = `the node answered ${response.status}` } = body.error ?? {}
  throw new ApiError(status, `${message}${fieldsOf(body.error)}`)
}

interface ErrorBody {
  readonly status?: string
  readonly message?: string
  readonly details?: readonly {
    readonly fieldViolations?: readonly { readonly field: string; readonly description: string }[]
  }[]
}

/** The field violations that the message does not already mention. */
function fieldsOf({ message = '', details = [] }: ErrorBody = {}): string {
  const wrong = details
    .flatMap(({ fieldViolations = [] }) => fieldViolations)
    .filter(({ description }) => !message.includes(description))
  return wrong.map(({ field, description }) => `\n${field}: ${description}`).join('')
}

/** An idempotency key. */
export function newRequestId(): string {
  // Not randomUUID: browsers have that only where the page came over TLS.
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
}
