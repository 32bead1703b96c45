// Runs the attempts of one of a worker's pools in child processes, one job or batch in each at a
// time. The worker keeps the leases and sends the reports, so a job that blocks or crashes affects
// no other.
//   PROCESS-1. No task spends its timeout waiting for a process. The worker asks only for tasks
//       that an idle process could start at once.
//   PROCESS-4. A process with other code than its worker gets no task, because the cluster would
//       take its failures for those of the worker's revision.
//
//   node ── assignment ──> Worker ──> ProcessPool ──> ProcessHandle ══ pipes ══> JobProcess
//        <── reports ────         <── outcome, log lines, progress, running steps ──

import { monotonicMs } from '../base/clock.ts'
import type { Executor, Reporting, WorkerAttempt } from '../worker/worker-attempt.ts'
import type { ReportedOutcome } from '../worker/worker-outcomes.ts'
import { Convoy } from './convoy.ts'
import { type PassedAttempt, ProcessHandle, type ProcessOwner } from './process-handle.ts'

const restartPauseMs = 2_000

/** What a pool needs from the application's worker. */
export interface PoolOwner extends Omit<ProcessOwner, 'onIdle'> {
  /** Whether a process has found newly deployed code. None is started after that. */
  readonly isOutdated: () => boolean
  /** Called when a process has ended by itself while it ran no job. */
  readonly onFailure: (text: string) => void
}

export interface PoolSize {
  readonly processCount: number
  /** A single task is treated as a batch of one. */
  readonly batch: { readonly size: number; readonly waitMs: number }
}

interface WaitingAttempt extends PassedAttempt {
  /** When it stops waiting for its batch to fill. */
  readonly dueMs: number
}

export class ProcessPool implements Executor {
  onRoom = (): void => {}
  readonly #owner: PoolOwner
  readonly #size: PoolSize
  readonly #processes = new Set<ProcessHandle>()
  /** The attempts whose batch is not full yet. */
  #waiting: WaitingAttempt[] = []
  #batchTimer: NodeJS.Timeout | undefined
  /** The convoy of the assignments that are being passed in, which came in one message. */
  #convoy: Convoy | undefined
  #runningCount = 0
  #lastFailure: string | undefined
  #isStopping = false
  #isClosed = false
  /** These promises are resolved as soon as their conditions hold. */
  readonly #awaited = new Map<() => boolean, () => void>()

  constructor(owner: PoolOwner, size: PoolSize) {
    this.#owner = owner
    this.#size = size
  }

  /** Resolves once all processes are ready. */
  start(): Promise<void> {
    const { processCount } = this.#size
    for (let count = 0; count < processCount; count += 1) void this.#keepProcess()
    return this.#waitUntil(() => this.#countIdle() === processCount)
  }

  /** Resolves once no attempt is running or waiting. */
  whenEmpty(): Promise<void> {
    return this.#waitUntil(() => this.#runningCount === 0)
  }

  get refusal(): Executor['refusal'] {
    if (this.#owner.isOutdated())
      return { status: 'stopping', reason: 'a job process has found newly deployed code' }
    const reason = this.#lastFailure
    if (reason === undefined || [...this.#processes].some(({ isReady }) => isReady))
      return undefined
    return { status: 'stuck', reason }
  }

  countRoom(): number {
    if (this.#owner.isOutdated()) return 0
    return this.#countIdle() * this.#size.batch.size - this.#waiting.length
  }

  async run(attempt: WorkerAttempt, report: Reporting): Promise<ReportedOutcome> {
    this.#runningCount += 1
    const convoy = this.#joinConvoy()
    const outcome = await new Promise<ReportedOutcome>((settle) => {
      // A task that timed out while it waited for its batch would do so again in every attempt.
      const dueMs = monotonicMs() + Math.min(this.#size.batch.waitMs, attempt.timeoutMs / 2)
      const waiting = { attempt, report, settle, dueMs }
      this.#waiting.push(waiting)
      this.#dispatch()
      if (!this.#waiting.includes(waiting)) return
      attempt.watch.signal.addEventListener('abort', () => this.#release((one) => one === waiting))
    })
    await convoy.arrive()
    this.#runningCount -= 1
    this.#checkAwaited()
    return outcome
  }

  announceStop(): void {
    this.#isStopping = true
    this.#dispatch()
    for (const one of this.#processes) one.announceStop()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#batchTimer)
    this.#release(() => true)
    for (const one of this.#processes) one.close()
    await Promise.all([...this.#processes].map(({ ended }) => ended))
  }

  #joinConvoy(): Convoy {
    if (this.#convoy === undefined) queueMicrotask(() => (this.#convoy = undefined))
    this.#convoy ??= new Convoy()
    this.#convoy.join()
    return this.#convoy
  }

  #countIdle(): number {
    let count = 0
    for (const { isIdle } of this.#processes) if (isIdle) count += 1
    return count
  }

  /** Passes each batch that is full, or has waited long enough, to an idle process. */
  #dispatch(): void {
    clearTimeout(this.#batchTimer)
    const { size } = this.#size.batch
    for (const one of this.#owner.isOutdated() ? [] : this.#processes) {
      if (this.#waiting.length === 0) return
      if (!one.isIdle) continue
      if (this.#waiting.length < size && !this.#isStopping) {
        const leftMs = Math.min(...this.#waiting.map(({ dueMs }) => dueMs)) - monotonicMs()
        if (leftMs > 0) {
          this.#batchTimer = setTimeout(() => this.#dispatch(), leftMs)
          return
        }
      }
      one.run(this.#waiting.splice(0, size))
    }
    // A credit cannot be withdrawn, although its process may since have died or begun a smaller
    // batch. Such tasks are handed back, because waiting here would use up their timeouts.
    this.#release(() => true)
  }

  /** Hands back waiting attempts. No handler has seen them, so they do not count. */
  #release(isMeant: (waiting: WaitingAttempt) => boolean): void {
    for (const { settle } of this.#waiting.filter(isMeant)) settle({ released: {} })
    this.#waiting = this.#waiting.filter((one) => !isMeant(one))
  }

  /** Fills one place in the pool with one process after another. */
  async #keepProcess(): Promise<void> {
    let earlierEnd: Promise<unknown> | undefined
    while (!this.#isClosed && !this.#isStopping && !this.#owner.isOutdated()) {
      const handle = new ProcessHandle({ ...this.#owner, onIdle: () => this.#handleIdle() })
      this.#processes.add(handle)
      const end = handle.ended.then(() => this.#processes.delete(handle))
      await handle.ending
      // A process that cleans up does not delay its replacement, but such processes do not pile up.
      await earlierEnd
      earlierEnd = end
      if (handle.isEndExplained || this.#isClosed) continue
      const text = `a job process ${await handle.ended}`
      if (!handle.wasReady) this.#lastFailure = text
      this.#owner.onFailure(text)
      // Start-up code that fails would otherwise be repeated as fast as Node starts.
      if (handle.jobCount === 0)
        await new Promise((resolve) => setTimeout(resolve, restartPauseMs).unref())
    }
  }

  #handleIdle(): void {
    this.#lastFailure = undefined
    this.#checkAwaited()
    this.onRoom()
  }

  #waitUntil(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => (holds() ? resolve() : this.#awaited.set(holds, resolve)))
  }

  #checkAwaited(): void {
    for (const [holds, resolve] of this.#awaited) {
      if (!holds()) continue
      this.#awaited.delete(holds)
      resolve()
    }
  }
}
