// A real Redis for tests.

import { freePorts } from '#engine/kernel/free-ports'
import { debianPackages } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/** Started; `args` are added to its command line. It keeps what it was given over a crash. */
export async function startRedis(args: readonly string[] = []): Promise<ServerProcess> {
  const { root, env } = await debianPackages(['redis-server'])
  const [port = 0] = await freePorts(1)
  const file = `${root}/usr/bin/redis-server`
  const own = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '', '--appendonly', 'yes']
  const server = new ServerProcess({
    port,
    folder: serverFolder('redis'),
    command: { file, args: [...own, '--appendfsync', 'always', ...args], env },
  })
  await server.start()
  return server
}
