// Decodes and validates a job's payload on a worker, and defines the errors that retrying cannot
// fix. The clients of all languages report these errors under the same names.

import { NonRetryableError } from '../worker-outcomes.ts'
import { parseAndValidate, violationsText } from './json-values.ts'
import type { StandardSchema } from './standard-schema.ts'

export class InvalidPayload extends NonRetryableError {
  override readonly name: string = 'InvalidPayload'
}

export class InvalidResult extends NonRetryableError {
  override readonly name: string = 'InvalidResult'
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
  const checked = await parseAndValidate(json, declaration.input)
  if (checked.ok) return checked.value
  throw unfit(violationsText(checked.violations))
}

/**
 * Decodes the events that a digest job has collected. One invalid event fails the whole job before
 * any is handled, so that no event is handled twice after a redrive.
 */
export async function decodeDigestEvents(job: Schemas, payload: Uint8Array): Promise<unknown[]> {
  const list = await decodeInput({ name: job.name, declaration: {} }, payload)
  // A payload that is not a list was enqueued before the job was changed into a digest.
  if (!Array.isArray(list)) return [await decodeInput(job, payload)]
  const events: unknown[] = []
  for (const [at, event] of list.entries()) {
    const what = `event ${at + 1} of ${list.length}`
    events.push(await decodeInput(job, Buffer.from(JSON.stringify(event)), what))
  }
  return events
}
