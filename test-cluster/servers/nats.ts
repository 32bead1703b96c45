// A real NATS server with JetStream for tests.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { debianProgram } from './debian-packages.ts'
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
