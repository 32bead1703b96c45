// Tests the server's npm package. A failure means that it does not install from its tarball or from
// the repository, or that its commands do not work.

import assert from 'node:assert/strict'
import { cpSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { pathToFileURL } from 'node:url'
import { version } from '#engine/kernel/version'
import { readLock, selectShippedPackages } from '../../../scripts/package-dependencies.ts'
import { commandNames } from '../../../scripts/start-file.ts'
import { parsePage } from '#test-cluster/interfaces/manual/page'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { Application, canInstall, kill } from './application.ts'
import { allPackages, builtProgram, root, tarball, withBuild } from './built.ts'
import { assertRunsTasks, assertTypeChecks, startDev } from './installed.ts'
import { assertRefusesOlderNode } from './older-node.ts'

/**
 * Given a git URL, npm installs all our tools, runs the script `prepare` and packs the result. That
 * takes minutes, so here npm only packs the shared build, which `prepare` has made in a clone too.
 * Returns what the application must depend on.
 */
async function packRepository(t: TestContext): Promise<string> {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as object
  const clone = new Application(t, { ...manifest, scripts: {} })
  cpSync(join(root, '.gitignore'), join(clone.folder, '.gitignore'))
  cpSync(await builtProgram(), join(clone.folder, 'dist'), { recursive: true })
  await clone.run(['npm', 'pack', '--loglevel=error'])
  return `file:${clone.folder}/schedd-${version}.tgz`
}

/** An alias is the harder case: it changes the name under which the package finds its own files. */
async function replaceByRepository(
  t: TestContext,
  application: Application,
  source: string,
): Promise<void> {
  const name = '@schedd/client'
  const dependencies = { [name]: source }
  application.write('package.json', JSON.stringify({ dependencies }))
  rmSync(join(application.folder, '.schedd'), { recursive: true })
  await application.install()
  const dev = await startDev(application)
  t.after(() => kill(dev))
  const { endpoint } = dev

  await t.test('the client runs a task', () =>
    assertRunsTasks(application, { name, kind: 'mjs', endpoint }),
  )

  await t.test('the package includes the test cluster', async () => {
    const script = `
      const { testCluster } = await import('${name}/testing')
      const schedd = await testCluster()
      const webhook = 'https://app.example.com/'
      await schedd.handle(webhook, () => console.log('called'))
      await schedd.client.createTask({ webhook, delayMs: 3_600_000 })
      await schedd.clock.advance('1d')
      await schedd.close()`
    application.write('testing.mjs', script)
    assert.equal(await application.run(['node', 'testing.mjs']), 'called\n')
    assert.match(await application.run(['node_modules/.bin/schedd-testing', '--help']), /port/)
  })

  application.link('@types/node')
  // The tests of the libraries check the same declarations.
  await t.test('TypeScript finds the types', () =>
    assertTypeChecks(application, { name, moduleResolution: 'nodenext', skipLibCheck: true }),
  )
}

/**
 * Saves npm from looking up and unpacking two hundred packages. It still removes those that ours do
 * not declare, and replaces those with a wrong version. GIT_INSTALL=1 starts from nothing.
 */
async function copyDependencies(application: Application): Promise<void> {
  if (process.env['GIT_INSTALL'] === '1') return
  const paths = Object.keys(selectShippedPackages(readLock(), 'x64'))
  const outer = paths.filter((path) => !path.includes('/node_modules/'))
  await application.run(['env', '-C', root, 'cp', '-a', '--parents', ...outer, application.folder])
}

async function assertRunsQuickstart(application: Application, endpoint: string): Promise<void> {
  const { steps } = parsePage(readFileSync(join(root, 'docs/quickstart.md'), 'utf8'))
  for (const step of steps) if (step.type === 'file') application.write(step.name, step.code)
  const options = { env: { SCHEDD_ENDPOINTS: endpoint } }
  const worker = await application.start(['node', 'worker.mjs'], options)
  assert.equal(await application.run(['node', 'sign-up.mjs'], options), 'sent to ada@example.com\n')
  await kill(worker)
}

test("an application installs the server's tarball", withBuild, async (t) => {
  if (!(await canInstall(t)) || (await orSkip(t, allPackages())) === undefined) return
  const server = new Application(t)
  await copyDependencies(server)
  // An application's own version of a broker driver must not conflict with ours.
  const ours = [await tarball('schedd'), await tarball('schedd-client')]
  await server.install(...ours, 'ioredis@5.8.2')
  const dev = await startDev(server)
  const { endpoint } = dev

  await t.test('its commands refuse an older Node', (t) => {
    const commands = commandNames.map((name) => [`node_modules/.bin/${name}`, '--help'])
    return assertRefusesOlderNode(t, server.folder, commands)
  })

  await t.test('schedctl runs, and exits with the code of its error', async () => {
    const get = server.run(['node_modules/.bin/schedctl', '-e', endpoint, 'task', 'get', 'no'])
    await assert.rejects(get, ({ cause }: Error) => (cause as { code: number }).code === 3)
    assert.match(await server.run(['npx', '--no', 'schedctl', 'proto', 'export']), /^wrote \d\d /)
  })

  await t.test('schedd runs the command serve if its first argument is an option', async () => {
    const command = [
      'node_modules/.bin/schedd',
      '--check-config',
      '-c',
      '.schedd/dev/node-1/schedd.json',
    ]
    assert.match(await server.run(command), /dataDirectory/)
  })

  await t.test('the server package has the client too', () =>
    assertRunsTasks(server, { name: 'schedd', kind: 'cjs', endpoint }),
  )

  await t.test("the quickstart's job runs", () => assertRunsQuickstart(server, endpoint))

  await t.test('Ctrl-C stops the cluster', async () => {
    process.kill(-(dev.child.pid ?? Number.NaN), 'SIGINT')
    await dev.says(/\nstopped\n/)
    await dev.closed
  })

  await t.test('the repository installs in its place, under the name of the client', async (t) =>
    replaceByRepository(t, server, await packRepository(t)),
  )

  if (process.env['GIT_INSTALL'] !== '1') return
  await t.test('the repository installs from its git URL', (t) =>
    replaceByRepository(t, server, `git+${pathToFileURL(root).href}`),
  )
})
