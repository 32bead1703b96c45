// A minimal REST client for the compatibility tests. It returns plain JSON, so that the responses
// of different versions can be compared. Calls use the root key by default.

import { eventually } from '../rig/cluster-fixture.ts'
import { rootKey } from './node-at.ts'

export type Json = null | boolean | number | string | readonly Json[] | JsonObject
export interface JsonObject {
  readonly [name: string]: Json
}

export class Refused extends Error {
  readonly status: number

  constructor(message: string, status: number) {
    super(message)
    this.status = status
  }
}

/** Sends a call such as `GET /v1/namespaces`. Rejects with {@link Refused} on an error status. */
export async function ask(
  address: string,
  call: string,
  body: object = {},
  key: string = rootKey,
): Promise<JsonObject> {
  const [method = '', path = ''] = call.split(' ')
  const response = await fetch(`http://${address}${path}`, {
    method,
    headers: { 'content-type': 'application/json', authorization: `Bearer ${key}` },
    ...(method === 'GET' || method === 'DELETE' ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  if (!response.ok) throw new Refused(`${call}: ${response.status} ${text}`, response.status)
  return JSON.parse(text) as JsonObject
}

/** Returns the message of a refusal that is worth a retry, and throws any other error. */
export function describeIfTransient(error: unknown): string {
  if (error instanceof Refused && [429, 503, 504].includes(error.status)) return error.message
  throw error
}

/** Repeats a call while leaders change, as they do on a busy machine. It needs a request id. */
export function write(address: string, call: string, body: object): Promise<JsonObject> {
  const send = (): Promise<JsonObject | string> =>
    ask(address, call, body).catch(describeIfTransient)
  return eventually(`an answer to ${call}`, send)
}

/** Reads all pages of a list and merges them into one response. */
export async function askAll(address: string, call: string): Promise<JsonObject> {
  const whole: Record<string, Json> = {}
  for (let token = ''; ;) {
    const page = await ask(
      address,
      token === '' ? call : `${call}${querySeparator(call)}pageToken=${token}`,
    )
    const { nextPageToken, ...rest } = page
    for (const [name, value] of Object.entries(rest)) {
      const before = whole[name]
      whole[name] = Array.isArray(before) && Array.isArray(value) ? [...before, ...value] : value
    }
    if (typeof nextPageToken !== 'string' || nextPageToken === '') return whole
    token = encodeURIComponent(nextPageToken)
  }
}

const querySeparator = (call: string): string => (call.includes('?') ? '&' : '?')

/** Returns a string field's value. The API omits empty strings, so a missing field gives ''. */
export const asString = (value: Json | undefined): string =>
  typeof value === 'string' ? value : ''
