// Creates tasks at a steady rate while a test injects faults, and records which of them the cluster
// acknowledged. checkers/delivery-check.ts compares that record with the deliveries.
//   LOAD-1. A task is `acknowledged` only if the cluster confirmed it. Otherwise it is `unknown`,
//       and may or may not be delivered.

import type { SchedulerClient, SchedulerError, TaskInput } from '#sdk'

export interface PlannedTask {
  readonly taskId: string
  readonly dueMs: number
}

export interface LoadOptions {
  readonly client: Pick<SchedulerClient, 'batchCreateTasks'>
  readonly prefix: string
  readonly count: number
  readonly perSecond: number
  /** Builds a task's definition, without its id and due time. */
  readonly task: (taskId: string, position: number) => Omit<TaskInput, 'taskId' | 'at'>
  /** Returns the delay between creating a task and its due time. */
  readonly dueInMs: (position: number) => number
  /** The deadline for each batch, including retries. */
  readonly deadlineMs?: number
}

const batchIntervalMs = 25
/** With this many unanswered batches, the load slows down instead of sending more. */
const batchesInFlightMax = 200

export class Load {
  readonly acknowledged: Map<string, PlannedTask> = new Map()
  readonly unknown: Map<string, PlannedTask> = new Map()
  readonly errors: SchedulerError[] = []
  planned = 0
  /** The longest wait for the answer to a batch. */
  slowestMs = 0
  private readonly options: LoadOptions
  private readonly inFlight = new Set<Promise<void>>()
  private stopped = false
  private wake: () => void = () => {}

  constructor(options: LoadOptions) {
    this.options = options
  }

  /** Resolves when every task has been sent and every request has finished. */
  async run(): Promise<void> {
    const startedMs = performance.now()
    while (this.planned < this.options.count && !this.stopped) {
      const elapsedMs = performance.now() - startedMs
      const target = Math.min(
        this.options.count,
        Math.ceil((elapsedMs * this.options.perSecond) / 1_000),
      )
      if (target > this.planned) this.send(target - this.planned)
      if (this.inFlight.size >= batchesInFlightMax) await Promise.race(this.inFlight)
      else await new Promise((resolve) => setTimeout(resolve, batchIntervalMs))
    }
    await Promise.all(this.inFlight)
  }

  /** Stops creating tasks. `run` still waits for the pending responses. */
  stop(): void {
    this.stopped = true
    this.wake()
  }

  /** Resolves when `count` tasks have been acknowledged. */
  async awaitAcknowledged(count: number): Promise<void> {
    while (this.acknowledged.size < count) {
      await new Promise<void>((resolve) => {
        this.wake = resolve
      })
    }
  }

  private send(count: number): void {
    const tasks: PlannedTask[] = []
    const inputs: TaskInput[] = []
    for (let i = 0; i < Math.min(count, 1_000); i += 1) {
      const position = this.planned
      const taskId = `${this.options.prefix}-${position}`
      const dueMs = Math.round(Date.now() + this.options.dueInMs(position))
      tasks.push({ taskId, dueMs })
      inputs.push({ ...this.options.task(taskId, position), taskId, at: dueMs })
      this.planned += 1
    }
    const sent: Promise<void> = this.register(tasks, inputs).finally(() => {
      this.inFlight.delete(sent)
    })
    this.inFlight.add(sent)
  }

  private async register(
    tasks: readonly PlannedTask[],
    inputs: readonly TaskInput[],
  ): Promise<void> {
    const { client, deadlineMs = 30_000 } = this.options
    const sentMs = performance.now()
    const results = await client.batchCreateTasks(inputs, { deadlineMs })
    this.slowestMs = Math.max(this.slowestMs, performance.now() - sentMs)
    for (const [i, task] of tasks.entries()) {
      const error = results[i]?.error
      if (error === undefined) this.acknowledged.set(task.taskId, task)
      else {
        this.unknown.set(task.taskId, task)
        this.errors.push(error)
      }
    }
    this.wake()
  }
}
