// Tests the list of problems on a real cluster. A failure means that a key sees or acknowledges the
// problems of another namespace, an acknowledgement dies with a node or outlives its problem, or a
// cluster without a majority is called fine.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient } from '#sdk'
import { clientFor, eventually, startFixture } from '../rig/cluster-fixture.ts'

const slowly = { timeoutMs: 120_000, everyMs: 300 }
const rootKey = 'root'.repeat(10)

/** Waits until all problems, each as `namespace/id` and the nodes that report it, match. */
function problemsAre(client: SchedulerClient, wanted: RegExp): Promise<unknown> {
  const ask = async (): Promise<true | string> => {
    const { problems } = await client.call('ListProblems', { namespace: '-' })
    const said = problems
      // A busy machine has warnings of its own.
      .filter(({ problemId }) => !problemId.startsWith('cluster-warning'))
      .map((one) => `${one.namespace}/${one.problemId} ${one.acknowledgement?.actor ?? 'open'}`)
    return wanted.test(said.join()) || said.join()
  }
  return eventually(`problems like ${wanted}`, () => ask().catch(String), slowly)
}

test('problems follow the roles, and acknowledgements the death of a node', async (t) => {
  const rootKeyFile = join(temporaryDirectory(t), 'root.key')
  writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
  const { cluster, client } = await startFixture(t, {
    cluster: { nodes: 3, shards: 2, access: { rootKeyFile } },
    client: { apiKey: rootKey, deadlineMs: 30_000 },
  })
  const clientAs = async (role: 'ROLE_VIEWER' | 'ROLE_EDITOR'): Promise<SchedulerClient> => {
    const apiKey = { grants: [{ namespace: 'shop', role }] }
    const { key } = await client.call('CreateApiKey', { apiKey })
    return clientFor(t, cluster, { apiKey: key, deadlineMs: 30_000 })
  }
  const addTask = (namespace: string, taskId: string) =>
    client.call('CreateTask', { task: { namespace, taskId, target: { worker: { handler: 'h' } } } })
  await client.call('CreateNamespace', { namespace: { namespace: 'shop' } })
  const [viewer, editor] = [await clientAs('ROLE_VIEWER'), await clientAs('ROLE_EDITOR')]
  await Promise.all([addTask('default', 't0'), addTask('shop', 't0')])
  await problemsAre(client, /^default\/no-worker\/default open,shop\/no-worker\/default open$/)
  await problemsAre(viewer, /^shop\/no-worker\/default open$/)

  const denied = { code: 'PERMISSION_DENIED' }
  const problem = { namespace: 'shop', problemId: 'no-worker/default' }
  await assert.rejects(viewer.call('ListProblems', { namespace: 'default' }), denied)
  await assert.rejects(viewer.call('AcknowledgeProblem', problem), denied)
  await assert.rejects(
    editor.call('AcknowledgeProblem', { ...problem, namespace: 'default' }),
    denied,
  )
  await editor.call('AcknowledgeProblem', problem)

  const { shard } = await client.call('GetShard', { shardId: 0 })
  const leader = shard?.leaderNodeId ?? 0
  await cluster.process(leader).kill()
  await problemsAre(client, /^default\S+ open,\/nodes-down open,shop\S+ key\/\w+$/)
  await problemsAre(viewer, /^shop\/no-worker\/default key\/\w+$/)

  // Resolve the problem again on each try, until the new leader has seen it resolved.
  let tries = 0
  await eventually(
    'the next episode is not acknowledged',
    async () => {
      await editor.call('CancelTask', { namespace: 'shop', taskId: `t${tries}` })
      await problemsAre(viewer, /^$/)
      tries += 1
      await addTask('shop', `t${tries}`)
      await problemsAre(viewer, /no-worker/)
      const { problems } = await viewer.call('ListProblems', { namespace: 'shop' })
      return problems.every(({ acknowledgement }) => acknowledgement === null) || 'it is'
    },
    slowly,
  )

  await cluster.process((leader % 3) + 1).kill()
  await problemsAre(viewer, /^\/unchecked\/shards open/)
})
