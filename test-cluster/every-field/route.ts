// A way into the server and out of it: a client, schedctl or REST.

import type { JsonObject } from './samples.ts'

export type Kind = 'Task' | 'Schedule' | 'Queue'
export type Answer = Kind | 'Attempt' | 'DeadLetter'

/** Each `value` is JSON of the API, which the route turns into its own typed arguments. */
export type Step =
  /** Gives the id. */
  | { readonly op: 'create'; readonly kind: Kind; readonly value: JsonObject }
  /** Names each field of the value. */
  | { readonly op: 'update'; readonly kind: Kind; readonly id: string; readonly value: JsonObject }
  | { readonly op: 'get'; readonly kind: Kind; readonly id: string }
  /** Gives what a caller would get of this answer. */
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
  /** One result for each step. */
  run(steps: readonly Step[]): Promise<unknown[]>
  /** The part of a sample that it is meant to be able to send. Default: all. */
  offered?(kind: Kind, sample: JsonObject): JsonObject
  /** What its result should hold for this answer. Default: the same JSON. */
  shown?(kind: Answer, answer: JsonObject): object
}

export const idNames = { Task: 'taskId', Schedule: 'scheduleId', Queue: 'queueId' } as const

export function stepByStep(take: (step: Step) => Promise<unknown>): Route['run'] {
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
