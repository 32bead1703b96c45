// A real NATS server with JetStream for tests.

import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { debianProgram } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/** Starts NATS with the additional arguments `args`. Its streams survive a crash. */
export async function startNats(args: readonly string[] = []): Promise<ServerProcess> {
  const { path: file, env } = await debianProgram('nats-server', { versionMin: '2.9' })
  const [port = 0] = await freePorts(1)
  const folder = serverFolder('nats')
  const own = ['--addr', '127.0.0.1', '--port', `${port}`, '-js', '-sd', join(folder, 'streams')]
  const command = { file, args: [...own, ...args], env }
  const server = new ServerProcess({ port, folder, command })
  await server.start()
  return server
}
