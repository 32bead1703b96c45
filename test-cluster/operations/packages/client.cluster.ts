// Tests the client's npm package. A failure means that the installed client has grown, or does not
// work in an application: as one kind of module, with one of TypeScript's resolutions,
// in a bundle, or with the application's own copy of grpc-js.

import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js'
import { build } from 'esbuild'
import {
  makeCa,
  makeClientCertificate,
  makeNodeCertificate,
} from '#engine/cluster/tls/make-certificates'
import { serviceDefinition } from '#proto'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { installed } from '#test-cluster/rig/servers/installed'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { Application, canInstall } from './application.ts'
import { root, tarball, withBuild } from './built.ts'
import { assertRunsTasks, assertTypeChecks, loadBuild, moduleKinds } from './installed.ts'

const name = '@schedd/client'
/** This is a third of the installed size of 0.5.0. */
const bytesMax = 11_000_000
const blockBytes = 4_096

async function assertSmallAndComplete(application: Application): Promise<void> {
  const modules = join(application.folder, 'node_modules')
  const entries = readdirSync(modules, { recursive: true, encoding: 'utf8' }).map((path) =>
    statSync(join(modules, path)),
  )
  const bytes =
    entries.reduce((sum, { size }) => sum + Math.ceil(size / blockBytes), 0) * blockBytes
  assert.ok(bytes <= bytesMax, `${bytes} bytes`)

  const readme = readFileSync(join(modules, name, 'README.md'), 'utf8')
  assert.match(readme, /npm install \.\/schedd-client/)

  await application.run(['npm', 'ci', '--offline', '--no-audit'])
  // The tree that `npm audit` reads. The command fails if a dependency is missing.
  const tree = await application.run(['npm', 'ls', '--all', '--parseable'])
  assert.match(tree, /@grpc\/grpc-js$/m)
  for (const folder of tree.trim().split('\n').slice(1)) {
    assert.ok(existsSync(join(folder, 'LICENSE')), `${folder} has no licence`)
  }
}

/** With an argument, it runs its job in a process. */
const jobProgram = `
const greet = job('greet', { run: (name) => (isJobProcess() ? 'hi ' : 'hello ') + name })
async function main() {
  const options = process.argv[2] ? { processes: 1, entry: process.argv[1] } : {}
  const worker = await application({ name: 'bundled', jobs: [greet] }).start(options)
  console.log(await (await greet.enqueue('Ada')).result())
  await worker.stop()
}
main()`

/** Deletes the application's packages, because a bundle must not need them. */
async function assertBundlesRun(application: Application, endpoint: string): Promise<void> {
  const names = '{ application, isJobProcess, job }'
  application.write('main.mjs', `import ${names} from '@schedd/client'${jobProgram}`)
  application.write('main.cjs', `const ${names} = require('@schedd/client')${jobProgram}`)
  const guide = readFileSync(join(root, 'docs/guides/install.md'), 'utf8')
  const banner = { js: /--banner:js="(.*)"/.exec(guide)?.[1] ?? '' }
  const bundles = [
    { entryPoints: ['main.mjs'], outfile: 'a.cjs', format: 'cjs' as const },
    { entryPoints: ['main.cjs'], outfile: 'b.cjs', format: 'cjs' as const, conditions: [] },
    { entryPoints: ['main.mjs'], outfile: 'c.mjs', format: 'esm' as const, banner, minify: true },
  ]
  for (const one of bundles) {
    await build({ ...one, absWorkingDir: application.folder, bundle: true, platform: 'node' })
  }
  const env = { SCHEDD_ENDPOINTS: endpoint }
  const assertRunsInProcess = async (file: string, more = {}): Promise<void> => {
    const output = await application.run(['node', file, 'processes'], { env: { ...env, ...more } })
    assert.equal(output, 'hi Ada\n', file)
  }
  await assertRunsInProcess('main.mjs')
  await assertRunsInProcess('main.cjs', loadBuild('cjs').env)
  rmSync(join(application.folder, 'node_modules'), { recursive: true })
  for (const { outfile } of bundles) {
    assert.equal(await application.run(['node', outfile], { env }), 'hello Ada\n', outfile)
    await assertRunsInProcess(outfile)
  }
}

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

