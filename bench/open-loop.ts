// An open-loop load generator. It creates tasks at a fixed rate without waiting for responses, so a
// slow system does not reduce its own load.

import { createPrng } from '#base/prng'
import { pause } from './lab.ts'
import type { Refusal, Subject } from './subject.ts'

export interface OpenLoopOptions {
  readonly prefix: string
  readonly count: number
  readonly perSecond: number
  /** The time between two batches. */
  readonly intervalMs?: number
}

export interface OpenLoopResult {
  readonly refused: readonly Refusal[]
  /** The reasons for the first few refusals. */
  readonly errors: readonly string[]
  /** The latency of each batch, measured from the time at which it should have been sent. */
  readonly ackMs: readonly number[]
}

/** Each task is due this long after its creation, plus a random time of up to a second. */
export const aheadMs = 2_500
const aheadSpreadMs = 1_000
const errorsKept = 5

/**
 * Creates the tasks, and resolves when all calls have returned. The last tasks are not yet due
 * then.
 */
export async function openLoop(
  subject: Pick<Subject, 'addMany'>,
  { prefix, count, perSecond, intervalMs = 20 }: OpenLoopOptions,
): Promise<OpenLoopResult> {
  const refused: Refusal[] = []
  const ackMs: number[] = []
  const open: Promise<void>[] = []
  const prng = createPrng(count)
  const perBatch = Math.max(1, Math.round((perSecond * intervalMs) / 1_000))
  const startMs = performance.now()
  const send = async (from: number, plannedMs: number): Promise<void> => {
    const tasks = Array.from({ length: Math.min(perBatch, count - from) }, (_, i) => ({
      taskId: `${prefix}${from + i}`,
      at: Date.now() + aheadMs + prng.range(0, aheadSpreadMs),
    }))
    refused.push(...(await subject.addMany(tasks)))
    ackMs.push(performance.now() - plannedMs)
  }
  for (let from = 0; from < count; from += perBatch) {
    const plannedMs = startMs + (from * 1_000) / perSecond
    const waitMs = plannedMs - performance.now()
    if (waitMs > 0) await pause(waitMs)
    open.push(send(from, plannedMs))
  }
  await Promise.all(open)
  return { refused, errors: refused.slice(0, errorsKept).map(({ why }) => why), ackMs }
}
