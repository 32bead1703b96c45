// How a step of a chain gets its input, which is the result of the step before. That result does
// not exist yet when the chain is stored. The step's payload therefore only names the member that
// will produce it, and the worker fetches the result. The clients of all languages use this format.

import { parseJsonToForward } from '../../proto/read/exact-json.ts'
import type { SchedulerClient } from '../client.ts'
import type { TaskInput } from '../generated/types.ts'
import { InvalidResult } from '../worker/worker-outcomes.ts'
import { findWatch } from '../worker/worker-signal.ts'
import type { WorkerContext, WorkerTask } from '../worker/worker-types.ts'
import { InvalidPayload, readResultJson } from './payloads.ts'

export const chainedContentType = 'application/vnd.schedd.chained'

/**
 * The prefix keeps the payload from being JSON. A worker that does not know chains then refuses the
 * task, instead of running the job with the reference as its input.
 */
const prefix = 'result-of:'

interface Reference {
  /** The name of the awaited member whose result is the input. */
  readonly member: string
  /** Python's jobs take named arguments: the result is the argument `into`, beside those `with`. */
  readonly into?: string
  readonly with?: object
}

export function buildChainedContent(member: string): TaskInput {
  return { payload: prefix + JSON.stringify({ member }), contentType: chainedContentType }
}

/** The running attempt, whose lease authorizes it to read the results that it has waited for. */
export interface Reader {
  readonly client: SchedulerClient
  readonly task: WorkerTask
  readonly context: WorkerContext
}

/** Returns the payload that a step's reference stands for. */
export async function fetchChainedInput(
  payload: Uint8Array,
  { client, task, context }: Reader,
): Promise<Uint8Array> {
  const { member, into, with: others } = parseReference(payload)
  const unusable = (why: string): Error => new InvalidResult(`the result of the step before ${why}`)
  const held = { taskId: task.taskId, fencingToken: context.fencingToken }
  const options = { namespace: task.namespace, signal: findWatch(context).signal }
  for await (const { name, state, result } of client.groups.awaited(held, options)) {
    if (name !== member) continue
    if (state !== 'COMPLETED') throw unusable(`does not exist, because that step is ${state}`)
    const json = readResultJson(result, unusable)
    if (into === undefined) return Buffer.from(json)
    const value = parseJson(json || 'null')
    if (value === undefined) throw unusable('is not JSON')
    return Buffer.from(JSON.stringify({ ...others, [into]: value }))
  }
  throw unusable(`does not exist, because this task has not waited for "${member}"`)
}

/** The parts of a job's declaration that show whether it takes an input. */
interface Taker {
  readonly input?: object
  readonly run?: (...args: never) => unknown
}

/**
 * Returns whether the job is sure to ignore its input. To accept `undefined` is not enough: a job
 * with an optional input must not run as if the step before had returned nothing.
 */
export function takesNoInput({ input, run }: Taker): boolean {
  // Standard Schema cannot be asked this. zod and valibot name the kind of a schema in `type`.
  if (input) return 'type' in input && (input.type === 'void' || input.type === 'undefined')
  // `run.length` would also be 0 for a wrapper that passes on `...args`, or for a default value.
  const source = String(run)
  return /^[^(=]*\(\s*\)/.test(source) && !/\barguments\b|\[native code\]/.test(source)
}

function parseReference(payload: Uint8Array): Reference {
  const text = Buffer.from(payload).toString()
  const parsed = text.startsWith(prefix) ? parseJson(text.slice(prefix.length)) : undefined
  if (typeof (parsed as Partial<Reference> | null)?.member === 'string') return parsed as Reference
  throw new InvalidPayload(`the payload is not the ${chainedContentType} that it says it is`)
}

function parseJson(text: string): unknown {
  try {
    return parseJsonToForward(text)
  } catch {
    return undefined
  }
}