/** The version of grpc-js that each copy of the program uses. */
const grpcVersions = { 'newest.mts': '1.14.7', 'oldest.cts': '1.13.0', 'too-old.mjs': '1.12.6' }

async function assertTakesCredentials(t: TestContext, application: Application): Promise<void> {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const aliases = Object.values(grpcVersions).map((one) => `grpc-${one}@npm:@grpc/grpc-js@${one}`)
  await application.install(...aliases)
  const args = await serveTls(t, join(application.folder, 'tls'))
  for (const [file, version] of Object.entries(grpcVersions)) {
    application.write(file, program.replace('@grpc/grpc-js', `grpc-${version}`))
  }
  await application.compile(['newest.mts', 'oldest.cts'], { skipLibCheck: true })
  for (const file of ['newest.mjs', 'oldest.cjs']) {
    const output = await application.run(['node', file, ...args])
    assert.equal(output, 'none\nshown\nSchedulerError\n', file)
  }
  const refusal = /SchedulerError: .*1\.13 or later/
  await assert.rejects(application.run(['node', 'too-old.mjs', ...args]), refusal)
}

test("an application installs the client's tarball", withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const application = new Application(t)
  await application.install('--offline', await tarball('schedd-client'))
  await t.test('it is small, and has all its dependencies and their licences', () =>
    assertSmallAndComplete(application),
  )

  const cluster = await clusterFor(t, { nodes: 1, shards: 2 })
  await cluster.start()
  const [endpoint = ''] = cluster.endpoints
  for (const kind of moduleKinds) {
    await t.test(`main.${kind} runs a task`, () =>
      assertRunsTasks(application, { name, kind, endpoint }),
    )
  }

  await t.test(
    'require and import load the same copy, unless ES modules cannot be required',
    async () => {
      const script = `
      const { Worker } = require('${name}')
      import('${name}').then((imported) => console.log(imported.Worker === Worker))`
      assert.equal(await application.run(['node', '-e', script]), 'true\n')
      assert.equal(await application.run(['node', '-e', script], loadBuild('cjs')), 'false\n')
    },
  )

  await t.test('it runs from a bundle, without its package, and also in job processes', () =>
    assertBundlesRun(application, endpoint),
  )
  await cluster.killAll()

  await application.install('typescript@5.9.3', '@types/node@26.6.13')
  // The other files of this folder compile with nodenext.
  for (const moduleResolution of ['node16', 'bundler'] as const) {
    await t.test(`TypeScript finds the types with ${moduleResolution}`, () =>
      assertTypeChecks(application, { name, moduleResolution }),
    )
  }

  await t.test('TypeScript 5 finds the types with node10', () => {
    const tsc = ['node_modules/.bin/tsc']
    return assertTypeChecks(application, { name, moduleResolution: 'node10', tsc })
  })

  await t.test("it takes TLS credentials from the application's grpc-js, from 1.13 on", (t) =>
    assertTakesCredentials(t, application),
  )
})

test('the client installs from a repository of its own, without scripts', withBuild, async (t) => {
  if ((await orSkip(t, installed('git'))) === undefined || !(await canInstall(t))) return
  const [repository, application] = [new Application(t), new Application(t)]
  await repository.run(['tar', '-xzf', await tarball('schedd-client'), '--strip-components=1'])
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
  for (const args of [['init'], ['add', '.'], [...author, 'commit', '-m', 'Add the client']]) {
    await repository.run(['git', ...args])
  }
  await application.install('--ignore-scripts', `git+${pathToFileURL(repository.folder).href}`)
  const script = `typeof require('${name}').SchedulerClient`
  assert.equal(await application.run(['node', '-p', script]), 'function\n')
})
