// What a worker says about itself when it opens a stream. The gateway keeps it, and ListWorkers
// shows it.

export interface WorkerInfo {
  readonly namespace: string
  readonly workerId: string
  readonly sessionId: number
  readonly queues: readonly string[]
  readonly handlers: readonly string[]
  readonly ttlMs: number
  readonly capacity: number
  readonly clientVersion: string
  readonly labels: Readonly<Record<string, string>>
  readonly address: string
  readonly connectedAtMs: number
  /** True if the worker reports when the handler of a cancelled task has stopped. */
  readonly reportsStops: boolean
  /**
   * True if the worker also reports when a timed-out handler has stopped. The next attempt can then
   * wait for that, so that two handlers never run at once (LEASE-10).
   */
  readonly reportsTimeouts: boolean
  /** True if the worker understands a renewal that leaves out some shards (WORKER-14). */
  readonly renewsByShard?: boolean
  /** True if the worker can say whether it has ever received a lease (WORKER-13). */
  readonly answersInquiries?: boolean
  /** True if the same process has had a stream before. */
  readonly reconnects?: boolean
}
