// Checks for an application that has installed our npm packages, from whatever source.

import assert from 'node:assert/strict'
import { freePortRange } from '#test-cluster/rig/port-range'
import type { Application, RunOptions, Started } from './application.ts'

const subpaths = ['receiver', 'hono', 'nestjs', 'next']

export interface DevCluster extends Started {
  readonly endpoint: string
}

/** Starts `npx schedd dev`, and checks that it serves the dashboard and openapi.json. */
export async function startDev(application: Application): Promise<DevCluster> {
  // A node needs three consecutive ports, which `freePorts` returns unless one of them is in use.
  const ports = await freePortRange(3)
  const command = ['npx', '--no', 'schedd', 'dev', '--nodes', '1', '--port', `${ports[0]}`]
  const started = await application.start(command)
  const output = await started.says(/Ctrl-C stops everything/)
  const dashboard = /dashboard (\S+)/.exec(output)?.[1] ?? ''
  const page = await (await fetch(dashboard)).text()
  const files = [...page.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path = '']) => path)
  assert.ok(files.some((path) => path.includes('.js')))
  for (const path of [...files, '/v1/openapi.json']) {
    const response = await fetch(new URL(path, dashboard))
    assert.equal(response.status, 200, path)
    await response.arrayBuffer()
  }
  return { ...started, endpoint: /grpc (\S+)/.exec(output)?.[1] ?? '' }
}

const program = `
async function main() {
  const client = new SchedulerClient({ endpoints: [process.argv[2]] })
  const handler = 'greet-' + process.pid
  const greet = ({ payload }) => 'hello ' + payload.name
  const worker = new Worker({ client, handlers: { [handler]: greet } })
  await worker.start()
  const { taskId } = await client.createTask({ worker: { handler }, payload: { name: 'Ada' } })
  const { state } = await client.waitTask(taskId)
  const error = await client.getTask('missing').catch((thrown) => thrown)
  console.log(state, error instanceof SchedulerError)
  await worker.stop()
  client.close()
}
main()`

/** The extensions of an ES module and of a CommonJS module. */
export const moduleKinds = ['mjs', 'cjs'] as const
export type ModuleKind = (typeof moduleKinds)[number]

/**
 * Makes a program load our build of its own kind. Node would give `require` the ES modules too, so
 * the CommonJS build, which Jest loads, would otherwise go untested.
 */
export function loadBuild(kind: ModuleKind): RunOptions {
  return kind === 'cjs' ? { env: { NODE_OPTIONS: '--no-require-module' } } : {}
}

/** Builds the statements that load each module's names. */
export function formatImports(modules: Readonly<Record<string, string>>, kind: ModuleKind): string {
  const lines = Object.entries(modules).map(([name, names]) =>
    kind === 'mjs' ? `import ${names} from '${name}'` : `const ${names} = require('${name}')`,
  )
  return `${lines.join('\n')}\n`
}

/** Loads all modules of the client, and runs a task through a worker. */
export async function assertRunsTasks(
  application: Application,
  options: { name: string; kind: ModuleKind; endpoint: string },
): Promise<void> {
  const { name, kind, endpoint } = options
  const others = Object.fromEntries(subpaths.map((path) => [`${name}/${path}`, '{}']))
  const modules = { ...others, [name]: '{ SchedulerClient, SchedulerError, Worker }' }
  application.write(`main.${kind}`, formatImports(modules, kind) + program)
  const output = await application.run(['node', `main.${kind}`, endpoint], loadBuild(kind))
  assert.equal(output, 'COMPLETED true\n')
}

const buildTypedSource = (name: string): string => `
import { SchedulerClient, type Task } from '${name}'
import { createReceiver, memoryStore } from '${name}/receiver'
${subpaths.map((path) => `export * as ${path} from '${name}/${path}'`).join('\n')}

const client = new SchedulerClient({ endpoints: ['127.0.0.1:7400'] })
export const task: Promise<Task> = client.createTask({ webhook: 'https://example.com/' })
// @ts-expect-error
export const wrong = client.createTask({ delayMs: 'soon' })
// @ts-expect-error
createReceiver({ secrets: [], store: memoryStore(), handle: ({ nothing }) => nothing })
`

const resolutions = {
  node16: { module: 'node16', files: ['typed.mts', 'typed.cts'] },
  nodenext: { module: 'nodenext', files: ['typed.mts', 'typed.cts'] },
  bundler: { module: 'esnext', files: ['typed.ts'] },
  node10: { module: 'commonjs', files: ['typed.ts'] },
}

/** Asserts that an application compiles, and our declaration files with it. */
export async function assertTypeChecks(
  application: Application,
  options: {
    name: string
    moduleResolution: keyof typeof resolutions
    tsc?: string[]
    skipLibCheck?: boolean
  },
): Promise<void> {
  const { name, moduleResolution, tsc, skipLibCheck } = options
  const { module, files } = resolutions[moduleResolution]
  for (const file of files) application.write(file, buildTypedSource(name))
  const settings = { module, moduleResolution, skipLibCheck, esModuleInterop: true, noEmit: true }
  await application.compile(files, settings, tsc)
}
