// Runs the examples of one page of the manual in order, as a reader at one terminal would. Files
// and shell variables carry over from one step to the next.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { findMissingLine, root, type Step } from './page.ts'

type Program = Extract<Step, { readonly exitCode: number }>

const stepMsMax = 120_000

/**
 * A wrapper for TypeScript examples. It creates the client, which the examples omit for brevity.
 */
const typeScriptHost = `import { writeFileSync } from 'node:fs'
import { SchedulerClient } from '@schedd/client'
const [file, readyFile] = process.argv.slice(2)
const apiKey = process.env.SCHEDCTL_API_KEY
globalThis.endpoints = ['127.0.0.1:7400']
globalThis.client = new SchedulerClient({ endpoints, ...(apiKey ? { apiKey } : {}) })
await import(file)
if (readyFile === undefined) process.exit(0)
writeFileSync(readyFile, '')
`

/**
 * Hands a command to schedctl-main.ts, unless it has input or that process is busy. Like the real
 * program, the script does not mind if its output is closed early.
 */
const reuseSchedctl = `pipe=$REUSED_SCHEDCTL
if [[ $pipe && /dev/stdin -ef /dev/null ]] && mkdir "$pipe.busy" 2> /dev/null; then
  { printf '%s\\0' $# "$@"; env -0; } > "$pipe"
  answer=$(< "$pipe")
  rmdir "$pipe.busy"
  trap 'exit 0' PIPE
  eval "$answer"
fi`

/** Repeats a command until it succeeds. If it never does, the example's output may say why. */
const eventually = `#!/bin/bash
until eval "$*" > ~/last-try 2>&1; do
  if ((SECONDS > 90)); then cat ~/last-try "$OUTPUT"; exit 1; fi
  sleep 0.2
done
`

/** The smallest configuration; an example shows only the sections that it adds. */
const baseConfig: Readonly<Record<string, object>> = {
  node: { id: 1, dataDirectory: 'data' },
  cluster: { name: 'prod', nodes: [{ id: 1, client: 'a:1', peer: 'a:2', admin: 'a:3' }] },
}

/** Also returns when the time for a step is over. The rig's `eventually` would load the SDK. */
async function waitUntil(isDone: () => boolean): Promise<void> {
  const untilMs = performance.now() + stepMsMax
  while (!isDone() && performance.now() < untilMs) await delay(50)
}

export class Reader {
  private readonly folder: string
  private readonly env: NodeJS.ProcessEnv
  private outputFile = ''
  /** The last program that the page shows, to which an `output` block refers. */
  private shown: { readonly child: ChildProcess; readonly outputFile: string } | undefined

  constructor(folder: string, env: NodeJS.ProcessEnv) {
    this.folder = folder
    const path = `${join(folder, 'home/bin')}:${dirname(process.execPath)}:${env['PATH']}`
    this.env = { ...env, HOME: join(folder, 'home'), PATH: path, PYTHONUNBUFFERED: '1' }
  }

  /** Installs the commands and the SDK, from the sources. */
  install(): void {
    const schedctl = `exec '${process.execPath}' '${join(root, 'cli/main.ts')}'`
    this.write('home/bin/schedctl', `#!/bin/bash\n${reuseSchedctl}\n${schedctl} "$@"\n`)
    this.write('home/bin/schedd', `#!/bin/sh\n${schedctl} serve "$@"\n`)
    this.write('home/bin/eventually', eventually)
    const sdk = 'home/node_modules/@schedd/client'
    const exports = { '.': './index.js', './receiver': './receiver.js' }
    this.write(`${sdk}/package.json`, JSON.stringify({ type: 'module', exports }))
    this.write(`${sdk}/index.js`, `export * from '${join(root, 'sdk/index.ts')}'`)
    this.write(`${sdk}/receiver.js`, `export * from '${join(root, 'sdk/receiver/index.ts')}'`)
    const testing = 'home/node_modules/@schedd/testing'
    this.write(`${testing}/package.json`, JSON.stringify({ type: 'module', main: './index.js' }))
    this.write(`${testing}/index.js`, `export * from '${join(root, 'testkit/index.ts')}'`)
    const server = `'${process.execPath}' '${join(root, 'testkit/main.ts')}'`
    this.write('home/bin/schedd-testing', `#!/bin/sh\nexec ${server} "$@"\n`)
    symlinkSync(join(root, 'node_modules'), join(this.folder, 'node_modules'))
    for (const name of ['sdk', 'examples', 'deploy', 'proto']) {
      symlinkSync(join(root, name), join(this.folder, 'home', name))
    }
    this.write('home/host.mjs', typeScriptHost)
    this.write('variables', '')
  }

