// A Kubernetes control plane on loopback: etcd, the API server, and the controllers of StatefulSets
// and Jobs. It has no scheduler and no kubelet, so pods run only if a test runs them.

import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { Agent, request } from 'undici'
import { freePorts } from '#engine/kernel/free-ports'
import { condaPackages } from './conda-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/**
 * The newest version whose controller ignores `minReadySeconds` for pods that start in parallel.
 */
const kubernetesVersion = '1.33.4'

export interface Kubernetes {
  readonly kubeconfig: string
  /** Rejects with the server's answer unless it is a success. A PATCH is a JSON merge patch. */
  call(method: 'GET' | 'POST' | 'PATCH' | 'DELETE', path: string, body?: object): Promise<unknown>
}

/** Starts a control plane that stops with the test. Rejects with `MissingTool` if unavailable. */
export async function startKubernetes(t: TestContext): Promise<Kubernetes> {
  const bin = await condaPackages('kubernetes', [`kubernetes-server=${kubernetesVersion}`, 'etcd'])
  const [port = 0, etcdPort = 0, etcdPeerPort = 0] = await freePorts(3)
  const folder = serverFolder('kubernetes')
  const servers: ServerProcess[] = []
  t.after(async () => {
    for (const server of servers) await server.end('SIGKILL')
    await servers[0]?.stop()
  })
  const run = (name: string, flags: object, isUp: () => Promise<boolean>): Promise<void> => {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
    const command = { file: join(bin, name), args, env: {} }
    const server = new ServerProcess({ port, folder, command, isUp })
    servers.push(server)
    return server.start()
  }
  const kubernetes = setUpAccess(t, `https://127.0.0.1:${port}`, folder)
  const isReady = (): Promise<boolean> =>
    kubernetes.call('GET', '/api/v1/namespaces/default').then(
      () => true,
      () => false,
    )
  const [etcd, etcdPeer] = [etcdPort, etcdPeerPort].map((one) => `http://127.0.0.1:${one}`)
  const storage = {
    'listen-client-urls': etcd,
    'advertise-client-urls': etcd,
    'listen-peer-urls': etcdPeer,
    'unsafe-no-fsync': true,
  }
  await run('etcd', storage, async () => true)
  await run(
    'kube-apiserver',
    { ...apiServerFlags, 'etcd-servers': etcd, 'secure-port': port },
    isReady,
  )
  const controllers = {
    kubeconfig: kubernetes.kubeconfig,
    controllers: 'statefulset,job',
    'leader-elect': false,
    'secure-port': 0,
  }
  await run('kube-controller-manager', controllers, async () => true)
  return kubernetes
}

const apiServerFlags = {
  'bind-address': '127.0.0.1',
  'advertise-address': '127.0.0.1',
  // The endpoint reconciler would refuse to publish a loopback address.
  'endpoint-reconciler-type': 'none',
  'cert-dir': 'certificates',
  'token-auth-file': 'tokens.csv',
  'service-account-issuer': 'tests',
  'service-account-key-file': 'accounts.key',
  'service-account-signing-key-file': 'accounts.key',
  'service-cluster-ip-range': '10.96.0.0/24',
  'disable-admission-plugins': 'ServiceAccount',
}

/** Writes the credentials that the server and its clients share. */
function setUpAccess(t: TestContext, server: string, folder: string): Kubernetes {
  const token = randomUUID()
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(join(folder, 'accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
  writeFileSync(join(folder, 'tokens.csv'), `${token},admin,1,system:masters\n`)
  const kubeconfig = join(folder, 'kubeconfig')
  // The server makes its own certificate when it starts.
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  }
  writeFileSync(kubeconfig, JSON.stringify(config), { mode: 0o600 })
  const dispatcher = new Agent({ connect: { rejectUnauthorized: false } })
  t.after(() => dispatcher.destroy())
  return {
    kubeconfig,
    async call(method, path, sent) {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      const headers = { authorization: `Bearer ${token}`, 'content-type': type }
      const body = sent === undefined ? null : JSON.stringify(sent)
      const answer = await request(`${server}${path}`, { method, headers, body, dispatcher })
      const text = await answer.body.text()
      if (answer.statusCode >= 300) throw new Error(`${method} ${path}: ${text}`)
      return JSON.parse(text) as unknown
    },
  }
}
