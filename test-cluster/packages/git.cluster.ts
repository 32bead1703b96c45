// Checks that npm can install schedd from a git URL. The test installs the checkout's last commit,
// not its working tree.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { findInstalled, installed } from '../servers/installed.ts'
import { MissingTool, orSkip } from '../servers/missing-tool.ts'
import { Application, canInstall } from './application.ts'
import { root, tarball, withBuild } from './built.ts'
import { assertKeepsOwnNode, assertRunsTasks, startDev, assertTypeChecks } from './installed.ts'

const name = '@schedd/client'

async function lastCommit(): Promise<string> {
  if (findInstalled('git') === undefined) throw new MissingTool('git history', 'git is not on PATH')
  if (!existsSync(join(root, '.git'))) throw new MissingTool('git history', 'this is no repository')
  return (await promisify(execFile)('git', ['rev-parse', 'HEAD'], { cwd: root })).stdout.trim()
}

// The alias is the harder case: it changes the name under which the package finds its own files.
test('an application installs the repository as the client', withBuild, async (t) => {
  const commit = await orSkip(t, lastCommit())
  if (commit === undefined || !(await canInstall(t))) return
  const application = new Application(t)
  await application.install(`${name}@git+${pathToFileURL(root).href}#${commit}`)
  const { endpoint } = await startDev(application)

  await t.test('its scripts stay on its own Node', () => assertKeepsOwnNode(application))

  for (const node of [20, 22, 24] as const) {
    await t.test(`the client runs on Node ${node}, imported and required`, () =>
      assertRunsTasks(application, { name, node, endpoint }),
    )
  }

  await t.test('it has the test cluster', async () => {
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

  for (const moduleResolution of ['node16', 'nodenext', 'bundler'] as const) {
    await t.test(`TypeScript finds the types with ${moduleResolution}`, () =>
      assertTypeChecks(application, { name, moduleResolution }),
    )
  }
})

test(
  'the built client installs from a repository of its own, without scripts',
  withBuild,
  async (t) => {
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
  },
)
