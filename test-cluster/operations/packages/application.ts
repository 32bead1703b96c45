// Creates an empty npm project outside the checkout, in which tests install and run our packages as
// a user would.

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { installed } from '#test-cluster/rig/servers/installed'
import { MissingTool, orSkip } from '#test-cluster/rig/servers/missing-tool'
import { root } from './built.ts'

const exec = promisify(execFile)
const startMsMax = 120_000
/** With several threads, the compiler does much of its work once for each. */
const ownTsc = [join(root, 'node_modules/.bin/tsc'), '--singleThreaded']

/** Whether applications can be installed and run here. If not, the test is skipped. */
export async function canInstall(t: TestContext): Promise<boolean> {
  const prepare = async (): Promise<true> => {
    if (process.env['SCHEDD_FETCH'] === '0') {
      throw new MissingTool('npm registry', 'SCHEDD_FETCH=0 forbids installing from it')
    }
    for (const tool of ['npm', 'tar', 'gzip']) await installed(tool)
    return true
  }
  return (await orSkip(t, prepare())) ?? false
}

/** Matches the variables that leak from `npm test`, such as `ignore-scripts` from our .npmrc. */
const checkoutVariables =
  /^(NODE_(COMPILE_CACHE|TEST_CONTEXT)$|npm_(?!config_)|npm_config_(ignore_scripts|local_prefix)$)/

/** By default, npm waits five minutes for a registry that has gone silent before it asks again. */
const npmRetries = { npm_config_fetch_timeout: '30000', npm_config_fetch_retry_mintimeout: '1000' }

const npmInstall = ['npm', 'install', '--no-audit', '--no-fund', '--prefer-offline']

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>
}

export interface Started {
  readonly child: ChildProcess
  /** Waits until the process's output matches, and returns the output. */
  readonly says: (pattern: RegExp) => Promise<string>
  /** Resolves when the process and its children have closed their output. */
  readonly closed: Promise<unknown>
}

export class Application {
  readonly folder: string = fs.mkdtempSync(join(tmpdir(), 'schedd-application-'))
  readonly #started: Started[] = []
  /** Aborts running commands when the test ends. */
  readonly #signal: AbortSignal

  constructor(t: TestContext, manifest: object = {}) {
    this.#signal = t.signal
    this.write('package.json', JSON.stringify({ private: true, ...manifest }))
    t.after(async () => {
      for (const started of this.#started) await kill(started)
      fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 })
    })
  }

  write(path: string, text: string): void {
    fs.mkdirSync(dirname(join(this.folder, path)), { recursive: true })
    fs.writeFileSync(join(this.folder, path), text)
  }

  async install(...packages: readonly string[]): Promise<void> {
    await this.run([...npmInstall, ...packages])
  }

  /** Lends the checkout's copies of packages, until the next `install` removes them. */
  link(...names: readonly string[]): void {
    for (const name of names) {
      const link = join(this.folder, 'node_modules', name)
      fs.rmSync(link, { recursive: true, force: true })
      fs.mkdirSync(dirname(link), { recursive: true })
      fs.symlinkSync(join(root, 'node_modules', name), link)
    }
  }

  /** Puts packages into a folder without their dependencies, which is faster than `install`. */
  async unpack(modules: string, ...releases: readonly string[]): Promise<void> {
    const printed = await this.run(['npm', 'pack', '--silent', '--prefer-offline', ...releases])
    for (const [at, archive] of printed.trim().split('\n').entries()) {
      const folder = join(this.folder, modules, releases[at]?.replace(/@[^@]+$/, '') ?? '')
      fs.mkdirSync(folder, { recursive: true })
      await this.run(['tar', '-xzf', archive, '--strip-components=1', '-C', folder])
    }
  }

  /** Compiles TypeScript files strictly, by default with our version of the compiler. */
  async compile(files: readonly string[], options: object = {}, tsc = ownTsc): Promise<void> {
    const usual = { strict: true, target: 'es2022', module: 'nodenext', types: ['node'] }
    // Other declaration files than the compiler's own are checked, so that ours are.
    const compilerOptions = { ...usual, skipDefaultLibCheck: true, ...options }
    this.write('tsconfig.json', JSON.stringify({ compilerOptions, files }))
    await this.run(tsc)
  }

  /** Runs a command and returns its standard output. On failure, the error includes all output. */
  async run([file = '', ...args]: readonly string[], options: RunOptions = {}): Promise<string> {
    const env = buildEnvironment(options)
    try {
      return (await exec(file, args, { cwd: this.folder, env, signal: this.#signal })).stdout
    } catch (error) {
      const { message, stdout } = error as { readonly message: string; readonly stdout: string }
      throw new Error(`${message}\n${stdout}`, { cause: error })
    }
  }

  /** Starts a server in a process group of its own, as a shell does. It ends with the test. */
  async start([file = '', ...args]: readonly string[], options: RunOptions = {}): Promise<Started> {
    const env = buildEnvironment(options)
    const child = spawn(file, args, { cwd: this.folder, env, detached: true })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => (output += text))
    }
    const says = async (pattern: RegExp): Promise<string> => {
      const ask = async () => {
        if (pattern.test(output)) return true
        if (child.stdout.closed) throw new Error(`${file} ended, and said:\n${output}`)
        return `it said:\n${output}\n`
      }
      await eventually(`${pattern}`, ask, { timeoutMs: startMsMax })
      return output
    }
    const started = { child, says, closed: once(child, 'close') }
    this.#started.push(started)
    return started
  }
}

export async function kill({ child, closed }: Started): Promise<void> {
  try {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
  } catch {
    // The process group has already exited.
  }
  await closed
}

function buildEnvironment({ env }: RunOptions): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !checkoutVariables.test(name))
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((each) => !each.startsWith(root))
  return { ...Object.fromEntries(inherited), ...npmRetries, PATH: path.join(delimiter), ...env }
}
