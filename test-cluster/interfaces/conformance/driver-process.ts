// Runs a driver, the program through which tests use a language's client library (see README.md).
// It sends commands to the driver, and sorts the driver's output into replies and events.

import assert from 'node:assert/strict'
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { within } from '#test-cluster/rig/cluster-fixture'
import { EventLog, waitMsMax } from './event-log.ts'
import type { HandlerEvent, Reply } from './protocol.ts'

export interface DriverOptions {
  readonly command: string
  readonly args?: readonly string[]
  /** These variables are added to the test's own environment. */
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly cwd?: string
  /** The capabilities that the library lacks. Cases that need them are left out. */
  readonly lacks?: readonly 'abort'[]
}

const exitMsMax = 20_000

/** Only a driver can resolve the suite's names, so a proxy of the machine must not get them. */
const withoutProxies = Object.fromEntries(
  ['grpc_proxy', 'http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'].map((name) => [
    name,
    undefined,
  ]),
)

export const workCommand = '{"op":"work"}\n'

export class DriverProcess {
  readonly events = new EventLog<HandlerEvent>()
  private readonly child: ChildProcessByStdio<Writable, Readable, null>
  private readonly waiting = new Map<number, (reply: Reply) => void>()
  /** Resolves with the exit code, the signal, or the error that kept the driver from starting. */
  readonly ended: Promise<unknown>
  readonly options: DriverOptions
  private lastId = 0

  constructor(given: DriverOptions) {
    this.options = given
    const { command, args = [], env, cwd } = given
    const options = { cwd, env: { ...process.env, ...withoutProxies, ...env } }
    this.child = spawn(command, args, { ...options, stdio: ['pipe', 'pipe', 'inherit'] })
    this.ended = new Promise((resolve) => {
      this.child.on('error', resolve)
      this.child.on('close', (code, signal) => resolve(code ?? signal))
    })
    // A broken pipe means that the driver has ended, which `send` reports.
    this.child.stdin.on('error', () => {})
    createInterface({ input: this.child.stdout }).on('line', (line) => {
      // A driver that is killed may leave half a line, which arrives once its output has ended.
      if (this.child.stdout.readableEnded) return
      const message = JSON.parse(line) as Reply | HandlerEvent
      if ('event' in message) this.events.add(message)
      else this.waiting.get(message.id)?.(message)
    })
  }

  send(
    command: { readonly op: string; readonly session: string },
    timeoutMs = waitMsMax,
  ): { id: number; reply: Promise<Reply> } {
    this.lastId += 1
    const id = this.lastId
    const answered = new Promise<Reply>((resolve) => this.waiting.set(id, resolve))
    const died = this.ended.then((how) => {
      throw new Error(`the driver ended (${String(how)}) before it answered ${command.op}`)
    })
    this.child.stdin.write(`${JSON.stringify({ id, ...command })}\n`)
    const reply = within(timeoutMs, `the answer to ${command.op}`, Promise.race([answered, died]))
    // A case that has failed no longer awaits its replies, so their rejections must be handled
    // here.
    reply.catch(() => {})
    return { id, reply }
  }

  /** Sends a command that has to succeed, and returns its result. */
  async ask<Result = object>(op: string, fields: object, timeoutMs?: number): Promise<Result> {
    const { ok, error } = await this.send({ op, session: '', ...fields }, timeoutMs).reply
    assert.equal(error, undefined, `${op} failed: ${JSON.stringify(error)}`)
    return ok as Result
  }

  /** Connects the session that `ask` uses to the REST port of a node without access control. */
  async connect(address: string, namespace: string): Promise<void> {
    const limits = { deadlineMs: waitMsMax, attemptTimeoutMs: waitMsMax }
    await this.ask('connect', {
      rest: [`http://${address}`],
      namespace,
      apiKey: 'unused',
      ...limits,
    })
  }

  /** Turns the driver into the worker of its application. It takes no more commands. */
  work(): void {
    this.child.stdin.end(workCommand)
  }

  async kill(): Promise<void> {
    await this.signal('SIGKILL')
  }

  /** Sends a signal, and resolves with the exit code or the signal that ended the driver. */
  async signal(name: NodeJS.Signals): Promise<unknown> {
    this.child.kill(name)
    return await this.ended
  }

  /** Closes the driver's input, and resolves with its exit code. */
  async close(): Promise<unknown> {
    this.child.stdin.end()
    const timer = setTimeout(() => this.child.kill('SIGKILL'), exitMsMax)
    return await this.ended.finally(() => clearTimeout(timer))
  }
}
