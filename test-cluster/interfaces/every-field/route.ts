// Defines a route of the every-field test: one way to write and read resources, such as a client
// library, schedctl or REST.

import type { JsonObject } from './samples.ts'

export type Kind = 'Task' | 'Schedule' | 'Queue'
export type Answer = Kind | 'Attempt' | 'DeadLetter'

/**
 * One operation on a route. Each `value` is in the API's JSON form, which the route converts to its
 * own arguments.
 */
export type Step =
  /** Creates a resource and returns its id. */
  | { readonly op: 'create'; readonly kind: Kind; readonly value: JsonObject }
  /** Updates every field that is present in `value`. */
  | { readonly op: 'update'; readonly kind: Kind; readonly id: string; readonly value: JsonObject }
  | { readonly op: 'get'; readonly kind: Kind; readonly id: string }
  /** Decodes `value` as a response, and returns what a caller would receive. */
  | { readonly op: 'decode'; readonly kind: Answer; readonly value: JsonObject }

/** A task or a schedule to create through a job named `sample`. Both parts are JSON of the API. */
export interface JobSample {
  readonly kind: 'Task' | 'Schedule'
  /** The fields of a task to give as options in the job's definition. */
  readonly definition: JsonObject
  /** The fields of a task to give to `enqueue`, or of a schedule to give to `schedule`. */
  readonly value: JsonObject
}

export interface Route {
  /** Returns the id of the new task or schedule. Only client libraries have jobs. */
  createByJob?(sample: JobSample): Promise<unknown>
  /** Runs the steps and returns one result for each. */
  run(steps: readonly Step[]): Promise<unknown[]>
  /** Reduces a sample to the fields that this route supports. By default it supports all. */
  selectSupportedFields?(kind: Kind, sample: JsonObject): JsonObject
  /**
   * Converts a response to the form that this route should return. By default that is the same
   * JSON.
   */
  shown?(kind: Answer, answer: JsonObject): object
}

export const idNames = { Task: 'taskId', Schedule: 'scheduleId', Queue: 'queueId' } as const

export function createSequentialRunner(take: (step: Step) => Promise<unknown>): Route['run'] {
  return async (steps) => {
    const results: unknown[] = []
    for (const step of steps) {
      const explain = (cause: unknown): never => {
        throw new Error(`${String(cause)}\nin ${JSON.stringify(step)}`, { cause })
      }
      results.push(await take(step).catch(explain))
    }
    return results
  }
}