  async runStep(step: Step): Promise<void> {
    if (step.type === 'file') this.write(`home/${step.name}`, `${step.code}\n`)
    else if ('exitCode' in step) await this.run(step)
    else if (step.type === 'yaml') await this.checkYaml(step)
    else await this.expect(step.code)
  }

  /** Returns what the last program has printed so far. */
  output(): string {
    return this.outputFile === '' ? '' : readFileSync(this.outputFile, 'utf8')
  }

  private async run(step: Program): Promise<void> {
    const readyFile = join(this.folder, `${step.line}.ready`)
    const child = this.start(step, this.buildCommand(step, readyFile))
    if (!step.isHidden) this.shown = { child, outputFile: this.outputFile }
    if (!step.isBackground) {
      await waitUntil(() => (child.exitCode ?? child.signalCode) !== null)
      const code = child.exitCode ?? child.signalCode
      assert.ok(code !== null, `it still runs after ${stepMsMax} ms`)
      assert.ok(code === step.exitCode, `it exits with ${code}, not ${step.exitCode}`)
    } else if (step.type === 'ts') {
      await waitUntil(() => existsSync(readyFile) || child.exitCode !== null)
      assert.ok(existsSync(readyFile), 'it does not reach its last line')
    }
  }

  private buildCommand(step: Program, readyFile: string): string {
    if (step.type === 'python') return `python3 ${this.write(`home/${step.line}.py`, step.code)}`
    if (step.type === 'ts') {
      const file = this.write(`home/${step.line}.mts`, step.code)
      return `node ~/host.mjs ${file} ${step.isBackground ? readyFile : ''}`
    }
    const variables = join(this.folder, 'variables')
    const keep = `trap '(unset OUTPUT; export -p; echo "cd $PWD") > ${variables}' EXIT`
    // A command in the background needs its own process, so that it prints while it runs.
    return `${step.isBackground ? 'unset REUSED_SCHEDCTL' : keep}\n${step.code}`
  }

  private start(step: Program, command: string): ChildProcess {
    // Write the output to a file, because a server that the step leaves running would hold a pipe
    // open.
    this.outputFile = join(this.folder, `${step.line}.out`)
    const output = openSync(this.outputFile, 'w')
    const script = `. ${join(this.folder, 'variables')}\nset -ae -o pipefail\n${command}`
    const cwd = join(this.folder, 'home')
    const child = spawn('bash', ['-c', script], {
      cwd,
      env: { ...this.env, OUTPUT: this.shown?.outputFile },
      stdio: ['ignore', output, output],
    })
    closeSync(output)
    return child
  }

  private async expect(expected: string): Promise<void> {
    assert.ok(this.shown !== undefined, 'no program comes before this output')
    const { child, outputFile } = this.shown
    this.outputFile = outputFile
    const findMissing = (): string | undefined => findMissingLine(expected, this.output())
    await waitUntil(() => child.exitCode !== null || findMissing() === undefined)
    const missing = findMissing()
    assert.ok(missing === undefined, `the output lacks the line "${missing}"`)
  }

  private async checkYaml({ line, code }: Step): Promise<void> {
    // Few pages have YAML, and these modules take long to load.
    const { parse } = await import('yaml')
    const { parseConfig } = await import('#engine/kernel/config')
    const value = parse(code) as Record<string, object>
    if ('resources' in value) {
      const apply = `schedctl apply -f ${this.write(`${line}.yaml`, code)}`
      await this.run({ type: 'sh', line, code: apply, exitCode: 0, isBackground: false })
      return
    }
    const completed = Object.entries(baseConfig).map(([name, base]) => [
      name,
      { ...base, ...value[name] },
    ])
    parseConfig({ ...value, ...Object.fromEntries(completed) }, 'as a node configuration')
  }

  private write(name: string, text: string): string {
    const path = join(this.folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text, { mode: 0o700 })
    return path
  }
}
