// Runs the Python examples and public tests of the last release against today's client. A failure means
// that upgrading the package breaks a program or its test suite.

import { globSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startGuardedNode } from '#test-cluster/interfaces/clients/guarded-node'
import { lastRelease } from '../released-program.ts'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { writeTestServer } from '#test-cluster/rig/servers/test-server'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { assertGreets, projectFor, withEnv } from './project.ts'
import { checkSuite, type Suite } from './suite.ts'

const [examples, tests] = ['clients/python/examples', 'clients/python/tests']
/** Most other files test private modules. */
const publicTests = `${tests}/{clock_jobs,clock_workers,fixture_cases,live_calls,test_inputs}.py`
const sources = {
  files: [publicTests],
  test: /^( *)(?:async )?def (?<name>test_\w+)(?<body>.*\n(?:\1[ )].*\n|\n)*)/gm,
}

function buildSuite(name: string, python: string, args: readonly string[]): Suite {
  const pytest = [python, '-m', 'pytest', '-q', '-rfEp', '--tb=short', '--show-capture=no']
  return {
    name,
    buildCommand(skipped) {
      const except = skipped.map((one) => `not ${one}`).join(' and ')
      return [...pytest, '-k', except, ...args]
    },
    passed: /^PASSED \S+::(\w+)/gm,
  }
}

const joinCluster = shareCluster({ nodes: 1 })

test(`the Python programs of ${lastRelease.version} still work`, async (t) => {
  const python = await pythonFor(t)
  const copy = python && (await projectFor(t, [examples, tests]))
  if (!python || !copy) return
  const { cwd } = copy
  const project = withEnv(copy, { ...pythonEnv, SCHEDD_TESTING_BIN: writeTestServer(cwd) })

  await t.test('its workers greet', async (t) => {
    const { cluster } = await joinCluster(t)
    const endpoint = cluster.nodes[0]?.admin ?? ''
    const greet = [python, `${examples}/greet.py`, 'Ada', endpoint]
    for (const worker of ['worker.py', 'async_worker.py']) {
      await assertGreets(project, [python, `${examples}/${worker}`, endpoint], greet)
    }
  })

  await t.test('its tests pass', async (t) => {
    const suite = { ...buildSuite('python', python, globSync(publicTests, { cwd })), sources }
    await checkSuite(t, withEnv(project, await startGuardedNode(t, cwd)), suite)
  })

  await t.test('its Django project passes its tests', async (t) => {
    const postgres = await serverFor(t, startPostgres)
    if (postgres === undefined) return
    const database = { PGHOST: '127.0.0.1', PGPORT: `${postgres.port}`, PGUSER: 'postgres' }
    const shop = { ...withEnv(project, database), cwd: join(cwd, examples, 'django_shop') }
    const suite = buildSuite('django', python, ['-p', 'schedd.pytest_plugin'])
    await checkSuite(t, shop, suite)
  })
})
