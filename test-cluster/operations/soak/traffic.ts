// Creates the soak run's tasks, cancels and deletes some, and checks how often each one ran.

import { randomBytes } from 'node:crypto'
import type { Prng } from '#base/prng'
import type { SchedulerClient } from '#sdk'

/** A task's payload. Its target takes `ms` to run it. */
export interface Work {
  readonly id: string
  readonly ms: number
  readonly filler: string
}

interface Expected {
  readonly dueMs: number
  readonly fillerLength: number
  /** This is called when the task starts, to remove it while it runs or just as it ends. */
  onStart?: () => void
  startCount: number
  startsMin: number
  startsMax: number
}

const largeFiller = randomBytes(180_000).toString('base64')

export class Traffic {
  readonly faults: string[] = []
  readonly counts = { created: 0, started: 0, cancelled: 0, deleted: 0, slowestCallMs: 0 }
  private readonly tasks = new Map<string, Expected>()
  private readonly client: SchedulerClient
  private readonly prng: Prng
  /** The number of calls that are planned or under way. */
  openCallCount = 0

  constructor(client: SchedulerClient, prng: Prng) {
    this.client = client
    this.prng = prng
  }

  createTask(webhook: string): void {
    const { prng } = this
    const oneIn = (denominator: number): boolean => prng.chance({ numerator: 1, denominator })
    const handler = prng.pick(['webhook', 'node', 'python', 'go'])
    const id = `${handler}-${this.tasks.size}`
    const ms = oneIn(10) ? prng.range(2_000, 12_000) : prng.range(0, 50)
    const filler = oneIn(10) ? largeFiller : ''
    const dueMs = Date.now() + prng.pick([0, 0, 3_000])
    const task: Expected = {
      dueMs,
      fillerLength: filler.length,
      startCount: 0,
      startsMin: 1,
      startsMax: 1,
    }
    this.tasks.set(id, task)
    const remove = oneIn(2) ? () => this.cancel(id, task) : () => this.delete(id, task)
    const removal = oneIn(5) ? prng.pick(['early', 'midway', 'at the end']) : 'never'
    if (removal === 'midway') task.onStart = () => this.callAfter(ms / 2, id, remove)
    if (removal === 'at the end') task.onStart = () => this.callAfter(ms, id, remove)
    const input = {
      taskId: id,
      ...(handler === 'webhook' ? { webhook } : { worker: { handler } }),
      payload: { id, ms, filler },
      at: new Date(dueMs),
      retentionMs: 60_000,
      deliveryGuarantee: oneIn(3) ? 'AT_MOST_ONCE' : 'AT_LEAST_ONCE',
    } as const
    this.callAfter(0, id, async () => {
      await this.client.createTask(input)
      this.counts.created += 1
      if (removal === 'early') await remove()
    })
  }

  noteStart(id: string, fillerLength: number): void {
    const task = this.tasks.get(id)
    if (task === undefined) return void this.faults.push(`${id} ran, but was never created`)
    this.counts.started += 1
    task.startCount += 1
    if (Date.now() < task.dueMs) this.faults.push(`${id} started early`)
    if (fillerLength !== task.fillerLength) this.faults.push(`${id} had another payload`)
    if (task.startCount === 1) task.onStart?.()
    else this.callAfter(0, id, () => this.explainRepeat(id))
  }

  /** Lists the tasks that were lost or repeated. Call it when all tasks have ended. */
  listWrongCounts(): string[] {
    return [...this.tasks]
      .filter(([, task]) => task.startCount < task.startsMin || task.startCount > task.startsMax)
      .map(([id, { startCount }]) => `${id} started ${startCount} times`)
  }

  private async explainRepeat(id: string): Promise<void> {
    this.faults.push(`${id} was repeated: ${JSON.stringify(await this.client.listAttempts(id))}`)
  }

  private async cancel(id: string, expected: Expected): Promise<void> {
    const { task, inFlightAttempt } = await this.client.cancelTask(id)
    // A task that had already ended is returned unchanged.
    if (task.state !== 'CANCELLED') return
    this.counts.cancelled += 1
    expected.startsMin = 0
    // Only an attempt that the answer names may have started.
    if (inFlightAttempt === undefined) expected.startsMax = 0
  }

  private async delete(id: string, expected: Expected): Promise<void> {
    await this.client.deleteTask(id, { force: true })
    this.counts.deleted += 1
    expected.startsMin = 0
    if (Date.now() < expected.dueMs) expected.startsMax = 0
  }

  private callAfter(delayMs: number, id: string, call: () => Promise<void>): void {
    this.openCallCount += 1
    setTimeout(() => {
      const sinceMs = Date.now()
      void call()
        .catch((error: unknown) => this.faults.push(`a call for ${id} failed: ${String(error)}`))
        .finally(() => {
          this.openCallCount -= 1
          this.counts.slowestCallMs = Math.max(this.counts.slowestCallMs, Date.now() - sinceMs)
        })
    }, delayMs)
  }
}
