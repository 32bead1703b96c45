// Tests the container deployments. A failure means that pods of the Helm chart never form a
// cluster, stop without handing over, or stay drained; or the compose file does not start one.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { loadConfig } from '#engine/kernel/config'
import { version } from '#engine/kernel/version'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'
import { debianProgram } from '../servers/debian-packages.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { chart, deploy, type LocalPods, podsFor, secure, toolFor } from './chart.ts'
import { parseObjects, type Pod } from './pod.ts'

const patient = { timeoutMs: 90_000, everyMs: 200 }

const becomesReady = (pod: Pod): Promise<true> =>
  eventually('readiness', async () => (await pod.passes('readinessProbe')) || pod.output, patient)

async function stateOf(pod: Pod, node: string): Promise<string> {
  const json = await pod.exec('schedctl', 'node', 'get', node, '-o', 'json')
  return (JSON.parse(json) as { readonly state: string }).state.replace('NODE_STATE_', '')
}

async function assertDrainsWhileStopped([first, second, third]: LocalPods['pods']): Promise<void> {
  await second.preStop()
  assert.equal(await stateOf(second, '2'), 'DRAINED')
  assert.equal(await second.terminate(), 0)
  second.start()
  await becomesReady(second)
  assert.equal(await stateOf(first, '2'), 'ACTIVE')

  await first.exec('schedctl', 'node', 'drain', '3', '--wait')
  await eventually('the drain', async () => (await stateOf(third, '3')) === 'DRAINED' || 'no')
  await third.preStop()
  const marks = await third.exec('ls', '/var/lib/schedd')
  assert.equal(marks, 'data\n', "an operator's drain is not the pod's to undo")
}

test('pods start together, and can find each other before they are ready', async (t) => {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  await helm('lint', '--strict', chart, '--set', secure)
  const rendered = await helm('template', 'prod', chart, '--set', secure)
  const [set] = parseObjects(rendered, 'StatefulSet')
  assert.partialDeepStrictEqual(set, {
    spec: {
      podManagementPolicy: 'Parallel',
      ordinals: { start: 1 },
      serviceName: 'prod-schedd-nodes',
      template: {
        spec: {
          containers: [{ image: `schedd:${version}`, startupProbe: { failureThreshold: 1e6 } }],
        },
      },
    },
  })
  assert.partialDeepStrictEqual(parseObjects(rendered, 'Service')[0], {
    metadata: { name: 'prod-schedd-nodes' },
    spec: { clusterIP: 'None', publishNotReadyAddresses: true },
  })
})

test('the chart can be set up for one node, for OpenShift and for the Prometheus Operator', async (t) => {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  const ids = ['runAsUser', 'runAsGroup', 'fsGroup'].map((id) => `podSecurityContext.${id}=null`)
  const more = 'replicas=1,podLabels.team=ops,serviceAccountName=own,serviceMonitor.enabled=true'
  const values = [secure, more, ...ids, 'config.timing.stopTimeoutMs=1200000'].join()
  const rendered = await helm('template', 'prod', chart, '--is-upgrade', '--set', values)
  assert.doesNotMatch(rendered, /preStop|65532/)
  assert.match(rendered, /terminationGracePeriodSeconds: 1275\n/)
  const template = { metadata: { labels: { team: 'ops' } }, spec: { serviceAccountName: 'own' } }
  for (const kind of ['StatefulSet', 'Job']) {
    assert.partialDeepStrictEqual(parseObjects(rendered, kind), [{ spec: { template } }])
  }
  const label = { 'app.kubernetes.io/component': 'nodes' }
  const [headless, other] = parseObjects(rendered, 'Service')
  assert.partialDeepStrictEqual(headless, { metadata: { labels: label } })
  assert.doesNotMatch(JSON.stringify(other), /component/)
  const endpoint = {
    relabelings: [{ targetLabel: 'job', replacement: 'default/prod-schedd' }],
    tlsConfig: { serverName: 'prod-schedd.default.svc.cluster.local' },
  }
  assert.partialDeepStrictEqual(parseObjects(rendered, 'ServiceMonitor'), [
    { spec: { selector: { matchLabels: label }, endpoints: [endpoint] } },
  ])
})

async function assertProbed(t: TestContext, security: string): Promise<void> {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  const values = `${security},replicas=1,resources.limits.memory=4Gi`
  const [only] = (await podsFor(t, await helm('template', 'prod', chart, '--set', values))).pods
  assert.ok(!(await only.passes('readinessProbe')))
  only.start()
  await becomesReady(only)
  await assert.rejects(only.exec('sh', '/etc/schedd/config/ask.sh', '/nothing'))
  assert.doesNotMatch(only.output, /insecure: true/)
  const heapGib = Number(/"heapBytesMax":(\d+)/.exec(only.output)?.[1]) / 2 ** 30
  assert.ok(heapGib >= 3 && heapGib < 3.5, `a heap of ${heapGib} GiB`)
}

test('with mutual TLS, a pod is ready only when its node serves', async (t) => {
  await assertProbed(t, `${secure},config.tls.clients=certified`) // released name
})

