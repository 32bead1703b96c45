// Runs one of a driver's misbehaving programs (see README.md) in a process and a namespace of its
// own, since a faulty client may end that process. The program reaches the real node through a
// relay, so that a case can break its connections.

import assert from 'node:assert/strict'
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import type { TestContext } from 'node:test'
import { SchedulerClient, type Task } from '#sdk'
import { within } from '#test-cluster/rig/cluster-fixture'
import type { DriverOptions } from './driver-process.ts'
import { EventLog, waitMsMax } from './event-log.ts'
import { type RealNode, rootKey } from './real-node.ts'

export type Language = 'typescript' | 'python' | 'go'

export interface ProgramCase {
  readonly name: string
  /** The program that the driver runs. */
  readonly day: string
  /** Why the case has no meaning in a language, which then leaves it out. */
  readonly meaninglessIn?: Readonly<Partial<Record<Language, string>>>
  readonly run: (program: BadDayProgram) => Promise<void>
}

export interface ProgramDriver extends DriverOptions {
  readonly language: Language
}

let programCount = 0

export class BadDayProgram {
  readonly language: Language
  /** A client that talks to the real node directly, in the program's namespace. */
  readonly admin: SchedulerClient
  /** The lines of the program's standard output and standard error. */
  readonly lines = new EventLog<string>()
  readonly #namespace = `bad-day-${++programCount}`
  readonly #folder = mkdtempSync(join(tmpdir(), 'schedd-bad-day-'))
  readonly #keyFile = join(this.#folder, 'key')
  readonly #sockets = new Set<Socket>()
  readonly #relay = createServer()
  #child: ChildProcessByStdio<null, Readable, Readable> | undefined
  /** Resolves with the exit code or the signal. */
  #ended: Promise<unknown> = Promise.resolve()

  private constructor({ cluster: { endpoints } }: RealNode, language: Language) {
    const options = { endpoints, apiKey: rootKey, deadlineMs: waitMsMax }
    this.language = language
    this.admin = new SchedulerClient({ ...options, namespace: this.#namespace })
  }

  static async run(one: ProgramCase, real: RealNode, driver: ProgramDriver): Promise<void> {
    await using program = new BadDayProgram(real, driver.language)
    await program.#start(one.day, real, driver)
    await one.run(program)
  }

  async #start(day: string, real: RealNode, driver: DriverOptions): Promise<void> {
    await real.admin.namespaces.create(this.#namespace)
    this.setKey(rootKey)
    // The TypeScript client would use a URL only to look up the gRPC port, and bypass the relay.
    const usesGrpc = this.language === 'typescript'
    const { endpoints, nodes } = real.cluster
    const node = new URL(`http://${usesGrpc ? endpoints[0] : nodes[0]?.admin}`)
    this.#relay.on('connection', (inner) => {
      const outer = connect(Number(node.port), node.hostname)
      for (const socket of [inner, outer]) this.#sockets.add(socket.on('error', () => {}))
      inner.pipe(outer).pipe(inner)
    })
    await once(this.#relay.listen(0, '127.0.0.1'), 'listening')
    const { port } = this.#relay.address() as AddressInfo
    const env = {
      ...process.env,
      ...driver.env,
      BAD_DAY: day,
      BAD_DAY_KEY_FILE: this.#keyFile,
      SCHEDD_ENDPOINTS: `${usesGrpc ? '' : 'http://'}127.0.0.1:${port}`,
      SCHEDD_NAMESPACE: this.#namespace,
    }
    const child = spawn(driver.command, driver.args ?? [], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.#child = child
    this.#ended = once(child, 'close').then(([code, signal]: unknown[]) => code ?? signal)
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => this.lines.add(line))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child?.kill('SIGKILL')
    await this.#ended
    this.cutConnections()
    this.#relay.close()
    this.admin.close()
    rmSync(this.#folder, { recursive: true })
  }

  /** Replaces the file that the program's key function reads. Undefined removes it. */
  setKey(key: string | undefined): void {
    if (key === undefined) return rmSync(this.#keyFile)
    writeFileSync(`${this.#keyFile}.new`, key)
    renameSync(`${this.#keyFile}.new`, this.#keyFile)
  }

  cutConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Stops reading the program's output, as a log collector does that has crashed. */
  closeOutput(): void {
    this.#child?.stdout.destroy()
    this.#child?.stderr.destroy()
  }

  count(text: string): number {
    return this.lines.all.filter((line) => line.includes(text)).length
  }

  /** Waits until the program has written this many lines with the text. */
  async says(text: string, count = 1): Promise<void> {
    await this.#whileAlive(this.lines.find(`"${text}"`, () => this.count(text) >= count))
  }

  /** Creates a task of one of the program's jobs, and resolves with it once it has ended. */
  async runJob(handler: string, kind = '', maxAttempts = 1): Promise<Task> {
    const retry = { maxAttempts, minBackoffMs: 100 }
    const { taskId } = await this.admin.createTask({
      worker: { handler },
      payload: { kind },
      retry,
    })
    return await this.#whileAlive(this.admin.waitTask(taskId, { timeoutMs: waitMsMax }))
  }

  /** Sends SIGTERM, and resolves with the exit code. */
  stop(): Promise<unknown> {
    this.#child?.kill('SIGTERM')
    return within(waitMsMax, 'the exit', this.#ended)
  }

  #whileAlive<T>(wait: Promise<T>): Promise<T> {
    const died = this.#ended.then((how) => {
      const last = this.lines.all.slice(-15).join('\n')
      return assert.fail(`the program has ended (${String(how)}) after these lines:\n${last}`)
    })
    return Promise.race([wait, died])
  }
}

/** Runs the cases as subtests. The environment variable CASES selects them by name. */
export async function runProgramCases(
  t: TestContext,
  cases: readonly ProgramCase[],
  real: RealNode,
  driver: ProgramDriver,
): Promise<void> {
  const chosen = cases
    .filter(({ meaninglessIn }) => meaninglessIn?.[driver.language] === undefined)
    .filter(({ name }) => name.includes(process.env['CASES'] ?? ''))
  await Promise.all(
    chosen.map((one) => t.test(one.name, () => BadDayProgram.run(one, real, driver))),
  )
}
