// Gives a whole chain a start time and a priority. Every task of the chain gets them, including the
// members of a group that is its first step. The later steps need the time too, because the limit
// on their wait counts from when they are due.

import { wallMs } from '../base/clock.ts'
import { invalidArgument } from '../base/errors.ts'
import { msOf, wireTime } from '../base/wire-values.ts'
import type { TaskInput } from '../generated/types.ts'
import type { AnyIterable, ChildInput } from '../tasks/group-client.ts'
import { requireUnconsumed } from '../tasks/group-client.ts'
import { type Duration, optionalMs } from './durations.ts'

/** The options of `enqueue` that only a chain takes. */
export interface ChainOptions {
  /** The time at which the chain starts. A step that has a later time of its own keeps that. */
  readonly at?: TaskInput['at'] | undefined
  /** How long from now the chain starts. Give either a delay or a time. */
  readonly in?: Duration | undefined
  /** The priority of all steps, from 0 to 9. By default each step has its own. */
  readonly priority?: number | undefined
}

export function applyChainOptions(task: TaskInput, options: ChainOptions): TaskInput {
  const { at, priority } = options
  const delayMs = optionalMs(options.in, 'in')
  if (at !== undefined && delayMs !== undefined) {
    throw invalidArgument('in', 'and at are two times: give one')
  }
  const own = priority === undefined ? task : { ...task, priority }
  const start = at === undefined ? delayMs !== undefined && { delayMs } : { at }
  if (!start || estimateDueMs(task) > estimateDueMs(start)) return own
  const { at: _at, delayMs: _delayMs, ...timeless } = own
  return { ...timeless, ...start }
}

export async function* applyToChildren(
  children: AnyIterable<ChildInput>,
  options: ChainOptions,
): AsyncIterable<ChildInput> {
  for await (const child of requireUnconsumed(children, 'children')) {
    const inner = child.children && { children: applyToChildren(child.children, options) }
    yield { ...child, ...inner, task: applyChainOptions(child.task, options) }
  }
}

/** A task without a time of its own comes before any time. */
function estimateDueMs({ at, delayMs }: TaskInput): number {
  if (at !== undefined) return msOf(wireTime(at, 'at')) as number
  return delayMs === undefined ? -Infinity : wallMs() + delayMs
}