test("without TLS, the image's BusyBox probes whether the node serves", async (t) => {
  const busybox = await orSkip(t, debianProgram('busybox'))
  if (busybox === undefined) return
  const PATH = `${process.env['PATH']}:${dirname(busybox.path)}`
  t.mock.property(process, 'env', { ...process.env, PATH })
  await assertProbed(t, 'image.repository=schedd,insecure=true')
})

test('new pods restore a backup once, and form a paused cluster with TLS', async (t) => {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  const old = await startFixture(t, { cluster: { nodes: 1, shards: 3 } })
  // Avoid /tmp, because each pod has its own.
  const location = mkdtempSync('/var/tmp/schedd-backups-')
  t.after(() => rmSync(location, { recursive: true }))
  await old.client.createTask({ taskId: 'kept', worker: {} })
  await old.client.call('CreateBackup', { location })
  await old.cluster.process(1).event('backupCompleted')
  await old.cluster.killAll()

  const values = `${secure},cluster.shards=3,restore.enabled=true,restore.location=${location}`
  const dry = await helm('template', 'prod', chart, '--set', `${values},restore.dryRun=true`)
  const [trial] = (await podsFor(t, dry)).pods
  trial.startInitializing()
  await eventually('the report', async () => /no node starts/.test(trial.output) || 'no', patient)
  assert.match(trial.output, /overdue: +1 tasks\n[^]*nothing was restored/)
  assert.equal(await trial.exec('ls', '-A', '/var/lib/schedd'), '')
  assert.equal(await trial.terminate(), 1)

  const { pods, client } = await podsFor(t, await helm('template', 'prod', chart, '--set', values))
  for (const printed of await Promise.all(pods.map((pod) => pod.initialize()))) {
    assert.match(printed, /restored for cluster prod/)
  }
  for (const pod of pods) pod.start()
  for (const pod of pods) await becomesReady(pod)
  assert.equal((await client.getTask('kept')).taskId, 'kept')
  assert.ok((await client.call('GetClusterStatus', {})).paused)

  const [first, , third] = pods
  assert.ok(await first.passes('livenessProbe'))
  await assert.rejects(first.exec('env', 'SCHEDCTL_API_KEY=wrong', 'schedctl', 'node', 'list'))
  await t.test('a pod that stops is drained until it is back', () => assertDrainsWhileStopped(pods))

  await third.terminate()
  assert.match(await third.initialize(), /has data: nothing is restored/)
  await third.exec('rm', '-r', '/var/lib/schedd/data')
  assert.match(await third.initialize(), /the cluster runs: nothing is restored/)
})

test('only the restore gets the key of an encrypted backup', async (t) => {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  const values = `${secure},restore.enabled=true,restore.identitySecret=age`
  const rendered = await helm('template', 'prod', chart, '--set', values)
  const restore = {
    command: ['--identity=/etc/schedd/identity/identity.txt'],
    volumeMounts: [{ name: 'identity', mountPath: '/etc/schedd/identity' }],
  }
  const volumes = [{ name: 'identity', secret: { secretName: 'age' } }]
  assert.partialDeepStrictEqual(parseObjects(rendered, 'StatefulSet'), [
    { spec: { template: { spec: { initContainers: [restore], volumes } } } },
  ])
  assert.equal(rendered.match(/mountPath: \/etc\/schedd\/identity/g)?.length, 1)
})

test('the chart refuses values that make no safe cluster', async (t) => {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  const render = (values: string) => helm('template', 'prod', chart, '--set', values)
  await assert.rejects(render('image.repository=schedd'), /set tlsSecret and keysSecret/)
  await assert.rejects(render('insecure=true'), /image\.repository: name the repository/)
  await assert.rejects(render(`${secure},replicas=2`), /replicas.*1, 3, 5/)
  await assert.rejects(render(`${secure},replica=3`), /replica\b.* not allowed/)
  await assert.rejects(render(`${secure},restore.backupId=a`), /set restore.enabled=true/)
  await assert.rejects(render(`${secure},restore.dryRun=true`), /an empty cluster would start/)
  assert.doesNotMatch(await render('image.repository=schedd,insecure=true'), /HTTPS|secretName/)
})

test('the services of the compose file are the nodes of its configuration', async (t) => {
  const compose = await toolFor(t, 'docker-compose')
  if (compose === undefined) return
  const file = join(deploy, 'compose', 'compose.yaml')
  const { services } = JSON.parse(await compose('-f', file, 'config', '--format', 'json')) as {
    readonly services: Record<string, { readonly environment: Record<string, string> }>
  }
  assert.equal(Object.keys(services).length, 3)
  for (const [name, { environment }] of Object.entries(services)) {
    const { node, cluster } = loadConfig(join(deploy, 'compose', 'schedd.yaml'), environment)
    assert.equal(cluster.nodes.find(({ id }) => id === node.id)?.peer, `${name}:7401`)
  }
  assert.ok(readFileSync(file, 'utf8').includes(`schedd:${version}}`), 'the version of the image')
})
