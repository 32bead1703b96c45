// Tests the framework examples. A failure means that the guide's Hono or NestJS application does
// not compile against the real framework, or does not receive a node's webhooks.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { canInstall, kill } from './application.ts'
import { root, withBuild } from './built.ts'
import {
  assertCreatesTasks,
  guideApplication,
  guideFile,
  assertReceivesTasks,
} from './guide-application.ts'

const nest = ['common', 'core', 'platform-express', 'platform-fastify']
const packages = [
  ...['hono@5.0.3', '@hono/node-server@2.1.13', 'reflect-metadata@0.2.2', 'rxjs@7.8.2'],
  ...nest.map((name) => `@nestjs/${name}@12.6.3`),
]

const compilerOptions = {
  strict: true,
  skipLibCheck: true,
  target: 'es2022',
  module: 'nodenext',
  types: ['node'],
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
    'forRoot({ endpoints: [process.env.SCHEDD_ENDPOINT!] })',
    `forRootAsync({
      imports: [{
        module: class Settings {},
        providers: [{ provide: 'endpoint', useValue: process.env.SCHEDD_ENDPOINT }],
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

test("the guide's applications", withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const files = ['hono.ts', 'orders.ts', 'nest.ts']
  const { application, client, serve } = await guideApplication(t, { files, packages })
  for (const [name, text] of Object.entries(variants)) application.write(name, text)
  application.write('tsconfig.json', JSON.stringify({ compilerOptions }))
  await application.run(['node', join(root, 'node_modules/.bin/tsc'), '-p', '.'], { node: 24 })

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

  await t.test('so does NestJS on Fastify, and closes the client at the end', async () => {
    const server = await serve(['node', 'nest-fastify.js'])
    await assertCreatesTasks(client, server)
    await assertReceivesTasks(client, server)
    server.child.kill('SIGTERM')
    await server.says(/afterwards: .*closed/)
  })

  await t.test('NestJS without the raw body says what to do', async () => {
    const server = await serve(['node', 'nest-parsed.js'])
    await client.createTask({ webhook: `${server.url}/hooks/reminder`, payload: { order: 1 } })
    await server.says(/create the application with .*rawBody: true/)
  })
})
