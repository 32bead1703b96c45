// What the everyday scenes need from a job queue, whichever system and language it belongs to.

import type { CostMeter } from '../cost-meter.ts'
import type { MemoryWatch } from '../memory-watch.ts'

export type Language = 'Node' | 'Node in processes' | 'Python'

/** A caller either only enqueues a job, or also awaits its result. */
export type Call = 'enqueue' | 'result'

/** One call of a job's handler. Only differences between the times have a meaning. */
export interface JobRun {
  readonly number: number
  readonly atMs: number
}

/** A new, empty queue with default options. Its jobs are numbered from zero. */
export interface JobQueue {
  /** Makes one call after the other for `durationMs`, and at least one. Returns their number. */
  loop(call: Call, durationMs: number): Promise<number>
  enqueueMany(count: number): Promise<void>
  /** Starts the queue's only worker. Except in plain Node, each slot is a process. */
  startWorker(slots: number): Promise<void>
  /** Waits for the running jobs. It does nothing if no worker runs. */
  stopWorker(): Promise<void>
  /** Returns the CPU time of the worker and its children, if they do nothing else. */
  readWorkerCpuMs?(): number
  countRuns(): number
  listRuns(): readonly JobRun[]
  close(): Promise<void>
}

/** A running cluster, or the running server of a peer. */
export interface JobSystem {
  /** Watches the servers, but not the workers. */
  readonly memory: MemoryWatch
  openQueue(language: Language, name: string): Promise<JobQueue>
  startMeter(): Promise<CostMeter>
  /** Waits until the servers have done the work that an earlier load has left them. */
  quiet(): Promise<void>
  close(): Promise<void>
}
