// Decodes a job's payload and encodes its result on a worker, and reads stored results. It also
// defines the errors that retrying cannot fix. The clients of all languages report these errors
// under the same names.

import { parseJsonToForward } from '../../proto/read/exact-json.ts'
import { OmittedResult, omissionPrefix } from '../base/handler-result.ts'
import { describeThrown } from '../base/thrown-values.ts'
import { NonRetryableError } from '../worker/worker-outcomes.ts'
import { parseAndValidate, serializeResult, violationsText } from './json-values.ts'
import type { StandardSchema } from './standard-schema.ts'

export class InvalidPayload extends NonRetryableError {
  override readonly name: string = 'InvalidPayload'
}

export class InvalidGroup extends NonRetryableError {
  override readonly name: string = 'InvalidGroup'
}

/** The parts of a job that are needed to decode its payloads and results. */
export interface Schemas {
  readonly name: string
  readonly declaration: { readonly input?: StandardSchema; readonly output?: StandardSchema }
}

/** This decoder removes a byte order mark, and throws on invalid UTF-8. */
const utf8 = new TextDecoder('utf-8', { fatal: true })

export async function decodeInput(
  { name, declaration }: Schemas,
  payload: Uint8Array,
  what = 'the payload',
): Promise<unknown> {
  const unfit = (why: string): Error =>
    new InvalidPayload(`${what} does not fit the job ${name}: ${why}`)
  let json: string
  try {
    json = utf8.decode(payload)
  } catch {
    throw unfit('it is not UTF-8')
  }
  const checked = await parseAndValidate(removeUnsetMarker(json), declaration.input)
  if (checked.ok) return checked.value
  throw unfit(violationsText(checked.violations))
}

/**
 * Removes the argument in which the Python client lists the defaults that it has filled in. Servers
 * leave it in a failure handler's event.
 */
function removeUnsetMarker(json: string): string {
  if (!json.includes('"$schedd:unset"')) return json
  try {
    const { '$schedd:unset': marker, ...rest } = parseJsonToForward(json) as Record<string, unknown>
    return marker === undefined ? json : JSON.stringify(rest)
  } catch {
    return json
  }
}

/** Splits the payload of a digest into the payloads of its events. */
export async function splitDigest(name: string, payload: Uint8Array): Promise<Uint8Array[]> {
  const value = await decodeInput({ name, declaration: {} }, payload)
  // A payload that is not a list was enqueued before the job was changed into a digest.
  if (!Array.isArray(value)) return [payload]
  const events = parseJsonToForward(utf8.decode(payload)) as unknown[]
  return events.map((event) => Buffer.from(JSON.stringify(event)))
}

/**
 * Decodes the events that a digest job has collected. One invalid event fails the whole job before
 * any is handled, so that no event is handled twice after a redrive.
 */
export async function decodeDigestEvents(job: Schemas, payload: Uint8Array): Promise<unknown[]> {
  const parts = await splitDigest(job.name, payload)
  const events: unknown[] = []
  for (const [at, part] of parts.entries()) {
    events.push(await decodeInput(job, part, `event ${at + 1} of ${parts.length}`))
  }
  return events
}

/**
 * Converts what a handler returned to the JSON value to store. The work is done by now, so a value
 * that JSON cannot hold, or that breaks the job's output schema, is only left out (CLIENT-13).
 */
export async function toStoredResult(
  { declaration: { output } }: Schemas,
  returned: unknown,
): Promise<unknown> {
  try {
    const checked = await serializeResult(returned, output)
    if (checked.ok) return checked.json === '' ? undefined : parseJsonToForward(checked.json)
    return new OmittedResult(violationsText(checked.violations))
  } catch (error) {
    return new OmittedResult(`its schema has thrown: ${describeThrown(error).message}`)
  }
}

type StoredResult = { readonly data: Uint8Array; readonly truncated: boolean } | undefined

/** Returns the JSON of a completed job's result. `unusable` builds the error to throw. */
export function readResultJson(result: StoredResult, unusable: (why: string) => Error): string {
  const text = Buffer.from(result?.data ?? []).toString()
  if (!result?.truncated) return text
  if (text.startsWith(omissionPrefix)) {
    throw unusable(`was left out: ${text.slice(omissionPrefix.length)}`)
  }
  throw unusable('is truncated: a result holds 64 KiB, so store a larger one elsewhere')
}

/** Parses and validates the result of a completed job. `unusable` builds the error to throw. */
export async function readResult(
  result: StoredResult,
  schema: StandardSchema | undefined,
  unusable: (why: string) => Error,
): Promise<unknown> {
  const checked = await parseAndValidate(readResultJson(result, unusable), schema)
  if (checked.ok) return checked.value
  throw unusable(`does not fit its job: ${violationsText(checked.violations)}`)
}
