// Tests a restore and then a rolling upgrade with the Helm chart. A failure means that its pods do
// not restore a backup exactly once, stop without handing over, or stay drained; or that `helm
// upgrade` takes the majority away, or fails halfway on a value that cannot change.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { z } from 'zod'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'
import { type Kubernetes, startKubernetes } from '#test-cluster/rig/servers/kubernetes'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { chart, podsFor, secure, toolFor } from './chart.ts'
import { Kubelet } from './kubelet.ts'

const setPath = '/apis/apps/v1/namespaces/default/statefulsets/prod-schedd'
const setStatus = z.object({
  metadata: z.object({ generation: z.int() }),
  status: z.object({
    observedGeneration: z.int().default(0),
    replicas: z.int().default(0),
    readyReplicas: z.int().default(0),
    updatedReplicas: z.int().default(0),
  }),
})
const values = `${secure},cluster.shards=2,storage.size=1.5Gi,upgradeCheck.waitSeconds=5`

const patient = { timeoutMs: 150_000, everyMs: 250 }

/** Backs up a cluster that has the task `kept`, and returns the values that restore it. */
async function makeBackup(t: TestContext): Promise<string> {
  const { client, cluster } = await startFixture(t, { cluster: { nodes: 1, shards: 2 } })
  // Avoid /tmp, because each pod has its own.
  const location = mkdtempSync('/var/tmp/schedd-backups-')
  t.after(() => rmSync(location, { recursive: true }))
  await client.createTask({ taskId: 'kept', worker: {} })
  await client.call('CreateBackup', { location })
  await cluster.process(1).event('backupCompleted')
  await cluster.killAll()
  return `restore.enabled=true,restore.location=${location}`
}

/** Uses a namespace of its own, where no kubelet runs the pods. */
async function assertSmallPodAccepted(
  kubernetes: Kubernetes,
  helm: (verb: string, more: readonly string[]) => Promise<string>,
): Promise<void> {
  const small = ['--namespace=small', `--set=${secure},replicas=1,resources.limits.memory=1Gi`]
  const path = setPath.replace('default', 'small')
  const waitForPods = (count: number) =>
    eventually(`${count} pods`, async () => {
      const { metadata, status } = setStatus.parse(await kubernetes.call('GET', path))
      const isUpdated = count === 0 || status.observedGeneration === metadata.generation
      return (isUpdated && status.replicas === count) || JSON.stringify(status)
    })
  assert.match(await helm('install', [...small, '--create-namespace']), /request only 1Gi/)
  await waitForPods(1)
  await assert.rejects(helm('upgrade', small), /only 0 of 1 pods are ready/)
  // The chart of 0.11.0 rendered this request.
  const set = JSON.stringify(await kubernetes.call('GET', path))
  const { spec } = JSON.parse(set.replace('"1","memory":"1Gi"', '"1","memory":"2Gi"'))
  await kubernetes.call('PATCH', path, { spec })
  await waitForPods(0)
  await helm('upgrade', [...small, '--set=resources.limits.memory=2Gi'])
  await waitForPods(1)
}

test('pods restore a backup, and are upgraded one at a time', withColdCache, async (t) => {
  const tool = await toolFor(t, 'helm')
  const kubernetes = tool && (await orSkip(t, startKubernetes(t)))
  if (tool === undefined || kubernetes === undefined) return
  const helm = (verb: string, more = '') =>
    tool(verb, 'prod', chart, '--kubeconfig', kubernetes.kubeconfig, '--set', `${values},${more}`)
  await t.test('a small pod is accepted, and an upgrade corrects one that was refused', () =>
    assertSmallPodAccepted(kubernetes, (verb, more) =>
      tool(verb, 'prod', chart, '--kubeconfig', kubernetes.kubeconfig, ...more),
    ),
  )
  const restore = await makeBackup(t)
  await t.test('a dry run reports on the backup, and restores nothing', async (t) => {
    const [trial] = (await podsFor(t, await helm('template', `${restore},restore.dryRun=true`)))
      .pods
    trial.startInitializing()
    await eventually('the report', async () => /no node starts/.test(trial.output) || 'no', patient)
    assert.match(trial.output, /overdue: +1 tasks\n[^]*nothing was restored/)
    assert.equal(await trial.exec('ls', '-A', '/var/lib/schedd'), '')
    assert.equal(await trial.terminate(), 1)
  })

  const { pods, client } = await podsFor(t, await helm('template', restore))
  const [first, second, third] = pods
  for (const printed of await Promise.all(pods.map((pod) => pod.initialize()))) {
    assert.match(printed, /restored for cluster prod/)
  }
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
      patient,
    )
  const stopped: string[] = []
  const onDeleted = async (ordinal: number): Promise<void> => {
    const { nodes } = await client.call('ListNodes', {})
    const unwell = nodes.filter(({ alive, state }) => !alive || state !== 'NODE_STATE_ACTIVE')
    stopped.push([ordinal, ...unwell.map(({ nodeId }) => `while ${nodeId} is unwell`)].join(' '))
  }
  const isDrained = async (node: number): Promise<boolean> => {
    const json = await pods[node - 1]?.exec('schedctl', 'node', 'get', `${node}`, '-o', 'json')
    return /"state": *"NODE_STATE_DRAINED"/.test(json ?? '')
  }
  const onStopping = async (node: number): Promise<void> =>
    assert.ok(await isDrained(node), `node ${node} stops before it is drained`)
  const change = 'podAnnotations.changed=yes'
  const kubelet = new Kubelet({ kubernetes, pods, onDeleted, onStopping })

  await kubelet.during(async () => {
    await helm('install')
    await settlesAt(3)
    await t.test('the restored cluster is paused, has the task, and demands its key', async () => {
      assert.ok((await client.call('GetClusterStatus', {})).paused)
      assert.equal((await client.getTask('kept')).taskId, 'kept')
      await assert.rejects(first.exec('env', 'SCHEDCTL_API_KEY=wrong', 'schedctl', 'node', 'list'))
    })
    await client.cancelTask('kept')
    await client.call('ResumeCluster', {})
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
      assert.deepEqual([(await readSet()).metadata.generation, stopped], [1, []])
    })
    await t.test("a pod does not take an operator's drain for its own", async () => {
      await eventually('the drain', async () => (await isDrained(2)) || 'no', patient)
      await second.preStop()
      assert.equal(await second.exec('ls', '/var/lib/schedd'), 'data\n')
    })
    await client.call('UndrainNode', { nodeId: 2 })
    await t.test('each pod stops only when the one before is back and undrained', async () => {
      await helm('upgrade', `${change},upgradeCheck.waitSeconds=60`)
      // Replacing a pod runs six programs in a row, so each pod gets its own time limit.
      for (const count of [1, 2, 3]) {
        await eventually(`stop ${count}`, async () => stopped.length >= count || 'not yet', patient)
      }
      await settlesAt(3)
      assert.deepEqual(stopped, ['3', '2', '1'])
    })
  })

  await t.test('a pod does not restore again, even if it has lost its data', async () => {
    await third.terminate()
    assert.match(await third.initialize(), /has data: nothing is restored/)
    await third.exec('rm', '-r', '/var/lib/schedd/data')
    assert.match(await third.initialize(), /the cluster runs: nothing is restored/)
  })
})
