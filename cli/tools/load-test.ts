// The load generator of `schedctl bench`: creates tasks in a temporary namespace, runs them on a
// worker in this process, and accounts for every one.

import { setTimeout as sleep } from 'node:timers/promises'
import { type SchedulerClient, type SecurityOptions, Worker } from '#sdk'
import { errorMessage } from '../process/failure.ts'

export interface LoadOptions {
  readonly endpoints: readonly string[]
  readonly namespace: string
  readonly perSecond: number
  readonly forMs: number
  readonly payloadBytes: number
  /** The worker's credentials, the same as the client's. */
  readonly security: SecurityOptions
}

export interface LoadResult {
  readonly created: number
  readonly lost: number
  readonly doubled: number
  /** For each batch, the time from when it should have been sent until its response. */
  readonly ackMs: readonly number[]
  /** For each task, the time from when it was due until it started, on this machine's clock. */
  readonly dispatchDelayMs: readonly number[]
  readonly readMs: readonly number[]
  readonly errors: readonly string[]
}

/** Tasks are due this long after they are sent, plus up to a second. */
const aheadMs = 1_000
const aheadSpreadMs = 1_000
const intervalMs = 50
/** A task that has not arrived this long after the last was sent counts as lost. */
const waitMsMax = 30_000
const reads = 100
const errorsMax = 5
const cleanMsMax = 300_000

export class LoadTest {
  private readonly client: SchedulerClient
  private readonly options: LoadOptions
  private readonly dueMs = new Map<string, number>()
  private readonly dispatchDelayMs: number[] = []
  private readonly ackMs: number[] = []
  private readonly errors: string[] = []
  private created = 0
  private doubled = 0

  constructor(client: SchedulerClient, options: LoadOptions) {
    this.client = client
    this.options = options
  }

  /** `pause` resolves to true when the user interrupts; tasks already sent are still awaited. */
  async run(pause: (ms: number) => Promise<boolean>): Promise<LoadResult> {
    const { client, options } = this
    const description = 'made by schedctl bench, which deletes it'
    await client.namespaces.create(options.namespace, { description })
    const worker = new Worker({
      ...options.security,
      endpoints: options.endpoints,
      namespace: options.namespace,
      concurrency: 1_000,
      handlers: { '*': ({ taskId }) => this.recordRun(taskId) },
      onError: (error) => this.recordError(error),
    })
    try {
      await worker.start()
      await this.send(pause)
      const givenUpMs = performance.now() + waitMsMax
      while (this.dueMs.size > 0 && performance.now() < givenUpMs) await sleep(intervalMs)
      const readMs = await this.measureReads()
      const { created, doubled, ackMs, dispatchDelayMs, errors } = this
      return { created, doubled, ackMs, dispatchDelayMs, errors, readMs, lost: this.dueMs.size }
    } finally {
      await worker.stop({ deadlineMs: 1_000 })
      await this.clean()
    }
  }

  private async send(pause: (ms: number) => Promise<boolean>): Promise<void> {
    const { perSecond, forMs, payloadBytes } = this.options
    const payload = Buffer.alloc(payloadBytes, 'x')
    const total = Math.ceil((perSecond * forMs) / 1_000)
    const perBatch = Math.max(1, Math.round((perSecond * intervalMs) / 1_000))
    const startedMs = performance.now()
    const open: Promise<void>[] = []
    for (let from = 0; from < total; from += perBatch) {
      const plannedMs = startedMs + (from * 1_000) / perSecond
      const waitMs = plannedMs - performance.now()
      if (waitMs > 0 && (await pause(waitMs))) break
      const tasks = Array.from({ length: Math.min(perBatch, total - from) }, (_, i) => {
        const taskId = `bench-${from + i}`
        // A step coprime with 1000 spreads the tasks over the whole second.
        const at = Date.now() + aheadMs + (((from + i) * 617) % aheadSpreadMs)
        this.dueMs.set(taskId, at)
        return { taskId, at, payload, worker: {} }
      })
      open.push(this.sendBatch(tasks, plannedMs))
    }
    await Promise.all(open)
  }

  private async sendBatch(
    tasks: Parameters<SchedulerClient['batchCreateTasks']>[0],
    plannedMs: number,
  ): Promise<void> {
    try {
      const results = await this.client.batchCreateTasks(tasks, { waitForThrottle: false })
      this.ackMs.push(performance.now() - plannedMs)
      for (const [i, { error }] of results.entries()) {
        if (error === undefined) this.created += 1
        else this.recordRefusal(tasks[i]?.taskId, error)
      }
    } catch (error) {
      for (const { taskId } of tasks) this.recordRefusal(taskId, error)
    }
  }

  private recordRefusal(taskId: string | undefined, error: unknown): void {
    if (taskId !== undefined) this.dueMs.delete(taskId)
    this.recordError(error)
  }

  private recordError(error: unknown): void {
    const text = errorMessage(error)
    if (this.errors.length < errorsMax && !this.errors.includes(text)) this.errors.push(text)
  }

  private recordRun(taskId: string): void {
    const dueMs = this.dueMs.get(taskId)
    if (dueMs === undefined) {
      this.doubled += 1
      return
    }
    this.dispatchDelayMs.push(Date.now() - dueMs)
    this.dueMs.delete(taskId)
  }

  private async measureReads(): Promise<number[]> {
    const readMs: number[] = []
    for (let i = 0; i < Math.min(reads, this.created); i += 1) {
      const sentMs = performance.now()
      try {
        await this.client.getTask(`bench-${Math.floor((i * this.created) / reads)}`)
        readMs.push(performance.now() - sentMs)
      } catch (error) {
        this.recordError(error)
      }
    }
    return readMs
  }

  /** Deletes the tasks and the namespace. Rejects if it cannot. */
  private async clean(): Promise<void> {
    const { client } = this
    const { namespace } = this.options
    const request = { namespace, filter: {} }
    // Only tasks that have ended can be deleted, and those that count as lost may still be waiting.
    for (const method of ['BulkCancelTasks', 'BulkDeleteTasks'] as const) {
      const { operation } = await client.call(method, request)
      const operationId = operation?.operationId ?? ''
      await client.operations.wait(operationId, { timeoutMs: cleanMsMax })
    }
    await client.namespaces.delete(namespace)
  }
}
