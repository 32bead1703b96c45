// Runs the examples of some pages of the manual against a fresh cluster. run-page.ts starts this
// program as the first process in new Linux namespaces, so everything that the examples start ends
// with it. The arguments are an empty folder and the paths of the pages.

import { execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ProcessCluster } from '#cli/local-cluster'
import { redisProgram } from '#test-cluster/rig/servers/redis'
import { serverFolder, ServerProcess } from '#test-cluster/rig/servers/server-process'
import { parsePage } from './page.ts'
import { findHostNames, isolate, redirectToLoopback, startExampleHosts } from './sandbox.ts'
import { Reader } from './steps.ts'

const [folder = '', ...paths] = process.argv.slice(2)
const pages = paths.map((path) => {
  const text = redirectToLoopback(readFileSync(path, 'utf8'))
  return { path, text, ...parsePage(text) }
})
const needs = pages.flatMap((page) => page.needs)
const hosts = findHostNames(pages.map(({ text }) => text).join('\n'))

await isolate(folder, hosts)
const env = await startExampleHosts(folder, hosts)
const rootKey = randomBytes(32).toString('hex')
const rootKeyFile = join(folder, 'root.key')
writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
if (needs.includes('access')) env['SCHEDCTL_API_KEY'] = rootKey
if (needs.includes('redis')) await startRedisOnItsPort()

const pipe = join(folder, 'schedctl')
const variables = { ...process.env, ...env, SCHEDCTL_TIMEOUT: '60s', REUSED_SCHEDCTL: pipe }
execFileSync('mkfifo', [pipe])
const schedctl = spawn(process.execPath, [join(import.meta.dirname, 'schedctl-main.ts'), pipe], {
  env: variables,
  stdio: ['ignore', 'inherit', 'inherit'],
})

// The pages about queues and workers get the default number of shards. Two cost less.
const needsAllShards = paths.some((path) => /(queues|workers|jobs|python)\.md$/.test(path))
// The addresses are those of `npm start`, which are also the default of schedctl.
const cluster = await ProcessCluster.create({
  nodes: needs.includes('three nodes') ? 3 : 1,
  shards: needsAllShards ? 16 : 2,
  basePort: 7400,
  directory: join(folder, 'cluster'),
  env,
  ...(needs.includes('access') ? { access: { rootKeyFile } } : {}),
})
await cluster.start()

for (const [at, { path, steps }] of pages.entries()) {
  const reader = new Reader(join(folder, `reader-${at}`), variables)
  reader.install()
  for (const step of steps) {
    await reader.runStep(step).catch((error: Error) => {
      console.error(`${path}:${step.line}: ${error.message}\n\n${step.code}\n`)
      console.error(`It printed:\n${reader.output()}`)
      process.exit(1)
    })
    if (step.type !== 'output' && step.type !== 'file')
      console.log(`line ${step.line}:\n${reader.output()}`)
  }
}
// These processes would end with this one anyway, but the runner would not see their CPU time.
schedctl.kill('SIGKILL')
await Promise.all([once(schedctl, 'exit'), cluster.killAll()])
process.exit(0)

async function startRedisOnItsPort(): Promise<void> {
  const { path: file, env } = await redisProgram()
  const command = { file, args: ['--bind', '127.0.0.1'], env }
  await new ServerProcess({ port: 6379, folder: serverFolder('redis'), command }).start()
}
