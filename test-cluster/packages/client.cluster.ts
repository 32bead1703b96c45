// Tests the client's npm package. A failure means that the installed client has grown, npm finds
// fault with its bundled dependencies, it does not survive an application's bundler, or it refuses
// the credentials that an application makes with its own copy of grpc-js.

import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js'
import { build } from 'esbuild'
import {
  makeCa,
  makeClientCertificate,
  makeNodeCertificate,
} from '#engine/cluster/tls/make-certificates'
import { serviceDefinition } from '#proto'
import { clusterFor } from '../rig/cluster-fixture.ts'
import { installed } from '../servers/installed.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { Application, canInstall } from './application.ts'
import { root, tarball, withBuild } from './built.ts'

/** This is a third of the installed size of 0.5.0. */
const bytesMax = 10_000_000
/** A module adds up to four files: code and declarations, each as an ES module and as CommonJS. */
const filesMax = 870
const blockBytes = 4_096

test('the client alone is small and whole', withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const application = new Application(t)
  await application.install('--offline', await tarball('schedd-client'))
  const modules = join(application.folder, 'node_modules')
  const entries = readdirSync(modules, { recursive: true, encoding: 'utf8' }).map((path) =>
    statSync(join(modules, path)),
  )
  const files = entries.filter((entry) => entry.isFile()).length
  const bytes =
    entries.reduce((sum, { size }) => sum + Math.ceil(size / blockBytes), 0) * blockBytes
  t.diagnostic(`${files} files, ${bytes} bytes`)
  assert.ok(files <= filesMax, `${files} files`)
  assert.ok(bytes <= bytesMax, `${bytes} bytes`)

  await application.run(['npm', 'ci', '--offline', '--no-audit'])
  // The tree that `npm audit` reads. The command fails if a dependency is missing.
  const tree = await application.run(['npm', 'ls', '--all', '--parseable'])
  assert.match(tree, /@grpc\/grpc-js$/m)
  for (const folder of tree.trim().split('\n').slice(1)) {
    assert.ok(existsSync(join(folder, 'LICENSE')), `${folder} has no licence`)
  }
})

const jobProgram = `
const greet = job('greet', { run: (name) => 'hello ' + name })
async function main() {
  const worker = await application({ name: 'bundled', jobs: [greet] }).start()
  console.log(await (await greet.enqueue('Ada')).result())
  await worker.stop()
}
main()`

test('the client runs from a bundle, without its package', withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const application = new Application(t)
  await application.install('--offline', await tarball('schedd-client'))
  const names = '{ application, job }'
  application.write('main.mjs', `import ${names} from '@schedd/client'${jobProgram}`)
  application.write('main.cjs', `const ${names} = require('@schedd/client')${jobProgram}`)
  const guide = readFileSync(join(root, 'docs/guides/npm.md'), 'utf8')
  const banner = { js: /--banner:js="(.*)"/.exec(guide)?.[1] ?? '' }
  const bundles = [
    { entryPoints: ['main.mjs'], outfile: 'a.cjs', format: 'cjs' as const },
    { entryPoints: ['main.cjs'], outfile: 'b.cjs', format: 'cjs' as const, conditions: [] },
    { entryPoints: ['main.mjs'], outfile: 'c.mjs', format: 'esm' as const, banner, minify: true },
  ]
  for (const one of bundles) {
    await build({ ...one, absWorkingDir: application.folder, bundle: true, platform: 'node' })
  }
  rmSync(join(application.folder, 'node_modules'), { recursive: true })
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
  await cluster.start()
  const env = { SCHEDD_ENDPOINTS: cluster.endpoints.join() }
  for (const { outfile } of bundles) {
    assert.equal(await application.run(['node', outfile], { env }), 'hello Ada\n', outfile)
  }
})

/** Demands a client certificate, and names the task that it returns after the call's `token`. */
async function serveTls(t: TestContext, folder: string) {
  const of = { cluster: 'test', days: 1 }
  const authority = makeCa(folder, of).certificateFile
  const node = makeNodeCertificate(folder, { ...of, node: 1, hosts: ['localhost'] })
  const client = makeClientCertificate(folder, { ...of, name: 'shop' })
  const pair = {
    cert_chain: readFileSync(node.certificateFile),
    private_key: readFileSync(node.keyFile),
  }
  const credentials = ServerCredentials.createSsl(readFileSync(authority), [pair], true)
  const GetTask: handleUnaryCall<object, object> = ({ metadata }, done) =>
    done(null, { task: { taskId: metadata.get('token')[0] ?? 'none' } })
  const server = new Server()
  server.addService(serviceDefinition('TaskService'), { GetTask })
  t.after(() => server.forceShutdown())
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', credentials)
  return [`localhost:${port}`, authority, client.keyFile, client.certificateFile]
}

const program = `
import { readFileSync } from 'node:fs'
import * as grpc from '@grpc/grpc-js'
import { SchedulerClient } from '@schedd/client'

const [endpoint, ...files] = process.argv.slice(2)
const [authority, key, certificate] = files.map((file) => readFileSync(file))
const tls = grpc.credentials.createSsl(authority, key, certificate)
const token = grpc.credentials.createFromMetadataGenerator((_, done) =>
  done(null, grpc.Metadata.fromHttp2Headers({ token: 'shown' })),
)
const distrustful = grpc.credentials.createSsl(null, key, certificate)

async function main() {
  for (const credentials of [tls, tls.compose(token), distrustful]) {
    const client = new SchedulerClient({ endpoints: [endpoint], credentials })
    const options = credentials === distrustful ? { deadlineMs: 1_000 } : {}
    const answer = client.call('GetTask', { taskId: 'any' }, options)
    console.log(await answer.then(({ task }) => task?.taskId, (error) => error.name))
    client.close()
  }
}
main()`

test("the client takes credentials of the application's grpc-js", withBuild, async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined || !(await canInstall(t))) return
  const application = new Application(t)
  await application.install(await tarball('schedd-client'), '@types/node@20.19.9')
  const args = await serveTls(t, join(application.folder, 'tls'))
  const files = ['main.mts', 'main.cts']
  for (const file of files) application.write(file, program)
  const compilerOptions = { strict: true, module: 'nodenext', types: ['node'] }
  application.write('tsconfig.json', JSON.stringify({ compilerOptions, files }))

  for (const version of ['1.14.7', '1.13.0']) {
    await t.test(`${version} compiles, and connects with mutual TLS`, async () => {
      await application.install(`@grpc/grpc-js@${version}`)
      await application.run(['node', join(root, 'node_modules/.bin/tsc'), '-p', '.'], { node: 24 })
      for (const file of ['main.mjs', 'main.cjs']) {
        const output = await application.run(['node', file, ...args])
        assert.equal(output, 'none\nshown\nSchedulerError\n', file)
      }
    })
  }

  await t.test('an older one is refused', async () => {
    await application.install('@grpc/grpc-js@1.12.6')
    await assert.rejects(
      application.run(['node', 'main.mjs', ...args]),
      /SchedulerError: .*1\.13 or later/,
    )
  })
})
