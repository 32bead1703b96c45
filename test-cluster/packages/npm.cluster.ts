// Tests the npm packages. A failure means that the npm tarballs do not install or do not work in an
// application: on one of the supported Nodes, as one kind of module, or with one of TypeScript's
// resolutions.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Application, canInstall } from './application.ts'
import { tarball, withBuild } from './built.ts'
import { assertKeepsOwnNode, assertRunsTasks, startDev, assertTypeChecks } from './installed.ts'

const name = '@schedd/client'

test('an application installs the tarballs', withBuild, async (t) => {
  if (!(await canInstall(t))) return
  // Install them separately, so that the client cannot use the server's dependencies.
  const [server, application] = [new Application(t), new Application(t)]
  // An application's own version of a broker driver must not conflict with ours.
  await server.install(await tarball('schedd'), 'ioredis@5.8.2')
  await application.install(
    await tarball('schedd-client'),
    'typescript@5.9.3',
    '@types/node@20.19.9',
  )
  const dev = await startDev(server)
  const { endpoint } = dev

  await t.test('its scripts stay on its own Node', () => assertKeepsOwnNode(server))

  await t.test('schedctl runs on each Node, and passes its exit code on', async () => {
    for (const node of [20, 22, 24] as const) {
      const get = server.run(['node_modules/.bin/schedctl', '-e', endpoint, 'task', 'get', 'no'], {
        node,
      })
      await assert.rejects(get, ({ cause }: Error) => (cause as { code: number }).code === 3)
    }
    assert.match(await server.run(['npx', '--no', 'schedctl', 'proto', 'export']), /^wrote \d\d /)
  })

  await t.test('schedd with an option is the daemon', async () => {
    const command = [
      'node_modules/.bin/schedd',
      '--check-config',
      '-c',
      '.schedd/dev/node-1/schedd.json',
    ]
    assert.match(await server.run(command), /dataDirectory/)
  })

  for (const node of [20, 22, 24] as const) {
    await t.test(`the client runs on Node ${node}, imported and required`, () =>
      assertRunsTasks(application, { name, node, endpoint }),
    )
  }

  await t.test('the server package has the client too', () =>
    assertRunsTasks(server, { name: 'schedd', node: 20, endpoint }),
  )

  await t.test('a Node that can require an ES module loads the client once', async () => {
    const script = `
      const { Worker } = require('${name}')
      import('${name}').then((imported) => console.log(imported.Worker === Worker))`
    assert.equal(await application.run(['node', '-e', script], { node: 22 }), 'true\n')
  })

  await t.test('Ctrl-C stops the cluster', async () => {
    process.kill(-(dev.child.pid ?? Number.NaN), 'SIGINT')
    await dev.says(/\nstopped\n/)
    await dev.closed
  })

  for (const moduleResolution of ['node16', 'nodenext', 'bundler'] as const) {
    await t.test(`TypeScript finds the types with ${moduleResolution}`, () =>
      assertTypeChecks(application, { name, moduleResolution }),
    )
  }

  await t.test('TypeScript 5 finds them with node10', () =>
    assertTypeChecks(application, {
      name,
      moduleResolution: 'node10',
      tsc: 'node_modules/.bin/tsc',
    }),
  )
})
