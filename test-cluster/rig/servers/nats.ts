// Starts real NATS servers with JetStream for tests, alone or as a cluster.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { freePorts } from '#engine/kernel/free-ports'
import { eventually } from '../cluster-fixture.ts'
import { debianProgram } from './debian-packages.ts'
import { goProgram } from './go-programs.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/**
 * Starts NATS with the additional arguments `args`, and with `configuration` as the file
 * `test.conf` in its folder. Its streams survive a crash.
 */
export async function startNats(
  args: readonly string[] = [],
  configuration = '',
): Promise<ServerProcess> {
  const { path: file, env } = await debianProgram('nats-server', { versionMin: '2.9' })
  const [port = 0] = await freePorts(1)
  const folder = serverFolder('nats')
  // When NATS reloads its configuration, it would forget that an argument had enabled JetStream.
  writeFileSync(join(folder, 'nats.conf'), 'jetstream { store_dir: streams }\ninclude test.conf\n')
  writeFileSync(join(folder, 'test.conf'), configuration)
  const own = ['--addr', '127.0.0.1', '--port', `${port}`, '--config', 'nats.conf']
  const command = { file, args: [...own, ...args], env }
  const server = new ServerProcess({ port, folder, command })
  await server.start()
  return server
}

export interface NatsCluster {
  readonly ports: readonly number[]
  readonly servers: readonly ServerProcess[]
  stop(): Promise<void>
}

const clusterStartsMax = 4

/**
 * Starts three servers of exactly this version, and waits until they can hold a stream together.
 * On a busy machine, about one in thirty new clusters of NATS 2.10 never gets that far, usually
 * because its first leader has missed a server. Such a cluster is replaced.
 */
export async function startNatsCluster(version: string): Promise<NatsCluster> {
  const file = await goProgram('nats-server', `github.com/nats-io/nats-server/v2@v${version}`)
  for (let start = 1; ; start += 1) {
    const cluster = await startThreeServers(file)
    try {
      await awaitPlacement(cluster)
      return cluster
    } catch (error) {
      await cluster.stop()
      if (start < clusterStartsMax) continue
      throw new Error(cluster.servers.map(({ printed }) => printed).join('\n'), { cause: error })
    }
  }
}

async function awaitPlacement({ ports }: NatsCluster): Promise<void> {
  const admin = await connect({ servers: `127.0.0.1:${ports[0]}` })
  // A cluster without a leader leaves requests unanswered.
  const { streams } = await jetstreamManager(admin, { checkAPI: false, timeout: 1_000 })
  const addStream = (): Promise<true | string> =>
    streams.add({ name: 'probe', num_replicas: 3 }).then(() => true, String)
  try {
    await eventually('a stream has three replicas', addStream)
  } finally {
    await admin.close()
  }
}

async function startThreeServers(file: string): Promise<NatsCluster> {
  const ports = [...(await freePorts(6))]
  const routes = ports.splice(3).map((port) => `nats://127.0.0.1:${port}`)
  const servers = ports.map((port, i) => {
    const args = ['--addr', '127.0.0.1', '--port', `${port}`, '--name', `n${i}`, '-js', '-sd', '.']
    args.push('--cluster_name', 'tests', '--cluster', `${routes[i]}`, '--routes', routes.join())
    const command = { file, args, env: {} }
    return new ServerProcess({ port, folder: serverFolder('nats'), command })
  })
  const stop = async (): Promise<void> => void (await Promise.all(servers.map((s) => s.stop())))
  await Promise.all(servers.map((server) => server.start())).catch(async (error: unknown) => {
    await stop()
    throw error
  })
  return { ports, servers, stop }
}
