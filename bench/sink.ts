// Starts the benchmarks' webhook receiver (sink-main.ts) as a child process, and queries it about
// the deliveries.

import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { ReceiverStats } from '../test-cluster/rig/receiver/receiver.ts'
import type { Exactness } from './id-bitmap.ts'
import { assignCustomers, type Customers } from './realistic/customers.ts'
import type { DueTask } from './subject.ts'

/**
 * Long waits are split into several requests, because `fetch` times out after five minutes of
 * silence.
 */
const waitMsMax = 60_000

export class Sink {
  readonly url: string
  readonly pid: number
  /** This is set if the sink stands behind the hosts of the realistic load. */
  readonly customers: Customers | undefined
  /** The number of ports that `slowHosts` has last opened. */
  slowHostCount = 0
  private spreadCount = 0
  private readonly child: ChildProcess

  private constructor(child: ChildProcess, url: string, customers: Customers | undefined) {
    this.customers = customers
    this.child = child
    this.pid = child.pid ?? 0
    this.url = url
  }

  static async start(customers?: Customers): Promise<Sink> {
    const main = join(import.meta.dirname, 'sink-main.ts')
    const args = customers === undefined ? [main] : [main, JSON.stringify(customers)]
    const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const lines = createInterface({ input: child.stdout })
    const line = await new Promise<string>((resolve, reject) => {
      lines.once('line', resolve)
      child.once('error', reject)
      child.once('exit', (code) => reject(new Error(`the receiver ended with ${code}`)))
    })
    const { url } = JSON.parse(line) as { url: string }
    return new Sink(child, url, customers)
  }

  /** Sends the tasks to the customers if there are any, and otherwise to `urls` in turn. */
  spread(tasks: readonly DueTask[], urls: readonly string[]): DueTask[] {
    const from = this.spreadCount
    this.spreadCount += tasks.length
    if (this.customers !== undefined) return assignCustomers(this.customers, tasks, from)
    return tasks.map((task, at) => ({ ...task, url: urls[(from + at) % urls.length] }))
  }

  /** Returns how long to wait for a backlog. A sender may need a handshake for each request. */
  allowDrainMs(count: number): number {
    return 120_000 + count * (this.customers === undefined ? 1 : 15)
  }

  /** Counts the tasks that have arrived with a later attempt than their first. */
  async countRetried(): Promise<number> {
    return ((await this.ask('retried')) as { count: number }).count
  }

  /** Resolves with the number of arrivals when there are `count`, or after `timeoutMs`. */
  async waitForArrivals(count: number, timeoutMs: number): Promise<number> {
    const endMs = performance.now() + timeoutMs
    for (;;) {
      const leftMs = endMs - performance.now()
      if (leftMs <= 0) return (await this.stats()).count
      try {
        const answer = await this.ask(`wait?count=${count}`, Math.min(Math.ceil(leftMs), waitMsMax))
        return (answer as ReceiverStats).count
      } catch (error) {
        const isLate = error instanceof DOMException && error.name === 'TimeoutError'
        if (!isLate) throw error
      }
    }
  }

  async stats(): Promise<ReceiverStats> {
    return (await this.ask('stats')) as ReceiverStats
  }

  /**
   * Returns the longest delay in milliseconds among the tasks that were due at or after `fromMs`.
   */
  async fetchMaxDelay(fromMs: number, idPart = ''): Promise<number> {
    const { dispatchDelayMs } = (await this.ask(`latest?from=${fromMs}&id=${idPart}`)) as {
      dispatchDelayMs: number
    }
    return dispatchDelayMs
  }

  /** Summarizes the deliveries that arrived in a period. The delay is null if there were none. */
  async fetchPeriod(fromMs: number, untilMs: number) {
    const period = await this.ask(`period?from=${fromMs}&until=${untilMs}`)
    return period as { count: number; delayP99Ms: number | null }
  }

  /**
   * Counts lost and duplicated deliveries. The expected ids consist of `prefix`, a number below
   * `count`, and a suffix.
   */
  async exactness(
    prefix: string,
    count: number,
    { suffixes, namedMax }: { readonly suffixes: readonly string[]; readonly namedMax: number },
  ): Promise<Exactness> {
    const ids = new URLSearchParams({ prefix, count: `${count}`, named: `${namedMax}` })
    for (const suffix of suffixes) ids.append('suffix', suffix)
    return (await this.ask(`exactness?${ids.toString()}`)) as Exactness
  }

  /**
   * Opens that many free ports, or the given ones, and returns their URLs. From now on, every
   * response takes `answerMs`.
   */
  async slowHosts(hosts: number | readonly number[], answerMs: number): Promise<string[]> {
    const ports = typeof hosts === 'number' ? Array.from({ length: hosts }, () => 0) : hosts
    this.slowHostCount = ports.length
    const asked = ports.map((port) => this.ask(`slow?ms=${answerMs}&port=${port}`))
    return (await Promise.all(asked)).map((host) => `${(host as { url: string }).url}hook`)
  }

  async shiftClock(ms: number): Promise<void> {
    await this.ask(`shift?ms=${ms}`)
  }

  async clear(): Promise<void> {
    await this.ask('clear')
  }

  async stop(): Promise<void> {
    if (this.child.exitCode !== null) return
    const ended = new Promise<void>((resolve) => this.child.once('exit', () => resolve()))
    this.child.stdin?.end()
    await ended
  }

  private async ask(path: string, timeoutMs = 60_000): Promise<unknown> {
    const answer = await fetch(`${this.url}${path}`, { signal: AbortSignal.timeout(timeoutMs) })
    const value: unknown = await answer.json()
    return value
  }
}
