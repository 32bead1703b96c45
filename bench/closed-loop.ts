// A closed-loop load generator. Each of its producers waits for one batch before it sends the next,
// as an application does. Together they offer a fixed rate, or less if the system slows them down.

import { pause } from './lab.ts'
import type { Refusal } from './subject.ts'

export interface ClosedLoopOptions {
  readonly prefix: string
  readonly producers: number
  readonly perSecond: number
  /** The shortest time between two batches of any producers. */
  readonly intervalMs: number
  readonly durationMs: number
}

/** Creates tasks until the time is over. Their ids are numbered from 0 to below `count`. */
export async function closedLoop(
  addMany: (tasks: readonly { readonly taskId: string }[]) => Promise<readonly Refusal[]>,
  { prefix, producers, perSecond, intervalMs, durationMs }: ClosedLoopOptions,
): Promise<{ count: number; refused: readonly Refusal[] }> {
  const refused: Refusal[] = []
  const length = Math.max(1, Math.round((perSecond * intervalMs) / 1_000))
  const untilMs = performance.now() + durationMs
  let nextMs = 0
  let count = 0
  const produce = async (): Promise<void> => {
    for (;;) {
      const plannedMs = Math.max(nextMs, performance.now())
      if (plannedMs >= untilMs) return
      nextMs = plannedMs + intervalMs
      await pause(Math.max(0, plannedMs - performance.now()))
      const tasks = Array.from({ length }, (_, i) => ({ taskId: `${prefix}${count + i}` }))
      count += length
      refused.push(...(await addMany(tasks)))
    }
  }
  await Promise.all(Array.from({ length: producers }, produce))
  return { count, refused }
}
