// A trial is the setting of one case: a namespace, a folder, and the worker processes that run in
// it. Every program has these jobs. Each appends its task's id to the file `began`.
//
//   hold    runs while the file `hold` exists. It obeys an abort, and logs when a shutdown begins.
//   ignore  runs while that file exists, whatever it is told.
//   block   does the same, and blocks the worker's event loop meanwhile.
//   save    waits for a shutdown, and then hands its task back.
//   crash   ends the worker's process.

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { ClusterNode, ProcessCluster } from '#cli/local-cluster'
import type { SchedulerClient, Task } from '#sdk'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { createScratchFolder } from '../clients/programs.ts'
import { clientFor, eventually } from '#test-cluster/rig/cluster-fixture'
import type { Program } from './programs.ts'

export type Addresses = Pick<ClusterNode, 'client' | 'admin'>

const folders = createScratchFolder()
let trialCount = 0

export class Trial {
  readonly client: SchedulerClient
  readonly program: Program
  readonly node: Addresses
  readonly namespace = `trial-${++trialCount}`
  /** What all worker processes of the trial have written to standard error. */
  log = ''
  readonly #t: TestContext
  readonly #folder = mkdtempSync(join(folders, 'trial-'))

  private constructor(t: TestContext, cluster: ProcessCluster, program: Program) {
    this.#t = t
    this.program = program
    this.node = cluster.nodes[0] as ClusterNode
    this.client = clientFor(t, cluster, { namespace: this.namespace, deadlineMs: 120_000 })
    for (const name of ['hold', 'began']) this.write(name, '')
    // The commands of a killed worker live on until they are released.
    t.after(() => this.release())
  }

  static async create(t: TestContext, cluster: ProcessCluster, program: Program): Promise<Trial> {
    const trial = new Trial(t, cluster, program)
    await trial.client.namespaces.create(trial.namespace)
    return trial
  }

  startWorker(options: readonly string[] = [], node: Addresses = this.node): ChildProcess {
    const [file = '', ...args] = this.program.command
    const env = {
      ...compileCache,
      ...this.program.env,
      PATH: process.env['PATH'],
      HOME: this.#folder,
      SCHEDD_ENDPOINTS: `http://${node.admin}`,
      SCHEDD_NAMESPACE: this.namespace,
      SCHEDCTL_ENDPOINTS: node.client,
      SCHEDCTL_NAMESPACE: this.namespace,
    }
    const place = { cwd: this.#folder, env }
    const worker = spawn(file, [...args, ...options], {
      ...place,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    worker.stderr.on('data', (text: Buffer) => (this.log += text.toString()))
    this.#t.after(() => worker.kill('SIGKILL'))
    return worker
  }

  async enqueue(handler: string, { taskId = handler, maxAttempts = 1 } = {}): Promise<void> {
    const policy = { retry: { maxAttempts }, attemptTimeoutMs: 3_600_000 }
    await this.client.createTask({ taskId, worker: { handler }, payload: {}, ...policy })
  }

  /** Lists a task's id once for each time that its handler was called. */
  get begun(): string[] {
    return this.readLines('began')
  }

  readLines(file: string): string[] {
    return readFileSync(join(this.#folder, file), 'utf8').split('\n').slice(0, -1)
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.#folder, file), text)
  }

  remove(file: string): void {
    rmSync(join(this.#folder, file), { force: true })
  }

  /** Lets the jobs end that run while the file `hold` exists. */
  release(): void {
    this.remove('hold')
  }

  /** Waits for a condition. A failure shows the workers' log. */
  async waitFor(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const check = async () => (await holds()) || `the workers have logged:\n${this.log}`
    await eventually(what, check, { timeoutMs: 180_000, everyMs: 400 })
  }

  waitForStarts(count: number): Promise<void> {
    return this.waitFor(`${count} starts`, () => this.begun.length >= count)
  }

  waitForLog(pattern: RegExp): Promise<void> {
    return this.waitFor(`a line like ${pattern}`, () => pattern.test(this.log))
  }

  waitForExit(worker: ChildProcess): Promise<void> {
    return this.waitFor('the exit', () => (worker.exitCode ?? worker.signalCode) !== null)
  }

  /** Waits until the task has ended, or waits for a retry. */
  waitForAttemptEnd(taskId: string): Promise<Task> {
    const states = ['READY', 'RETRYING', 'COMPLETED', 'FAILED'] as const
    return this.client.waitTask(taskId, { states, timeoutMs: 180_000 })
  }

  /** Waits until the task has ended, and returns its state and the outcomes of its attempts. */
  async waitForEnd(taskId: string): Promise<string[]> {
    const { state } = await this.client.waitTask(taskId, { timeoutMs: 180_000 })
    return [state, ...(await this.listOutcomes(taskId))]
  }

  /** Lists the outcomes. A failure is named by its kind, which says who was at fault. */
  async listOutcomes(taskId: string): Promise<string[]> {
    const attempts = await this.client.listAttempts(taskId)
    return attempts.map(({ outcome, error }) =>
      String(outcome === 'FAILED_RETRYABLE' ? error?.kind : outcome),
    )
  }
}
