// Tests that a context remembers its cluster's members. A failure means that schedctl fails while
// the cluster serves, or sends a command to another cluster (CONTEXT-1).

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { FakeNode } from '#sdk/fake-node'
import { openClient } from '../session/session.ts'
import { configPath, writeConfiguration } from './config-file.ts'
import { learnMembers } from './known-members.ts'
import { resolveSettings } from './settings.ts'

/** Starts two nodes of the cluster `prod`, and a context that names only the first. */
async function setUp(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'schedctl-members-'))
  process.env['SCHEDCTL_CONFIG'] = join(folder, 'config.yaml')
  const [first, second] = [await new FakeNode().start(), await new FakeNode().start()]
  t.after(() => {
    for (const node of [first, second]) node.stop()
    rmSync(folder, { recursive: true })
  })
  const nodes = [first, second].map(({ address }, at) => ({
    nodeId: at + 1,
    clientAddress: address,
  }))
  const answerAs = (node: FakeNode, clusterId: string): void => {
    node.answers = { GetShardMap: { shardMap: { clusterId, nodes } }, ListNamespaces: {} }
  }
  for (const node of [first, second]) answerAs(node, 'prod')
  const point = (endpoint: string) =>
    writeConfiguration({ currentContext: 'c', contexts: { c: { endpoints: [endpoint] } } })
  await point(first.address)
  /** Makes a call as a command does, and returns the nodes that received it. */
  const run = async (timeout = '5s'): Promise<FakeNode[]> => {
    for (const node of [first, second]) node.calls.length = 0
    const settings = await resolveSettings({ optsWithGlobals: () => ({ headers: true, timeout }) })
    using client = await openClient(settings)
    await client.call('ListNamespaces', {}).then(() => learnMembers(settings, client), String)
    return [first, second].filter(({ calls }) => calls.length > 0)
  }
  return { first, second, answerAs, point, run }
}

test('a context uses its own endpoint while that answers, and then a member', async (t) => {
  const { first, second, run } = await setUp(t)
  writeFileSync(`${configPath()}.members`, '{"c": "dam')
  for (let runs = 0; runs < 2; runs += 1) assert.ok((await run())[0] === first)
  first.stop()
  assert.ok((await run())[0] === second)
})

test('a remembered address is not used for another cluster, or for changed endpoints', async (t) => {
  const { first, second, answerAs, point, run } = await setUp(t)
  await run()
  first.stop()
  answerAs(second, 'staging')
  assert.equal((await run('300ms')).length, 0)
  answerAs(second, 'prod')
  await point(first.address.replace('127.0.0.1', 'localhost'))
  assert.equal((await run('300ms')).length, 0)
})
