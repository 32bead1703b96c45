// Checks for an application that has installed our npm packages, from whatever source.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import type { Application, NodeMajor, Started } from './application.ts'
import { root } from './built.ts'

const subpaths = ['receiver', 'hono', 'nestjs', 'next']

export interface DevCluster extends Started {
  readonly endpoint: string
}

/** Starts `npx schedd dev` on Node 20, and checks that it serves the dashboard and openapi.json. */
export async function startDev(application: Application): Promise<DevCluster> {
  // A node needs three consecutive ports, which `freePorts` returns unless one of them is in use.
  let ports = await freePorts(3)
  while (ports[2] !== (ports[0] ?? 0) + 2) ports = await freePorts(3)
  const command = ['npx', '--no', 'schedd', 'dev', '--nodes', '1', '--port', `${ports[0]}`]
  const started = await application.start(command)
  const output = await started.says(/Ctrl-C stops everything/)
  const dashboard = /dashboard (\S+)/.exec(output)?.[1] ?? ''
  const page = await (await fetch(dashboard)).text()
  const files = [...page.matchAll(/(?:src|href)="(\/[^"]+)"/g)].map(([, path = '']) => path)
  assert.ok(files.some((path) => path.includes('.js')))
  for (const path of [...files, '/v1/openapi.json']) {
    const response = await fetch(new URL(path, dashboard))
    assert.equal(response.status, 200, path)
    await response.arrayBuffer()
  }
  return { ...started, endpoint: /grpc (\S+)/.exec(output)?.[1] ?? '' }
}

/** Asserts that the Node bundled with the server does not replace the application's own Node. */
export async function assertKeepsOwnNode(application: Application): Promise<void> {
  assert.match(await application.run(['npm', 'exec', '-c', 'node --version']), /^v20\./)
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
  console.log(process.versions.node.split('.')[0], state, error instanceof SchedulerError)
  await worker.stop()
  client.close()
}
main()`

/** Runs a task through a worker, from an ES module and from CommonJS. */
export async function assertRunsTasks(
  application: Application,
  { name, node, endpoint }: { name: string; node: NodeMajor; endpoint: string },
): Promise<void> {
  const names = '{ SchedulerClient, SchedulerError, Worker }'
  const imports = subpaths.map((path) => `import '${name}/${path}'\n`).join('')
  const requires = subpaths.map((path) => `require('${name}/${path}')\n`).join('')
  application.write('main.mjs', `${imports}import ${names} from '${name}'\n${program}`)
  application.write('main.cjs', `${requires}const ${names} = require('${name}')\n${program}`)
  for (const file of ['main.mjs', 'main.cjs']) {
    const output = await application.run(['node', file, endpoint], { node })
    assert.equal(output, `${node} COMPLETED true\n`, file)
  }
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

/**
 * Asserts that an application compiles, by default with our version of TypeScript. `skipLibCheck`
 * is off, so that our declaration files are checked too.
 */
export async function assertTypeChecks(
  application: Application,
  options: { name: string; moduleResolution: keyof typeof resolutions; tsc?: string },
): Promise<void> {
  const { name, moduleResolution, tsc = join(root, 'node_modules/.bin/tsc') } = options
  const { module, files } = resolutions[moduleResolution]
  for (const file of files) application.write(file, buildTypedSource(name))
  const strict = { strict: true, skipLibCheck: false, noEmit: true, types: ['node'] }
  const modules = { module, moduleResolution, esModuleInterop: true }
  const compilerOptions = { ...strict, ...modules, target: 'es2022' }
  application.write('tsconfig.json', JSON.stringify({ compilerOptions, files }))
  await application.run(['node', tsc, '-p', '.'], { node: 24 })
}
