// Tests the framework examples. A failure means that the guide's Hono, NestJS or Next.js
// application does not compile against the real framework, or does not receive a node's webhooks.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { freePorts } from '#engine/kernel/free-ports'
import type { SchedulerClient } from '#sdk'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { Application, canInstall, kill, type Started } from './application.ts'
import { root, tarball, withBuild } from './built.ts'

const page = readFileSync(join(root, 'docs/guides/node.md'), 'utf8')
const patient = { timeoutMs: 90_000, everyMs: 100 }

function guideFile(name: string): string {
  const block = page.split(`<!-- file: ${name} -->\n`)[1]
  const code = /^```\w+\n(.*?)```/s.exec(block ?? '')?.[1]
  assert.ok(code !== undefined, `the guide has no ${name}`)
  return code
}

interface Server extends Started {
  readonly url: string
}

const nest = ['common', 'core', 'platform-express']
const packages = [
  ...['hono@5.0.9', '@hono/node-server@2.2.0', 'reflect-metadata@0.2.2', 'rxjs@7.8.2'],
  ...nest.map((name) => `@nestjs/${name}@12.9.0`),
  '@nestjs/platform-fastify@12.7.3',
  ...['react@19.3.1', 'react-dom@19.3.1', '@types/react@19.3.5'],
]

/**
 * Unpacks Next.js, and returns the packages that it needs. npm would also look up its compiler and
 * its image library for every platform.
 */
async function unpackNext(application: Application): Promise<string[]> {
  const releases = ['next@16.5.3', '@next/swc-linux-x64-gnu@16.5.3', 'typescript@7.1.2']
  await application.unpack('site/node_modules', ...releases)
  const manifest = join(application.folder, 'site/node_modules/next/package.json')
  const { dependencies } = JSON.parse(readFileSync(manifest, 'utf8')) as { dependencies: object }
  return Object.entries(dependencies).map((entry) => entry.join('@'))
}

/** Our compiler checks the routes' types faster than the one that Next.js would run. */
const nextConfig = {
  typescript: { ignoreBuildErrors: true },
  experimental: { turbopackSourceMaps: false, turbopackFileSystemCacheForBuild: false },
}

const compilerOptions = {
  skipLibCheck: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
}

function changed(name: string, from: string, to: string): string {
  assert.ok(guideFile(name).includes(from), from)
  return guideFile(name).replace(from, to)
}

/** The variants that the guide describes only in prose. */
const variants = {
  'hono-middleware.ts': changed(
    'hono.ts',
    'app.post(',
    "app.post('*', async (c, next) => { await c.req.json(); await next() })\napp.post(",
  ),
  'nest-parsed.ts': changed('nest.ts', 'rawBody: true', ''),
  'orders-async.ts': changed(
    'orders.ts',
    "forRoot({ endpoints: process.env.SCHEDD_ENDPOINTS!.split(',') })",
    `forRootAsync({
      imports: [{
        module: class Settings {},
        providers: [{ provide: 'endpoint', useValue: process.env.SCHEDD_ENDPOINTS }],
        exports: ['endpoint'],
      }],
      inject: ['endpoint'],
      useFactory: async (endpoint: string) => ({ endpoints: [endpoint] }),
    })`,
  ),
  'nest-fastify.ts': `
    import { NestFactory } from '@nestjs/core'
    import { FastifyAdapter } from '@nestjs/platform-fastify'
    import { SchedulerClient } from '@schedd/client'
    import { AppModule } from './orders-async.js'

    const app = await NestFactory.create(AppModule, new FastifyAdapter(), { rawBody: true })
    await app.listen(Number(process.env.PORT), '127.0.0.1')
    const client = app.get(SchedulerClient)
    process.once('SIGTERM', async () => {
      await app.close()
      await client.getTask('any').catch((error) => console.log('afterwards:', error.message))
    })`,
}

/** Starts a node. `serve` starts a server with its variables, and waits until it listens. */
async function startNode(t: TestContext, application: Application) {
  const cluster = await clusterFor(t, { nodes: 1, shards: 2 })
  await cluster.start()
  const client = clientFor(t, cluster, { deadlineMs: patient.timeoutMs })
  const { secret } = await client.secrets.create()
  const serve = async (command: readonly string[]): Promise<Server> => {
    const [port] = await freePorts(1)
    const env = {
      PORT: `${port}`,
      WEBHOOK_SECRET: secret,
      SCHEDD_ENDPOINTS: cluster.endpoints[0] ?? '',
      NEXT_TELEMETRY_DISABLED: '1',
    }
    const started = await application.start(command, { env })
    const url = `http://127.0.0.1:${port}`
    const answers = () => fetch(url).then((response) => response.blob(), String)
    await eventually(command.join(' '), answers, patient).catch(() => started.says(/listening/))
    return { ...started, url }
  }
  return { client, serve }
}

