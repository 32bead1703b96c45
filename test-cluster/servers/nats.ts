// Starts real NATS servers with JetStream for tests, alone or as a cluster.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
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

/** Starts three servers of exactly this version. They may not have elected a leader yet. */
export async function startNatsCluster(version: string): Promise<NatsCluster> {
  const file = await goProgram('nats-server', `github.com/nats-io/nats-server/v2@v${version}`)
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
