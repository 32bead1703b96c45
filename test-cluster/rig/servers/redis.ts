// A real Redis for tests.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { debianProgram, type Program } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/** Rejects with `MissingTool` if Redis is not available. */
export function redisProgram(
  name: 'redis-server' | 'redis-cli' = 'redis-server',
): Promise<Program> {
  return debianProgram(name, { package: 'redis-server', versionMin: '7.0' })
}

/** Starts Redis with the additional arguments `args`. Its data survives a crash. */
export async function startRedis(args: readonly string[] = []): Promise<ServerProcess> {
  const { path: file, env } = await redisProgram()
  const [port = 0] = await freePorts(1)
  const own = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '', '--appendonly', 'yes']
  const server = new ServerProcess({
    port,
    folder: serverFolder('redis'),
    command: { file, args: [...own, '--appendfsync', 'always', ...args], env },
  })
  await server.start()
  return server
}

/** Starts a Sentinel that watches no server. */
export async function startSentinel(): Promise<ServerProcess> {
  const { path: file, env } = await redisProgram()
  const [port = 0] = await freePorts(1)
  const folder = serverFolder('sentinel')
  writeFileSync(join(folder, 'sentinel.conf'), `port ${port}\nbind 127.0.0.1\n`)
  const command = { file, args: ['sentinel.conf', '--sentinel'], env }
  const server = new ServerProcess({ port, folder, command })
  await server.start()
  return server
}
