// Tests signals that reach a node while it starts. A failure means that `systemctl stop` or
// `docker stop` waits for half an hour, because the node has missed the request.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { test, type TestContext } from 'node:test'
import { ProcessCluster } from '#cli/local-cluster'
import { offlineNamespaces } from '#test-cluster/search/chaos/programs'
import { keepLogsOnFailure } from '#test-cluster/rig/node-logs'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'

/**
 * Signals a node while it reads its configuration from a pipe, and so just before it replaces its
 * process to apply `node.memory`. Returns how the node ended, or "starts" if it went on.
 */
async function signalDuringStart(t: TestContext, signal: string, launcher: readonly string[] = []) {
  const env = { SCHEDD_MEMORY: '512MiB' }
  const cluster = await ProcessCluster.create({ nodes: 1, env, of: () => ({ launcher }) })
  keepLogsOnFailure(t, cluster.processes)
  t.after(() => cluster.killAll().then(() => cluster.close()))
  const node = cluster.process(1)
  const [path, config] = [node.configPath, readFileSync(node.configPath)]
  renameSync(path, `${path}.file`)
  execFileSync('mkfifo', [path])
  node.start()
  const pipe = await open(path, 'w')
  renameSync(`${path}.file`, path)
  writeFileSync(pipe.fd, config)
  const children = `/proc/${node.pid}/task/${node.pid}/children`
  process.kill(Number(launcher.length > 0 ? readFileSync(children, 'utf8') : node.pid), signal)
  await pipe.close()
  return await node.event('starting').then(
    () => 'starts',
    () => node.ended(),
  )
}

test('a stop ends a node that is about to replace its process, and a reload does not', async (t) => {
  const ends = ['SIGTERM', 'SIGINT', 'SIGHUP'].map((signal) => signalDuringStart(t, signal))
  assert.deepEqual(await Promise.all(ends), ['SIGTERM', 'SIGINT', 'starts'])
})

test('a stop also ends the first process of a container', async (t) => {
  const launcher = await orSkip(t, offlineNamespaces())
  if (launcher !== undefined) assert.equal(await signalDuringStart(t, 'SIGTERM', launcher), 0)
})
