// A test helper that runs schedctl as a child process, with a temporary home directory, against a
// fake node with scripted responses.

import { type ChildProcess, fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach } from 'node:test'
import { compileCache } from './compile-cache.ts'
import { FakeNode } from '#sdk/fake-node'

const main = join(import.meta.dirname, '..', 'main.ts')
const repeatMain = join(import.meta.dirname, 'repeat-main.ts')

export interface Ran {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly input?: string
  /** Called with the running process. */
  readonly whileRunning?: (child: ChildProcess) => void
}

export class Schedctl {
  readonly node = new FakeNode()
  /** The temporary home directory, which `stop` removes. */
  readonly home: string = mkdtempSync(join(tmpdir(), 'schedctl-test-'))
  #repeater: ChildProcess | undefined
  #lastRun: Promise<unknown> = Promise.resolve()

  async start(): Promise<void> {
    await this.node.start()
  }

  stop(): void {
    this.#repeater?.kill('SIGKILL')
    this.node.stop()
    rmSync(this.home, { recursive: true })
  }

  /** Runs a command. With `options` it gets its own process. Otherwise it reuses a shared one. */
  run(args: readonly string[], options?: RunOptions): Promise<Ran> {
    if (options !== undefined) return this.#runAlone(args, options)
    const ran = this.#lastRun.then(() => this.#runShared(args))
    this.#lastRun = ran.catch(() => {})
    return ran
  }

  get #env(): NodeJS.ProcessEnv {
    return {
      PATH: process.env['PATH'],
      ...compileCache,
      XDG_CONFIG_HOME: this.home,
      XDG_CACHE_HOME: join(this.home, 'cache'),
      SCHEDCTL_ENDPOINTS: this.node.address,
      SCHEDCTL_TIME_FORMAT: 'iso',
    }
  }

  async #runShared(args: readonly string[]): Promise<Ran> {
    if (this.#repeater?.connected !== true) {
      const stdio = ['ignore', 'ignore', 'inherit', 'ipc'] as const
      this.#repeater = fork(repeatMain, { env: this.#env, execArgv: [], stdio: [...stdio] })
    }
    const repeater = this.#repeater
    const ended = new AbortController()
    const onExit = (code: number | null): void => ended.abort(`${args.join(' ')}: exit ${code}`)
    repeater.once('exit', onExit).send(args)
    const [ran] = (await once(repeater, 'message', { signal: ended.signal })) as [Ran]
    repeater.off('exit', onExit)
    return ran
  }

  #runAlone(args: readonly string[], options: RunOptions): Promise<Ran> {
    const child = spawn(process.execPath, [main, ...args], {
      env: { ...this.#env, ...options.env },
    })
    child.stdin.end(options.input ?? '')
    let stdout = ''
    let stderr = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    options.whileRunning?.(child)
    return new Promise((resolve) => {
      child.on('close', (code) => resolve({ code, stdout, stderr }))
    })
  }
}

/** Sets up one Schedctl for a test file, and resets the fake node before each test. */
export function setUpSchedctl(): Pick<Schedctl, 'home' | 'node' | 'run'> {
  const schedctl = new Schedctl()
  const { home, node } = schedctl
  before(() => schedctl.start())
  after(() => schedctl.stop())
  beforeEach(() => {
    node.calls.length = 0
    node.answers = {}
  })
  return { home, node, run: (args, options) => schedctl.run(args, options) }
}

/** The lines of a text without its last line break. */
export const lines = (text: string): string[] => text.replace(/\n$/, '').split('\n')

export const dueMs = Date.UTC(2027, 0, 31, 9)

/** Builds a task as it appears in a node's response. */
export const task = (taskId: string, more: object = {}): object => ({
  namespace: 'default',
  taskId,
  queue: 'default',
  target: { webhook: { url: 'http://127.0.0.1:9/hook', method: 'HTTP_METHOD_POST' } },
  payload: Buffer.from('{"a":1}'),
  contentType: 'application/json',
  scheduleTime: { seconds: dueMs / 1_000 },
  labels: { team: 'blue' },
  state: 'TASK_STATE_PENDING',
  etag: 'v1',
  version: 1,
  shard: 3,
  ...more,
})

/**
 * Simplifies a request for assertions: it drops fields with default values, and turns bytes into
 * text.
 */
export function omitDefaults(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString()
  if (Array.isArray(value)) return value.map(omitDefaults)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value)
    .map(([key, one]): [string, unknown] => [key, omitDefaults(one)])
    .filter(([, one]) => !isDefault(one))
  return Object.fromEntries(entries)
}

function isDefault(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.keys(value).length === 0
  if (typeof value === 'string') return ['', '0'].includes(value) || value.endsWith('_UNSPECIFIED')
  return value === null || value === 0 || value === false
}
