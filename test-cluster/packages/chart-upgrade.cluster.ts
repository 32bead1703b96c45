// Tests rolling upgrades with the Helm chart. A failure means that `helm upgrade` stops a node
// while another is down, drained or behind, and so takes the majority away; or it fails halfway on
// a value that cannot change.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { z } from 'zod'
import { eventually } from '../rig/cluster-fixture.ts'
import { startKubernetes } from '../servers/kubernetes.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { chart, podsFor, secure, toolFor } from './chart.ts'
import { Kubelet } from './kubelet.ts'

const setPath = '/apis/apps/v1/namespaces/default/statefulsets/prod-schedd'
const setStatus = z.object({
  metadata: z.object({ generation: z.int() }),
  status: z.object({
    observedGeneration: z.int().default(0),
    readyReplicas: z.int().default(0),
    updatedReplicas: z.int().default(0),
  }),
})
const values = `${secure},cluster.shards=2,storage.size=1.5Gi,upgradeCheck.waitSeconds=5`

test('an upgrade stops a node only while all others are healthy', {
  timeout: 280_000,
}, async (t) => {
  const tool = await toolFor(t, 'helm')
  const kubernetes = tool && (await orSkip(t, startKubernetes(t)))
  if (tool === undefined || kubernetes === undefined) return
  const helm = (verb: string, more = '') =>
    tool(verb, 'prod', chart, '--kubeconfig', kubernetes.kubeconfig, '--set', `${values},${more}`)
  const { pods, client } = await podsFor(t, await helm('template'))
  const readSet = async () => setStatus.parse(await kubernetes.call('GET', setPath))
  const settlesAt = (readyCount: number) =>
    eventually(
      `${readyCount} ready pods`,
      async () => {
        const { metadata, status } = await readSet()
        const isUpdated = status.observedGeneration === metadata.generation
        const isThere = status.updatedReplicas === 3 && status.readyReplicas === readyCount
        return (isUpdated && isThere) || JSON.stringify(status)
      },
      { timeoutMs: 150_000, everyMs: 250 },
    )
  const stopped: string[] = []
  const onDeleted = async (ordinal: number): Promise<void> => {
    const { nodes } = await client.call('ListNodes', {})
    const unwell = nodes.filter(({ alive, state }) => !alive || state !== 'NODE_STATE_ACTIVE')
    stopped.push([ordinal, ...unwell.map(({ nodeId }) => `while ${nodeId} is unwell`)].join(' '))
  }
  const change = 'podAnnotations.changed=yes'
  const kubelet = new Kubelet({ kubernetes, pods, onDeleted })

  await kubelet.during(async () => {
    await helm('install')
    await settlesAt(3)
    await t.test(
      'a change to a fixed value is refused, and the error says what to do',
      async () => {
        await assert.rejects(helm('upgrade', 'storage.size=2Gi'), /storage.size: .*cascade=orphan/)
        await assert.rejects(helm('upgrade', 'cluster.name=other'), /set cluster.name=prod/)
      },
    )
    await t.test('nothing changes while a pod is down, or the cluster is not healthy', async () => {
      kubelet.broken.add(1)
      await settlesAt(2)
      await assert.rejects(helm('upgrade', change), /only 2 of 3 pods are ready/)
      kubelet.broken.clear()
      await settlesAt(3)
      await client.call('DrainNode', { nodeId: 2 })
      await assert.rejects(helm('upgrade', change), /pre-upgrade hooks failed/)
      await client.call('UndrainNode', { nodeId: 2 })
      assert.deepEqual([(await readSet()).metadata.generation, stopped], [1, []])
    })
    await t.test('each pod stops only when the one before is back and undrained', async () => {
      await helm('upgrade', `${change},upgradeCheck.waitSeconds=60`)
      await settlesAt(3)
      assert.deepEqual(stopped, ['3', '2', '1'])
    })
  })
})