async function awaitResult(client: SchedulerClient, taskId: string): Promise<string> {
  assert.equal((await client.waitTask(taskId)).state, 'COMPLETED')
  return Buffer.from((await client.getTaskResult(taskId)).data).toString()
}

/** Asserts that the route accepts a large signed webhook and rejects an unsigned one. */
async function assertReceivesTasks(client: SchedulerClient, { url }: Server): Promise<void> {
  const webhook = `${url}/hooks/reminder`
  // Parsing and serializing this payload would change its bytes and break the signature.
  const payload = `{ "order":  8, "note": "${'é'.repeat(100_000)}" }`
  const input = { webhook, payload, contentType: 'application/json', retry: { maxAttempts: 1 } }
  const { taskId } = await client.createTask(input)
  assert.equal(await awaitResult(client, taskId), 'reminder for order 8')

  const headers = { 'content-type': 'application/json', 'webhook-id': taskId }
  const unsigned = await fetch(webhook, { method: 'POST', headers, body: '{"order":9}' })
  assert.equal(unsigned.status, 401, await unsigned.text())
}

/** Asserts that the application can create a task and then receives it. */
async function assertCreatesTasks(client: SchedulerClient, { url }: Server): Promise<void> {
  const response = await fetch(`${url}/orders`, { method: 'POST' })
  const { taskId } = (await response.json()) as { readonly taskId: string }
  assert.equal(await awaitResult(client, taskId), 'reminder for order 7')
}

test("the guide's applications work in their frameworks", withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const files = ['hono.ts', 'orders.ts', 'nest.ts']
  const application = new Application(t, { type: 'module' })
  for (const name of files) application.write(name, guideFile(name))
  const ofNext = await unpackNext(application)
  const ours = await tarball('schedd-client')
  await application.install(ours, ...packages, ...ofNext)
  application.link('@types/node')
  for (const [name, text] of Object.entries(variants)) application.write(name, text)
  await application.compile([...files, ...Object.keys(variants)], compilerOptions)
  const { client, serve } = await startNode(t, application)

  for (const file of ['hono.js', 'hono-middleware.js']) {
    await t.test(`${file} receives tasks`, async () => {
      const server = await serve(['node', file])
      await assertReceivesTasks(client, server)
      await kill(server)
    })
  }

  await t.test('NestJS on Express creates and receives tasks', async () => {
    const server = await serve(['node', 'nest.js'])
    await assertCreatesTasks(client, server)
    await assertReceivesTasks(client, server)
    await kill(server)
  })

  await t.test(
    'NestJS on Fastify creates and receives tasks, and closes the client at the end',
    async () => {
      const server = await serve(['node', 'nest-fastify.js'])
      await assertCreatesTasks(client, server)
      await assertReceivesTasks(client, server)
      server.child.kill('SIGTERM')
      await server.says(/afterwards: .*closed/)
    },
  )

  await t.test('NestJS without the raw body says what to do', async () => {
    const server = await serve(['node', 'nest-parsed.js'])
    await client.createTask({ webhook: `${server.url}/hooks/reminder`, payload: { order: 1 } })
    await server.says(/create the application with .*rawBody: true/)
  })

  await t.test(
    'Next.js builds without the secrets, and then creates and receives tasks',
    async () => {
      for (const name of ['app/hooks/reminder/route.ts', 'app/orders/route.ts']) {
        application.write(`site/${name}`, guideFile(name))
      }
      application.write('site/next.config.mjs', `export default ${JSON.stringify(nextConfig)}`)
      const [next, env] = ['site/node_modules/next/dist/bin/next', { NEXT_TELEMETRY_DISABLED: '1' }]
      await application.run([next, 'build', 'site'], { env })
      const options = { module: 'preserve', skipLibCheck: true, noEmit: true }
      await application.compile(['site/.next/types/validator.ts'], options)
      const server = await serve([next, 'start', 'site', '--hostname', '127.0.0.1'])
      await assertCreatesTasks(client, server)
      await assertReceivesTasks(client, server)
    },
  )
})
