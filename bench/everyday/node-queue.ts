// Drives a Node.js job library. The producer and the worker both run in the benchmark's process.

import assert from 'node:assert/strict'
import type { JobQueue, JobRun } from './job-queue.ts'

export interface JobInput {
  readonly number: number
  readonly note: string
}

export type Handler = (input: JobInput) => number
type StopWorker = () => Promise<void>

export interface NodeLibrary {
  enqueue(input: JobInput): Promise<unknown>
  enqueueMany(inputs: JobInput[]): Promise<unknown>
  /** Enqueues a job and awaits its result. It is absent if the system keeps no results. */
  result?(input: JobInput): Promise<unknown>
  startWorker(concurrency: number): Promise<StopWorker>
  close(): Promise<void>
}

const note = 'x'.repeat(80)
const batchSize = 1_000

export async function openNodeQueue(
  connect: (handler: Handler) => Promise<NodeLibrary>,
): Promise<JobQueue> {
  const runs: JobRun[] = []
  const library = await connect(({ number }) => {
    runs.push({ number, atMs: performance.now() })
    return number
  })
  let next = 0
  let stop: StopWorker | undefined
  const buildInput = (): JobInput => ({ number: next++, note })
  return {
    async loop(call, durationMs) {
      const [first, untilMs] = [next, performance.now() + durationMs]
      do {
        const input = buildInput()
        if (call === 'enqueue') await library.enqueue(input)
        else assert.equal(await library.result?.(input), input.number)
      } while (performance.now() < untilMs)
      return next - first
    },
    async enqueueMany(count) {
      for (let left = count; left > 0; left -= batchSize) {
        await library.enqueueMany(Array.from({ length: Math.min(left, batchSize) }, buildInput))
      }
    },
    async startWorker(slots) {
      stop = await library.startWorker(slots)
    },
    async stopWorker() {
      await stop?.()
      stop = undefined
    },
    countRuns: () => runs.length,
    listRuns: () => runs,
    close: () => library.close(),
  }
}
