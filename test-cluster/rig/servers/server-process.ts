// Runs a third-party server as a child process with its own folder, and waits until it is ready.

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

export interface ServerCommand {
  readonly file: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

const startMsMax = 180_000
const outputCharsMax = 8_192

/** A folder for a server's data; the caller removes it. */
export function serverFolder(name: string): string {
  return mkdtempSync(join(tmpdir(), `schedd-${name}-`))
}

export class ServerProcess {
  readonly port: number
  readonly folder: string
  private readonly command: ServerCommand
  private readonly isUp: () => Promise<boolean>
  private readonly stopAfter: ServerProcess | undefined
  private child: ChildProcess | undefined
  private output = ''

  constructor(options: {
    readonly port: number
    readonly folder: string
    readonly command: ServerCommand
    /**
     * Polled until the server is ready. By default, it checks that the port accepts connections.
     */
    readonly isUp?: () => Promise<boolean>
    /** A server that this one depends on, and that is stopped after it. */
    readonly stopAfter?: ServerProcess
  }) {
    this.port = options.port
    this.folder = options.folder
    this.command = options.command
    this.isUp = options.isUp ?? (() => takesConnections(options.port))
    this.stopAfter = options.stopAfter
  }

  get pid(): number | undefined {
    return this.child?.pid
  }

  /** The end of the server's output. */
  get printed(): string {
    return this.output
  }

  /** Starts the server and waits until it is ready. On failure, the error includes its output. */
  async start(): Promise<void> {
    try {
      await this.tryStart()
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  private async tryStart(): Promise<void> {
    if (this.child !== undefined) throw new Error('the server runs already')
    const { file, args, env } = this.command
    const child = spawn(file, args, {
      cwd: this.folder,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.child = child
    this.output = ''
    const keep = (chunk: Buffer): void => {
      this.output = (this.output + chunk.toString()).slice(-outputCharsMax)
    }
    child.stdout.on('data', keep)
    child.stderr.on('data', keep)
    child.once('error', (error) => keep(Buffer.from(error.message)))
    child.once('close', () => {
      if (this.child === child) this.child = undefined
    })
    const untilMs = performance.now() + startMsMax
    while (!(await this.isUp())) {
      if (this.child !== child) throw new Error(`${file} ended:\n${this.output}`)
      if (performance.now() > untilMs) throw new Error(`${file} does not answer:\n${this.output}`)
      await delay(50)
    }
  }

  /** Sends a signal and waits for the server to exit. Its data is kept for a restart. */
  async end(signal: NodeJS.Signals): Promise<void> {
    const { child } = this
    if (child === undefined) return
    const closed = new Promise<void>((resolve) => child.once('close', () => resolve()))
    child.kill(signal)
    await closed
  }

  /** Kills the server and deletes its data. */
  async stop(): Promise<void> {
    await this.end('SIGKILL')
    await this.stopAfter?.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }
}

export function takesConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1' })
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}
