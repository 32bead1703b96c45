// Fixtures for the tests of the Helm chart: the tools, and three local pods with their Secrets.

import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { freePorts } from '#engine/kernel/free-ports'
import { SchedulerClient } from '#sdk'
import { condaProgram } from '#test-cluster/rig/servers/conda-packages'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { listenHost, Pod } from './pod.ts'

export const deploy: string = join(import.meta.dirname, '../../../deploy')
export const chart: string = join(deploy, 'helm', 'schedd')
export const secure = 'image.repository=schedd,tlsSecret=certificates,keysSecret=keys'

type Tool = (...args: readonly string[]) => Promise<string>

const sources = {
  helm: { package: 'kubernetes-helm', versionMin: '3.10', versionArgs: ['version', '--short'] },
  'docker-compose': { versionMin: '2.20' },
}

/** Returns a function that runs the tool. Skips the test and returns undefined if it is missing. */
export async function toolFor(
  t: TestContext,
  name: keyof typeof sources,
): Promise<Tool | undefined> {
  const file = await orSkip(t, condaProgram(name, sources[name]))
  if (file === undefined) return undefined
  return async (...args) => (await promisify(execFile)(file, args)).stdout
}

export interface LocalPods {
  readonly pods: readonly [Pod, Pod, Pod]
  /**
   * A client that, as with `kubectl port-forward`, uses other addresses than the nodes announce.
   */
  readonly client: SchedulerClient
}

export async function podsFor(
  t: TestContext,
  rendered: string,
  cluster = 'prod',
): Promise<LocalPods> {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-chart-'))
  const subject = { cluster, days: 30 }
  makeCa(folder, subject)
  const apiKey = 'k'.repeat(64)
  writeFileSync(join(folder, 'root.key'), apiKey, { mode: 0o600 })
  writeFileSync(join(folder, 'secrets.key'), Buffer.alloc(32).toString('base64'), { mode: 0o600 })
  const ports = await freePorts(9)
  const secrets = { certificates: folder, keys: folder }
  const createPod = (ordinal: number): Pod => {
    makeNodeCertificate(folder, { ...subject, node: ordinal, hosts: ['127.0.0.1', listenHost] })
    const directory = join(folder, `pod-${ordinal}`)
    const pod = new Pod({ rendered, ordinal, directory, secrets, ports })
    pod.mount()
    return pod
  }
  const pods: [Pod, Pod, Pod] = [createPod(1), createPod(2), createPod(3)]
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
  const client = new SchedulerClient({
    endpoints: [0, 3, 6].map((at) => `${listenHost}:${ports[at]}`),
    tls: {
      authority: read('authority.pem'),
      certificate: read('node-1.pem'),
      key: read('node-1.key'),
    },
    apiKey,
  })
  t.after(() => {
    client.close()
    for (const pod of pods) pod.kill()
    rmSync(folder, { recursive: true, maxRetries: 5 })
  })
  return { pods, client }
}
