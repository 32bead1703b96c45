// Tests the container deployments. A failure means that the Helm chart renders wrong objects, its
// probes do not tell when a node serves, or the compose file does not start a cluster.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { loadConfig } from '#engine/kernel/config'
import { version } from '#engine/kernel/version'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { debianProgram } from '#test-cluster/rig/servers/debian-packages'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { chart, deploy, podsFor, secure, toolFor } from './chart.ts'
import { parseObjects, type Pod } from './pod.ts'

const patient = { timeoutMs: 90_000, everyMs: 1_000 }

const becomesReady = (pod: Pod): Promise<true> =>
  eventually('readiness', async () => (await pod.passes('readinessProbe')) || pod.output, patient)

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

test('a request above its limit is lowered to it, and any other is kept', async (t) => {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  for (const [cpu, memory, requests] of [
    ['500m', '1Gi', { cpu: '500m', memory: '1Gi' }],
    ['1500m', '2G', { cpu: '1', memory: '2G' }],
    ['1000m', '2048Mi', { cpu: '1', memory: '2Gi' }],
  ] as const) {
    const limits = `resources.limits.cpu=${cpu},resources.limits.memory=${memory}`
    const values = `${secure},restore.enabled=true,${limits}`
    const rendered = await helm('template', 'prod', chart, '--set', values)
    const containers = [{ resources: { requests, limits: { cpu, memory } } }]
    assert.partialDeepStrictEqual(parseObjects(rendered, 'StatefulSet'), [
      { spec: { template: { spec: { containers, initContainers: containers } } } },
    ])
  }
})

async function assertProbed(t: TestContext, security: string): Promise<void> {
  const helm = await toolFor(t, 'helm')
  if (helm === undefined) return
  const values = `${security},replicas=1,cluster.shards=2,resources.limits.memory=4Gi`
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
