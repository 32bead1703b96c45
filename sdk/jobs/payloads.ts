// Reads a job's payload on a worker, and names the failures that no retry would mend. Their names
// are the error types of all languages.

import { NonRetryableError } from '../worker-outcomes.ts'
import { read, violationsText } from './json-values.ts'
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

/** What it takes to read a job's tasks. */
export interface Schemas {
  readonly name: string
  readonly declaration: { readonly input?: StandardSchema; readonly output?: StandardSchema }
}

/** Drops a byte order mark, and refuses what is not UTF-8. */
const utf8 = new TextDecoder('utf-8', { fatal: true })

export async function inputOf(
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
  const checked = await read(json, declaration.input)
  if (checked.ok) return checked.value
  throw unfit(violationsText(checked.violations))
}

/** One event that does not fit fails them all: after a redrive, none has run twice. */
export async function eventsOf(job: Schemas, payload: Uint8Array): Promise<unknown[]> {
  const list = await inputOf({ name: job.name, declaration: {} }, payload)
  // It was enqueued before the job became a digest.
  if (!Array.isArray(list)) return [await inputOf(job, payload)]
  const events: unknown[] = []
  for (const [at, event] of list.entries()) {
    const what = `event ${at + 1} of ${list.length}`
    events.push(await inputOf(job, Buffer.from(JSON.stringify(event)), what))
  }
  return events
}
