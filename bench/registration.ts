// A closed-loop load generator. It creates (registers) numbered tasks in batches, and keeps a fixed
// number of batches in flight.

import type { DueTask, Refusal } from './subject.ts'

export interface RegistrationOptions {
  /**
   * Sends one batch, and resolves to the tasks that were refused. `from` is the number of its first
   * task.
   */
  readonly addMany: (tasks: readonly DueTask[], from: number) => Promise<readonly Refusal[]>
  readonly prefix: string
  readonly count: number
  readonly dueMs: (position: number) => number
  readonly perBatch?: number
  readonly inFlight?: number
}

export interface Registration {
  readonly acknowledged: number
  readonly elapsedMs: number
  /** The latency of each batch. */
  readonly ackMs: readonly number[]
  /** The reasons for the first few refusals. */
  readonly errors: readonly string[]
}

export const payloadBytes = 100
export const payload: Uint8Array = Buffer.alloc(payloadBytes, 'x')
const errorsKept = 5

export async function register(options: RegistrationOptions): Promise<Registration> {
  const { addMany, prefix, count, dueMs, perBatch = 100, inFlight = 16 } = options
  const ackMs: number[] = []
  const errors: string[] = []
  let next = 0
  let acknowledged = 0
  const startedMs = performance.now()
  const caller = async (): Promise<void> => {
    while (next < count) {
      const from = next
      next = Math.min(count, next + perBatch)
      const tasks = Array.from({ length: next - from }, (_, i) => ({
        taskId: `${prefix}${from + i}`,
        at: dueMs(from + i),
      }))
      const sentMs = performance.now()
      const refused = await addMany(tasks, from)
      ackMs.push(performance.now() - sentMs)
      acknowledged += tasks.length - refused.length
      errors.push(...refused.slice(0, errorsKept - errors.length).map(({ why }) => why))
    }
  }
  await Promise.all(Array.from({ length: inFlight }, caller))
  return { acknowledged, elapsedMs: performance.now() - startedMs, ackMs, errors }
}
