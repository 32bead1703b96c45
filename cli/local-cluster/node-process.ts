// Runs one schedd node as a child process. Callers can start, stop, kill and restart it, and wait
// for events in its JSON log. process-cluster.ts combines several of these into a cluster.

import { type ChildProcess, spawn } from 'node:child_process'
import { createWriteStream, mkdirSync, writeFileSync, type WriteStream } from 'node:fs'
import { extname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { buildTuningVariables } from '../process/malloc-tuning.ts'

const root = join(import.meta.dirname, '..', '..')
/** A heap that need not grow step by step saves a tenth of the CPU that a node's start takes. */
const quickStart = ['--initial-old-space-size=128', '--min-semi-space-size=16']

export interface NodeLine {
  readonly event?: string
  readonly [key: string]: unknown
}

export interface NodeProcessOptions {
  readonly id: number
  readonly directory: string
  readonly config: object
  readonly env?: Readonly<Record<string, string>>
  /** A wrapper program and its arguments, which are put in front of the node's command line. */
  readonly launcher?: readonly string[]
  /**
   * Returns the root folder of the schedd version to run. It is called at every start. The default
   * is the version that this file belongs to.
   */
  readonly program?: () => string
  /** Called for each log line that has an `event` field. */
  readonly onLine?: (line: NodeLine) => void
  /** Arguments for the JavaScript engine, such as `--cpu-prof`. They replace `quickStart`. */
  readonly execArguments?: readonly string[]
  /** A file descriptor for the node's stdout. By default this class reads and parses the output. */
  readonly stdout?: number
}

export class NodeProcess {
  readonly id: number
  readonly directory: string
  private readonly options: NodeProcessOptions
  private child: ChildProcess | undefined
  private exited: Promise<number | string> = Promise.resolve(0)
  private output: WriteStream | undefined
  private waiters: { matches: (line: NodeLine) => boolean; resolve: (line: NodeLine) => void }[] =
    []
  private seen: NodeLine[] = []
  private tail: string[] = []
  starts = 0

  constructor(options: NodeProcessOptions) {
    this.options = options
    this.id = options.id
    this.directory = options.directory
    mkdirSync(options.directory, { recursive: true })
    writeFileSync(this.configPath, JSON.stringify(options.config, null, 2))
  }

  get configPath(): string {
    return join(this.directory, 'schedd.json')
  }

  get logPath(): string {
    return join(this.directory, 'schedd.log')
  }

  get pid(): number | undefined {
    return this.child?.pid
  }

  get running(): boolean {
    return this.child !== undefined
  }

  /** Spawns the process; does not wait for anything. */
  start(): void {
    if (this.child !== undefined) throw new Error(`node ${this.id} runs already`)
    this.starts += 1
    this.seen = []
    const output = createWriteStream(this.logPath, { flags: 'a' })
    this.output = output
    // The build has the same layout as the sources. Only the file extension differs.
    const folder = this.options.program?.() ?? root
    const main = join(folder, 'cli', `main${extname(import.meta.filename)}`)
    const { execArguments = quickStart } = this.options
    const args = [...execArguments, main, 'serve', '--config', this.configPath]
    const [program = '', ...rest] = [...(this.options.launcher ?? []), process.execPath, ...args]
    const child = spawn(program, rest, {
      cwd: this.directory,
      env: {
        // Another version may tune itself differently.
        ...(folder === root && buildTuningVariables()),
        ...process.env,
        NODE_ENV: 'production',
        SCHEDD_STOP_ON_STDIN_END: '1',
        ...this.options.env,
      },
      // The node stops when its stdin closes, so it never outlives this process, even after a
      // crash.
      stdio: ['pipe', this.options.stdout ?? 'pipe', 'pipe'],
    })
    child.stdin?.on('error', () => {})
    this.child = child
    for (const input of [child.stdout, child.stderr]) {
      if (input !== null)
        createInterface({ input }).on('line', (line) => this.handleOutputLine(line))
    }
    this.exited = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        this.child = undefined
        this.handleOutputLine(JSON.stringify({ event: 'exit', code, signal }))
        output.end()
        resolve(code ?? signal ?? 'unknown')
      })
    })
  }

  private handleOutputLine(text: string): void {
    // The pipes may still hold lines when the process has exited.
    if (this.output?.writableEnded === false) this.output.write(`${text}\n`)
    this.tail.push(text)
    if (this.tail.length > 50) this.tail.shift()
    let line: NodeLine
    try {
      line = JSON.parse(text) as NodeLine
    } catch {
      return
    }
    if (line.event === undefined) return
    this.seen.push(line)
    this.options.onLine?.(line)
    const settled = this.waiters.filter((waiter) => waiter.matches(line))
    this.waiters = this.waiters.filter((waiter) => !settled.includes(waiter))
    for (const waiter of settled) waiter.resolve(line)
  }

  /**
   * Waits for the first matching log event since the last start, which may already have been
   * logged. Rejects if the process exits first.
   */
  async event(name: string, matches: (line: NodeLine) => boolean = () => true): Promise<NodeLine> {
    const isIt = (line: NodeLine): boolean => line.event === name && matches(line)
    const before = this.seen.find(isIt)
    if (before !== undefined) return before
    const stop = (line: NodeLine): boolean =>
      isIt(line) || (line.event === 'exit' && name !== 'exit')
    const line = await new Promise<NodeLine>((resolve) => {
      if (this.child === undefined) resolve({ event: 'exit' })
      else this.waiters.push({ matches: stop, resolve })
    })
    if (isIt(line)) return line
    throw new Error(`node ${this.id} ended before "${name}":\n${this.lastLines()}`)
  }

  /** Counts the matching log events since the last start. */
  count(name: string, matches: (line: NodeLine) => boolean): number {
    return this.seen.filter((line) => line.event === name && matches(line)).length
  }

  lastLines(): string {
    return this.tail.slice(-15).join('\n')
  }

  /** Waits for the end of the process and returns its exit code or signal. */
  ended(): Promise<number | string> {
    return this.exited
  }

  signal(signal: NodeJS.Signals): void {
    this.child?.kill(signal)
  }

  /** Kills the process with SIGKILL, so that it can neither flush data nor notify its peers. */
  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.exited
  }

  /**
   * Stops the process with SIGTERM, as an init system does, and returns its exit code or signal.
   */
  async stop(): Promise<number | string> {
    this.signal('SIGTERM')
    return await this.exited
  }
}
