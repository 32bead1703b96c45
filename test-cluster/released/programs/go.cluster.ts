// Runs the Go examples and public tests of the last release against today's client. A failure means
// that upgrading the module breaks a program.

import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { lastRelease } from '../released-program.ts'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { goFor } from '#test-cluster/rig/servers/go'
import { writeTestServer } from '#test-cluster/rig/servers/test-server'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { assertGreets, checkout, run, projectFor, withEnv } from './project.ts'
import { checkSuite, type Suite } from './suite.ts'

/** The tests of the package `schedd` are left out, because they are inside that package. */
const copied = ['examples', '{scheddtest,webhook}/*_test.go', 'internal/{arbitrary,storetest}']
const isNotOfClient = /_test\.go$|\/go\/(examples|internal\/(arbitrary|storetest))$/

const suite: Suite = {
  name: 'go',
  buildCommand(skipped) {
    const filter = `-skip=${skipped.join('|')}`
    return ['go', 'test', '-count=1', '-vet=off', '-v', filter, './scheddtest', './webhook']
  },
  passed: /^ *--- PASS: (\S+)/gm,
}

const joinCluster = shareCluster({ nodes: 1 })

test(`the Go programs of ${lastRelease.version} still work`, withColdCache, async (t) => {
  const go = await goFor(t)
  const paths = copied.map((path) => `clients/go/${path}`)
  const copy = go && (await projectFor(t, paths))
  if (go === undefined || copy === undefined) return
  const cwd = join(copy.cwd, 'clients/go')
  const filter = (path: string): boolean => !isNotOfClient.test(path)
  cpSync(join(checkout, 'clients/go'), cwd, { recursive: true, filter })
  const env = { ...go.env, SCHEDD_TESTING_BIN: writeTestServer(cwd) }
  const project = { ...copy, cwd, env }

  await t.test('its examples compile and run', async (t) => {
    await run(project, ['go', 'build', '-o', 'bin/', './examples/...'])
    const { cluster } = await joinCluster(t)
    const connected = withEnv(project, { SCHEDD_ENDPOINTS: `http://${cluster.nodes[0]?.admin}` })
    await assertGreets(connected, ['bin/worker'], ['bash', '-c', 'exec bin/enqueue <<< Ada'])
  })

  await t.test('its tests pass', (t) => checkSuite(t, project, suite))
})
